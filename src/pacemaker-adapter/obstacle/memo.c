/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/obstacle/memo.h"

#include "pacemaker-adapter/obstacle/internal.h"

static void forget_memos(struct cluster_state *s)
{
    GHashTableIter each;
    void *value;
    g_hash_table_iter_init(&each, s->memos);
    while (g_hash_table_iter_next(&each, NULL, &value)) {
        struct obstacle_memo *m = value;
        for (struct node_memo *n = m->nodes; n < m->nodes + s->node_count; n++) {
            g_clear_pointer(&n->own[false], g_array_unref);
            g_clear_pointer(&n->own[true], g_array_unref);
        }
        g_clear_pointer(&m->partners, g_array_unref);
        g_free(m->nodes);
        g_free(m);
    }
    g_hash_table_destroy(TAKE_PTR(s->memos));
}

struct obstacle_memo *obstacle_memo_of(const struct cluster_state *s, const xmlNode *cib,
                                       const xmlNode *primitive)
{
    if (!s->memos) {
        ((struct cluster_state *)s)->memos = g_hash_table_new(NULL, NULL);
        ((struct cluster_state *)s)->forget_memos = forget_memos;
    }
    struct obstacle_memo *m = g_hash_table_lookup(s->memos, primitive);
    if (m)
        return m;
    const struct obstacle_search search = obstacle_search_for(s, cib, NULL);
    m = g_new0(struct obstacle_memo, 1);
    m->resource = obstacle_resource_of(&search, primitive);
    m->nodes = g_new0(struct node_memo, s->node_count + 1);
    g_hash_table_insert(s->memos, (void *)primitive, m);
    return m;
}
