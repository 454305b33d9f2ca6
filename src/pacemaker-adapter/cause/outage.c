/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/cause/outage.h"

#include <inttypes.h>
#include <string.h>

#include "pacemaker-adapter/cib/option.h"

/* A quorum device adds its own time to the first two. */
#define QUORUM_LAG_MS 2000 /* Corosync reports the loss of quorum after that of the members */
#define RETURN_MS 10000    /* a node that has returned has corrected its view by then */
#define MIN_WAIT_MS 100    /* a shorter wait is not worth a step */

struct followed_node {
    char *id, *name;
    const struct cluster_timing *timing;
    bool is_down, is_stopping;
    bool is_away;     /* it has not been online since it was down, or first seen */
    bool has_standby; /* the configuration has it in standby */
    struct arrival arrival;
    int64_t unlinked_ms,
        relinked_ms;       /* its last time without a link; the end is INT64_MAX while it lasts */
    struct outage *outage; /* the latest one, or NULL */
    struct fencing_facts fencing;
    int64_t fenced_ms;    /* when a fencing last succeeded, or 0 */
    char *fencing_client; /* NULL unless a fencing is under way */
};

struct outages {
    const struct cluster_timing *timing;
    GHashTable *nodes; /* id → struct followed_node */
};

static void clear_outage(void *outage)
{
    const struct outage *o = outage;
    json_decref(o->answer);
    g_free(o->node);
}

struct outage *outage_ref(struct outage *o)
{
    return g_rc_box_acquire(o);
}

void outage_unref(struct outage *o)
{
    if (o)
        g_rc_box_release_full(o, clear_outage);
}

/* Takes `answer`. */
static struct outage *begin_outage(struct followed_node *f, json_t *answer, int64_t now_ms)
{
    outage_unref(f->outage);
    f->outage = g_rc_box_new0(struct outage);
    *f->outage = (struct outage){.answer = answer, .node = g_strdup(f->name), .began_ms = now_ms};
    json_set_text(answer, "node", f->id);
    cause_answer_set(answer, "key", "node %s at %" PRId64, f->id, now_ms);
    return f->outage;
}

/* ---- why a node is down ---- */

bool fencing_client_is_controller(const char *client)
{
    return strcmp(client, "pacemaker-controld") == 0 || strcmp(client, "crmd") == 0;
}

/* A cause is told while its fencing can still fail, so these name only the decision. */
static json_t *describe_requested_fencing(const char *node, const char *client)
{
    return cause_answer_create(CAUSE_FENCED, "%s asked to fence %s",
                               *client ? client : "another program", node);
}

static json_t *describe_fencing_for_failure(const struct cluster_snapshot *snapshot,
                                            const struct cib_node *n)
{
    const char *operation = "an operation";
    RESOURCES_FOREACH (r, snapshot) {
        if (r->failed_node == n && r->failed_operation && strcmp(r->id, n->failed_resource) == 0)
            operation =
                strcmp(r->failed_operation, "asyncmon") == 0 ? "monitor" : r->failed_operation;
    }
    return cause_answer_create(
        CAUSE_FENCED, "Pacemaker decided to fence %s because %s of %s failed%s", n->name, operation,
        n->failed_resource, strcmp(operation, "stop") == 0 ? "" : " (on-fail=fence)");
}

static bool has_left_corosync(const struct external_state *external, const struct cib_node *n)
{
    return n->kind == CIB_NODE_MEMBER && external->members &&
           !json_object_get(external->members, n->id);
}

/* Up to 2.1.6 "crmd" is a word, later the time since when the controller runs. */
static bool has_controller(const struct cib_node *n)
{
    return cib_has(n->state, "crmd", "online") ||
           cib_number(cib_attribute(n->state, "crmd"), 0) > 0;
}

static bool is_join_recent(const struct followed_node *f, int64_t joined_ms, int64_t now_ms)
{
    return now_ms - joined_ms < RETURN_MS + f->timing->device_ms;
}

/* After a quick reboot a node is back in Corosync before Pacemaker has missed it. */
static bool has_rejoined_corosync(const struct followed_node *f,
                                  const struct external_state *external, int64_t now_ms)
{
    const int64_t joined_ms = json_integer_value(json_object_get(external->members, f->id));
    return joined_ms > f->arrival.returned_ms && is_join_recent(f, joined_ms, now_ms);
}

static bool has_working_link(const struct external_state *external, const struct cib_node *n)
{
    size_t i;
    const json_t *interface;
    json_array_foreach (external->interfaces, i, interface) {
        if (strcmp(json_text_field(interface, "node"), n->id) == 0 &&
            !json_object_get(interface, "disconnected"))
            return true;
    }
    return false;
}

/* A fencing that has had no effect by its timeout, to which the fencer adds a fifth, explains no
 * later loss. */
static bool may_fencing_act(const struct followed_node *f, int64_t since_ms, int64_t now_ms)
{
    return now_ms - since_ms < f->timing->fencing_ms * 6 / 5 + timing_stall_ms(f->timing);
}

static bool is_fenced_on_request(const struct followed_node *f, int64_t now_ms)
{
    return f->fencing_client && !fencing_client_is_controller(f->fencing_client) &&
           may_fencing_act(f, f->fencing.began_ms, now_ms);
}

/* A shutdown stops all managed resources before the node leaves Corosync. */
static bool has_left_resources_behind(const struct cluster_snapshot *snapshot,
                                      const struct cib_node *n)
{
    RESOURCES_FOREACH (r, snapshot) {
        for (size_t i = 0; r->managed && i < r->node_count; i++)
            if (r->nodes[i] == n)
                return true;
    }
    return false;
}

/* An adapter that starts at the end of a shutdown sees only this of it. A fencing would have erased
 * the history. */
static bool has_just_departed(const struct cib_node *n)
{
    return n->is_dismissed && n->pending && cib_first(n->state, "lrm");
}

static json_t *explain_outage(const struct followed_node *f,
                              const struct cluster_snapshot *snapshot, const struct cib_node *n,
                              bool is_after_gap, int64_t now_ms)
{
    const bool has_left = has_left_corosync(&snapshot->external, n) ||
                          has_rejoined_corosync(f, &snapshot->external, now_ms);
    if (n->failed_resource && n->on_fail == ON_FAIL_FENCE)
        return describe_fencing_for_failure(snapshot, n);
    if (is_fenced_on_request(f, now_ms))
        return describe_requested_fencing(n->name, f->fencing_client);
    if (cib_true(cib_node_attribute(n, "terminate"), false))
        return cause_answer_create(
            CAUSE_FENCED, "Pacemaker decided to fence %s because its attribute terminate was set",
            n->name);
    if (n->kind != CIB_NODE_MEMBER && !n->is_dismissed && !is_after_gap)
        return cause_answer_create(CAUSE_NODE_LOST, "the connection to %s was lost", n->name);
    /* A node that has booted before the end of its fencing exits when it hears of that. */
    if (!has_left && !n->unclean && f->fenced_ms && is_join_recent(f, f->fenced_ms, now_ms))
        return cause_answer_create(CAUSE_FENCED, "%s was fenced", n->name);
    if ((n->stopping || f->is_stopping || has_just_departed(n)) && !n->unclean &&
        !(has_left && has_left_resources_behind(snapshot, n)))
        return cause_answer_create(CAUSE_STANDBY, "%s was shut down", n->name);
    /* A Pacemaker that has just started takes all nodes for unclean that it has not seen yet. */
    if (is_after_gap && !(n->unclean && cib_has(n->state, "expected", "member")))
        return cause_answer_create(CAUSE_UNKNOWN, "%s went down while Pacemaker did not answer",
                                   n->name);
    if (n->kind != CIB_NODE_MEMBER)
        return cause_answer_create(CAUSE_UNKNOWN, "the connection to %s was closed", n->name);
    if (has_left)
        return cause_answer_create(CAUSE_NODE_LOST, "%s was lost", n->name);
    if (!n->unclean)
        return cause_answer_create(CAUSE_UNKNOWN, "Pacemaker no longer runs on %s", n->name);
    /* A node that returns can write its old view of the others into the CIB, or replace the whole
     * CIB. */
    if (!cib_attribute(n->state, "in_ccm") ||
        (!has_controller(n) && is_join_recent(f, snapshot->external.joined_ms, now_ms)))
        return cause_answer_create(CAUSE_UNKNOWN, "Pacemaker has lost track of %s", n->name);
    if (!has_controller(n))
        return cause_answer_create(CAUSE_NODE_LOST, "Pacemaker on %s was lost", n->name);
    if (!snapshot->state->has_quorum)
        return cause_answer_create(CAUSE_QUORUM_LOST, "%s lost quorum", n->name);
    return cause_answer_create(CAUSE_FENCED, "Pacemaker decided to fence %s", n->name);
}

/* ---- what happens to the nodes ---- */

static void note_arrival(struct followed_node *f, const struct cluster_snapshot *snapshot,
                         const struct cib_node *n, bool is_down, int64_t now_ms)
{
    const struct cib_subject about = {.now = snapshot->state->now};
    const bool has_standby =
        cib_true(cib_option(n->xml, "instance_attributes", "standby", NULL, &about), false);
    if (f->has_standby && !has_standby) {
        json_decref(f->arrival.author);
        f->arrival.author = json_incref(snapshot->external.author);
        f->arrival.resumed_ms = now_ms;
    }
    if (f->is_away && !is_down)
        f->arrival.returned_ms = now_ms;
    f->is_away = is_down || (f->is_away && !n->online);
    f->has_standby = has_standby;
}

static void note_node_link(struct followed_node *f, bool has_link, int64_t now_ms)
{
    if (!has_link && f->relinked_ms != INT64_MAX)
        f->unlinked_ms = now_ms;
    f->relinked_ms = has_link ? MIN(f->relinked_ms, now_ms) : INT64_MAX;
}

static void note_node_state(struct followed_node *f, const struct cluster_snapshot *snapshot,
                            const struct cib_node *n, bool is_down, bool is_after_gap,
                            int64_t now_ms)
{
    /* The outcome of a fencing on request can arrive before the loss of the node. */
    const bool is_known =
        f->outage && !f->outage->ended_ms && may_fencing_act(f, f->outage->began_ms, now_ms);
    if (is_down && !f->is_down) {
        struct outage *o =
            is_known
                ? f->outage
                : begin_outage(f, explain_outage(f, snapshot, n, is_after_gap, now_ms), now_ms);
        o->has_left_corosync = !is_after_gap && has_left_corosync(&snapshot->external, n);
        o->has_rejoined = has_rejoined_corosync(f, &snapshot->external, now_ms);
        o->had_link = has_working_link(&snapshot->external, n);
        o->unlinked_ms = is_join_recent(f, f->relinked_ms, now_ms) ? f->unlinked_ms : 0;
        if (is_fenced_on_request(f, now_ms))
            o->not_before_ms = o->fencing_ms = f->fencing.began_ms;
    }
    note_arrival(f, snapshot, n, is_down, now_ms);
    if (!is_down && f->is_down)
        f->fencing.position = 0;
    if (!is_down && f->is_down && f->outage)
        f->outage->ended_ms = now_ms;
    /* The attribute "shutdown" can be erased before the node is reported as down. */
    f->is_stopping = !is_down && (n->stopping || (f->is_stopping && (!n->online || n->is_erased)));
    f->is_down = is_down;
}

/* A node without quorum cannot tell whether the others have failed, or it was cut off from them. */
static void note_minority_view(const struct followed_node *f, int64_t now_ms)
{
    struct outage *o = f ? f->outage : NULL;
    if (!o || o->ended_ms || !o->has_left_corosync ||
        now_ms - o->began_ms > QUORUM_LAG_MS + f->timing->device_ms ||
        !cause_answer_is(o->answer, CAUSE_NODE_LOST))
        return;
    json_t *answer = cause_answer_create(CAUSE_QUORUM_LOST, "the cluster lost quorum");
    json_object_update(o->answer, answer);
    json_decref(answer);
    o->is_minority_view = true;
}

void outages_note_state(struct outages *all, const struct cluster_snapshot *snapshot,
                        const json_t *nodes, uint64_t position, bool is_after_gap, int64_t now_ms)
{
    size_t i;
    const json_t *reported;
    json_array_foreach (nodes, i, reported) {
        const struct cib_object *o =
            cluster_snapshot_find(snapshot, json_text_field(reported, "id"));
        const char *state = json_text_field(reported, "state");
        if (!o || !o->node)
            continue;
        struct followed_node *f = g_hash_table_lookup(all->nodes, o->id);
        /* A node that is back before its fencing has ended gets no further than joining. */
        const bool is_down =
            strcmp(state, "Down") == 0 || (strcmp(state, "Joining") == 0 && f && f->is_down);
        if (!f) {
            f = g_new(struct followed_node, 1);
            *f = (struct followed_node){.id = g_strdup(o->id),
                                        .timing = all->timing,
                                        .is_down = is_down,
                                        .is_away = !o->node->online};
            g_hash_table_insert(all->nodes, f->id, f);
        }
        g_free(f->name);
        f->name = g_strdup(o->node->name);
        note_node_state(f, snapshot, o->node, is_down, is_after_gap, now_ms);
    }
    for (i = 0; i < snapshot->state->node_count; i++) {
        const struct cib_node *n = &snapshot->state->nodes[i];
        struct followed_node *f = g_hash_table_lookup(all->nodes, n->id);
        if (f && snapshot->external.interfaces)
            note_node_link(f, has_working_link(&snapshot->external, n), now_ms);
        if (f && n->unclean && (!f->fencing_client || !f->fencing.position))
            f->fencing.position = position;
        if (snapshot->external.cluster && !snapshot->external.is_quorate)
            note_minority_view(f, now_ms);
    }
}

void outages_note_fencings(struct outages *all, const json_t *pending, int64_t now_ms)
{
    GHashTableIter i;
    void *value;
    g_hash_table_iter_init(&i, all->nodes);
    while (g_hash_table_iter_next(&i, NULL, &value)) {
        struct followed_node *f = value;
        const char *client = json_string_value(json_object_get(pending, f->name));
        if (client && !f->fencing_client)
            f->fencing.began_ms = now_ms;
        if (client && f->is_down && f->outage && !f->outage->fencing_ms)
            f->outage->fencing_ms = now_ms;
        g_free(f->fencing_client);
        f->fencing_client = g_strdup(client);
    }
}

static gboolean has_node_name(void *, void *node, void *name)
{
    return strcmp(((const struct followed_node *)node)->name, name) == 0;
}

struct fencing_facts outages_end_fencing(struct outages *all, const char *node, const char *client,
                                         bool has_succeeded, int64_t now_ms)
{
    struct followed_node *f = g_hash_table_find(all->nodes, has_node_name, (char *)node);
    if (!f)
        return (struct fencing_facts){0};
    const struct fencing_facts facts = f->fencing;
    /* A fencing on request is an outage of its own, unless the node is already lost. */
    const bool is_lost =
        f->is_down && f->outage && !cause_answer_is(f->outage->answer, CAUSE_STANDBY);
    if (has_succeeded && !is_lost && !fencing_client_is_controller(client)) {
        struct outage *o = begin_outage(f, describe_requested_fencing(node, client), now_ms);
        o->not_before_ms = o->fencing_ms = facts.began_ms;
    }
    f->fenced_ms = has_succeeded ? now_ms : f->fenced_ms;
    f->fencing.began_ms = 0;
    g_clear_pointer(&f->fencing_client, g_free);
    return facts;
}

/* ---- answers ---- */

struct outage *outages_find(const struct outages *all, const char *id)
{
    const struct followed_node *f = g_hash_table_lookup(all->nodes, id);
    struct outage *o = f ? f->outage : NULL;
    /* A fencing on request may have been reported after the node's return, or have had no
     * effect. */
    const bool is_void =
        o && !o->ended_ms && !f->is_down && !may_fencing_act(f, o->began_ms, adapter_now_ms());
    return is_void ? NULL : o;
}

const char *outages_find_name(const struct outages *all, const char *id)
{
    const struct followed_node *f = g_hash_table_lookup(all->nodes, id);
    return f ? f->name : NULL;
}

struct arrival outages_find_arrival(const struct outages *all, const char *id)
{
    const struct followed_node *f = g_hash_table_lookup(all->nodes, id);
    return f ? f->arrival : (struct arrival){0};
}

json_t *outage_describe(const struct outage *o, int64_t silence_ms, int64_t longest_ms,
                        int64_t shown_ms, int64_t now_ms)
{
    json_t *answer = json_must(json_deep_copy(o->answer));
    const bool is_lost = cause_answer_is(answer, CAUSE_NODE_LOST);
    int64_t died_ms = o->began_ms;
    if (o->is_minority_view) {
        json_set_value(answer, "has_gap", json_true());
        json_set_value(answer, "unnoticed_ms", json_integer(silence_ms));
        return answer;
    }
    if (o->has_rejoined && is_lost)
        json_set_value(answer, "has_rejoined", json_true());
    /* Its return has shortened or prolonged Corosync's wait. knet gives a link up in less than half
     * of the usual one. */
    if (o->has_rejoined && o->unlinked_ms) {
        silence_ms = o->began_ms - o->unlinked_ms;
        longest_ms = silence_ms + longest_ms / 2;
    }
    if (o->not_before_ms || (is_lost && (o->has_left_corosync || o->has_rejoined))) {
        /* A busy node hears late that a fencing has begun, so Corosync's wait counts in full. */
        const int64_t earliest_ms =
            MIN(o->began_ms - silence_ms, MAX(o->began_ms - longest_ms, o->not_before_ms));
        died_ms = MAX(o->began_ms - silence_ms, o->not_before_ms);
        if (earliest_ms < died_ms)
            json_set_value(answer, "unnoticed_ms", json_integer(died_ms - earliest_ms));
    }
    json_set_value(answer, "began_ago_ms", json_integer(now_ms - died_ms));
    if (died_ms < o->began_ms) {
        g_autofree char *text = g_strdup_printf("Corosync noticed the loss of %s", o->node);
        json_set_value(cause_answer_add_step(answer, "notice", text, o->node, now_ms - died_ms,
                                             o->began_ms - died_ms),
                       "estimated", json_true());
    }
    /* If the node was the DC, the others first elect a new one. */
    const int64_t waited_ms = (o->fencing_ms ? o->fencing_ms : shown_ms) - o->began_ms;
    if (waited_ms >= MIN_WAIT_MS) {
        g_autofree char *text =
            g_strdup_printf(o->fencing_ms ? "waited for the fencing of %s to begin"
                                          : "waited for Pacemaker to notice the loss of %s",
                            o->node);
        cause_answer_add_step(answer, "wait", text, o->node, now_ms - o->began_ms, waited_ms);
    }
    return answer;
}

static void free_followed_node(void *node)
{
    struct followed_node *f = node;
    outage_unref(f->outage);
    g_free(f->fencing_client);
    json_decref(f->arrival.author);
    g_free(f->name);
    g_free(f->id);
    g_free(f);
}

struct outages *outages_create(const struct cluster_timing *timing)
{
    struct outages *all = g_new(struct outages, 1);
    all->timing = timing;
    all->nodes = g_hash_table_new_full(g_str_hash, g_str_equal, NULL, free_followed_node);
    return all;
}

void outages_destroy(struct outages *all)
{
    g_hash_table_destroy(all->nodes);
    g_free(all);
}
