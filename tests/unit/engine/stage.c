/* SPDX-License-Identifier: MIT */
/* Runs the embedded engine on a real model, under a frozen clock, and acts as its service and its agents.
 * tests/support/play sends the steps, which scenarios/README.md lists. */
#include <systemd/sd-id128.h>
#include <time.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/json_text.h"
#include "engine/embedded/internal.h"
#include "engine/validator.h"
#include "model/reconfiguration.h"
#include "support/frozen_clock.h"
#include "support/log_record.h"
#include "support/no_memory.h"
#include "support/test.h"
#include "support/wrap.h"
#include "unit/incident/history.h"

#define NAME_SIZE 24
#define MAX_WORDS 12
#define MAX_STEPS 256
#define STEP_SIZE 256
#define REPORT_SIZE 4096

/* This file allocates nothing while the engine runs, so that only the engine's allocations fail. */
static struct stage {
    struct model *model;
    struct engine *engine;
    struct engine_options options;
    struct engine_action *actions;
    uint64_t last_request;
    uint8_t boots;
    bool is_broken, is_shutting_down, shows_incidents;
    unsigned failing_allocation, readies;
    char report[REPORT_SIZE];

    struct stored_row {
        enum object_type type;
        char key[64];
    } rows[128];
    size_t row_count;

    const struct agent_options *agents; /* NULL while there is no runner */
    agent_done_fn done;
    void *done_context;
    bool reports_loop; /* of the last task */
    int links_error;
    int refusal; /* the result of the next agent_start() */
    struct running_task {
        uint64_t id;
        enum operation_kind kind;
        char resource[NAME_SIZE];
    } tasks[32];
    size_t task_count;

    struct shown_resource { /* the last report of each resource */
        char name[NAME_SIZE], marks[96], detail[320];
    } shown[32];
} the;

static void _printf_(1, 2) report(const char *format, ...)
{
    char line[512];
    const size_t size = strlen(the.report);
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(line, sizeof(line), format, arguments);
    va_end(arguments);
    assert_true(snprintf(the.report + size, sizeof(the.report) - size, "%s\n", line) <
                (int)(sizeof(the.report) - size));
}

/* ---- the machine and the agents: the linker's option --wrap leads the calls here ---- */

WRAP(int, sd_id128_get_boot, sd_id128_t *ret)
{
    *ret = (sd_id128_t){.bytes = {the.boots}};
    return 0;
}

WRAP(int, links_start, struct embedded *, struct links **)
{
    return the.links_error;
}

WRAP(int, agent_runner_create, sd_event *loop, const struct agent_options *options,
     agent_done_fn done, void *context, struct agent_runner **ret)
{
    assert_ptr_equal(loop, the.options.loop);
    assert_string_equal(options->node_name, "n1");
    assert_string_equal(options->cluster_name, "lab");
    assert_string_equal(options->state_dir, "state");
    assert_string_equal(options->ocf_path, "agents");
    the.agents = options;
    the.done = done;
    the.done_context = context;
    *ret = (struct agent_runner *)&the;
    return 0;
}

WRAP(void, agent_runner_destroy, struct agent_runner *r)
{
    assert_true(!r == !the.agents);
    the.agents = NULL;
    the.task_count = 0;
}

WRAP(void, agent_runner_shut_down, struct agent_runner *)
{
    report("the agents know of the shutdown");
}

WRAP(void, agent_overtake, struct agent_runner *r, uint64_t)
{
    assert_non_null(r);
}

WRAP(void, agent_forget, struct agent_runner *r, const char *, bool)
{
    assert_non_null(r);
}

WRAP(char *, agent_describe_watch, const struct agent_runner *r, const char *resource_id)
{
    assert_non_null(r);
    return strdup(resource_id);
}

/* The agents of a scenario advertise nothing, and no thread has to ask them. */
WRAP(uint32_t, validator_read_timeouts, struct validator *, const struct resource_type *,
     struct timeouts *ret)
{
    *ret = (struct timeouts){0};
    return ERR_SUCCESS;
}

WRAP(int, agent_start, struct agent_runner *r, const struct agent_task *task,
     const struct resource_type *type)
{
    static const char *const kinds[] = {"start", "stop", "look at", "check", "probe"};
    static const char *const cares[] = {"",
                                        ", minding the package",
                                        ", until it stays up",
                                        ", minding systemd",
                                        ", minding its own packages",
                                        ""};
    const struct property *setting = property_find(&task->properties, "Setting");
    const int refusal = the.refusal;
    char limit[32] = "";
    assert_non_null(r);
    assert_ptr_equal(type, model_resource(the.model, task->resource_id)->resource_type);
    the.refusal = 0;
    if (refusal)
        return refusal;
    assert_true(the.task_count < ARRAY_SIZE(the.tasks));
    the.tasks[the.task_count] = (struct running_task){.id = task->id, .kind = task->kind};
    snprintf(the.tasks[the.task_count++].resource, NAME_SIZE, "%s", task->resource_name);
    if (task->timeout_ms)
        snprintf(limit, sizeof(limit), " within %u ms", task->timeout_ms);
    report("%s %s%s%s%s%s", kinds[task->kind], task->resource_name, limit, setting ? " with " : "",
           setting ? (const char *)setting->data : "", cares[task->care]);
    the.reports_loop = task->reports_loop;
    return 0;
}

/* ---- the service ---- */

static void report_change(const struct change *c)
{
    if (c->kind == CHANGE_RESOURCE_STATE)
        report("%s %s (%s)", c->name, object_state_name(OBJECT_RESOURCE, c->new_value.number),
               change_reason_name(c->actor.reason));
    else if (c->kind == CHANGE_RESOURCE_DELETED || c->kind == CHANGE_GROUP_DELETED)
        report("%s is deleted by %s on %s (%s)", c->name, c->actor.program, c->actor.node,
               change_reason_name(c->actor.reason));
    else if (the.shows_incidents)
        history_report_event(c, report);
}

static void note_row(const struct stored_object *row)
{
    for (size_t i = 0; i < the.row_count; i++)
        if (the.rows[i].type == row->type && strcmp(the.rows[i].key, row->key) == 0)
            return;
    assert_true(the.row_count < ARRAY_SIZE(the.rows));
    the.rows[the.row_count].type = row->type;
    snprintf(the.rows[the.row_count++].key, sizeof(the.rows[0].key), "%s", row->key);
}

static void on_store(void *, struct model_output *out, struct engine_action *actions)
{
    struct engine_action **end = &the.actions;
    struct change c;
    assert_false(the.is_broken);
    for (size_t at = 0; at < out->changes.size; at += change_size(out->changes.data + at)) {
        assert_int_equal(change_decode(out->changes.data + at, out->changes.size - at, &c), 0);
        report_change(&c);
    }
    for (size_t i = 0; i < out->stored_count; i++)
        if (!history_take_row(&out->stored[i]))
            note_row(&out->stored[i]);
    model_output_fini(out);
    while (*end)
        end = &(*end)->next;
    *end = actions;
}

static void on_fail(void *)
{
    assert_false(the.is_broken);
    the.is_broken = true;
}

static void on_ready(void *)
{
    the.readies++;
}

static const char *code_name(uint32_t code)
{
#define ERROR_CODE(name, number, message)                                                          \
    if (code == (number))                                                                          \
        return "ERROR_" #name;
#include "base/error_codes.def"
#undef ERROR_CODE
    return "an unknown code";
}

static void on_answer(void *, uint64_t request, uint32_t code, const char *)
{
    report("request %llu: %s", (unsigned long long)request, code_name(code));
}

static void perform_stored_actions(void)
{
    for (struct engine_action *a; (a = the.actions);) {
        the.actions = a->next;
        the.engine->methods->perform(the.engine, a);
    }
}

static void arm_allocation(void)
{
    if (the.failing_allocation)
        fail_allocation(the.failing_allocation);
    the.failing_allocation = 0;
}

static void start_engine(void)
{
    the.options.model = the.model;
    the.is_shutting_down = false;
    the.readies = 0;
    the.engine = NULL;
    arm_allocation();
    int r = engine_embedded_create(&the.engine);
    if (r == 0)
        r = the.engine->methods->start(the.engine, &the.options);
    assert_int_equal(the.readies, r == 0);
    if (r < 0)
        report("the engine does not start: %s", strerror(-r));
}

static void free_engine(void)
{
    if (the.engine)
        the.engine->methods->free(the.engine);
    engine_actions_free(TAKE_PTR(the.actions));
    assert_null(the.agents);
    assert_int_equal(clock_count_timers(), 0);
}

/* The service is killed, and the next one has only what was stored. */
static void restart_service(bool has_booted)
{
    struct model *loaded = model_create();
    the.boots += has_booted;
    free_engine();
    for (const struct stored_row *row = the.rows; row < the.rows + the.row_count; row++) {
        _cleanup_(buffer_fini) struct buffer json = {0};
        assert_int_equal(model_row_encode(the.model, row->type, row->key, &json), 0);
        if (json.size > 0)
            assert_int_equal(
                model_load_object(loaded, row->type, row->key, (char *)json.data, json.size), 0);
    }
    assert_int_equal(model_load_done(loaded, model_revision(the.model), model_time(the.model)), 0);
    model_destroy(the.model);
    the.model = loaded;
    start_engine();
}

static void start_on_a_mirror(void)
{
    const struct change_actor actor = {.reason = REASON_ENGINE};
    const struct model_command in = {
        .kind = COMMAND_FORM_CLUSTER, .new_id = "c", .name = "lab", .number = 1};
    struct model_output out = {0};
    free_engine();
    model_destroy(the.model);
    the.model = model_create();
    model_begin(the.model, 1, &actor, &out);
    assert_true(model_apply(the.model, &in) == 0 && model_end(the.model) == 0);
    model_output_fini(&out);
    start_engine();
}

/* ---- requests ---- */

static void ask(struct model_command in)
{
    char node[] = "n1", program[] = "test"; /* the engine must copy what it keeps */
    in.actor = (struct change_actor){.node = node, .program = program, .reason = REASON_REQUEST};
    the.last_request += in.kind == COMMAND_DESTROY_GROUP;
    arm_allocation();
    const uint32_t code = the.engine->methods->request(the.engine, the.last_request, &in);
    explicit_bzero(node, sizeof(node));
    explicit_bzero(program, sizeof(program));
    if (code == ENGINE_ANSWERS_LATER)
        report("request %llu waits", (unsigned long long)the.last_request);
    else if (code != ERR_SUCCESS)
        report("%s%s", code == ERR_IO_PENDING ? "" : "!", code_name(code));
}
#define ASK(kind_, ...) ask((struct model_command){.kind = COMMAND_##kind_, __VA_ARGS__})

/* Capitals name groups, and small letters resources. */
static bool is_group_name(const char *name)
{
    return name[0] >= 'A' && name[0] <= 'Z';
}

static void set_property(const char *object, const char *name, const char *value)
{
    _cleanup_(property_table_fini) struct property_table t = {0};
    _cleanup_(buffer_fini) struct buffer list = {0};
    const bool is_text = strcmp(name, "Setting") == 0 || strcmp(name, "WatchResources") == 0 ||
                         strcmp(name, "Directory") == 0 || strcmp(name, "IgnoreDiskPaths") == 0;
    assert_int_equal(is_text ? property_set_text(&t, name, value)
                             : property_set_dword(&t, name, (uint32_t)strtoll(value, NULL, 10)),
                     0);
    assert_int_equal(property_list_encode(&t, &list), 0);
    ask((struct model_command){
        .kind = strncmp(name, "Startup", 7) == 0 ? COMMAND_SET_GROUP_SET
                : is_text                        ? COMMAND_SET_PRIVATE_PROPERTIES
                                                 : COMMAND_SET_COMMON_PROPERTIES,
        .object_type = strcmp(object, "lab") == 0    ? OBJECT_CLUSTER
                       : strcmp(object, "Type") == 0 ? OBJECT_RESOURCE_TYPE
                       : is_group_name(object)       ? OBJECT_GROUP
                                                     : OBJECT_RESOURCE,
        .object_id = strcmp(object, "lab") == 0 ? model_cluster(the.model)->o.id : object,
        .data = list.data,
        .size = list.size});
}

/* A word is a resource, with "=VALUE" for its Setting, or "+VALUE" for a label. */
static void reconfigure(char *const *words, void (*send)(struct model_command in))
{
    _cleanup_(buffer_fini) struct buffer data = {};
    for (; **words; words++) {
        _cleanup_(property_table_fini) struct property_table t = {};
        _cleanup_(buffer_fini) struct buffer list = {};
        char *sign = *words + strcspn(*words, "=+");
        if (*sign)
            assert_int_equal(property_set_text(&t, *sign == '=' ? "Setting" : "Label", sign + 1),
                             0);
        *sign = 0;
        assert_int_equal(property_list_encode(&t, &list), 0);
        assert_int_equal(reconfiguration_append_part(&data, *words, list.data, list.size), 0);
    }
    send((struct model_command){.kind = COMMAND_RECONFIGURE, .data = data.data, .size = data.size});
}

static void define_type(const char *members)
{
    char text[256];
    snprintf(text, sizeof(text), "{\"name\": \"Type\", %s}", members);
    ASK(DEFINE_TYPE, .data = text, .size = strlen(text));
}

static void create_objects(char *const *names, bool is_set)
{
    char id[NAME_SIZE + 3];
    snprintf(id, sizeof(id), "id-%s", names[0]);
    if (is_set)
        ASK(CREATE_GROUP_SET, .new_id = id, .name = names[0]);
    else if (!model_group(the.model, names[0]))
        ASK(CREATE_GROUP, .new_id = id, .name = names[0]);
    for (char *const *name = names + 1; **name; name++) {
        snprintf(id, sizeof(id), "id-%s", *name);
        if (is_set)
            ASK(JOIN_GROUP_SET, .object_id = *name, .parent_id = names[0]);
        else
            ASK(CREATE_RESOURCE, .new_id = id, .name = *name, .parent_id = names[0],
                .type_name = "Type");
    }
}

static void create_disk(const char *group, const char *name, const char *directory)
{
    static const char type[] =
        "{\"name\": \"Disk\", \"agent\": \"ocf:clusport:physical-disk\", \"class\": \"storage\","
        "\"looks_alive_ms\": 50000000, \"is_alive_ms\": 60000000, \"properties\": "
        "[{\"name\": \"Directory\", \"format\": \"sz\", \"parameter\": \"directory\"}]}";
    char id[NAME_SIZE + 3];
    snprintf(id, sizeof(id), "id-%s", name);
    ASK(DEFINE_TYPE, .data = type, .size = strlen(type));
    ASK(CREATE_RESOURCE, .new_id = id, .name = name, .parent_id = group, .type_name = "Disk");
    set_property(name, "Directory", directory);
}

static void on_previewed(struct engine_preview *p, uint32_t code, const char *)
{
    static const char *const words[] = {
        [ACTION_START] = "start", [ACTION_STOP] = "stop", [ACTION_RESTART] = "restart"};
    assert_true(code == 0);
    for (size_t i = 0; i < p->effects.count; i++) {
        const struct effect *e = &p->effects.items[i];
        report("would %s %s%s", words[e->action], e->resource, e->is_unasked ? ", unasked" : "");
    }
}

static void preview(struct model_command in)
{
    in.object_type = in.kind == COMMAND_ONLINE_GROUP || in.kind == COMMAND_OFFLINE_GROUP ||
                             in.kind == COMMAND_MOVE_GROUP
                         ? OBJECT_GROUP
                         : OBJECT_RESOURCE;
    struct engine_preview p = {.done = on_previewed};
    const uint32_t code = the.engine->methods->preview(the.engine, &in, 1, &p);
    effects_fini(&p.effects);
    if (code != ENGINE_ANSWERS_LATER)
        report("!%s", code_name(code));
}

/* Plays a request that has only objects as arguments. Returns whether there is such a request. */
static bool play_plain_request(char *const *words, void (*play)(struct model_command in))
{
    static const struct {
        const char *word;
        enum command_kind for_resource, for_group;
        uint32_t number;
    } requests[] = {{"online", COMMAND_ONLINE_RESOURCE, COMMAND_ONLINE_GROUP, 0},
                    {"offline", COMMAND_OFFLINE_RESOURCE, COMMAND_OFFLINE_GROUP, 0},
                    {"delete", COMMAND_DELETE_RESOURCE, COMMAND_DESTROY_GROUP, 0},
                    {"force-delete", COMMAND_DELETE_RESOURCE, COMMAND_NONE, 1},
                    {"fail", COMMAND_FAIL_RESOURCE, COMMAND_NONE, 0},
                    {"clean-up", COMMAND_CLEAN_UP_RESOURCE, COMMAND_NONE, 0},
                    {"restart", COMMAND_RESTART_RESOURCE, COMMAND_NONE, 0},
                    {"move", COMMAND_NONE, COMMAND_MOVE_GROUP, 0},
                    {"cancel-move", COMMAND_NONE, COMMAND_CANCEL_MOVE, 0},
                    {"depend", COMMAND_ADD_DEPENDENCY, COMMAND_ADD_START_ORDER, 0},
                    {"undepend", COMMAND_REMOVE_DEPENDENCY, COMMAND_REMOVE_START_ORDER, 0},
                    {"allow", COMMAND_ADD_POSSIBLE_OWNER, COMMAND_NONE, 0},
                    {"forbid", COMMAND_REMOVE_POSSIBLE_OWNER, COMMAND_NONE, 0},
                    {"quorum", COMMAND_SET_QUORUM_RESOURCE, COMMAND_NONE, 0},
                    {"pause", COMMAND_PAUSE_NODE, COMMAND_NONE, 0},
                    {"resume", COMMAND_RESUME_NODE, COMMAND_NONE, 0},
                    {"evict", COMMAND_EVICT_NODE, COMMAND_NONE, 0}};
    for (size_t i = 0; i < ARRAY_SIZE(requests); i++) {
        if (strcmp(words[0], requests[i].word) != 0)
            continue;
        /* The service names groups and resources by their ids. */
        const struct resource *r = model_resource(the.model, words[1]);
        const struct group *g =
            model_group(the.model, strcmp(words[1], "Core") == 0 ? "Cluster Group" : words[1]);
        const bool is_group = is_group_name(words[1]);
        play((struct model_command){.kind =
                                        is_group ? requests[i].for_group : requests[i].for_resource,
                                    .object_id = is_group && g    ? g->o.id
                                                 : !is_group && r ? r->o.id
                                                                  : words[1],
                                    .parent_id = words[2],
                                    .number = requests[i].number});
        return true;
    }
    return false;
}

/* ---- events ---- */

static void end_task(size_t i, int exit_code, const char *detail)
{
    const uint64_t id = the.tasks[i].id;
    memmove(&the.tasks[i], &the.tasks[i + 1], (--the.task_count - i) * sizeof(the.tasks[0]));
    the.done(the.done_context, id, exit_code, detail, (struct failure){0});
    perform_stored_actions();
}

static void end_task_of(const char *resource, int exit_code, const char *detail)
{
    for (size_t i = 0; i < the.task_count; i++)
        if (strcmp(the.tasks[i].resource, resource) == 0) {
            end_task(i, exit_code, detail);
            return;
        }
    report("!no agent runs for %s", resource);
}

/* Lets time pass, and reports when something happens. */
static void pass_time(uint64_t ms)
{
    for (uint64_t passed = 0, step; passed < ms; passed += step) {
        const size_t size = strlen(the.report);
        step = MIN(ms - passed, clock_next_timer_ms());
        report("after %llu ms:", (unsigned long long)(passed + step));
        const size_t size_with_time = strlen(the.report);
        clock_run_ms(step);
        perform_stored_actions();
        if (strlen(the.report) == size_with_time)
            the.report[size] = '\0';
    }
}

static void report_watch(const char *id)
{
    _cleanup_free_ char *text = the.engine->methods->describe_watch(the.engine, id);
    report("%s", text ? text : "nothing");
}

static void play_event(char *const *words, const char *const *rest)
{
    char id[NAME_SIZE + 3];
    snprintf(id, sizeof(id), "id-%s", words[1]);
    arm_allocation();
    if (strcmp(words[0], "exit") == 0) {
        end_task_of(words[1], atoi(words[2]), rest[3]);
    } else if (strcmp(words[0], "succeed") == 0) {
        while (the.task_count > 0)
            end_task(0, AGENT_OK, "");
    } else if (strcmp(words[0], "refuse") == 0) {
        the.refusal = -atoi(words[1]);
    } else if (strcmp(words[0], "say") == 0) {
        the.agents->said(the.agents->check_context, id, rest[2]);
    } else if (strcmp(words[0], "suspect") == 0) {
        if (*rest[2])
            the.agents->lost(the.agents->check_context, id, rest[2]);
        the.agents->check(the.agents->check_context, id);
    } else if (strcmp(words[0], "started") == 0) {
        the.agents->started(the.agents->check_context, id);
    } else if (strcmp(words[0], "watched") == 0) {
        report_watch(id);
    } else if (strcmp(words[0], "wait") == 0) {
        pass_time(strtoull(words[1], NULL, 10));
    } else if (strcmp(words[0], "shut-down") == 0) {
        the.is_shutting_down = true;
        the.engine->methods->shut_down(the.engine);
    } else if (strcmp(words[0], "cancel-shutdown") == 0) {
        the.agents->resumed(the.agents->check_context);
    } else if (strcmp(words[0], "loops") == 0) {
        report(the.reports_loop ? "a loop is a failure" : "a loop is left to systemd");
    } else if (strcmp(words[0], "stop-service") == 0) {
        the.engine->methods->stop(the.engine);
    } else if (strcmp(words[0], "hide-links") == 0) {
        the.links_error = -EPERM;
    } else if (strcmp(words[0], "reload") == 0) {
        the.engine->methods->reload(the.engine);
    } else {
        fail_msg("there is no step '%s'; scenarios/README.md lists them", words[0]);
    }
}

/* ---- steps ---- */

/* Reports what programs can read of a resource, if that has changed. */
static void report_resource(const struct resource *r)
{
    struct shown_resource now = {0}, *shown = the.shown;
    char count[32] = "";
    while (shown->name[0] && strcmp(shown->name, r->o.name) != 0)
        shown++;
    if (r->restart_count)
        snprintf(count, sizeof(count), " restarts=%u", r->restart_count);
    snprintf(now.name, sizeof(now.name), "%s", r->o.name);
    snprintf(now.marks, sizeof(now.marks), "%s%s%s%s%s%s%s%s", r->want_online ? " wanted" : "",
             r->group->want_online ? " group-wanted" : "", r->may_run ? " may-run" : "",
             r->verified ? "" : " unverified", r->degraded ? " degraded" : "",
             r->restarts ? " will-restart" : "", r->in_maintenance ? " maintenance" : "", count);
    snprintf(now.detail, sizeof(now.detail), "%s%s%s", r->o.detail ? r->o.detail : "",
             r->progress ? " ... " : "", r->progress ? r->progress : "");
    if (strcmp(now.marks, shown->marks) != 0)
        report("%s is%s", now.name, now.marks[0] ? now.marks : " plain");
    if (strcmp(now.detail, shown->detail) != 0)
        report("%s: \"%s\"", now.name, now.detail);
    *shown = now;
}

static void report_stage(void)
{
    const struct map *resources = model_objects(the.model, OBJECT_RESOURCE);
    for (const char *log = log_take(); *log; log = strchr(log, '\n') + 1)
        report("%.*s", (int)strcspn(log, "\n"), log);
    for (struct map_entry *e = map_first(resources); e && !the.is_broken;
         e = map_next(resources, e))
        report_resource(e->value);
    if (the.is_shutting_down && !the.is_broken && the.engine->methods->is_at_rest(the.engine))
        report("the engine is at rest");
}

/* Plays one step, and returns its report, which is valid until the next step. If failing_allocation is not 0, the engine's
 * allocation with that number fails. */
static const char *stage_play(const char *step, unsigned failing_allocation)
{
    char copy[STEP_SIZE], *words[MAX_WORDS], *at = copy;
    const char *rest[MAX_WORDS];
    snprintf(copy, sizeof(copy), "%s", step);
    for (size_t i = 0; i < MAX_WORDS; i++) {
        words[i] = at;
        rest[i] = step + (at - copy);
        at += strcspn(at, " ");
        if (*at)
            *at++ = '\0';
    }
    the.report[0] = '\0';
    the.failing_allocation = failing_allocation;
    if (strcmp(words[0], "group") == 0 || strcmp(words[0], "group-set") == 0)
        create_objects(words + 1, words[0][5]);
    else if (strcmp(words[0], "disk") == 0)
        create_disk(words[1], words[2], words[3]);
    else if (strcmp(words[0], "set") == 0)
        set_property(words[1], words[2], rest[3]);
    else if (strcmp(words[0], "type") == 0)
        define_type(rest[1]);
    else if (strcmp(words[0], "needs") == 0)
        ASK(SET_DEPENDENCIES, .object_id = words[1], .data = rest[2], .size = strlen(rest[2]));
    else if (strcmp(words[0], "maintain") == 0)
        ASK(SET_MAINTENANCE, .object_id = words[1], .data = &(uint32_t){words[2][0] == '1'},
            .size = sizeof(uint32_t));
    else if (strcmp(words[0], "checked") == 0)
        report("%lld ms after midnight",
               (long long)model_resource(the.model, words[1])->checked_ns / 1000000 % 86400000);
    else if (strcmp(words[0], "boot") == 0 || strcmp(words[0], "new-service") == 0)
        restart_service(words[0][0] == 'b');
    else if (strcmp(words[0], "mirror") == 0)
        start_on_a_mirror();
    else if (strcmp(words[0], "incidents") == 0)
        the.shows_incidents = true;
    else if (strcmp(words[0], "history") == 0)
        history_report(the.model, "state", false, report);
    else if (strcmp(words[0], "reconfigure") == 0)
        reconfigure(words + 1, ask);
    else if (strcmp(words[0], "preview") == 0 && strcmp(words[1], "reconfigure") == 0)
        reconfigure(words + 2, preview);
    else if (strcmp(words[0], "preview") == 0 && strcmp(words[1], "needs") == 0)
        preview((struct model_command){.kind = COMMAND_SET_DEPENDENCIES,
                                       .object_id = words[2],
                                       .data = rest[3],
                                       .size = strlen(rest[3])});
    else if (strcmp(words[0], "preview") == 0)
        assert_true(play_plain_request(words + 1, preview));
    else if (!play_plain_request(words, ask))
        play_event(words, rest);
    perform_stored_actions();
    if (failing_allocation)
        allocation_has_failed();
    report_stage();
    return the.report;
}

static void stage_open(void)
{
    static sd_event *loop;
    assert_true(loop || sd_event_new(&loop) >= 0);
    /* Each scenario begins at midnight, 1,000 seconds after the machine's start. */
    clock_freeze_system(946684800 * NS_PER_S, 1000 * NS_PER_S);
    history_clear();
    the = (struct stage){
        .model = model_create(),
        .options = {
            .loop = loop,
            .host = {.store = on_store, .fail = on_fail, .ready = on_ready, .answer = on_answer},
            .cluster_name = "lab",
            .node_name = "n1",
            .node_id = "1",
            .state_dir = "state",
            .types_path = "",
            .ocf_path = "agents"}};
    start_engine();
    define_type("\"looks_alive_ms\": 50000000, \"is_alive_ms\": 60000000, \"class\": \"storage\", "
                "\"characteristics\": [\"quorum\"]");
}

static void stage_close(void)
{
    free_engine();
    model_destroy(the.model);
}

/* ---- the scenario ---- */

static struct step {
    char text[STEP_SIZE], report[REPORT_SIZE];
    bool is_swept; /* each of its allocations fails in turn */
} steps[MAX_STEPS];
static size_t step_count;

/* An engine whose model is half changed leaves it alone: on_store() fails if anything is stored. */
static void assert_broken_engine_rests(void)
{
    static const char *const events[] = {"succeed", "suspect a", "wait 60000000", "shut-down"};
    for (size_t i = 0; i < ARRAY_SIZE(events); i++)
        stage_play(events[i], 0);
    assert_string_equal(stage_play("offline a", 0), "!ERROR_NOT_ENOUGH_MEMORY\n");
}

/* Replays the scenario once for each allocation of a step, which fails. The engine must give up, or report the failure, or
 * do what it did with enough memory. */
static void sweep_allocations(const struct step *swept)
{
    for (unsigned n = 1; n == 1 || allocation_has_failed(); n++) {
        stage_open();
        for (const struct step *s = steps; s < swept; s++)
            stage_play(s->text, 0);
        const char *report = stage_play(swept->text, n);
        if (the.is_broken) {
            assert_null(strstr(report, "ERROR_IO_PENDING"));
            assert_broken_engine_rests();
        } else if (!strstr(report, "NOT_ENOUGH_MEMORY") && !strstr(report, strerror(ENOMEM))) {
            for (const struct step *s = swept; s < steps + step_count; s++) {
                report = s == swept ? report : stage_play(s->text, 0);
                if (strcmp(report, s->report) != 0)
                    fail_msg("if allocation %u of '%s' fails, '%s' gives:\n%s", n, swept->text,
                             s->text, report);
            }
        }
        stage_close();
    }
}

/* Plays the steps up to an empty line. Returns false at the end of the input. */
static bool play_scenario(void)
{
    char line[STEP_SIZE];
    stage_open();
    for (step_count = 0; fgets(line, sizeof(line), stdin) && line[0] != '\n'; step_count++) {
        assert_true(step_count < MAX_STEPS && strchr(line, '\n'));
        struct step *s = &steps[step_count];
        line[strcspn(line, "\n")] = '\0';
        s->is_swept = line[0] == '!';
        snprintf(s->text, sizeof(s->text), "%s", line + s->is_swept);
        snprintf(s->report, sizeof(s->report), "%s", stage_play(s->text, 0));
        printf("%s\f", s->report);
    }
    stage_close();
    for (const struct step *s = steps; s < steps + step_count; s++)
        if (s->is_swept)
            sweep_allocations(s);
    return !feof(stdin) && !ferror(stdin);
}

int main(void)
{
    setenv("TZ", "UTC", 1);
    /* Outside a test case, cmocka prints a failed assertion only if it may abort. */
    setenv("CMOCKA_TEST_ABORT", "1", 1);
    setvbuf(stdout, NULL, _IONBF, 0);
    while (play_scenario())
        putchar('\f');
    return 0;
}
