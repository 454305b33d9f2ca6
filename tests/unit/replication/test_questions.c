/* SPDX-License-Identifier: MIT */
#include "base/macro.h"
#include "replication/corosync/calls.h"
#include "support/frozen_clock.h"
#include "support/no_memory.h"
#include "support/test.h"

/* Checks the questions between nodes on one node, under a frozen clock. The test carries the messages. */

enum { QUESTION = 70, ANSWER };

static struct {
    sd_event *loop;
    struct calls *calls;
    struct buffer sent;
    uint64_t number;
    char question[16];
    struct test_call {
        struct replication_call base;
        uint32_t code;
        char answer[16];
    } asked[3];
} the;

static void on_send(void *, struct buffer *message)
{
    buffer_fini(&the.sent);
    the.sent = *message;
    *message = (struct buffer){0};
}

static void on_serve(void *, uint64_t number, const void *question, size_t size)
{
    the.number = number;
    snprintf(the.question, sizeof(the.question), "%.*s", (int)size, (const char *)question);
}

static void on_answered(struct replication_call *base, uint32_t code, const void *answer,
                        size_t size)
{
    struct test_call *q = container_of(base, struct test_call, base);
    assert_int_equal(q->code, 0);
    q->code = code;
    snprintf(q->answer, sizeof(q->answer), "%.*s", (int)size, size ? (const char *)answer : "");
    if (code == ERR_CLUSTER_NODE_SHUTTING_DOWN)
        assert_int_equal(calls_ask(the.calls, 1, "", 0, base), ERR_HOST_NODE_NOT_AVAILABLE);
}

static uint32_t ask(size_t i, uint32_t node)
{
    the.asked[i] =
        (struct test_call){.base = {.answered = on_answered, .next = &the.asked[i].base}};
    return calls_ask(the.calls, node, "why", 3, &the.asked[i].base);
}

/* Delivers the last message, without its last bytes, as if that node had sent it. */
static void deliver(uint32_t from, size_t cut)
{
    assert_true(calls_receive(the.calls, from, the.sent.data, the.sent.size - cut));
}

static void test_question_and_answer(void **)
{
    for (int i = 0; i < 300; i++) { /* more than may wait at a time */
        the.number = 0;
        assert_int_equal(ask(0, 1), 0);
        deliver(1, 4);
        assert_int_equal(the.number, 0);
        deliver(1, 0);
        assert_string_equal(the.question, "why");
        calls_reply(the.calls, the.number, 9, "so", 2);
        deliver(1, 3);
        assert_int_equal(the.asked[0].code, 0);
        deliver(1, 0);
        deliver(1, 0);
        assert_int_equal(the.asked[0].code, 9);
        assert_string_equal(the.asked[0].answer, "so");
        assert_int_equal(clock_next_timer_ms(), UINT64_MAX);
    }
    assert_false(calls_receive(the.calls, 1, "\1\0\0\0\1\0\0\0", 8));
}

static void test_each_question_has_ten_seconds(void **)
{
    for (uint32_t i = 0; i < 3; i++) {
        assert_int_equal(ask(i, 3 - i), 0);
        clock_run_ms(1000);
    }
    calls_members(the.calls, 1, (uint32_t[]){1, 2}, 2);
    assert_int_equal(the.asked[0].code, ERR_HOST_NODE_NOT_AVAILABLE);
    assert_int_equal(clock_next_timer_ms(), 8000);
    clock_run_ms(8000);
    assert_true(the.asked[1].code == ERR_TIMEOUT && the.asked[2].code == 0);
    assert_int_equal(clock_next_timer_ms(), 1000);
    clock_run_ms(1000);
    assert_int_equal(the.asked[2].code, ERR_TIMEOUT);
}

static void test_age_of_the_oldest_question(void **)
{
    for (uint32_t i = 0; i < 3; i++) {
        assert_int_equal(ask(i, i ? 2 : 3), 0);
        clock_run_ms(2000);
    }
    assert_int_equal(calls_oldest_usec(the.calls, 1), 0);
    assert_int_equal(calls_oldest_usec(the.calls, 2), 4000000);
    assert_int_equal(calls_oldest_usec(the.calls, 3), 6000000);
    clock_run_ms(4000);
    assert_int_equal(calls_oldest_usec(the.calls, 3), 0);
}

static void test_without_memory(void **)
{
    fail_allocation(1);
    assert_int_equal(ask(0, 2), ERR_NOT_ENOUGH_MEMORY);
    fail_allocation(1);
    calls_reply(the.calls, 1, 9, "so", 2);
    assert_true(the.sent.size == 0 && clock_next_timer_ms() == UINT64_MAX);
}

static int set_up(void **)
{
    static const struct replication_host host = {.serve = on_serve};
    memset(&the, 0, sizeof(the));
    assert_true(sd_event_new(&the.loop) >= 0);
    assert_int_equal(
        calls_create(&(struct calls_options){the.loop, &host, on_send, NULL, QUESTION, ANSWER},
                     &the.calls),
        0);
    calls_members(the.calls, 1, (uint32_t[]){1, 2, 3}, 3);
    return 0;
}

static int tear_down(void **)
{
    calls_destroy(the.calls);
    buffer_fini(&the.sent);
    sd_event_unref(the.loop);
    return (int)clock_count_timers();
}

int main(void)
{
#define CASE(f) cmocka_unit_test_setup_teardown(f, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        CASE(test_question_and_answer), CASE(test_each_question_has_ten_seconds),
        CASE(test_age_of_the_oldest_question), CASE(test_without_memory)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
