/* SPDX-License-Identifier: MIT */
#include "service/guard/disk_paths.h"

#include <errno.h>
#include <string.h>

#include "base/json_read.h"
#include "base/quote.h"
#include "base/text.h"
#include "model/colocation.h"
#include "model/disk.h"
#include "model/disk_wait.h"

/* ---- notes ---- */

struct path_notes {
    const struct model *model;
    json_t *directories;
    json_t *notes, *warnings; /* NULL for entries that are not wanted; both may be one array */
    bool with_remedies;
    const struct resource *subject; /* only its notes as a user or as a disk count; may be NULL */
};

static bool has_clusport_agent(const struct resource *r)
{
    return strncmp(r->resource_type->agent, "ocf:clusport:", strlen("ocf:clusport:")) == 0;
}

/* Other tools join their groups and clones by constraints, which the model does not show. */
static bool needs_disk_dependency(const struct model *m, const struct resource *user,
                                  const struct resource *disk)
{
    if (user->is_instance || disk->is_instance)
        return false;
    if (user->group == disk->group)
        return true;
    return !model_cluster(m)->is_mirror || has_clusport_agent(user) || has_clusport_agent(disk);
}

/* Returns the id in place of a name that would be taken for an option or an expression. */
static const char *name_for_remedy(const struct object *o)
{
    return *o->name == '-' || strpbrk(o->name, "[(") ? o->id : o->name;
}

/* Pacemaker's tools decide the members of a group that they have made, and their order. */
static bool can_add_dependency(const struct resource *user, const struct resource *disk)
{
    const struct property *kind = property_find(&user->group->o.private_, "Pacemaker.kind");
    return !property_find(&disk->group->o.private_, "Pacemaker.kind") &&
           (!kind || text_equal(kind->data, "primitive"));
}

/* A resource that runs or starts cannot get a provider that is not online. */
static char *format_dependency_remedy(const struct resource *user, const struct resource *disk)
{
    _cleanup_(buffer_fini) struct buffer text = {};
    const char *name = shell_escaped(name_for_remedy(&user->o));
    const bool must_stop = disk->o.state != RESOURCE_ONLINE && user->want_online &&
                           user->o.state == RESOURCE_ONLINE_PENDING;
    if (must_stop)
        buffer_printf(&text, "clusport resource offline %s --wait && ", name);
    if (user->group != disk->group)
        buffer_printf(&text, "clusport resource move %s --group %s && ", name,
                      shell_escaped(name_for_remedy(&disk->group->o)));
    buffer_printf(&text, "clusport resource depend %s %s", name,
                  shell_escaped(name_for_remedy(&disk->o)));
    if (must_stop)
        buffer_printf(&text, " && clusport resource online %s", name);
    buffer_append(&text, "", 1);
    return buffer_failed(&text) ? NULL : (char *)buffer_take(&text, &(size_t){0});
}

static bool has_disk_at_directory(const struct path_notes *n, const struct pointer_list *resources,
                                  const struct resource *disk)
{
    for (size_t i = 0; i < resources->count; i++)
        if (disks_share_directory(n->directories, disk, resources->items[i]))
            return true;
    return false;
}

/* Returns 1 if the administrator has tied two groups by their order or a colocation, and so keeps
 * them apart on purpose. Otherwise it returns 0 or -ENOMEM. */
static int are_groups_tied(const struct model *m, const struct group *a, const struct group *b)
{
    _cleanup_(start_order_fini) struct start_order before_a = {}, before_b = {};
    if (a == b)
        return 0;
    if (colocation_find_root(m, a) == colocation_find_root(m, b))
        return 1;
    if (start_order_closure(m, a, &before_a) < 0 || start_order_closure(m, b, &before_b) < 0)
        return -ENOMEM;
    return list_contains(&before_a.groups, b) || list_contains(&before_b.groups, a);
}

/* Returns whether one of the resource's dependencies has no alternative outside the list. */
static bool requires_one_of(const struct resource *r, const struct pointer_list *list)
{
    for (size_t first = 0, end; first < r->providers.count; first = end) {
        size_t i = first;
        end = dependency_alternatives(r, first);
        while (i < end && list_contains(list, r->providers.items[i]))
            i++;
        if (i == end)
            return true;
    }
    return false;
}

/* Returns 1 if the user names the disk in its own dependencies, or cannot run without the disk.
 * Otherwise it returns 0 or -ENOMEM: a provider's alternative does not cover the user's files. */
static int is_bound_to_disk(const struct path_notes *n, const struct resource *user,
                            const struct resource *disk)
{
    _cleanup_(list_fini) struct pointer_list before_user = {}, bound = {};
    if (has_disk_at_directory(n, &user->providers, disk))
        return 1;
    if (dependency_closure(user, PROVIDERS, &before_user) < 0)
        return -ENOMEM;
    for (size_t known = SIZE_MAX; known != bound.count;) {
        known = bound.count;
        for (size_t i = before_user.count; i-- > 0;) {
            struct resource *each = before_user.items[i];
            if ((disks_share_directory(n->directories, disk, each) ||
                 requires_one_of(each, &bound)) &&
                list_append_once(&bound, each) < 0)
                return -ENOMEM;
        }
    }
    return list_contains(&bound, user);
}

static int note_missing_dependency(const struct path_notes *n, const struct resource *user,
                                   const struct property *p, const struct resource *disk)
{
    _cleanup_(list_fini) struct pointer_list before_disk = {0};
    const int depends = is_bound_to_disk(n, user, disk);
    if (depends != 0)
        return MIN(depends, 0);
    const int is_tied = are_groups_tied(n->model, user->group, disk->group);
    if (is_tied < 0 || dependency_closure(disk, PROVIDERS, &before_disk) < 0)
        return -ENOMEM;
    const bool can_depend = !list_contains(&before_disk, user) && can_add_dependency(user, disk);
    const bool is_warning = can_depend && !is_tied && !resource_ignores_disk_paths(user);
    json_t *list = is_warning ? n->warnings : n->notes;
    if (!list)
        return 0;
    /* The dependency would mount the disk over the files that the resource is using. */
    const bool runs_beneath = user->o.state == RESOURCE_ONLINE && disk->o.state != RESOURCE_ONLINE;
    const bool has_remedy =
        can_depend && n->with_remedies && !runs_beneath && !resource_ignores_disk_paths(user);
    _cleanup_free_ char *remedy = format_dependency_remedy(user, disk);
    _cleanup_free_ char *text = text_format(
        "%s has its %s on the disk %s, but does not depend on it%s", user->o.name, p->name,
        disk->o.name,
        runs_beneath && is_warning
            ? "; it runs without that disk, whose start would hide its files: move them first, "
              "delete the disk, or set IgnoreDiskPaths=true"
            : "");
    if (!remedy || !text)
        return -ENOMEM;
    json_t *note =
        json_pack("{s:s, s:s++, s:n, s:s, s:n, s:s?, s:s}", "kind", "disk-dependency", "subject",
                  user->o.name, ":", disk->o.name, "node", "text", text, "time", "remedy",
                  has_remedy ? remedy : NULL, "group", user->group->o.name);
    return json_array_append_new(list, note) < 0 ? -ENOMEM : 0;
}

static int note_resource_paths(const struct path_notes *n, const struct resource *user)
{
    _cleanup_(list_fini) struct pointer_list seen = {0};
    for (size_t i = 0; i < user->o.private_.count; i++) {
        const struct property *p = &user->o.private_.items[i];
        const struct resource *disk = property_find_disk(n->model, n->directories, user, p);
        if (!disk || list_contains(&seen, disk) || !needs_disk_dependency(n->model, user, disk))
            continue;
        if (n->subject && n->subject != user && n->subject != disk)
            continue;
        if (list_append(&seen, (void *)disk) < 0 || note_missing_dependency(n, user, p, disk) < 0)
            return -ENOMEM;
    }
    return 0;
}

static int note_paths_of_all(struct path_notes n)
{
    const struct map *resources = model_objects(n.model, OBJECT_RESOURCE);
    json_auto_t *directories = n.directories = model_list_mount_directories(n.model);
    int r = directories ? 0 : -ENOMEM;
    if (json_object_size(directories) == 0)
        return r;
    for (struct map_entry *e = map_first(resources); e && r == 0; e = map_next(resources, e))
        r = note_resource_paths(&n, e->value);
    return r;
}

int disk_paths_add_notes(const struct model *m, bool is_live, json_t *forecast)
{
    json_auto_t *notes = json_array();
    if (json_object_set(forecast, "notes", notes) < 0)
        return -ENOMEM;
    return note_paths_of_all((struct path_notes){
        .model = m, .notes = notes, .warnings = is_live ? NULL : notes, .with_remedies = is_live});
}

int disk_paths_add_warnings(const struct model *m, bool with_remedies, json_t *warnings)
{
    return note_paths_of_all(
        (struct path_notes){.model = m, .warnings = warnings, .with_remedies = with_remedies});
}

/* ---- requests ---- */

static int note_paths_of_subject(const struct path_notes *n)
{
    const struct map *resources = model_objects(n->model, OBJECT_RESOURCE);
    int r = 0;
    if (!resource_is_mount(n->subject))
        return note_resource_paths(n, n->subject);
    const char *directory = json_text_field(n->directories, n->subject->o.id);
    for (struct map_entry *e = map_first(resources); e && r == 0; e = map_next(resources, e)) {
        const struct resource *user = e->value;
        bool is_concerned = user == n->subject;
        for (size_t i = 0; i < user->o.private_.count && *directory && !is_concerned; i++)
            is_concerned = property_is_on_disk(user, &user->o.private_.items[i], directory);
        if (is_concerned)
            r = note_resource_paths(n, user);
    }
    return r;
}

static int note_paths_of_edited(struct path_notes n, const struct rpc_texts *ids)
{
    json_auto_t *directories = NULL;
    for (uint32_t i = 0; i < ids->count; i++) {
        n.subject = model_resource(n.model, ids->items[i]);
        if (!n.subject || !resource_has_absolute_path(n.subject) ||
            resource_ignores_disk_paths(n.subject))
            continue;
        if (!directories)
            n.directories = directories = model_list_mount_directories(n.model);
        if (!directories || note_paths_of_subject(&n) < 0)
            return -ENOMEM;
    }
    return 0;
}

uint32_t disk_paths_warn(struct request *r, const struct rpc_texts *resource_ids)
{
    if (resource_ids->count == 0)
        return ERR_SUCCESS;
    json_auto_t *notes = json_array();
    const struct path_notes n = {
        .model = request_model(r), .notes = notes, .warnings = notes, .with_remedies = true};
    uint32_t code = !notes || note_paths_of_edited(n, resource_ids) < 0 ? ERR_NOT_ENOUGH_MEMORY : 0;
    for (size_t i = 0; i < json_array_size(notes) && !code; i++) {
        const char *text = json_text_field(json_array_get(notes, i), "text");
        const char *remedy = json_text_field(json_array_get(notes, i), "remedy");
        _cleanup_free_ char *warning =
            *remedy ? text_format("%s: run '%s'", text, remedy) : strdup(text);
        if (r->warning && strstr(r->warning, text)) /* both the user and the disk have changed */
            continue;
        /* A command that is cut could name another resource. */
        if (r->warning && warning && strlen(r->warning) + strlen(warning) > NDR_REASON_MAX / 2)
            break;
        code = warning ? request_add_warning(r, warning) : ERR_NOT_ENOUGH_MEMORY;
    }
    return code;
}

/* Returns whether a disk with this one's directory is online, or is among the providers. */
static bool is_directory_provided(const struct path_notes *n, const struct resource *disk,
                                  const struct pointer_list *providers)
{
    const char *id;
    const json_t *value;
    json_object_foreach (n->directories, id, value) {
        const struct resource *each = model_resource(n->model, id);
        if (each->o.state == RESOURCE_ONLINE && disks_share_directory(n->directories, disk, each))
            return true;
    }
    return has_disk_at_directory(n, providers, disk);
}

static uint32_t refuse_start_beneath_disk(struct verdict *v, const struct path_notes *n,
                                          const struct resource *user, const struct property *p)
{
    _cleanup_(list_fini) struct pointer_list before_user = {0}, before_disk = {0};
    const struct resource *disk = property_find_disk(n->model, n->directories, user, p);
    if (!disk || disk->group != user->group || !needs_disk_dependency(n->model, user, disk) ||
        !can_add_dependency(user, disk))
        return ERR_SUCCESS;
    if (dependency_closure(user, PROVIDERS, &before_user) < 0 ||
        dependency_closure(disk, PROVIDERS, &before_disk) < 0)
        return ERR_NOT_ENOUGH_MEMORY;
    if (list_contains(&before_disk, user) || is_directory_provided(n, disk, &before_user))
        return ERR_SUCCESS;
    _cleanup_free_ char *remedy = format_dependency_remedy(user, disk);
    if (!remedy)
        return ERR_NOT_ENOUGH_MEMORY;
    return verdict_refuse(v, ERR_DEPENDENCY_NOT_FOUND,
                          "'%s' has its %s on the disk '%s', but does not depend on it, and could "
                          "write beneath it; run '%s' first, or repeat the request with "
                          "--accept-data-loss",
                          user->o.name, p->name, disk->o.name, remedy);
}

/* A move, a failover or a restart that is under way starts the resource anyway. */
static bool would_online_start(const struct resource *r)
{
    if (r->o.state == RESOURCE_ONLINE || r->o.state == RESOURCE_ONLINE_PENDING)
        return false;
    return !r->want_online || r->o.state == RESOURCE_FAILED || r->group->o.state != GROUP_PENDING;
}

/* Warns of a start that the embedded engine will hold back, unless the disk is coming too. */
static uint32_t warn_of_disk_wait(struct verdict *v, const struct path_notes *n,
                                  const struct resource *user, const struct pointer_list *starts)
{
    _cleanup_(disk_wait_fini) struct disk_wait w = {};
    if (disk_wait_find(n->model, n->directories, user, &w) < 0)
        return ERR_NOT_ENOUGH_MEMORY;
    if (w.disks.count == 0 || disk_wait_ends_soon(&w) ||
        has_disk_at_directory(n, starts, w.disks.items[0]) ||
        (v->warning && strlen(v->warning) > NDR_REASON_MAX / 2))
        return ERR_SUCCESS;
    const struct object *disk = w.disks.items[0];
    return verdict_warn(
        v,
        "'%s' does not start until the disk '%s' is online, which holds its %s; if it "
        "needs no disk there, run 'clusport resource set %s " IGNORE_DISK_PATHS "=true'",
        user->o.name, disk->name, w.property, shell_escaped(name_for_remedy(&user->o)));
}

static bool has_missing_mount(const struct model *m)
{
    const struct map *resources = model_objects(m, OBJECT_RESOURCE);
    for (struct map_entry *e = map_first(resources); e; e = map_next(resources, e)) {
        const struct resource *r = e->value;
        if (resource_is_mount(r) && r->o.state != RESOURCE_ONLINE)
            return true;
    }
    return false;
}

/* Without a prediction the request passes, and the engine decides. */
static uint32_t refuse_stranding_restart(const struct guard_case *c, struct verdict *v)
{
    if (!c->is_on_single_machine || !has_missing_mount(c->model))
        return ERR_SUCCESS;
    if (!c->whole.effects)
        return c->whole.error ? ERR_SUCCESS : GUARD_NEEDS_WHOLE;
    EFFECT_FOREACH (e, c->whole.effects)
        if (e->awaited_disk)
            return verdict_refuse(
                v, ERR_DEPENDENCY_NOT_FOUND,
                "'%s' would stop, and not start again until the disk '%s' is online, which holds "
                "one of its paths; bring that disk online first; if the resource needs no disk "
                "there, run 'clusport resource set %s " IGNORE_DISK_PATHS "=true', or repeat the "
                "request with --accept-data-loss",
                e->resource, e->awaited_disk, shell_escaped_name(e->resource));
    return ERR_SUCCESS;
}

uint32_t disk_paths_judge(const struct guard_case *c, struct verdict *v)
{
    json_auto_t *directories = NULL;
    const struct model *m = c->model;
    const struct pointer_list *starts = &c->possible->starts;
    if (c->ignores_status || c->accepts_loss)
        return ERR_SUCCESS;
    if (!c->possible->brings_online)
        return c->possible->restarts ? refuse_stranding_restart(c, v) : ERR_SUCCESS;
    uint32_t code = ERR_SUCCESS;
    for (size_t i = 0; i < starts->count && !code; i++) {
        const struct resource *user = starts->items[i];
        if (user->o.state == RESOURCE_ONLINE || !resource_may_await_disk(user))
            continue;
        if (!directories)
            directories = model_list_mount_directories(m);
        if (!directories)
            return ERR_NOT_ENOUGH_MEMORY;
        const struct path_notes n = {.model = m, .directories = directories};
        for (size_t k = 0; k < user->o.private_.count && !code && would_online_start(user); k++)
            code = refuse_start_beneath_disk(v, &n, user, &user->o.private_.items[k]);
        if (!code && !model_cluster(m)->is_mirror &&
            (user->o.state != RESOURCE_ONLINE_PENDING || !user->may_run))
            code = warn_of_disk_wait(v, &n, user, starts);
    }
    return code;
}

/* ---- previews ---- */

static bool runs_on_foreign_disk(const struct resource *user, const struct resource *disk,
                                 const char *directory)
{
    const struct property_table *properties =
        user->may_run ? &user->started_with : &user->o.private_;
    if (user->o.state != RESOURCE_ONLINE && user->o.state != RESOURCE_ONLINE_PENDING)
        return false;
    if (user->group == disk->group || !resource_node(user) ||
        resource_node(user) != resource_node(disk))
        return false;
    for (size_t i = 0; i < properties->count; i++)
        if (property_is_on_disk(user, &properties->items[i], directory))
            return true;
    return false;
}

static int add_disk_losses(const struct model *m, const struct resource *disk,
                           const char *directory, struct pointer_list *stopped, struct effects *all)
{
    const struct map *resources = model_objects(m, OBJECT_RESOURCE);
    for (struct map_entry *e = map_first(resources); e; e = map_next(resources, e)) {
        const struct resource *user = e->value;
        if (list_contains(stopped, user) || !runs_on_foreign_disk(user, disk, directory))
            continue;
        const struct effect loss = {.action = ACTION_STOP,
                                    .resource = user->o.name,
                                    .group = user->group->o.name,
                                    .from = resource_node(user)->o.name,
                                    .is_unasked = true,
                                    .disk = disk->o.name};
        if (effects_add(all, loss) < 0 || list_append_once(stopped, e->value) < 0)
            return -ENOMEM;
    }
    return 0;
}

int disk_paths_add_losses(const struct model *m, struct effects *all)
{
    _cleanup_(list_fini) struct pointer_list stopped = {0}, disks = {0};
    EFFECT_FOREACH (e, all) {
        const bool stops =
            e->action == ACTION_STOP || e->action == ACTION_MOVE || e->action == ACTION_RESTART;
        const struct resource *r = stops ? model_resource(m, e->resource) : NULL;
        if (r && (list_append_once(&stopped, (void *)r) < 0 ||
                  (resource_is_mount(r) && !e->happens_anyway &&
                   list_append_once(&disks, (void *)r) < 0)))
            return -ENOMEM;
    }
    if (disks.count == 0)
        return 0;
    json_auto_t *directories = model_list_mount_directories(m);
    if (!directories)
        return -ENOMEM;
    for (size_t i = 0; i < disks.count; i++) {
        const struct resource *disk = disks.items[i];
        const char *directory = json_text_field(directories, disk->o.id);
        if (*directory && add_disk_losses(m, disk, directory, &stopped, all) < 0)
            return -ENOMEM;
    }
    return 0;
}
