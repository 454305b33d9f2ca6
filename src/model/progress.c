/* SPDX-License-Identifier: MIT */
#include "model/progress.h"

#include <jansson.h>

#include "base/text.h"
#include "change/progress.h"
#include "model/disk.h"
#include "model/disk_wait.h"
#include "model/internal.h"
#include "model/property_effects.h"
#include "model/schema.h"
#include "model/shown_state.h"

/* Decides whether a request for online or offline has its result, or will get none. Both engines
 * keep the last request as the persistent state, so this needs no memory of requests. */

struct progress_search {
    const struct model *m;
    uint32_t leader;
    const json_t *stopping;
    struct map *visited; /* has ids as keys, because many paths may lead to one provider */
    struct map *lost;    /* by the id of a visited object, the resource that keeps it down */
};

/* Only the leader that has marked a resource as settling ends that. Its successor marks it anew,
 * unless it is too old to know the mark. */
static bool is_state_unconfirmed(const struct progress_search *s, const struct resource *r)
{
    const uint32_t under = r->want_online ? model_settles_under(s->m, r->o.id) : 0;
    return resource_status_bits(r) & STATUS_BEING_CHECKED ||
           (under && (!s->leader || s->leader == under));
}

static bool has_failed_for_good(const struct progress_search *s, const struct resource *r)
{
    return r->o.state == RESOURCE_FAILED && !r->restarts && !is_state_unconfirmed(s, r);
}

/* Returns a failed resource, unless another one will be restarted. */
static const struct resource *find_final_failure(const struct progress_search *s,
                                                 struct pointer_list members)
{
    const struct resource *found = NULL;
    for (size_t i = 0; i < members.count; i++) {
        const struct resource *r = members.items[i];
        if (r->restarts)
            return NULL;
        if (!found && has_failed_for_good(s, r))
            found = r;
    }
    return found;
}

/* ---- providers that will not come ---- */

static const struct resource *find_blocker(struct progress_search *s, const struct object *o);

/* Returns the resource that keeps down the disk for which a start waits, or NULL. */
static const struct resource *find_blocker_of_disk(struct progress_search *s,
                                                   const struct resource *r)
{
    _cleanup_(disk_wait_fini) struct disk_wait w = {};
    if (disk_wait_find_present(s->m, r, &w) < 0 || w.disks.count == 0)
        return NULL;
    for (size_t i = 1; i < w.disks.count; i++)
        if (!find_blocker(s, w.disks.items[i]))
            return NULL;
    return find_blocker(s, w.disks.items[0]);
}

static const struct resource *find_blocker_of_resource(struct progress_search *s,
                                                       const struct resource *r)
{
    const uint32_t state = object_shown_state(&r->o);
    if (has_failed_for_good(s, r) || (state == RESOURCE_OFFLINE && !r->want_online))
        return r;
    if (state == RESOURCE_ONLINE)
        return NULL;
    for (size_t first = 0, end; first < r->providers.count; first = end) {
        end = dependency_alternatives(r, first);
        const struct resource *blocker = find_blocker(s, r->providers.items[first]);
        for (size_t i = first + 1; blocker && i < end; i++)
            if (!find_blocker(s, r->providers.items[i]))
                blocker = NULL;
        if (blocker)
            return blocker;
    }
    return find_blocker_of_disk(s, r);
}

static const struct resource *find_blocker_of_members(struct progress_search *s,
                                                      const struct group *g)
{
    const struct resource *blocker = NULL;
    for (size_t i = 0; i < g->resources.count && !blocker; i++)
        blocker = find_blocker_of_disk(s, g->resources.items[i]);
    return blocker;
}

/* A group waits for those before it only until it begins to start, and only if they are wanted.
 * On Pacemaker the order is optional: the group starts once they have failed. During a backoff the
 * next start may be seconds away, and the group then follows. */
static const struct resource *find_blocker_of_group(struct progress_search *s,
                                                    const struct group *g)
{
    if (model_cluster(s->m)->is_mirror)
        return NULL;
    for (size_t i = 0; i < g->resources.count; i++)
        if (((const struct resource *)g->resources.items[i])->may_run)
            return NULL;
    const struct property *ids = group_starts_after(g);
    for (const char *id = NULL; (id = id_list_next(ids, id));) {
        const struct group *before = model_group(s->m, id);
        if (!before || !before->want_online)
            continue;
        const struct resource *blocker = object_shown_state(&before->o) == GROUP_FAILED
                                             ? find_final_failure(s, before->resources)
                                             : find_blocker(s, &before->o);
        if (!blocker)
            blocker = find_blocker_of_members(s, before);
        if (blocker && !(blocker->want_online && restart_keeps_trying(&blocker->o)))
            return blocker;
    }
    return NULL;
}

/* Returns the resource that keeps the object from coming online, or NULL. Without memory it finds
 * none, so that the wait goes on. */
static const struct resource *find_blocker(struct progress_search *s, const struct object *o)
{
    const struct resource *found = map_get(s->lost, o->id);
    if (found || map_put(s->visited, o->id, s) < 0)
        return found;
    found = o->type == OBJECT_GROUP ? find_blocker_of_group(s, (const struct group *)o)
                                    : find_blocker_of_resource(s, (const struct resource *)o);
    return found && map_put(s->lost, o->id, (void *)found) == 0 ? found : NULL;
}

static char *describe_blocker(const char *word, const struct resource *r)
{
    if (r->o.state != RESOURCE_FAILED && resource_is_mount(r))
        return text_format("%s the disk '%s' is offline", word, r->o.name);
    if (r->o.state != RESOURCE_FAILED)
        return text_format("%s resource '%s' was taken offline", word, r->o.name);
    return text_format("%s resource '%s' failed%s%s", word, r->o.name,
                       *text_or_empty(r->o.detail) ? ": " : "", text_or_empty(r->o.detail));
}

/* ---- later requests ---- */

/* Returns whether the last request is the opposite one. A running start or stop may still reach the
 * state. */
static bool is_resource_overtaken(const struct resource *r, bool to_online)
{
    const uint32_t state = object_shown_state(&r->o);
    return r->want_online != to_online &&
           state != (to_online ? RESOURCE_ONLINE : RESOURCE_OFFLINE) &&
           state != (to_online ? RESOURCE_ONLINE_PENDING : RESOURCE_OFFLINE_PENDING);
}

static bool is_overtaken_as_a_whole(const struct object *o, bool to_online)
{
    if (o->type == OBJECT_RESOURCE)
        return is_resource_overtaken((const struct resource *)o, to_online);
    /* On Pacemaker a group is wanted as long as any of its resources is. */
    const struct group *g = (const struct group *)o;
    return to_online
               ? !g->want_online
               : g->want_online && group_may_be_clone(g) && object_shown_state(o) != GROUP_PENDING;
}

/* Only a group at rest counts, because a restart on Pacemaker begins with a request for offline. */
static const struct resource *find_overtaken_member(const struct object *o, bool to_online)
{
    const struct group *g = o->type == OBJECT_GROUP ? (const struct group *)o : NULL;
    if (!g || group_may_be_clone(g) || object_shown_state(o) == GROUP_PENDING)
        return NULL;
    for (size_t i = 0; i < g->resources.count; i++)
        if (is_resource_overtaken(g->resources.items[i], to_online))
            return g->resources.items[i];
    return NULL;
}

/* ---- the answer ---- */

static char *judge_progress(struct progress_search *s, const struct object *o, bool to_online)
{
    const bool is_group = o->type == OBJECT_GROUP;
    const struct group *g = is_group ? (const struct group *)o : ((struct resource *)o)->group;
    const struct pointer_list members =
        is_group ? g->resources : (struct pointer_list){.items = (void **)&o, .count = 1};
    const char *state = object_state_name(o->type, object_shown_state(o));
    bool restarts = false;
    for (size_t i = 0; i < members.count; i++) {
        const struct resource *r = members.items[i];
        if (is_state_unconfirmed(s, r))
            return text_format(PROGRESS_CHECKING " resource '%s' %s", r->o.name,
                               resource_status_bits(r) & STATUS_BEING_CHECKED
                                   ? "is being checked"
                                   : "has new parameters, which Pacemaker applies");
        const char *unit = json_string_value(json_object_get(s->stopping, r->o.id));
        if (unit && !to_online && !r->want_online)
            return text_format(PROGRESS_CHECKING " %s", unit);
        restarts |= r->restarts;
    }
    if (strcmp(state, to_online ? "Online" : "Offline") == 0)
        return strdup(PROGRESS_REACHED);
    const struct resource *r = find_final_failure(s, members);
    if (strcmp(state, "Failed") == 0 && !restarts)
        return r ? describe_blocker(PROGRESS_FAILED, r)
                 : text_format(PROGRESS_FAILED " group '%s' failed", o->name);
    if (is_overtaken_as_a_whole(o, to_online))
        return text_format(PROGRESS_OVERTAKEN " overtaken by a later request to %s",
                           to_online ? "take it offline" : "bring it online");
    if ((r = find_overtaken_member(o, to_online)))
        return text_format(to_online ? "%s that leaves resource '%s' offline"
                                     : "%s to bring resource '%s' online",
                           PROGRESS_OVERTAKEN " overtaken by a later request", r->o.name);
    if (members.count == 0 && !model_cluster(s->m)->is_mirror)
        return text_format(PROGRESS_BLOCKED " group '%s' has no resources", o->name);
    if (to_online && is_group && (r = find_blocker_of_members(s, g)))
        return describe_blocker(PROGRESS_BLOCKED, r);
    if (to_online && ((r = find_blocker(s, o)) || (r = find_blocker(s, &g->o))))
        return describe_blocker(PROGRESS_BLOCKED, r);
    return strdup(PROGRESS_UNDER_WAY);
}

char *progress_describe(const struct model *m, const struct object *o, bool to_online,
                        uint32_t leader, const json_t *stopping)
{
    struct progress_search s = {.m = m,
                                .leader = leader,
                                .stopping = stopping,
                                .visited = map_create(),
                                .lost = map_create()};
    char *text = s.visited && s.lost ? judge_progress(&s, o, to_online) : NULL;
    map_destroy(s.visited);
    map_destroy(s.lost);
    return text;
}
