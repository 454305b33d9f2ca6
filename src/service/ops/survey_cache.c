/* SPDX-License-Identifier: MIT */
#include <string.h>

#include "base/clock.h"
#include "base/json_read.h"
#include "base/rfc3339.h"
#include "service/ops/stray_units.h"

/* This file keeps the conditions that the last survey has found, for the readers of the stored
 * forecast. Readers also begin the next survey, so a cluster that nobody reads does no work. */

#define MAX_AGE_MS 20000
#define MAX_AGE_ON_MACHINE_MS 2000 /* it asks only its own systemd */
#define PATIENCE_USEC 300000       /* a silent node or a hung disk must not hold up the status */

/* The reader that has begun a survey, in its call's arena. */
struct survey_reader {
    struct request *request;
    survey_done *done;
    sd_event_source *timeout;
};

static const json_t *find_same_condition(const json_t *list, const json_t *wanted)
{
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *each = json_array_get(list, i);
        if (strcmp(json_text_field(each, "kind"), json_text_field(wanted, "kind")) == 0 &&
            strcmp(json_text_field(each, "node"), json_text_field(wanted, "node")) == 0 &&
            strcmp(json_text_field(each, "subject"), json_text_field(wanted, "subject")) == 0)
            return each;
    }
    return NULL;
}

/* A condition without a time of its own dates from the survey that has first found it. */
static int date_condition(json_t *condition, const json_t *earlier)
{
    char now[RFC3339_SIZE];
    if (*json_text_field(condition, "time"))
        return 0;
    if (earlier)
        return json_object_set(condition, "time", json_object_get(earlier, "time"));
    rfc3339_format_ms(clock_now_ns(CLOCK_REALTIME), now);
    return json_object_set_new(condition, "time", json_string(now));
}

/* Silence is no repair. A condition without a node depends on the answers of several. */
static bool is_condition_unchecked(const struct survey *s, const json_t *condition)
{
    const char *node = json_text_field(condition, "node");
    if (*node)
        return json_object_get(s->silent, node) != NULL;
    for (size_t i = 0; i < json_array_size(s->conditions); i++) {
        if (strcmp(json_text_field(json_array_get(s->conditions, i), "kind"), "disks-unchecked") ==
            0)
            return true;
    }
    return false;
}

void survey_cache_store(struct survey *s)
{
    struct survey_cache *cache = &s->service->survey_cache;
    json_auto_t *all = json_deep_copy(s->conditions);
    json_t *each;
    size_t i;
    json_array_foreach (all, i, each) {
        survey_note_result(s, date_condition(each, find_same_condition(cache->conditions, each)));
    }
    json_array_foreach (cache->conditions, i, each) {
        if (is_condition_unchecked(s, each) && !find_same_condition(all, each))
            survey_note_result(s, json_array_append(all, each));
    }
    if (!all || s->lacks_memory)
        return;
    json_decref(cache->conditions);
    cache->conditions = TAKE_PTR(all);
}

int survey_cache_add(const struct service *s, json_t *forecast)
{
    json_t *known = json_object_get(forecast, "conditions"), *found = s->survey_cache.conditions;
    json_auto_t *all = found ? json_copy(found) : json_array();
    if (!all || stray_units_append_conditions(all, s) < 0)
        return -1;
    if (json_array_size(all) == 0)
        return 0;
    return known ? json_array_extend(known, all) : json_object_set(forecast, "conditions", all);
}

static bool is_on_pacemaker(const struct service *s)
{
    return model_cluster(pipeline_model(s->pipeline))->is_mirror;
}

bool survey_cache_is_old(const struct service *s)
{
    if (!is_on_pacemaker(s) && !has_offline_unit(pipeline_model(s->pipeline)))
        return false;
    return clock_now_ms(CLOCK_MONOTONIC) >= s->survey_cache.expires_ms;
}

static void answer_survey_reader(struct survey *s)
{
    const struct survey_reader *reader = TAKE_PTR(s->context);
    if (!reader)
        return;
    sd_event_source_disable_unref(reader->timeout);
    const int r = survey_cache_add(s->service, s->forecast);
    reader->done(reader->request, r < 0 ? NULL : s->forecast);
}

static int on_reader_timeout(sd_event_source *, uint64_t, void *data)
{
    answer_survey_reader(data);
    return 0;
}

static void on_cache_surveyed(struct survey *s)
{
    survey_report_strays(s);
    if (s->conditions)
        survey_report_all(s);
    answer_survey_reader(s);
}

void survey_cache_refresh(struct request *r, json_t *forecast, survey_done *done)
{
    struct survey_reader *reader = request_alloc(r, sizeof(*reader));
    struct survey *s =
        reader ? survey_begin(r, SURVEY_TIMEOUT_USEC, on_cache_surveyed, reader) : NULL;
    if (!s) {
        done(r, NULL);
        return;
    }
    *reader = (struct survey_reader){.request = r, .done = done};
    s->request = NULL; /* it goes on without its reader */
    const bool asks_all = is_on_pacemaker(s->service);
    s->service->survey_cache.expires_ms =
        clock_now_ms(CLOCK_MONOTONIC) + (asks_all ? MAX_AGE_MS : MAX_AGE_ON_MACHINE_MS);
    survey_note_result(s, sd_event_add_time_relative(s->service->loop, &reader->timeout,
                                                     CLOCK_MONOTONIC, PATIENCE_USEC, 1000,
                                                     on_reader_timeout, s));
    if (asks_all)
        survey_ask_all(s, forecast);
    else
        s->forecast = json_incref(forecast);
    survey_ask_for_strays(s);
    survey_unref(s);
}
