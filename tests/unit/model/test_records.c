/* SPDX-License-Identifier: MIT */
#include "fixture.h"

#include <string.h>

/* An engine records the decisions of another manager. No failover manager takes part in these tests. */

static void two_nodes(struct fixture *f)
{
    struct model_command second = {.kind = COMMAND_NODE_STARTED, .object_id = "2", .name = "n2"};
    fixture_start(f);
    assert_int_equal(fixture_step(f, &second), 0);
    assert_int_equal(create_group(f, "G"), 0);
    assert_int_equal(create_resource(f, "G", "A"), 0);
    assert_int_equal(create_resource(f, "G", "B"), 0);
    forget_log(f);
}

static const struct resource *resource(const struct fixture *f, const char *name)
{
    const struct resource *r = model_resource(f->m, name);
    assert_non_null(r);
    return r;
}

/* A group failed on one node and was recovered on another: all of it is one transaction. */
static void states_and_owners_are_recorded_and_announced(void **state)
{
    (void)state;
    struct fixture f;
    two_nodes(&f);
    record_state(&f, "A", RESOURCE_ONLINE);
    record_state(&f, "B", RESOURCE_ONLINE);
    forget_log(&f);
    fixture_begin(&f, REASON_FAILOVER);
    model_record_state(f.m, resource(&f, "A"), RESOURCE_FAILED, NULL, REASON_FAILURE);
    model_record_owner(f.m, model_group(f.m, "G"), model_node(f.m, "n2"));
    model_record_owner(f.m, model_group(f.m, "G"), model_node(f.m, "n2"));
    model_record_state(f.m, resource(&f, "A"), RESOURCE_ONLINE, NULL, REASON_NONE);
    model_record_state(f.m, resource(&f, "A"), RESOURCE_ONLINE, NULL, REASON_NONE);
    model_record_wanted(f.m, &resource(&f, "A")->o, true);
    fixture_end(&f, ERR_SUCCESS);
    EXPECT(&f, "resource.state A Online>Failed failure", "group.state G Online>Failed failure",
           "node.group-lost n1 ->'g-1' failover", "group.owner-node G '1'>'2' failover",
           "node.group-gained n2 ->'g-1' failover", "resource.state A Failed>Online failover",
           "group.state G Failed>Online failover");
    fixture_reload(&f);
    assert_int_equal(resource_state(&f, "A"), RESOURCE_ONLINE);
    assert_int_equal(group_state(&f, "G"), GROUP_ONLINE);
    assert_string_equal(model_group(f.m, "G")->owner->o.name, "n2");
    assert_int_equal(model_node(f.m, "n2")->groups.count, 1);
    assert_true(resource(&f, "A")->want_online);
    const int64_t moved_ns = model_group(f.m, "G")->moved_ns;
    assert_true(moved_ns > 0);
    fixture_begin(&f, REASON_ENGINE); /* who goes offline and comes back has not moved */
    model_record_owner(f.m, model_group(f.m, "G"), NULL);
    model_record_owner(f.m, model_group(f.m, "G"), model_node(f.m, "n2"));
    fixture_end(&f, ERR_SUCCESS);
    assert_true(model_group(f.m, "G")->moved_ns == moved_ns);
    fixture_fini(&f);
}

static void the_last_failure_and_degradation_are_kept(void **state)
{
    (void)state;
    struct fixture f;
    two_nodes(&f);
    int64_t failed_ns = f.now_ns;
    fixture_begin(&f, REASON_ENGINE);
    model_record_failure(f.m, resource(&f, "A"), "first", 0);
    model_record_failure(f.m, resource(&f, "A"), "monitor: \xff \"no answer\"", 0);
    model_record_degraded(f.m, resource(&f, "A"), true);
    fixture_end(&f, ERR_SUCCESS);
    expect_nothing(&f); /* there is no kind of change for these */
    f.now_ns += 1000 * MS;
    fixture_reload(&f);
    assert_string_equal(resource(&f, "A")->failure, "monitor: ? \"no answer\"");
    assert_true(resource(&f, "A")->failure_time_ns == failed_ns);
    assert_true(resource(&f, "A")->degraded);
    assert_null(resource(&f, "B")->failure);
    assert_false(resource(&f, "B")->degraded);
    fixture_begin(&f, REASON_ENGINE);
    model_record_degraded(f.m, resource(&f, "A"), false);
    fixture_end(&f, ERR_SUCCESS);
    fixture_reload(&f);
    assert_false(resource(&f, "A")->degraded);
    fixture_fini(&f);
}

/* A stored state may be out of date until an engine has checked it. */
static void nothing_is_verified_after_a_load(void **state)
{
    (void)state;
    struct fixture f;
    two_nodes(&f);
    record_state(&f, "A", RESOURCE_ONLINE);
    assert_true(resource(&f, "A")->verified);
    fixture_reload(&f);
    assert_false(resource(&f, "A")->verified);
    assert_int_equal(resource_state(&f, "A"), RESOURCE_ONLINE);
    fixture_begin(&f, REASON_ENGINE);
    model_record_verified(f.m, resource(&f, "A"), true);
    fixture_end(&f, ERR_SUCCESS);
    assert_true(resource(&f, "A")->verified);
    assert_false(resource(&f, "B")->verified);
    fixture_fini(&f);
}

static uint32_t node_seen(struct fixture *f, const char *id, const char *name, uint32_t node_state,
                          const char *detail)
{
    return fixture_step(f, &(struct model_command){.kind = COMMAND_NODE_SEEN,
                                                   .object_id = id,
                                                   .name = name,
                                                   .number = node_state,
                                                   .detail = detail});
}

/* Another engine's nodes come, change and go; a new reason alone is a change of a property. */
static void nodes_are_seen_and_go(void **state)
{
    (void)state;
    struct fixture f;
    two_nodes(&f);
    assert_int_equal(node_seen(&f, "3", "n3", NODE_JOINING, NULL), 0);
    EXPECT(&f, "node.added n3 ->Joining engine");
    assert_int_equal(node_seen(&f, "3", "n3", NODE_DOWN, "waits for fencing"), 0);
    EXPECT(&f, "node.state n3 Joining>Down engine");
    assert_int_equal(node_seen(&f, "3", "n3", NODE_DOWN, "waits for fencing"), 0);
    expect_nothing(&f);
    assert_int_equal(node_seen(&f, "3", "n3", NODE_DOWN, "fenced"), 0);
    forget_log(&f);
    fixture_reload(&f);
    assert_string_equal(model_node(f.m, "n3")->o.detail, "fenced");

    fixture_begin(&f, REASON_ENGINE);
    model_record_owner(f.m, model_group(f.m, "G"), model_node(f.m, "n3"));
    model_record_node(f.m, resource(&f, "A"), model_node(f.m, "n2"));
    fixture_end(&f, ERR_SUCCESS);
    assert_string_equal(resource_node(resource(&f, "A"))->o.name, "n2");
    assert_string_equal(resource_node(resource(&f, "B"))->o.name, "n3");
    forget_log(&f);
    struct model_command gone = {.kind = COMMAND_NODE_GONE, .object_id = "3"};
    assert_int_equal(fixture_step(&f, &gone), 0);
    EXPECT(&f, "node.group-lost n3 ->'g-1' engine", "group.owner-node G '3'>'' engine",
           "node.deleted n3 Down>- engine");
    assert_null(resource_node(resource(&f, "B")));
    fixture_reload(&f);
    assert_string_equal(resource_node(resource(&f, "A"))->o.name, "n2");
    fixture_fini(&f);
}

/* An engine that passes a request on to another manager first asks the model whether it is valid. */
static void a_check_changes_nothing(void **state)
{
    (void)state;
    struct fixture f;
    two_nodes(&f);
    const struct model_command create = {
        .kind = COMMAND_CREATE_GROUP, .new_id = "g-9", .name = "H"};
    const struct model_command taken = {.kind = COMMAND_CREATE_GROUP, .new_id = "g-9", .name = "G"};
    const struct model_command full = {.kind = COMMAND_DELETE_GROUP, .object_id = "G"};
    const struct model_command pause = {.kind = COMMAND_PAUSE_NODE, .object_id = "2"};
    uint64_t revision = model_revision(f.m);
    assert_int_equal(model_check(f.m, &create), ERR_SUCCESS);
    assert_null(model_group(f.m, "H"));
    assert_int_equal(model_check(f.m, &taken), ERR_OBJECT_ALREADY_EXISTS);
    assert_int_equal(model_check(f.m, &full), ERR_DIR_NOT_EMPTY);
    assert_int_equal(model_check(f.m, &pause), ERR_SUCCESS);
    assert_int_equal(model_node(f.m, "2")->o.state, NODE_UP);
    assert_int_equal(model_revision(f.m), revision);
    fixture_fini(&f);
}

/* Bringing something online is an engine's decision. */
static void the_model_decides_nothing(void **state)
{
    (void)state;
    struct fixture f;
    two_nodes(&f);
    assert_int_equal(request(&f, COMMAND_ONLINE_RESOURCE, "A"), ERR_INVALID_FUNCTION);
    assert_int_equal(request(&f, COMMAND_ONLINE_GROUP, "G"), ERR_INVALID_FUNCTION);
    expect_nothing(&f);
    fixture_fini(&f);
}

/* One wrong time must not stay for ever: a clock that was set back is followed. */
static void changes_have_the_time_of_the_clock(void **state)
{
    (void)state;
    struct fixture f;
    two_nodes(&f);
    for (int i = 0; i < 2; i++) {
        const struct change_actor actor = {.node = "n1", .program = "test"};
        const struct model_command in = {.kind = COMMAND_CREATE_KEY, .object_id = i ? "b" : "a"};
        struct model_output out = {0};
        struct change c;
        model_begin(f.m, 1, &actor, &out);
        assert_int_equal(model_apply(f.m, &in), 0);
        assert_int_equal(model_end(f.m), 0);
        assert_int_equal(change_decode(out.changes.data, out.changes.size, &c), 0);
        assert_int_equal(c.time_ns, 1);
        model_output_fini(&out);
        fixture_reload(&f);
    }
    fixture_fini(&f);
}

static uint32_t set_list(struct fixture *f, const char *name, const char *texts, size_t size)
{
    _cleanup_(property_table_fini) struct property_table t = {0};
    _cleanup_(buffer_fini) struct buffer list = {0};
    assert_int_equal(property_set_multi(&t, name, texts, size), 0);
    assert_int_equal(property_list_encode(&t, &list), 0);
    struct model_command in = {.kind = COMMAND_SET_LIST,
                               .object_type = OBJECT_GROUP,
                               .object_id = "G",
                               .data = list.data,
                               .size = list.size};
    return fixture_step(f, &in);
}

/* A list with an operation of its own is no common property, and the other way round. */
static void lists_are_kept_in_their_order(void **state)
{
    (void)state;
    struct fixture f;
    two_nodes(&f);
    assert_int_equal(set_list(&f, "PreferredOwners", "2\0001", 4), ERR_SUCCESS);
    EXPECT(&f, "group.preferred-owners G ->2,1 request");
    fixture_reload(&f);
    assert_int_equal(set_list(&f, "PreferredOwners", "2\0001", 4), ERR_SUCCESS);
    expect_nothing(&f);
    assert_int_equal(set_list(&f, "PreferredOwners", "1", 2), ERR_SUCCESS);
    EXPECT(&f, "group.preferred-owners G 2,1>1 request");
    assert_int_equal(set_list(&f, "AntiAffinityClassNames", "1", 2), ERR_INVALID_PARAMETER);
    assert_int_equal(set_dword(&f, OBJECT_GROUP, "G", "PreferredOwners", 1), ERR_INVALID_PARAMETER);
    _cleanup_(property_table_fini) struct property_table common = {0};
    assert_int_equal(model_properties(f.m, &model_group(f.m, "G")->o, PROPERTIES_COMMON, &common),
                     0);
    assert_null(property_find(&common, "PreferredOwners"));
    fixture_fini(&f);
}

/* The answer to a request depends on where a resource runs, and on whether that is known. */
static void a_running_resource_refuses(void **state)
{
    (void)state;
    static const uint8_t on[] = {1, 0, 0, 0};
    struct fixture f;
    fixture_start(&f);
    f.quiet = true;
    assert_int_equal(create_group(&f, "G"), 0);
    assert_int_equal(create_resource(&f, "G", "A"), 0);
    const char *id = model_resource(f.m, "A")->o.id;
    const struct model_command leaves = {
        .kind = COMMAND_REMOVE_POSSIBLE_OWNER, .object_id = id, .parent_id = "1"};
    const struct model_command pauses = {
        .kind = COMMAND_SET_MAINTENANCE, .object_id = id, .data = on, .size = sizeof(on)};
    assert_int_equal(fixture_step(&f, &pauses), ERR_INVALID_STATE);
    record_state(&f, "A", RESOURCE_ONLINE_PENDING);
    record_state(&f, "A", RESOURCE_ONLINE);
    assert_int_equal(fixture_step(&f, &leaves), ERR_INVALID_STATE);
    model_record_verified(f.m, model_resource(f.m, "A"), false);
    assert_int_equal(fixture_step(&f, &pauses), ERR_INVALID_STATE);
    model_record_verified(f.m, model_resource(f.m, "A"), true);
    assert_int_equal(fixture_step(&f, &pauses), ERR_SUCCESS);
    record_state(&f, "A", RESOURCE_FAILED);
    assert_int_equal(fixture_step(&f, &leaves), ERR_SUCCESS);
    fixture_fini(&f);
}

static void what_is_deleted_leaves_nothing(void **state)
{
    (void)state;
    struct fixture f;
    fixture_start(&f);
    f.quiet = true;
    assert_int_equal(create_group(&f, "G"), 0);
    assert_int_equal(create_resource(&f, "G", "A"), 0);
    assert_int_equal(create_resource(&f, "G", "B"), 0);
    record_state(&f, "A", RESOURCE_ONLINE);
    const uint32_t partly = group_state(&f, "G");
    assert_int_equal(request(&f, COMMAND_DELETE_RESOURCE, "B"), 0);
    assert_int_not_equal(group_state(&f, "G"), partly);
    record_state(&f, "A", RESOURCE_OFFLINE);
    assert_int_equal(request(&f, COMMAND_DELETE_RESOURCE, "A"), 0);
    const struct node *n = model_group(f.m, "G")->owner;
    const size_t before = n->groups.count;
    assert_int_equal(request(&f, COMMAND_DELETE_GROUP, "G"), 0);
    assert_int_equal(n->groups.count, before - 1);
    fixture_fini(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(states_and_owners_are_recorded_and_announced),
        cmocka_unit_test(the_last_failure_and_degradation_are_kept),
        cmocka_unit_test(nothing_is_verified_after_a_load),
        cmocka_unit_test(nodes_are_seen_and_go),
        cmocka_unit_test(a_check_changes_nothing),
        cmocka_unit_test(the_model_decides_nothing),
        cmocka_unit_test(changes_have_the_time_of_the_clock),
        cmocka_unit_test(a_running_resource_refuses),
        cmocka_unit_test(what_is_deleted_leaves_nothing),
        cmocka_unit_test(lists_are_kept_in_their_order),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
