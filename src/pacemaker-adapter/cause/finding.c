/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/cause/finding.h"

#include <inttypes.h>
#include <string.h>

#include "pacemaker-adapter/cib/xml.h"

/* A report comes a moment after its patch. */
#define TOLERANCE_MS 2000
/* an attribute that changes this soon after an operation counts as its effect */
#define ATTRIBUTE_MS 60000

struct finding *finding_add(struct comparison *c, json_t *answer)
{
    struct finding *f = g_new(struct finding, 1);
    *f = (struct finding){.answer = answer, .groups = g_hash_table_new(g_str_hash, g_str_equal)};
    const char *version = timeline_get(c->past->timeline, c->to.position)->version;
    if (c->from.position == c->to.position)
        cause_answer_set(answer, "key", "%s at %" PRId64, version, c->to.time);
    else if (!json_object_get(answer, "key"))
        json_set_text(answer, "key", version);
    g_ptr_array_add(c->findings, f);
    return f;
}

void finding_destroy(void *finding)
{
    struct finding *f = finding;
    json_decref(f->answer);
    g_hash_table_destroy(f->groups);
    outage_unref(f->outage);
    g_free(f);
}

bool finding_add_outage(struct comparison *c, const char *node_id)
{
    struct outage *o = outages_find(c->past->outages, node_id);
    if (!o || o->began_ms > c->at_ms + TOLERANCE_MS || (o->ended_ms && o->ended_ms <= c->at_ms))
        return false;
    struct finding *f = finding_add(c, json_must(json_deep_copy(o->answer)));
    f->outage = outage_ref(o);
    scope_add_hosted(c->before, node_id, f->groups);
    return true;
}

/* The agent of a promotable clone may set its scores only in a notification, or in the next
 * monitor. */
static int64_t estimate_attribute_delay_ms(const struct scope *s)
{
    int64_t longest_ms = 0;
    SCOPE_FOREACH_RESOURCE (r, s) {
        CIB_FOREACH (op, cib_first(r->awaits_promotion ? r->xml : NULL, "operations"), "op") {
            const char *time =
                cib_attribute(op, cib_has(op, "name", "notify") ? "timeout" : "interval");
            longest_ms = MAX(longest_ms, cib_duration_ms(time));
        }
    }
    return ATTRIBUTE_MS + MIN(longest_ms, INT32_MAX);
}

/* An operation belongs to the response however late it begins, unless something else has happened
 * in the pause before it. */
bool finding_is_in_response(const struct comparison *c, struct response r)
{
    const struct timeline *t = c->past->timeline;
    const int64_t delay_ms = estimate_attribute_delay_ms(c->after);
    int64_t until_ms = r.since_ms + delay_ms, interrupted_ms = c->at_ms;
    for (uint64_t n = timeline_first(t); n <= timeline_last(t); n++) {
        const struct timeline_entry *e = timeline_get(t, n);
        bool is_other_event = n == timeline_first(t) || (e->is_input && !e->is_attribute);
        TIMELINE_FOREACH_OPERATION (o, e) {
            is_other_event |= o->kind == TIMELINE_STOP && !o->is_pending;
            if (o->kind != r.kind || e->at_ms - o->duration_ms >= interrupted_ms ||
                (r.node && strcmp(o->node, r.node) != 0) ||
                (r.resources && !g_hash_table_contains(r.resources, o->resource)))
                continue;
            until_ms = MAX(until_ms, e->at_ms + delay_ms);
            interrupted_ms = c->at_ms;
        }
        if (is_other_event && e->at_ms > until_ms)
            interrupted_ms = MIN(interrupted_ms, e->at_ms);
    }
    return r.since_ms && r.since_ms <= c->at_ms + TOLERANCE_MS && c->at_ms <= until_ms;
}

bool finding_is_returning(const struct comparison *c, const struct cib_node *n)
{
    const int64_t returned_ms = outages_find_arrival(c->past->outages, n->id).returned_ms;
    return finding_is_in_response(c, (struct response){returned_ms, TIMELINE_START, n->id});
}

/* Only the end of a standby has an author, and somebody has asked for that. */
static json_t *describe_node_return(const struct comparison *c, const struct cib_node *n,
                                    const char *what, json_t *author)
{
    const struct outage *o = outages_find(c->past->outages, n->id);
    const bool follows_shutdown = o && cause_answer_is(o->answer, CAUSE_STANDBY) &&
                                  o->began_ms <= c->at_ms &&
                                  (!o->ended_ms || finding_is_returning(c, n));
    json_t *answer = cause_answer_create(CAUSE_REBALANCE, "%s %s", n->name, what);
    json_set_text(answer, "node", n->id);
    json_set_value(answer, "planned", json_boolean(author || follows_shutdown));
    cause_answer_set_author(answer, author);
    return answer;
}

json_t *finding_describe_arrival(const struct comparison *c, const struct cib_node *n)
{
    const struct arrival a = outages_find_arrival(c->past->outages, n->id);
    if (a.resumed_ms >= a.returned_ms &&
        finding_is_in_response(c, (struct response){a.resumed_ms, TIMELINE_START, n->id}))
        return describe_node_return(c, n, "was taken out of standby", a.author);
    return finding_is_returning(c, n) ? describe_node_return(c, n, "came back", NULL) : NULL;
}

void finding_add_return(struct comparison *c, const struct cib_node *n, const char *what)
{
    scope_add_located(c->after,
                      finding_add(c, describe_node_return(c, n, what, c->author))->groups);
}
