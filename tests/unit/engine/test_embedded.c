/* SPDX-License-Identifier: MIT */
#include <dirent.h>
#include <signal.h>

#include "agent/agent.h"
#include "base/error.h"
#include "base/macro.h"
#include "engine_fixture.h"
#include "support/test.h"

/* Checks the embedded engine with real agents and files of types. Its decisions are checked in scenarios/. */

#define GROUP "aaaaaaaa-0000-4000-8000-000000000001"
#define RESOURCE "aaaaaaaa-0000-4000-8000-000000000002"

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
    assert_int_equal(ASK(f, .kind = COMMAND_CREATE_GROUP, .new_id = GROUP, .name = "G"),
                     ERR_SUCCESS);
    assert_int_equal(ASK(f, .kind = COMMAND_CREATE_RESOURCE, .new_id = RESOURCE, .parent_id = GROUP,
                         .name = "R", .type_name = type),
                     ERR_SUCCESS);
}

static uint32_t ask(struct engine_fixture *f, enum command_kind kind)
{
    return ASK(f, .kind = kind, .object_id = RESOURCE);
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
        assert_int_equal(ASK(f, .kind = COMMAND_CREATE_RESOURCE, .new_id = RESOURCE,
                             .parent_id = GROUP, .name = "R", .type_name = types[i]),
                         ERR_CLUSTER_RESOURCE_TYPE_NOT_FOUND);
    assert_int_equal(count_changes(f, CHANGE_RESOURCE_ADDED), 0);
}

static bool not_online(struct engine_fixture *f, const void *)
{
    return model_resource(f->model, RESOURCE)->o.state != RESOURCE_ONLINE;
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
    assert_int_equal(ask_to_set(f, COMMAND_SET_PRIVATE_PROPERTIES, OBJECT_RESOURCE, RESOURCE,
                                "CommandLine", "sleep 600"),
                     ERR_SUCCESS);
    assert_int_equal(ask(f, COMMAND_ONLINE_RESOURCE), ERR_IO_PENDING);
    await_state(f, RESOURCE_ONLINE);
}

static bool is_watched(struct engine_fixture *f, const void *)
{
    _cleanup_free_ char *text = f->engine->methods->describe_watch(f->engine, RESOURCE);

    return text;
}

static bool is_at_rest(struct engine_fixture *f, const void *)
{
    return f->engine->methods->is_at_rest(f->engine);
}

/* The polls are too rare for this test, so only the watch can notice the end. */
static void test_life_of_an_application(void **state)
{
    static const char *const selections[] = {"none", "other r", "other", "G", "G2 R2", ""};
    struct engine_fixture *f = *state;

    start_application(f);
    const pid_t first = application_pid(f);
    engine_restart(f); /* the new engine finds the application running, and keeps its process */
    run_until(f, is_watched, NULL);
    assert_int_equal(application_pid(f), first);
    for (size_t i = 0; i < ARRAY_SIZE(selections); i++) {
        set_watched_resources(f, selections[i]);
        assert_int_equal(is_watched(f, NULL), i % 2);
    }
    assert_int_equal(kill(first, SIGKILL), 0);
    run_until(f, not_online, NULL);
    await_state(f, RESOURCE_ONLINE);
    assert_int_not_equal(application_pid(f), first);
    assert_false(is_at_rest(f, NULL));
    f->engine->methods->shut_down(f->engine);
    run_until(f, is_at_rest, NULL);
    assert_int_equal(model_resource(f->model, RESOURCE)->o.state, RESOURCE_OFFLINE);
    assert_true(model_resource(f->model, RESOURCE)->want_online);
}

int main(void)
{
#define CASE(f) cmocka_unit_test_setup_teardown(f, engine_setup, engine_teardown)
    const struct CMUnitTest tests[] = {
        CASE(test_start_reports),
        CASE(test_type_by_agent_name),
        CASE(test_unknown_types),
        CASE(test_definition_files),
        CASE(test_first_folder_defines_a_type),
        CASE(test_life_of_an_application),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
