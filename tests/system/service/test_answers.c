/* SPDX-License-Identifier: MIT */
#include <time.h>

#include "support/wire_stub.h"

/* The content of answers: of control codes, of refusals, and for handles whose objects were deleted. */

/* Sends a control code, and returns its output. */
#define OUTPUT_OF(op, ...)                                                                         \
    ({                                                                                             \
        struct cmrp_##op a_ = {__VA_ARGS__, .output.capacity = 4096};                              \
        CALL(*state, op, &a_);                                                                     \
        assert_int_equal(a_.result, 0);                                                            \
        a_.output;                                                                                 \
    })

static int setup(void **state)
{
    return client_setup_with(state, (const char *const[]){"--networks", "lo", NULL});
}

static void assert_text(struct rpc_bytes output, const char *expected)
{
    _cleanup_free_ char *text = NULL;
    assert_int_equal(utf16_to_utf8(output.data, output.size / 2, &text), 0);
    assert_string_equal(text, expected);
    assert_int_equal(output.size, 2 * strlen(expected) + 2);
}

static void assert_numbers(struct rpc_bytes output, const uint32_t *expected, size_t count)
{
    struct reader r = reader_over(output.data, output.size);
    assert_int_equal(output.size, count * sizeof(*expected));
    for (size_t i = 0; i < count; i++)
        assert_int_equal(reader_u32(&r), expected[i]);
}

/* ---- control codes ---- */

static void a_group_tells_its_failovers_and_times(void **state)
{
    const time_t before = time(NULL);
    const struct rpc_context group = create_group(*state, "counted"),
                             resource = create_resource(*state, group, "counted", DUMMY);
    OUTPUT_OF(GroupControl, .group = group, .code = 0x0340005e,
              .input = one_property(*state, "FailoverThreshold", NULL, 5));
    OUTPUT_OF(GroupControl, .group = group, .code = 0x0340005e,
              .input = one_property(*state, "FailoverPeriod", NULL, 3));
    assert_numbers(OUTPUT_OF(GroupControl, .group = group, .code = 0x03000019),
                   (uint32_t[]){1, 5, 3}, 3);
    assert_numbers(OUTPUT_OF(ResourceControl, .resource = resource, .code = 0x01000011),
                   (uint32_t[]){0}, 1);
    assert_int_equal(RESULT_OF(*state, ResourceControl, .resource = resource, .code = 0x010001e1),
                     ERR_INVALID_STATE);
    start_and_wait(*state, resource, RESOURCE_ONLINE);
    const struct rpc_bytes changed =
        OUTPUT_OF(ResourceControl, .resource = resource, .code = 0x01002d5d);
    struct reader r = reader_over(changed.data, changed.size);
    assert_in_range(reader_u64(&r) / 10000000 - 11644473600, before, time(NULL) + 1);
    stop_and_wait(*state, resource);
}

static void only_a_network_name_has_a_network_name(void **state)
{
    const struct rpc_context group = create_group(*state, "named"),
                             name = create_resource(*state, group, "name", "Network Name"),
                             other = create_resource(*state, group, "nameless", DUMMY);
    OUTPUT_OF(ResourceControl, .resource = name, .code = 0x01400086,
              .input = one_property(*state, "Name", "shop", 0));
    assert_text(OUTPUT_OF(ResourceControl, .resource = name, .code = 0x01000169), "shop");
    assert_int_equal(RESULT_OF(*state, ResourceControl, .resource = other, .code = 0x01000169),
                     ERR_INVALID_FUNCTION);
    assert_int_equal(RESULT_OF(*state, ResourceControl, .resource = other, .code = 0x01000191),
                     ERR_INVALID_FUNCTION);
    EXPECT_OK(*state, CanResourceBeDependent, .resource = other, .dependent = name);
    struct cmrp_CreateResTypeEnum of_type = {.type_name = "Network Name", .type = 2};
    CALL(*state, CreateResTypeEnum, &of_type);
    assert_int_equal(of_type.list.count, 1);
    assert_string_equal(of_type.list.entries[0].name, "name");
    of_type.type = 1;
    CALL(*state, CreateResTypeEnum, &of_type);
    assert_int_equal(of_type.list.count, 1);
    assert_string_equal(of_type.list.entries[0].name, "node1");
}

static void the_cluster_and_its_parts_answer(void **state)
{
    const struct rpc_context cluster = open_cluster(*state);
    struct cmrp_CreateEnum all = REPLY_OF(*state, CreateEnum, .type = 0x30);
    assert_int_equal(all.list.count, 2);
    struct cmrp_OpenNetInterface open = {.name = all.list.entries[1].name};
    CALL(*state, OpenNetInterface, &open);
    assert_text(
        OUTPUT_OF(NetInterfaceControl, .netinterface = open.netinterface, .code = 0x06000035),
        all.list.entries[0].name);
    assert_text(
        OUTPUT_OF(NetInterfaceControl, .netinterface = open.netinterface, .code = 0x06000031),
        "node1");
    /* Without a voter that goes down, the quorum stays. */
    assert_numbers(OUTPUT_OF(ClusterControl, .cluster = cluster, .code = 0x07000049),
                   (uint32_t[]){0}, 1);
    assert_numbers(OUTPUT_OF(ResourceTypeControl, .cluster = cluster, .type_name = "Physical Disk",
                             .code = 0x020001ed),
                   (uint32_t[]){0}, 1);
    static const uint32_t for_storage[] = {0x020001ed, 0x02000195, 0x0200022d, 0x02000231};
    for (size_t i = 0; i < ARRAY_SIZE(for_storage); i++)
        assert_int_equal(RESULT_OF(*state, ResourceTypeControl, .cluster = cluster,
                                   .type_name = "IP Address", .code = for_storage[i]),
                         ERR_INVALID_FUNCTION);
}

/* A node works on at most 256 questions at a time. */
static void answered_questions_make_room_for_others(void **state)
{
    const struct rpc_context node = open_node(*state);
    for (unsigned i = 0; i < 300; i++)
        assert_true(OUTPUT_OF(NodeControl, .node = node, .code = 0x04000041).size > 2);
}

static void a_set_of_groups_has_properties(void **state)
{
    _cleanup_(property_table_fini) struct property_table common = {0}, read_only = {0};
    struct cmrp_CreateGroupSet create = REPLY_OF(*state, CreateGroupSet, .name = "stage");
    struct private_FindGroupSet find = PRIVATE_REPLY_OF(*state, FindGroupSet, .name = "stage");
    assert_text(OUTPUT_OF(GroupSetControl, .set = create.set, .code = 0x08000029), "stage");
    assert_text(OUTPUT_OF(GroupSetControl, .set = create.set, .code = 0x08000039), find.id);
    assert_text(OUTPUT_OF(GroupSetControl, .set = create.set, .code = 0x08002d75), "");
    OUTPUT_OF(GroupSetControl, .set = create.set, .code = 0x0840005e,
              .input = one_property(*state, "StartupDelay", NULL, 7));
    struct rpc_bytes list = OUTPUT_OF(GroupSetControl, .set = create.set, .code = 0x08000059);
    assert_int_equal(property_list_decode(list.data, list.size, &common), 0);
    assert_int_equal(property_find(&common, "StartupDelay")->number, 7);
    list = OUTPUT_OF(GroupSetControl, .set = create.set, .code = 0x08000055);
    assert_int_equal(property_list_decode(list.data, list.size, &read_only), 0);
    assert_string_equal(property_find(&read_only, "Name")->data, "stage");
    assert_int_equal(RESULT_OF(*state, GroupSetControl, .set = create.set, .code = 0x08000005),
                     ERR_INVALID_FUNCTION);
    assert_int_equal(RESULT_OF(*state, GroupSetControl, .set = create.set, .code = 0x03000029),
                     ERR_INVALID_FUNCTION);
    assert_int_equal(RESULT_OF(*state, GroupSetControl, .set = create.set, .code = 0x0840005e),
                     ERR_RPC_X_BAD_STUB_DATA);
}

/* ---- refusals ---- */

static void assert_refused(const struct client *client, uint32_t result, const char *reason)
{
    assert_int_not_equal(result, 0);
    if (!client->arena.reason || !strstr(client->arena.reason, reason))
        fail_msg("'%s' is not in '%s'", reason, client->arena.reason ? client->arena.reason : "");
}

static void refusals_say_what_to_do(void **state)
{
    const struct rpc_context left = create_group(*state, "left"),
                             right = create_group(*state, "right"),
                             one = create_resource(*state, left, "one", DUMMY),
                             two = create_resource(*state, right, "two", DUMMY);
    assert_refused(*state,
                   RESULT_OF(*state, AddResourceDependency, .resource = one, .depends_on = two),
                   "clusport resource move 'one' --group 'right'");
    assert_refused(*state,
                   RESULT_OF(*state, GroupControl, .group = left, .code = 0x0340005e,
                             .input = one_property(*state, "Priority", "high", 0)),
                   "'Priority' does not take this value");
    assert_refused(*state, RESULT_OF(*state, MoveGroup, .group = left), "only one node");
    for (char name[] = "a"; *name < 'i'; (*name)++)
        create_resource(*state, left, name, DUMMY);
    assert_refused(*state, RESULT_OF(*state, DeleteGroup, .group = left),
                   "still has: one, a, b, c, d, e, f, g, ...; ");
    const struct rpc_context node = open_node(*state);
    EXPECT_OK(*state, PauseNode, .node = node);
    assert_refused(*state, RESULT_OF(*state, OnlineGroup, .group = right), "paused: node1; ");
    EXPECT_OK(*state, ResumeNode, .node = node);
}

/* ---- deleted objects ---- */

/* Returns whether the operation works on the object of such a handle. */
static bool uses_object(const struct rpc_op *op, unsigned kind)
{
    if (op->access == RPC_UNSUPPORTED || strstr(op->name, "Notify"))
        return false;
    for (unsigned i = 0; i < op->param_count; i++)
        if (op->params[i].type == kind && op->params[i].direction == RPC_IN)
            return true;
    return false;
}

static void expect_deleted(struct peer *p, const struct handles *h, unsigned kind, uint32_t error,
                           const char *exceptions)
{
    for (unsigned n = 0; n < rpc_cmrp.op_count; n++) {
        const struct rpc_op *op = rpc_interface_op(&rpc_cmrp, n);
        if (!op || !uses_object(op, kind))
            continue;
        _cleanup_(buffer_fini) struct buffer stub = {0};
        _cleanup_free_ char *word = text_format(" %s ", op->name);
        void *args = rpc_arena_alloc(&p->arena, op->args_size);
        make_stub(p, op, h, &stub);
        assert_int_equal(ndr_decode(op, RPC_IN, stub.data, stub.size, &p->arena, args), 0);
        peer_call(p, &rpc_cmrp, op, args);
        const uint32_t result = rpc_op_status(op, args);
        if (strstr(exceptions, word) ? result == 0 : result != error)
            fail_msg("%s: %u", op->name, result);
    }
}

/* The exceptions fail with another code, most of them for the flags or data of this test. */
static void handles_of_deleted_objects_are_refused(void **state)
{
    struct peer p;
    struct handles h;
    peer_connect(&p, service_socket(((struct client *)*state)->service));
    open_handles(&p, &h);
    struct cmrp_DeleteResource resource = {.resource = h.of[RPC_CONTEXT_RESOURCE]};
    PEER_CALL(&p, DeleteResource, &resource);
    expect_deleted(&p, &h, RPC_CONTEXT_RESOURCE, ERR_RESOURCE_NOT_AVAILABLE,
                   " ChangeResourceGroupEx SetQuorumResource ");
    struct cmrp_DeleteGroup group = {.group = h.of[RPC_CONTEXT_GROUP]};
    PEER_CALL(&p, DeleteGroup, &group);
    expect_deleted(&p, &h, RPC_CONTEXT_GROUP, ERR_GROUP_NOT_AVAILABLE,
                   " ChangeResourceGroupEx CancelClusterGroupOperation AddGroupToGroupSetEx ");
    struct cmrp_CreateKey key = {.parent = h.of[RPC_CONTEXT_KEY], .subkey = "victim"};
    PEER_CALL(&p, CreateKey, &key);
    struct cmrp_DeleteKey delete_key = {.key = key.parent, .subkey = "victim"};
    PEER_CALL(&p, DeleteKey, &delete_key);
    h.of[RPC_CONTEXT_KEY] = key.key;
    expect_deleted(&p, &h, RPC_CONTEXT_KEY, ERR_KEY_DELETED, " CreateKey ExecuteBatch ");
    peer_close(&p);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_group_tells_its_failovers_and_times),
        cmocka_unit_test(only_a_network_name_has_a_network_name),
        cmocka_unit_test(the_cluster_and_its_parts_answer),
        cmocka_unit_test(answered_questions_make_room_for_others),
        cmocka_unit_test(a_set_of_groups_has_properties),
        cmocka_unit_test(refusals_say_what_to_do),
        cmocka_unit_test(handles_of_deleted_objects_are_refused),
    };
    return cmocka_run_group_tests(tests, setup, client_teardown);
}
