/* SPDX-License-Identifier: MIT */
#include "incident/archive.h"
#include "incident/internal.h"

/* A resource can stay unprobed long after a term has begun, even across several leaders. For such a
 * resource, the blind period before the term lasts until its node reports the probe result. */

/* The key ends with the resource's id. The note holds [the beginning of the blind period, its end,
 * the result of shutdowns_explain_stop() or ""]. */
#define NOTE_UNPROBED "unprobed "

bool unprobed_is_awaited(struct incidents *t, const char *id)
{
    json_auto_t *note = t->term.has_unprobed ? ledger_read(t, NOTE_UNPROBED, id) : NULL;
    return note != NULL;
}

void unprobed_inherit(struct incidents *t)
{
    const struct map *notes = model_notes(t->model);
    for (struct map_entry *e = map_first(notes), *next; e; e = next) {
        next = map_next(notes, e);
        if (strncmp(e->key, NOTE_UNPROBED, strlen(NOTE_UNPROBED)) != 0)
            continue;
        const char *id = e->key + strlen(NOTE_UNPROBED);
        const struct resource *r = model_resource(t->model, id);
        if (r && r->is_unprobed)
            t->term.has_unprobed = true;
        else /* the probe result arrived under an older release */
            ledger_write(t, NOTE_UNPROBED, id, json_null());
    }
}

static void note_unprobed_resources(struct incidents *t)
{
    const int64_t since_ns =
        model_time(t->model) - (t->clock.now_ms - t->term.blind_since_ms) * NS_PER_MS;
    MODEL_FOREACH (struct resource, r, t, OBJECT_RESOURCE) {
        if (!r->is_unprobed || !past_is_followed(r) || unprobed_is_awaited(t, r->o.id))
            continue;
        const char *departed = shutdowns_explain_stop(t, r);
        ledger_write(t, NOTE_UNPROBED, r->o.id,
                     json_pack("[I, I, s]", (json_int_t)since_ns, (json_int_t)t->term.began_ns,
                               departed ? departed : ""));
        t->term.has_unprobed = true;
    }
}

/* Returns when the resource's blind period began. This is later than the note says if the nodes'
 * records have since dated the gap to a power loss. */
static int64_t find_unprobed_since(struct incidents *t, const json_t *note)
{
    json_auto_t *gaps = ledger_read(t, NOTE_GAPS, "");
    int64_t since_ns = json_integer_value(json_array_get(note, 0));
    for (size_t k = 0; k < json_array_size(gaps); k++) {
        const struct archive_gap gap = archive_read_gap(gaps, k);
        if (gap.ended_ns == json_integer_value(json_array_get(note, 1)) &&
            is_same_text(gap.reason, blind_reason_name(BLIND_POWER_LOSS)))
            since_ns = MAX(since_ns, gap.began_ns - tracker_notice_ms(t) * NS_PER_MS);
    }
    return tracker_time_of(t, since_ns);
}

static void add_unprobed_time(struct incidents *t, struct incident *i, const json_t *note)
{
    const int64_t since_ms = find_unprobed_since(t, note);
    spans_add(&i->note.spans, SPAN_DOUBT, since_ms, t->clock.now_ms);
    if (i->id > 0 || i->local.transaction != t->transaction) {
        steps_add_gap(t, i, MAX(since_ms, i->began_ms), t->clock.now_ms);
        return;
    }
    /* An incident that the probe result has just begun is treated as if the first report after the
     * gap had shown it. */
    i->note.gap_ms = MAX(i->note.gap_ms, t->clock.now_ms - since_ms);
    i->local.report = 0;
    tracker_set_string(t, &i->local.departed, json_string_value(json_array_get(note, 2)));
    steps_add_first_gap(t, i);
}

static void take_probe_answer(struct incidents *t, const struct change *c)
{
    const struct resource *r = model_resource(t->model, c->object_id);
    json_auto_t *note = r && r->is_unprobed ? NULL : ledger_read(t, NOTE_UNPROBED, c->object_id);
    if (!note)
        return;
    ledger_write(t, NOTE_UNPROBED, c->object_id, json_null());
    struct incident *i = tracker_latest(t, c->parent_id);
    const bool serves = r && r->o.state == RESOURCE_ONLINE && r->is_promoted == r->is_promotable;
    if (incident_is_open(i) && (!serves || i->local.transaction == t->transaction))
        add_unprobed_time(t, i, note);
}

void unprobed_observe(struct incidents *t, const struct buffer *changes)
{
    struct change c;
    for (size_t at = 0; t->term.has_unprobed && at < changes->size;
         at += change_size(changes->data + at))
        if (change_decode(changes->data + at, changes->size - at, &c) == 0 &&
            change_kind_info(c.kind)->object == OBJECT_RESOURCE)
            take_probe_answer(t, &c);
    if (tracker_is_resuming(t))
        note_unprobed_resources(t);
}
