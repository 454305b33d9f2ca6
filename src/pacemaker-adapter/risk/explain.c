/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/risk/explain.h"

#include <string.h>

#include "base/quote.h"
#include "pacemaker-adapter/cib/xml.h"
#include "pacemaker-adapter/json_fields.h"
#include "pacemaker-adapter/risk/agents.h"
#include "pacemaker-adapter/risk/standby.h"

#define OLD_DATA_FORMAT "the data of %s is not up to date there: %s"
/* Each group of a long chain would otherwise repeat the links and the bans of all the others. */
#define MAX_NAMED_LINKS 10
#define MAX_NAMED_BANS 20

/* Returns the <primitive> of a resource in the copy. */
static const xmlNode *find_simulated_primitive(const struct risk_view *after,
                                               const struct cib_resource *r)
{
    const xmlNode *resources = cib_first(cib_first(after->cib, "configuration"), "resources");
    return r->xml ? cib_find_primitive(resources, cib_attribute(r->xml, "id")) : NULL;
}

/* A node of NULL stands for any. */
static bool has_instance_on(const struct cluster_state *s, const struct cib_resource *like,
                            const struct cib_node *n)
{
    if (like->xml && !like->is_instance)
        return like->role != CIB_STOPPED && (!n || like->owner == n);
    for (const struct cib_resource *r = s->resources; r < s->resources + s->resource_count; r++)
        if (r->xml == like->xml && (!n || r->owner == n) && r->role != CIB_STOPPED)
            return true;
    return false;
}

/* Returns whether the instance on that node would lack a majority, and then appends why. */
static bool explain_majority(const struct risk_loss *loss, const struct cib_resource *r,
                             const struct cib_node *n, json_t *reasons)
{
    const struct cib_resource *instance =
        standby_find_instance(loss->before->state, r->id, n->name);
    if (!instance)
        return false;
    const struct replica_votes votes = majority_count_votes(instance, loss->node, DEPARTURE_CRASH);
    if (votes.left >= votes.needed)
        return false;
    reason_add(reasons, (struct risk_reason){.kind = "replica-majority", .group = r->in},
               "%s needs %u replicas for a majority, but %s only %u", r->id, votes.needed,
               loss->node ? "would have" : "has", votes.left);
    return true;
}

static void explain_promotion(const struct risk_loss *loss, const struct cib_resource *r,
                              const struct cib_node *n, json_t *reasons)
{
    const struct risk_view *after = loss->after;
    g_autofree char *attribute = g_strconcat("master-", r->id, NULL);
    if (!has_instance_on(after->state, r, n) || cib_is(r->xml->parent, "bundle") ||
        cib_number(cib_node_attribute(n, attribute), -1) >= 0)
        return;
    const bool is_assumed =
        reason_assumes_attribute(after, n, attribute) ||
        (loss->node && !standby_find_instance(loss->before->state, r->id, n->name));
    reason_add(reasons, (struct risk_reason){.kind = "promotion", .node = n, .group = r->in},
               "the agent of %s %s not offer this instance for promotion (%s); its data may be old",
               r->id, is_assumed ? "would" : "does", attribute);
}

static bool is_state_of_node(enum obstacle_kind kind)
{
    return kind == OBSTACLE_DOWN || kind == OBSTACLE_STOPPING || kind == OBSTACLE_PAUSED ||
           kind == OBSTACLE_MAINTENANCE;
}

static bool is_ban_obstacle(enum obstacle_kind kind)
{
    return kind == OBSTACLE_CONSTRAINT || kind == OBSTACLE_NO_OWNER || kind == OBSTACLE_NOT_CHOSEN;
}

/* Returns whether more than maintenance rules out the node. */
static bool add_own_obstacles(const struct risk_view *after, const GArray *needs,
                              const struct cib_node *n, json_t *reasons)
{
    bool is_named[OBSTACLE_KIND_COUNT] = {0}, is_ruled_out = false;
    size_t ban_count = 0;
    NEEDS_FOREACH (need, needs) {
        g_autoptr(GArray) own = obstacle_list_own(after->state, after->cib, need, n);
        for (guint i = 0; i < own->len; i++) {
            const struct obstacle *o = &g_array_index(own, struct obstacle, i);
            is_ruled_out = is_ruled_out || o->kind != OBSTACLE_MAINTENANCE;
            if (is_state_of_node(o->kind) && is_named[o->kind])
                continue;
            if (is_ban_obstacle(o->kind) && ++ban_count > MAX_NAMED_BANS)
                continue;
            reason_add_obstacle(reasons, after, &need->resource, n, o);
            is_named[o->kind] = true;
        }
    }
    if (ban_count > MAX_NAMED_BANS)
        reason_add(reasons, (struct risk_reason){.kind = "constraint", .node = n},
                   "further resources that it needs are kept off the node too");
    return is_ruled_out;
}

/* An obstacle that depends on the places of other resources counts only if nothing but maintenance
 * rules out the node. Maintenance leaves them all where they are, so the same obstacle is there
 * when it ends. */
static void explain_one_node(const struct risk_loss *loss, const GArray *needs,
                             const struct cib_node *n, json_t *reasons)
{
    const struct risk_view *after = loss->after;
    const bool is_ruled_out = add_own_obstacles(after, needs, n, reasons);
    const size_t known = json_array_size(reasons);
    NEEDS_FOREACH (need, needs) {
        const struct cib_resource *r = &need->resource;
        if (is_ruled_out || json_array_size(reasons) > known)
            return;
        if (need->is_promoted && !explain_majority(loss, r, n, reasons))
            explain_promotion(loss, r, n, reasons);
        if (has_instance_on(after->state, r, n) || (r->role != CIB_STOPPED && need->needed_by))
            continue;
        const struct obstacle o = obstacle_of_need_among_others(after->state, after->cib, need, n);
        if (o.kind != OBSTACLE_AWAY || !(o.may_pass || n->maintenance)) /* a partner could follow */
            reason_add_obstacle(reasons, after, r, n, &o);
    }
}

static void add_old_data(json_t *reasons, const char *primitive, const struct cib_node *n,
                         const char *why)
{
    reason_add(reasons, (struct risk_reason){.kind = "replication", .node = n}, OLD_DATA_FORMAT,
               primitive, why);
}

/* Returns whether the reasons from `first` on had a command. */
static bool withhold_remedies(json_t *reasons, size_t first)
{
    bool had_one = false;
    for (size_t i = first; i < json_array_size(reasons); i++) {
        had_one = had_one || *json_text_field(json_array_get(reasons, i), "remedy");
        json_set_value(json_array_get(reasons, i), "remedy", json_null());
    }
    return had_one;
}

/* The node's obstacles, which are the reasons from `first` on, may be all that keeps old data from
 * being promoted. They keep their commands only while a primary runs from which the node can catch
 * up. */
static void explain_stale_data(const struct risk_loss *loss, const GArray *needs,
                               const struct cib_node *n, json_t *reasons, size_t first)
{
    const struct cluster_state *s = loss->before->state;
    NEEDS_FOREACH (need, needs) {
        if (!obstacle_is_replica(loss->after->state, loss->after->cib, &need->resource))
            continue;
        const char *id = cib_attribute(need->resource.xml, "id");
        const struct cib_resource *primary = standby_find_primary(s, id);
        const struct standby standby = standby_judge(s, id, n->name);
        if (!primary || !primary->owner->online || primary->condition == CIB_FAILED) {
            if (withhold_remedies(reasons, first))
                reason_add(reasons, (struct risk_reason){.kind = "replication", .node = n},
                           "no primary of %s runs; let it be promoted there only if that node has "
                           "all data",
                           id);
        } else if (standby_is_old(standby) && standby_find_instance(s, id, n->name)) {
            withhold_remedies(reasons, first);
            add_old_data(reasons, id, n, standby.why);
        } else if (strcmp(primary->owner->name, n->name) == 0 &&
                   agents_loses_its_data(primary, loss->node)) {
            add_old_data(reasons, id, n, "it reads from its peer's disk");
        }
    }
}

static bool is_other_node(const struct risk_loss *loss, const struct cib_node *n)
{
    const struct cluster_state *s = loss->before->state;
    for (const struct cib_node *same = s->nodes; same < s->nodes + s->node_count; same++)
        if (strcmp(same->name, n->name) == 0 && same != loss->node)
            return !n->internal && !node_is_removed(loss->external, n);
    return false;
}

/* A guest that is lost with its host comes back only if its container can run elsewhere. */
static void explain_lost_guests(const struct risk_loss *loss, const GPtrArray *members,
                                GArray *needs)
{
    const struct cluster_state *s = loss->before->state;
    const struct cib_node *guest = ((const struct cib_resource *)members->pdata[0])->owner;
    if (!guest || guest->kind != CIB_NODE_GUEST)
        return;
    for (const struct cib_resource *r = s->resources; r < s->resources + s->resource_count; r++) {
        const char *name =
            r->xml ? obstacle_read_meta(s, loss->before->cib, r, "remote-node") : NULL;
        if (g_strcmp0(name, guest->name) == 0)
            obstacle_add_need(loss->after->state, loss->after->cib,
                              find_simulated_primitive(loss->after, r), false, needs);
    }
}

/* The first replica of a bundle stands for all. It may have hidden parts, or no <primitive>. */
static void add_member_need(const struct risk_view *after, const struct cib_resource *member,
                            bool is_promoted, GArray *needs)
{
    const struct cluster_state *s = after->state;
    const bool is_first = needs->len == 0;
    obstacle_add_need(s, after->cib, find_simulated_primitive(after, member), is_promoted, needs);
    for (const struct cib_resource *r = s->resources;
         is_first && r < s->resources + s->resource_count; r++) {
        if (r->part != CIB_PART_RESOURCE || r->orphan || strcmp(r->name, member->name) != 0)
            continue;
        if (needs->len == 0)
            g_array_append_vals(needs, &(struct obstacle_need){.resource = *r}, 1);
        struct obstacle_need *first = &g_array_index(needs, struct obstacle_need, 0);
        first->resource.first_part = r->first_part;
        first->memo = NULL;
    }
}

/* Returns the members, and all that they need after the loss. */
static GArray *list_group_needs(const struct risk_loss *loss, const GPtrArray *members,
                                bool is_promoted)
{
    const struct risk_view *after = loss->after;
    GArray *needs = g_array_new(FALSE, FALSE, sizeof(struct obstacle_need));
    for (guint i = 0; i < members->len; i++)
        add_member_need(after, members->pdata[i], is_promoted, needs);
    explain_lost_guests(loss, members, needs);
    obstacle_add_partners(after->state, after->cib, needs);
    return needs;
}

static bool is_among_needs(const GArray *needs, const struct cib_resource *r)
{
    NEEDS_FOREACH (need, needs) {
        if (need->resource.xml == r->xml)
            return true;
    }
    return false;
}

char *explain_old_data(const struct risk_loss *loss, const struct risk_group *g, json_t *reasons)
{
    const struct cluster_state *s = loss->after->state;
    g_autoptr(GArray) needs = NULL;
    for (const struct cib_resource *r = s->resources; r < s->resources + s->resource_count; r++) {
        if (r->role != CIB_PROMOTED || !r->xml || !r->owner)
            continue;
        const char *id = cib_attribute(r->xml, "id");
        const struct standby standby = standby_judge(loss->before->state, id, r->owner->name);
        if (standby.data != STANDBY_BEHIND)
            continue;
        needs = needs ? needs : list_group_needs(loss, g->members, g->is_promoted);
        if (is_among_needs(needs, r)) {
            add_old_data(reasons, id, r->owner, standby.why);
            return g_strdup_printf("%s would be promoted with old data on %s", id, r->owner->name);
        }
    }
    return NULL;
}

void explain_standbys(const struct risk_loss *loss, const struct risk_group *g, json_t *notes,
                      json_t *warnings)
{
    const struct cluster_state *before = loss->before->state, *s = loss->after->state;
    for (const struct cib_resource *r = s->resources; r < s->resources + s->resource_count; r++) {
        if ((r->role != CIB_PROMOTED && r->role != CIB_UNPROMOTED) || !r->xml || !r->owner ||
            strcmp(r->group, g->group->id) != 0)
            continue;
        const char *id = cib_attribute(r->xml, "id");
        const struct standby standby = standby_judge(before, id, r->owner->name);
        const struct risk_reason warning = {
            .kind = "replication", .subject = id, .node = r->owner, .group = r->in};
        const bool is_spare = g->is_complete && !standby_find_instance(before, id, r->owner->name);
        if (r->role == CIB_PROMOTED && standby.data == STANDBY_UNCHECKED)
            reason_add(notes, (struct risk_reason){.kind = "replication-unchecked"},
                       "replication is not checked for %s: %s", id, standby.why);
        else if (standby.data == STANDBY_SUSPECT)
            reason_add(warnings, warning, "the data of %s may not be up to date there: %s", id,
                       standby.why);
        else if (r->role == CIB_UNPROMOTED && standby_is_old(standby) && !is_spare)
            reason_add(warnings, warning, OLD_DATA_FORMAT, id, standby.why);
    }
}

static void add_withdrawn_ticket(json_t *reasons, const struct risk_view *view,
                                 const struct obstacle_need *need)
{
    bool is_in_standby;
    const char *ticket = obstacle_withdrawn_ticket(view->state, view->cib, need, &is_in_standby);
    if (ticket && is_in_standby) {
        g_autofree char *remedy =
            g_strdup_printf("crm_ticket --ticket %s --activate", shell_escaped(ticket));
        reason_add(reasons, (struct risk_reason){.kind = "ticket", .remedy = remedy},
                   "ticket %s is in standby", ticket);
    } else if (ticket) {
        reason_add(
            reasons, (struct risk_reason){.kind = "ticket"},
            "ticket %s was withdrawn; if another site has it now, take the group offline here",
            ticket);
    }
}

/* The resource's own note is in the present tense, so the reason says if it needs the loss. */
static void add_note_of_resource(const struct risk_loss *loss, const struct cib_resource *r,
                                 json_t *reasons)
{
    const struct cluster_state *s = loss->before->state;
    _cleanup_free_ char *text = obstacle_explain(loss->after->state, loss->after->cib, r);
    _cleanup_free_ char *now = NULL;
    if (!text)
        return;
    for (size_t i = 0; loss->node && !now && i < s->resource_count; i++)
        if (strcmp(s->resources[i].id, r->id) == 0)
            now = obstacle_explain(s, loss->before->cib, &s->resources[i]);
    reason_add(reasons, (struct risk_reason){.kind = "other"}, "%s%s: %s",
               obstacle_resource_name(r),
               loss->node && g_strcmp0(text, now) != 0 ? ", after the loss" : "", text);
}

void explain_other_nodes(const struct risk_loss *loss, const GPtrArray *members, bool is_promoted,
                         json_t *reasons)
{
    const struct risk_view *after = loss->after;
    const struct cluster_state *s = after->state;
    g_autoptr(GArray) needs = list_group_needs(loss, members, is_promoted);
    bool has_other_node = false;
    size_t link_count = 0;
    if (s->stops_all)
        reason_add(
            reasons,
            (struct risk_reason){.kind = "maintenance",
                                 .remedy = "crm_attribute --name stop-all-resources --delete"},
            "the cluster's property stop-all-resources is set");
    NEEDS_FOREACH (need, needs) {
        if (!loss->node && !need->resource.managed && !need->resource.blocked)
            reason_add_unmanaged(reasons, after, &need->resource);
        if (!loss->node)
            add_withdrawn_ticket(reasons, after, need);
        if (need->needed_by && ++link_count <= MAX_NAMED_LINKS)
            reason_add(reasons, (struct risk_reason){.kind = "dependency"},
                       "%s must %s %s, which would not %s", need->needed_by,
                       need->is_order ? "start after" : "run with",
                       obstacle_resource_name(&need->resource),
                       need->is_promoted ? "be promoted" : "run");
    }
    if (link_count > MAX_NAMED_LINKS)
        reason_add(reasons, (struct risk_reason){.kind = "dependency"},
                   "further resources that it needs would not run either");
    for (const struct cib_node *n = s->nodes; n < s->nodes + s->node_count; n++) {
        if (!is_other_node(loss, n))
            continue;
        has_other_node = true;
        const size_t first = json_array_size(reasons);
        explain_one_node(loss, needs, n, reasons);
        explain_stale_data(loss, needs, n, reasons, first);
    }
    if (!has_other_node)
        reason_add(reasons, (struct risk_reason){.kind = "down"}, "there is no other node");
    NEEDS_FOREACH (need, needs) {
        /* A need for a clone has no role, even while the clone runs. */
        if (json_array_size(reasons) == 0 && !has_instance_on(s, &need->resource, NULL))
            add_note_of_resource(loss, &need->resource, reasons);
    }
}
