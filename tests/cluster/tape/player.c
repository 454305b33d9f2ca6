/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <string.h>

#include "agent/scratch.h"
#include "base/clock.h"
#include "base/json_read.h"
#include "engine/pacemaker/internal.h"
#include "service/batch.h"
#include "service/load.h"
#include "support/frozen_clock.h"
#include "support/wrap.h"

/* player JOURNAL TYPES < LINES
 *
 * Gives the real engine what one run of the service has taped, at the same times, and adds the result to the journal. The lines
 * come as one array. Prints the questions to which the tape has no answer. */

#define LONGEST_TICK_US 2000000

static json_t *lines;
static json_t *taped_questions, *open_questions;
static struct engine *engine;
static struct engine_options options;
static struct adapter_events adapter;
static void (*engine_paused)(void *context, int64_t ms);
static struct batch batch;

static int64_t taped_number(const json_t *o, const char *name)
{
    return json_integer_value(json_object_get(o, name));
}

static const char *text_of_start(const char *name)
{
    return json_text_field(json_object_get(json_array_get(lines, 0), "value"), name);
}

static void need_success(int result, const char *what)
{
    if (result >= 0)
        return;
    fprintf(stderr, "player: cannot %s: %s\n", what, strerror(-result));
    exit(EXIT_FAILURE);
}

/* ---- what the tape replaces ---- */

WRAP(int, adapter_create, sd_event *, const char *, const struct adapter_events *events,
     struct adapter_process **ret)
{
    adapter = *events;
    *ret = (struct adapter_process *)&adapter;
    return 0;
}

WRAP(void, adapter_destroy, struct adapter_process *)
{
}

WRAP(int, adapter_send, struct adapter_process *, const struct buffer *line)
{
    json_auto_t *command = json_loadb((const char *)line->data, line->size, 0, NULL);
    if (json_object_get(command, "question"))
        json_array_append(open_questions, command);
    return 0;
}

WRAP(int, own_record_create, const struct engine_options *,
     void (*paused)(void *context, int64_t ms), void *, struct own_record **ret)
{
    engine_paused = paused;
    *ret = NULL;
    return 0;
}

/* The processes are long gone. What the watch has found is on the leader's tape. */
WRAP(bool, local_watch_handle, struct local_watch *, const json_t *)
{
    return true;
}

WRAP(const char *, scratch_boot_name, const char *, char[SCRATCH_BOOT_NAME_SIZE])
{
    return text_of_start("clock");
}

/* ---- the host ---- */

static void on_played_store(void *, struct model_output *out, struct engine_action *actions)
{
    engine_actions_free(actions); /* they only tell the adapter */
    need_success(batch_add(&batch, out, NULL), "keep a transaction");
    model_output_fini(out);
}

static void on_played_failure(void *)
{
    abort();
}

static void on_played_execute(void *, uint64_t number, const struct model_command *in)
{
    engine->methods->request(engine, number, in);
}

static uint64_t on_played_adopt(void *, const char *request_id)
{
    for (size_t k = json_array_size(lines); k-- > 0;) {
        const int64_t number =
            taped_number(json_object_get(json_array_get(lines, k), "value"), request_id);
        if (number)
            return (uint64_t)number;
    }
    return 0;
}

static void on_played_ready(void *)
{
}

static void on_played_explain(void *, const char *)
{
}

static void on_played_answer(void *, uint64_t, uint32_t, const char *)
{
}

static void on_played_quorum(void *, bool)
{
}

/* ---- the lines ---- */

static bool asks_the_same(const json_t *a, const json_t *b)
{
    static const char *const members[] = {"group", "node", "state", "setback", "failure"};
    for (size_t k = 0; k < ARRAY_SIZE(members); k++) {
        const json_t *x = json_object_get(a, members[k]), *y = json_object_get(b, members[k]);
        if (x != y && !json_equal(x, y))
            return false;
    }
    return true;
}

/* Today's engine may number its questions differently. Returns whether it has asked this one. */
static bool renumber_answer(json_t *answer)
{
    const json_t *each, *taped = NULL;
    size_t k;
    json_array_foreach (taped_questions, k, each) {
        if (taped_number(each, "question") == taped_number(answer, "question"))
            taped = each;
    }
    json_array_foreach (open_questions, k, each) {
        if (!asks_the_same(each, taped))
            continue;
        json_object_set(answer, "question", json_object_get(each, "question"));
        json_array_remove(open_questions, k);
        return true;
    }
    return false;
}

static void print_untaped_questions(void)
{
    const json_t *open, *taped;
    size_t k, n;
    json_array_foreach (open_questions, k, open) {
        bool is_taped = false;
        json_array_foreach (taped_questions, n, taped)
            is_taped |= asks_the_same(open, taped);
        if (!is_taped && json_dumpf(open, stdout, 0) == 0)
            putchar('\n');
    }
    json_array_clear(open_questions);
}

static void play_taped_request(const json_t *request)
{
    _cleanup_(buffer_fini) struct buffer bytes = {0};
    struct model_command in;
    for (const char *hex = json_text_field(request, "bytes"); hex[0] && hex[1]; hex += 2)
        buffer_append(&bytes,
                      &(uint8_t){(uint8_t)strtoul((char[]){hex[0], hex[1], '\0'}, NULL, 16)}, 1);
    need_success(model_command_decode(bytes.data, bytes.size, &in), "decode a request");
    in.request_id = json_string_value(json_object_get(request, "id"));
    engine->methods->request(engine, (uint64_t)taped_number(request, "number"), &in);
}

static void decode_taped_wait(const json_t *taped, struct corosync_wait *w)
{
    int64_t *const times[] = {&w->since_ns, &w->until_ns, &w->ended_ns, &w->since_ms,
                              &w->length_ms};
    size_t k = 0;
    for (; k < ARRAY_SIZE(times); k++)
        *times[k] = json_integer_value(json_array_get(taped, k));
    const char *node = json_string_value(json_array_get(taped, k++));
    snprintf(w->node, sizeof(w->node), "%s", node ? node : "");
    w->is_overdue = json_is_true(json_array_get(taped, k++));
    w->has_new_members = json_is_true(json_array_get(taped, k));
}

static void advance_to_line(const json_t *line)
{
    const uint64_t at_us = (uint64_t)taped_number(line, "boot_us"), now_us = frozen_clock_us();
    if (at_us - now_us <= LONGEST_TICK_US)
        clock_run_ms((at_us - now_us) / 1000);
    clock_skip_to_us(at_us);
    clock_freeze_system(taped_number(line, "real_us") * NS_PER_US, (int64_t)at_us * NS_PER_US);
    options.recorded_until_ns = taped_number(line, "recorded_until_ns");
    decode_taped_wait(json_object_get(line, "wait"), &options.corosync_wait);
}

static void play_taped_line(const char *kind, json_t *value)
{
    if (strcmp(kind, "start") == 0) {
        need_success(engine->methods->start(engine, &options), "start the engine");
    } else if (strcmp(kind, "lead") == 0) {
        engine->methods->lead(engine, true);
    } else if (strcmp(kind, "request") == 0) {
        play_taped_request(value);
    } else if (strcmp(kind, "asked") == 0) {
        json_array_append(taped_questions, value);
    } else if (strcmp(kind, "report") == 0) {
        if (!json_object_get(value, "question") || renumber_answer(value))
            adapter.line(adapter.context, value);
    } else if (strcmp(kind, "adapter-ended") == 0) {
        print_untaped_questions();
        adapter.ended(adapter.context);
    } else if (strcmp(kind, "lags") == 0) {
        adapter.lags(adapter.context, json_is_true(value));
    } else if (strcmp(kind, "paused") == 0) {
        engine_paused(engine, json_integer_value(value));
    } else if (strcmp(kind, "waited") == 0 && engine->methods->waited) {
        engine->methods->waited(engine);
    } else if (strcmp(kind, "stored") == 0) {
        clock_run_ms(0);
    }
}

int main(int argc, char *argv[])
{
    struct journal *journal;
    _cleanup_free_ char *error = NULL;
    const json_t *line;
    size_t k;
    PRE(argc == 3);
    lines = json_loadf(stdin, 0, NULL);
    taped_questions = json_array();
    open_questions = json_array();
    PRE(json_array_size(lines) > 0);
    options = (struct engine_options){.host = {.store = on_played_store,
                                               .fail = on_played_failure,
                                               .ready = on_played_ready,
                                               .explain = on_played_explain,
                                               .answer = on_played_answer,
                                               .execute = on_played_execute,
                                               .adopt = on_played_adopt,
                                               .quorum = on_played_quorum},
                                      .cluster_name = "",
                                      .node_name = text_of_start("node"),
                                      .node_id = text_of_start("node_id"),
                                      .state_dir = ".",
                                      .types_path = argv[2],
                                      .keeps_record = true,
                                      .follows = true};
    need_success(journal_open(argv[1],
                              &(struct journal_options){.keep_changes = JOURNAL_KEEP_CHANGES},
                              &journal, &error),
                 "open the journal");
    need_success(load_model(journal, &options.model, &error), "load the model");
    need_success(sd_event_new(&options.loop), "make a loop");
    need_success(engine_pacemaker_create(&engine), "make the engine");
    json_array_foreach (lines, k, line) {
        advance_to_line(line);
        play_taped_line(json_text_field(line, "kind"), json_object_get(line, "value"));
    }
    print_untaped_questions();
    need_success(batch_encode(&batch, options.model), "encode the objects");
    need_success(journal_commit(journal, &batch.rows), "write the journal");
    engine->methods->free(engine);
    journal_close(journal);
    return EXIT_SUCCESS;
}
