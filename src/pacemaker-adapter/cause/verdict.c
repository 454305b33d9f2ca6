/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/cause/verdict.h"

#include <string.h>

#include "pacemaker-adapter/cib/xml.h"

static unsigned read_action_kinds(const xmlNode *action)
{
    static const struct {
        const char *name;
        unsigned kinds;
    } actions[] = {
        {"stop", TIMELINE_STOP},
        {"demote", TIMELINE_STOP},
        {"start", TIMELINE_START},
        {"promote", TIMELINE_START},
        {"move", TIMELINE_STOP | TIMELINE_START},
        {"migrate", TIMELINE_STOP | TIMELINE_START},
        {"restart", TIMELINE_STOP | TIMELINE_START},
        {"recover", TIMELINE_STOP | TIMELINE_START},
        {"re-promote", TIMELINE_STOP | TIMELINE_START},
    };
    for (size_t i = 0; i < ARRAY_SIZE(actions); i++)
        if (cib_has(action, "action", actions[i].name))
            return actions[i].kinds;
    return 0;
}

struct verdict *verdict_create(struct moment moment, bool is_known, const xmlNode *actions)
{
    struct verdict *v = g_new(struct verdict, 1);
    *v = (struct verdict){.moment = moment,
                          .is_known = is_known,
                          .actions = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL),
                          .fenced = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free)};
    CIB_FOREACH (action, actions, "rsc_action") {
        const char *instance = cib_attribute(action, "resource");
        if (!instance || !read_action_kinds(action))
            continue;
        char *id = g_strndup(instance, strcspn(instance, ":"));
        const unsigned kinds = GPOINTER_TO_UINT(g_hash_table_lookup(v->actions, id));
        g_hash_table_insert(v->actions, id, GUINT_TO_POINTER(kinds | read_action_kinds(action)));
    }
    CIB_FOREACH (action, actions, "node_action") {
        const char *task = cib_attribute(action, "task"), *node = cib_attribute(action, "node");
        /* The name of a guest node is followed by that of its container. */
        if (task && node && g_str_has_prefix(task, "Fence") && strcmp(task, "Fence (on)") != 0)
            g_hash_table_insert(v->fenced, g_strndup(node, strcspn(node, " ")),
                                g_strdup(cib_attribute(action, "reason")));
    }
    return v;
}

void verdict_destroy(void *verdict)
{
    struct verdict *v = verdict;
    g_hash_table_destroy(v->actions);
    g_hash_table_destroy(v->fenced);
    g_free(v);
}

const struct verdict *verdict_find(const GPtrArray *verdicts, struct moment moment)
{
    for (guint i = 0; i < verdicts->len; i++) {
        const struct verdict *v = verdicts->pdata[i];
        if (v->moment.position == moment.position && v->moment.time == moment.time)
            return v;
    }
    return NULL;
}

bool verdict_has_action(const struct verdict *v, GHashTable *resources,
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
