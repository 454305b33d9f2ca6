/* SPDX-License-Identifier: MIT */
#include "service/guard/disk_guard.h"

#include <errno.h>
#include <string.h>

#include "base/clock.h"
#include "base/device_claim.h"
#include "base/json_text.h"
#include "base/text.h"
#include "model/colocation.h"
#include "model/disk.h"
#include "model/reconfiguration.h"
#include "model/starts.h"
#include "service/guard/disk_mounts.h"
#include "service/guard/disk_paths.h"
#include "service/node/disk.h"

#define DRAIN_TIMEOUT_USEC 5000000 /* a drain may be urgent, and proceeds without an answer */

/* ---- the disks that a command concerns ---- */

static bool is_drain_command(const struct model_command *in)
{
    return in->kind == COMMAND_PAUSE_NODE && in->number == NODE_DRAIN_ALL;
}

static int list_drained_disks(const struct model *m, const struct node *n, struct pointer_list *ret)
{
    const struct map *all = model_objects(m, OBJECT_RESOURCE);
    for (struct map_entry *e = map_first(all); e; e = map_next(all, e)) {
        const struct resource *r = e->value;
        if (resource_is_physical_disk(r) && !r->is_instance && r->o.state == RESOURCE_ONLINE &&
            resource_node(r) == n && list_append(ret, e->value) < 0)
            return -ENOMEM;
    }
    return 0;
}

/* Lists the resources to which the command gives another device, group or possible owner. */
static int list_edited_resources(const struct model *m, const struct model_command *in,
                                 struct pointer_list *ret)
{
    const bool sets_parameters =
        in->kind == COMMAND_SET_PRIVATE_PROPERTIES && in->object_type == OBJECT_RESOURCE;
    const bool changes_group = in->kind == COMMAND_CHANGE_RESOURCE_GROUP;
    if (!sets_parameters && !changes_group && in->kind != COMMAND_ADD_POSSIBLE_OWNER)
        return 0;
    const struct resource *r = model_resource(m, in->object_id);
    if (!r)
        return 0;
    if (changes_group)
        return dependency_closure(r, BOTH, ret);
    return resource_holds_disk(r) ? list_append(ret, (void *)r) : 0;
}

/* Returns the resource that a cleanup or a change of parameters is for, or NULL. */
static const struct resource *find_retried_resource(const struct model *m,
                                                    const struct model_command *in)
{
    const bool sets_parameters =
        in->kind == COMMAND_SET_PRIVATE_PROPERTIES && in->object_type == OBJECT_RESOURCE;
    const bool retries = sets_parameters || in->kind == COMMAND_CLEAN_UP_RESOURCE;
    return retries ? model_resource(m, in->object_id) : NULL;
}

/* Returns whether the command lets Pacemaker try a resource again that a disk could depend on. */
static bool retries_possible_provider(const struct model *m, const struct model_command *in)
{
    const struct resource *r = find_retried_resource(m, in);
    if (!r || strncmp(r->resource_type->agent, "stonith:", strlen("stonith:")) == 0)
        return false;
    if (r->o.state == RESOURCE_FAILED)
        return true;
    return in->kind == COMMAND_CLEAN_UP_RESOURCE && (r->is_instance || resource_awaits_start(r));
}

static bool has_failed_resource(const struct pointer_list *resources)
{
    for (size_t i = 0; i < resources->count; i++)
        if (((const struct object *)resources->items[i])->state == RESOURCE_FAILED)
            return true;
    return false;
}

/* Lists the disks that should run and do not, although none of their own providers has failed.
 * They may wait for any resource, because of a constraint that only Pacemaker knows. */
static int list_disks_held_from_outside(const struct model *m, struct pointer_list *ret)
{
    const struct map *all = model_objects(m, OBJECT_RESOURCE);
    for (struct map_entry *e = map_first(all); e; e = map_next(all, e)) {
        _cleanup_(list_fini) struct pointer_list providers = {0};
        const struct resource *r = e->value;
        if (!resource_is_mount(r) || !resource_awaits_start(r))
            continue;
        if (dependency_closure(r, PROVIDERS, &providers) < 0)
            return -ENOMEM;
        if (!has_failed_resource(&providers) && list_append(ret, e->value) < 0)
            return -ENOMEM;
    }
    return 0;
}

/* Lists the resources that a restart or a move may stop and start again. After a start, any
 * resource that is waiting may follow, because of a constraint that only Pacemaker knows. */
static int list_interrupted_resources(const struct model *m, const struct model_command *in,
                                      struct pointer_list *ret)
{
    const struct map *all = model_objects(m, OBJECT_RESOURCE);
    if (in->kind == COMMAND_RESTART_RESOURCE && model_resource(m, in->object_id))
        return dependency_closure(model_resource(m, in->object_id), DEPENDENTS, ret);
    if (is_drain_command(in))
        return list_drained_disks(m, model_node(m, in->object_id), ret);
    if (retries_possible_provider(m, in))
        return list_disks_held_from_outside(m, ret);
    const bool starts = in->kind == COMMAND_ONLINE_GROUP || in->kind == COMMAND_ONLINE_RESOURCE;
    const bool moves =
        in->kind == COMMAND_MOVE_GROUP || (in->kind == COMMAND_ONLINE_GROUP && in->parent_id);
    if (!starts && !moves)
        return 0;
    const struct group *root =
        moves ? colocation_find_root(m, model_group(m, in->object_id)) : NULL;
    for (struct map_entry *e = map_first(all); e; e = map_next(all, e)) {
        const struct resource *r = e->value;
        if (!resource_is_mount(r) || !resource_holds_disk(r))
            continue;
        const bool may_follow = starts && r->o.state == RESOURCE_OFFLINE;
        const bool is_moved = moves && colocation_find_root(m, r->group) == root;
        if ((may_follow || is_moved) && list_append(ret, e->value) < 0)
            return -ENOMEM;
    }
    return 0;
}

static bool has_mount_resource(const struct pointer_list *resources)
{
    for (size_t i = 0; i < resources->count; i++)
        if (resource_is_mount(resources->items[i]))
            return true;
    return false;
}

/* ---- the claims after a command ---- */

static bool does_claim_cover(const struct disk_claim *old, const struct disk_claim *added)
{
    if (added->is_on_single_machine && strcmp(old->directory, added->directory) != 0)
        return false;
    return old->resource == added->resource && strcmp(old->name, added->name) == 0 &&
           old->writes >= added->writes && old->is_shareable <= added->is_shareable;
}

static int claim_changed_device(const struct model *m, const struct model_command *in,
                                const struct starts *starts, struct disk_claims *all)
{
    const struct resource *r = model_resource(m, in->object_id);
    _cleanup_(property_table_fini) struct property_table changes = {0};
    const size_t old_count = all->count;
    int e = property_list_decode(in->data, in->size, &changes);
    if (e < 0)
        return e == -ENOMEM ? e : 0; /* the leader refuses the list */
    e = disk_claims_add_device(m, r, &changes, all);
    if (e < 0 || all->count == old_count)
        return e;
    struct disk_claim *added = &all->items[old_count];
    added->is_planned = true;
    added->is_requested = true;
    added->may_mount = true;
    for (size_t i = 0; i < old_count; i++)
        if (does_claim_cover(&all->items[i], added))
            added->is_requested = list_contains(&starts->resources, r);
    return 0;
}

static int apply_edit_to_claim(const struct model *m, const struct model_command *in,
                               struct disk_claim *c)
{
    if (in->kind == COMMAND_CHANGE_RESOURCE_GROUP) {
        c->group = colocation_find_root(m, model_group(m, in->parent_id));
        c->is_requested = c->group && resource_holds_disk(c->resource);
        return 0;
    }
    const struct node *added = model_node(m, in->parent_id);
    if (c->is_of_directory || !added || list_contains(&c->nodes, added))
        return 0;
    c->is_requested = true;
    return list_append(&c->nodes, (void *)added);
}

/* Lists the claims only when a command needs them, because most requests concern no disk. */
static int apply_to_claims(const struct model *m, const struct model_command *in,
                           struct disk_claims *all)
{
    _cleanup_(starts_fini) struct starts starts = {0};
    _cleanup_(list_fini) struct pointer_list edited = {0}, interrupted = {0};
    if (command_list_starts(m, in, &starts) < 0 || list_edited_resources(m, in, &edited) < 0)
        return -ENOMEM;
    /* These matter only beside a mount by hand, which a single machine leaves to the agent. */
    if (!all->is_on_single_machine && list_interrupted_resources(m, in, &interrupted) < 0)
        return -ENOMEM;
    if (!has_mount_resource(&starts.resources) && !has_mount_resource(&edited) &&
        !has_mount_resource(&interrupted))
        return 0;
    if (all->count == 0 && disk_claims_list(m, all) < 0)
        return -ENOMEM;
    const struct resource *changed =
        in->kind == COMMAND_SET_PRIVATE_PROPERTIES ? model_resource(m, in->object_id) : NULL;
    DISK_CLAIM_FOREACH (c, all) {
        if (c->resource == changed) /* only its new device counts */
            continue;
        if (list_contains(&edited, c->resource) && apply_edit_to_claim(m, in, c) < 0)
            return -ENOMEM;
        if (list_contains(&starts.resources, c->resource) && !c->is_of_directory)
            c->is_requested |= c->resource->o.state != RESOURCE_ONLINE || command_lifts_hold(in);
        c->may_mount |= c->is_requested || list_contains(&interrupted, c->resource);
    }
    return changed && resource_is_mount(changed) ? claim_changed_device(m, in, &starts, all) : 0;
}

static int list_claims_after(struct request *r, const struct model_command *commands, size_t count,
                             struct disk_claims *ret)
{
    const struct model_command *part;
    ret->is_on_single_machine = !r->service->options->use_pacemaker;
    for (size_t i = 0; i < count; i++)
        COMMAND_PARTS_FOREACH (part, &commands[i])
            if (apply_to_claims(request_model(r), part, ret) < 0)
                return -ENOMEM;
    return 0;
}

/* ---- mounts by hand ---- */

#define WITH_OVERRIDE "repeat the request with --accept-data-loss"

/* A resource must not start on this node, because of a mount by hand or a silent node. */
struct barred_start {
    struct barred_start *next;
    const char *resource_id, *node_name, *refusal;
    bool is_everywhere; /* the node that the preview names does not matter */
    bool is_doubt;      /* no mount is known */
    bool is_requested;  /* the command is meant to start this disk */
};

struct disk_guard {
    struct request *request;
    struct barred_start *barred; /* a list in the call's arena */
    /* This refusal comes last, so that nobody overrides a known mount without hearing of it. */
    const char *doubt;
    bool has_unread_disk; /* otherwise the doubt is about a silent node */
    bool accepts_loss;
    bool needs_verdict;         /* otherwise the nodes are only told of the override */
    int64_t writer_deadline_ms; /* CLOCK_MONOTONIC; 0 until a node has named a writer */
    struct engine_preview preview;
    disk_guard_passed *passed;
    void *context;
    size_t count;
    struct model_command commands[];
};

static bool has_fail_count_on(const struct resource *r, const struct node *n)
{
    const size_t length = strlen(n->o.name);
    for (const char *at = r->fail_counts; at; at = strchr(at, ' ')) {
        at += *at == ' ';
        if (strncmp(at, n->o.name, length) == 0 && at[length] == '=')
            return true;
    }
    return false;
}

/* Such a cleanup goes from node to node, and the first clean node mounts the disk. A request for a
 * start keeps a failed resource stopped until all nodes are clean. */
static bool is_cleanup_with_node_down(const struct disk_guard *g)
{
    const struct map *nodes = model_objects(request_model(g->request), OBJECT_NODE);
    for (const struct map_entry *i = map_first(nodes); i; i = map_next(nodes, i))
        if (((const struct object *)i->value)->state == NODE_DOWN)
            return g->commands->kind == COMMAND_CLEAN_UP_RESOURCE;
    return false;
}

/* Returns whether a probe finds the mount before any start, which a preview cannot foresee. The
 * stock agent takes a mount at its directory for its own. */
static bool is_adopted_by_probe(const struct disk_guard *g, const struct disk_claim *c,
                                const struct node_mount *m)
{
    const struct resource *r = c->resource;
    const char *rest = m->directory ? path_within(m->directory, c->directory) : NULL;
    if (resource_is_physical_disk(r) || !rest || strcmp(rest, ".") != 0 ||
        !node_mount_is_of_claim(m, c))
        return false;
    if (pipeline_awaits_probe(g->request->service->pipeline, r->o.id))
        return true;
    if (r->o.state != RESOURCE_FAILED || !has_fail_count_on(r, m->node))
        return false;
    const struct model *model = request_model(g->request);
    if (g->commands->kind != COMMAND_CLEAN_UP_RESOURCE)
        return command_find_started_group(model, g->commands) != NULL;
    /* The cleanup of another resource need not probe this one. */
    return model_resource(model, g->commands->object_id) == r && !is_cleanup_with_node_down(g);
}

/* A device that is too busy to show its identity is taken for a shared one. */
static bool does_mount_bar_node(const struct survey *s, const struct disk_claim *c,
                                const struct node_mount *m, const struct node *n)
{
    if (c->is_shareable || m->is_shareable || (!c->writes && !m->writes))
        return false;
    /* The stock agent cannot reach another namespace, so its next stop would leave that mount. */
    const bool can_adopt = !resource_is_physical_disk(c->resource) && m->directory;
    if (n->o.state == NODE_DOWN || (n == m->node && can_adopt))
        return false;
    if (m->is_hung && !*m->identity)
        return node_mount_is_of_claim(m, c);
    const json_t *identities = disk_claim_expect_identities(s, c, n);
    for (size_t i = 0; i < json_array_size(identities); i++)
        if (node_mount_is_of_disk(m, c, json_string_value(json_array_get(identities, i))))
            return true;
    return false;
}

/* Returns whether the command retries a resource for which the disk cannot be waiting, so that the
 * preview may decide. Unless another provider's failure holds it, a disk may wait for any failed
 * resource: no preview foresees the node attributes that an agent sets. */
static bool retries_bystander(const struct disk_guard *g, const struct resource *disk)
{
    _cleanup_(list_fini) struct pointer_list providers = {0};
    const struct resource *r = find_retried_resource(request_model(g->request), g->commands);
    if (!r || r == disk)
        return false;
    if (r->o.state != RESOURCE_FAILED || !resource_awaits_start(disk))
        return true;
    return dependency_closure(disk, PROVIDERS, &providers) == 0 && !list_contains(&providers, r) &&
           has_failed_resource(&providers);
}

/* Returns whether the node that a preview names would prove nothing. A stopped Physical Disk has no
 * node left. The preview would miss a resource that was unmounted in maintenance, and is recovered
 * on its node. */
static bool is_barred_everywhere(const struct disk_guard *g, const struct disk_claim *c,
                                 const struct node_mounts *mounts, const struct node *n)
{
    const struct resource *r = c->resource;
    const bool is_online = r->o.state == RESOURCE_ONLINE;
    if (command_lifts_hold(g->commands))
        return is_online && resource_node(r) == n && !node_mounts_find_own(mounts, r);
    return c->is_requested &&
           (is_cleanup_with_node_down(g) || (resource_is_physical_disk(r) && !is_online));
}

/* Refuses the request, or leaves it to the preview. `b` has a refusal in the call's arena. */
static uint32_t bar_start(struct disk_guard *g, const struct disk_claim *c, const struct node *n,
                          struct barred_start b)
{
    struct request *r = g->request;
    struct barred_start *kept = request_alloc(r, sizeof(*kept));
    b.resource_id = request_text(r, c->resource->o.id);
    b.node_name = request_text(r, n->o.name);
    b.is_requested = c->is_requested && !command_lifts_hold(g->commands);
    if (!kept || !b.resource_id || !b.node_name || !b.refusal)
        return ERR_NOT_ENOUGH_MEMORY;
    if (!b.is_everywhere || retries_bystander(g, c->resource)) {
        b.next = g->barred;
        *kept = b;
        g->barred = kept;
    } else if (b.is_doubt) {
        g->doubt = b.refusal;
    } else {
        request_explain(r, "%s", b.refusal);
        return ERR_SHARING_VIOLATION;
    }
    return ERR_SUCCESS;
}

static char *explain_held_disk(const struct disk_claim *c, const char *holder, bool is_exclusive,
                               const struct node *n)
{
    const bool may_be_server = !is_exclusive && resource_is_physical_disk(c->resource);
    return text_format("'%s' cannot use its disk: %s %s on %s, and a mount could corrupt it; "
                       "wait for that process, or if it does not write, " WITH_OVERRIDE "%s",
                       c->resource->o.name, holder, device_describe_hold(is_exclusive), n->o.name,
                       may_be_server ? "; if it serves the device, set IgnoreWriters=true" : "");
}

static char *explain_mount_by_hand(const struct disk_claim *c, const struct node_mount *m)
{
    if (m->holder)
        return explain_held_disk(c, m->holder, !m->is_shared_hold, m->node);
    return text_format("'%s' cannot use its disk: %s has mounted it outside the cluster, %s, and "
                       "mounting it on two nodes would corrupt it; unmount it there; if that is "
                       "only a copy, " WITH_OVERRIDE,
                       c->resource->o.name, m->node->o.name, m->place);
}

static uint32_t bar_starts_beside_mount(const struct survey *s, const struct disk_claim *c,
                                        const struct node_mounts *mounts,
                                        const struct node_mount *m)
{
    struct disk_guard *g = s->context;
    uint32_t code = ERR_SUCCESS;
    for (size_t i = 0; i < c->nodes.count && !code; i++) {
        const struct node *n = c->nodes.items[i];
        if (!does_mount_bar_node(s, c, m, n) || is_adopted_by_probe(g, c, m))
            continue;
        _cleanup_free_ char *refusal = explain_mount_by_hand(c, m);
        /* On its own node an agent may adopt a mount, but never a held device. */
        const bool cannot_adopt = n != m->node || m->holder;
        code =
            bar_start(g, c, n,
                      (struct barred_start){
                          .refusal = request_text(g->request, refusal),
                          .is_everywhere = cannot_adopt && is_barred_everywhere(g, c, mounts, n)});
    }
    return code;
}

static bool is_of_online_physical_disk(const struct node_mount *m, const struct disk_claim *c)
{
    const struct resource *r = c->resource;
    return resource_is_physical_disk(r) && !r->is_instance && r->o.state == RESOURCE_ONLINE &&
           node_mount_is_of_claim(m, c);
}

/* The agent of a Physical Disk would refuse these starts only after the stop: any start if a writer
 * stays behind on the disk's node, and one on a node where a process holds the device. */
static uint32_t bar_starts_that_would_fail(struct survey *s, const struct disk_claim *c,
                                           const struct node_mount *m)
{
    if (!is_of_online_physical_disk(m, c))
        return ERR_SUCCESS;
    const bool is_own = m->node == resource_node(c->resource);
    const char *holder = is_own ? node_mount_find_lasting_writer(s, m, c) : m->holder;
    if (!holder)
        return ERR_SUCCESS;
    _cleanup_free_ char *text =
        explain_held_disk(c, holder, !is_own && !m->is_shared_hold, m->node);
    const struct barred_start b = {.refusal = request_text(s->request, text)};
    uint32_t code = ERR_SUCCESS;
    for (size_t i = 0; i < c->nodes.count && !code; i++)
        if (is_own || c->nodes.items[i] == m->node)
            code = bar_start(s->context, c, c->nodes.items[i], b);
    return code;
}

/* A disk that is online may move and restart: a mount by hand would be the second one already, and
 * the move may be what rescues it from the silent node. */
static uint32_t bar_starts_beside_silence(struct disk_guard *g, const struct disk_claim *c,
                                          const struct node_mounts *mounts,
                                          const struct node *silent)
{
    if (c->is_shareable || (c->resource->o.state == RESOURCE_ONLINE && !c->is_requested))
        return ERR_SUCCESS;
    _cleanup_free_ char *refusal =
        text_format("cannot tell whether %s has mounted the disk of '%s': its clusportd does not "
                    "answer; see 'systemctl status clusportd' there, or if the disk is not "
                    "mounted there, " WITH_OVERRIDE,
                    silent->o.name, c->resource->o.name);
    /* If its owner has unmounted the disk in maintenance, any other node may recover it. */
    const bool may_be_recovered =
        c->resource->management != MANAGEMENT_ON && is_barred_everywhere(g, c, mounts, silent);
    uint32_t code = ERR_SUCCESS;
    for (size_t i = 0; i < c->nodes.count && !code; i++) {
        const struct node *n = c->nodes.items[i];
        if (n != silent && n->o.state != NODE_DOWN)
            code = bar_start(
                g, c, n,
                (struct barred_start){.refusal = request_text(g->request, refusal),
                                      .is_everywhere =
                                          may_be_recovered || is_barred_everywhere(g, c, mounts, n),
                                      .is_doubt = true});
    }
    return code;
}

static uint32_t bar_starts_of_claim(struct survey *s, const struct disk_claim *c,
                                    const struct node_mounts *mounts)
{
    const struct map *nodes = model_objects(survey_model(s), OBJECT_NODE);
    const struct disk_guard *g = s->context;
    const bool is_drain = is_drain_command(g->commands);
    uint32_t code = ERR_SUCCESS;
    NODE_MOUNT_FOREACH (m, mounts) {
        if (m->is_shared_hold && c->ignores_writers)
            continue;
        if (!code)
            code = bar_starts_that_would_fail(s, c, m);
        if (!code && m->is_by_hand && !is_drain)
            code = bar_starts_beside_mount(s, c, mounts, m);
    }
    if (s->request->ignores_resource_status || is_drain)
        return code;
    for (const struct map_entry *e = map_first(nodes); e && !code; e = map_next(nodes, e))
        if (node_hides_mounts(s, e->value))
            code = bar_starts_beside_silence(s->context, c, mounts, e->value);
    return code;
}

static uint32_t judge_mounts_by_hand(struct survey *s, const struct disk_claims *all)
{
    _cleanup_(node_mounts_fini) struct node_mounts mounts = {0};
    const struct disk_guard *g = s->context;
    if (g->accepts_loss || all->is_on_single_machine)
        return ERR_SUCCESS;
    uint32_t code = node_mounts_list(s, all, &mounts) < 0 ? ERR_NOT_ENOUGH_MEMORY : ERR_SUCCESS;
    DISK_CLAIM_FOREACH (c, all) {
        if (!code && c->may_mount && !c->is_of_directory)
            code = bar_starts_of_claim(s, c, &mounts);
    }
    return code;
}

static bool does_writer_bar_starts(struct survey *s, const struct node *n)
{
    _cleanup_(disk_claims_fini) struct disk_claims all = {0};
    _cleanup_(node_mounts_fini) struct node_mounts mounts = {0};
    const struct disk_guard *g = s->context;
    if (list_claims_after(s->request, g->commands, g->count, &all) < 0 ||
        node_mounts_list(s, &all, &mounts) < 0)
        return false; /* the answer then stands */
    DISK_CLAIM_FOREACH (c, &all) {
        if (!c->may_mount || c->is_of_directory || resource_node(c->resource) != n)
            continue;
        NODE_MOUNT_FOREACH (m, &mounts) {
            if (m->node == n && is_of_online_physical_disk(m, c) &&
                node_mount_find_lasting_writer(s, m, c))
                return true;
        }
    }
    return false;
}

/* Waits for a writer as long as a start would. The node cannot do that by itself, because it would
 * also wait for the writers that the stop of their group ends. */
static bool awaits_end_of_writer(struct survey *s, const char *node)
{
    struct disk_guard *g = s->context;
    const json_t *mounts = json_object_get(s->mounts, node);
    bool has_writer = false;
    for (size_t i = 0; i < json_array_size(mounts); i++)
        has_writer |= json_array_size(json_object_get(json_array_get(mounts, i), "writers")) > 0;
    if (!has_writer || g->accepts_loss || survey_error(s) ||
        !does_writer_bar_starts(s, model_node(survey_model(s), node)))
        return false;
    const int64_t now_ms = clock_now_ms(CLOCK_MONOTONIC);
    if (!g->writer_deadline_ms)
        g->writer_deadline_ms = now_ms + DEVICE_CLAIM_PATIENCE_MS;
    return now_ms < g->writer_deadline_ms;
}

static uint32_t judge_previewed_starts(struct disk_guard *g, const char *preview)
{
    json_auto_t *parsed = NULL;
    const json_t *action;
    size_t i;
    if (json_text_parse(preview, strlen(preview), NULL, &parsed) == -ENOMEM)
        return ERR_NOT_ENOUGH_MEMORY;
    json_array_foreach (json_object_get(parsed, "actions"), i, action) {
        const char *name = json_string_value(json_object_get(action, "resource"));
        const char *to = json_string_value(json_object_get(action, "to"));
        const struct resource *r =
            name && to ? model_resource(request_model(g->request), name) : NULL;
        for (const struct barred_start *b = g->barred; r && b; b = b->next) {
            if (strcmp(r->o.id, b->resource_id) != 0 ||
                (!b->is_everywhere && !text_equal(to, b->node_name)))
                continue;
            if (!b->is_doubt) {
                request_explain(g->request, "%s", b->refusal);
                return ERR_SHARING_VIOLATION;
            }
            g->doubt = b->refusal;
        }
    }
    return ERR_SUCCESS;
}

/* ---- two owners, and the verdict ---- */

static bool could_have_rival(const struct disk_claims *all, const struct disk_claim *requested)
{
    DISK_CLAIM_FOREACH (c, all) {
        if (disk_claims_could_clash(requested, c))
            return true;
    }
    return false;
}

static bool could_request_clash(const struct disk_claims *all)
{
    DISK_CLAIM_FOREACH (c, all) {
        const bool minds_mounts_by_hand = !c->is_shareable && !c->is_on_single_machine;
        if (c->may_mount && (minds_mounts_by_hand || could_have_rival(all, c)))
            return true;
    }
    return false;
}

static bool may_mount_physical_disk(const struct disk_claims *all)
{
    DISK_CLAIM_FOREACH (c, all) {
        if (disk_claim_heeds_holders(c))
            return true;
    }
    return false;
}

/* The request may be what ends the hang of the device, so it is judged by what the device last
 * held. */
static uint32_t judge_overdue_claim(const struct survey *s, const struct disk_claims *all,
                                    const struct disk_claim *overdue)
{
    struct disk_guard *g = s->context;
    struct request *r = s->request;
    const char *name = overdue->resource->o.name;
    if (!g->accepts_loss && could_have_rival(all, overdue) &&
        !disk_claim_is_identified(s, overdue)) {
        _cleanup_free_ char *refusal = text_format(
            "cannot tell whether the disk of '%s' has another owner: the nodes have "
            "not read their disks in time; try again, or if it has none, " WITH_OVERRIDE,
            name);
        g->doubt = request_text(r, refusal);
        g->has_unread_disk = true;
        return g->doubt ? ERR_SUCCESS : ERR_NOT_ENOUGH_MEMORY;
    }
    _cleanup_free_ char *warning =
        text_format("the device of '%s' does not answer, so a mount of it on another node may "
                    "have gone unnoticed",
                    name);
    return warning ? request_add_warning(r, warning) : ERR_NOT_ENOUGH_MEMORY;
}

/* Appends the ids of the claim's rivals that are offline, and refuses the request for any other. */
static uint32_t judge_requested_claim(const struct survey *s, const struct disk_claims *all,
                                      const struct disk_claim *requested, struct buffer *rivals)
{
    const uint32_t code = requested->is_from_memory ? judge_overdue_claim(s, all, requested) : 0;
    if (code)
        return code;
    DISK_CLAIM_FOREACH (c, all) {
        if (!disk_claims_clash(s, requested, c))
            continue;
        if (c->is_requested || resource_holds_disk(c->resource)) {
            _cleanup_free_ char *reason = explain_owned_disk(survey_model(s), c->resource);
            if (reason)
                request_explain(s->request, "'%s' cannot use its disk: %s",
                                requested->resource->o.name, reason);
            return ERR_SHARING_VIOLATION;
        }
        buffer_printf(rivals, "[%s]", c->resource->o.id);
    }
    return ERR_SUCCESS;
}

/* Lists the claims again, because the model may have changed while the nodes answered. */
static uint32_t judge_guarded_commands(struct survey *s, struct disk_guard *g)
{
    _cleanup_(disk_claims_fini) struct disk_claims all = {0};
    _cleanup_(buffer_fini) struct buffer rivals = {0};
    if (list_claims_after(s->request, g->commands, g->count, &all) < 0)
        return ERR_NOT_ENOUGH_MEMORY;
    DISK_CLAIM_FOREACH (c, &all)
        c->is_from_memory = disk_claim_is_overdue(s, c);
    /* Such a command adds no owner, and must not fail because some device hangs. */
    if (command_lifts_hold(g->commands) || is_drain_command(g->commands))
        return judge_mounts_by_hand(s, &all);
    DISK_CLAIM_FOREACH (c, &all) {
        const uint32_t code = c->is_requested ? judge_requested_claim(s, &all, c, &rivals) : 0;
        if (code)
            return code;
    }
    if (buffer_append(&rivals, "", 1) < 0)
        return ERR_NOT_ENOUGH_MEMORY;
    g->commands[0].name = request_text(s->request, (const char *)rivals.data);
    return g->commands[0].name ? judge_mounts_by_hand(s, &all) : ERR_NOT_ENOUGH_MEMORY;
}

static void end_disk_guard(struct disk_guard *g, uint32_t code)
{
    if (!code && g->doubt) {
        request_explain(g->request, "%s", g->doubt);
        code = g->has_unread_disk ? ERR_NOT_READY : ERR_CLUSTER_NODE_NOT_READY;
    }
    if (code)
        request_reply(g->request, code);
    else
        g->passed(g->request, g->commands, g->count, g->context);
}

static int on_unpredicted_request_due(sd_event_source *, void *context)
{
    struct disk_guard *g = context;
    end_disk_guard(g, g->request->service->rpc ? ERR_SUCCESS : ERR_CLUSTER_NODE_SHUTTING_DOWN);
    return 0;
}

/* A preview fails when the leader changes, which a node's silence often causes. Without a known
 * mount that must not fail requests for other things than the disks. The engine cannot take a
 * command until it has returned from ending the preview. */
static uint32_t judge_unpredicted_starts(struct disk_guard *g, uint32_t error)
{
    struct request *r = g->request;
    if (error != ERR_CAN_NOT_COMPLETE && error != ERR_CLUSTER_NODE_NOT_READY)
        return error;
    for (const struct barred_start *b = g->barred; b; b = b->next) {
        if (!b->is_doubt)
            return error;
        if (b->is_requested)
            g->doubt = b->refusal;
    }
    if (g->doubt)
        return ERR_SUCCESS;
    if (request_add_warning(r, "cannot predict whether this starts a disk beside a silent node") ||
        sd_event_add_defer(r->service->loop, NULL, on_unpredicted_request_due, g) < 0)
        return ERR_NOT_ENOUGH_MEMORY;
    return REQUEST_PENDING;
}

static void on_guard_previewed(struct engine_preview *preview, uint32_t code, const char *text)
{
    struct disk_guard *g = container_of(preview, struct disk_guard, preview);
    uint32_t verdict = ERR_CLUSTER_NODE_SHUTTING_DOWN;
    if (g->request->service->rpc)
        verdict = code ? judge_unpredicted_starts(g, code) : judge_previewed_starts(g, text);
    if (code && verdict == code && text && *text)
        request_explain(g->request, "%s", text);
    if (verdict != REQUEST_PENDING)
        end_disk_guard(g, verdict);
}

static void on_guard_surveyed(struct survey *s)
{
    struct disk_guard *g = s->context;
    uint32_t code = survey_error(s);
    if (!code && g->needs_verdict)
        code = judge_guarded_commands(s, g);
    if (code || !g->barred) {
        end_disk_guard(g, code);
        return;
    }
    g->preview.done = on_guard_previewed;
    pipeline_preview(s->service->pipeline, g->commands, g->count, &g->preview);
}

uint32_t disk_guard_check(struct request *r, const struct model_command *commands, size_t count,
                          disk_guard_passed *passed, void *context)
{
    _cleanup_(disk_claims_fini) struct disk_claims all = {0};
    if (!r->service->rpc)
        return ERR_CLUSTER_NODE_SHUTTING_DOWN;
    for (size_t i = 0; i < count; i++) {
        const uint32_t code = disk_paths_check_online(r, &commands[i]);
        if (code)
            return code;
    }
    if (list_claims_after(r, commands, count, &all) < 0)
        return ERR_NOT_ENOUGH_MEMORY;
    const bool accepts_loss = request_accepts_data_loss(r, commands);
    const bool is_drain = is_drain_command(commands);
    const bool needs_verdict =
        could_request_clash(&all) && !((all.is_on_single_machine || is_drain) && accepts_loss);
    const bool accepts_holders =
        accepts_loss && rpc_op_is_command(r->op, r->args) && may_mount_physical_disk(&all);
    if (!needs_verdict && !accepts_holders)
        return ERR_SUCCESS;
    if (!rpc_call_take_question(r->call))
        return ERR_NOT_ENOUGH_QUOTA;
    struct disk_guard *g = request_alloc(r, sizeof(*g) + count * sizeof(*commands));
    if (!g)
        return ERR_NOT_ENOUGH_MEMORY;
    *g = (struct disk_guard){.request = r,
                             .accepts_loss = accepts_loss,
                             .needs_verdict = needs_verdict,
                             .passed = passed,
                             .context = context,
                             .count = count};
    for (size_t i = 0; i < count; i++)
        if (!request_copy_command(r, &commands[i], &g->commands[i]))
            return ERR_NOT_ENOUGH_MEMORY;
    struct survey *s =
        survey_begin(r, is_drain ? DRAIN_TIMEOUT_USEC : DISK_TIMEOUT_USEC, on_guard_surveyed, g);
    if (!s)
        return ERR_NOT_ENOUGH_MEMORY;
    if (is_drain) /* its preview may just have waited for a silent node */
        s->patience_usec = DRAIN_TIMEOUT_USEC;
    s->awaits_other_mounts = awaits_end_of_writer;
    if (needs_verdict && !is_drain)
        disk_claims_identify(s, &all);
    if (needs_verdict && !all.is_on_single_machine)
        disk_claims_ask_for_mounts(s, &all);
    if (accepts_holders)
        disk_claims_accept_holders(s, &all);
    survey_unref(s);
    return REQUEST_PENDING;
}
