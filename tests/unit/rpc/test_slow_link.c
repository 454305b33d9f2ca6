/* SPDX-License-Identifier: MIT */
#include <fcntl.h>

#include "base/error.h"
#include "base/macro.h"
#include "rpc/client_internal.h"
#include "support/frozen_clock.h"
#include "support/test.h"

/* The time limit of a call starts again with each whole fragment of its request or answer. The test
 * is a link on which each piece takes a given time. */

constexpr unsigned LIMIT_MS = 60'000;
constexpr size_t PIECE = PDU_MIN_FRAGMENT / 4;

static const uint8_t payload[20 * PDU_MIN_FRAGMENT];
static struct {
    unsigned send_ms, receive_ms; /* time for one piece */
    struct buffer answer;
    size_t received;
    int fd; /* always readable */
} wire;

static ssize_t send_piece(struct rpc_transport *, const void *, size_t size, int)
{
    clock_skip_to_us(frozen_clock_us() + wire.send_ms * 1000ull);
    return (ssize_t)MIN(size, PIECE);
}

static ssize_t receive_piece(struct rpc_transport *, void *data, size_t size)
{
    size = MIN(MIN(size, PIECE), wire.answer.size - wire.received);
    memcpy(data, wire.answer.data + wire.received, size);
    wire.received += size;
    clock_skip_to_us(frozen_clock_us() + wire.receive_ms * 1000ull);
    return (ssize_t)size;
}

static int no_descriptor(struct rpc_transport *)
{
    return -1;
}

static void stay_open(struct rpc_transport *)
{
}

/* Calls over the local socket's path or that of TCP, with a large request and a large answer. */
static uint32_t call_over_link(bool is_multiplexed, unsigned send_ms, unsigned receive_ms)
{
    static const struct rpc_transport_methods methods = {.send = send_piece,
                                                         .receive = receive_piece,
                                                         .take_descriptor = no_descriptor,
                                                         .shut_down = stay_open};
    struct client_connection c = {.transport = &(struct rpc_transport){.methods = &methods},
                                  .fd = wire.fd,
                                  .max_sent = PDU_MIN_FRAGMENT,
                                  .timeout_ms = LIMIT_MS};
    const struct client_request request = {
        .stub = &(struct buffer){.data = (uint8_t *)payload, .size = sizeof(payload)}};
    struct client_answer answer = {.fd = -1};
    struct multiplexer m;
    bool sent;

    wire.send_ms = send_ms;
    wire.receive_ms = receive_ms;
    wire.received = 0;
    multiplexer_init(&m, &c);
    const uint32_t error = is_multiplexed ? multiplexer_exchange(&m, &request, &answer, &sent)
                                          : client_exchange(&c, &request, &answer, &sent);
    if (error == 0)
        assert_int_equal(answer.stub.size, sizeof(payload));
    multiplexer_fini(&m);
    buffer_fini(&answer.stub);
    buffer_fini(&c.input);
    return error;
}

static void test_a_call_lasts_while_its_fragments_come(void **)
{
    for (int is_multiplexed = 0; is_multiplexed <= 1; is_multiplexed++) {
        const uint64_t began_us = frozen_clock_us();
        assert_int_equal(call_over_link(is_multiplexed, LIMIT_MS / 6, LIMIT_MS / 6), 0);
        assert_true(frozen_clock_us() - began_us > 20 * 1000ull * LIMIT_MS);
    }
}

static void test_parts_of_a_fragment_renew_nothing(void **)
{
    for (int is_multiplexed = 0; is_multiplexed <= 1; is_multiplexed++) {
        assert_int_equal(call_over_link(is_multiplexed, LIMIT_MS / 2, 0), ERR_TIMEOUT);
        assert_int_equal(call_over_link(is_multiplexed, 0, LIMIT_MS / 2), ERR_TIMEOUT);
    }
}

static void test_empty_fragments_are_refused(void **)
{
    buffer_clear(&wire.answer);
    assert_int_equal(pdu_response_encode(&wire.answer, PDU_MIN_FRAGMENT, 1, 0, payload, 0), 0);
    wire.answer.data[PDU_FLAGS_OFFSET] = PDU_FIRST;
    assert_int_equal(call_over_link(false, 0, 0), ERR_RPC_S_PROTOCOL_ERROR);
}

static int set_up(void **)
{
    clock_freeze_system(0, 0);
    wire.fd = open("/dev/zero", O_RDONLY | O_CLOEXEC);
    return pdu_response_encode(&wire.answer, PDU_MIN_FRAGMENT, 1, 0, payload, sizeof(payload));
}

static int tear_down(void **)
{
    clock_thaw_system();
    buffer_fini(&wire.answer);
    return close(wire.fd);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_a_call_lasts_while_its_fragments_come, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(test_parts_of_a_fragment_renew_nothing, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_empty_fragments_are_refused, set_up, tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
