/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/cause/replay.h"

static void note_decision(struct replay *v, const struct transition_decision *d)
{
    unsigned kinds = GPOINTER_TO_UINT(g_hash_table_lookup(v->actions, d->subject));
    switch (d->kind) {
    case ACTION_FENCE:
        g_hash_table_insert(v->fenced, g_strdup(d->subject), g_strdup(d->reason));
        return;
    case ACTION_UNFENCE:
        return;
    case ACTION_DEMOTE:
    case ACTION_STOP:
        kinds |= TIMELINE_STOP;
        break;
    case ACTION_START:
    case ACTION_PROMOTE:
        kinds |= TIMELINE_START;
        break;
    }
    g_hash_table_insert(v->actions, g_strdup(d->subject), GUINT_TO_POINTER(kinds));
}

struct replay *replay_create(struct moment moment, const struct transition *t)
{
    struct replay *v = g_new(struct replay, 1);
    *v = (struct replay){.moment = moment,
                         .is_known = t != NULL,
                         .actions = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL),
                         .fenced = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free)};
    for (guint i = 0; t && i < t->decisions->len; i++)
        note_decision(v, &g_array_index(t->decisions, struct transition_decision, i));
    return v;
}

void replay_destroy(void *replay)
{
    struct replay *v = replay;
    g_hash_table_destroy(v->actions);
    g_hash_table_destroy(v->fenced);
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
    GHashTableIter i;
    void *id;
    g_hash_table_iter_init(&i, resources);
    while (g_hash_table_iter_next(&i, &id, NULL))
        if (GPOINTER_TO_UINT(g_hash_table_lookup(v->actions, id)) & kind)
            return true;
    return false;
}
