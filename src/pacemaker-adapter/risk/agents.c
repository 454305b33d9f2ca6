/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/risk/agents.h"

#include <string.h>

#include "pacemaker-adapter/cib/xml.h"
#include "pacemaker-adapter/risk/standby.h"
#include "pacemaker-adapter/scheduler/simulated_cib.h"

static enum late_decision find_late_decision(const struct cib_resource *r)
{
    const bool runs = r->xml && r->node_count > 0 && r->role != CIB_STOPPED;
    return runs ? standby_find_agent(r)->late_decision : LATE_NONE;
}

static void set_promotion_score(xmlDoc *copy, const struct cib_resource *r, const char *score)
{
    g_autofree char *name = g_strconcat("master-", r->id, NULL);
    simulated_cib_set_attribute(copy, r->nodes[0], name, score);
    /* An agent in a bundle may keep its attributes on the host. */
    if (r->owner && r->owner != r->nodes[0])
        simulated_cib_set_attribute(copy, r->owner, name, score);
}

/* Returns whether an instance has a promotion score, although its own disk is not up to date. */
static bool has_stale_disk(const struct cib_resource *r)
{
    return find_late_decision(r) == LATE_DISK_STATE && standby_has_drbd_data(r, DRBD_CONSISTENT) &&
           !standby_has_drbd_data(r, DRBD_UP_TO_DATE);
}

static bool keeps_current_peer(const struct cib_resource *r, const struct cib_node *lost)
{
    const struct cluster_state *s = r->state;
    for (const struct cib_resource *peer = s->resources; peer < s->resources + s->resource_count;
         peer++)
        if (peer->xml == r->xml && peer->node_count > 0 && peer->owner != lost &&
            standby_has_drbd_data(peer, DRBD_UP_TO_DATE))
            return true;
    return false;
}

bool agents_loses_its_data(const struct cib_resource *r, const struct cib_node *lost)
{
    return r->role == CIB_PROMOTED && has_stale_disk(r) && keeps_current_peer(r, NULL) &&
           !keeps_current_peer(r, lost);
}

static bool refuses_promotion(const struct cib_resource *r)
{
    return r->role == CIB_UNPROMOTED && r->xml && r->owner &&
           (has_stale_disk(r) ||
            standby_judge(r->state, cib_attribute(r->xml, "id"), r->owner->name).data ==
                STANDBY_UNUSABLE);
}

void agents_assume_worst(const struct cluster_state *s, const struct cib_node *lost,
                         enum node_departure departure, xmlDoc *copy)
{
    for (const struct cib_resource *r = s->resources; r < s->resources + s->resource_count; r++) {
        const struct replica_votes votes = majority_count_votes(r, lost, departure);
        if (votes.left < votes.needed || refuses_promotion(r) || agents_loses_its_data(r, lost))
            set_promotion_score(copy, r, "-INFINITY");
    }
}

static bool is_streaming_standby(const struct cib_resource *r)
{
    g_autofree char *name = g_strconcat(r->id, "-data-status", NULL);
    const char *status = cib_node_attribute(r->nodes[0], name);
    return status && g_str_has_prefix(status, "STREAMING|") &&
           g_strcmp0(cib_parameter(r, r->nodes[0], "rep_mode"), "async") == 0;
}

static bool may_be_elected(const struct cib_resource *r, const struct cib_node *lost)
{
    switch (find_late_decision(r)) {
    case LATE_ELECTION:
        return !standby_read_score(r);
    case LATE_ASYNC_ELECTION:
        return cib_number(standby_read_score(r), -1) < 0 && is_streaming_standby(r);
    case LATE_DISK_STATE:
        if (standby_withholds_drbd_score(r))
            return true;
        return has_stale_disk(r) &&
               (!standby_has_drbd_data(r, DRBD_ONLY_ON_PEER) || keeps_current_peer(r, lost));
    case LATE_ATTRIBUTE:
    case LATE_NONE:
        break;
    }
    return false;
}

static void assume_attribute(xmlDoc *copy, const struct cib_resource *r, json_t *reasons)
{
    const struct cib_node *n = r->nodes[0];
    const char *given = cib_parameter(r, n, "name"), *value = cib_parameter(r, n, "active_value");
    g_autofree char *name = given ? g_strdup(given) : g_strconcat("opa-", r->id, NULL);
    value = value ? value : "1";
    if (g_strcmp0(cib_node_attribute(n, name), value) == 0)
        return;
    simulated_cib_set_attribute(copy, n, name, value);
    reason_add(reasons, (struct risk_reason){.kind = "agent"},
               "%s sets the attribute %s only when it starts", obstacle_resource_name(r), name);
}

void agents_assume_best(const struct cluster_state *before, const struct cluster_state *after,
                        const struct cib_node *lost, xmlDoc *copy, json_t *reasons)
{
    for (size_t i = 0; i < before->resource_count; i++) {
        const struct cib_resource *r = &before->resources[i];
        if (r->role != CIB_UNPROMOTED || r->owner == lost || !may_be_elected(r, lost))
            continue;
        set_promotion_score(copy, r, "1");
        reason_add(reasons, (struct risk_reason){.kind = "agent"},
                   "the agent of %s decides only then whether an instance can be promoted", r->id);
    }
    for (size_t i = 0; i < after->resource_count; i++)
        if (find_late_decision(&after->resources[i]) == LATE_ATTRIBUTE)
            assume_attribute(copy, &after->resources[i], reasons);
}
