/* SPDX-License-Identifier: MIT */
#include <sched.h>
#include <stdatomic.h>
#include <sys/socket.h>

#include "base/error.h"
#include "base/macro.h"
#include "rpc/client_internal.h"
#include "support/test.h"

/* The test is the other end of the connection. The follower looks up only after NEVER_MS, which is longer than the test
 * waits, so each step needs its wake-up. */

#define NEVER_MS 10000
#define PATIENCE_MS 8000

static struct client_connection connection;
static struct multiplexer m;
static int ends[2];

#define WAIT_UNTIL(condition)                                                                      \
    for (const int64_t end_ = client_deadline(PATIENCE_MS);; sched_yield()) {                      \
        pthread_mutex_lock(&m.lock);                                                               \
        const bool holds_ = (condition);                                                           \
        pthread_mutex_unlock(&m.lock);                                                             \
        if (holds_)                                                                                \
            break;                                                                                 \
        assert_false(client_is_past(end_));                                                        \
    }

/* ---- the other end ---- */

static void encode_answer(struct buffer *out, uint32_t call_id, uint8_t value, bool is_last)
{
    const size_t start = out->size;
    assert_int_equal(pdu_response_encode(out, PDU_MAX_FRAGMENT, call_id, 1, &value, 1), 0);
    out->data[start + PDU_FLAGS_OFFSET] |= is_last ? 0 : PDU_ANOTHER_ANSWER;
}

static void send_answer(uint32_t call_id, uint8_t value, bool is_last)
{
    _cleanup_(buffer_fini) struct buffer b = {0};
    encode_answer(&b, call_id, value, is_last);
    assert_int_equal(write(ends[1], b.data, b.size), b.size);
}

/* ---- the threads ---- */

struct caller {
    struct buffer request;
    struct client_answer answer;
    pthread_t thread;
    uint32_t id, error;
    atomic_bool has_returned;
};

static struct caller follower;
static struct {
    unsigned count;
    uint8_t value;
    bool is_last;
    pthread_t thread;
} taken; /* under m.lock */

#define REFUSED 255

static int take_value(struct client_answer *, const void *stub, size_t size, bool is_last)
{
    taken.count++;
    taken.value = size == 1 ? *(const uint8_t *)stub : 0;
    taken.is_last = is_last;
    taken.thread = pthread_self();
    return taken.value == REFUSED ? -EBADMSG : 0;
}

static void *run_call(void *argument)
{
    struct caller *c = argument;
    bool sent;
    c->error =
        multiplexer_exchange(&m, &(struct client_request){.stub = &c->request}, &c->answer, &sent);
    c->has_returned = true;
    return NULL;
}

static void begin_call(struct caller *c, bool is_followed)
{
    uint8_t request[PDU_RESPONSE_HEADER_SIZE];
    struct pdu_header h;
    *c = (struct caller){.answer = {.fd = -1, .take = is_followed ? take_value : NULL}};
    assert_int_equal(pthread_create(&c->thread, NULL, run_call, c), 0);
    assert_int_equal(read(ends[1], request, sizeof(request)), sizeof(request));
    assert_int_equal(pdu_header_decode(request, &h), 0);
    c->id = h.call_id;
}

static uint32_t end_call(struct caller *c)
{
    WAIT_UNTIL(c->has_returned);
    pthread_join(c->thread, NULL);
    buffer_fini(&c->answer.stub);
    return c->error;
}

static bool is_true(const void *context)
{
    return context;
}

static int attend_until(int64_t deadline_ms)
{
    return multiplexer_attend(&m, deadline_ms, is_true, NULL);
}

static pthread_t attendant;
static _Atomic int attended; /* the result, or 1 */

static void *run_attendant(void *)
{
    attended = attend_until(INT64_MAX);
    return NULL;
}

static void begin_to_attend(enum attendant expected)
{
    attended = 1;
    assert_int_equal(pthread_create(&attendant, NULL, run_attendant, NULL), 0);
    WAIT_UNTIL(m.attendant == expected);
}

static void end_attending(void)
{
    WAIT_UNTIL(attended != 1);
    pthread_join(attendant, NULL);
    assert_int_equal(attended, 0);
}

/* Leaves the follower asleep, and no thread receiving. */
static void let_follower_rest(void)
{
    WAIT_UNTIL(m.has_receiver);
    begin_to_attend(ATTENDANT_WAITS);
    send_answer(follower.id, 1, false);
    end_attending();
    assert_true(pthread_equal(taken.thread, follower.thread));
    WAIT_UNTIL(!m.has_receiver);
}

static int set_up(void **)
{
    assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM, 0, ends), 0);
    connection = (struct client_connection){.transport = rpc_transport_unix(ends[0], NULL),
                                            .fd = ends[0],
                                            .max_sent = PDU_MAX_FRAGMENT};
    multiplexer_init(&m, &connection);
    m.follower_look_ms = NEVER_MS;
    taken.count = 0;
    return 0;
}

static int set_up_resting(void **state)
{
    set_up(state);
    begin_call(&follower, true);
    let_follower_rest();
    return 0;
}

static int tear_down(void **)
{
    multiplexer_fini(&m);
    buffer_fini(&connection.input);
    connection.transport->methods->destroy(connection.transport);
    close(ends[1]);
    return 0;
}

/* Expects that the follower receives again, and ends its call. */
static void expect_follower_to_take_over(void)
{
    send_answer(follower.id, 9, true);
    assert_int_equal(end_call(&follower), 0);
    assert_true(taken.value == 9 && taken.is_last);
}

/* ---- the tests ---- */

static void the_attendant_takes_each_answer_itself(void **)
{
    for (uint8_t value = 2; value < 5; value++) {
        send_answer(follower.id, value, false);
        assert_int_equal(attend_until(INT64_MAX), 0);
        assert_true(taken.value == value && !taken.is_last &&
                    pthread_equal(taken.thread, pthread_self()));
    }
    send_answer(follower.id, 5, true);
    assert_int_equal(attend_until(INT64_MAX), 0);
    assert_true(taken.value == 5 && taken.is_last);
    assert_int_equal(end_call(&follower), 0);
}

static void each_interruption_ends_one_wait(void **)
{
    multiplexer_interrupt(&m); /* without an attendant it leaves nothing behind */
    for (int i = 0; i < 2; i++) {
        begin_to_attend(ATTENDANT_RECEIVES);
        multiplexer_interrupt(&m);
        multiplexer_interrupt(&m);
        end_attending();
    }
    assert_int_equal(attend_until(client_deadline(20)), -ETIMEDOUT);
    WAIT_UNTIL(m.has_receiver);
    begin_to_attend(ATTENDANT_WAITS);
    multiplexer_interrupt(&m);
    end_attending();
    expect_follower_to_take_over();
}

static void a_wait_that_is_over_does_not_begin(void **)
{
    assert_int_equal(multiplexer_attend(&m, client_deadline(PATIENCE_MS), is_true, &m), 0);
    multiplexer_resume(&m, false);
    expect_follower_to_take_over();
}

static void a_late_attendant_takes_all_that_has_arrived(void **)
{
    for (uint8_t value = 2; value < 5; value++)
        send_answer(follower.id, value, false);
    assert_int_equal(attend_until(0), -ETIMEDOUT);
    WAIT_UNTIL(m.has_receiver);
    assert_true(taken.count == 4 && pthread_equal(taken.thread, pthread_self()));
    expect_follower_to_take_over();
}

static void half_a_fragment_holds_nobody_up(void **)
{
    _cleanup_(buffer_fini) struct buffer b = {0};
    encode_answer(&b, follower.id, 2, false);
    encode_answer(&b, follower.id, 3, false);
    const size_t cuts[] = {0, PDU_HEADER_SIZE - 1, b.size / 2 - 1, b.size};
    for (size_t i = 1; i < ARRAY_SIZE(cuts); i++) {
        assert_int_equal(taken.value, 1);
        assert_true(write(ends[1], b.data + cuts[i - 1], cuts[i] - cuts[i - 1]) > 0);
        assert_int_equal(attend_until(INT64_MAX), 0);
    }
    assert_int_equal(taken.value, 2);
    assert_int_equal(attend_until(client_deadline(PATIENCE_MS)), 0);
    assert_int_equal(taken.value, 3);
    multiplexer_resume(&m, false);
    expect_follower_to_take_over();
}

static void the_follower_takes_over_for_another_call(void **)
{
    struct caller other;
    begin_to_attend(ATTENDANT_RECEIVES);
    begin_call(&other, false);
    send_answer(other.id, 7, true);
    end_attending();
    assert_int_equal(end_call(&other), 0);
    expect_follower_to_take_over();
}

static void the_follower_receives_during_a_long_send(void **)
{
    static uint8_t stub[1u << 20];
    struct caller other = {.request = {.data = stub, .size = sizeof(stub)}, .answer.fd = -1};
    assert_int_equal(pthread_create(&other.thread, NULL, run_call, &other), 0);
    expect_follower_to_take_over();
    shutdown(ends[1], SHUT_RDWR);
    assert_int_not_equal(end_call(&other), 0);
}

static void a_follower_with_single_answers_does_not_rest(void **)
{
    begin_to_attend(ATTENDANT_RECEIVES);
    begin_call(&follower, true);
    multiplexer_interrupt(&m);
    end_attending();
    expect_follower_to_take_over();
}

static void a_closed_connection_is_read_to_its_end(void **)
{
    send_answer(follower.id, 2, false);
    shutdown(ends[0], SHUT_RDWR);
    multiplexer_resume(&m, true);
    assert_int_equal(end_call(&follower), ERR_RPC_S_CALL_FAILED);
    assert_int_equal(taken.value, 2);
    assert_int_equal(attend_until(INT64_MAX), -EPIPE);
}

static void a_refused_answer_ends_all_calls(void **)
{
    send_answer(follower.id, REFUSED, false);
    assert_int_equal(attend_until(INT64_MAX), 0);
    assert_int_equal(end_call(&follower), ERR_RPC_S_CALL_FAILED);
}

static void other_calls_have_one_answer(void **)
{
    struct caller other;
    begin_call(&other, false);
    send_answer(other.id, 1, false);
    assert_int_equal(end_call(&other), ERR_RPC_S_CALL_FAILED);
}

static void a_closed_pipe_ends_the_attending(void **)
{
    const int interrupt = m.interrupt.number; /* the attendant will forget the number */
    begin_to_attend(ATTENDANT_RECEIVES);
    close(interrupt);
    end_attending();
    assert_int_equal(attend_until(INT64_MAX), -EPIPE);
    multiplexer_resume(&m, false);
    expect_follower_to_take_over();
}

/* A busy machine may hold the answer up for longer than the limit, so the test repeats with a longer one. */
static void each_answer_renews_the_time_limit(void **state)
{
    for (unsigned limit_ms = 200; limit_ms < PATIENCE_MS; limit_ms *= 3) {
        connection.timeout_ms = limit_ms;
        begin_call(&follower, true);
        WAIT_UNTIL(m.has_receiver || follower.has_returned);
        for (const int64_t half = client_deadline(limit_ms / 2); !client_is_past(half);)
            sched_yield();
        const int64_t renewed_ms = client_deadline(limit_ms);
        send_answer(follower.id, 1, false);
        assert_int_equal(end_call(&follower), ERR_TIMEOUT);
        if (taken.count == 1) {
            assert_true(client_is_past(renewed_ms));
            return;
        }
        tear_down(state);
        set_up(state);
    }
    fail();
}

#define RESTING(test) cmocka_unit_test_setup_teardown(test, set_up_resting, tear_down)
#define IDLE(test) cmocka_unit_test_setup_teardown(test, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        RESTING(the_attendant_takes_each_answer_itself),
        RESTING(each_interruption_ends_one_wait),
        RESTING(a_wait_that_is_over_does_not_begin),
        RESTING(a_late_attendant_takes_all_that_has_arrived),
        RESTING(half_a_fragment_holds_nobody_up),
        RESTING(the_follower_takes_over_for_another_call),
        RESTING(the_follower_receives_during_a_long_send),
        IDLE(a_follower_with_single_answers_does_not_rest),
        RESTING(a_closed_connection_is_read_to_its_end),
        RESTING(a_refused_answer_ends_all_calls),
        IDLE(other_calls_have_one_answer),
        RESTING(a_closed_pipe_ends_the_attending),
        IDLE(each_answer_renews_the_time_limit),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
