/* SPDX-License-Identifier: MIT */
#include "adapter_fixture.h"

#include "change/registry_batch.h"

/* Checks the requests that the Pacemaker engine leaves to the model. */

static void the_registry_is_the_models(void **state)
{
    struct engine_fixture *f = *state;
    start_leading(f);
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
    start_leading(f);
    assert_int_equal(ASK(f, .kind = COMMAND_DEFINE_TYPE, .data = type, .size = strlen(type)), 0);
    assert_non_null(model_resource_type(f->model, "Own"));
    assert_int_equal(ASK(f, .kind = COMMAND_REMOVE_TYPE, .name = "Own"), 0);
    assert_null(model_resource_type(f->model, "Own"));
}

static void so_are_properties_of_nodes_and_the_clusters_name(void **state)
{
    struct engine_fixture *f = *state;
    start_leading(f);
    assert_int_equal(
        ask_to_set(f, COMMAND_SET_COMMON_PROPERTIES, OBJECT_NODE, "1", "Description", "left"), 0);
    assert_int_equal(
        ask_to_set(f, COMMAND_SET_PRIVATE_PROPERTIES, OBJECT_NODE, "1", "Rack", "left"), 0);
    assert_int_equal(
        ask_to_set(f, COMMAND_SET_PRIVATE_PROPERTIES, OBJECT_NODE, "1", "Pacemaker.rack", "left"),
        ERR_RESOURCE_PROPERTY_UNCHANGEABLE);
    assert_int_equal(ASK(f, .kind = COMMAND_SET_CLUSTER_NAME, .name = "shop"),
                     ERR_RESOURCE_PROPERTIES_STORED);
    assert_string_equal(model_cluster(f->model)->o.name, "shop");
}

static void the_name_follows_corosync_until_a_program_sets_it(void **state)
{
    struct engine_fixture *f = *state;
    start_leading(f);
    report_and_wait(f, "{'report':'state','cluster':''}\n");
    assert_string_equal(model_cluster(f->model)->o.name, "prod");
    report_and_wait(f, "{'report':'state','cluster':'shop'}\n");
    assert_string_equal(model_cluster(f->model)->o.name, "shop");
    report_and_wait(f, "{'report':'state','cluster':'mall'}\n");
    assert_string_equal(model_cluster(f->model)->o.name, "mall");
    assert_int_equal(ASK(f, .kind = COMMAND_SET_CLUSTER_NAME, .name = "own"),
                     ERR_RESOURCE_PROPERTIES_STORED);
    report_and_wait(f, "{'report':'state','cluster':'shop'}\n");
    assert_string_equal(model_cluster(f->model)->o.name, "own");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(the_registry_is_the_models),
        TEST(so_are_resource_types),
        TEST(so_are_properties_of_nodes_and_the_clusters_name),
        TEST(the_name_follows_corosync_until_a_program_sets_it),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
