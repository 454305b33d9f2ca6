/* SPDX-License-Identifier: MIT */
#include "history.h"

/* The port's own event when the node loses or regains quorum. */

static void expect_quorum(uint64_t key, bool lost)
{
    const struct port_notification n = peek();
    assert_int_equal(n.v1_flag, QUORUM_STATE);
    assert_int_equal(n.key, key);
    assert_int_equal(n.quorum_lost, lost);
    assert_string_equal(n.name, "cluster");
    port_consume(port);
}

/* Before all changes that are still to come, and to those only who ask. */
static void the_loss_of_quorum_does_not_wait(void **)
{
    add_v1(QUORUM_STATE | GROUP_STATE, 1);
    add_v1(GROUP_STATE, 2);
    happen(CHANGE_GROUP_STATE, "a");
    happen(CHANGE_GROUP_STATE, "b");
    expect(1, GROUP_STATE, "a");
    port_set_quorum(port, false);
    expect(2, GROUP_STATE, "a"); /* half delivered */
    expect_quorum(1, true);
    add_v1(QUORUM_STATE, 3);
    expect_quorum(3, true);
    expect(1, GROUP_STATE, "b");
    expect(2, GROUP_STATE, "b");
    expect_nothing();
    port_set_quorum(port, true);
    expect_quorum(1, false);
    expect_quorum(3, false);
    expect_nothing();
}

/* A loss that has ended is not delivered. One that was peeked at comes, with the current state. */
static void quorum_is_as_it_is_now(void **)
{
    start_port(PORT_V2);
    add_v2(OBJECT_QUORUM, 1, 1);
    add_v2(OBJECT_QUORUM, 1, 2);
    port_set_quorum(port, false);
    port_set_quorum(port, true);
    expect_nothing();
    port_set_quorum(port, false);
    peek();
    port_set_quorum(port, true);
    expect_quorum(1, false);
    expect_nothing();
    assert_int_equal(port->pending_count, 0);
}

static void test_a_cancelled_event_ends_a_closed_registration(void **)
{
    add_v1(QUORUM_STATE, 1);
    port_set_quorum(port, false);
    port_handle_closed(port, 1001, 1);
    assert_int_equal(port->registration_count, 1);
    port_set_quorum(port, true);
    assert_int_equal(port->registration_count, 0);
    expect_nothing();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        PORT_TEST(the_loss_of_quorum_does_not_wait),
        PORT_TEST(quorum_is_as_it_is_now),
        PORT_TEST(test_a_cancelled_event_ends_a_closed_registration),
    };
    return cmocka_run_group_tests_name("port quorum", tests, NULL, NULL);
}
