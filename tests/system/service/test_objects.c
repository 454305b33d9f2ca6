/* SPDX-License-Identifier: MIT */
#include "support/service_client.h"

static void cluster_tells_its_names(void **state)
{
    struct cmrp_GetClusterName a = REPLY_OF(*state, GetClusterName);
    assert_int_equal(a.result, 0);
    assert_string_equal(a.cluster_name, "testcluster");
    assert_string_equal(a.node_name, "node1");
    struct cmrp_GetClusterVersion2 v = REPLY_OF(*state, GetClusterVersion2);
    assert_int_equal(v.version_info.size, 20);
    assert_string_equal(v.vendor_id, "ClusPort");
    assert_int_equal(RESULT_OF(*state, GetClusterVersion), ERR_CALL_NOT_IMPLEMENTED);
}

static void what_is_not_there_has_its_own_error(void **state)
{
    char *names[] = {"", "no such thing"};
    for (size_t i = 0; i < ARRAY_SIZE(names); i++) {
        struct cmrp_OpenResource resource = REPLY_OF(*state, OpenResource, .name = names[i]);
        assert_int_equal(resource.status, ERR_RESOURCE_NOT_FOUND);
        assert_int_equal(resource.rpc_status, 0);
        assert_int_equal(REPLY_OF(*state, OpenGroup, .name = names[i]).status, ERR_GROUP_NOT_FOUND);
        assert_int_equal(REPLY_OF(*state, OpenNode, .name = names[i]).status,
                         ERR_CLUSTER_NODE_NOT_FOUND);
        assert_int_equal(REPLY_OF(*state, OpenNetwork, .name = names[i]).status,
                         ERR_CLUSTER_NETWORK_NOT_FOUND);
        assert_int_equal(REPLY_OF(*state, OpenNetInterface, .name = names[i]).status,
                         ERR_CLUSTER_NETINTERFACE_NOT_FOUND);
    }
}

static void a_name_that_is_taken_has_the_documented_code(void **state)
{
    assert_int_equal(RESULT_OF(*state, SetGroupName, .group = create_group(*state, "Store"),
                               .name = "Cluster Group"),
                     ERR_ALREADY_EXISTS);
}

static void preferred_owners_are_ids_of_nodes(void **state)
{
    struct rpc_context group = create_group(*state, "Prefers");
    char *ids[] = {"1", "1", "2"};
    struct cmrp_SetGroupNodeList set = {.group = group, .nodes = {ids, 3}};
    CALL(*state, SetGroupNodeList, &set);
    assert_int_equal(set.result, ERR_ASSERTION_FAILURE);
    ids[2] = "node1";
    CALL(*state, SetGroupNodeList, &set);
    assert_int_equal(set.result, ERR_ASSERTION_FAILURE);
    set.nodes.count = 2;
    CALL(*state, SetGroupNodeList, &set);
    assert_int_equal(set.result, 0);
    EXPECT_OK(*state, DeleteGroup, .group = group);
    CALL(*state, SetGroupNodeList, &set);
    assert_int_equal(set.result, ERR_GROUP_NOT_AVAILABLE);
}

static void type_must_be_known_or_installed(void **state)
{
    struct rpc_context group = create_group(*state, "Types");
    struct cmrp_CreateResource a = {
        .group = group, .name = "X", .type_name = "ocf:heartbeat:NoSuchAgent"};
    CALL(*state, CreateResource, &a);
    assert_int_equal(a.status, ERR_CLUSTER_RESOURCE_TYPE_NOT_FOUND);
    struct cmrp_CreateResTypeEnum e = {.type_name = "Physical Disk", .type = 0xff};
    CALL(*state, CreateResTypeEnum, &e);
    assert_int_equal(e.result, 0);
    e.type_name = "INVALID";
    CALL(*state, CreateResTypeEnum, &e);
    assert_int_equal(e.result, ERR_CLUSTER_RESOURCE_TYPE_NOT_FOUND);
    EXPECT_OK(*state, CreateResourceType, .type_name = "My Type", .display_name = "Mine",
              .dll_name = DUMMY, .looks_alive = 5000, .is_alive = 60000);
    create_resource(*state, group, "Of my type", "My Type");
    assert_int_not_equal(RESULT_OF(*state, DeleteResourceType, .type_name = "My Type"), 0);
}

static bool lists(const struct rpc_enum_list *list, uint32_t type, const char *name)
{
    for (uint32_t i = 0; i < list->count; i++)
        if (list->entries[i].type == type && text_equal(list->entries[i].name, name))
            return true;
    return false;
}

static void enumeration_knows_its_bits(void **state)
{
    struct rpc_context group = create_group(*state, "Listed");
    create_resource(*state, group, "Listed too", DUMMY);
    struct cmrp_CreateEnum a = REPLY_OF(*state, CreateEnum, .type = 0x3f);
    assert_int_equal(a.result, 0);
    assert_true(lists(&a.list, 1, "node1"));
    assert_true(lists(&a.list, 2, "Physical Disk"));
    assert_true(lists(&a.list, 4, "Listed too"));
    assert_true(lists(&a.list, 8, "Listed"));
    uint32_t unknown[] = {0x40, 0x80, 0x100};
    for (size_t i = 0; i < ARRAY_SIZE(unknown); i++)
        assert_int_equal(RESULT_OF(*state, CreateEnum, .type = unknown[i]), ERR_INVALID_PARAMETER);
    struct cmrp_CreateEnumEx ex = {.cluster = open_cluster(*state), .type = 8};
    CALL(*state, CreateEnumEx, &ex);
    assert_int_equal(ex.ids.count, ex.names.count);
    struct cmrp_CreateGroupResourceEnum in_group = {.group = group, .type = 0xc3};
    CALL(*state, CreateGroupResourceEnum, &in_group);
    assert_true(lists(&in_group.list, 1, "Listed too"));
    assert_true(lists(&in_group.list, 2, "node1"));
    const struct rpc_context node = open_node(*state);
    struct cmrp_CreateNodeEnum on_node = {.node = node, .type = 0xc2};
    CALL(*state, CreateNodeEnum, &on_node);
    assert_int_equal(on_node.result, 0);
    assert_true(lists(&on_node.list, 2, "Listed"));
    assert_int_equal(RESULT_OF(*state, CreateNodeEnumEx, .node = node, .type = 0xc2),
                     ERR_INVALID_PARAMETER);
    struct cmrp_CreateResourceEnum all = {.cluster = ex.cluster};
    CALL(*state, CreateResourceEnum, &all);
    assert_int_equal(all.result, 0);
    assert_true(all.list.count > 0);
}

/* ---- control codes ---- */

static void control_codes_answer_as_documented(void **state)
{
    struct rpc_context group = create_group(*state, "Controlled");
    struct rpc_context r = create_resource(*state, group, "Thing", DUMMY);
    struct rpc_bytes out;
    assert_int_equal(resource_control(*state, r, 0, NULL, 0, &out), ERR_INVALID_FUNCTION);
    assert_int_equal(resource_control(*state, r, 0x03000029, NULL, 0, &out), ERR_INVALID_FUNCTION);
    assert_int_equal(resource_control(*state, r, 0x0100002d, NULL, 0, &out), 0);
    _cleanup_free_ char *type = NULL;
    assert_int_equal(utf16_to_utf8(out.data, out.size / 2, &type), 0);
    assert_string_equal(type, DUMMY);
    assert_int_equal(out.size, 2 * (strlen(DUMMY) + 1));
    uint32_t sizes[][2] = {{0x01000005, 4}, {0x01000009, 4}, {0x0100000d, 8}, {0x01000039, 74}};
    for (size_t i = 0; i < ARRAY_SIZE(sizes); i++) {
        assert_int_equal(resource_control(*state, r, sizes[i][0], NULL, 0, &out), 0);
        assert_int_equal(out.size, sizes[i][1]);
    }
    static const uint32_t of_properties[] = {0x01000051, 0x01000055, 0x01000065, 0x01000079,
                                             0x0100007d, 0x01000081, 0x0100008d};
    for (size_t i = 0; i < ARRAY_SIZE(of_properties); i++)
        assert_int_equal(resource_control(*state, r, of_properties[i], NULL, 0, &out), 0);

    /* The library refuses such a list itself if it has to convert its strings. */
    const struct rpc_bytes list = one_property(*state, "Description", "cut short", 0);
    assert_int_equal(resource_control(*state, r, 0x0140005e, list.data, list.size - 10, &out),
                     ERR_INSUFFICIENT_BUFFER);

    struct cmrp_ResourceControl small = {
        .resource = r, .code = 0x01000029, .output = {.capacity = 4}};
    CALL(*state, ResourceControl, &small);
    assert_int_equal(small.result, ERR_MORE_DATA);
    assert_int_equal(small.required, 12);
    assert_int_equal(small.output.size, 0);
}

static void all_kinds_of_objects_have_control_codes(void **state)
{
    struct rpc_context cluster = open_cluster(*state);
    uint32_t functions[] = {0x51, 0x55, 0x59, 0x65, 0x79, 0x7d, 0x81, 0x8d};
    const struct rpc_context node = open_node(*state);
    for (size_t i = 0; i < ARRAY_SIZE(functions); i++) {
        EXPECT_OK(*state, ClusterControl, .cluster = cluster, .code = 0x07000000 | functions[i],
                  .output = {.capacity = 65536});
        EXPECT_OK(*state, NodeControl, .node = node, .code = 0x04000000 | functions[i],
                  .output = {.capacity = 65536});
        struct cmrp_ResourceTypeControl t = {.cluster = cluster,
                                             .type_name = "Physical Disk",
                                             .code = 0x02000000 | functions[i],
                                             .output = {.capacity = 65536}};
        CALL(*state, ResourceTypeControl, &t);
        assert_int_equal(t.result, 0);
        t.type_name = "INVALID";
        CALL(*state, ResourceTypeControl, &t);
        assert_int_equal(t.result, ERR_CLUSTER_RESOURCE_TYPE_NOT_FOUND);
    }
    assert_int_equal(REPLY_OF(*state, ClusterControl, .cluster = cluster, .code = 0x0700003d,
                              .output = {.capacity = 512})
                         .output.size,
                     2 * sizeof("testcluster"));
}

static void two_clients_see_the_same(void **state)
{
    struct client *one = *state;
    struct client two = {.service = one->service};
    client_connect(&two);
    struct rpc_context group = create_group(one, "Common");
    assert_int_equal(group_code(&two, "Common"), 0);
    struct cmrp_GetGroupState foreign = {.group = group};
    assert_int_equal(call_cmrp(&two, &cmrp_op_GetGroupState, &foreign), ERR_INVALID_HANDLE);
    client_close(&two);
    assert_int_equal(group_code(one, "Common"), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(cluster_tells_its_names),
        cmocka_unit_test(what_is_not_there_has_its_own_error),
        cmocka_unit_test(a_name_that_is_taken_has_the_documented_code),
        cmocka_unit_test(preferred_owners_are_ids_of_nodes),
        cmocka_unit_test(type_must_be_known_or_installed),
        cmocka_unit_test(enumeration_knows_its_bits),
        cmocka_unit_test(control_codes_answer_as_documented),
        cmocka_unit_test(all_kinds_of_objects_have_control_codes),
        cmocka_unit_test(two_clients_see_the_same),
    };
    return cmocka_run_group_tests(tests, client_setup, client_teardown);
}
