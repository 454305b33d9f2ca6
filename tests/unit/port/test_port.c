/* SPDX-License-Identifier: MIT */
#include <malloc.h>

#include "history.h"
#include "port/filter.h"

/* ---- connections and losses ---- */

static void expect_lost(uint64_t first, uint64_t last)
{
    const struct port_notification n = peek();
    assert_int_equal(n.lost_first, first);
    assert_int_equal(n.lost_last, last);
}

/* A reader whose buffer was too small comes back for what it peeked at, whatever happened meanwhile. */
static void a_peeked_reconnect_stays_before_a_loss(void **)
{
    add_v1(RESOURCE_STATE | RECONNECT, 1);
    happen_often(5, CHANGE_GROUP_STATE, "unwanted");
    port_reconnected(port, 6);
    const struct port_notification n = peek();
    assert_int_equal(n.v1_flag, RECONNECT);
    assert_int_equal(n.lost_first, 0);
    happen_often(5, CHANGE_RESOURCE_STATE, "r");
    history.kept = 10;
    assert_int_equal(peek().lost_first, 0);
    expect(1, RECONNECT, "cluster");
    expect_lost(6, 9);
}

static void reconnects_are_delivered_to_registrations_that_ask(void **)
{
    add_v1(RECONNECT | RESOURCE_STATE, 1);
    add_v1(RESOURCE_STATE, 2);
    assert_int_equal(try_v1(RECONNECT | CLUSTER_STATE, OBJECT_CLUSTER, "c", 3), 0);
    happen(CHANGE_RESOURCE_STATE, "old");
    port_cluster_lost(port, history.last + 1);
    port_reconnected(port, history.last + 1);
    port_reconnected(port, history.last + 1); /* not yet delivered: not doubled */
    happen(CHANGE_RESOURCE_STATE, "new");
    expect(1, RESOURCE_STATE, "old");
    expect(2, RESOURCE_STATE, "old");
    expect(3, CLUSTER_STATE, "cluster");
    expect(1, RECONNECT, "cluster");
    expect(3, RECONNECT, "cluster");
    expect(1, RESOURCE_STATE, "new");
    expect(2, RESOURCE_STATE, "new");
    expect_nothing();
    port_reconnected(port, history.last + 1);
    expect(1, RECONNECT, "cluster");
    expect(3, RECONNECT, "cluster");
    expect_nothing();

    start_port(PORT_V2);
    add_v2(OBJECT_CLUSTER, 3, 1);
    add_v2(OBJECT_GROUP, 3, 2);
    port_cluster_lost(port, history.last + 1);
    port_reconnected(port, history.last + 1);
    expect_v2(1, OBJECT_CLUSTER, 2, "cluster");
    expect_v2(1, OBJECT_CLUSTER, 1, "cluster");
    expect_nothing();
}

static void lose_seven_of_ten_changes(void)
{
    happen_often(10, CHANGE_RESOURCE_STATE, "r");
    history.kept = 8;
}

static void losses_are_counted_and_reported(void **)
{
    add_v1(RESOURCE_STATE | RECONNECT, 1);
    add_v1(RESOURCE_STATE | RECONNECT, 2);
    lose_seven_of_ten_changes();
    for (int i = 0; i < 3; i++) /* peeking again and again consumes nothing */
        expect_lost(1, 7);
    expect(1, RECONNECT, "cluster");
    expect(2, RECONNECT, "cluster");
    expect(1, RESOURCE_STATE, "r");
    assert_int_equal(port->lost, 7);

    start_port(PORT_V1);
    add_v1(RESOURCE_STATE, 3);
    lose_seven_of_ten_changes();
    expect(3, RESOURCE_STATE, "r");
    assert_int_equal(port->lost, 7);

    start_port(PORT_V2);
    add_v2(OBJECT_CLUSTER, 0x1fff, 4);
    add_v2(OBJECT_RESOURCE, 0x4, 5);
    lose_seven_of_ten_changes();
    expect_v2(4, OBJECT_CLUSTER, 0x200, "");
    expect_v2(5, OBJECT_RESOURCE, 0x4, "r");

    start_port(PORT_CLUSPORT);
    add((struct port_registration){.kinds = {1ull << CHANGE_RESOURCE_STATE}, .key = 6});
    lose_seven_of_ten_changes();
    expect_lost(1, 7);
    assert_int_equal(peek().change.kind, CHANGE_NONE);
    port_consume(port);
    for (uint64_t r = 8; r <= 10; r++) {
        assert_int_equal(peek().change.revision, r);
        port_consume(port);
    }
    expect_nothing();
}

static void a_port_waits_while_its_source_fails(void **)
{
    add_v1(RESOURCE_STATE, 1);
    happen(CHANGE_RESOURCE_STATE, "r");
    history.fails = true;
    expect_unavailable();
    port_consume(port); /* nothing was peeked */
    assert_int_equal(port->delivered, 0);
    history.fails = false;
    expect(1, RESOURCE_STATE, "r");
}

/* The node that the port is at now is to get more changes, from before the close: only the connection's events come. */
static void a_close_waits_for_a_node_that_is_behind(void **)
{
    add_v1(RESOURCE_STATE | HANDLE_CLOSE | RECONNECT | CLUSTER_STATE, 1);
    uint64_t position;
    history.is_behind = true;
    port_cluster_lost(port, 4);
    port_reconnected(port, 4);
    port_handle_closed(port, 1001, 4);
    expect(1, CLUSTER_STATE, "cluster");
    expect(1, RECONNECT, "cluster");
    expect_nothing();
    happen(CHANGE_RESOURCE_STATE, "a");
    expect(1, RESOURCE_STATE, "a");
    happen(CHANGE_GROUP_STATE, "unwanted");
    expect_nothing();
    assert_true(port_position(port, &position));
    assert_int_equal(position, 2);
    happen(CHANGE_RESOURCE_STATE, "b");
    history.is_behind = false;
    expect(1, RESOURCE_STATE, "b");
    expect(1, HANDLE_CLOSE, "owner");
    expect_nothing();
}

/* Only the news that the cluster is lost does not wait for the source. */
static void the_loss_of_the_cluster_does_not_wait(void **)
{
    happen(CHANGE_RESOURCE_STATE, "a");
    add_v1(HANDLE_CLOSE | RECONNECT | CLUSTER_STATE, 1);
    history.fails = true;
    port_reconnected(port, 9);
    port_handle_closed(port, 1001, 9);
    expect_unavailable();

    start_port(PORT_V1);
    happen(CHANGE_RESOURCE_STATE, "a");
    history.fails = true;
    add_v1(HANDLE_CLOSE | RECONNECT | CLUSTER_STATE, 1);
    port_reconnected(port, 9);
    port_cluster_lost(port, 9);
    expect(1, CLUSTER_STATE, "cluster");
    expect_unavailable();
    history.fails = false;
    expect(1, RECONNECT, "cluster");
    expect(1, CLUSTER_STATE, "cluster"); /* it is still lost */
    expect_nothing();
}

static void the_last_event_of_the_connection_is_true(void **)
{
    add_v1(RECONNECT | HANDLE_CLOSE, 1);
    add_v1(CLUSTER_STATE, 2);
    port_cluster_lost(port, 1);
    port_reconnected(port, 1);
    port_cluster_lost(port, 1);
    expect(2, CLUSTER_STATE, "cluster");
    expect(1, RECONNECT, "cluster");
    expect(2, CLUSTER_STATE, "cluster");
    expect_nothing();

    port_reconnected(port, 1);
    peek();
    port_cluster_lost(port, 1);
    port_reconnected(port, 1);
    port_handle_closed(port, 1001, 1);
    expect(1, RECONNECT, "cluster");
    expect(2, CLUSTER_STATE, "cluster");
    expect(1, RECONNECT, "cluster");
    expect(1, HANDLE_CLOSE, "owner");
    expect_nothing();
}

/* Version 1 reports a new history before older events. */
static void a_new_history_ends_the_loss_of_the_cluster(void **)
{
    add_v1(RECONNECT | CLUSTER_STATE, 1);
    port_cluster_lost(port, 1);
    port_begin_history(port, 1);
    expect(1, RECONNECT, "cluster");
    expect(1, CLUSTER_STATE, "cluster");
    expect(1, RECONNECT, "cluster");
    expect_nothing();
}

/* ---- our own ports ---- */

static void a_snapshot_comes_first(void **)
{
    happen(CHANGE_GROUP_ADDED, "g");
    port_destroy(port);
    port = port_create(PORT_CLUSPORT, "cluster", 2);
    struct buffer snapshot = {0};
    static const enum change_kind kinds_in_it[] = {CHANGE_NODE_ADDED, CHANGE_GROUP_ADDED,
                                                   CHANGE_RESOURCE_ADDED, CHANGE_REGISTRY_NAME};
    for (size_t i = 0; i < ARRAY_SIZE(kinds_in_it); i++) {
        struct change c = {
            .kind = kinds_in_it[i], .revision = history.last, .object_id = "o", .name = "o"};
        assert_int_equal(change_encode(&c, &snapshot), 0);
    }

    add((struct port_registration){.kinds = {1ull << CHANGE_RESOURCE_STATE},
                                   .initial_kinds = {{1ull << CHANGE_RESOURCE_ADDED}},
                                   .key = 1});
    add((struct port_registration){
        .kinds = {UINT64_MAX}, .initial_kinds = {{UINT64_MAX}}, .key = 2});
    port_set_snapshot(port, &snapshot);
    happen(CHANGE_RESOURCE_STATE, "r");

    static const struct {
        uint64_t key;
        enum change_kind kind;
        bool initial;
    } expected[] = {{2, CHANGE_NODE_ADDED, true},     {2, CHANGE_GROUP_ADDED, true},
                    {1, CHANGE_RESOURCE_ADDED, true}, {2, CHANGE_RESOURCE_ADDED, true},
                    {2, CHANGE_REGISTRY_NAME, true},  {1, CHANGE_RESOURCE_STATE, false},
                    {2, CHANGE_RESOURCE_STATE, false}};
    for (size_t i = 0; i < ARRAY_SIZE(expected); i++) {
        const struct port_notification n = peek();
        assert_int_equal(n.key, expected[i].key);
        assert_int_equal(n.change.kind, expected[i].kind);
        assert_int_equal(n.change.initial, expected[i].initial);
        port_consume(port);
    }
    expect_nothing();
    assert_null(port->snapshot.data);
}

static void an_own_port_delivers_all_and_looks_at_ids(void **)
{
    start_port(PORT_CLUSPORT);
    add((struct port_registration){
        .kinds = {UINT64_MAX}, .object_id = "id-r", .key = 1, .owner = 5, .owner_name = "r"});
    happen(CHANGE_RESOURCE_STATE, "q");
    happen(CHANGE_CLUSTER_COMMON_PROPERTY, "c");
    happen(CHANGE_RESOURCE_DEPENDENTS, "r");
    const struct port_notification n = peek();
    assert_int_equal(n.change.kind, CHANGE_RESOURCE_DEPENDENTS);
    assert_int_equal(n.v1_flag, 0);
    assert_string_equal(n.name, "r");
    assert_string_equal(n.type_name, "T");
    port_consume(port);
    expect_nothing();
    port_handle_closed(port, 5, history.last + 1);
    happen(CHANGE_RESOURCE_STATE, "r");
    expect_nothing();
    assert_int_equal(port->registration_count, 0);
}

static void a_record_that_cannot_be_read_counts_as_lost(void **)
{
    start_port(PORT_CLUSPORT);
    add((struct port_registration){.kinds = {UINT64_MAX}, .key = 1});
    happen(CHANGE_RESOURCE_STATE, "r");
    happen(CHANGE_RESOURCE_STATE, "s");
    memset(history.records.data + CHANGE_ALIGNMENT, 0xff, CHANGE_ALIGNMENT); /* of the first */
    expect_lost(1, 1);
    port_consume(port);
    expect(1, RESOURCE_STATE, "s");
    expect_nothing();
}

/* ---- cost ---- */

static void a_quiet_port_is_small_and_looks_once(void **)
{
    assert_int_equal(
        try_v1(RESOURCE_STATE, OBJECT_RESOURCE, "6b0a8b0c-0000-4000-8000-000000000001", 1), 0);
    size_t bytes = malloc_usable_size(port) + malloc_usable_size(port->registrations) +
                   malloc_usable_size(port->registrations[0]) +
                   malloc_usable_size(port->cluster_name) +
                   malloc_usable_size(port->registrations[0]->object_id) +
                   malloc_usable_size(port->registrations[0]->owner_name);
    assert_true(bytes < 640);
    happen_often(1000, CHANGE_GROUP_STATE, "g");
    expect_nothing();
    assert_int_equal(history.calls, 1);
    assert_int_equal(port->revision, 1001); /* the port has moved past the unwanted changes */
}

/* Revisions 3 and 4 are lost. Each registration has its first revision as its key. */
static void a_loss_concerns_the_registrations_that_began_by_its_end(void **)
{
    port_destroy(port);
    port = port_create(PORT_V1, "cluster", 3);
    for (uint64_t revision = 1; revision <= 5; revision++) {
        if (revision >= 3)
            add_v1(RECONNECT, revision);
        happen(CHANGE_RESOURCE_STATE, "r");
    }
    history.kept = 5;
    expect(3, RECONNECT, "cluster");
    expect(4, RECONNECT, "cluster");
    expect_nothing();
}

/* The handle is closed just before or just after revision 3, which is lost. */
static void a_loss_concerns_the_registrations_that_ended_after_its_beginning(void **)
{
    for (uint64_t until = 3; until <= 4; until++) {
        start_port(PORT_V1);
        add((struct port_registration){.v1_flags = RECONNECT, .key = 2, .owner = 77});
        add_v1(RESOURCE_STATE, 1);
        happen_often(4, CHANGE_RESOURCE_STATE, "r");
        port_handle_closed(port, 77, until);
        expect(1, RESOURCE_STATE, "r");
        expect(1, RESOURCE_STATE, "r");
        history.kept = 4;
        if (until == 4)
            expect(2, RECONNECT, "cluster");
        expect(1, RESOURCE_STATE, "r");
        expect_nothing();
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        PORT_TEST(reconnects_are_delivered_to_registrations_that_ask),
        PORT_TEST(a_peeked_reconnect_stays_before_a_loss),
        PORT_TEST(losses_are_counted_and_reported),
        PORT_TEST(a_port_waits_while_its_source_fails),
        PORT_TEST(a_close_waits_for_a_node_that_is_behind),
        PORT_TEST(the_loss_of_the_cluster_does_not_wait),
        PORT_TEST(the_last_event_of_the_connection_is_true),
        PORT_TEST(a_new_history_ends_the_loss_of_the_cluster),
        PORT_TEST(a_snapshot_comes_first),
        PORT_TEST(an_own_port_delivers_all_and_looks_at_ids),
        PORT_TEST(a_record_that_cannot_be_read_counts_as_lost),
        PORT_TEST(a_loss_concerns_the_registrations_that_began_by_its_end),
        PORT_TEST(a_loss_concerns_the_registrations_that_ended_after_its_beginning),
        PORT_TEST(a_quiet_port_is_small_and_looks_once),
    };
    return cmocka_run_group_tests_name("port", tests, NULL, NULL);
}
