/* SPDX-License-Identifier: MIT */
#include "replay/clocks.h"

#define ROUNDING_S 1

/* What the files of one writer say about the lead of another node's clock. */
struct clock_evidence {
    const char *writer, *node;
    int64_t least, most;
};

static void add_clock_evidence(GArray *all, struct clock_evidence seen)
{
    for (guint k = 0; k < all->len; k++) {
        struct clock_evidence *e = &g_array_index(all, struct clock_evidence, k);
        if (e->writer == seen.writer && e->node == seen.node) {
            e->least = MAX(e->least, seen.least);
            e->most = MIN(e->most, seen.most);
            return;
        }
    }
    g_array_append_val(all, seen);
}

static void collect_clock_evidence(GArray *all, const struct input *before,
                                   const struct input *after)
{
    for (size_t k = 0; k < after->node_count; k++) {
        const struct input_node *n = &after->nodes[k], *old = input_find_node(before, n->id);
        /* A node that has been away brings results of that time. */
        if (n->id != after->dc && n->is_member && old && old->is_member && old->newest_result > 0 &&
            n->newest_result > old->newest_result)
            add_clock_evidence(all, (struct clock_evidence){after->dc, n->id,
                                                            n->newest_result - after->time,
                                                            n->newest_result - before->time});
    }
}

/* The first operation of a transition begins at once, so `most` is the closer one. Evidence that
 * contradicts itself comes from a clock that was set meanwhile. */
static int estimate_clock_lead(const struct clock_evidence *e)
{
    const int64_t lead = e->least > e->most + ROUNDING_S ? 0
                         : e->most < -ROUNDING_S         ? e->most
                         : e->least > ROUNDING_S         ? e->least
                                                         : 0;
    return (int)CLAMP(lead, -INT32_MAX / 64, INT32_MAX / 64);
}

static bool spread_clock_lead(GHashTable *leads, const char *from, const char *to, int lead)
{
    if (!g_hash_table_contains(leads, from) || g_hash_table_contains(leads, to))
        return false;
    const int64_t sum = clocks_read_lead(leads, from) + lead;
    return g_hash_table_insert(leads, (void *)to,
                               GINT_TO_POINTER((int)CLAMP(sum, -INT32_MAX, INT32_MAX)));
}

static int compare_leads(const void *a, const void *b)
{
    return (GPOINTER_TO_INT(a) > GPOINTER_TO_INT(b)) - (GPOINTER_TO_INT(a) < GPOINTER_TO_INT(b));
}

/* The clocks of the majority are taken to be right. */
static void center_leads(GHashTable *leads)
{
    g_autoptr(GList) sorted = g_list_sort(g_hash_table_get_values(leads), compare_leads);
    const guint count = g_hash_table_size(leads);
    const int64_t middle = count > 2 ? GPOINTER_TO_INT(g_list_nth_data(sorted, count / 2)) : 0;
    GHashTableIter i;
    void *lead;
    g_hash_table_iter_init(&i, leads);
    while (g_hash_table_iter_next(&i, NULL, &lead))
        g_hash_table_iter_replace(
            &i, GINT_TO_POINTER((int)CLAMP(GPOINTER_TO_INT(lead) - middle, -INT32_MAX, INT32_MAX)));
}

static gboolean is_clock_right(void *, void *lead, void *)
{
    return !lead;
}

GHashTable *clocks_compare(const GPtrArray *inputs, unsigned era)
{
    GHashTable *leads = g_hash_table_new(NULL, NULL);
    g_autoptr(GArray) all = g_array_new(FALSE, FALSE, sizeof(struct clock_evidence));
    const struct input *last = NULL;
    for (guint k = 0; k < inputs->len; k++) {
        const struct input *i = inputs->pdata[k], *before = k > 0 ? inputs->pdata[k - 1] : NULL;
        if (i->era != era)
            continue;
        if (before && before->dc == i->dc && before->era == era)
            collect_clock_evidence(all, before, i);
        last = !last || i->time > last->time ? i : last;
    }
    if (last)
        g_hash_table_insert(leads, (void *)last->dc, NULL);
    for (bool has_spread = true; has_spread;) {
        has_spread = false;
        for (guint k = 0; k < all->len; k++) {
            const struct clock_evidence *e = &g_array_index(all, struct clock_evidence, k);
            has_spread |= spread_clock_lead(leads, e->writer, e->node, estimate_clock_lead(e)) ||
                          spread_clock_lead(leads, e->node, e->writer, -estimate_clock_lead(e));
        }
    }
    center_leads(leads);
    g_hash_table_foreach_remove(leads, is_clock_right, NULL);
    return leads;
}
