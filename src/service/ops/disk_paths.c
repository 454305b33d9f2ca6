/* SPDX-License-Identifier: MIT */
#include "service/ops/disk_paths.h"

#include <errno.h>
#include <string.h>

#include "base/json_read.h"
#include "base/json_text.h"
#include "base/quote.h"
#include "base/text.h"
#include "model/disk.h"
#include "model/starts.h"
#include "service/node/disk.h"
#include "service/ops/disk_claims.h"

/* Returns the type's definition, or NULL if out of memory. `parsed` keeps it for other disks. */
static const json_t *parse_type_once(const struct resource_type *type, json_t *parsed)
{
    json_t *definition = json_object_get(parsed, type->o.id);
    if (!definition &&
        (json_text_parse(type->definition, strlen(type->definition), NULL, &definition) < 0 ||
         json_object_set_new(parsed, type->o.id, definition) < 0))
        return NULL;
    return definition;
}

/* Adds the directory of a mount to an object, by the resource's id. */
static int add_mount_directory(const struct model *m, const struct resource *r, json_t *parsed,
                               json_t *directories)
{
    if (!resource_is_mount(r))
        return 0;
    _cleanup_(property_table_fini) struct property_table properties = {};
    _cleanup_(parameters_fini) struct parameters parameters = {};
    const json_t *definition = parse_type_once(r->resource_type, parsed);
    if (!definition ||
        disk_read_properties(m, r, r->may_run ? &r->started_with : NULL, &properties) < 0 ||
        definition_add_parameters(definition, &properties, &parameters) < 0)
        return -ENOMEM;
    const char *directory = parameters_find(&parameters, "directory");
    if (!directory || !directory[strspn(directory, "/")])
        return 0;
    return json_object_set_new(directories, r->o.id, json_string(directory)) < 0 ? -ENOMEM : 0;
}

static int list_mount_directories(const struct model *m, json_t *directories)
{
    const struct map *resources = model_objects(m, OBJECT_RESOURCE);
    json_auto_t *parsed = json_object();
    int r = 0;
    for (struct map_entry *e = map_first(resources); e && r == 0; e = map_next(resources, e))
        r = add_mount_directory(m, e->value, parsed, directories);
    return r;
}

static bool is_property_on_disk(const struct resource *user, const struct property *p,
                                const char *directory)
{
    if ((p->format != PROPERTY_SZ && p->format != PROPERTY_EXPAND_SZ) || p->size == 0)
        return false;
    const char *rest = path_within(p->data, directory);
    if (!rest || model_is_secret(&user->o, p->name))
        return false;
    /* Two mounts with one directory are alternatives, and neither is on the other. */
    const bool is_mount_point = resource_is_mount(user) && text_equal(p->name, "Directory");
    return !is_mount_point || strcmp(rest, ".") != 0;
}

/* ---- notes ---- */

struct path_notes {
    const struct model *model;
    json_t *directories, *notes;
    bool with_remedies;
    const struct resource *subject; /* only its notes as a user or as a disk count; may be NULL */
};

static bool have_common_owner(const struct model *m, const struct resource *a,
                              const struct resource *b)
{
    const struct map *nodes = model_objects(m, OBJECT_NODE);
    for (struct map_entry *e = map_first(nodes); e; e = map_next(nodes, e))
        if (resource_may_run_on(a, e->value) && resource_may_run_on(b, e->value))
            return true;
    return false;
}

/* Returns the innermost disk with the property's path, or NULL. The user's group wins a tie. */
static const struct resource *find_disk_of_property(const struct path_notes *n,
                                                    const struct resource *user,
                                                    const struct property *p)
{
    const struct resource *found = NULL;
    const char *id, *innermost = "/";
    const json_t *value;
    json_object_foreach (n->directories, id, value) {
        const char *directory = json_string_value(value);
        if (!is_property_on_disk(user, p, directory))
            continue;
        const struct resource *disk = model_resource(n->model, id);
        if (disk == user || !have_common_owner(n->model, user, disk))
            continue;
        const bool is_deeper = !path_within(innermost, directory);
        if (is_deeper || (disk->group == user->group && path_within(directory, innermost))) {
            found = disk;
            innermost = directory;
        }
    }
    return found;
}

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

static char *format_dependency_remedy(const struct resource *user, const struct resource *disk)
{
    const char *name = shell_escaped(name_for_remedy(&user->o));
    const char *provider = shell_escaped(name_for_remedy(&disk->o));
    if (user->group == disk->group)
        return text_format("clusport resource depend %s %s", name, provider);
    return text_format("clusport resource move %s --group %s && clusport resource depend %s %s",
                       name, shell_escaped(name_for_remedy(&disk->group->o)), name, provider);
}

static int note_missing_dependency(const struct path_notes *n, const struct resource *user,
                                   const struct property *p, const struct resource *disk)
{
    _cleanup_(list_fini) struct pointer_list before_user = {0}, before_disk = {0};
    if (dependency_closure(user, PROVIDERS, &before_user) < 0 ||
        dependency_closure(disk, PROVIDERS, &before_disk) < 0)
        return -ENOMEM;
    if (list_contains(&before_user, disk))
        return 0;
    const bool has_remedy =
        n->with_remedies && !list_contains(&before_disk, user) && can_add_dependency(user, disk);
    _cleanup_free_ char *remedy = format_dependency_remedy(user, disk);
    _cleanup_free_ char *text =
        text_format("%s has its %s on the disk %s, but does not depend on it", user->o.name,
                    p->name, disk->o.name);
    if (!remedy || !text)
        return -ENOMEM;
    json_t *note =
        json_pack("{s:s, s:n, s:s, s:n, s:s?, s:s}", "kind", "disk-dependency", "node", "text",
                  text, "time", "remedy", has_remedy ? remedy : NULL, "group", user->group->o.name);
    return json_array_append_new(n->notes, note) < 0 ? -ENOMEM : 0;
}

static int note_resource_paths(const struct path_notes *n, const struct resource *user)
{
    _cleanup_(list_fini) struct pointer_list seen = {0};
    for (size_t i = 0; i < user->o.private_.count; i++) {
        const struct property *p = &user->o.private_.items[i];
        const struct resource *disk = find_disk_of_property(n, user, p);
        if (!disk || list_contains(&seen, disk) || !needs_disk_dependency(n->model, user, disk))
            continue;
        if (n->subject && n->subject != user && n->subject != disk)
            continue;
        if (list_append(&seen, (void *)disk) < 0 || note_missing_dependency(n, user, p, disk) < 0)
            return -ENOMEM;
    }
    return 0;
}

int disk_paths_add_notes(const struct model *m, bool with_remedies, json_t *forecast)
{
    const struct map *resources = model_objects(m, OBJECT_RESOURCE);
    json_auto_t *directories = json_object(), *notes = json_array();
    const struct path_notes n = {
        .model = m, .directories = directories, .notes = notes, .with_remedies = with_remedies};
    int r = json_object_set(forecast, "notes", notes) < 0 ? -ENOMEM : 0;
    if (r == 0)
        r = list_mount_directories(m, directories);
    for (struct map_entry *e = map_first(resources); e && r == 0; e = map_next(resources, e))
        r = note_resource_paths(&n, e->value);
    return r;
}

/* ---- requests ---- */

/* Spares most requests the search for the disks. */
static bool has_absolute_path(const struct resource *r)
{
    for (size_t i = 0; i < r->o.private_.count; i++) {
        const struct property *p = &r->o.private_.items[i];
        if ((p->format == PROPERTY_SZ || p->format == PROPERTY_EXPAND_SZ) && p->size > 0 &&
            *(const char *)p->data == '/')
            return true;
    }
    return false;
}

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
            is_concerned = is_property_on_disk(user, &user->o.private_.items[i], directory);
        if (is_concerned)
            r = note_resource_paths(n, user);
    }
    return r;
}

static int note_paths_of_edited(struct path_notes *n, const struct rpc_texts *ids)
{
    bool knows_directories = false;
    for (uint32_t i = 0; i < ids->count; i++) {
        n->subject = model_resource(n->model, ids->items[i]);
        if (!n->subject || !has_absolute_path(n->subject))
            continue;
        if (!knows_directories && list_mount_directories(n->model, n->directories) < 0)
            return -ENOMEM;
        knows_directories = true;
        if (note_paths_of_subject(n) < 0)
            return -ENOMEM;
    }
    return 0;
}

uint32_t disk_paths_warn(struct request *r, const struct rpc_texts *resource_ids)
{
    if (resource_ids->count == 0)
        return ERR_SUCCESS;
    json_auto_t *directories = json_object(), *notes = json_array();
    struct path_notes n = {.model = request_model(r),
                           .directories = directories,
                           .notes = notes,
                           .with_remedies = true};
    uint32_t code = note_paths_of_edited(&n, resource_ids) < 0 ? ERR_NOT_ENOUGH_MEMORY : 0;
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
    const char *id, *wanted = json_text_field(n->directories, disk->o.id);
    const json_t *value;
    json_object_foreach (n->directories, id, value) {
        const char *directory = json_string_value(value);
        const struct resource *each = model_resource(n->model, id);
        if (path_within(directory, wanted) && path_within(wanted, directory) &&
            (each->o.state == RESOURCE_ONLINE || list_contains(providers, each)))
            return true;
    }
    return false;
}

static uint32_t refuse_start_beneath_disk(struct request *r, const struct path_notes *n,
                                          const struct resource *user, const struct property *p)
{
    _cleanup_(list_fini) struct pointer_list before_user = {0}, before_disk = {0};
    const struct resource *disk = find_disk_of_property(n, user, p);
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
    request_explain(r,
                    "'%s' has its %s on the disk '%s', but does not depend on it, and could write "
                    "beneath it; run '%s' first, or repeat the request with --accept-data-loss",
                    user->o.name, p->name, disk->o.name, remedy);
    return ERR_DEPENDENCY_NOT_FOUND;
}

/* A move, a failover or a restart that is under way starts the resource anyway. */
static bool would_online_start(const struct resource *r)
{
    if (r->o.state == RESOURCE_ONLINE || r->o.state == RESOURCE_ONLINE_PENDING)
        return false;
    return !r->want_online || r->o.state == RESOURCE_FAILED || r->group->o.state != GROUP_PENDING;
}

uint32_t disk_paths_check_online(struct request *r, const struct model_command *in)
{
    _cleanup_(starts_fini) struct starts starts = {0};
    json_auto_t *directories = NULL;
    const struct model *m = request_model(r);
    if ((in->kind != COMMAND_ONLINE_GROUP && in->kind != COMMAND_ONLINE_RESOURCE) ||
        r->ignores_resource_status || request_accepts_data_loss(r, in))
        return ERR_SUCCESS;
    uint32_t code = command_list_starts(m, in, &starts) < 0 ? ERR_NOT_ENOUGH_MEMORY : ERR_SUCCESS;
    for (size_t i = 0; i < starts.resources.count && !code; i++) {
        const struct resource *user = starts.resources.items[i];
        if (!would_online_start(user) || resource_is_mount(user) || !has_absolute_path(user))
            continue;
        if (!directories) {
            directories = json_object();
            if (list_mount_directories(m, directories) < 0)
                return ERR_NOT_ENOUGH_MEMORY;
        }
        const struct path_notes n = {.model = m, .directories = directories};
        for (size_t k = 0; k < user->o.private_.count && !code; k++)
            code = refuse_start_beneath_disk(r, &n, user, &user->o.private_.items[k]);
    }
    return code;
}

/* ---- previews ---- */

/* Returns the resource that an action stops on its node, at least for a moment, or NULL. */
static const struct resource *resource_stopped_by(const struct model *m, const json_t *action)
{
    const char *verb = json_string_value(json_object_get(action, "action"));
    const char *name = json_string_value(json_object_get(action, "resource"));
    const bool stops =
        text_equal(verb, "stop") || text_equal(verb, "move") || text_equal(verb, "restart");
    return stops && name ? model_resource(m, name) : NULL;
}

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
        if (is_property_on_disk(user, &properties->items[i], directory))
            return true;
    return false;
}

static int add_disk_losses(const struct model *m, const struct resource *disk,
                           const char *directory, struct pointer_list *stopped, json_t *actions)
{
    const struct map *resources = model_objects(m, OBJECT_RESOURCE);
    for (struct map_entry *e = map_first(resources); e; e = map_next(resources, e)) {
        const struct resource *user = e->value;
        if (list_contains(stopped, user) || !runs_on_foreign_disk(user, disk, directory))
            continue;
        json_t *action =
            json_pack("{s:s, s:s, s:s, s:s, s:n, s:b, s:s}", "action", "stop", "resource",
                      user->o.name, "group", user->group->o.name, "from",
                      resource_node(user)->o.name, "to", "unasked", true, "disk", disk->o.name);
        if (json_array_append_new(actions, action) < 0 || list_append_once(stopped, e->value) < 0)
            return -ENOMEM;
    }
    return 0;
}

int disk_paths_complete_preview(const struct model *m, const char *preview, struct buffer *out)
{
    _cleanup_(list_fini) struct pointer_list stopped = {0};
    json_auto_t *parsed = NULL, *types = json_object(), *directories = json_object();
    const char *id;
    const json_t *directory;
    if (json_text_parse(preview, strlen(preview), NULL, &parsed) == -ENOMEM)
        return -ENOMEM;
    json_t *actions = json_object_get(parsed, "actions");
    for (size_t i = 0; i < json_array_size(actions); i++) {
        const struct resource *r = resource_stopped_by(m, json_array_get(actions, i));
        if (r && (list_append_once(&stopped, (void *)r) < 0 ||
                  add_mount_directory(m, r, types, directories) < 0))
            return -ENOMEM;
    }
    if (json_object_size(directories) == 0)
        return buffer_append(out, preview, strlen(preview));
    json_object_foreach (directories, id, directory) {
        if (add_disk_losses(m, model_resource(m, id), json_string_value(directory), &stopped,
                            actions) < 0)
            return -ENOMEM;
    }
    return json_text_append(parsed, out);
}
