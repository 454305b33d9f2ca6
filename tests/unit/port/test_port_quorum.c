/* SPDX-License-Identifier: MIT */
#include "history.h"

/* The port's own event when the node loses or regains quorum. */

static void expect_quorum(struct port *p, struct history *h, uint64_t key, bool lost)
{
    struct port_notification n;
    assert_int_equal(port_peek(p, &h->source, &n), PORT_NOTIFICATION);
    assert_int_equal(n.v1_flag, QUORUM_STATE);
    assert_int_equal(n.key, key);
    assert_int_equal(n.quorum_lost, lost);
    assert_string_equal(n.name, "cluster");
    port_consume(p);
}

/* Before all changes that are still to come, and to those only who ask. */
static void the_loss_of_quorum_does_not_wait(void **state)
{
    (void)state;
    struct history *h = history_create();
    struct port *p = make(PORT_V1, 1);
    assert_int_equal(add_v1(p, QUORUM_STATE | GROUP_STATE, OBJECT_NONE, NULL, 1, h), 0);
    assert_int_equal(add_v1(p, GROUP_STATE, OBJECT_NONE, NULL, 2, h), 0);
    happen(h, CHANGE_GROUP_STATE, "a");
    happen(h, CHANGE_GROUP_STATE, "b");
    expect(p, h, 1, GROUP_STATE, "a");
    port_set_quorum(p, false);
    expect(p, h, 2, GROUP_STATE, "a"); /* half delivered */
    expect_quorum(p, h, 1, true);
    assert_int_equal(add_v1(p, QUORUM_STATE, OBJECT_NONE, NULL, 3, h), 0);
    expect_quorum(p, h, 3, true);
    expect(p, h, 1, GROUP_STATE, "b");
    expect(p, h, 2, GROUP_STATE, "b");
    expect_nothing(p, h);
    port_set_quorum(p, true);
    expect_quorum(p, h, 1, false);
    expect_quorum(p, h, 3, false);
    expect_nothing(p, h);
    port_destroy(p);
    history_destroy(h);
}

/* A loss that has ended is not delivered. One that was peeked at comes, with the current state. */
static void quorum_is_as_it_is_now(void **state)
{
    (void)state;
    struct history *h = history_create();
    struct port *p = make(PORT_V2, 1);
    struct port_notification n;
    assert_int_equal(add_v2(p, OBJECT_QUORUM, 1, OBJECT_CLUSTER, NULL, 1, h), 0);
    assert_int_equal(add_v2(p, OBJECT_QUORUM, 1, OBJECT_CLUSTER, NULL, 2, h), 0);
    port_set_quorum(p, false);
    port_set_quorum(p, true);
    expect_nothing(p, h);
    port_set_quorum(p, false);
    assert_int_equal(port_peek(p, &h->source, &n), PORT_NOTIFICATION);
    port_set_quorum(p, true);
    expect_quorum(p, h, 1, false);
    expect_nothing(p, h);
    assert_int_equal(p->pending_count, 0);
    port_destroy(p);
    history_destroy(h);
}

/* A closed registration gets a loss from before the close, unless that loss has ended. */
static void quorum_after_a_close(void **state)
{
    (void)state;
    struct history *h = history_create();
    struct port *p = make(PORT_V1, 1);
    struct port_registration r = {.v1_flags = QUORUM_STATE | HANDLE_CLOSE,
                                  .key = 1,
                                  .owner = 77,
                                  .owner_name = "c",
                                  .from = 1};
    assert_int_equal(add(p, r), 0);
    port_set_quorum(p, false);
    port_handle_closed(p, 77, 1);
    port_set_quorum(p, true);
    expect(p, h, 1, HANDLE_CLOSE, "c");
    port_set_quorum(p, false);
    expect_nothing(p, h);
    assert_int_equal(p->registration_count, 0);
    port_destroy(p);
    history_destroy(h);
}

static void test_a_cancelled_event_ends_a_closed_registration(void **state)
{
    struct history *h = history_create();
    struct port *p = make(PORT_V1, 1);
    (void)state;
    assert_int_equal(add_v1(p, QUORUM_STATE, OBJECT_NONE, NULL, 1, h), 0);
    port_set_quorum(p, false);
    port_handle_closed(p, 1001, 1);
    assert_int_equal(p->registration_count, 1);
    port_set_quorum(p, true);
    assert_int_equal(p->registration_count, 0);
    expect_nothing(p, h);
    port_destroy(p);
    history_destroy(h);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_loss_of_quorum_does_not_wait),
        cmocka_unit_test(quorum_is_as_it_is_now),
        cmocka_unit_test(quorum_after_a_close),
        cmocka_unit_test(test_a_cancelled_event_ends_a_closed_registration),
    };
    return cmocka_run_group_tests_name("port quorum", tests, NULL, NULL);
}
