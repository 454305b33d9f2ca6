/* SPDX-License-Identifier: MIT */
/* Runs the Pacemaker engine on a real model, under a frozen clock, and acts as its service and its adapter.
 * tests/support/play sends the steps, which scenarios/README.md lists. */
#include <ctype.h>
#include <stdarg.h>
#include <systemd/sd-id128.h>

#include "base/clock.h"
#include "base/json_read.h"
#include "base/json_text.h"
#include "base/text.h"
#include "engine/pacemaker/adapter.h"
#include "engine/pacemaker/causes.h"
#include "engine/pacemaker/mirror.h"
#include "engine/pacemaker/own_record.h"
#include "engine/transaction.h"
#include "incident/incident.h"
#include "model/forecast.h"
#include "support/frozen_clock.h"
#include "support/test.h"
#include "support/wrap.h"
#include "unit/incident/history.h"

#define STEP_SIZE 1024

static struct stage {
    struct engine *engine;
    struct engine_options options;
    struct adapter_events adapter;
    void (*paused)(void *context, int64_t ms);
    json_t *state; /* the whole report */
    int64_t operation_count;
    uint64_t last_request;
    uint8_t machine;
    bool is_old_release;
} the;

static void _printf_(1, 2) report(const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    vprintf(format, arguments);
    va_end(arguments);
    putchar('\n');
}

/* ---- the machine, the adapter and the service ---- */

WRAP(int, sd_id128_get_boot, sd_id128_t *ret)
{
    *ret = (sd_id128_t){.bytes = {the.machine}};
    return 0;
}

WRAP(int, adapter_create, sd_event *, const char *, const struct adapter_events *events,
     struct adapter_process **ret)
{
    the.adapter = *events;
    *ret = (struct adapter_process *)&the;
    return 0;
}

WRAP(void, adapter_destroy, struct adapter_process *)
{
}

WRAP(int, adapter_send, struct adapter_process *, const struct buffer *line)
{
    if (!memmem(line->data, line->size, "take-over", strlen("take-over")))
        printf("> %.*s", (int)line->size, (const char *)line->data);
    return 0;
}

WRAP(int, own_record_create, const struct engine_options *,
     void (*paused)(void *context, int64_t ms), void *, struct own_record **)
{
    the.paused = paused;
    return 0;
}

static uint64_t on_adopt(void *, const char *)
{
    return ++the.last_request;
}

static void on_store(void *, struct model_output *out, struct engine_action *actions)
{
    struct change c;
    engine_actions_free(actions);
    for (size_t at = 0; at < out->changes.size; at += change_size(out->changes.data + at)) {
        assert_int_equal(change_decode(out->changes.data + at, out->changes.size - at, &c), 0);
        history_report_event(&c, report);
    }
    for (size_t i = 0; i < out->stored_count; i++)
        history_take_row(&out->stored[i]);
    model_output_fini(out);
}

static void on_fail(void *)
{
    fail_msg("the transaction has failed");
}

static void on_ready(void *)
{
}

static void on_quorum(void *, bool)
{
}

static void on_answer(void *, uint64_t request, uint32_t code, const char *reason)
{
    report("request %u: code %u%s%s", (unsigned)request, code, reason && *reason ? ", " : "",
           reason ? reason : "");
}

static void on_previewed(struct engine_preview *p, uint32_t code, const char *reason)
{
    if (code)
        report("preview: code %u%s%s", code, reason && *reason ? ", " : "", reason ? reason : "");
    else
        report("preview: code 0, effects: %zu", p->effects.count);
    effects_fini(&p->effects);
}

/* ---- the state of the cluster ---- */

/* Returns the object with these members, in which ' stands for ". */
static json_t *parse_members(const char *members)
{
    _cleanup_free_ char *text = text_format("{%s}", members);
    json_t *json = NULL;
    for (char *at = text; (at = strchr(at, '\''));)
        *at = '"';
    assert_int_equal(json_text_parse(text, strlen(text), NULL, &json), 0);
    return json;
}

static json_t *list_of(const char *name)
{
    return json_object_get(the.state, isdigit(*name)   ? "nodes"
                                      : isupper(*name) ? "groups"
                                                       : "resources");
}

static size_t index_of(const char *name)
{
    size_t i = 0;
    while (i < json_array_size(list_of(name)) &&
           strcmp(json_text_field(json_array_get(list_of(name), i), "id"), name) != 0)
        i++;
    return i;
}

static json_t *object_of(const char *name)
{
    const size_t i = index_of(name);
    if (i == json_array_size(list_of(name)))
        json_array_append_new(list_of(name),
                              json_pack("{s:s, s:s, s:b, s:s}", "id", name, "name", name, "wanted",
                                        true, "agent", "ocf:heartbeat:Dummy"));
    return json_array_get(list_of(name), i);
}

/* Takes words like a=Online@2. A new resource belongs to the group before it. */
static void change_states(char *words)
{
    const char *group = "";
    for (char *node; (node = strsep(&words, " ")) && *node;) {
        char *state = strsep(&node, "@");
        const char *name = strsep(&state, "=");
        json_t *o = object_of(name);
        assert_non_null(state);
        json_object_set_new(o, "state", json_string(state));
        if (node)
            json_object_set_new(o, isupper(*name) ? "owner" : "node", json_string(node));
        if (isupper(*name))
            group = name;
        else if (!json_object_get(o, "group"))
            json_object_set_new(o, "group", json_string(group));
        if (strcmp(state, "gone") == 0)
            json_array_remove(list_of(name), index_of(name));
    }
}

/* Takes words like start:a@2+300, which add the operations to the next report. `-MS` says how long ago one has ended, in an earlier
 * report. */
static void add_operations(char *words)
{
    if (!json_object_get(the.state, "operations"))
        json_object_set_new(the.state, "operations", json_array());
    for (char *word; (word = strsep(&words, " ")) && *word;) {
        const char *duration = strchr(word, '+'), *ago = strchr(word, '-');
        const char *kind = strsep(&word, ":"), *resource = strsep(&word, "@");
        assert_non_null(word);
        const bool is_unanswered = strcmp(kind, "unanswered") == 0;
        const bool is_timeout = strcmp(kind, "timeout") == 0;
        const bool is_migration = strcmp(kind, "migrate") == 0;
        json_array_append_new(json_object_get(the.state, "operations"),
                              json_pack("{s:I, s:s, s:b, s:b, s:b, s:s, s:s%, s:i, s:i, s:b}", "id",
                                        ++the.operation_count, "kind",
                                        is_unanswered || is_timeout ? "fail"
                                        : is_migration              ? "start"
                                                                    : kind,
                                        "unanswered", is_unanswered, "timed_out", is_timeout,
                                        "migration", is_migration, "resource", resource, "node",
                                        word, strcspn(word, "+-"), "duration_ms",
                                        duration ? atoi(duration) : 0, "ago_ms",
                                        ago ? -atoi(ago) : 0, "repeated", ago != NULL));
    }
}

static void report_state(void)
{
    const struct change_actor actor = engine_actor(&the.options, REASON_ENGINE);
    struct model_output out = {0};
    if (the.is_old_release) {
        engine_begin(&the.options, &actor, &out);
        mirror_apply(the.options.model, the.state);
        engine_end(&the.options, &out, NULL);
    } else {
        the.adapter.line(the.adapter.context, the.state);
    }
    json_object_del(the.state, "operations");
}

/* Starts the engine of another machine, whose clock for durations cannot be compared with the last one. */
static void start_leader(int64_t recorded_until_ns)
{
    if (the.engine)
        the.engine->methods->free(the.engine);
    the.machine++;
    clock_freeze_system(clock_now_ns(CLOCK_REALTIME), (1000 - 100 * the.machine) * NS_PER_S);
    the.is_old_release = false;
    the.options.recorded_until_ns = recorded_until_ns;
    assert_int_equal(engine_pacemaker_create(&the.engine), 0);
    assert_int_equal(the.engine->methods->start(the.engine, &the.options), 0);
    report_state();
}

static void set_note(const char *key, const char *json)
{
    const struct change_actor actor = engine_actor(&the.options, REASON_ENGINE);
    struct model_output out = {0};
    engine_begin(&the.options, &actor, &out);
    model_record_note(the.options.model, key,
                      &(struct buffer){.data = (uint8_t *)json, .size = strlen(json)});
    engine_end(&the.options, &out, NULL);
}

/* ---- steps ---- */

static void play_request(bool is_preview, char *rest)
{
    static const struct {
        const char *word;
        enum command_kind kind;
        enum object_type type;
    } requests[] = {{"move", COMMAND_MOVE_GROUP, OBJECT_GROUP},
                    {"offline", COMMAND_OFFLINE_GROUP, OBJECT_GROUP},
                    {"restart", COMMAND_RESTART_RESOURCE, OBJECT_RESOURCE},
                    {"drain", COMMAND_PAUSE_NODE, OBJECT_NODE},
                    {"resume", COMMAND_RESUME_NODE, OBJECT_NODE},
                    {"await-forecast", COMMAND_AWAIT_FORECAST, OBJECT_CLUSTER}};
    static struct engine_preview preview = {.done = on_previewed};
    const char *word = strsep(&rest, " "), *object = strsep(&rest, " ");
    size_t i = 0;
    while (strcmp(requests[i].word, word) != 0)
        assert_true(++i < ARRAY_SIZE(requests));
    const struct model_command in = {
        .kind = requests[i].kind,
        .object_type = requests[i].type,
        .object_id = object,
        .number = requests[i].kind == COMMAND_PAUSE_NODE ? NODE_DRAIN_ALL : 0,
        .detail = rest,
        .actor = {.node = "node1", .program = "test", .reason = REASON_REQUEST}};
    const uint32_t code = is_preview
                              ? the.engine->methods->preview(the.engine, &in, 1, &preview)
                              : the.engine->methods->request(the.engine, ++the.last_request, &in);
    if (code != ENGINE_ANSWERS_LATER)
        report("!code %u", code);
}

/* Takes "a", or "a late". */
static void play_loss(char *rest)
{
    const char *id = strsep(&rest, " ");
    _cleanup_(property_table_fini) struct property_table losses = {0};
    _cleanup_(buffer_fini) struct buffer list = {0};
    const bool is_late = rest && strcmp(rest, "late") == 0;
    assert_int_equal(
        property_set_text(&losses, id, rest && !is_late ? rest : "its process is gone"), 0);
    assert_int_equal(property_list_encode(&losses, &list), 0);
    const struct model_command in = {.kind = COMMAND_NOTE_LOSSES,
                                     .object_id = json_text_field(object_of(id), "node"),
                                     .number = is_late,
                                     .data = list.data,
                                     .size = list.size};
    assert_int_equal(the.engine->methods->request(the.engine, 0, &in), 0);
}

static void report_forecast(const char *leader)
{
    json_auto_t *stored = NULL;
    if (forecast_read_stored(the.options.model, &stored) < 0)
        abort();
    json_auto_t *f = forecast_describe(the.options.model, stored, *leader ? leader : "node1", NULL);
    const json_t *g;
    size_t i;
    report("%s \"%s\", %zu warnings", json_text_field(f, "state"), json_text_field(f, "detail"),
           json_array_size(json_object_get(f, "warnings")));
    json_array_foreach (json_object_get(f, "groups"), i, g)
        report("%s would run on \"%s\"%s%s", json_text_field(g, "name"),
               json_text_field(g, "would_run_on"),
               json_is_true(json_object_get(g, "at_risk")) ? ", at risk" : "",
               json_is_true(json_object_get(g, "single_node")) ? ", single node" : "");
    if (forecast_add_conditions(stored, f) < 0)
        abort();
    json_array_foreach (json_object_get(f, "conditions"), i, g)
        report("%s: %s", json_text_field(g, "kind"), json_text_field(g, "text"));
}

/* Plays a step that has a name and then members of JSON. */
static void play_members(const char *word, char *rest)
{
    const char *name = strsep(&rest, " ");
    json_auto_t *members = parse_members(rest ? rest : "");
    if (strcmp(word, "mark") == 0) {
        json_object_update(object_of(name), members);
        return;
    }
    json_object_set_new(members, "report", json_string(name));
    the.adapter.line(the.adapter.context, members);
}

/* Takes a node, how far its clock is behind, and its facts, whose times count from now. */
static void play_node_record(char *rest)
{
    const char *node = strsep(&rest, " "), *behind_ms = strsep(&rest, " ");
    _cleanup_(buffer_fini) struct buffer json = {0};
    _cleanup_free_ char *text = text_format(
        "{'boot_ms':0,'serial':1,'run':1,'alive_ms':0,'next_ms':0,'earlier':0,'facts':[%s]}",
        rest ? rest : "");
    struct node_record record;
    for (char *at = text; (at = strchr(at, '\''));)
        *at = '"';
    assert_int_equal(node_record_decode(text, strlen(text), &record), 0);
    node_record_shift(&record, clock_now_ms(CLOCK_REALTIME) - (behind_ms ? atoi(behind_ms) : 0));
    assert_int_equal(node_record_encode(&record, &json), 0);
    const struct model_command in = {.kind = COMMAND_DESCRIBE_NODE,
                                     .object_id = node,
                                     .detail = (const char *)json.data,
                                     .data = "\0\0\0\0\0\0\0",
                                     .size = 8};
    assert_int_equal(the.engine->methods->request(the.engine, ++the.last_request, &in), 0);
}

static void play_kill(char *rest, enum told_kill kind)
{
    const char *node = strsep(&rest, " ");
    const struct model_command in = {.kind = COMMAND_DESCRIBE_NODE,
                                     .object_id = node,
                                     .name = rest,
                                     .number = kind,
                                     .data = "\0\0\0\0\0\0\0",
                                     .size = 8};
    assert_int_equal(the.engine->methods->request(the.engine, ++the.last_request, &in), 0);
}

static void play_step(const char *word, char *rest)
{
    const int64_t now_ns = clock_now_ns(CLOCK_REALTIME);
    if (strcmp(word, "report") == 0) {
        change_states(rest);
        report_state();
    } else if (strcmp(word, "done") == 0) {
        add_operations(rest);
    } else if (strcmp(word, "late") == 0) {
        json_object_set_new(json_array_get(json_object_get(the.state, "operations"), 0), "ago_ms",
                            json_integer(atoi(rest)));
    } else if (strcmp(word, "seen") == 0) {
        json_object_set_new(the.state, "seen_ms", json_integer(atoi(rest)));
    } else if (strcmp(word, "probing") == 0) {
        json_object_set_new(the.state, "quorate", json_true());
        json_object_set_new(the.state, "probing", json_boolean(strcmp(rest, "on") == 0));
    } else if (strcmp(word, "timing") == 0) {
        json_object_set_new(the.state, "timing", parse_members(rest));
    } else if (strcmp(word, "seen-outage") == 0) {
        json_object_set_new(the.state, "outages", json_pack("[o]", parse_members(rest)));
    } else if (strcmp(word, "unseen") == 0) {
        change_states(rest);
    } else if (strcmp(word, "mark") == 0 || strcmp(word, "say") == 0) {
        play_members(word, rest);
    } else if (strcmp(word, "ask") == 0 || strcmp(word, "preview") == 0) {
        play_request(word[0] == 'p', rest);
    } else if (strcmp(word, "lose") == 0) {
        play_loss(rest);
    } else if (strcmp(word, "wait") == 0) {
        clock_run_ms(strtoull(rest, NULL, 10));
    } else if (strcmp(word, "was-paused") == 0) {
        the.paused(the.adapter.context, atoi(rest));
    } else if (strcmp(word, "step-clock") == 0) {
        clock_freeze_system(now_ns + atoi(rest) * NS_PER_S, clock_now_ns(CLOCK_BOOTTIME));
    } else if (strcmp(word, "new-leader") == 0) {
        start_leader(*rest ? now_ns - atoi(rest) * NS_PER_MS : INT64_MAX);
    } else if (strcmp(word, "boot") == 0) {
        start_leader(0);
    } else if (strcmp(word, "follow") == 0 || strcmp(word, "old-release") == 0) {
        the.engine->methods->lead(the.engine, false);
        the.is_old_release = word[0] == 'o';
    } else if (strcmp(word, "lead") == 0) {
        the.options.recorded_until_ns = INT64_MAX;
        the.engine->methods->lead(the.engine, true);
        report_state();
    } else if (strcmp(word, "end-adapter") == 0) {
        the.adapter.ended(the.adapter.context);
    } else if (strcmp(word, "record") == 0) {
        play_node_record(rest);
    } else if (strcmp(word, "kill") == 0) {
        play_kill(rest, TOLD_KILL_PLAIN);
    } else if (strcmp(word, "oom-kill") == 0) {
        play_kill(rest, TOLD_KILL_NO_MEMORY);
    } else if (strcmp(word, "wanted") == 0) {
        report("%s", incidents_want_record(the.options.model, rest, 1) ? "yes" : "no");
    } else if (strcmp(word, "counters") == 0) {
        set_note("counters", rest);
    } else if (strcmp(word, "history") == 0 || strcmp(word, "outages") == 0) {
        history_report(the.options.model, "state", word[0] == 'o', report);
    } else if (strcmp(word, "forecast") == 0) {
        report_forecast(rest);
    } else {
        fail_msg("there is no step '%s'; scenarios/README.md lists them", word);
    }
}

/* Plays the steps up to an empty line. Returns false at the end of the input. */
static bool play_scenario(sd_event *loop)
{
    char line[STEP_SIZE];
    clock_freeze_system(946684800 * NS_PER_S, 0);
    history_clear();
    the = (struct stage){
        .state = parse_members("'report':'state','whole':true,'cluster':'lab','cluster_id':'c',"
                               "'timing':{'token_ms':1000,'membership_ms':4000},"
                               "'seen_ms':3600000,'groups':[],'resources':[],'nodes':["
                               "{'id':'1','name':'node1','state':'Up'},"
                               "{'id':'2','name':'node2','state':'Up'},"
                               "{'id':'3','name':'node3','state':'Up'}]"),
        .options = {.loop = loop,
                    .host = {.store = on_store,
                             .fail = on_fail,
                             .ready = on_ready,
                             .answer = on_answer,
                             .adopt = on_adopt,
                             .quorum = on_quorum},
                    .model = model_create(),
                    .node_name = "node1",
                    .node_id = "1",
                    .state_dir = "state",
                    .types_path = "",
                    .keeps_record = true}};
    while (fgets(line, sizeof(line), stdin) && line[0] != '\n') {
        char *rest = line + strcspn(line, " \n");
        line[strcspn(line, "\n")] = '\0';
        if (*rest)
            *rest++ = '\0';
        if (!the.engine)
            start_leader(0);
        play_step(line, rest);
        putchar('\f');
    }
    if (the.engine)
        the.engine->methods->free(the.engine);
    model_destroy(the.options.model);
    json_decref(the.state);
    return !feof(stdin) && !ferror(stdin);
}

int main(void)
{
    sd_event *loop = NULL;
    /* Outside a test case, cmocka prints a failed assertion only if it may abort. */
    setenv("CMOCKA_TEST_ABORT", "1", 1);
    setvbuf(stdout, NULL, _IONBF, 0);
    assert_true(sd_event_new(&loop) >= 0);
    while (play_scenario(loop))
        putchar('\f');
    sd_event_unref(loop);
    return 0;
}
