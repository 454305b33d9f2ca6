/* SPDX-License-Identifier: MIT */
#include "replay/replay.h"

#include "pacemaker-adapter/cib/xml.h"
#include "replay/opening.h"
#include "replay/restart.h"
#include "replay/step.h"

#define LONGEST_SILENCE_MS 66000 /* applies without corosync.conf: clouds have a token of 30 s */
#define LATE_MS 30000            /* a transition begins at once, unless it waits for a fencing */

/* The reasons for a gap. Of several, the last one in this list is told. */
enum gap_reason { NO_GAP, NO_QUORUM, NODE_RESTARTED, ALL_RESTARTED, FILES_MISSING };

struct replay_run {
    const struct inputs *in;
    const struct sequence *sequence;
    struct player *player;
    struct replay_result result;
    guint index, next_fencing; /* of the link that is played, and of the first fencing after it */
    int64_t unprobed_ms;       /* see struct file_step; INT64_MAX if no history has been erased */
    enum gap_reason gap;       /* the record has ended at `gap_began_ms` */
    int64_t gap_began_ms;
    /* the first one, which has stopped the groups; NO_GAP for a shutdown */
    enum gap_reason stop_reason;
};

char *replay_name_collection(int64_t since_ms)
{
    g_autoptr(GDateTime) since = g_date_time_new_from_unix_local(since_ms / 1000 - 1);
    return since ? g_date_time_format(since, "crm_report --from '%Y-%m-%d %H:%M:%S'")
                 : g_strdup("crm_report --from TIME");
}

/* ---- gaps ---- */

static void begin_gap(struct replay_run *r, enum gap_reason reason, int64_t began_ms,
                      bool is_orderly)
{
    if (!r->gap) {
        r->gap_began_ms = began_ms;
        r->stop_reason = is_orderly ? NO_GAP : reason;
    }
    r->gap = MAX(r->gap, reason);
}

/* The report holds the last state of what has no history, but the node may have been restarted in
 * the gap. */
static bool have_members_history(const struct input *i)
{
    for (const struct input_node *n = i->nodes; n < i->nodes + i->node_count; n++)
        if (n->is_member && !n->is_dismissed && !n->has_history)
            return false;
    return input_has_history(i);
}

/* What a minority sees is no fact about the others, unless it has seen them shut down. */
static bool shows_whole_cluster(const struct replay_run *r, const struct input *i)
{
    return i->has_quorum || (!r->gap && sequence_is_left_alone(i));
}

/* Returns whether a member is shutting down; or for false, whether one is not. */
static bool has_such_member(const struct input *i, bool is_stopping)
{
    for (size_t k = 0; k < i->node_count; k++)
        if (i->nodes[k].is_member &&
            (i->nodes[k].is_stopping || i->nodes[k].is_dismissed) == is_stopping)
            return true;
    return false;
}

static enum gap_reason compare_neighbours(const struct replay_run *r, guint index)
{
    const struct input *before = r->result.last, *i = sequence_at(r->sequence, index)->input;
    if (sequence_at(r->sequence, index)->follows_hole)
        return FILES_MISSING;
    const struct neighbours pair = {r->in, r->sequence, index, before, player_snapshot(r->player)};
    if (restart_of_all_nodes(&pair))
        return ALL_RESTARTED;
    if (restart_of_one_node(&pair))
        return NODE_RESTARTED;
    /* A new DC writes a file at once. */
    return i->kind == FOUND_CIB && i->dc != before->dc ? FILES_MISSING : NO_GAP;
}

/* A node in between may have been the DC for one transition, which only its time tells from that of
 * the earlier file. */
static bool begins_late(const struct file_step *s)
{
    const struct result *first = (const void *)s->results.all->data;
    for (guint k = 0; k < s->results.all->len; k++)
        if (first[k].kind == RESULT_FENCING)
            return false;
    for (guint k = 0; k < s->results.all->len; k++)
        if (first[k].kind == RESULT_PENDING || first[k].is_probe)
            return first[k].at_ms > s->since_ms + LATE_MS;
    return false;
}

/* ---- files ---- */

/* Corosync begins its wait anew for each further node that it loses. */
static int count_membership_rounds(const struct input *before, const struct input *i)
{
    int count = 0;
    for (size_t k = 0; before && k < before->node_count; k++)
        count += before->nodes[k].is_member && !input_has_member(i, before->nodes[k].id);
    return MAX(count, 1);
}

/* A member that loses its history may have rebooted unnoticed. That time is blind until the probes
 * are over. */
static void note_erased_histories(struct replay_run *r, const struct file_step *s,
                                  const struct input *i)
{
    bool is_probing = !have_members_history(i);
    for (guint k = 0; k < s->results.all->len; k++)
        is_probing |= g_array_index(s->results.all, struct result, k).is_first;
    r->unprobed_ms = is_probing ? r->unprobed_ms : INT64_MAX;
    for (const struct input_node *n = i->nodes; n < i->nodes + i->node_count; n++) {
        const struct input_node *old = input_find_node(r->result.last, n->id);
        if (old && old->is_member && old->has_history && n->is_member && !n->has_history)
            r->unprobed_ms = MAX(s->since_ms, step_find_earliest_loss(s));
    }
}

/* Plays the fencings of which no file shows an effect: those that have failed, and those in a
 * gap. */
static void play_unseen_fencings(struct replay_run *r, int64_t until_ms, bool is_gap)
{
    for (GArray *all = r->sequence->fencings; r->next_fencing < all->len; r->next_fencing++) {
        const struct recorded_fencing *f =
            &g_array_index(all, struct recorded_fencing, r->next_fencing);
        if (f->ended_ms > until_ms)
            return;
        if (f->ended_ms >= r->result.began_ms && (is_gap || !f->event.has_succeeded))
            player_fence(r->player, f->event.node, &f->event, f->ended_ms, f->ended_ms);
    }
}

static struct file_step prepare_step(const struct replay_run *r, const struct input *i,
                                     const xmlNode *cib)
{
    const int64_t since_ms = player_now_ms(r->player) + 1;
    const struct cluster_timing *timing = objects_timing(player_snapshot(r->player)->objects);
    return (struct file_step){
        .player = r->player,
        .later = cib,
        .since_ms = since_ms,
        .until_ms = i->time * 1000,
        .results = results_find(player_snapshot(r->player), cib, r->sequence, r->index, since_ms),
        .unprobed_ms = r->unprobed_ms,
        .timing = timing,
        .most_silence_ms = (r->in->corosync_conf ? timing->membership_ms : LONGEST_SILENCE_MS) *
                           count_membership_rounds(r->result.last, i)};
}

/* A minority writes a file as soon as it misses the others, unless it was down itself meanwhile. */
static int64_t find_start_of_minority(const struct file_step *s, const struct input *i)
{
    return have_members_history(i) ? MAX(s->since_ms, step_find_earliest_loss(s)) : s->since_ms;
}

/* The results that a minority has are older than the loss of quorum. */
static void play_step(struct replay_run *r, const struct input *i, const xmlNode *cib)
{
    const struct input *before = r->result.last;
    struct file_step s = prepare_step(r, i, cib);
    s.has_one_author = i->epoch == before->epoch + 1;
    s.has_new_dc = i->dc != before->dc;
    note_erased_histories(r, &s, i);
    if (s.results.has_hole || (s.has_new_dc && begins_late(&s)) || !step_play_results(&s) ||
        (shows_whole_cluster(r, i) && !step_play_causes(&s)))
        begin_gap(r, FILES_MISSING, s.since_ms, false);
    else if (!shows_whole_cluster(r, i))
        begin_gap(r, NO_QUORUM, find_start_of_minority(&s, i), false);
    g_array_unref(s.results.all);
}

/* Begins with a file that follows no other. `gap` is NULL for the first one. */
static void play_opening(struct replay_run *r, const struct input *i, const xmlNode *cib,
                         const struct replayed_gap *gap)
{
    int64_t time = i->time;
    const bool may_rewind =
        i->kind != FOUND_CIB && i->has_quorum && (!gap || r->gap == FILES_MISSING);
    xmlDoc *earlier = may_rewind ? opening_rewind(cib, &time) : NULL;
    player_load(r->player, earlier ? xmlDocGetRootElement(earlier) : cib, time * 1000, gap);
    r->result.began_ms = gap ? r->result.began_ms : player_now_ms(r->player);
    r->gap = NO_GAP;
    if (!earlier)
        return;
    struct file_step s = prepare_step(r, i, cib);
    s.has_new_dc = s.is_opening = true;
    player_doubt_beginnings(r->player, true);
    if (!step_play_results(&s) || !step_play_causes(&s))
        begin_gap(r, FILES_MISSING, s.since_ms, false);
    player_doubt_beginnings(r->player, false);
    g_array_unref(s.results.all);
    xmlFreeDoc(earlier);
}

/* The tracker knows of shutdowns, and explains what follows from them. */
static void end_gap(struct replay_run *r, const struct input *i, const xmlNode *cib)
{
    g_autofree char *command = replay_name_collection(r->gap_began_ms);
    g_autofree char *missing = g_strdup_printf(
        "scheduler inputs of this time are missing or damaged; `%s` collects those of all nodes",
        command);
    static const struct replayed_gap causes[] = {
        [NO_QUORUM] = {.cause = CAUSE_QUORUM_LOST, .summary = "the cluster lost quorum"},
        [NODE_RESTARTED] = {.summary = "its node was restarted, and no file shows why"},
        [ALL_RESTARTED] = {.cause = CAUSE_NODE_LOST,
                           .summary = "all nodes stopped, and no file shows a shutdown"},
        [FILES_MISSING] = {.summary = "it began in a time whose files are missing"}};
    const char *const texts[] = {
        [NO_QUORUM] = "the cluster had no quorum",
        [NODE_RESTARTED] = "a node was restarted at some point in this time",
        [ALL_RESTARTED] = "Pacemaker was restarted on all nodes at some point in this time",
        [FILES_MISSING] = missing};
    struct replayed_gap gap = causes[r->gap == FILES_MISSING ? r->gap : r->stop_reason];
    gap.began_ms = r->gap_began_ms;
    gap.text = texts[r->gap];
    gap.keeps_objects = r->gap == FILES_MISSING && have_members_history(i);
    if (r->gap == FILES_MISSING && !r->result.first_hole_ms)
        r->result.first_hole_ms = r->gap_began_ms;
    r->unprobed_ms = INT64_MAX;
    play_opening(r, i, cib, &gap);
    play_unseen_fencings(r, i->time * 1000 - 1, true);
}

/* A CIB without histories shows all as stopped. That is true only if probes follow, and they wait
 * for each member's Pacemaker. */
static bool stays_unprobed(const struct sequence *s, guint index)
{
    return index + 1 < s->links->len && !input_has_history(sequence_at(s, index)->input) &&
           !input_has_history(sequence_at(s, index + 1)->input);
}

static void play_link(struct replay_run *r, guint index, const xmlNode *cib)
{
    const struct input *i = sequence_at(r->sequence, index)->input, *before = r->result.last;
    if (!before) {
        play_opening(r, i, cib, NULL);
        r->result.last = i;
        return;
    }
    const enum gap_reason reason = compare_neighbours(r, index);
    /* A member that was not shutting down would have written a file, so then all have crashed. */
    if (reason == ALL_RESTARTED && !r->gap && !has_such_member(before, false)) {
        const struct file_step shutdown = prepare_step(r, i, cib);
        step_play_departures(&shutdown);
        g_array_unref(shutdown.results.all);
    }
    if (reason)
        begin_gap(r, reason, before->time * 1000, has_such_member(before, true));
    if (!r->gap)
        play_step(r, i, cib);
    r->result.minority = shows_whole_cluster(r, i) ? NULL : i;
    if (r->result.minority || (r->gap && stays_unprobed(r->sequence, index)))
        return;
    if (r->gap)
        end_gap(r, i, cib);
    r->result.last = i;
    player_wait(r->player, i->time * 1000);
    play_unseen_fencings(r, i->time * 1000, false);
}

static bool is_whole_cib(const xmlNode *cib)
{
    return cib_is(cib, "cib") && cib_first(cib, "configuration") && cib_first(cib, "status");
}

struct replay_result replay_sequence(const struct inputs *in, const struct sequence *sequence,
                                     struct player *player, replay_progress *progress)
{
    const guint count = sequence->links->len;
    struct replay_run r = {
        .in = in, .sequence = sequence, .player = player, .unprobed_ms = INT64_MAX};
    for (guint k = 0; k < count; k++) {
        const struct link *l = sequence_at(sequence, k);
        xmlDoc *doc = inputs_parse(in, l->input);
        xmlNode *cib = doc ? xmlDocGetRootElement(doc) : NULL;
        r.index = k;
        progress(k, count);
        if (is_whole_cib(cib)) {
            xmlUnsetProp(cib, (const xmlChar *)"execution-date");
            play_link(&r, k, cib);
        } else {
            r.result.malformed_count++;
            if (r.result.last)
                begin_gap(&r, FILES_MISSING, r.result.last->time * 1000, false);
        }
        xmlFreeDoc(doc);
    }
    if (r.gap && r.result.last)
        player_wait(player, r.gap_began_ms);
    return r.result;
}
