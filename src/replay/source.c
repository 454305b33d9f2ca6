/* SPDX-License-Identifier: MIT */
#include "replay/source.h"

#include "base/clock.h"
#include "base/rfc3339.h"
#include "pacemaker-adapter/json_fields.h"
#include "replay/clocks.h"
#include "replay/failures.h"

#define MAX_NAMED 5
#define LONG_WAIT_S 10 /* a shorter wait for a fencing is no news */

static void _printf_(2, 3) add_source_note(json_t *notes, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    g_autofree char *text = g_strdup_vprintf(format, arguments);
    va_end(arguments);
    json_array_append_new(notes, json_must(json_string(text)));
}

static json_t *format_source_time(int64_t ms)
{
    char text[RFC3339_SIZE];
    return json_string(rfc3339_format_ms(MIN(ms, INT64_MAX / NS_PER_MS) * NS_PER_MS, text));
}

static char *format_local_time(int64_t seconds)
{
    g_autoptr(GDateTime) time = g_date_time_new_from_unix_local(seconds);
    return g_date_time_format(time, "%b %-d %H:%M:%S");
}

static bool has_written_input(const struct inputs *in, const char *node)
{
    for (guint k = 0; k < in->all->len; k++) {
        const struct input *i = in->all->pdata[k];
        if (i->kind != FOUND_CIB && i->dc == node)
            return true;
    }
    return false;
}

/* A report has a CIB of each node that it has reached. */
static bool has_folder_of_each_node(const struct inputs *in, const struct input *last)
{
    g_autoptr(GHashTable) folders = g_hash_table_new(NULL, NULL);
    for (guint k = 0; k < in->all->len; k++) {
        const struct input *i = in->all->pdata[k];
        if (i->kind == FOUND_CIB)
            g_hash_table_add(folders, (void *)i->folder);
    }
    return in->scheduler_count > 0 && g_hash_table_size(folders) >= last->node_count;
}

static void note_unsettled(json_t *notes, const json_t *unsettled)
{
    g_autoptr(GString) list = g_string_new(NULL);
    const char *name;
    const json_t *until;
    size_t count = 0;
    json_object_foreach ((json_t *)unsettled, name, until) {
        g_autofree char *text = json_is_null(until)
                                    ? g_strdup("the end")
                                    : format_local_time(json_integer_value(until) / 1000);
        if (count++ < MAX_NAMED)
            g_string_append_printf(list, "%s%s until %s", list->len > 0 ? ", " : "", name, text);
    }
    if (count > MAX_NAMED)
        g_string_append_printf(list, ", and %zu more", count - MAX_NAMED);
    add_source_note(
        notes, "Some groups were not online when the files begin, which no incident shows: %s.",
        list->str);
}

static json_t *format_unsettled(const json_t *unsettled)
{
    json_t *all = json_must(json_object());
    const char *name;
    const json_t *until;
    json_object_foreach ((json_t *)unsettled, name, until)
        json_set_value(all, name,
                       json_is_null(until) ? json_null()
                                           : format_source_time(json_integer_value(until)));
    return all;
}

/* ---- quorum and fencing ---- */

static const char *describe_quorum_policy(const char *policy)
{
    static const char *const effects[][2] = {
        {"freeze", "keeps what runs there, and takes over nothing"},
        {"demote", "demotes the promoted resources there, and stops the others"},
        {"suicide", "fences the nodes there"},
        {"fence", "fences the nodes there"}};
    for (size_t k = 0; k < G_N_ELEMENTS(effects); k++)
        if (g_strcmp0(policy, effects[k][0]) == 0)
            return effects[k][1];
    return "stops the resources there";
}

static void note_minority(json_t *notes, const struct input *i)
{
    g_autoptr(GString) seen = g_string_new(NULL), unseen = g_string_new(NULL);
    g_autofree char *time = format_local_time(i->time);
    for (const struct input_node *n = i->nodes; n < i->nodes + i->node_count; n++) {
        GString *list = n->is_member ? seen : unseen;
        g_string_append_printf(list, "%s%s", list->len > 0 ? ", " : "", n->name);
    }
    add_source_note(notes,
                    "The last file, of %s, has NO QUORUM: its writer saw %s%s%s. Without quorum "
                    "Pacemaker %s.",
                    time, seen->len > 0 ? seen->str : "no node",
                    unseen->len > 0 ? ", and not " : "", unseen->str,
                    describe_quorum_policy(i->quorum_policy));
}

static bool shows_wait_for_fencing(const struct link *l, const char *node)
{
    const struct input_node *n = input_find_node(l->input, node);
    return l->input->has_quorum && n && n->awaits_fencing;
}

static void add_fencing_wait(json_t *waits, const char *node, json_t *began, json_t *ended)
{
    json_array_append_new(waits, json_must(json_pack("{s:s, s:o, s:o}", "node", node, "began",
                                                     began, "ended", ended)));
}

/* Lists each long run of files that show a node as unclean, and then the nodes that are unclean at
 * the end. */
static json_t *list_fencing_waits(const struct sequence *sequence, const struct cluster_state *end)
{
    json_t *waits = json_must(json_array());
    g_autoptr(GHashTable) firsts = g_hash_table_new(NULL, NULL); /* node → first input of its run */
    for (guint k = 0; k < sequence->links->len; k++) {
        const struct link *l = sequence_at(sequence, k), *next = k + 1 < sequence->links->len
                                                                     ? sequence_at(sequence, k + 1)
                                                                     : NULL;
        const struct input *i = l->input;
        for (const struct input_node *n = i->nodes; n < i->nodes + i->node_count; n++) {
            if (!n->awaits_fencing || !i->has_quorum)
                continue;
            const struct input *first = g_hash_table_lookup(firsts, n->id);
            first = first ? first : i;
            g_hash_table_insert(firsts, (void *)n->id, (void *)first);
            if (next && !next->follows_hole && shows_wait_for_fencing(next, n->id))
                continue;
            g_hash_table_remove(firsts, n->id);
            if (i->time - first->time >= LONG_WAIT_S)
                add_fencing_wait(waits, n->name, format_source_time(first->time * 1000),
                                 format_source_time(i->time * 1000));
        }
    }
    for (size_t k = 0; end && end->fencing && k < end->node_count; k++)
        if (end->nodes[k].unclean && end->nodes[k].kind != CIB_NODE_GUEST &&
            !end->nodes[k].internal)
            add_fencing_wait(waits, end->nodes[k].name, json_null(), json_null());
    return waits;
}

/* ---- the whole ---- */

static int compare_failure_times(const void *left, const void *right)
{
    return strcmp(json_text_field(left, "began"), json_text_field(right, "began"));
}

/* Lists the failures and fencings before the first file, after the last, and where files are
 * missing. */
static json_t *list_earlier_failures(const struct inputs *in, const struct sequence *sequence,
                                     const struct replay_result *played)
{
    json_auto_t *found = json_must(json_array());
    int64_t since = 0;
    for (guint k = 0; k < sequence->links->len; k++) {
        const struct link *l = sequence_at(sequence, k);
        const bool is_opening =
            k == 0 || l->follows_hole || (l->input->kind == FOUND_CIB && played->first_hole_ms);
        xmlDoc *doc = is_opening ? inputs_parse(in, l->input) : NULL;
        if (doc) {
            failures_collect(found, xmlDocGetRootElement(doc), since);
            failures_collect_fencings(found, sequence->fencings, since, l->input->time);
        }
        xmlFreeDoc(doc);
        since = l->input->time + 1;
    }
    failures_collect_fencings(found, sequence->fencings, since, UINT32_MAX);
    g_autoptr(GList) list = NULL;
    json_t *sorted = json_must(json_array()), *each;
    for (size_t k = 0; (each = json_array_get(found, k)); k++) {
        const int64_t time = json_integer_value(json_object_get(each, "began"));
        json_set_value(each, "began", time ? format_source_time(time * 1000) : json_null());
        list = g_list_prepend(list, each);
    }
    list = g_list_sort(list, compare_failure_times);
    for (const GList *e = list; e; e = e->next)
        json_array_append(sorted, e->data);
    return sorted;
}

static json_t *list_source_notes(const struct inputs *in, const struct sequence *sequence,
                                 const struct replay_result *played, const struct player *player)
{
    const struct input *last = played->last;
    const json_t *unsettled = player_list_unsettled(player);
    json_t *notes = json_must(json_array());
    if (json_object_size(unsettled) > 0 && sequence->links->len > 1)
        note_unsettled(notes, unsettled);
    if (in->damaged)
        add_source_note(notes, "%s%s damaged.", in->damaged,
                        in->damaged_count > 1 ? " and other files are" : " is");
    if (in->skipped)
        add_source_note(notes, "Not all files were read: %s.", in->skipped);
    if (!in->corosync_conf && player_has_lost_node(player))
        add_source_note(notes, "The timeouts in corosync.conf would date the loss of a node more "
                               "closely: add that file.");
    if (played->minority || !last->has_quorum)
        note_minority(notes, played->minority ? played->minority : last);
    g_autofree char *since = format_local_time(player_now_ms(player) / 1000);
    if (played->minority)
        add_source_note(notes,
                        "All states are those of %s, before quorum was lost; nothing is known "
                        "since. The last file alone shows its writer's view: %s",
                        since, played->minority->name);
    else if (last->kind != FOUND_CIB)
        add_source_note(notes, "The results of the last transition are unknown: add the output of "
                               "`cibadmin --query`.");
    for (size_t k = 0; k < last->node_count; k++) {
        const int64_t lead = clocks_read_lead(sequence->clocks, last->nodes[k].id);
        if (lead != 0)
            add_source_note(notes,
                            "The clock of %s was at least %lld s %s; its times are corrected.",
                            last->nodes[k].name, llabs(lead), lead > 0 ? "ahead" : "behind");
    }
    if (sequence->eras->len > 1)
        add_source_note(notes, "The clock of a DC was set back. Earlier times were moved back too, "
                               "and a downtime across that moment can be longer than shown.");
    return notes;
}

static int compare_input_nodes(const void *left, const void *right)
{
    return g_strcmp0(((const struct input_node *)left)->name,
                     ((const struct input_node *)right)->name);
}

json_t *source_describe(const struct inputs *in, const struct sequence *sequence,
                        const struct replay_result *played, const struct player *player)
{
    const struct input *last = played->last;
    const struct input_node *dc = input_find_node(last, last->dc);
    json_t *writers = json_must(json_array()), *others = json_must(json_array());
    g_autoptr(GArray) nodes = g_array_new(FALSE, FALSE, sizeof(struct input_node));
    g_array_append_vals(nodes, last->nodes, (guint)last->node_count);
    g_array_sort(nodes, compare_input_nodes);
    for (guint k = 0; k < nodes->len; k++) {
        const struct input_node *n = &g_array_index(nodes, struct input_node, k);
        if (has_written_input(in, n->id))
            json_array_append_new(writers, json_string(n->name));
        else if (!g_hash_table_contains(in->owners, n->name) && !has_folder_of_each_node(in, last))
            json_array_append_new(others, json_string(n->name));
    }
    const int64_t began_ms = played->began_ms;
    g_autofree char *command = json_array_size(others) > 0 ? replay_name_collection(began_ms)
                               : played->first_hole_ms
                                   ? replay_name_collection(played->first_hole_ms)
                                   : NULL;
    return json_must(json_pack(
        "{s:o, s:o, s:s?, s:i, s:i, s:o, s:o, s:b, s:s?, s:o, s:o, s:o, s:o, s:s?}", "nodes",
        writers, "missing_nodes", others, "dc", dc ? dc->name : NULL, "inputs",
        (int)in->scheduler_count, "damaged", (int)(in->damaged_count + played->malformed_count),
        "began", format_source_time(began_ms), "ended", format_source_time(player_now_ms(player)),
        "quorate", last->has_quorum && !played->minority, "collect", command, "not_online",
        format_unsettled(player_list_unsettled(player)), "unfenced",
        list_fencing_waits(sequence, player_snapshot(player)->state), "notes",
        list_source_notes(in, sequence, played, player), "failures",
        list_earlier_failures(in, sequence, played), "zone", in->zone));
}
