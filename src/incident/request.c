/* SPDX-License-Identifier: MIT */
#include <errno.h>

#include "base/text.h"
#include "incident/internal.h"

/* Remembers the last two requests for each group and node, because the engine says only that a request is the cause. The next leader
 * does not know them. */

#define RECENT_MS 60000 /* Pacemaker may carry out a request after it has been answered */

/* Returns what a request does to its object, or NULL if no incident can follow from it. */
static const char *verb_of_request(enum command_kind kind)
{
    switch (kind) {
    case COMMAND_MOVE_GROUP:
    case COMMAND_CANCEL_MOVE:
        return "moved";
    case COMMAND_ONLINE_GROUP:
    case COMMAND_ONLINE_RESOURCE:
        return "brought online";
    case COMMAND_OFFLINE_GROUP:
    case COMMAND_OFFLINE_RESOURCE:
        return "taken offline";
    case COMMAND_RESTART_RESOURCE:
        return "restarted";
    case COMMAND_FAIL_RESOURCE:
        return "failed";
    case COMMAND_CLEAN_UP_RESOURCE:
        return "cleaned up";
    case COMMAND_DESTROY_GROUP:
    case COMMAND_DELETE_RESOURCE:
        return "deleted";
    case COMMAND_PAUSE_NODE:
        return "drained";
    case COMMAND_RESUME_NODE:
        return "resumed";
    case COMMAND_EVICT_NODE:
        return "evicted";
    case COMMAND_SET_COMMON_PROPERTIES:
    case COMMAND_SET_PRIVATE_PROPERTIES:
    case COMMAND_SET_LIST:
    case COMMAND_ADD_POSSIBLE_OWNER:
    case COMMAND_REMOVE_POSSIBLE_OWNER:
    case COMMAND_ADD_DEPENDENCY:
    case COMMAND_SET_DEPENDENCIES:
    case COMMAND_CHANGE_RESOURCE_GROUP:
        return "reconfigured";
    default:
        return NULL;
    }
}

bool incidents_may_follow(enum command_kind kind)
{
    return verb_of_request(kind) != NULL;
}

static void known_request_free(struct known_request *q)
{
    if (!q)
        return;
    known_request_free(q->earlier);
    free(q->summary);
    free(q->user);
    free(q->reason);
    free(q);
}

int incidents_note_request(struct incidents *t, uint64_t number, const struct model_command *in,
                           const char *user)
{
    const char *id = in->object_id ? in->object_id : "", *verb = verb_of_request(in->kind);
    const struct object *resource = model_object(t->model, OBJECT_RESOURCE, id);
    const struct object *node = model_object(t->model, OBJECT_NODE, id);
    const struct object *named = resource ? resource : node;
    const struct object *subject = resource ? &((const struct resource *)resource)->group->o
                                   : node   ? node
                                            : model_object(t->model, OBJECT_GROUP, id);
    PRE(verb);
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

static struct map_entry *find_unanswered(const struct incidents *t, uint64_t number)
{
    struct map_entry *e = map_last(t->requests);
    if (e && ((struct known_request *)e->value)->number != number)
        e = map_first(t->requests);
    while (e && ((struct known_request *)e->value)->number != number)
        e = map_next(t->requests, e);
    return e && ((struct known_request *)e->value)->ended_ms == INT64_MAX ? e : NULL;
}

void incidents_backdate_request(struct incidents *t, uint64_t number, int64_t ago_ms)
{
    struct map_entry *e = find_unanswered(t, number);
    if (e)
        ((struct known_request *)e->value)->began_ms -= MAX(ago_ms, 0);
}

struct incident *request_note_answer(struct incidents *t, uint64_t number)
{
    struct map_entry *e = find_unanswered(t, number);
    struct incident *i = e ? map_get(t->latest, e->key) : NULL;
    if (e)
        ((struct known_request *)e->value)->ended_ms = t->clock.now_ms;
    while ((e = map_first(t->requests)) && !request_recent(t, e->key))
        known_request_free(map_remove(t->requests, e->key));
    return i;
}

const struct known_request *request_recent(const struct incidents *t, const char *id)
{
    const struct known_request *q = id ? map_get(t->requests, id) : NULL;
    return q && t->clock.now_ms - RECENT_MS <= q->ended_ms ? q : NULL;
}

const struct known_request *request_before(const struct incidents *t, const char *id,
                                           int64_t changed_ms)
{
    const struct known_request *q = request_recent(t, id);
    while (q && q->began_ms > changed_ms)
        q = q->earlier;
    return q && changed_ms - RECENT_MS <= q->ended_ms ? q : NULL;
}

void request_forget_all(struct incidents *t)
{
    for (struct map_entry *e = t->requests ? map_first(t->requests) : NULL; e;
         e = map_next(t->requests, e))
        known_request_free(e->value);
    map_destroy(TAKE_PTR(t->requests));
}
