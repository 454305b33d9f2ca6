/* SPDX-License-Identifier: MIT */
#include "engine_fixture.h"

#include "base/error.h"
#include "change/registry_batch.h"
#include "support/service.h"
#include "support/test.h"

/* The engine that follows Pacemaker, with an adapter that reports one node and hears nothing. */

static void hear_quorum(void *context, bool quorate)
{
    (void)context;
    (void)quorate;
}

static bool has_node(struct engine_fixture *f, const void *name)
{
    return model_cluster(f->model) && model_node(f->model, name);
}

static void start(struct engine_fixture *f)
{
    assert_int_equal(setenv("TEST_REPORTS", "/dev/null", 1), 0);
    f->options.adapter = source_path("tests/support/single_node_adapter");
    f->options.host.quorum = hear_quorum;
    assert_int_equal(engine_pacemaker_create(&f->engine), 0);
    assert_int_equal(f->engine->methods->start(f->engine, &f->options), 0);
    run_until(f, has_node, "node1");
}

#define ASK(f, ...) ask_engine(f, (struct model_command){__VA_ARGS__})

static void the_registry_is_the_models(void **state)
{
    struct engine_fixture *f = *state;
    start(f);
    size_t keys = count_changes(f, CHANGE_REGISTRY_NAME);
    size_t values = count_changes(f, CHANGE_REGISTRY_VALUE);
    assert_int_equal(ASK(f, .kind = COMMAND_CREATE_KEY, .object_id = "A\\B"), 0);
    assert_int_equal(ASK(f, .kind = COMMAND_SET_VALUE, .object_id = "A\\B", .name = "v",
                         .number = 3, .data = "x", .size = 1),
                     0);
    assert_int_equal(
        ASK(f, .kind = COMMAND_SET_KEY_SECURITY, .object_id = "A", .data = "sd", .size = 2), 0);
    assert_int_equal(map_count(model_key(f->model, "A\\B")->values), 1);
    assert_int_equal(model_key(f->model, "A")->security_size, 2);
    assert_int_equal(ASK(f, .kind = COMMAND_DELETE_KEY, .object_id = "A"), ERR_DIR_NOT_EMPTY);
    assert_int_equal(ASK(f, .kind = COMMAND_DELETE_VALUE, .object_id = "A\\B", .name = "v"), 0);
    assert_int_equal(ASK(f, .kind = COMMAND_DELETE_KEY, .object_id = "A\\B"), 0);
    assert_null(model_key(f->model, "A\\B"));
    _cleanup_(buffer_fini) struct buffer batch = {0};
    const struct registry_command gone = {.kind = REGISTRY_DELETE_KEY, .name = "A"};
    assert_int_equal(registry_batch_append(&batch, &gone), 0);
    assert_int_equal(ASK(f, .kind = COMMAND_EXECUTE_BATCH, .data = batch.data, .size = batch.size),
                     0);
    assert_null(model_key(f->model, "A"));
    assert_int_equal(count_changes(f, CHANGE_REGISTRY_NAME), keys + 4);
    assert_int_equal(count_changes(f, CHANGE_REGISTRY_VALUE), values + 2);
}

static void so_are_resource_types(void **state)
{
    static const char type[] = "{\"name\": \"Own\", \"agent\": \"ocf:heartbeat:Dummy\"}";
    struct engine_fixture *f = *state;
    start(f);
    assert_int_equal(ASK(f, .kind = COMMAND_DEFINE_TYPE, .data = type, .size = strlen(type)), 0);
    assert_non_null(model_resource_type(f->model, "Own"));
    assert_int_equal(ASK(f, .kind = COMMAND_REMOVE_TYPE, .name = "Own"), 0);
    assert_null(model_resource_type(f->model, "Own"));
}

static uint32_t set_text_of_node(struct engine_fixture *f, enum command_kind kind, const char *name)
{
    _cleanup_(property_table_fini) struct property_table t = {0};
    _cleanup_(buffer_fini) struct buffer list = {0};
    assert_int_equal(property_set_text(&t, name, "left"), 0);
    assert_int_equal(property_list_encode(&t, &list), 0);
    return ASK(f, .kind = kind, .object_type = OBJECT_NODE, .object_id = "1", .data = list.data,
               .size = list.size);
}

static void so_are_properties_of_nodes_and_the_clusters_name(void **state)
{
    struct engine_fixture *f = *state;
    start(f);
    assert_int_equal(set_text_of_node(f, COMMAND_SET_COMMON_PROPERTIES, "Description"), 0);
    assert_int_equal(set_text_of_node(f, COMMAND_SET_PRIVATE_PROPERTIES, "Rack"), 0);
    assert_int_equal(set_text_of_node(f, COMMAND_SET_PRIVATE_PROPERTIES, "Pacemaker.rack"),
                     ERR_RESOURCE_PROPERTY_UNCHANGEABLE);
    assert_int_equal(ASK(f, .kind = COMMAND_SET_CLUSTER_NAME, .name = "shop"),
                     ERR_RESOURCE_PROPERTIES_STORED);
    assert_string_equal(model_cluster(f->model)->o.name, "shop");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(the_registry_is_the_models, engine_setup, engine_teardown),
        cmocka_unit_test_setup_teardown(so_are_resource_types, engine_setup, engine_teardown),
        cmocka_unit_test_setup_teardown(so_are_properties_of_nodes_and_the_clusters_name,
                                        engine_setup, engine_teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
