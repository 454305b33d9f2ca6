/* SPDX-License-Identifier: MIT */
#include "replay/recording.h"

#include <string.h>

#include "base/clock.h"
#include "engine/pacemaker/causes.h"
#include "engine/pacemaker/mirror.h"
#include "journal/journal.h"
#include "model/forecast.h"
#include "model/shown_state.h"
#include "pacemaker-adapter/json_fields.h"

struct recording {
    struct model *model;
    struct incidents *tracker;
    struct change_actor actor; /* of the open transaction, like `out` */
    struct model_output out;
    int64_t now_ms;
    /* the tracker's clock counts from here, as if it were the time since a boot */
    int64_t origin_ms;
    int64_t gap_began_ms;
    char *gap_text; /* NULL unless the next state follows a gap */
    uint64_t last_question;
    GQueue questions;
    GHashTable *rows;    /* key of a row of the archive → its JSON */
    GHashTable *objects; /* the other rows, each as the byte of its type and its key */
    struct journal_batch batch;
};

static void must_succeed(int result)
{
    if (result < 0)
        abort();
}

/* ---- transactions ---- */

static void begin_transaction(struct recording *r, int64_t now_ms, enum change_reason reason)
{
    r->actor = (struct change_actor){.node = "", .program = "", .reason = reason};
    r->now_ms = MAX(r->now_ms, now_ms);
    model_begin(r->model, r->now_ms * NS_PER_MS, &r->actor, &r->out);
    incidents_set_time(r->tracker, r->now_ms - r->origin_ms);
}

/* Nobody reads the changes, so the journal gets only the last ones. They have the time of the
 * end. */
static void keep_output(struct recording *r)
{
    const struct model_output *out = &r->out;
    for (size_t k = 0; k < out->stored_count; k++) {
        const struct stored_object *row = &out->stored[k];
        if (row->type != MODEL_ROW_ARCHIVE)
            g_hash_table_add(r->objects, g_strdup_printf("%c%s", row->type + 1, row->key));
        else if (row->json)
            g_hash_table_insert(r->rows, g_strdup(row->key), g_strdup(row->json));
        else
            g_hash_table_remove(r->rows, row->key);
    }
    if (out->change_count == 0)
        return;
    r->batch.first_revision = change_peek_revision(out->changes.data);
    r->batch.last_revision = r->batch.first_revision + out->change_count - 1;
    buffer_clear(&r->batch.changes);
    must_succeed(buffer_append(&r->batch.changes, out->changes.data, out->changes.size));
}

static void end_transaction(struct recording *r)
{
    struct incident_question q;
    incidents_observe(r->tracker, model_actual_changes(&r->out));
    for (; incidents_next_question(r->tracker, r->last_question + 1, &q); r->last_question++)
        g_queue_push_tail(&r->questions, json_must(causes_encode_question(&q)));
    incidents_commit(r->tracker);
    must_succeed(model_end(r->model));
    keep_output(r);
    model_output_fini(&r->out);
    r->out = (struct model_output){0};
}

static void meet_deadlines(struct recording *r, int64_t until_ms)
{
    while (r->now_ms + 1 < until_ms && incidents_deadline(r->tracker) < until_ms - r->origin_ms) {
        begin_transaction(r, MAX(incidents_deadline(r->tracker) + r->origin_ms, r->now_ms + 1),
                          REASON_ENGINE);
        end_transaction(r);
    }
}

/* ---- reports ---- */

static void record_replayed_state(struct recording *r, const json_t *report)
{
    causes_prepare_state(r->tracker, report);
    if (!model_cluster(r->model)) {
        model_apply(r->model,
                    &(struct model_command){.kind = COMMAND_FORM_CLUSTER,
                                            .new_id = json_text_field(report, "cluster_id"),
                                            .name = json_text_field(report, "cluster"),
                                            .number = FORM_AS_MIRROR});
        incidents_resume(r->tracker, INT64_MAX, 0);
    } else if (r->gap_text) {
        incidents_resume_after_gap(r->tracker, r->gap_began_ms * NS_PER_MS, r->gap_text);
    }
    g_clear_pointer(&r->gap_text, g_free);
    mirror_apply(r->model, report);
    causes_apply_state(r->tracker, report);
}

void recording_take(struct recording *r, int64_t now_ms, const json_t *report)
{
    const char *kind = json_text_field(report, "report");
    const bool is_state = strcmp(kind, "state") == 0;
    if (!r->gap_text)
        meet_deadlines(r, now_ms);
    begin_transaction(r, now_ms, is_state ? mirror_reason(report) : REASON_ENGINE);
    if (is_state)
        record_replayed_state(r, report);
    else if (strcmp(kind, "cause") == 0)
        causes_apply_cause(r->tracker, report);
    else
        causes_apply_fencing(r->tracker, report);
    end_transaction(r);
}

void recording_note_gap(struct recording *r, int64_t began_ms, const char *text)
{
    meet_deadlines(r, began_ms);
    g_free(r->gap_text);
    r->gap_text = g_strdup(text);
    r->gap_began_ms = began_ms;
}

void recording_set_blur(struct recording *r, int64_t earliest_ms, int64_t latest_ms)
{
    r->origin_ms = r->origin_ms ? r->origin_ms : earliest_ms - 1;
    incidents_set_blur(r->tracker, earliest_ms - r->origin_ms, latest_ms - r->origin_ms);
}

json_t *recording_next_question(struct recording *r)
{
    return g_queue_pop_head(&r->questions);
}

void recording_finish(struct recording *r, int64_t now_ms, const char *dc, const json_t *forecast)
{
    const struct object *cluster = &model_cluster(r->model)->o;
    meet_deadlines(r, now_ms);
    begin_transaction(r, now_ms, REASON_ENGINE);
    forecast_record_report(r->model, dc, forecast);
    model_record_event(r->model,
                       &(struct change){.kind = CHANGE_CLUSTER_MEMBERSHIP,
                                        .object_id = cluster->id,
                                        .name = cluster->name,
                                        .detail = "the files end here"},
                       &(struct property_table){0});
    end_transaction(r);
}

/* ---- the result ---- */

GHashTable *recording_rows(const struct recording *r)
{
    return r->rows;
}

static void encode_all_rows(struct recording *r)
{
    _cleanup_(buffer_fini) struct buffer json = {0};
    GHashTableIter i;
    void *key, *value;
    g_hash_table_iter_init(&i, r->rows);
    while (g_hash_table_iter_next(&i, &key, &value))
        must_succeed(journal_batch_put(&r->batch, MODEL_ROW_ARCHIVE, key, value, strlen(value)));
    g_hash_table_iter_init(&i, r->objects);
    while (g_hash_table_iter_next(&i, &key, NULL)) {
        const char *typed = key;
        const enum object_type type = (enum object_type)(*typed - 1);
        buffer_clear(&json);
        must_succeed(model_row_encode(r->model, type, typed + 1, &json));
        if (json.size > 0)
            must_succeed(
                journal_batch_put(&r->batch, type, typed + 1, (const char *)json.data, json.size));
    }
}

char *recording_store(struct recording *r, const char *path)
{
    const struct journal_options options = {.keep_changes = JOURNAL_KEEP_CHANGES};
    struct journal *j = NULL;
    _cleanup_free_ char *error = NULL;
    encode_all_rows(r);
    int result = journal_open(path, &options, &j, &error);
    if (result == 0)
        result = journal_commit(j, &r->batch);
    journal_close(j);
    return result == 0
               ? NULL
               : g_strdup_printf("cannot write %s: %s", path, error ? error : strerror(-result));
}

struct recording *recording_create(void)
{
    const struct incident_clock clock = {.name = "files"};
    struct recording *r = g_new0(struct recording, 1);
    r->model = model_create();
    if (!r->model)
        abort();
    model_report_group_states(r->model);
    must_succeed(incidents_create(r->model, &clock, &r->tracker));
    r->rows = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free);
    r->objects = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    return r;
}

void recording_destroy(struct recording *r)
{
    if (!r)
        return;
    incidents_destroy(r->tracker);
    model_destroy(r->model);
    g_hash_table_destroy(r->rows);
    g_hash_table_destroy(r->objects);
    journal_batch_fini(&r->batch);
    g_free(r->gap_text);
    g_free(r);
}
