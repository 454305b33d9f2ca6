/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/cause/replay.h"

struct replay *replay_create(struct moment moment, struct transition *t)
{
    struct replay *v = g_new(struct replay, 1);
    *v = (struct replay){moment, t};
    return v;
}

void replay_destroy(void *replay)
{
    struct replay *v = replay;
    transition_destroy(v->transition);
    g_free(v);
}

const struct replay *replay_find(const GPtrArray *replays, struct moment moment)
{
    for (guint i = 0; i < replays->len; i++) {
        const struct replay *v = replays->pdata[i];
        if (v->moment.position == moment.position && v->moment.time == moment.time)
            return v;
    }
    return NULL;
}

bool replay_has_action(const struct replay *v, GHashTable *resources,
                       enum timeline_operation_kind kind)
{
    GHashTable *planned = kind == TIMELINE_STOP ? v->transition->stopping : v->transition->starting;
    GHashTableIter i;
    void *id;
    g_hash_table_iter_init(&i, resources);
    while (g_hash_table_iter_next(&i, &id, NULL))
        if (g_hash_table_contains(planned, id))
            return true;
    return false;
}

bool replay_has_stop_on(const struct replay *v, const char *resource, const char *node)
{
    g_autofree char *place = g_strconcat(resource, "@", node, NULL);
    return g_hash_table_contains(v->transition->stopping_on, place);
}
