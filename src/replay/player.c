/* SPDX-License-Identifier: MIT */
#include "replay/player.h"

#include <inttypes.h>
#include <string.h>

#include "pacemaker-adapter/cib/xml.h"
#include "pacemaker-adapter/report/author.h"
#include "pacemaker-adapter/watch/cause_watch.h"
#include "replay/masks.h"
#include "replay/patch.h"
#include "replay/workers.h"

#include <crm/common/xml.h>
#include <crm_config.h>

#define ROUNDING_MS 999
#define RUNS_BEFORE_WORKERS 16
#define MAX_TIMERS 1000 /* between two files; a rule for odd seconds would never end otherwise */

struct player {
    struct player_options options;
    struct cluster_snapshot snapshot;
    struct cause_watch *causes;
    json_t *answer;     /* to the present question, when it has come */
    int64_t silence_ms; /* that of the last change */
    int64_t now_ms, first_ms;
    int64_t due_ms;    /* the state must be reported again then */
    bool is_whole;     /* more than the CIB has changed */
    json_t *gap_cause; /* explains what is found stopped after the last gap, or is NULL */
    int64_t gap_ended_ms;
    bool doubts_beginnings, has_lost_node;
    json_t *departed;  /* has the ids of the nodes that were shut down before the last whole CIB */
    json_t *unsettled; /* id → name of the groups that have not been online yet */
    json_t *unsettled_names; /* see player_list_unsettled() */
    json_t *parameters;      /* see masks_note_parameters() */
    unsigned run_count;      /* how often the scheduler has run */
};

static void on_replayed_cause(void *player, json_t *line)
{
    struct player *p = player;
    PRE(!p->answer);
    p->answer = line;
}

static int64_t on_replayed_silence(void *player, bool)
{
    const struct player *p = player;
    return p->silence_ms;
}

static void set_player_time(struct player *p, int64_t now_ms)
{
    p->now_ms = MAX(p->now_ms, now_ms);
    adapter_set_clock(p->now_ms);
}

/* ---- causes ---- */

static struct transition *on_replayed_schedule(void *player, xmlNode *cib,
                                               struct scheduler_options options)
{
    struct player *p = player;
    if (++p->run_count == RUNS_BEFORE_WORKERS)
        workers_start();
    masks_correct_digests(p->parameters, cib, options.time);
    options.is_sanitized = true;
    /* Validation takes two thirds of a run, and the cluster has done it. Only a CIB of an older
     * major version needs its schema, to be upgraded. */
    const char *schema = cib_attribute(cib, "validate-with");
    if (schema && ((PACEMAKER_VERSION[0] == '2' && g_str_has_prefix(schema, "pacemaker-3.")) ||
                   (PACEMAKER_VERSION[0] == '3' && g_str_has_prefix(schema, "pacemaker-4."))))
        xmlSetProp(cib, BAD_CAST "validate-with", BAD_CAST "none");
    return scheduler_run_blocking_with(cib->doc, options);
}

static json_t *ask_adapter(struct player *p, json_t *question)
{
    const bool is_admitted = scrutiny_admits(p->options.scrutiny, question);
    json_t *answer = scrutiny_recall(p->options.scrutiny, question, is_admitted);
    if (answer)
        return answer;
    json_set_value(question, "cheap", json_boolean(!is_admitted || p->options.lacks_scheduler));
    cause_watch_ask(p->causes, question);
    /* The iteration after the answer lets the adapter trim its cache. */
    while (g_main_context_iteration(NULL, !p->answer) || !p->answer)
        continue;
    answer = TAKE_PTR(p->answer);
    if (p->options.lacks_scheduler && json_object_del(answer, "unexamined") == 0)
        json_set_text(answer, "summary", "its cause needs a scheduler that can read these files");
    scrutiny_note_answer(p->options.scrutiny, question, answer);
    return answer;
}

/* Adds what the files show of times that the adapter's code has not followed. */
static void complete_answer(struct player *p, const json_t *question, json_t *answer)
{
    const char *group = json_text_field(question, "group");
    if (p->gap_cause && p->now_ms == p->gap_ended_ms && *group &&
        cause_answer_is(answer, CAUSE_UNKNOWN) && json_object_update(answer, p->gap_cause) < 0)
        abort();
    if (p->doubts_beginnings || json_object_get(p->unsettled, group))
        json_set_value(answer, "has_gap", json_true());
    if (json_object_get(p->unsettled, group))
        json_set_value(answer, "unnoticed_ms",
                       json_integer(MAX(p->now_ms - p->first_ms, json_integer_value(json_object_get(
                                                                     answer, "unnoticed_ms")))));
    if (cause_answer_is(answer, CAUSE_REBALANCE) &&
        json_object_get(p->departed, json_text_field(answer, "node")))
        json_set_value(answer, "planned", json_true());
    p->has_lost_node |= !*group && cause_answer_is(answer, CAUSE_NODE_LOST);
    json_object_del(p->departed, json_text_field(question, "node"));
}

static void answer_questions(struct player *p)
{
    for (json_t *question; (question = recording_next_question(p->options.recording));) {
        json_auto_t *answer = ask_adapter(p, question);
        complete_answer(p, question, answer);
        recording_take(p->options.recording, p->now_ms, answer);
        json_decref(question);
    }
}

/* ---- states ---- */

/* Up to 2.1.6 "in_ccm" is a boolean, later the time since when it is true. */
static void read_members(struct player *p)
{
    struct external_state *external = &p->snapshot.external;
    json_t *members = json_must(json_object());
    CIB_FOREACH (n, cib_first(p->snapshot.tree, "status"), "node_state") {
        const char *id = cib_attribute(n, "id"), *in_ccm = cib_attribute(n, "in_ccm");
        if (!id || cib_true(cib_attribute(n, "remote_node"), false) ||
            !(cib_true(in_ccm, false) || cib_number(in_ccm, 0) > 0))
            continue;
        json_set_value(members, id, json_true());
        if (!json_object_get(external->members, id))
            external->joined_ms = p->now_ms;
    }
    p->is_whole |= !json_equal(members, external->members);
    json_decref(external->members);
    external->members = members;
}

static void mark_inferred(const json_t *report)
{
    json_t *operation;
    size_t i;
    json_array_foreach (json_object_get(report, "operations"), i, operation)
        json_set_value(operation, "unanswered", json_true());
}

static bool is_fence_device(const struct player *p, const char *group)
{
    const struct cib_object *o = cluster_snapshot_find(&p->snapshot, group);
    const xmlNode *xml = o && o->group ? o->group->xml : NULL;
    return cib_has(cib_is(xml, "primitive") ? xml : cib_first(xml, "primitive"), "class",
                   "stonith");
}

static void note_unsettled_groups(struct player *p, const json_t *report)
{
    const bool is_first = !p->unsettled;
    const json_t *group;
    size_t i;
    p->first_ms = is_first ? p->now_ms : p->first_ms;
    p->unsettled = is_first ? json_must(json_object()) : p->unsettled;
    json_array_foreach (json_object_get(report, "groups"), i, group) {
        const char *id = json_text_field(group, "id");
        if (strcmp(json_text_field(group, "state"), "Online") == 0 ||
            !json_is_true(json_object_get(group, "wanted"))) {
            if (json_object_get(p->unsettled, id))
                json_set_value(p->unsettled_names, json_text_field(p->unsettled, id),
                               json_integer(p->now_ms));
            json_object_del(p->unsettled, id);
        } else if (is_first && !is_fence_device(p, id)) {
            json_set_text(p->unsettled, id, json_text_field(group, "name"));
            json_set_value(p->unsettled_names, json_text_field(group, "name"), json_null());
        }
    }
}

static void report_replayed_state(struct player *p, bool is_inferred)
{
    struct cluster_snapshot *s = &p->snapshot;
    read_members(p);
    if (cluster_snapshot_derive(s) < 0)
        abort();
    s->state->is_update = s->state->is_update && !p->is_whole;
    p->is_whole = false;
    json_auto_t *report =
        report_state(s->objects, s->state, s->tree, &s->external, p->now_ms, &p->due_ms);
    if (s->state->valid_until < INT64_MAX / 1000)
        p->due_ms = MIN(p->due_ms, s->state->valid_until * 1000);
    cause_watch_report(p->causes, &report);
    if (is_inferred)
        mark_inferred(report);
    if (report)
        recording_take(p->options.recording, p->now_ms, report);
    answer_questions(p);
    note_unsettled_groups(p, report);
}

void player_wait(struct player *p, int64_t until_ms)
{
    for (unsigned k = 0; p->snapshot.tree && p->due_ms < until_ms && k < MAX_TIMERS; k++) {
        const struct cluster_state *s = p->snapshot.state;
        if (s && s->valid_until <= p->due_ms / 1000) /* a rule may change a parameter */
            masks_note_parameters(p->parameters, p->snapshot.tree, s->now);
        set_player_time(p, MAX(p->due_ms, p->now_ms + 1));
        p->is_whole = true;
        report_replayed_state(p, false);
    }
    set_player_time(p, until_ms);
}

/* A fencing would have erased the history. */
static void note_departed_nodes(struct player *p)
{
    const struct cluster_state *s = p->snapshot.state;
    json_object_clear(p->departed);
    for (const struct cib_node *n = s->nodes; n < s->nodes + s->node_count; n++)
        if (!n->online && !n->unclean && n->is_dismissed && cib_first(n->state, "lrm"))
            json_set_value(p->departed, n->id, json_true());
}

void player_load(struct player *p, const xmlNode *cib, int64_t at_ms,
                 const struct replayed_gap *gap)
{
    struct cluster_snapshot *s = &p->snapshot;
    json_decref(TAKE_PTR(p->gap_cause));
    set_player_time(p, MAX(at_ms, p->now_ms + 1));
    if (gap)
        recording_note_gap(p->options.recording, MIN(gap->began_ms, p->now_ms - 1), gap->text);
    if (gap && gap->summary) {
        p->gap_cause = cause_answer_create(gap->cause, "%s", gap->summary);
        cause_answer_set(p->gap_cause, "key", "gap until %" PRId64, p->now_ms);
        p->gap_ended_ms = p->now_ms;
    }
    recording_set_blur(p->options.recording, p->now_ms, p->now_ms + ROUNDING_MS);
    p->silence_ms = 0;
    cluster_snapshot_forget(s);
    (gap && gap->keeps_objects ? objects_repeat : objects_forget)(s->objects);
    json_object_clear(s->external.fenced);
    s->tree = copy_xml((xmlNode *)cib); /* Pacemaker patches only trees of its own */
    /* A node that has come back in the gap has been probed in it too. */
    CIB_FOREACH (n, cib_first(s->tree, "status"), "node_state") {
        if (cib_attribute(n, "id"))
            json_set_value(s->external.heard, cib_attribute(n, "id"), json_true());
    }
    cause_watch_reread(p->causes);
    report_replayed_state(p, false);
    note_departed_nodes(p);
}

bool player_apply(struct player *p, const struct replayed_change *c)
{
    struct cluster_snapshot *s = &p->snapshot;
    player_wait(p, c->at_ms);
    patch_add_version(c->patch, s->tree, c->head);
    if (c->head) {
        json_decref(s->external.author);
        s->external.author = author_of_cib(c->has_author ? c->head : NULL);
    }
    if (patch_changes(c->patch, "/cib/configuration/resources"))
        masks_note_parameters(p->parameters, s->tree, adapter_wall_seconds());
    cause_watch_patch(p->causes, c->patch);
    p->is_whole |= cluster_snapshot_note_heard(s, c->patch);
    const bool fits = cluster_snapshot_patch(s, c->patch) == 0;
    xmlFreeDoc(c->patch->doc);
    if (!fits || c->is_silent)
        return fits;
    recording_set_blur(p->options.recording, c->earliest_ms, MAX(c->latest_ms, p->now_ms));
    p->silence_ms = c->silence_ms;
    report_replayed_state(p, c->is_inferred);
    return true;
}

void player_expect_fencing(struct player *p, const struct fencing_event *e)
{
    cause_watch_fencing(p->causes, e);
}

void player_fence(struct player *p, const char *node, const struct fencing_event *e,
                  int64_t began_ms, int64_t ended_ms)
{
    const bool has_succeeded = !e || e->has_succeeded;
    g_autofree char *id = g_strdup_printf("%s at %" PRId64 ": %d", node, ended_ms, has_succeeded);
    g_autofree char *reason = e ? g_strdup_printf("requested by %s on %s", e->client, e->origin)
                                : g_strdup("the scheduler inputs do not show when");
    json_auto_t *report = json_must(
        json_pack("{s:s, s:s, s:s, s:b, s:b, s:s, s:s, s:s, s:I, s:I}", "report", "fenced", "id",
                  id, "node", node, "succeeded", has_succeeded, "estimated", !e, "reason", reason,
                  "executor", e ? e->executor : "", "error", e && *e->error ? e->error : reason,
                  "duration_ms", (json_int_t)(ended_ms - began_ms), "ago_ms",
                  (json_int_t)(p->now_ms - MAX(began_ms, ended_ms))));
    if (has_succeeded && ended_ms > p->now_ms - ROUNDING_MS)
        json_set_text(p->snapshot.external.fenced, node, "fenced");
    p->is_whole = true;
    recording_take(p->options.recording, p->now_ms, report);
    answer_questions(p);
}

const struct cluster_snapshot *player_snapshot(const struct player *p)
{
    return &p->snapshot;
}

void player_doubt_beginnings(struct player *p, bool is_on)
{
    p->doubts_beginnings = is_on;
}

const json_t *player_list_unsettled(const struct player *p)
{
    return p->unsettled_names;
}

bool player_has_lost_node(const struct player *p)
{
    return p->has_lost_node;
}

int64_t player_now_ms(const struct player *p)
{
    return p->now_ms;
}

struct player *player_create(const struct player_options *options)
{
    struct player *p = g_new0(struct player, 1);
    p->options = *options;
    p->unsettled_names = json_must(json_object());
    p->parameters = json_must(json_object());
    p->departed = json_must(json_object());
    p->snapshot.objects = objects_create();
    p->snapshot.external = (struct external_state){.cluster = g_strdup(options->cluster),
                                                   .is_quorate = options->has_quorum,
                                                   .timing = options->timing,
                                                   .is_replayed = true,
                                                   .heard = json_must(json_object()),
                                                   .fenced = json_must(json_object())};
    p->causes = cause_watch_create(
        &p->snapshot, &(struct cause_surroundings){on_replayed_cause, on_replayed_silence, p,
                                                   on_replayed_schedule});
    return p;
}

void player_destroy(struct player *p)
{
    if (!p)
        return;
    struct external_state *external = &p->snapshot.external;
    cause_watch_destroy(p->causes);
    cluster_snapshot_forget(&p->snapshot);
    objects_destroy(p->snapshot.objects);
    json_decref(external->members);
    json_decref(external->heard);
    json_decref(external->fenced);
    g_free(external->cluster);
    json_decref(p->gap_cause);
    json_decref(p->parameters);
    json_decref(p->departed);
    json_decref(p->unsettled);
    json_decref(p->unsettled_names);
    g_free(p);
}
