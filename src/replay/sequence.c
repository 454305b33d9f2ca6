/* SPDX-License-Identifier: MIT */
#include "replay/sequence.h"

#include <string.h>

#include "replay/clocks.h"

#define DOUBT_S 2 /* within this time the versions of two writers are better than their clocks */
#define COLLECTION_S 600 /* a report reads the CIBs of all nodes within this time */
#define WRITING_S 60     /* a file that is this much younger than its date has been copied */
/* an older file is from a clock that was never set */
#define LONGEST_S (INT64_C(20) * 366 * 24 * 3600)
#define ROOM_S 30 /* is left for the transition before a clock was set back */
#define KIND_COUNT (FOUND_ERROR + 1)

static int compare_numbers(int64_t a, int64_t b)
{
    return (a > b) - (a < b);
}

static struct link *link_at(GArray *links, guint index)
{
    return &g_array_index(links, struct link, index);
}

/* ---- the files of each writer ---- */

static int compare_by_number(const void *left, const void *right)
{
    const struct input *a = *(struct input *const *)left, *b = *(struct input *const *)right;
    return a->dc != b->dc           ? g_strcmp0(a->dc, b->dc)
           : a->kind != b->kind     ? compare_numbers(a->kind, b->kind)
           : a->number != b->number ? compare_numbers(a->number, b->number)
                                    : compare_numbers(a->time, b->time);
}

static int compare_by_writer(const void *left, const void *right)
{
    const struct input *a = *(struct input *const *)left, *b = *(struct input *const *)right;
    return a->dc != b->dc       ? g_strcmp0(a->dc, b->dc)
           : a->era != b->era   ? compare_numbers(a->era, b->era)
           : a->time != b->time ? compare_numbers(a->time, b->time)
                                : input_compare_versions(a, b);
}

static bool is_next_of_series(const struct input *before, const struct input *i)
{
    return before->dc == i->dc && before->kind == i->kind && before->number + 1 == i->number;
}

/* Returns whether a file was written after that at `index`, whose successor shows that the clock
 * was set back. */
static bool follows_setback(struct input *const *numbered, guint index, const struct input *i)
{
    const struct input *last = numbered[index], *next = numbered[index + 1];
    if (llabs(i->time - last->time) > 2 * (last->time - next->time))
        return i->time > last->time;
    if (i->dc == last->dc && i->kind == last->kind && i->epoch == last->epoch)
        return i->number > last->number;
    /* Versions start over with the cluster, so the file of the same time is the one to compare. */
    while (i->time >= next->time && index > 0 && numbered[index - 1]->time > i->time &&
           is_next_of_series(numbered[index - 1], numbered[index]))
        index--;
    return input_compare_versions(i, numbered[index]) > 0;
}

/* Returns the scheduler inputs by writer, each in the order of writing. A file that was given twice
 * is there once. */
static GPtrArray *sort_by_writer(const GPtrArray *all)
{
    g_autoptr(GPtrArray) numbered = g_ptr_array_new();
    GPtrArray *sorted = g_ptr_array_new();
    for (guint k = 0; k < all->len; k++)
        if (((const struct input *)all->pdata[k])->kind != FOUND_CIB)
            g_ptr_array_add(numbered, all->pdata[k]);
    g_ptr_array_sort(numbered, compare_by_number);
    struct input **files = (struct input **)numbered->pdata;
    for (guint k = 0; k < numbered->len; k++) {
        struct input *i = numbered->pdata[k];
        const struct input *before = k > 0 ? numbered->pdata[k - 1] : NULL;
        if (before && compare_by_number(&before, &i) == 0)
            continue;
        /* Where the numbers wrap, the version falls too. Here the clock was set back. */
        if (before && is_next_of_series(before, i) && input_compare_versions(before, i) < 0 &&
            i->time < before->time)
            for (guint n = 0; n < numbered->len; n++)
                files[n]->era += follows_setback(files, k - 1, files[n]);
        g_ptr_array_add(sorted, i);
    }
    g_ptr_array_sort(sorted, compare_by_writer);
    return sorted;
}

static bool are_numbers_apart(const struct input *before, const struct input *i)
{
    return before && i->number != before->number + 1 && i->number > 1; /* they wrap to 0 or 1 */
}

/* Each kind of file has numbers of its own, and is kept for a time of its own. Old warnings outlive
 * the inputs around them. */
static GArray *link_by_numbers(const GPtrArray *sorted)
{
    GArray *links = g_array_new(FALSE, TRUE, sizeof(struct link));
    const struct input *last[KIND_COUNT] = {0};
    for (guint k = 0; k < sorted->len; k++) {
        struct input *i = sorted->pdata[k];
        const bool is_first = k == 0 || ((const struct input *)sorted->pdata[k - 1])->dc != i->dc;
        if (is_first)
            memset(last, 0, sizeof(last));
        const bool lacks_older =
            !is_first && i->kind == FOUND_INPUT && !last[i->kind] && i->number > 1;
        const struct link l = {i, are_numbers_apart(last[i->kind], i) || lacks_older};
        g_array_append_val(links, l);
        last[i->kind] = i;
    }
    return links;
}

/* ---- all writers ---- */

static int compare_links_by_time(const void *left, const void *right)
{
    const struct link *a = left, *b = right;
    return a->input->era != b->input->era ? compare_numbers(a->input->era, b->input->era)
                                          : compare_numbers(a->input->time, b->input->time);
}

static bool belongs_before(const struct input *i, const struct input *earlier)
{
    return i->dc != earlier->dc && i->era == earlier->era && i->time - earlier->time <= DOUBT_S &&
           input_compare_versions(i, earlier) < 0;
}

/* The sort is stable, so each writer keeps its order. */
static void merge_writers(GArray *links, const GPtrArray *sorted, GPtrArray *eras)
{
    for (guint k = 0; k < links->len; k++) {
        struct link *l = link_at(links, k);
        while (eras->len <= l->input->era)
            g_ptr_array_add(eras, clocks_compare(sorted, eras->len));
        l->clocks = eras->pdata[l->input->era];
        l->input->time -= clocks_read_lead(l->clocks, l->input->dc);
    }
    g_array_sort(links, compare_links_by_time);
    for (guint k = 1; k < links->len; k++) {
        const struct link l = *link_at(links, k);
        guint to = k;
        for (; to > 0 && belongs_before(l.input, link_at(links, to - 1)->input); to--)
            *link_at(links, to) = *link_at(links, to - 1);
        *link_at(links, to) = l;
    }
}

/* The newer clock is taken to be right. The files before it move back together, as far as a pause
 * in which the older one can have jumped ahead. */
static void join_eras(GArray *links)
{
    for (guint k = links->len; k > 1; k--) {
        struct link *l = link_at(links, k - 2), *next = l + 1;
        const int64_t overlap = l->input->time - next->input->time;
        if (overlap > 0)
            l->lead =
                l->input->era == next->input->era ? next->lead : overlap + MIN(overlap, ROOM_S);
        l->input->time -= l->lead;
    }
}

/* ---- CIBs that were saved ---- */

static int64_t find_newest_result(const struct input *i, GHashTable *clocks)
{
    int64_t newest = 0;
    for (size_t k = 0; k < i->node_count; k++)
        newest = MAX(newest, i->nodes[k].newest_result - clocks_read_lead(clocks, i->nodes[k].id));
    return newest;
}

/* Such a CIB has no date. That of its file is of no use if the scheduler's inputs show that the
 * files were copied. */
static void date_saved_cib(struct input *cib, GArray *links, GHashTable *clocks)
{
    const struct input *last = links->len > 0 ? link_at(links, links->len - 1)->input : NULL;
    if (cib->is_dated)
        return;
    if (last && last->modified - last->time - clocks_read_lead(clocks, last->dc) > WRITING_S)
        cib->time = input_compare_versions(cib, last) >= 0 ? last->time : 0;
    cib->time = MAX(cib->time, find_newest_result(cib, clocks));
    if (last && cib->time < last->time && input_compare_versions(cib, last) > 0)
        cib->time = last->time;
}

static bool is_better_cib(const struct input *a, const struct input *b)
{
    return llabs(a->time - b->time) > COLLECTION_S ? a->time > b->time
           : a->has_quorum != b->has_quorum        ? a->has_quorum
           : input_compare_versions(a, b) != 0     ? input_compare_versions(a, b) > 0
                                                   : a->time > b->time;
}

/* Only the newest is used. It shows the results of the last transition. */
static void append_saved_cib(GArray *links, const GPtrArray *all, GHashTable *clocks)
{
    struct link best = {.clocks = clocks};
    for (guint k = 0; k < all->len; k++) {
        struct input *cib = all->pdata[k];
        if (cib->kind != FOUND_CIB)
            continue;
        date_saved_cib(cib, links, clocks);
        best.input = !best.input || is_better_cib(cib, best.input) ? cib : best.input;
    }
    if (best.input &&
        (links->len == 0 || best.input->time >= link_at(links, links->len - 1)->input->time))
        g_array_append_val(links, best);
}

/* ---- partitions ---- */

static bool exclude_each_other(const struct input *a, const struct input *b)
{
    return a->dc != b->dc && !input_has_member(a, b->dc) && !input_has_member(b, a->dc);
}

/* Drops links whose input is NULL. */
static void remove_dropped_links(GArray *links)
{
    guint kept = 0;
    for (guint k = 0; k < links->len; k++)
        if (link_at(links, k)->input)
            *link_at(links, kept++) = *link_at(links, k);
    g_array_set_size(links, kept);
}

/* Returns the writer whose side has lasted longer, of the two that begin at `first`. *ret_end is
 * the link where they meet. */
static const char *find_lasting_side(GArray *links, guint first, const char *one, const char *other,
                                     guint *ret_end)
{
    const char *lasting = one;
    bool has_fenced = false;
    guint k = first;
    for (; k < links->len; k++) {
        const struct input *i = link_at(links, k)->input;
        if (!i || !i->has_quorum)
            continue;
        const struct input_node *rival = input_find_node(i, i->dc == one ? other : one);
        if ((i->dc != one && i->dc != other) || !rival)
            break;
        /* A fenced node can be back in the winner's next file, but without its history. */
        if (!has_fenced && (!rival->is_member || (!rival->has_history && input_has_history(i))))
            lasting = i->dc;
        if (rival->is_member)
            break;
        has_fenced = has_fenced || rival->is_dismissed;
    }
    *ret_end = k;
    return lasting;
}

/* In a cluster of two nodes both keep their quorum in a cut, and call each other lost. */
static void drop_losing_sides(GArray *links)
{
    const struct input *before = NULL;
    guint side = 0; /* the first link of the present writer without its rival */
    for (guint k = 0; k < links->len; k++) {
        const struct input *i = link_at(links, k)->input;
        if (!i || !i->has_quorum)
            continue;
        if (before && exclude_each_other(before, i) && input_has_history(i)) {
            const char *one = before->dc, *other = i->dc;
            guint end;
            for (side = k; side > 0; side--) {
                const struct input *e = link_at(links, side - 1)->input;
                if (e && (e->dc != one || input_has_member(e, other)))
                    break;
            }
            const char *lasting = find_lasting_side(links, side, one, other, &end);
            for (guint n = side; n < end; n++)
                if (link_at(links, n)->input && link_at(links, n)->input->dc != lasting)
                    link_at(links, n)->input = NULL;
            k = MAX(k, end - 1);
            i = NULL;
        }
        before = i;
    }
    remove_dropped_links(links);
}

/* A fencing would have erased their histories. */
bool sequence_is_left_alone(const struct input *i)
{
    size_t absent = 0, departed = 0;
    for (const struct input_node *n = i->nodes; n < i->nodes + i->node_count; n++) {
        absent += !n->is_member;
        departed += !n->is_member && n->is_dismissed && n->has_history;
    }
    return absent > 0 && departed == absent;
}

/* A file without quorum says something about the cluster only if its writer was a part of the
 * majority before and after. Otherwise that majority has gone on without it, unless it has shut
 * down. */
static void drop_minorities(GArray *links)
{
    const struct input *before = NULL;
    for (guint k = 0, next = 0; k < links->len; k++) {
        const struct input *i = link_at(links, k)->input;
        if (i->has_quorum) {
            before = i;
            continue;
        }
        for (next = MAX(next, k); next < links->len && !link_at(links, next)->input->has_quorum;)
            next++;
        const struct input *after = next < links->len ? link_at(links, next)->input : NULL;
        if (!after && !before && k + 1 < links->len)
            link_at(links, k)->input = NULL; /* the newest one is all that is known */
        else if (after && (!before || !input_has_member(before, i->dc) ||
                           !(input_has_member(after, i->dc) || sequence_is_left_alone(i))))
            link_at(links, k)->input = NULL;
    }
    remove_dropped_links(links);
}

/* ---- what is not worth playing ---- */

static bool is_quiet_link(GArray *links, guint index)
{
    const struct input *before = link_at(links, index - 1)->input;
    const struct link *l = link_at(links, index);
    return !l->follows_hole && l->input->essence == before->essence && l->input->dc == before->dc &&
           l->input->has_quorum == before->has_quorum;
}

/* Most files exist because an agent has set an attribute, and nothing has followed. The last two of
 * such a run stay, because their difference may be the cause of what follows. */
static void drop_quiet_links(GArray *links)
{
    guint kept = 0;
    g_autofree bool *is_quiet = g_new0(bool, links->len + 2);
    for (guint k = 1; k < links->len; k++)
        is_quiet[k] = is_quiet_link(links, k);
    for (guint k = 0; k < links->len; k++)
        if (!is_quiet[k] || !is_quiet[k + 1] || !is_quiet[k + 2])
            *link_at(links, kept++) = *link_at(links, k);
    g_array_set_size(links, kept);
}

static void drop_ancient_links(GArray *links)
{
    const int64_t last = link_at(links, links->len - 1)->input->time;
    guint count = 0;
    while (link_at(links, count)->input->time < MAX(last - LONGEST_S, 1) && count + 1 < links->len)
        count++;
    g_array_remove_range(links, 0, count);
}

void sequence_init(struct sequence *s, const struct inputs *in)
{
    g_autoptr(GPtrArray) sorted = sort_by_writer(in->all);
    s->fencings = fencings_read(in->fencings);
    s->eras = g_ptr_array_new_with_free_func((GDestroyNotify)g_hash_table_unref);
    g_ptr_array_add(s->eras, clocks_compare(sorted, 0));
    s->links = link_by_numbers(sorted);
    merge_writers(s->links, sorted, s->eras);
    join_eras(s->links);
    s->clocks = s->eras->pdata[s->eras->len - 1];
    append_saved_cib(s->links, in->all, s->clocks);
    drop_ancient_links(s->links);
    drop_losing_sides(s->links);
    drop_minorities(s->links);
    drop_quiet_links(s->links);
}

void sequence_fini(struct sequence *s)
{
    g_array_unref(s->links);
    g_array_unref(s->fencings);
    g_ptr_array_unref(s->eras);
}
