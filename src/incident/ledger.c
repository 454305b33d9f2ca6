/* SPDX-License-Identifier: MIT */
#include "incident/archive.h"
#include "incident/internal.h"

/* Reads and writes the notes that outlast single incidents. */

json_t *ledger_read(struct incidents *t, const char *prefix, const char *name)
{
    _cleanup_free_ char *key = tracker_require(t, text_format("%s%s", prefix, name));
    json_t *note = NULL;
    if (key)
        tracker_check(t, model_parse_note(t->model, key, &note));
    return note;
}

void ledger_write(struct incidents *t, const char *prefix, const char *name, json_t *note)
{
    _cleanup_free_ char *key = tracker_require(t, text_format("%s%s", prefix, name));
    if (key && json_is_null(note))
        model_record_note(t->model, key, NULL);
    else if (key && tracker_require(t, note))
        model_record_json_note(t->model, key, note);
    json_decref(note);
}

bool ledger_append(struct incidents *t, const char *key, json_t *item)
{
    json_auto_t *stored = ledger_read(t, key, ""), *own = item;
    for (size_t k = 0; k < json_array_size(stored); k++)
        if (json_equal(json_array_get(stored, k), own))
            return false;
    json_t *list = json_is_array(stored) ? json_incref(stored) : json_array();
    if (json_array_size(list) >= KEPT_IN_LIST)
        json_array_remove(list, 0);
    tracker_check(t, json_array_append(list, own));
    ledger_write(t, key, "", list);
    return true;
}

int ledger_load(struct incidents *t)
{
    json_auto_t *note = NULL;
    const int r = model_parse_note(t->model, NOTE_COUNTERS, &note);
    for (size_t k = 0; k < TRACKER_COUNTERS; k++) {
        const int64_t number = json_integer_value(json_array_get(note, k));
        t->counters[k] = t->stored_counters[k] = MIN(MAX(number, 0), LATEST_NS);
    }
    return r;
}

void ledger_store(struct incidents *t)
{
    if (memcmp(t->counters, t->stored_counters, sizeof(t->counters)) == 0)
        return;
    memcpy(t->stored_counters, t->counters, sizeof(t->counters));
    json_t *note = json_array();
    for (size_t k = 0; k < TRACKER_COUNTERS; k++)
        tracker_check(t, json_array_append_new(note, json_integer(t->counters[k])));
    ledger_write(t, NOTE_COUNTERS, "", note);
}
