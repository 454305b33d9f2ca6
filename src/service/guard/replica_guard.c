/* SPDX-License-Identifier: MIT */
#include "service/guard/replica_guard.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/json_read.h"
#include "base/json_text.h"
#include "base/quote.h"
#include "model/forecast.h"
#include "model/starts.h"

struct replica_guard {
    struct request *request;
    struct model_command command;
    struct engine_preview preview;
    replica_guard_passed *passed;
    bool has_primary; /* has_primary_at_stake(); otherwise only starts are judged */
};

/* Returns whether it is the command's purpose to take resources off a node. */
static bool is_relocation(const struct model_command *in)
{
    if (in->kind == COMMAND_PAUSE_NODE)
        return in->number == NODE_DRAIN_ALL;
    return in->kind == COMMAND_MOVE_GROUP || in->kind == COMMAND_EVICT_NODE;
}

/* Requests to stop something and reports of failures are left out, because they may be urgent. */
static bool may_move_primary(const struct model_command *in)
{
    switch (in->kind) {
    case COMMAND_PAUSE_NODE:
    case COMMAND_ONLINE_GROUP:
    case COMMAND_ONLINE_RESOURCE:
    case COMMAND_RESTART_RESOURCE:
    case COMMAND_CLEAN_UP_RESOURCE:
    case COMMAND_ADD_POSSIBLE_OWNER:
    case COMMAND_REMOVE_POSSIBLE_OWNER:
    case COMMAND_CHANGE_RESOURCE_GROUP:
    case COMMAND_RECONFIGURE:
        return true;
    case COMMAND_SET_LIST:
    case COMMAND_SET_COMMON_PROPERTIES:
    case COMMAND_SET_PRIVATE_PROPERTIES:
        return in->object_type == OBJECT_GROUP || in->object_type == OBJECT_RESOURCE;
    default:
        return is_relocation(in) || command_lifts_hold(in);
    }
}

static bool has_failed_member(const struct group *g)
{
    for (size_t i = 0; i < g->resources.count; i++)
        if (((const struct resource *)g->resources.items[i])->o.state == RESOURCE_FAILED)
            return true;
    return false;
}

/* No primary runs in the middle of a switchover, but a relocation can change who is promoted. */
static bool has_primary_at_stake(const struct model *m, const struct model_command *in)
{
    const struct map *all = model_objects(m, OBJECT_RESOURCE);
    for (struct map_entry *e = map_first(all); e; e = map_next(all, e)) {
        const struct resource *r = e->value;
        if (r->is_promoted ||
            (r->is_promotable && is_relocation(in) && !has_failed_member(r->group)))
            return true;
    }
    return false;
}

/* A replica that is stopped or has failed can catch up only after a repair, and its agent may then
 * prevent the promotion. So only a relocation is refused because of such a replica. */
static bool is_refused_promotion(const struct replica_guard *g, const json_t *action)
{
    if (strcmp(json_text_field(action, "action"), "promote") != 0 ||
        !*json_text_field(action, "old_data") || !json_is_true(json_object_get(action, "unasked")))
        return false;
    const struct resource *replica =
        model_resource(request_model(g->request), json_text_field(action, "resource"));
    return is_relocation(&g->command) || (replica && replica->o.state == RESOURCE_ONLINE);
}

static void explain_start_without_primary(const struct replica_guard *g, const json_t *action)
{
    const bool is_online_request =
        g->command.kind == COMMAND_ONLINE_GROUP || g->command.kind == COMMAND_ONLINE_RESOURCE;
    char for_others[QUOTE_WORD_SIZE + 100] = "";
    if (is_online_request)
        snprintf(for_others, sizeof(for_others),
                 "; if another replica is current, first run 'clusport node pause %s'",
                 shell_escaped_name(json_text_field(action, "to")));
    else
        snprintf(for_others, sizeof(for_others),
                 "; to proceed with only the other groups, first run 'clusport group offline %s'",
                 shell_escaped_name(json_text_field(action, "group")));
    request_explain(g->request,
                    "'%s' would start with old data, and could be promoted; wait until another "
                    "replica is promoted, bring back the last primary on %s first, or repeat the "
                    "request with --accept-data-loss%s",
                    json_text_field(action, "resource"), json_text_field(action, "last_primary"),
                    for_others);
}

/* Returns whether a replica of the group that is not known to be behind would be promoted. */
static bool has_sound_promotion(const json_t *actions, const char *group)
{
    const json_t *action;
    size_t i;
    json_array_foreach (actions, i, action) {
        if (strcmp(json_text_field(action, "action"), "promote") == 0 &&
            strcmp(json_text_field(action, "group"), group) == 0 &&
            !json_object_get(action, "old_data"))
            return true;
    }
    return false;
}

/* The drain of the replica's node is advised only if another replica can take over. */
static void explain_old_successor(const struct replica_guard *g, const json_t *successor,
                                  bool has_other_successor)
{
    const char *node = json_text_field(successor, "lagging_node");
    char ways[QUOTE_WORD_SIZE + 100] = "ban it from promotion until it has caught up";
    if (*node && has_other_successor)
        snprintf(ways, sizeof(ways),
                 "wait until it has caught up, or first run 'clusport node drain %s', or ban it "
                 "from promotion",
                 shell_escaped_name(node));
    else if (*node)
        snprintf(ways, sizeof(ways), "wait until it has caught up, or ban it from promotion");
    request_explain(g->request,
                    "'%s' could be promoted with old data (%s); %s, or repeat the request with "
                    "--accept-data-loss",
                    json_text_field(successor, "resource"), json_text_field(successor, "old_data"),
                    ways);
}

/* Returns whether the action, one of `actions`, is refused. The request then has the reason. */
static bool refuse_action_with_old_data(const struct replica_guard *g, const json_t *actions,
                                        const json_t *action)
{
    const json_t *successor = json_object_get(action, "old_successor");
    const json_t *replica = successor ? successor : action;
    const bool is_promotion = g->has_primary && is_refused_promotion(g, action);
    const bool is_start =
        json_object_get(action, "last_primary") && json_is_true(json_object_get(action, "unasked"));
    if (!is_promotion && !successor && !is_start)
        return false;
    if (json_object_get(replica, "spare_node"))
        request_explain(g->request,
                        "'%s' would start with old data, and could be promoted; first run "
                        "'clusport node pause %s', or repeat the request with --accept-data-loss",
                        json_text_field(replica, "resource"),
                        shell_escaped_name(json_text_field(replica, "spare_node")));
    else if (is_promotion)
        request_explain(g->request,
                        "'%s' would be promoted with old data (%s); wait until it has caught up, "
                        "or repeat the request with --accept-data-loss",
                        json_text_field(action, "resource"), json_text_field(action, "old_data"));
    else if (successor)
        explain_old_successor(g, successor,
                              has_sound_promotion(actions, json_text_field(action, "group")));
    else
        explain_start_without_primary(g, action);
    return true;
}

/* A preview has actions only while some replica lags. If the node of the chosen one is lost,
 * Pacemaker will choose again, perhaps one that has yet to start. It learns of the loss only some
 * time after Corosync's wait. */
static bool is_uncertain_promotion(const struct replica_guard *g, const json_t *action)
{
    const struct pipeline *p = g->request->service->pipeline;
    if (!g->has_primary || strcmp(json_text_field(action, "action"), "promote") != 0)
        return false;
    const struct node *n = model_node(request_model(g->request), json_text_field(action, "to"));
    const struct replication_peer peer =
        pipeline_find_peer(p, n ? (uint32_t)strtoul(n->o.id, NULL, 10) : 0);
    return pipeline_corosync_wait(p) || (peer.has_vote && !peer.is_in_corosync);
}

static uint32_t postpone_request(const struct replica_guard *g)
{
    request_explain(g->request, "a node may just have been lost, so a replica with old data could "
                                "be promoted; try again when 'clusport status' is current");
    return ERR_CLUSTER_NODE_NOT_READY;
}

static uint32_t judge_previewed_promotions(const struct replica_guard *g, const char *preview)
{
    json_auto_t *parsed = NULL;
    const json_t *action;
    size_t i;
    if (json_text_parse(preview, strlen(preview), NULL, &parsed) == -ENOMEM)
        return ERR_NOT_ENOUGH_MEMORY;
    const json_t *actions = json_object_get(parsed, "actions");
    json_array_foreach (actions, i, action) {
        if (refuse_action_with_old_data(g, actions, action))
            return ERR_CLUSTER_RESOURCE_LOCKED_STATUS;
    }
    json_array_foreach (actions, i, action) {
        if (is_uncertain_promotion(g, action))
            return postpone_request(g);
    }
    return ERR_SUCCESS;
}

static void end_replica_guard(struct replica_guard *g, uint32_t code)
{
    if (!g->request->service->rpc)
        code = ERR_CLUSTER_NODE_SHUTTING_DOWN;
    if (code)
        request_reply(g->request, code);
    else
        g->passed(g->request, &g->command);
}

static int on_unjudged_request_due(sd_event_source *, void *context)
{
    end_replica_guard(context, ERR_SUCCESS);
    return 0;
}

/* The engine also ends previews while it changes its role or loses its adapter, and cannot take a
 * command until it has returned. The leader repeats any error that is the request's own. */
static uint32_t pass_unjudged_request(struct replica_guard *g, uint32_t error)
{
    struct request *r = g->request;
    const bool is_unpredictable =
        error == ERR_CAN_NOT_COMPLETE || error == ERR_CLUSTER_NODE_NOT_READY;
    if (is_unpredictable && g->has_primary && is_relocation(&g->command) &&
        pipeline_corosync_wait(r->service->pipeline))
        return postpone_request(g);
    if (is_unpredictable &&
        request_add_warning(r, "cannot predict whether this promotes a replica with old data"))
        return ERR_NOT_ENOUGH_MEMORY;
    if (sd_event_add_defer(r->service->loop, NULL, on_unjudged_request_due, g) < 0)
        return ERR_NOT_ENOUGH_MEMORY;
    return REQUEST_PENDING;
}

static void on_promotions_previewed(struct engine_preview *preview, uint32_t code, const char *text)
{
    struct replica_guard *g = container_of(preview, struct replica_guard, preview);
    if (code == ERR_SUCCESS)
        code = judge_previewed_promotions(g, text);
    else if (code != ERR_CLUSTER_NODE_SHUTTING_DOWN && code != ERR_NOT_ENOUGH_MEMORY)
        code = pass_unjudged_request(g, code);
    if (code != REQUEST_PENDING)
        end_replica_guard(g, code);
}

void replica_guard_check(struct request *r, struct model_command *command,
                         replica_guard_passed *passed)
{
    const bool is_overridden = r->ignores_resource_status || request_accepts_data_loss(r, command);
    const struct model *m = request_model(r);
    const bool is_mirror = model_cluster(m) && model_cluster(m)->is_mirror;
    const bool is_guarded = is_mirror && !is_overridden && may_move_primary(command);
    const bool has_primary = is_guarded && has_primary_at_stake(m, command);
    if (!is_guarded || (!has_primary && forecast_was_any_behind(m) == 0)) {
        passed(r, command);
        return;
    }
    struct replica_guard *g = request_alloc(r, sizeof(*g));
    if (!g || !request_copy_command(r, command, &g->command)) {
        request_reply(r, ERR_NOT_ENOUGH_MEMORY);
        return;
    }
    g->request = r;
    g->passed = passed;
    g->has_primary = has_primary;
    g->preview = (struct engine_preview){.done = on_promotions_previewed, .seeks_old_data = true};
    pipeline_preview(r->service->pipeline, &g->command, 1, &g->preview);
}
