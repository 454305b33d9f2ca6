/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <malloc.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "history.h"
#include "port/filter.h"

/* ---- connections and losses ---- */

/* A reader whose buffer was too small comes back for what it peeked at, whatever happened meanwhile.
 */
static void a_peeked_change_stays_first(void **state)
{
    (void)state;
    struct history *h = history_create();
    struct port *p = make(PORT_V1, 1);
    struct port_notification n;
    assert_int_equal(
        add(p, (struct port_registration){.v1_flags = RESOURCE_STATE | RECONNECT | HANDLE_CLOSE,
                                          .key = 1,
                                          .owner = 77,
                                          .owner_name = "closed",
                                          .from = 1}),
        0);
    assert_int_equal(add_v1(p, RECONNECT | RESOURCE_STATE, OBJECT_CLUSTER, NULL, 2, h), 0);
    happen(h, CHANGE_RESOURCE_STATE, "r");
    assert_int_equal(port_peek(p, &h->source, &n), PORT_NOTIFICATION);
    assert_int_equal(n.v1_flag, RESOURCE_STATE);
    port_reconnected(p, 1);
    expect(p, h, 1, RESOURCE_STATE, "r");
    port_handle_closed(p, 77, 1);
    expect(p, h, 2, RESOURCE_STATE, "r");
    expect(p, h, 1, RECONNECT, "cluster");
    expect(p, h, 2, RECONNECT, "cluster");
    expect(p, h, 1, HANDLE_CLOSE, "closed");
    expect_nothing(p, h);
    port_destroy(p);
    history_destroy(h);
}

/* ... also when the same event happens again. */
static void a_peeked_reconnect_stays_first(void **state)
{
    (void)state;
    struct history *h = history_create();
    struct port *p = make(PORT_V1, 1);
    struct port_notification n;
    assert_int_equal(add_v1(p, RECONNECT, OBJECT_CLUSTER, NULL, 1, h), 0);
    assert_int_equal(add_v1(p, RECONNECT, OBJECT_CLUSTER, NULL, 2, h), 0);
    port_reconnected(p, 1);
    expect(p, h, 1, RECONNECT, "cluster");
    assert_int_equal(port_peek(p, &h->source, &n), PORT_NOTIFICATION);
    assert_int_equal(n.key, 2);
    port_reconnected(p, 1);
    expect(p, h, 2, RECONNECT, "cluster");
    expect(p, h, 1, RECONNECT, "cluster");
    expect_nothing(p, h);
    port_destroy(p);
    history_destroy(h);
}

/* ... and before a loss. */
static void a_peeked_reconnect_stays_before_a_loss(void **state)
{
    (void)state;
    struct history *h = history_create();
    struct port *p = make(PORT_V1, 1);
    struct port_notification n;
    assert_int_equal(add_v1(p, RESOURCE_STATE | RECONNECT, OBJECT_CLUSTER, NULL, 1, h), 0);
    for (int i = 0; i < 5; i++)
        happen(h, CHANGE_GROUP_STATE, "unwanted");
    port_reconnected(p, 6);
    assert_int_equal(port_peek(p, &h->source, &n), PORT_NOTIFICATION);
    assert_int_equal(n.v1_flag, RECONNECT);
    assert_int_equal(n.lost_first, 0);
    for (int i = 0; i < 5; i++)
        happen(h, CHANGE_RESOURCE_STATE, "r");
    h->kept = 10;
    assert_int_equal(port_peek(p, &h->source, &n), PORT_NOTIFICATION);
    assert_int_equal(n.lost_first, 0);
    expect(p, h, 1, RECONNECT, "cluster");
    assert_int_equal(port_peek(p, &h->source, &n), PORT_NOTIFICATION);
    assert_int_equal(n.lost_first, 6);
    assert_int_equal(n.lost_last, 9);
    port_destroy(p);
    history_destroy(h);
}

static void reconnects_are_delivered_to_registrations_that_ask(void **state)
{
    (void)state;
    struct history *h = history_create();
    struct port *p = make(PORT_V1, 1);
    assert_int_equal(add_v1(p, RECONNECT | RESOURCE_STATE, OBJECT_CLUSTER, NULL, 1, h), 0);
    assert_int_equal(add_v1(p, RESOURCE_STATE, OBJECT_CLUSTER, NULL, 2, h), 0);
    assert_int_equal(add_v1(p, RECONNECT | CLUSTER_STATE, OBJECT_CLUSTER, "c", 3, h), 0);
    happen(h, CHANGE_RESOURCE_STATE, "old");
    port_cluster_lost(p, h->last + 1);
    port_reconnected(p, h->last + 1);
    port_reconnected(p, h->last + 1); /* not yet delivered: not doubled */
    happen(h, CHANGE_RESOURCE_STATE, "new");
    expect(p, h, 1, RESOURCE_STATE, "old");
    expect(p, h, 2, RESOURCE_STATE, "old");
    expect(p, h, 3, CLUSTER_STATE, "cluster");
    expect(p, h, 1, RECONNECT, "cluster");
    expect(p, h, 3, RECONNECT, "cluster");
    expect(p, h, 1, RESOURCE_STATE, "new");
    expect(p, h, 2, RESOURCE_STATE, "new");
    expect_nothing(p, h);
    port_reconnected(p, h->last + 1);
    expect(p, h, 1, RECONNECT, "cluster");
    expect(p, h, 3, RECONNECT, "cluster");
    expect_nothing(p, h);
    port_destroy(p);

    p = make(PORT_V2, h->last + 1);
    assert_int_equal(add_v2(p, OBJECT_CLUSTER, 3, OBJECT_CLUSTER, NULL, 1, h), 0);
    assert_int_equal(add_v2(p, OBJECT_GROUP, 3, OBJECT_CLUSTER, NULL, 2, h), 0);
    port_cluster_lost(p, h->last + 1);
    port_reconnected(p, h->last + 1);
    expect_v2(p, h, 1, OBJECT_CLUSTER, 2, "cluster");
    expect_v2(p, h, 1, OBJECT_CLUSTER, 1, "cluster");
    expect_nothing(p, h);
    port_destroy(p);
    history_destroy(h);
}

static void losses_are_counted_and_reported(void **state)
{
    (void)state;
    struct history *h = history_create();
    struct port *asks = make(PORT_V1, 1), *asks_not = make(PORT_V1, 1);
    struct port *v2 = make(PORT_V2, 1), *own = make(PORT_CLUSPORT, 1);
    assert_int_equal(add_v1(asks, RESOURCE_STATE | RECONNECT, OBJECT_CLUSTER, NULL, 1, h), 0);
    assert_int_equal(add_v1(asks, RESOURCE_STATE | RECONNECT, OBJECT_CLUSTER, NULL, 2, h), 0);
    assert_int_equal(add_v1(asks_not, RESOURCE_STATE, OBJECT_CLUSTER, NULL, 3, h), 0);
    assert_int_equal(add_v2(v2, OBJECT_CLUSTER, 0x1fff, OBJECT_CLUSTER, NULL, 4, h), 0);
    assert_int_equal(add_v2(v2, OBJECT_RESOURCE, 0x4, OBJECT_CLUSTER, NULL, 5, h), 0);
    assert_int_equal(add(own, (struct port_registration){.kinds = {1ull << CHANGE_RESOURCE_STATE},
                                                         .key = 6,
                                                         .from = 1}),
                     0);
    for (int i = 0; i < 10; i++)
        happen(h, CHANGE_RESOURCE_STATE, "r");
    h->kept = 8;

    struct port_notification n;
    for (int i = 0; i < 3; i++) { /* peeking again and again consumes nothing */
        assert_int_equal(port_peek(asks, &h->source, &n), PORT_NOTIFICATION);
        assert_int_equal(n.lost_first, 1);
        assert_int_equal(n.lost_last, 7);
    }
    expect(asks, h, 1, RECONNECT, "cluster");
    expect(asks, h, 2, RECONNECT, "cluster");
    expect(asks, h, 1, RESOURCE_STATE, "r");
    assert_int_equal(asks->lost, 7);
    expect(asks_not, h, 3, RESOURCE_STATE, "r");
    assert_int_equal(asks_not->lost, 7);
    expect_v2(v2, h, 4, OBJECT_CLUSTER, 0x200, "");
    expect_v2(v2, h, 5, OBJECT_RESOURCE, 0x4, "r");
    assert_int_equal(port_peek(own, &h->source, &n), PORT_NOTIFICATION);
    assert_int_equal(n.lost_first, 1);
    assert_int_equal(n.lost_last, 7);
    assert_int_equal(n.change.kind, CHANGE_NONE);
    port_consume(own);
    for (uint64_t r = 8; r <= 10; r++) {
        assert_int_equal(port_peek(own, &h->source, &n), PORT_NOTIFICATION);
        assert_int_equal(n.change.revision, r);
        port_consume(own);
    }
    expect_nothing(own, h);
    port_destroy(asks);
    port_destroy(asks_not);
    port_destroy(v2);
    port_destroy(own);
    history_destroy(h);
}

static void a_port_waits_while_its_source_fails(void **state)
{
    (void)state;
    struct history *h = history_create();
    struct port *p = make(PORT_V1, 1);
    struct port_notification n;
    assert_int_equal(add_v1(p, RESOURCE_STATE, OBJECT_CLUSTER, NULL, 1, h), 0);
    happen(h, CHANGE_RESOURCE_STATE, "r");
    h->fails = true;
    assert_int_equal(port_peek(p, &h->source, &n), PORT_UNAVAILABLE);
    port_consume(p); /* nothing was peeked */
    assert_int_equal(p->delivered, 0);
    h->fails = false;
    expect(p, h, 1, RESOURCE_STATE, "r");
    port_destroy(p);
    history_destroy(h);
}

/* The node that the port is at now is to get more changes, from before the close: only the connection's events come. */
static void a_close_waits_for_a_node_that_is_behind(void **state)
{
    (void)state;
    struct history *h = history_create();
    struct port *p = make(PORT_V1, 1);
    assert_int_equal(add_v1(p, RESOURCE_STATE | HANDLE_CLOSE | RECONNECT | CLUSTER_STATE,
                            OBJECT_CLUSTER, NULL, 1, h),
                     0);
    uint64_t position;
    h->is_behind = true;
    port_cluster_lost(p, 4);
    port_reconnected(p, 4);
    port_handle_closed(p, 1001, 4);
    expect(p, h, 1, CLUSTER_STATE, "cluster");
    expect(p, h, 1, RECONNECT, "cluster");
    expect_nothing(p, h);
    happen(h, CHANGE_RESOURCE_STATE, "a");
    expect(p, h, 1, RESOURCE_STATE, "a");
    happen(h, CHANGE_GROUP_STATE, "unwanted");
    expect_nothing(p, h);
    assert_true(port_position(p, &position));
    assert_int_equal(position, 2);
    happen(h, CHANGE_RESOURCE_STATE, "b");
    h->is_behind = false;
    expect(p, h, 1, RESOURCE_STATE, "b");
    expect(p, h, 1, HANDLE_CLOSE, "owner");
    expect_nothing(p, h);
    port_destroy(p);
    history_destroy(h);
}

/* Only the news that the cluster is lost does not wait for the source. */
static void the_loss_of_the_cluster_does_not_wait(void **state)
{
    (void)state;
    struct history *h = history_create();
    struct port *p = make(PORT_V1, 1);
    struct port_notification n;
    happen(h, CHANGE_RESOURCE_STATE, "a");
    assert_int_equal(
        add_v1(p, HANDLE_CLOSE | RECONNECT | CLUSTER_STATE, OBJECT_CLUSTER, NULL, 1, h), 0);
    h->fails = true;
    port_reconnected(p, 9);
    port_handle_closed(p, 1001, 9);
    assert_int_equal(port_peek(p, &h->source, &n), PORT_UNAVAILABLE);
    port_destroy(p);
    p = make(PORT_V1, 1);
    assert_int_equal(
        add_v1(p, HANDLE_CLOSE | RECONNECT | CLUSTER_STATE, OBJECT_CLUSTER, NULL, 1, h), 0);
    port_reconnected(p, 9);
    port_cluster_lost(p, 9);
    expect(p, h, 1, CLUSTER_STATE, "cluster");
    assert_int_equal(port_peek(p, &h->source, &n), PORT_UNAVAILABLE);
    h->fails = false;
    expect(p, h, 1, RECONNECT, "cluster");
    expect_nothing(p, h);
    port_destroy(p);
    history_destroy(h);
}

static void looking_does_not_consume(void **state)
{
    (void)state;
    struct history *h = history_create();
    struct port *p = make(PORT_V1, 1);
    assert_int_equal(add_v1(p, RESOURCE_STATE | HANDLE_CLOSE, OBJECT_CLUSTER, NULL, 1, h), 0);
    assert_int_equal(add_v1(p, RESOURCE_STATE, OBJECT_CLUSTER, NULL, 2, h), 0);
    happen(h, CHANGE_RESOURCE_STATE, "r");
    port_handle_closed(p, 1001, h->last + 1);
    struct port_notification n;
    for (uint64_t key = 1; key <= 2; key++) {
        for (int i = 0; i < 3; i++) {
            assert_int_equal(port_peek(p, &h->source, &n), PORT_NOTIFICATION);
            assert_int_equal(n.key, key);
        }
        expect(p, h, key, RESOURCE_STATE, "r");
    }
    for (int i = 0; i < 3; i++) {
        assert_int_equal(port_peek(p, &h->source, &n), PORT_NOTIFICATION);
        assert_int_equal(n.v1_flag, HANDLE_CLOSE);
    }
    expect(p, h, 1, HANDLE_CLOSE, "owner");
    expect_nothing(p, h);
    port_destroy(p);
    history_destroy(h);
}

/* ---- our own ports ---- */

static void a_snapshot_comes_first(void **state)
{
    (void)state;
    struct history *h = history_create();
    happen(h, CHANGE_GROUP_ADDED, "g");
    struct buffer snapshot = {0};
    static const enum change_kind kinds_in_it[] = {CHANGE_NODE_ADDED, CHANGE_GROUP_ADDED,
                                                   CHANGE_RESOURCE_ADDED, CHANGE_REGISTRY_NAME};
    for (size_t i = 0; i < ARRAY_SIZE(kinds_in_it); i++) {
        struct change c = {
            .kind = kinds_in_it[i], .revision = h->last, .object_id = "o", .name = "o"};
        assert_int_equal(change_encode(&c, &snapshot), 0);
    }
    struct port *p = make(PORT_CLUSPORT, h->last + 1);
    assert_int_equal(add(p, (struct port_registration){.kinds = {1ull << CHANGE_RESOURCE_STATE},
                                                       .key = 1,
                                                       .from = h->last + 1}),
                     0);
    assert_int_equal(
        add(p, (struct port_registration){.kinds = {UINT64_MAX}, .key = 2, .from = h->last + 1}),
        0);
    port_set_snapshot(p, &snapshot);
    happen(h, CHANGE_RESOURCE_STATE, "r");

    static const struct {
        uint64_t key;
        enum change_kind kind;
        bool initial;
    } expected[] = {{2, CHANGE_NODE_ADDED, true},     {2, CHANGE_GROUP_ADDED, true},
                    {1, CHANGE_RESOURCE_ADDED, true}, {2, CHANGE_RESOURCE_ADDED, true},
                    {2, CHANGE_REGISTRY_NAME, true},  {1, CHANGE_RESOURCE_STATE, false},
                    {2, CHANGE_RESOURCE_STATE, false}};
    struct port_notification n;
    for (size_t i = 0; i < ARRAY_SIZE(expected); i++) {
        assert_int_equal(port_peek(p, &h->source, &n), PORT_NOTIFICATION);
        assert_int_equal(n.key, expected[i].key);
        assert_int_equal(n.change.kind, expected[i].kind);
        assert_int_equal(n.change.initial, expected[i].initial);
        port_consume(p);
    }
    expect_nothing(p, h);
    assert_null(p->snapshot.data);
    port_destroy(p);
    history_destroy(h);
}

static void an_own_port_delivers_all_and_looks_at_ids(void **state)
{
    (void)state;
    struct history *h = history_create();
    struct port *p = make(PORT_CLUSPORT, 1);
    assert_int_equal(add(p, (struct port_registration){.kinds = {UINT64_MAX},
                                                       .object_id = "id-r",
                                                       .key = 1,
                                                       .owner = 5,
                                                       .owner_name = "r",
                                                       .from = 1}),
                     0);
    happen(h, CHANGE_RESOURCE_STATE, "q");
    happen(h, CHANGE_CLUSTER_COMMON_PROPERTY, "c");
    happen(h, CHANGE_RESOURCE_DEPENDENTS, "r");
    struct port_notification n;
    assert_int_equal(port_peek(p, &h->source, &n), PORT_NOTIFICATION);
    assert_int_equal(n.change.kind, CHANGE_RESOURCE_DEPENDENTS);
    assert_int_equal(n.v1_flag, 0);
    assert_string_equal(n.name, "r");
    assert_string_equal(n.type_name, "T");
    port_consume(p);
    expect_nothing(p, h);
    port_handle_closed(p, 5, h->last + 1);
    happen(h, CHANGE_RESOURCE_STATE, "r");
    expect_nothing(p, h);
    assert_int_equal(p->registration_count, 0);
    port_destroy(p);
    history_destroy(h);
}

static void a_record_that_cannot_be_read_counts_as_lost(void **state)
{
    (void)state;
    struct history *h = history_create();
    struct port *p = make(PORT_CLUSPORT, 1);
    assert_int_equal(add(p, (struct port_registration){.kinds = {UINT64_MAX}, .key = 1, .from = 1}),
                     0);
    happen(h, CHANGE_RESOURCE_STATE, "r");
    happen(h, CHANGE_RESOURCE_STATE, "s");
    memset(h->records.data + CHANGE_ALIGNMENT, 0xff, CHANGE_ALIGNMENT); /* of the first */
    struct port_notification n;
    assert_int_equal(port_peek(p, &h->source, &n), PORT_NOTIFICATION);
    assert_int_equal(n.lost_first, 1);
    assert_int_equal(n.lost_last, 1);
    port_consume(p);
    expect(p, h, 1, RESOURCE_STATE, "s");
    expect_nothing(p, h);
    port_destroy(p);
    history_destroy(h);
}

/* ---- cost ---- */

static void a_quiet_port_is_small_and_looks_once(void **state)
{
    (void)state;
    struct history *h = history_create();
    struct port *p = make(PORT_V1, 1);
    assert_int_equal(
        add_v1(p, RESOURCE_STATE, OBJECT_RESOURCE, "6b0a8b0c-0000-4000-8000-000000000001", 1, h),
        0);
    size_t bytes = malloc_usable_size(p) + malloc_usable_size(p->registrations) +
                   malloc_usable_size(p->registrations[0]) + malloc_usable_size(p->cluster_name) +
                   malloc_usable_size(p->registrations[0]->object_id) +
                   malloc_usable_size(p->registrations[0]->owner_name);
    assert_true(bytes < 640);
    for (int i = 0; i < 1000; i++)
        happen(h, CHANGE_GROUP_STATE, "g");
    expect_nothing(p, h);
    assert_int_equal(h->calls, 1);
    assert_int_equal(p->revision, 1001); /* the port has moved past the unwanted changes */
    port_destroy(p);
    port_destroy(NULL);
    history_destroy(h);
}

/* Revisions 3 and 4 are lost. Each registration has its first revision as its key. */
static void a_loss_concerns_the_registrations_that_began_by_its_end(void **state)
{
    (void)state;
    struct history *h = history_create();
    struct port *p = make(PORT_V1, 3);
    for (uint64_t revision = 1; revision <= 5; revision++) {
        if (revision >= 3)
            assert_int_equal(add_v1(p, RECONNECT, OBJECT_CLUSTER, NULL, revision, h), 0);
        happen(h, CHANGE_RESOURCE_STATE, "r");
    }
    h->kept = 5;
    expect(p, h, 3, RECONNECT, "cluster");
    expect(p, h, 4, RECONNECT, "cluster");
    expect_nothing(p, h);
    port_destroy(p);
    history_destroy(h);
}

/* The handle is closed just before or just after revision 3, which is lost. */
static void a_loss_concerns_the_registrations_that_ended_after_its_beginning(void **state)
{
    (void)state;
    for (uint64_t until = 3; until <= 4; until++) {
        struct history *h = history_create();
        struct port *p = make(PORT_V1, 1);
        assert_int_equal(add(p,
                             (struct port_registration){
                                 .v1_flags = RECONNECT, .key = 2, .owner = 77, .from = 1}),
                         0);
        assert_int_equal(add_v1(p, RESOURCE_STATE, OBJECT_CLUSTER, NULL, 1, h), 0);
        for (int i = 0; i < 4; i++)
            happen(h, CHANGE_RESOURCE_STATE, "r");
        port_handle_closed(p, 77, until);
        expect(p, h, 1, RESOURCE_STATE, "r");
        expect(p, h, 1, RESOURCE_STATE, "r");
        h->kept = 4;
        if (until == 4)
            expect(p, h, 2, RECONNECT, "cluster");
        expect(p, h, 1, RESOURCE_STATE, "r");
        expect_nothing(p, h);
        port_destroy(p);
        history_destroy(h);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(reconnects_are_delivered_to_registrations_that_ask),
        cmocka_unit_test(a_peeked_change_stays_first),
        cmocka_unit_test(a_peeked_reconnect_stays_first),
        cmocka_unit_test(a_peeked_reconnect_stays_before_a_loss),
        cmocka_unit_test(losses_are_counted_and_reported),
        cmocka_unit_test(a_port_waits_while_its_source_fails),
        cmocka_unit_test(a_close_waits_for_a_node_that_is_behind),
        cmocka_unit_test(the_loss_of_the_cluster_does_not_wait),
        cmocka_unit_test(looking_does_not_consume),
        cmocka_unit_test(a_snapshot_comes_first),
        cmocka_unit_test(an_own_port_delivers_all_and_looks_at_ids),
        cmocka_unit_test(a_record_that_cannot_be_read_counts_as_lost),
        cmocka_unit_test(a_loss_concerns_the_registrations_that_began_by_its_end),
        cmocka_unit_test(a_loss_concerns_the_registrations_that_ended_after_its_beginning),
        cmocka_unit_test(a_quiet_port_is_small_and_looks_once),
    };
    return cmocka_run_group_tests_name("port", tests, NULL, NULL);
}
