/* SPDX-License-Identifier: MIT */
#include "service/ops/disk_guard.h"

#include <errno.h>
#include <string.h>

#include "base/text.h"
#include "model/colocation.h"
#include "model/disk.h"
#include "model/starts.h"
#include "service/ops/disk_adoption.h"

/* ---- the disks that a command concerns ---- */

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
    _cleanup_(list_fini) struct pointer_list edited = {0};
    if (command_list_starts(m, in, &starts) < 0 || list_edited_resources(m, in, &edited) < 0)
        return -ENOMEM;
    if (!has_mount_resource(&starts.resources) && !has_mount_resource(&edited))
        return 0;
    if (all->count == 0 && disk_claims_list(m, all) < 0)
        return -ENOMEM;
    if (in->kind == COMMAND_SET_PRIVATE_PROPERTIES)
        return claim_changed_device(m, in, &starts, all);
    DISK_CLAIM_FOREACH (c, all) {
        if (list_contains(&edited, c->resource) && apply_edit_to_claim(m, in, c) < 0)
            return -ENOMEM;
        if (list_contains(&starts.resources, c->resource) && !c->is_of_directory)
            c->is_requested |= c->resource->o.state != RESOURCE_ONLINE || command_lifts_hold(in);
    }
    return 0;
}

static int list_claims_after(const struct model *m, const struct model_command *commands,
                             size_t count, struct disk_claims *ret)
{
    int e = 0;
    for (size_t i = 0; i < count && e == 0; i++)
        e = apply_to_claims(m, &commands[i], ret);
    return e;
}

/* ---- the verdict ---- */

struct disk_guard {
    struct request *request;
    struct disk_adoption *adoptions; /* in the call's arena */
    struct engine_preview preview;
    disk_guard_passed *passed;
    void *context;
    size_t count;
    struct model_command commands[];
};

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
        if (c->is_requested && (!c->is_shareable || could_have_rival(all, c)))
            return true;
    }
    return false;
}

/* Pacemaker chooses the node, and tries the next after a failure. So each possible owner counts. A
 * device that is too busy to show its identity is taken for a shared one. */
static bool could_mount_elsewhere(const struct survey *s, const struct disk_claim *c,
                                  const struct node_mount *m)
{
    const bool is_unidentified = m->is_hung && !*m->identity && node_mount_is_of_claim(m, c);
    if (c->is_shareable || m->is_shareable)
        return false;
    if (!c->writes && !m->writes)
        return false;
    for (size_t i = 0; i < c->nodes.count; i++) {
        const struct node *n = c->nodes.items[i];
        if (n == m->node || n->o.state == NODE_DOWN)
            continue;
        if (is_unidentified || disk_claim_would_mount(s, c, n, m->identity))
            return true;
    }
    return false;
}

/* Refuses the request, unless the claim may adopt the mount. For a start, a preview decides later. */
static uint32_t judge_rival_mount(struct disk_guard *g, const struct disk_claim *c,
                                  const struct node_mount *m)
{
    struct request *r = g->request;
    const bool can_adopt = disk_claim_can_adopt(c, m);
    if (can_adopt && command_probes_first(r, g->commands, c->resource, m->node))
        return ERR_SUCCESS;
    _cleanup_free_ char *refusal =
        text_format("'%s' cannot use its disk: %s has mounted it outside the cluster, %s, and "
                    "mounting it on two nodes would corrupt it; unmount it there",
                    c->resource->o.name, m->node->o.name, m->place);
    if (!refusal)
        return ERR_NOT_ENOUGH_MEMORY;
    if (!can_adopt || !command_find_started_group(request_model(r), g->commands)) {
        request_explain(r, "%s", refusal);
        return ERR_SHARING_VIOLATION;
    }
    struct disk_adoption *a = request_alloc(r, sizeof(*a));
    if (!a)
        return ERR_NOT_ENOUGH_MEMORY;
    *a = (struct disk_adoption){.next = g->adoptions,
                                .resource_id = request_text(r, c->resource->o.id),
                                .node_name = request_text(r, m->node->o.name),
                                .refusal = request_text(r, refusal)};
    g->adoptions = a;
    return a->resource_id && a->node_name && a->refusal ? ERR_SUCCESS : ERR_NOT_ENOUGH_MEMORY;
}

static uint32_t judge_mounts_by_hand(const struct survey *s, const struct disk_claims *all)
{
    _cleanup_(node_mounts_fini) struct node_mounts mounts = {0};
    uint32_t code = ERR_SUCCESS;
    if (node_mounts_list(s, all, &mounts) < 0)
        return ERR_NOT_ENOUGH_MEMORY;
    NODE_MOUNT_FOREACH (m, &mounts) {
        DISK_CLAIM_FOREACH (c, all) {
            if (!code && m->is_by_hand && c->is_requested && could_mount_elsewhere(s, c, m))
                code = judge_rival_mount(s->context, c, m);
        }
    }
    return code;
}

/* Appends the ids of the claim's rivals that are offline, and refuses the request for any other. */
static uint32_t judge_requested_claim(const struct survey *s, const struct disk_claims *all,
                                      const struct disk_claim *requested, struct buffer *rivals)
{
    if (could_have_rival(all, requested) && disk_claim_is_overdue(s, requested)) {
        request_explain(s->request,
                        "cannot tell whether the disk of '%s' has another owner: the nodes have "
                        "not read their disks in time; try again",
                        requested->resource->o.name);
        return ERR_NOT_READY;
    }
    DISK_CLAIM_FOREACH (c, all) {
        if (!disk_claims_clash(s, requested, c))
            continue;
        if (c->is_requested || resource_holds_disk(c->resource)) {
            _cleanup_free_ char *reason = explain_owned_disk(c->resource);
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
static uint32_t judge_guarded_commands(const struct survey *s, struct disk_guard *g)
{
    _cleanup_(disk_claims_fini) struct disk_claims all = {0};
    _cleanup_(buffer_fini) struct buffer rivals = {0};
    if (list_claims_after(request_model(s->request), g->commands, g->count, &all) < 0)
        return ERR_NOT_ENOUGH_MEMORY;
    /* Such a command adds no owner, and must not fail because some device hangs. */
    if (command_lifts_hold(&g->commands[0]))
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
    if (code)
        request_reply(g->request, code);
    else
        g->passed(g->request, g->commands, g->count, g->context);
}

static void on_guard_previewed(struct engine_preview *preview, uint32_t code, const char *text)
{
    struct disk_guard *g = container_of(preview, struct disk_guard, preview);
    if (!g->request->service->rpc)
        code = ERR_CLUSTER_NODE_SHUTTING_DOWN;
    else if (!code)
        code = disk_adoptions_judge(g->request, g->adoptions, text);
    else if (text && *text)
        request_explain(g->request, "%s", text);
    end_disk_guard(g, code);
}

static void on_guard_surveyed(struct survey *s)
{
    struct disk_guard *g = s->context;
    uint32_t code = survey_error(s);
    if (!code)
        code = judge_guarded_commands(s, g);
    if (code || !g->adoptions) {
        end_disk_guard(g, code);
        return;
    }
    g->preview.done = on_guard_previewed;
    pipeline_preview(s->service->pipeline, g->commands, g->count, &g->preview);
}

/* Copies the ids too, which may point into the model or into a handle. */
static bool copy_guarded_command(const struct request *r, const struct model_command *in,
                                 struct model_command *ret)
{
    *ret = *in;
    ret->object_id = request_text(r, in->object_id);
    ret->parent_id = request_text(r, in->parent_id);
    return (ret->object_id || !in->object_id) && (ret->parent_id || !in->parent_id);
}

uint32_t disk_guard_check(struct request *r, const struct model_command *commands, size_t count,
                          disk_guard_passed *passed, void *context)
{
    _cleanup_(disk_claims_fini) struct disk_claims all = {0};
    if (!r->service->options->use_pacemaker)
        return ERR_SUCCESS;
    if (!r->service->rpc)
        return ERR_CLUSTER_NODE_SHUTTING_DOWN;
    if (list_claims_after(request_model(r), commands, count, &all) < 0)
        return ERR_NOT_ENOUGH_MEMORY;
    if (!could_request_clash(&all))
        return ERR_SUCCESS;
    if (!rpc_call_take_question(r->call))
        return ERR_NOT_ENOUGH_QUOTA;
    struct disk_guard *g = request_alloc(r, sizeof(*g) + count * sizeof(*commands));
    if (!g)
        return ERR_NOT_ENOUGH_MEMORY;
    *g = (struct disk_guard){.request = r, .passed = passed, .context = context, .count = count};
    for (size_t i = 0; i < count; i++)
        if (!copy_guarded_command(r, &commands[i], &g->commands[i]))
            return ERR_NOT_ENOUGH_MEMORY;
    struct survey *s = survey_begin(r, DISK_TIMEOUT_USEC, on_guard_surveyed, g);
    if (!s)
        return ERR_NOT_ENOUGH_MEMORY;
    disk_claims_identify(s, &all);
    disk_claims_ask_for_mounts(s, &all);
    survey_unref(s);
    return REQUEST_PENDING;
}
