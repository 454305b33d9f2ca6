/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/cause/finding.h"

#include <inttypes.h>

/* A report comes a moment after its patch. */
#define TOLERANCE_MS 2000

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

bool finding_follows_shutdown(const struct comparison *c, const struct cib_node *n)
{
    const struct outage *o = outages_find(c->past->outages, n->id);
    return o && cause_answer_is(o->answer, CAUSE_STANDBY) && o->began_ms <= c->at_ms &&
           (!o->ended_ms || c->at_ms - o->ended_ms < RETURN_MS);
}

void finding_add_return(struct comparison *c, const struct cib_node *n, const char *what)
{
    json_t *answer = cause_answer_create(CAUSE_REBALANCE, "%s %s", n->name, what);
    json_set_text(answer, "node", n->id);
    /* Only the end of a standby has an author, and somebody has asked for that. */
    json_set_value(answer, "planned", json_boolean(c->author || finding_follows_shutdown(c, n)));
    cause_answer_set_author(answer, c->author);
    scope_add_located(c->after, finding_add(c, answer)->groups);
}
