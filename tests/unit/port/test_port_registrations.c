/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <malloc.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "history.h"
#include "port/filter.h"

static void overlapping_registrations_each_get_the_change(void **state)
{
    (void)state;
    struct history *h = history_create();
    struct port *p = make(PORT_V1, 1);
    assert_int_equal(add_v1(p, RESOURCE_STATE, OBJECT_CLUSTER, NULL, 11, h), 0);
    assert_int_equal(add_v1(p, RESOURCE_STATE, OBJECT_RESOURCE, "id-b", 12, h), 0);
    assert_int_equal(add_v1(p, RESOURCE_STATE, OBJECT_RESOURCE, "id-a", 13, h), 0);
    assert_int_equal(add_v1(p, RESOURCE_STATE, OBJECT_RESOURCE, "id-a", 13, h), 0);
    happen(h, CHANGE_RESOURCE_STATE, "a");
    happen(h, CHANGE_RESOURCE_STATE, "b");
    expect(p, h, 11, RESOURCE_STATE, "a");
    expect(p, h, 13, RESOURCE_STATE, "a");
    expect(p, h, 13, RESOURCE_STATE, "a");
    expect(p, h, 11, RESOURCE_STATE, "b");
    expect(p, h, 12, RESOURCE_STATE, "b");
    expect_nothing(p, h);
    assert_int_equal(p->delivered, 5);
    port_destroy(p);
    history_destroy(h);
}

static void what_happened_before_a_registration_is_not_delivered(void **state)
{
    (void)state;
    struct history *h = history_create();
    happen(h, CHANGE_RESOURCE_STATE, "before");
    struct port *p = make(PORT_V1, h->last + 1);
    assert_int_equal(add_v1(p, RESOURCE_STATE, OBJECT_CLUSTER, NULL, 1, h), 0);
    happen(h, CHANGE_RESOURCE_STATE, "between");
    assert_int_equal(add_v1(p, RESOURCE_STATE, OBJECT_CLUSTER, NULL, 2, h), 0);
    happen(h, CHANGE_RESOURCE_STATE, "after");
    expect(p, h, 1, RESOURCE_STATE, "between");
    expect(p, h, 1, RESOURCE_STATE, "after");
    expect(p, h, 2, RESOURCE_STATE, "after");
    expect_nothing(p, h);
    port_destroy(p);
    history_destroy(h);
}

static void a_loss_before_the_first_registration_is_not_reported(void **state)
{
    (void)state;
    struct history *h = history_create();
    struct port *p = make(PORT_V1, 1);
    for (int i = 0; i < 5; i++)
        happen(h, CHANGE_RESOURCE_STATE, "before");
    h->kept = 4;
    assert_int_equal(add_v1(p, RESOURCE_STATE | RECONNECT, OBJECT_CLUSTER, NULL, 1, h), 0);
    expect_nothing(p, h);
    assert_int_equal(p->lost, 0);
    port_destroy(p);
    history_destroy(h);
}

static void a_close_comes_after_what_happened_before_it(void **state)
{
    (void)state;
    struct history *h = history_create();
    struct port *p = make(PORT_V1, 1);
    assert_int_equal(add(p, (struct port_registration){.v1_flags = RESOURCE_STATE | HANDLE_CLOSE,
                                                       .key = 1,
                                                       .owner = 55,
                                                       .owner_name = "cluster",
                                                       .from = 1}),
                     0);
    assert_int_equal(add(p, (struct port_registration){.v1_flags = HANDLE_CLOSE,
                                                       .handle_type = OBJECT_RESOURCE,
                                                       .object_id = "id-a",
                                                       .key = 2,
                                                       .owner = 56,
                                                       .owner_name = "a",
                                                       .from = 1}),
                     0);
    assert_int_equal(add(p, (struct port_registration){.v1_flags = RESOURCE_STATE,
                                                       .handle_type = OBJECT_RESOURCE,
                                                       .object_id = "id-a",
                                                       .key = 3,
                                                       .owner = 56,
                                                       .owner_name = "a",
                                                       .from = 1}),
                     0);
    assert_int_equal(add(p, (struct port_registration){.v1_flags = RESOURCE_STATE | HANDLE_CLOSE,
                                                       .handle_type = OBJECT_RESOURCE,
                                                       .object_id = "id-a",
                                                       .key = 4,
                                                       .owner = 57,
                                                       .owner_name = "a",
                                                       .from = 1}),
                     0);
    happen(h, CHANGE_RESOURCE_STATE, "a");
    port_handle_closed(p, 999, h->last + 1);
    port_handle_closed(p, 56, h->last + 1);
    port_handle_closed(p, 56, h->last + 1); /* counts once */
    happen(h, CHANGE_RESOURCE_STATE, "a");
    port_handle_closed(p, 55, h->last + 1);
    happen(h, CHANGE_RESOURCE_STATE, "a");

    expect(p, h, 1, RESOURCE_STATE, "a");
    expect(p, h, 3, RESOURCE_STATE, "a");
    expect(p, h, 4, RESOURCE_STATE, "a");
    expect(p, h, 2, HANDLE_CLOSE, "a"); /* 3 did not ask for it */
    expect(p, h, 1, RESOURCE_STATE, "a");
    expect(p, h, 4, RESOURCE_STATE, "a");
    expect(p, h, 1, HANDLE_CLOSE, "cluster");
    expect(p, h, 4, RESOURCE_STATE, "a");
    expect_nothing(p, h);
    assert_int_equal(p->registration_count, 1); /* what ended is gone */
    port_handle_closed(p, 57, h->last + 1);
    expect(p, h, 4, HANDLE_CLOSE, "a");
    expect_nothing(p, h);
    assert_int_equal(p->registration_count, 0);
    assert_int_equal(p->wake_bits, 0);
    port_destroy(p);
    history_destroy(h);
}

/* Two handles are closed while disconnected: one before the next incarnation begins, one after. */
static void a_close_while_disconnected_is_resolved_by_the_next_incarnation(void **state)
{
    (void)state;
    struct history *h = history_create();
    struct port *p = make(PORT_V1, 1);
    for (uint64_t owner = 1; owner <= 3; owner++)
        assert_int_equal(
            add(p, (struct port_registration){.v1_flags = RESOURCE_STATE | HANDLE_CLOSE,
                                              .handle_type = OBJECT_RESOURCE,
                                              .object_id = "id-a",
                                              .key = owner,
                                              .owner = owner,
                                              .owner_name = "a",
                                              .from = 1}),
            0);
    assert_true(port_has_owner(p, 1));
    port_handle_closed_disconnected(p, 1, 100);
    expect_nothing(p, h);
    assert_false(port_has_owner(p, 1));
    port_handle_closed_disconnected(p, 2, 300);
    happen(h, CHANGE_RESOURCE_STATE, "a"); /* by an incarnation that this port does not meet */
    uint64_t incarnation = h->last + 1;    /* it begins at 200 */
    happen(h, CHANGE_RESOURCE_STATE, "a");
    port_resolve_closes(p, 200, incarnation, h->last + 1);
    happen(h, CHANGE_RESOURCE_STATE, "a");
    for (uint64_t key = 1; key <= 3; key++)
        expect(p, h, key, RESOURCE_STATE, "a");
    expect(p, h, 1, HANDLE_CLOSE, "a");
    for (uint64_t key = 2; key <= 3; key++)
        expect(p, h, key, RESOURCE_STATE, "a");
    expect(p, h, 2, HANDLE_CLOSE, "a");
    expect(p, h, 3, RESOURCE_STATE, "a");
    expect_nothing(p, h);
    assert_int_equal(p->registration_count, 1);
    assert_int_equal(p->unresolved_count, 0);
    port_destroy(p);
    history_destroy(h);
}

static void closes_come_in_their_order(void **state)
{
    (void)state;
    struct history *h = history_create();
    struct port *p = make(PORT_V1, 1);
    for (uint64_t owner = 1; owner <= 3; owner++)
        assert_int_equal(add(p, (struct port_registration){.v1_flags = HANDLE_CLOSE | RECONNECT,
                                                           .key = owner,
                                                           .owner = owner,
                                                           .owner_name = "o",
                                                           .from = 1}),
                         0);
    port_handle_closed(p, 3, 1);
    port_reconnected(p, 1);
    port_handle_closed(p, 1, 1);
    port_handle_closed(p, 2, 1);
    expect(p, h, 3, HANDLE_CLOSE, "o");
    expect(p, h, 1, RECONNECT, "cluster");
    expect(p, h, 2, RECONNECT, "cluster");
    expect(p, h, 1, HANDLE_CLOSE, "o");
    expect(p, h, 2, HANDLE_CLOSE, "o");
    expect_nothing(p, h);
    port_destroy(p);
    history_destroy(h);
}

static void a_parent_takes_its_registrations_silently(void **state)
{
    (void)state;
    struct history *h = history_create();
    struct port *p = make(PORT_V1, 1);
    assert_int_equal(add(p, (struct port_registration){.v1_flags = GROUP_STATE | HANDLE_CLOSE,
                                                       .handle_type = OBJECT_GROUP,
                                                       .object_id = "id-g",
                                                       .key = 1,
                                                       .owner = 10,
                                                       .parent = 20,
                                                       .owner_name = "g",
                                                       .from = 1}),
                     0);
    assert_int_equal(
        add(p,
            (struct port_registration){
                .v1_flags = GROUP_STATE, .key = 2, .owner = 30, .owner_name = "c", .from = 1}),
        0);
    happen(h, CHANGE_GROUP_STATE, "g");
    port_handle_closed(p, 20, h->last + 1);
    happen(h, CHANGE_GROUP_STATE, "g");
    expect(p, h, 1, GROUP_STATE, "g");
    expect(p, h, 2, GROUP_STATE, "g");
    expect(p, h, 2, GROUP_STATE, "g");
    expect_nothing(p, h);
    assert_int_equal(p->registration_count, 1);
    port_destroy(p);
    history_destroy(h);
}

static void several_registrations_are_all_or_nothing(void **state)
{
    (void)state;
    struct history *h = history_create();
    struct port *p = make(PORT_V1, 1);
    const struct port_registration two[] = {
        {.v1_flags = RESOURCE_STATE, .key = 2, .from = 1},
        {.v1_flags = GROUP_STATE, .handle_type = OBJECT_RESOURCE, .object_id = "r", .from = 1}};
    assert_int_equal(add_v1(p, GROUP_STATE, OBJECT_CLUSTER, NULL, 1, h), 0);
    assert_int_equal(port_add(p, two, ARRAY_SIZE(two)), -EBADF);
    happen(h, CHANGE_RESOURCE_STATE, "r");
    happen(h, CHANGE_GROUP_STATE, "g");
    expect(p, h, 1, GROUP_STATE, "g");
    expect_nothing(p, h);
    assert_int_equal(p->registration_count, 1);
    assert_int_equal(p->wake_bits, GROUP_STATE);
    port_destroy(p);
    history_destroy(h);
}

static void a_new_history_is_read_from_its_end(void **state)
{
    (void)state;
    struct history *h = history_create();
    struct port *p = make(PORT_V1, 1);
    assert_int_equal(add_v1(p, RESOURCE_STATE, OBJECT_CLUSTER, NULL, 1, h), 0);
    for (int i = 0; i < 10; i++)
        happen(h, CHANGE_RESOURCE_STATE, "r");
    for (int i = 0; i < 10; i++)
        expect(p, h, 1, RESOURCE_STATE, "r");
    h->last = 3;
    port_begin_history(p, h->last + 1);
    expect_nothing(p, h);
    happen(h, CHANGE_RESOURCE_STATE, "again");
    expect(p, h, 1, RESOURCE_STATE, "again");
    port_destroy(p);
    history_destroy(h);
}

static void a_close_in_version_2_names_the_type(void **state)
{
    (void)state;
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
    struct history *h = history_create();
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct port *p = make(PORT_V2, 1);
        assert_int_equal(add(p, (struct port_registration){.v2_type = cases[i].type,
                                                           .v2_flags = cases[i].flag,
                                                           .handle_type = cases[i].handle,
                                                           .object_id = "o",
                                                           .key = 3,
                                                           .owner = 77,
                                                           .owner_name = "name",
                                                           .from = 1}),
                         0);
        assert_int_equal(add(p, (struct port_registration){.v2_type = OBJECT_RESOURCE_TYPE,
                                                           .v2_flags = 0x3f,
                                                           .key = 4,
                                                           .owner = 77,
                                                           .owner_name = "name",
                                                           .from = 1}),
                         0);
        port_handle_closed(p, 77, 1);
        expect_v2(p, h, 3, cases[i].type, cases[i].flag, "name");
        expect_nothing(p, h);
        port_destroy(p);
    }
    history_destroy(h);
}

static void test_each_event_of_the_connection_has_its_own_flag(void **state)
{
    static const int64_t flags[] = {V2_CLUSTER_LOST_NOTIFICATIONS, V2_CLUSTER_STATE,
                                    V2_CLUSTER_RECONNECT};
    struct history *h = history_create();
    struct port *p = make(PORT_V2, 1);
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(flags); i++) {
        assert_int_equal(add_v2(p, OBJECT_CLUSTER, flags[i], OBJECT_CLUSTER, NULL, i, h), 0);
        /* The same bits are other events of a resource. */
        assert_int_equal(add_v2(p, OBJECT_RESOURCE, flags[i], OBJECT_RESOURCE, NULL, 9, h), 0);
    }
    h->kept = happen(h, CHANGE_GROUP_STATE, "lost") + 1;
    expect_v2(p, h, 0, OBJECT_CLUSTER, V2_CLUSTER_LOST_NOTIFICATIONS, "");
    port_cluster_lost(p, 2);
    port_reconnected(p, 2);
    expect_v2(p, h, 1, OBJECT_CLUSTER, V2_CLUSTER_STATE, "cluster");
    expect_v2(p, h, 2, OBJECT_CLUSTER, V2_CLUSTER_RECONNECT, "cluster");
    expect_nothing(p, h);
    port_destroy(p);
    history_destroy(h);
}

static void test_a_closed_registration_gets_no_later_change(void **state)
{
    struct history *h = history_create();
    struct port *p = make(PORT_V1, 1);
    (void)state;
    assert_int_equal(add_v1(p, GROUP_STATE | RECONNECT, OBJECT_NONE, NULL, 1, h), 0);
    assert_int_equal(add_v1(p, GROUP_STATE | RECONNECT, OBJECT_NONE, NULL, 2, h), 0);
    assert_int_equal(
        add(p, (struct port_registration){.v1_flags = GROUP_STATE, .key = 3, .from = 1}), 0);
    happen(h, CHANGE_GROUP_STATE, "a");
    port_handle_closed(p, 0, 2); /* 0 is no handle */
    port_handle_closed(p, 1001, 2);
    port_reconnected(p, 3);
    happen(h, CHANGE_GROUP_STATE, "b");
    for (uint64_t key = 1; key <= 3; key++)
        expect(p, h, key, GROUP_STATE, "a");
    expect(p, h, 2, GROUP_STATE, "b");
    expect(p, h, 3, GROUP_STATE, "b");
    expect(p, h, 2, RECONNECT, "cluster");
    expect_nothing(p, h);
    assert_int_equal(p->registration_count, 2);
    assert_int_equal(p->closed_count, 0);
    port_destroy(p);
    history_destroy(h);
}

static void test_a_close_without_a_name(void **state)
{
    struct history *h = history_create();
    struct port *p = port_create(PORT_V1, NULL, 1);
    (void)state;
    assert_int_equal(add(p, (struct port_registration){.v1_flags = HANDLE_CLOSE | RECONNECT,
                                                       .owner = 5,
                                                       .from = 1}),
                     0);
    port_reconnected(p, 1);
    port_handle_closed(p, 5, 1);
    expect(p, h, 0, RECONNECT, "");
    expect(p, h, 0, HANDLE_CLOSE, "");
    port_destroy(p);
    history_destroy(h);
}

static void add_kind(struct port *p, enum change_kind kind, const char *id, uint64_t key)
{
    struct port_registration r = {.object_id = id, .key = key, .from = 1};
    r.kinds[kind / 64] = 1ull << kind % 64;
    assert_int_equal(add(p, r), 0);
}

static void test_whole_changes_have_all_their_texts(void **state)
{
    (void)state;
    for (unsigned kind = CHANGE_NONE + 1; kind < CHANGE_KIND_COUNT; kind++) {
        struct history *h = history_create();
        struct port *p = make(PORT_CLUSPORT, 1);
        struct port_notification n = {.new_history = true};
        add_kind(p, kind, NULL, 1);
        happen(h, kind, "x");
        assert_int_equal(port_peek(p, &h->source, &n), PORT_NOTIFICATION);
        assert_string_equal(n.name, "x");
        assert_string_equal(n.object_id, "id-x");
        assert_string_equal(n.parent_id, "P");
        assert_string_equal(n.type_name, "T");
        assert_false(n.new_history);
        port_destroy(p);
        history_destroy(h);
    }
}

static void set_snapshot(struct port *p, const char *const ids[], size_t count)
{
    _cleanup_(buffer_fini) struct buffer records = {0};
    for (size_t i = 0; i < count; i++)
        assert_int_equal(
            change_encode(
                &(struct change){.kind = CHANGE_GROUP_ADDED, .object_id = ids[i], .name = ids[i]},
                &records),
            0);
    records.size -= CHANGE_ALIGNMENT; /* the last record is cut short */
    port_set_snapshot(p, &records);
    assert_null(records.data);
}

static void test_a_snapshot_has_the_objects_of_the_registrations(void **state)
{
    static const char *const ids[] = {"a", "b", "c", "b"};
    struct history *h = history_create();
    struct port *p = make(PORT_CLUSPORT, 1);
    const uint32_t added = change_kind_info(CHANGE_GROUP_ADDED)->v1;
    uint64_t position;
    (void)state;
    add_kind(p, CHANGE_GROUP_STATE, "B", 1);
    for (int round = 0; round < 2; round++) {
        set_snapshot(p, ids, ARRAY_SIZE(ids));
        assert_false(port_position(p, &position));
        expect(p, h, 1, added, "b");
        expect_nothing(p, h);
        assert_true(port_position(p, &position));
    }
    set_snapshot(p, ids, ARRAY_SIZE(ids));
    port_begin_history(p, 1);
    expect(p, h, 0, RECONNECT, "cluster");
    expect_nothing(p, h);
    port_destroy(p);
    history_destroy(h);
}

static void test_a_peek_at_the_old_history_consumes_nothing_of_the_new(void **state)
{
    struct history *old = history_create(), *h = history_create();
    struct port *p = make(PORT_V1, 1);
    struct port_notification n;
    (void)state;
    assert_int_equal(add_v1(p, GROUP_STATE | RECONNECT | CLUSTER_STATE, OBJECT_NONE, NULL, 1, old),
                     0);
    for (int i = 0; i < 5; i++)
        happen(old, CHANGE_RESOURCE_STATE, "other");
    happen(old, CHANGE_GROUP_STATE, "old");
    assert_int_equal(port_peek(p, &old->source, &n), PORT_NOTIFICATION);
    port_begin_history(p, 1);
    port_cluster_lost(p, 1);
    port_consume(p);
    happen(h, CHANGE_GROUP_STATE, "new");
    expect(p, h, 1, RECONNECT, "cluster");
    expect(p, h, 1, CLUSTER_STATE, "cluster");
    expect(p, h, 1, GROUP_STATE, "new");
    port_destroy(p);
    history_destroy(h);
    history_destroy(old);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(overlapping_registrations_each_get_the_change),
        cmocka_unit_test(what_happened_before_a_registration_is_not_delivered),
        cmocka_unit_test(a_loss_before_the_first_registration_is_not_reported),
        cmocka_unit_test(a_close_comes_after_what_happened_before_it),
        cmocka_unit_test(a_close_while_disconnected_is_resolved_by_the_next_incarnation),
        cmocka_unit_test(closes_come_in_their_order),
        cmocka_unit_test(a_parent_takes_its_registrations_silently),
        cmocka_unit_test(several_registrations_are_all_or_nothing),
        cmocka_unit_test(a_new_history_is_read_from_its_end),
        cmocka_unit_test(a_close_in_version_2_names_the_type),
        cmocka_unit_test(test_each_event_of_the_connection_has_its_own_flag),
        cmocka_unit_test(test_a_closed_registration_gets_no_later_change),
        cmocka_unit_test(test_a_close_without_a_name),
        cmocka_unit_test(test_whole_changes_have_all_their_texts),
        cmocka_unit_test(test_a_snapshot_has_the_objects_of_the_registrations),
        cmocka_unit_test(test_a_peek_at_the_old_history_consumes_nothing_of_the_new),
    };
    return cmocka_run_group_tests_name("port-registrations", tests, NULL, NULL);
}
