/* SPDX-License-Identifier: MIT */
#include "history.h"
#include "port/filter.h"

static void overlapping_registrations_each_get_the_change(void **)
{
    add_v1(RESOURCE_STATE, 11);
    assert_int_equal(try_v1(RESOURCE_STATE, OBJECT_RESOURCE, "id-b", 12), 0);
    assert_int_equal(try_v1(RESOURCE_STATE, OBJECT_RESOURCE, "id-a", 13), 0);
    assert_int_equal(try_v1(RESOURCE_STATE, OBJECT_RESOURCE, "id-a", 13), 0);
    happen(CHANGE_RESOURCE_STATE, "a");
    happen(CHANGE_RESOURCE_STATE, "b");
    expect(11, RESOURCE_STATE, "a");
    expect(13, RESOURCE_STATE, "a");
    expect(13, RESOURCE_STATE, "a");
    expect(11, RESOURCE_STATE, "b");
    expect(12, RESOURCE_STATE, "b");
    expect_nothing();
    assert_int_equal(port->delivered, 5);
}

static void a_loss_before_the_first_registration_is_not_reported(void **)
{
    happen_often(5, CHANGE_RESOURCE_STATE, "before");
    history.kept = 4;
    add_v1(RESOURCE_STATE | RECONNECT, 1);
    expect_nothing();
    assert_int_equal(port->lost, 0);
}

static void add_on_resource_a(uint32_t flags, uint64_t key, uint64_t handle)
{
    add((struct port_registration){.v1_flags = flags,
                                   .handle_type = OBJECT_RESOURCE,
                                   .object_id = "id-a",
                                   .key = key,
                                   .owner = handle,
                                   .owner_name = "a"});
}

static void a_close_comes_after_what_happened_before_it(void **)
{
    add((struct port_registration){
        .v1_flags = RESOURCE_STATE | HANDLE_CLOSE, .key = 1, .owner = 55, .owner_name = "cluster"});
    add_on_resource_a(HANDLE_CLOSE, 2, 56);
    add_on_resource_a(RESOURCE_STATE, 3, 56);
    add_on_resource_a(RESOURCE_STATE | HANDLE_CLOSE, 4, 57);
    happen(CHANGE_RESOURCE_STATE, "a");
    port_handle_closed(port, 999, history.last + 1);
    port_handle_closed(port, 56, history.last + 1);
    port_handle_closed(port, 56, history.last + 1); /* counts once */
    happen(CHANGE_RESOURCE_STATE, "a");
    port_handle_closed(port, 55, history.last + 1);
    happen(CHANGE_RESOURCE_STATE, "a");

    expect(1, RESOURCE_STATE, "a");
    expect(3, RESOURCE_STATE, "a");
    expect(4, RESOURCE_STATE, "a");
    expect(2, HANDLE_CLOSE, "a"); /* 3 did not ask for it */
    expect(1, RESOURCE_STATE, "a");
    expect(4, RESOURCE_STATE, "a");
    expect(1, HANDLE_CLOSE, "cluster");
    expect(4, RESOURCE_STATE, "a");
    expect_nothing();
    assert_int_equal(port->registration_count, 1); /* what ended is gone */
    port_handle_closed(port, 57, history.last + 1);
    expect(4, HANDLE_CLOSE, "a");
    expect_nothing();
    assert_int_equal(port->registration_count, 0);
    assert_int_equal(port->wake_bits, 0);
}

/* Two handles are closed while disconnected: one before the next incarnation begins, one after. */
static void a_close_while_disconnected_is_resolved_by_the_next_incarnation(void **)
{
    for (uint64_t owner = 1; owner <= 3; owner++)
        add_on_resource_a(RESOURCE_STATE | HANDLE_CLOSE, owner, owner);
    assert_true(port_has_owner(port, 1));
    port_handle_closed_disconnected(port, 1, 100);
    expect_nothing();
    assert_false(port_has_owner(port, 1));
    port_handle_closed_disconnected(port, 2, 300);
    happen(CHANGE_RESOURCE_STATE, "a");      /* by an incarnation that this port does not meet */
    uint64_t incarnation = history.last + 1; /* it begins at 200 */
    happen(CHANGE_RESOURCE_STATE, "a");
    port_resolve_closes(port, 200, incarnation, history.last + 1);
    happen(CHANGE_RESOURCE_STATE, "a");
    for (uint64_t key = 1; key <= 3; key++)
        expect(key, RESOURCE_STATE, "a");
    expect(1, HANDLE_CLOSE, "a");
    for (uint64_t key = 2; key <= 3; key++)
        expect(key, RESOURCE_STATE, "a");
    expect(2, HANDLE_CLOSE, "a");
    expect(3, RESOURCE_STATE, "a");
    expect_nothing();
    assert_int_equal(port->registration_count, 1);
    assert_int_equal(port->unresolved_count, 0);
}

static void a_parent_takes_its_registrations_silently(void **)
{
    add((struct port_registration){.v1_flags = GROUP_STATE | HANDLE_CLOSE,
                                   .handle_type = OBJECT_GROUP,
                                   .object_id = "id-g",
                                   .key = 1,
                                   .owner = 10,
                                   .parent = 20,
                                   .owner_name = "g"});
    add((struct port_registration){
        .v1_flags = GROUP_STATE, .key = 2, .owner = 30, .owner_name = "c"});
    happen(CHANGE_GROUP_STATE, "g");
    port_handle_closed(port, 20, history.last + 1);
    happen(CHANGE_GROUP_STATE, "g");
    expect(1, GROUP_STATE, "g");
    expect(2, GROUP_STATE, "g");
    expect(2, GROUP_STATE, "g");
    expect_nothing();
    assert_int_equal(port->registration_count, 1);
}

static void several_registrations_are_all_or_nothing(void **)
{
    const struct port_registration two[] = {
        {.v1_flags = RESOURCE_STATE, .key = 2, .from = 1},
        {.v1_flags = GROUP_STATE, .handle_type = OBJECT_RESOURCE, .object_id = "r", .from = 1}};
    add_v1(GROUP_STATE, 1);
    assert_int_equal(port_add(port, two, ARRAY_SIZE(two)), -EBADF);
    happen(CHANGE_RESOURCE_STATE, "r");
    happen(CHANGE_GROUP_STATE, "g");
    expect(1, GROUP_STATE, "g");
    expect_nothing();
    assert_int_equal(port->registration_count, 1);
    assert_int_equal(port->wake_bits, GROUP_STATE);
}

static void a_close_in_version_2_names_the_type(void **)
{
    static const struct {
        enum object_type type, handle;
        int64_t flag;
    } cases[] = {{OBJECT_CLUSTER, OBJECT_CLUSTER, 8},
                 {OBJECT_GROUP, OBJECT_GROUP, 0x200},
                 {OBJECT_RESOURCE, OBJECT_RESOURCE, 0x200},
                 {OBJECT_NETWORK, OBJECT_NETWORK, 0x10},
                 {OBJECT_NETWORK_INTERFACE, OBJECT_NETWORK_INTERFACE, 0x10},
                 {OBJECT_NODE, OBJECT_NODE, 0x80},
                 {OBJECT_REGISTRY, OBJECT_REGISTRY, 0x10}};
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        start_port(PORT_V2);
        add((struct port_registration){.v2_type = cases[i].type,
                                       .v2_flags = cases[i].flag,
                                       .handle_type = cases[i].handle,
                                       .object_id = "o",
                                       .key = 3,
                                       .owner = 77,
                                       .owner_name = "name"});
        add((struct port_registration){.v2_type = OBJECT_RESOURCE_TYPE,
                                       .v2_flags = 0x3f,
                                       .key = 4,
                                       .owner = 77,
                                       .owner_name = "name"});
        port_handle_closed(port, 77, 1);
        expect_v2(3, cases[i].type, cases[i].flag, "name");
        expect_nothing();
    }
}

static void test_each_event_of_the_connection_has_its_own_flag(void **)
{
    static const int64_t flags[] = {V2_CLUSTER_LOST_NOTIFICATIONS, V2_CLUSTER_STATE,
                                    V2_CLUSTER_RECONNECT};
    start_port(PORT_V2);
    for (size_t i = 0; i < ARRAY_SIZE(flags); i++) {
        add_v2(OBJECT_CLUSTER, flags[i], i);
        /* The same bits are other events of a resource. */
        add_v2(OBJECT_RESOURCE, flags[i], 9);
    }
    history.kept = happen(CHANGE_GROUP_STATE, "lost") + 1;
    expect_v2(0, OBJECT_CLUSTER, V2_CLUSTER_LOST_NOTIFICATIONS, "");
    port_cluster_lost(port, 2);
    port_reconnected(port, 2);
    expect_v2(1, OBJECT_CLUSTER, V2_CLUSTER_STATE, "cluster");
    expect_v2(2, OBJECT_CLUSTER, V2_CLUSTER_RECONNECT, "cluster");
    expect_nothing();
}

static void test_a_closed_registration_gets_no_later_change(void **)
{
    add_v1(GROUP_STATE | RECONNECT, 1);
    add_v1(GROUP_STATE | RECONNECT, 2);
    add((struct port_registration){.v1_flags = GROUP_STATE, .key = 3});
    happen(CHANGE_GROUP_STATE, "a");
    port_handle_closed(port, 0, 2); /* 0 is no handle */
    port_handle_closed(port, 1001, 2);
    port_reconnected(port, 3);
    happen(CHANGE_GROUP_STATE, "b");
    for (uint64_t key = 1; key <= 3; key++)
        expect(key, GROUP_STATE, "a");
    expect(2, GROUP_STATE, "b");
    expect(3, GROUP_STATE, "b");
    expect(2, RECONNECT, "cluster");
    expect_nothing();
    assert_int_equal(port->registration_count, 2);
    assert_int_equal(port->closed_count, 0);
}

static void test_a_close_without_a_name(void **)
{
    port_destroy(port);
    port = port_create(PORT_V1, NULL, 1);
    add((struct port_registration){.v1_flags = HANDLE_CLOSE | RECONNECT, .owner = 5});
    port_reconnected(port, 1);
    port_handle_closed(port, 5, 1);
    expect(0, RECONNECT, "");
    expect(0, HANDLE_CLOSE, "");
}

static void add_kind(enum change_kind kind, const char *id, uint64_t key)
{
    struct port_registration r = {.object_id = id, .key = key};
    r.kinds[kind / 64] = 1ull << kind % 64;
    add(r);
}

static void test_whole_changes_have_all_their_texts(void **)
{
    for (unsigned kind = CHANGE_NONE + 1; kind < CHANGE_KIND_COUNT; kind++) {
        start_port(PORT_CLUSPORT);
        add_kind(kind, NULL, 1);
        happen(kind, "x");
        const struct port_notification n = peek();
        assert_string_equal(n.name, "x");
        assert_string_equal(n.object_id, "id-x");
        assert_string_equal(n.parent_id, "P");
        assert_string_equal(n.type_name, "T");
        assert_false(n.new_history);
    }
}

static void set_snapshot(const char *const ids[], size_t count)
{
    _cleanup_(buffer_fini) struct buffer records = {0};
    for (size_t i = 0; i < count; i++)
        assert_int_equal(
            change_encode(
                &(struct change){.kind = CHANGE_GROUP_ADDED, .object_id = ids[i], .name = ids[i]},
                &records),
            0);
    records.size -= CHANGE_ALIGNMENT; /* the last record is cut short */
    port_set_snapshot(port, &records);
    assert_null(records.data);
}

static void test_a_snapshot_has_the_objects_of_the_registrations(void **)
{
    static const char *const ids[] = {"a", "b", "c", "b"};
    start_port(PORT_CLUSPORT);
    const uint32_t added = change_kind_info(CHANGE_GROUP_ADDED)->v1;
    uint64_t position;
    add((struct port_registration){
        .initial_kinds = {{1ull << CHANGE_GROUP_ADDED}}, .object_id = "B", .key = 1});
    for (int round = 0; round < 2; round++) {
        set_snapshot(ids, ARRAY_SIZE(ids));
        assert_false(port_position(port, &position));
        expect(1, added, "b");
        expect_nothing();
        assert_true(port_position(port, &position));
    }
    set_snapshot(ids, ARRAY_SIZE(ids));
    port_begin_history(port, 1);
    expect(0, RECONNECT, "cluster");
    expect_nothing();
}

static void test_a_peek_at_the_old_history_consumes_nothing_of_the_new(void **)
{
    add_v1(GROUP_STATE | RECONNECT | CLUSTER_STATE, 1);
    happen_often(5, CHANGE_RESOURCE_STATE, "other");
    happen(CHANGE_GROUP_STATE, "old");
    peek();
    history.last = 0;
    port_begin_history(port, 1);
    port_cluster_lost(port, 1);
    port_consume(port);
    happen(CHANGE_GROUP_STATE, "new");
    expect(1, RECONNECT, "cluster");
    expect(1, CLUSTER_STATE, "cluster");
    expect(1, GROUP_STATE, "new");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        PORT_TEST(overlapping_registrations_each_get_the_change),
        PORT_TEST(a_loss_before_the_first_registration_is_not_reported),
        PORT_TEST(a_close_comes_after_what_happened_before_it),
        PORT_TEST(a_close_while_disconnected_is_resolved_by_the_next_incarnation),
        PORT_TEST(a_parent_takes_its_registrations_silently),
        PORT_TEST(several_registrations_are_all_or_nothing),
        PORT_TEST(a_close_in_version_2_names_the_type),
        PORT_TEST(test_each_event_of_the_connection_has_its_own_flag),
        PORT_TEST(test_a_closed_registration_gets_no_later_change),
        PORT_TEST(test_a_close_without_a_name),
        PORT_TEST(test_whole_changes_have_all_their_texts),
        PORT_TEST(test_a_snapshot_has_the_objects_of_the_registrations),
        PORT_TEST(test_a_peek_at_the_old_history_consumes_nothing_of_the_new),
    };
    return cmocka_run_group_tests_name("port-registrations", tests, NULL, NULL);
}
