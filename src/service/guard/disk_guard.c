/* SPDX-License-Identifier: MIT */
#include "service/guard/disk_guard.h"

#include <errno.h>
#include <string.h>

#include "base/device_claim.h"
#include "base/text.h"
#include "model/colocation.h"
#include "model/disk.h"
#include "service/guard/disk_mounts.h"

/* ---- the claims after a request ---- */

static bool does_claim_cover(const struct disk_claim *old, const struct disk_claim *added)
{
    if (added->is_on_single_machine && strcmp(old->directory, added->directory) != 0)
        return false;
    return old->resource == added->resource && strcmp(old->name, added->name) == 0 &&
           old->writes >= added->writes && old->is_shareable <= added->is_shareable;
}

static int claim_changed_device(const struct guard_case *gc, const struct resource_edit *edit,
                                struct disk_claims *all)
{
    _cleanup_(property_table_fini) struct property_table changes = {0};
    const size_t old_count = all->count;
    int e = property_list_decode(edit->data, edit->size, &changes);
    if (e < 0)
        return e == -ENOMEM ? e : 0; /* the leader refuses the list */
    e = disk_claims_add_device(gc->model, edit->resource, &changes, all);
    if (e < 0 || all->count == old_count)
        return e;
    struct disk_claim *added = &all->items[old_count];
    added->is_planned = true;
    added->is_requested = true;
    added->may_mount = true;
    for (size_t i = 0; i < old_count; i++)
        if (does_claim_cover(&all->items[i], added))
            added->is_requested = list_contains(&gc->possible->starts, edit->resource);
    return 0;
}

static int apply_edit_to_claim(const struct model *m, const struct resource_edit *edit,
                               struct disk_claim *c)
{
    if (edit->group) {
        c->group = colocation_find_root(m, edit->group);
        c->is_requested = c->group && resource_holds_disk(c->resource);
        return 0;
    }
    if (c->is_of_directory || !edit->owner || list_contains(&c->nodes, edit->owner))
        return 0;
    c->is_requested = true;
    return list_append(&c->nodes, (void *)edit->owner);
}

static bool is_edit_of_disk(const struct guard_case *gc, const struct resource_edit *edit)
{
    const struct resource *r = edit->resource;
    return resource_is_mount(r) &&
           (edit->group || resource_holds_disk(r) || list_contains(&gc->possible->starts, r));
}

/* Lists the disks that an adjustment restarts or moves. An effect counts if it is unasked, or if
 * new parameters explain it, so a recovery that happens anyway holds up no unrelated request.
 * Without the engine's list, all that new parameters could restart counts. */
static int list_disturbed_disks(const struct guard_case *gc, struct pointer_list *ret)
{
    const struct pointer_list *reloaded = &gc->possible->reloaded;
    if (!gc->possible->disturbs_disks)
        return 0;
    if (!gc->whole.effects) {
        for (size_t i = 0; i < reloaded->count; i++)
            if (list_append_once(ret, reloaded->items[i]) < 0)
                return -ENOMEM;
        return 0;
    }
    EFFECT_FOREACH (e, gc->whole.effects) {
        const struct resource *r = e->to ? model_resource(gc->model, e->resource) : NULL;
        if (r && resource_is_mount(r) && !e->happens_anyway &&
            (e->is_unasked || list_contains(reloaded, r)) && list_append_once(ret, (void *)r) < 0)
            return -ENOMEM;
    }
    return 0;
}

static bool does_request_concern_disks(const struct guard_case *gc)
{
    const struct possible_effects *p = gc->possible;
    for (size_t i = 0; i < p->starts.count; i++)
        if (resource_is_mount(p->starts.items[i]))
            return true;
    for (size_t i = 0; i < p->edit_count; i++)
        if (is_edit_of_disk(gc, &p->edits[i]))
            return true;
    return p->interrupted.count > 0;
}

/* Lists the claims only when a request needs them, because most concern no disk. */
int disk_guard_list_claims(const struct guard_case *gc, struct disk_claims *all)
{
    _cleanup_(list_fini) struct pointer_list disturbed = {}, changed = {};
    const struct possible_effects *p = gc->possible;
    all->is_on_single_machine = gc->is_on_single_machine;
    int e = list_disturbed_disks(gc, &disturbed);
    if (e < 0 || (disturbed.count == 0 && !does_request_concern_disks(gc)))
        return e;
    e = disk_claims_list(gc->model, all);
    for (size_t i = 0; i < p->edit_count && e == 0; i++) {
        const struct resource_edit *edit = &p->edits[i];
        if (!is_edit_of_disk(gc, edit))
            continue;
        if (edit->data) {
            e = list_append_once(&changed, (void *)edit->resource);
            e = e < 0 ? e : claim_changed_device(gc, edit, all);
            continue;
        }
        DISK_CLAIM_FOREACH (c, all)
            if (e == 0 && c->resource == edit->resource)
                e = apply_edit_to_claim(gc->model, edit, c);
    }
    DISK_CLAIM_FOREACH (c, all) {
        if (list_contains(&changed, c->resource)) /* only its new device counts */
            continue;
        if (list_contains(&p->starts, c->resource) && !c->is_of_directory)
            c->is_requested |= c->resource->o.state != RESOURCE_ONLINE || p->lifts_hold;
        c->may_mount |= c->is_requested || list_contains(&p->interrupted, c->resource) ||
                        list_contains(&disturbed, c->resource);
    }
    return e;
}

/* ---- mounts by hand ---- */

#define WITH_OVERRIDE "repeat the request with --accept-data-loss"

/* A resource must not start on this node, because of a mount by hand or a silent node. */
struct barred_start {
    const char *refusal; /* NULL if out of memory */
    bool is_everywhere;  /* the node that the engine names does not matter */
    bool is_doubt;       /* no mount is known */
};

/* The guard keeps its findings here. The texts are malloc'ed refusals, or NULL. */
struct disk_guard {
    const struct guard_case *facts;
    struct verdict *verdict;
    char *foreseen; /* the engine's list has a start that a known mount bars */
    /* This refusal comes last, so that nobody overrides a known mount without hearing of it. */
    char *doubt;
    bool has_unread_disk; /* otherwise the doubt is about a silent node */
    bool lacks_list;      /* a start is barred on some nodes, and there is no list */
    bool has_known_mount; /* a known mount bars such a start */
};

static void disk_guard_fini(struct disk_guard *g)
{
    free(g->foreseen);
    free(g->doubt);
}

static uint32_t keep_refusal(char **kept, const char *refusal)
{
    free(*kept);
    *kept = strdup(refusal);
    return *kept ? ERR_SUCCESS : ERR_NOT_ENOUGH_MEMORY;
}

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
    const struct map *nodes = model_objects(g->facts->model, OBJECT_NODE);
    for (const struct map_entry *i = map_first(nodes); i; i = map_next(nodes, i))
        if (((const struct object *)i->value)->state == NODE_DOWN)
            return g->facts->possible->cleans_up;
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
    if (pipeline_awaits_probe(g->facts->pipeline, r->o.id))
        return true;
    if (r->o.state != RESOURCE_FAILED || !has_fail_count_on(r, m->node))
        return false;
    if (!g->facts->possible->cleans_up)
        return g->facts->possible->probes_group;
    /* The cleanup of another resource need not probe this one. */
    return list_contains(&g->facts->possible->retried, r) && !is_cleanup_with_node_down(g);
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

/* Returns whether the disk cannot be waiting for the retried resource. Unless another provider's
 * failure holds it, a disk may wait for any failed resource: no preview foresees the node
 * attributes that an agent sets. */
static bool is_bystander_of_disk(const struct resource *r, const struct resource *disk)
{
    _cleanup_(list_fini) struct pointer_list providers = {0};
    if (r == disk)
        return false;
    if (r->o.state != RESOURCE_FAILED || !resource_awaits_start(disk))
        return true;
    return dependency_closure(disk, PROVIDERS, &providers) == 0 && !list_contains(&providers, r) &&
           resources_include_failed(&providers);
}

/* Returns whether the request retries only such resources, so that the preview may decide. */
static bool retries_bystanders(const struct disk_guard *g, const struct resource *disk)
{
    const struct pointer_list *retried = &g->facts->possible->retried;
    for (size_t i = 0; i < retried->count; i++)
        if (!is_bystander_of_disk(retried->items[i], disk))
            return false;
    return retried->count > 0;
}

/* Returns whether the node that a preview names would prove nothing. A stopped Physical Disk has no
 * node left. The preview would miss a resource that was unmounted in maintenance, and is recovered
 * on its node. */
static bool is_barred_everywhere(const struct disk_guard *g, const struct disk_claim *c,
                                 const struct node_mounts *mounts, const struct node *n)
{
    const struct resource *r = c->resource;
    const bool is_online = r->o.state == RESOURCE_ONLINE;
    if (g->facts->possible->lifts_hold)
        return is_online && resource_node(r) == n && !node_mounts_find_own(mounts, r);
    return c->is_requested &&
           (is_cleanup_with_node_down(g) || (resource_is_physical_disk(r) && !is_online));
}

/* Returns whether the engine's list brings the resource to the node, or to any node for NULL. */
static bool is_start_foreseen(const struct guard_case *gc, const struct resource *r,
                              const struct node *n)
{
    EFFECT_FOREACH (e, gc->whole.effects)
        if (e->to && (!n || text_equal(e->to, n->o.name)) &&
            model_resource(gc->model, e->resource) == r)
            return true;
    return false;
}

/* Refuses the request, or leaves it to the engine's list. Without a list, a doubt holds up only the
 * requests that are meant to start the disk. */
static uint32_t bar_start(struct disk_guard *g, const struct disk_claim *c, const struct node *n,
                          struct barred_start b)
{
    const struct guard_case *gc = g->facts;
    if (!b.refusal)
        return ERR_NOT_ENOUGH_MEMORY;
    if (b.is_everywhere && !retries_bystanders(g, c->resource))
        return b.is_doubt ? keep_refusal(&g->doubt, b.refusal)
                          : verdict_refuse(g->verdict, ERR_SHARING_VIOLATION, "%s", b.refusal);
    if (gc->whole.effects) {
        char **kept = b.is_doubt ? &g->doubt : &g->foreseen;
        /* The refusal prefers to name a disk that the request is meant to start. */
        if (*kept && !c->is_requested)
            return ERR_SUCCESS;
        return is_start_foreseen(gc, c->resource, b.is_everywhere ? NULL : n)
                   ? keep_refusal(kept, b.refusal)
                   : ERR_SUCCESS;
    }
    g->lacks_list = true;
    g->has_known_mount |= !b.is_doubt;
    return b.is_doubt && c->is_requested && !gc->possible->lifts_hold
               ? keep_refusal(&g->doubt, b.refusal)
               : ERR_SUCCESS;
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

static uint32_t bar_starts_beside_mount(struct disk_guard *g, const struct disk_claim *c,
                                        const struct node_mounts *mounts,
                                        const struct node_mount *m)
{
    uint32_t code = ERR_SUCCESS;
    for (size_t i = 0; i < c->nodes.count && !code; i++) {
        const struct node *n = c->nodes.items[i];
        if (!does_mount_bar_node(g->facts->survey, c, m, n) || is_adopted_by_probe(g, c, m))
            continue;
        _cleanup_free_ char *refusal = explain_mount_by_hand(c, m);
        /* On its own node an agent may adopt a mount, but never a held device. */
        const bool cannot_adopt = n != m->node || m->holder;
        code =
            bar_start(g, c, n,
                      (struct barred_start){
                          .refusal = refusal,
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
static uint32_t bar_starts_that_would_fail(struct disk_guard *g, const struct disk_claim *c,
                                           const struct node_mount *m)
{
    if (!is_of_online_physical_disk(m, c))
        return ERR_SUCCESS;
    const bool is_own = m->node == resource_node(c->resource);
    const char *holder =
        is_own ? node_mount_find_lasting_writer(g->facts->survey, m, c) : m->holder;
    if (!holder)
        return ERR_SUCCESS;
    _cleanup_free_ char *text =
        explain_held_disk(c, holder, !is_own && !m->is_shared_hold, m->node);
    const struct barred_start b = {.refusal = text};
    uint32_t code = ERR_SUCCESS;
    for (size_t i = 0; i < c->nodes.count && !code; i++)
        if (is_own || c->nodes.items[i] == m->node)
            code = bar_start(g, c, c->nodes.items[i], b);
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
                (struct barred_start){.refusal = refusal,
                                      .is_everywhere =
                                          may_be_recovered || is_barred_everywhere(g, c, mounts, n),
                                      .is_doubt = true});
    }
    return code;
}

static uint32_t bar_starts_of_claim(struct disk_guard *g, const struct disk_claim *c,
                                    const struct node_mounts *mounts)
{
    const struct map *nodes = model_objects(g->facts->model, OBJECT_NODE);
    const bool is_drain = g->facts->possible->drains;
    uint32_t code = ERR_SUCCESS;
    NODE_MOUNT_FOREACH (m, mounts) {
        if (m->is_shared_hold && c->ignores_writers)
            continue;
        if (!code)
            code = bar_starts_that_would_fail(g, c, m);
        if (!code && m->is_by_hand && !is_drain)
            code = bar_starts_beside_mount(g, c, mounts, m);
    }
    if (g->facts->ignores_status || is_drain)
        return code;
    for (const struct map_entry *e = map_first(nodes); e && !code; e = map_next(nodes, e))
        if (node_hides_mounts(g->facts->survey, e->value))
            code = bar_starts_beside_silence(g, c, mounts, e->value);
    return code;
}

static uint32_t judge_mounts_by_hand(struct disk_guard *g, const struct disk_claims *all)
{
    _cleanup_(node_mounts_fini) struct node_mounts mounts = {0};
    if (g->facts->accepts_loss || all->is_on_single_machine)
        return ERR_SUCCESS;
    uint32_t code =
        node_mounts_list(g->facts->survey, all, &mounts) < 0 ? ERR_NOT_ENOUGH_MEMORY : ERR_SUCCESS;
    DISK_CLAIM_FOREACH (c, all) {
        if (!code && c->may_mount && !c->is_of_directory)
            code = bar_starts_of_claim(g, c, &mounts);
    }
    return code;
}

bool disk_guard_minds_writer(const struct guard_case *gc, const char *node)
{
    _cleanup_(disk_claims_fini) struct disk_claims all = {0};
    _cleanup_(node_mounts_fini) struct node_mounts mounts = {0};
    const struct node *n = model_node(gc->model, node);
    const json_t *answer = json_object_get(gc->survey->mounts, node);
    bool has_writer = false;
    for (size_t i = 0; i < json_array_size(answer); i++)
        has_writer |= json_array_size(json_object_get(json_array_get(answer, i), "writers")) > 0;
    if (!has_writer || gc->accepts_loss || disk_guard_list_claims(gc, &all) < 0 ||
        node_mounts_list(gc->survey, &all, &mounts) < 0)
        return false;
    DISK_CLAIM_FOREACH (c, &all) {
        if (!c->may_mount || c->is_of_directory || resource_node(c->resource) != n)
            continue;
        NODE_MOUNT_FOREACH (m, &mounts) {
            if (m->node == n && is_of_online_physical_disk(m, c) &&
                node_mount_find_lasting_writer(gc->survey, m, c))
                return true;
        }
    }
    return false;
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

bool disk_guard_needs_answers(const struct guard_case *gc, const struct disk_claims *all)
{
    if (gc->accepts_loss && (gc->is_on_single_machine || gc->possible->drains))
        return false;
    DISK_CLAIM_FOREACH (c, all) {
        const bool minds_mounts_by_hand = !c->is_shareable && !c->is_on_single_machine;
        if (c->may_mount && (minds_mounts_by_hand || could_have_rival(all, c)))
            return true;
    }
    return false;
}

/* The request may be what ends the hang of the device, so it is judged by what the device last
 * held. */
static uint32_t judge_overdue_claim(struct disk_guard *g, const struct disk_claims *all,
                                    const struct disk_claim *overdue)
{
    const char *name = overdue->resource->o.name;
    if (g->facts->accepts_loss || !could_have_rival(all, overdue) ||
        disk_claim_is_identified(g->facts->survey, overdue))
        return verdict_warn(g->verdict,
                            "the device of '%s' does not answer, so a mount of it on another node "
                            "may have gone unnoticed",
                            name);
    _cleanup_free_ char *refusal =
        text_format("cannot tell whether the disk of '%s' has another owner: the nodes have not "
                    "read their disks in time; try again, or if it has none, " WITH_OVERRIDE,
                    name);
    g->has_unread_disk = true;
    return refusal ? keep_refusal(&g->doubt, refusal) : ERR_NOT_ENOUGH_MEMORY;
}

/* Notes the claim's rivals that are offline, and refuses the request for any other. */
static uint32_t judge_requested_claim(struct disk_guard *g, const struct disk_claims *all,
                                      const struct disk_claim *requested)
{
    const uint32_t code = requested->is_from_memory ? judge_overdue_claim(g, all, requested) : 0;
    if (code)
        return code;
    DISK_CLAIM_FOREACH (c, all) {
        if (!disk_claims_clash(g->facts->survey, requested, c))
            continue;
        if (c->is_requested || resource_holds_disk(c->resource)) {
            _cleanup_free_ char *reason = explain_owned_disk(g->facts->model, c->resource);
            return reason ? verdict_refuse(g->verdict, ERR_SHARING_VIOLATION,
                                           "'%s' cannot use its disk: %s",
                                           requested->resource->o.name, reason)
                          : ERR_NOT_ENOUGH_MEMORY;
        }
        if (buffer_printf(&g->verdict->rivals, "[%s]", c->resource->o.id) < 0)
            return ERR_NOT_ENOUGH_MEMORY;
    }
    return ERR_SUCCESS;
}

/* A preview fails when the leader changes, which a node's silence often causes. Without a known
 * mount that must not fail requests for other things than the disks. */
static uint32_t judge_barred_starts(const struct disk_guard *g)
{
    const uint32_t error = g->facts->whole.error;
    if (g->foreseen)
        return verdict_refuse(g->verdict, ERR_SHARING_VIOLATION, "%s", g->foreseen);
    if (g->lacks_list && !error)
        return GUARD_NEEDS_WHOLE;
    if (g->lacks_list && (g->has_known_mount || !is_unpredictable(error)))
        return error;
    if (g->doubt)
        return verdict_refuse(g->verdict,
                              g->has_unread_disk ? ERR_NOT_READY : ERR_CLUSTER_NODE_NOT_READY, "%s",
                              g->doubt);
    return g->lacks_list
               ? verdict_warn(g->verdict,
                              "cannot predict whether this starts a disk beside a silent node")
               : ERR_SUCCESS;
}

uint32_t disk_guard_judge(const struct guard_case *gc, struct verdict *v)
{
    _cleanup_(disk_guard_fini) struct disk_guard g = {.facts = gc, .verdict = v};
    _cleanup_(disk_claims_fini) struct disk_claims all = {0};
    if (!gc->survey)
        return ERR_SUCCESS;
    if (disk_guard_list_claims(gc, &all) < 0)
        return ERR_NOT_ENOUGH_MEMORY;
    if (!disk_guard_needs_answers(gc, &all))
        return ERR_SUCCESS;
    DISK_CLAIM_FOREACH (c, &all)
        c->is_from_memory = disk_claim_is_overdue(gc->survey, c);
    /* These add no owner, and must not fail because some device hangs. */
    const bool may_add_owner = !gc->possible->lifts_hold && !gc->possible->drains;
    uint32_t code = ERR_SUCCESS;
    DISK_CLAIM_FOREACH (c, &all)
        if (!code && may_add_owner && c->is_requested)
            code = judge_requested_claim(&g, &all, c);
    if (!code)
        code = judge_mounts_by_hand(&g, &all);
    return code ? code : judge_barred_starts(&g);
}
