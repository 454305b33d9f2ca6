/* SPDX-License-Identifier: MIT */
#include "service/guard/replica_guard.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/quote.h"
#include "base/text.h"
#include "model/forecast.h"

#define OLD_DATA_REFUSAL ERR_CLUSTER_RESOURCE_LOCKED_STATUS

static bool is_relocation(const struct guard_case *c)
{
    return c->possible->reach == REACH_RELOCATES;
}

/* No primary runs in the middle of a switchover, but a relocation can change who is promoted. */
static bool has_primary_at_stake(const struct guard_case *c)
{
    const struct map *all = model_objects(c->model, OBJECT_RESOURCE);
    for (struct map_entry *e = map_first(all); e; e = map_next(all, e)) {
        const struct resource *r = e->value;
        if (r->is_promoted || (r->is_promotable && is_relocation(c) &&
                               !resources_include_failed(&r->group->resources)))
            return true;
    }
    return false;
}

/* A replica that is stopped or has failed can catch up only after a repair, and its agent may then
 * prevent the promotion. So only a relocation is refused because of such a replica. */
static bool is_refused_promotion(const struct guard_case *c, const struct effect *e)
{
    if (e->action != ACTION_PROMOTE || !e->replica.old_data || !e->is_unasked)
        return false;
    const struct resource *replica = model_resource(c->model, e->resource);
    return is_relocation(c) || (replica && replica->o.state == RESOURCE_ONLINE);
}

static uint32_t refuse_start_without_primary(const struct guard_case *c, const struct effect *e,
                                             struct verdict *v)
{
    char for_others[QUOTE_WORD_SIZE + 100] = "";
    if (c->possible->brings_online)
        snprintf(for_others, sizeof(for_others),
                 "; if another replica is current, first run 'clusport node pause %s'",
                 shell_escaped_name(e->to ? e->to : ""));
    else
        snprintf(for_others, sizeof(for_others),
                 "; to proceed with only the other groups, first run 'clusport group offline %s'",
                 shell_escaped_name(e->group));
    return verdict_refuse(v, OLD_DATA_REFUSAL,
                          "'%s' would start with old data, and could be promoted; wait until "
                          "another replica is promoted, bring back the last primary on %s first, "
                          "or repeat the request with --accept-data-loss%s",
                          e->resource, e->last_primary, for_others);
}

/* Returns whether a replica of the group that is not known to be behind would be promoted. */
static bool has_sound_promotion(const struct effects *all, const char *group)
{
    EFFECT_FOREACH (e, all)
        if (e->action == ACTION_PROMOTE && strcmp(e->group, group) == 0 && !e->replica.old_data)
            return true;
    return false;
}

/* The drain of the replica's node is advised only if another replica can take over. */
static uint32_t refuse_old_successor(const struct old_replica *successor, bool has_other_successor,
                                     struct verdict *v)
{
    char ways[QUOTE_WORD_SIZE + 100] = "ban it from promotion until it has caught up";
    if (successor->lagging_node && has_other_successor)
        snprintf(ways, sizeof(ways),
                 "wait until it has caught up, or first run 'clusport node drain %s', or ban it "
                 "from promotion",
                 shell_escaped_name(successor->lagging_node));
    else if (successor->lagging_node)
        snprintf(ways, sizeof(ways), "wait until it has caught up, or ban it from promotion");
    return verdict_refuse(v, OLD_DATA_REFUSAL,
                          "'%s' could be promoted with old data (%s); %s, or repeat the request "
                          "with --accept-data-loss",
                          successor->resource, successor->old_data, ways);
}

/* A wait does not help, because the recovery stays hidden. `old_data` already advises to bring the
 * missing node back. */
static uint32_t refuse_replica_without_peer(const struct old_replica *replica, struct verdict *v)
{
    return verdict_refuse(v, OLD_DATA_REFUSAL,
                          "'%s' could be promoted with old data (%s); if that node cannot return, "
                          "run 'drbdadm status', and if the future primary is UpToDate and "
                          "Connected, repeat the request with --accept-data-loss",
                          replica->resource, replica->old_data);
}

/* Judges one of `all`. Without a primary at stake, only starts count. */
static uint32_t judge_effect_on_replicas(const struct guard_case *c, const struct effects *all,
                                         const struct effect *e, bool has_primary,
                                         struct verdict *v)
{
    const bool has_successor = e->successor.old_data;
    const struct old_replica *replica = has_successor ? &e->successor : &e->replica;
    const bool is_promotion = has_primary && is_refused_promotion(c, e);
    if (!is_promotion && !has_successor && !(e->last_primary && e->is_unasked))
        return ERR_SUCCESS;
    if (replica->spare_node)
        return verdict_refuse(v, OLD_DATA_REFUSAL,
                              "'%s' would start with old data, and could be promoted; first run "
                              "'clusport node pause %s', or repeat the request with "
                              "--accept-data-loss",
                              replica->resource, shell_escaped_name(replica->spare_node));
    if (replica->lacks_peer && (is_promotion || has_successor))
        return refuse_replica_without_peer(replica, v);
    if (is_promotion)
        return verdict_refuse(v, OLD_DATA_REFUSAL,
                              "'%s' would be promoted with old data (%s); wait until it has caught "
                              "up, or repeat the request with --accept-data-loss",
                              e->resource, e->replica.old_data);
    return has_successor ? refuse_old_successor(replica, has_sound_promotion(all, e->group), v)
                         : refuse_start_without_primary(c, e, v);
}

/* If the node of the chosen replica is lost, Pacemaker will choose again, perhaps one that has yet
 * to start. It learns of the loss only some time after Corosync's wait. */
static bool has_uncertain_promotion(const struct guard_case *c, const struct effects *all)
{
    EFFECT_FOREACH (e, all) {
        if (e->action != ACTION_PROMOTE)
            continue;
        const struct node *n = e->to ? model_node(c->model, e->to) : NULL;
        const struct replication_peer peer =
            pipeline_find_peer(c->pipeline, n ? (uint32_t)strtoul(n->o.id, NULL, 10) : 0);
        if (pipeline_corosync_wait(c->pipeline) || (peer.has_vote && !peer.is_in_corosync))
            return true;
    }
    return false;
}

static uint32_t postpone_request(struct verdict *v)
{
    return verdict_refuse(v, ERR_CLUSTER_NODE_NOT_READY,
                          "a node may just have been lost, so a replica with old data could be "
                          "promoted; try again when 'clusport status' is current");
}

/* The leader repeats any error that is the request's own. */
static uint32_t judge_without_replicas(const struct guard_case *c, bool has_primary,
                                       struct verdict *v)
{
    const uint32_t error = c->of_replicas.error;
    if (!error)
        return GUARD_NEEDS_REPLICAS;
    if (error == ERR_CLUSTER_NODE_SHUTTING_DOWN || error == ERR_NOT_ENOUGH_MEMORY)
        return error;
    if (!is_unpredictable(error))
        return ERR_SUCCESS;
    if (has_primary && is_relocation(c) && pipeline_corosync_wait(c->pipeline))
        return postpone_request(v);
    return verdict_warn(v, "cannot predict whether this promotes a replica with old data");
}

uint32_t replica_guard_judge(const struct guard_case *c, struct verdict *v)
{
    if (c->is_on_single_machine || c->ignores_status || c->accepts_loss)
        return ERR_SUCCESS;
    const bool has_primary = has_primary_at_stake(c);
    if (!has_primary && forecast_was_any_behind(c->model) == 0)
        return ERR_SUCCESS;
    const struct effects *all = c->of_replicas.effects ? c->of_replicas.effects : c->whole.effects;
    if (!all)
        return judge_without_replicas(c, has_primary, v);
    EFFECT_FOREACH (e, all) {
        const uint32_t code = judge_effect_on_replicas(c, all, e, has_primary, v);
        if (code)
            return code;
    }
    v->configuration = all->configuration;
    if (!has_primary || !has_uncertain_promotion(c, all))
        return ERR_SUCCESS;
    /* The doubt matters only while a replica lags, which the whole list does not tell. */
    return c->of_replicas.effects ? postpone_request(v) : judge_without_replicas(c, true, v);
}
