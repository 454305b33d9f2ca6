/* SPDX-License-Identifier: MIT */
#include <dirent.h>
#include <signal.h>

#include "agent/agent.h"
#include "base/error.h"
#include "base/macro.h"
#include "engine_fixture.h"
#include "support/test.h"

#define GROUP "aaaaaaaa-0000-4000-8000-000000000001"
#define RESOURCE "aaaaaaaa-0000-4000-8000-000000000002"
#define QUICK_APPLICATION                                                                          \
    "{\"name\": \"Quick Application\", \"class\": \"user\","                                       \
    " \"agent\": \"ocf:clusport:generic-application\", \"looks_alive_ms\": 100,"                   \
    " \"properties\": [{\"name\": \"CommandLine\", \"format\": \"sz\", \"required\": true,"        \
    " \"parameter\": \"command_line\"}]}"

static bool in_state(struct engine_fixture *f, const void *state)
{
    const struct resource *r = model_resource(f->model, RESOURCE);

    return r && r->o.state == *(const uint32_t *)state;
}

static void await_state(struct engine_fixture *f, uint32_t state)
{
    run_until(f, in_state, &state);
}

static void make(struct engine_fixture *f, const char *type)
{
    assert_int_equal(
        ask_engine(
            f, (struct model_command){.kind = COMMAND_CREATE_GROUP, .new_id = GROUP, .name = "G"}),
        ERR_SUCCESS);
    assert_int_equal(ask_engine(f, (struct model_command){.kind = COMMAND_CREATE_RESOURCE,
                                                          .new_id = RESOURCE,
                                                          .parent_id = GROUP,
                                                          .name = "R",
                                                          .type_name = type}),
                     ERR_SUCCESS);
}

static uint32_t ask(struct engine_fixture *f, enum command_kind kind)
{
    return ask_engine(f, (struct model_command){.kind = kind, .object_id = RESOURCE});
}

static void set_text(struct engine_fixture *f, const char *name, const char *value)
{
    _cleanup_(property_table_fini) struct property_table table = {0};
    _cleanup_(buffer_fini) struct buffer list = {0};

    assert_int_equal(property_set_text(&table, name, value), 0);
    assert_int_equal(property_list_encode(&table, &list), 0);
    assert_int_equal(ask_engine(f, (struct model_command){.kind = COMMAND_SET_PRIVATE_PROPERTIES,
                                                          .object_type = OBJECT_RESOURCE,
                                                          .object_id = RESOURCE,
                                                          .data = list.data,
                                                          .size = list.size}),
                     ERR_SUCCESS);
}

/* The process that the application agent keeps for the resource. */
static pid_t application_pid(struct engine_fixture *f)
{
    char pattern[128], path[512];
    int pid = 0;
    FILE *file;

    snprintf(pattern, sizeof(pattern), "%s.agents", f->state_dir);
    DIR *d = opendir(pattern);
    assert_non_null(d);
    for (struct dirent *e; (e = readdir(d));)
        if (e->d_name[0] != '.')
            snprintf(path, sizeof(path), "%s/%s/generic-application-%s.pid", pattern, e->d_name,
                     RESOURCE);
    closedir(d);
    file = fopen(path, "re");
    assert_non_null(file);
    assert_int_equal(fscanf(file, "%d", &pid), 1);
    fclose(file);
    return pid;
}

static void test_start_reports(void **state)
{
    struct engine_fixture *f = *state;

    engine_start(f);
    assert_string_equal(model_cluster(f->model)->o.name, "testcluster");
    assert_int_equal(strlen(model_cluster(f->model)->o.id), 36);
    assert_string_equal(model_node(f->model, "1")->o.name, "node1");
    assert_int_equal(model_node(f->model, "1")->o.state, NODE_UP);
    assert_int_equal(count_changes(f, CHANGE_CLUSTER_RENAME), 1);
    engine_restart(f);
    assert_int_equal(count_changes(f, CHANGE_CLUSTER_RENAME), 1);
    assert_int_equal(model_cluster(f->model)->incarnations, 2);
    f->engine->methods->stop(f->engine);
    assert_int_equal(model_node(f->model, "1")->o.state, NODE_DOWN);
}

static void test_type_by_agent_name(void **state)
{
    struct engine_fixture *f = *state;

    engine_start(f);
    perform_actions(f);
    make(f, "ocf:heartbeat:Dummy");
    assert_int_equal(count_changes(f, CHANGE_RESOURCE_TYPE_ADDED), 1);
    assert_non_null(model_resource_type(f->model, "ocf:heartbeat:Dummy"));
    assert_int_equal(ask(f, COMMAND_ONLINE_RESOURCE), ERR_IO_PENDING);
    await_state(f, RESOURCE_ONLINE);
    assert_int_equal(ask(f, COMMAND_OFFLINE_RESOURCE), ERR_IO_PENDING);
    await_state(f, RESOURCE_OFFLINE);
}

static void test_unknown_types(void **state)
{
    static const char *const types[] = {"ocf:heartbeat:Nothing", "No Such Type", "systemd:nothing"};
    struct engine_fixture *f = *state;

    engine_start(f);
    perform_actions(f);
    for (size_t i = 0; i < ARRAY_SIZE(types); i++)
        assert_int_equal(ask_engine(f, (struct model_command){.kind = COMMAND_CREATE_RESOURCE,
                                                              .new_id = RESOURCE,
                                                              .parent_id = GROUP,
                                                              .name = "R",
                                                              .type_name = types[i]}),
                         ERR_CLUSTER_RESOURCE_TYPE_NOT_FOUND);
    assert_int_equal(count_changes(f, CHANGE_RESOURCE_ADDED), 0);
}

static bool not_online(struct engine_fixture *f, const void *context)
{
    (void)context;
    return model_resource(f->model, RESOURCE)->o.state != RESOURCE_ONLINE;
}

static void test_failure_is_noticed_and_repaired(void **state)
{
    struct engine_fixture *f = *state;
    pid_t first, second;

    write_type(f, "quick.json", QUICK_APPLICATION);
    engine_start(f);
    perform_actions(f);
    make(f, "Quick Application");
    set_text(f, "CommandLine", "sleep 600");
    assert_int_equal(ask(f, COMMAND_ONLINE_RESOURCE), ERR_IO_PENDING);
    await_state(f, RESOURCE_ONLINE);
    first = application_pid(f);
    assert_int_equal(kill(first, SIGKILL), 0);
    run_until(f, not_online, NULL);
    await_state(f, RESOURCE_ONLINE);
    second = application_pid(f);
    assert_true(second != first);
    assert_int_equal(kill(second, 0), 0);
    assert_int_equal(ask(f, COMMAND_OFFLINE_RESOURCE), ERR_IO_PENDING);
    await_state(f, RESOURCE_OFFLINE);
}

/* A new engine finds the application running, and keeps its process. */
static void test_application_survives_the_engine(void **state)
{
    struct engine_fixture *f = *state;
    pid_t pid;

    write_type(f, "quick.json", QUICK_APPLICATION);
    engine_start(f);
    perform_actions(f);
    make(f, "Quick Application");
    set_text(f, "CommandLine", "sleep 600");
    assert_int_equal(ask(f, COMMAND_ONLINE_RESOURCE), ERR_IO_PENDING);
    await_state(f, RESOURCE_ONLINE);
    pid = application_pid(f);
    engine_restart(f);
    await_state(f, RESOURCE_ONLINE);
    assert_int_equal(application_pid(f), pid);
    assert_int_equal(kill(pid, 0), 0);
    assert_int_equal(ask(f, COMMAND_OFFLINE_RESOURCE), ERR_IO_PENDING);
    await_state(f, RESOURCE_OFFLINE);
}

/* An operation that cannot begin fails with a reason. */
static void test_operation_without_agent(void **state)
{
    static const char type[] = "{\"name\": \"Agentless\"}";
    struct engine_fixture *f = *state;
    const struct resource *r;

    engine_start(f);
    assert_int_equal(ask_engine(f, (struct model_command){.kind = COMMAND_DEFINE_TYPE,
                                                          .data = type,
                                                          .size = strlen(type)}),
                     ERR_SUCCESS);
    make(f, "Agentless");
    assert_int_equal(ask(f, COMMAND_ONLINE_RESOURCE), ERR_IO_PENDING);
    await_state(f, RESOURCE_FAILED);
    r = model_resource(f->model, RESOURCE);
    assert_string_equal(r->failure, "it did not start: its type's definition names no agent");
    assert_true(r->verified);
}

static void test_definition_files(void **state)
{
    struct engine_fixture *f = *state;

    write_type(f, "one.json", "{\"name\": \"One\", \"agent\": \"ocf:heartbeat:Dummy\"}");
    write_type(f, "bad.json", "{\"name\": \"Bad\"");
    write_type(f, "nameless.json", "{\"agent\": \"ocf:heartbeat:Dummy\"}");
    write_type(f, "notes.txt", "not a definition");
    engine_start(f);
    assert_int_equal(count_changes(f, CHANGE_RESOURCE_TYPE_ADDED), 1);
    assert_non_null(model_resource_type(f->model, "One"));
    /* Layout alone is no change. */
    write_type(f, "one.json", "{\n  \"name\": \"One\",\n  \"agent\": \"ocf:heartbeat:Dummy\"}\n");
    write_type(f, "two.json", "{\"name\": \"Two\", \"agent\": \"ocf:heartbeat:Dummy\"}");
    f->engine->methods->reload(f->engine);
    assert_int_equal(count_changes(f, CHANGE_RESOURCE_TYPE_ADDED), 2);
    assert_non_null(model_resource_type(f->model, "Two"));
    f->engine->methods->reload(f->engine);
    assert_int_equal(count_changes(f, CHANGE_RESOURCE_TYPE_ADDED), 2);
    assert_int_equal(count_changes(f, CHANGE_RESOURCE_TYPE_DLL_UPGRADED), 0);
}

static void test_first_folder_defines_a_type(void **state)
{
    struct engine_fixture *f = *state;
    char path[400];

    write_type(f, "../one.json", "{\"name\": \"One\", \"agent\": \"ocf:heartbeat:First\"}");
    write_type(f, "one.json", "{\"name\": \"One\", \"agent\": \"ocf:heartbeat:Second\"}");
    write_type(f, "unit.json", "{\"name\": \"Unit\", \"agent\": \"systemd:\", \"colour\": 1}");
    write_type(f, "lsb.json", "{\"name\": \"Script\", \"agent\": \"lsb:a\"}");
    write_type(f, "none.json", "{\"name\": \"None\"}");
    write_type(f, ".hidden.json", "{\"name\": \"Hidden\", \"agent\": \"systemd:a\"}");
    write_type(f, "one.json.old", "{\"name\": \"Old\", \"agent\": \"systemd:a\"}");
    snprintf(path, sizeof(path), "/nowhere::%s:%s", f->folder, f->types_path);
    f->options.types_path = path;
    engine_start(f);
    assert_int_equal(count_changes(f, CHANGE_RESOURCE_TYPE_ADDED), 2);
    assert_non_null(strstr(model_resource_type(f->model, "One")->definition, "First"));
    assert_null(strstr(model_resource_type(f->model, "One")->definition, "mistakes"));
    assert_non_null(strstr(model_resource_type(f->model, "Unit")->definition, "unit.json:1: "));
    write_type(f, "../one.json", "{\"name\": \"One\", \"agent\": \"ocf:heartbeat:Third\"}");
    f->engine->methods->reload(f->engine);
    assert_non_null(strstr(model_resource_type(f->model, "One")->definition, "Third"));
}

static void start_application(struct engine_fixture *f)
{
    write_type(f, "slow.json",
               "{\"name\": \"Slow\", \"agent\": \"ocf:clusport:generic-application\","
               " \"looks_alive_ms\": 600000, \"is_alive_ms\": 600000, \"properties\": [{\"name\": "
               "\"CommandLine\","
               " \"format\": \"sz\", \"required\": true, \"parameter\": \"command_line\"}]}");
    engine_start(f);
    make(f, "Slow");
    assert_int_equal(ask(f, COMMAND_ONLINE_RESOURCE), ERR_IO_PENDING);
    assert_non_null(strstr(model_resource(f->model, RESOURCE)->failure, "CommandLine is not set"));
    assert_int_equal(ask(f, COMMAND_OFFLINE_RESOURCE), ERR_SUCCESS);
    set_text(f, "CommandLine", "sleep 600");
    assert_int_equal(ask(f, COMMAND_ONLINE_RESOURCE), ERR_IO_PENDING);
    await_state(f, RESOURCE_ONLINE);
}

static bool is_watched(struct engine_fixture *f, const void *context)
{
    _cleanup_free_ char *text = f->engine->methods->describe_watch(f->engine, RESOURCE);

    (void)context;
    return text;
}

static void select_watched(struct engine_fixture *f, const char *names)
{
    _cleanup_(property_table_fini) struct property_table table = {0};
    _cleanup_(buffer_fini) struct buffer list = {0};

    assert_int_equal(property_set_text(&table, "WatchResources", names), 0);
    assert_int_equal(property_list_encode(&table, &list), 0);
    assert_int_equal(
        ask_engine(f, (struct model_command){.kind = COMMAND_SET_PRIVATE_PROPERTIES,
                                             .object_type = OBJECT_CLUSTER,
                                             .object_id = model_cluster(f->model)->o.id,
                                             .data = list.data,
                                             .size = list.size}),
        ERR_SUCCESS);
}

static bool is_at_rest(struct engine_fixture *f, const void *context)
{
    (void)context;
    return f->engine->methods->is_at_rest(f->engine);
}

/* The polls are too rare for this test, so only the watch can notice the end. */
static void test_watch_and_shutdown(void **state)
{
    static const char *const selections[] = {"none", "other r", "other", "G", "G2 R2", ""};
    struct engine_fixture *f = *state;

    start_application(f);
    run_until(f, is_watched, NULL);
    for (size_t i = 0; i < ARRAY_SIZE(selections); i++) {
        select_watched(f, selections[i]);
        assert_int_equal(is_watched(f, NULL), i % 2);
    }
    assert_int_equal(kill(application_pid(f), SIGKILL), 0);
    run_until(f, not_online, NULL);
    await_state(f, RESOURCE_ONLINE);
    assert_false(is_at_rest(f, NULL));
    f->engine->methods->shut_down(f->engine);
    run_until(f, is_at_rest, NULL);
    assert_int_equal(model_resource(f->model, RESOURCE)->o.state, RESOURCE_OFFLINE);
    assert_true(model_resource(f->model, RESOURCE)->want_online);
}

/* The engine's clock runs, so a failure after the RestartPeriod does not count with earlier ones. */
static void test_restart_periods_end(void **state)
{
    struct engine_fixture *f = *state;
    _cleanup_(property_table_fini) struct property_table table = {0};
    _cleanup_(buffer_fini) struct buffer list = {0};

    engine_start(f);
    make(f, "ocf:heartbeat:Dummy");
    property_set_dword(&table, "RestartThreshold", 1);
    property_set_dword(&table, "RestartPeriod", 1);
    property_set_dword(&table, "RestartDelay", 5);
    property_set_dword(&table, "RetryPeriodOnFailure", UINT32_MAX);
    assert_int_equal(property_list_encode(&table, &list), 0);
    assert_int_equal(ask_engine(f, (struct model_command){.kind = COMMAND_SET_COMMON_PROPERTIES,
                                                          .object_type = OBJECT_RESOURCE,
                                                          .object_id = RESOURCE,
                                                          .data = list.data,
                                                          .size = list.size}),
                     ERR_SUCCESS);
    assert_int_equal(ask(f, COMMAND_ONLINE_RESOURCE), ERR_IO_PENDING);
    for (int i = 0; i < 2; i++) {
        await_state(f, RESOURCE_ONLINE);
        assert_int_equal(ask(f, COMMAND_FAIL_RESOURCE), ERR_SUCCESS);
    }
    await_state(f, RESOURCE_ONLINE);
}

static unsigned answers;

static void on_answer(void *context, uint64_t request, uint32_t code, const char *reason)
{
    const struct engine_fixture *f = context;

    (void)reason;
    assert_true(request == 1 && code == ERR_SUCCESS);
    assert_null(model_group(f->model, GROUP));
    answers++;
}

static bool is_answered(struct engine_fixture *f, const void *context)
{
    (void)f, (void)context;
    return answers > 0;
}

static void test_group_is_destroyed_when_it_has_stopped(void **state)
{
    struct engine_fixture *f = *state;

    f->options.host.answer = on_answer;
    start_application(f);
    assert_int_equal(
        ask_engine(f, (struct model_command){.kind = COMMAND_DESTROY_GROUP, .object_id = GROUP}),
        ENGINE_ANSWERS_LATER);
    run_until(f, is_answered, NULL);
    assert_null(model_resource(f->model, RESOURCE));
    make(f, "ocf:heartbeat:Dummy");
    assert_int_equal(ask(f, COMMAND_ONLINE_RESOURCE), ERR_IO_PENDING);
    await_state(f, RESOURCE_ONLINE);
    assert_int_equal(answers, 1);
}

int main(void)
{
#define CASE(f) cmocka_unit_test_setup_teardown(f, engine_setup, engine_teardown)
    const struct CMUnitTest tests[] = {
        CASE(test_start_reports),
        CASE(test_type_by_agent_name),
        CASE(test_unknown_types),
        CASE(test_failure_is_noticed_and_repaired),
        CASE(test_application_survives_the_engine),
        CASE(test_operation_without_agent),
        CASE(test_definition_files),
        CASE(test_first_folder_defines_a_type),
        CASE(test_watch_and_shutdown),
        CASE(test_restart_periods_end),
        CASE(test_group_is_destroyed_when_it_has_stopped),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
