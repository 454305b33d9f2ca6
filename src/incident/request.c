/* SPDX-License-Identifier: MIT */
#include <errno.h>

#include "incident/internal.h"
#include "model/reconfiguration.h"

/* Remembers the last two requests for each group and node. The engine reports only that some
 * request caused an incident, not who made it or why. The requests are not stored, so the next
 * leader does not know them. */

/* These verbs describe a request in a summary. A kind of request without a verb cannot cause an
 * incident. */
static const char *const request_verbs[] = {
    [COMMAND_MOVE_GROUP] = "moved",
    [COMMAND_CANCEL_MOVE] = "moved",
    [COMMAND_ONLINE_GROUP] = "brought online",
    [COMMAND_ONLINE_RESOURCE] = "brought online",
    [COMMAND_OFFLINE_GROUP] = "taken offline",
    [COMMAND_OFFLINE_RESOURCE] = "taken offline",
    [COMMAND_RESTART_RESOURCE] = "restarted",
    [COMMAND_FAIL_RESOURCE] = "failed",
    [COMMAND_CLEAN_UP_RESOURCE] = "cleaned up",
    [COMMAND_DESTROY_GROUP] = "deleted",
    [COMMAND_DELETE_RESOURCE] = "deleted",
    [COMMAND_PAUSE_NODE] = "drained",
    [COMMAND_RESUME_NODE] = "resumed",
    [COMMAND_EVICT_NODE] = "evicted",
    [COMMAND_SET_COMMON_PROPERTIES] = "reconfigured",
    [COMMAND_SET_PRIVATE_PROPERTIES] = "reconfigured",
    [COMMAND_RECONFIGURE] = "reconfigured",
    [COMMAND_SET_LIST] = "reconfigured",
    [COMMAND_ADD_POSSIBLE_OWNER] = "reconfigured",
    [COMMAND_REMOVE_POSSIBLE_OWNER] = "reconfigured",
    [COMMAND_ADD_DEPENDENCY] = "reconfigured",
    [COMMAND_SET_DEPENDENCIES] = "reconfigured",
    [COMMAND_CHANGE_RESOURCE_GROUP] = "reconfigured",
};

bool incidents_may_follow(enum command_kind kind)
{
    return kind < ARRAY_SIZE(request_verbs) && request_verbs[kind];
}

void known_request_free(void *request)
{
    struct known_request *q = request;
    if (!q)
        return;
    known_request_free(q->earlier);
    free(q->summary);
    free(q->user);
    free(q->reason);
    free(q);
}

static int note_request_for(struct incidents *t, uint64_t number, const struct model_command *in,
                            const char *id, const char *user)
{
    const char *verb = request_verbs[in->kind];
    const struct object *resource = model_object(t->model, OBJECT_RESOURCE, id);
    const struct object *node = model_object(t->model, OBJECT_NODE, id);
    const struct object *named = resource ? resource : node;
    const struct object *subject = resource ? &((const struct resource *)resource)->group->o
                                   : node   ? node
                                            : model_object(t->model, OBJECT_GROUP, id);
    if (!subject)
        return 0;
    struct known_request *q = malloc(sizeof(*q));
    if (!q)
        return -ENOMEM;
    *q = (struct known_request){.number = number,
                                .kind = in->kind,
                                .summary =
                                    named ? text_format("%s was %s by %s", named->name, verb, user)
                                          : text_format("%s by %s", verb, user),
                                .user = strdup(user),
                                .reason = strdup(in->detail ? in->detail : ""),
                                .began_ms = t->clock.now_ms,
                                .ended_ms = INT64_MAX};
    q->earlier = map_remove(t->requests, subject->id);
    if (q->earlier) {
        known_request_free(TAKE_PTR(q->earlier->earlier));
        q->earlier->ended_ms = MIN(q->earlier->ended_ms, q->began_ms);
    }
    const int r =
        q->summary && q->user && q->reason ? map_put(t->requests, subject->id, q) : -ENOMEM;
    if (r < 0)
        known_request_free(q);
    return r;
}

int incidents_note_request(struct incidents *t, uint64_t number, const struct model_command *in,
                           const char *user)
{
    _cleanup_(list_fini) struct pointer_list groups = {};
    const struct model_command *part;
    PRE(incidents_may_follow(in->kind));
    if (in->kind != COMMAND_RECONFIGURE)
        return note_request_for(t, number, in, in->object_id ? in->object_id : "", user);
    COMMAND_PARTS_FOREACH (part, in) {
        const struct resource *r = model_resource(t->model, part->object_id);
        if (!r || list_contains(&groups, r->group))
            continue;
        if (list_append_once(&groups, r->group) < 0 ||
            note_request_for(t, number, in, r->group->o.id, user) < 0)
            return -ENOMEM;
    }
    return 0;
}

/* Returns the first entry of the request from `e` on, or NULL. It has one for each group. */
static struct map_entry *find_unanswered(const struct incidents *t, struct map_entry *e,
                                         uint64_t number)
{
    for (; e; e = map_next(t->requests, e)) {
        const struct known_request *q = e->value;
        if (q->number == number && q->ended_ms == INT64_MAX)
            return e;
    }
    return NULL;
}

void incidents_backdate_request(struct incidents *t, uint64_t number, int64_t ago_ms)
{
    for (struct map_entry *e = map_first(t->requests); (e = find_unanswered(t, e, number));
         e = map_next(t->requests, e))
        ((struct known_request *)e->value)->began_ms -= MAX(ago_ms, 0);
}

/* The end of a request can end an incident without any change of state, because the group now
 * counts as offline on request. If memory runs out here, the group's next change ends the incident
 * instead. */
void incidents_end_request(struct incidents *t, uint64_t number)
{
    for (struct map_entry *e, *next = map_first(t->requests);
         (e = find_unanswered(t, next, number));) {
        struct incident *i = tracker_latest(t, e->key);
        next = map_next(t->requests, e);
        ((struct known_request *)e->value)->ended_ms = t->clock.now_ms;
        if (outcome_is_reached(t, i))
            list_append_once(&t->changed, i);
        /* The embedded engine begins the work before it answers a request, so an answered request
         * cannot cause a later incident. */
        if (!tracker_is_mirror(t))
            known_request_free(map_remove(t->requests, e->key));
    }
}

const struct known_request *request_find_cause(const struct incidents *t, const struct incident *i,
                                               const struct cause_fact *f)
{
    const bool is_for_node = f->cause == CAUSE_STANDBY || f->cause == CAUSE_REBALANCE;
    const char *id = is_for_node ? f->node_id : i->object_id;
    const int64_t decided_ms = t->clock.now_ms - f->decided_ago_ms;
    const struct known_request *q = id ? map_get(t->requests, id) : NULL;
    while (q && q->began_ms > decided_ms)
        q = q->earlier;
    /* A request for a group no longer explains an incident once the request has been answered and
     * the group has reached its state since. */
    if (!q || (!is_for_node && q->ended_ms < decided_ms && q->began_ms < incident_sound_ms(i)))
        return NULL;
    /* A request explains a failure only if it asked to simulate one, and recently. Such a failure
     * shows at once, unless Corosync is waiting for a lost node. */
    if (f->cause == CAUSE_RESOURCE_FAILED)
        return q->kind == COMMAND_FAIL_RESOURCE && q->ended_ms >= i->began_ms - tracker_notice_ms(t)
                   ? q
                   : NULL;
    if ((q->kind == COMMAND_RESUME_NODE) != (f->cause == CAUSE_REBALANCE))
        return NULL;
    return f->is_own && (f->cause == CAUSE_REQUEST || is_for_node) ? q : NULL;
}
