/* SPDX-License-Identifier: MIT */
#include "fuzz.h"

#include <stdlib.h>

#include "base/json_read.h"
#include "base/json_text.h"
#include "engine/pacemaker/causes.h"
#include "engine/pacemaker/mirror.h"
#include "incident/archive.h"
#include "model/forecast.h"

/* Each line is a note of an earlier leader (its key, a tab, its JSON), or a report of the adapter. A note makes a new leader begin.
 * Whatever they contain, programs get valid JSON. */

struct leader {
    struct model *model;
    struct incidents *tracker;
    struct incident_clock clock;
    uint64_t last_question;
};

static void check_json(const void *text, size_t size)
{
    json_auto_t *json = NULL;
    CHECK(json_text_parse(text, size, NULL, &json) == 0);
}

static void apply_report(struct leader *l, const json_t *report)
{
    const char *kind = json_text_field(report, "report");
    if (strcmp(kind, "state") == 0) {
        causes_prepare_state(l->tracker, report);
        mirror_apply(l->model, report);
        causes_apply_state(l->tracker, report);
    } else if (strcmp(kind, "cause") == 0) {
        causes_apply_cause(l->tracker, report);
    } else if (strcmp(kind, "fenced") == 0) {
        causes_apply_fencing(l->tracker, report);
    } else if (strcmp(kind, "forecast") == 0) {
        forecast_record_report(l->model, "n1", report);
    }
}

static void play_line(struct leader *l, char *line)
{
    const struct change_actor actor = {.node = "n1", .program = "fuzz", .reason = REASON_ENGINE};
    const struct model_command form = {
        .kind = COMMAND_FORM_CLUSTER, .new_id = "c", .name = "lab", .number = 1};
    _cleanup_(model_output_fini) struct model_output out = {0};
    json_auto_t *report = NULL;
    struct incident_question q;
    const char *key = strchr(line, '\t') ? strsep(&line, "\t") : NULL;

    l->clock.now_ms += 7000;
    model_begin(l->model, l->clock.now_ms * 1000000, &actor, &out);
    if (!model_cluster(l->model)) {
        CHECK(model_apply(l->model, &form) == 0);
        model_report_group_states(l->model);
    }
    if (key) {
        incidents_destroy(TAKE_PTR(l->tracker));
        model_record_note(l->model, key,
                          &(struct buffer){.data = (uint8_t *)line, .size = strlen(line)});
    }
    if (!l->tracker) {
        CHECK(incidents_create(l->model, &l->clock, &l->tracker) == 0);
        incidents_resume(l->tracker, 0, 0);
    }
    incidents_set_time(l->tracker, l->clock.now_ms);
    if (!key && json_text_parse(line, strlen(line), NULL, &report) == 0)
        apply_report(l, report);
    incidents_observe(l->tracker, &out.changes);
    while (incidents_next_question(l->tracker, l->last_question + 1, &q))
        l->last_question++;
    incidents_commit(l->tracker);
    CHECK(model_end(l->model) == 0);
    for (size_t i = 0; i < out.stored_count; i++)
        if (out.stored[i].json)
            check_json(out.stored[i].json, strlen(out.stored[i].json));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct leader l = {.model = model_create(), .clock.name = "boot"};
    _cleanup_(buffer_fini) struct buffer open = {0};
    _cleanup_(buffer_fini) struct buffer gaps = {0};
    _cleanup_free_ char *text = strndup((const char *)data, size);

    CHECK(l.model && text);
    for (char *rest = text; rest;)
        play_line(&l, strsep(&rest, "\n"));
    if (archive_encode_open(l.model, false, 1, &l.clock, model_time(l.model), -1, &open) == 0)
        check_json(open.data, open.size);
    CHECK(archive_encode_gaps(l.model, &(struct archive_filter){0}, 0, NULL, &gaps) == 0);
    check_json(gaps.data, gaps.size);
    json_auto_t *stored = NULL;
    CHECK(forecast_read_stored(l.model, &stored) == 0);
    json_auto_t *forecast = forecast_describe(l.model, stored, "n1", NULL);
    CHECK(forecast);
    incidents_destroy(l.tracker);
    model_destroy(l.model);
    return 0;
}
