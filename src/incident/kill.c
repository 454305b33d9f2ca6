/* SPDX-License-Identifier: MIT */
#include <errno.h>

#include "base/text.h"
#include "incident/internal.h"
#include "model/json_text.h"

/* When the kernel kills a process of pacemaker.service for lack of memory, systemd stops that unit, and Pacemaker shows an ordinary
 * shutdown. So a shutdown that directly follows a kill on its node is unplanned. The lead often changes during it, so the note
 * "kill ID" has [what was killed, or ""] until the node is back. */

#define AFTER_KILL_MS 5000
#define UNTIL_RETURN INT64_MAX

struct node_kill {
    char *what; /* NULL if the process is unknown */
    int64_t until_ms;
    bool has_stopped_node;
};

static bool is_stopping_or_down(const struct node *n)
{
    return n && (n->o.state == NODE_DOWN || is_shutting_down(n));
}

/* A `k` of NULL removes the note. */
static void store_kill_note(struct incidents *t, const char *node_id, const struct node_kill *k)
{
    _cleanup_free_ char *key = text_format("kill %s", node_id);
    json_auto_t *note = k ? json_pack("[s]", k->what ? k->what : "") : NULL;
    if (!key || (k && !note))
        model_fail(t->model);
    else if (k)
        model_record_json_note(t->model, key, note);
    else
        model_record_note(t->model, key, NULL);
}

static void forget_kill(struct incidents *t, const char *node_id)
{
    struct node_kill *k = map_remove(t->kills, node_id);
    free(k->what);
    free(k);
}

/* Returns NULL if out of memory. */
static struct node_kill *remember_kill(struct incidents *t, const struct node *n, const char *what)
{
    struct node_kill *k = map_get(t->kills, n->o.id);
    if (!k && (!(k = calloc(1, sizeof(*k))) || map_put(t->kills, n->o.id, k) < 0)) {
        free(k);
        model_fail(t->model);
        return NULL;
    }
    if (what && !(k->what && k->has_stopped_node))
        tracker_set_string(t, &k->what, what);
    k->until_ms = t->clock.now_ms + AFTER_KILL_MS;
    return k;
}

void incidents_note_kill(struct incidents *t, const char *node, const char *what, bool lacks_memory)
{
    const struct node *n = model_node(t->model, node);
    kills_review(t);
    /* A shutdown kills processes too. But systemd can be faster than a large process takes to exit. */
    if (n && n->o.state != NODE_DOWN && (lacks_memory || !is_shutting_down(n)))
        remember_kill(t, n, what);
}

void kills_review(struct incidents *t)
{
    for (struct map_entry *e = map_first(t->kills); e;) {
        struct node_kill *k = e->value;
        if (t->clock.now_ms >= k->until_ms) {
            if (k->has_stopped_node)
                store_kill_note(t, e->key, NULL);
            forget_kill(t, e->key);
            e = map_first(t->kills);
            continue;
        }
        if (!is_stopping_or_down(model_node(t->model, e->key))) {
            /* A node can look up for a moment at the end of its shutdown. */
            k->until_ms = MIN(k->until_ms, t->clock.now_ms + AFTER_KILL_MS);
        } else if (k->until_ms != UNTIL_RETURN) {
            k->until_ms = UNTIL_RETURN;
            k->has_stopped_node = true;
            store_kill_note(t, e->key, k);
        }
        e = map_next(t->kills, e);
    }
}

int64_t kills_deadline(const struct incidents *t)
{
    int64_t deadline_ms = INT64_MAX;
    for (struct map_entry *e = map_first(t->kills); e; e = map_next(t->kills, e)) {
        const struct node_kill *k = e->value;
        deadline_ms = MIN(deadline_ms, k->has_stopped_node ? k->until_ms : INT64_MAX);
    }
    return deadline_ms;
}

void kills_resume(struct incidents *t)
{
    const struct map *nodes = model_objects(t->model, OBJECT_NODE);
    for (struct map_entry *e = map_first(nodes); e; e = map_next(nodes, e)) {
        const struct node *n = e->value;
        _cleanup_free_ char *key = text_format("kill %s", n->o.id);
        json_auto_t *note = NULL;
        tracker_check(t, key ? model_parse_note(t->model, key, &note) : -ENOMEM);
        struct node_kill *k =
            note ? remember_kill(t, n, json_string_value(json_array_get(note, 0))) : NULL;
        if (k)
            k->has_stopped_node = true;
    }
}

void kills_forget_all(struct incidents *t)
{
    for (struct map_entry *e; t->kills && (e = map_first(t->kills));)
        forget_kill(t, e->key);
    map_destroy(TAKE_PTR(t->kills));
}

bool kills_have_stopped(const struct incidents *t, const struct node *n)
{
    const struct node_kill *k = n ? map_get(t->kills, n->o.id) : NULL;
    return k && k->has_stopped_node;
}

char *kills_correct_cause(struct incidents *t, struct cause_fact *f)
{
    const struct node *n = has_text(f->node_id) ? model_node(t->model, f->node_id) : NULL;
    if (!n || f->cause != CAUSE_STANDBY || f->is_own || !kills_have_stopped(t, n))
        return NULL;
    const struct node_kill *k = map_get(t->kills, n->o.id);
    char *summary =
        text_format("%s; then Pacemaker on %s was stopped, probably by systemd (OOMPolicy)",
                    k->what ? k->what : "a process was killed for lack of memory", n->o.name);
    tracker_check(t, summary ? 0 : -ENOMEM);
    f->summary = summary;
    f->is_planned = false;
    f->by = NULL;
    return summary;
}
