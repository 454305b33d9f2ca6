/* SPDX-License-Identifier: MIT */
#include "raw_client.h"

#include <poll.h>

#include "base/macro.h"
#include "rpc/rpc_interface.h"
#include "support/test.h"

int set_up(void **state)
{
    struct fixture *f = calloc(1, sizeof(*f));

    f->server.kernel_passes_descriptors = true;
    echo_server_start(&f->server, 0, 0);
    assert_int_equal(rpc_transport_unix_connect(f->server.path, 0, -1, &f->raw), 0);
    *state = f;
    return 0;
}

int tear_down(void **state)
{
    struct fixture *f = *state;

    f->raw->methods->destroy(f->raw);
    echo_server_stop(&f->server);
    free(f);
    return 0;
}

void say(struct rpc_transport *t, const struct buffer *b)
{
    assert_int_equal(t->methods->send(t, b->data, b->size, -1), b->size);
}

int hear(struct rpc_transport *t, struct buffer *b, struct pdu_header *h)
{
    buffer_clear(b);
    buffer_reserve(b, PDU_MAX_FRAGMENT);
    for (size_t want = PDU_HEADER_SIZE; b->size < want;) {
        struct pollfd p = {.fd = t->methods->fd(t), .events = POLLIN};
        ssize_t n;

        assert_int_equal(poll(&p, 1, 10000), 1);
        n = t->methods->receive(t, b->data + b->size, want - b->size);
        if (n == 0 || n == -ECONNRESET)
            return -1;
        assert_true(n > 0);
        b->size += (size_t)n;
        if (b->size == PDU_HEADER_SIZE) {
            assert_int_equal(pdu_header_decode(b->data, h), 0);
            want = h->fragment_size;
        }
    }
    return h->type;
}

struct pdu_bind a_bind(uint32_t group)
{
    struct pdu_bind bind = {.max_sent = 5840, .max_received = 5840, .group = group, .count = 2};

    for (unsigned i = 0; i < 2; i++) {
        const struct rpc_interface *interface = i == 0 ? &rpc_cmrp : &rpc_private;

        bind.contexts[i].id = (uint16_t)(7 + i);
        memcpy(bind.contexts[i].uuid, interface->uuid, 16);
        bind.contexts[i].major = interface->major;
    }
    return bind;
}

uint32_t do_bind(struct rpc_transport *t, const struct pdu_bind *bind)
{
    _cleanup_(buffer_fini) struct buffer b = {0};
    struct pdu_bind_ack ack;
    struct pdu_header h;

    pdu_bind_encode(&b, 1, bind);
    say(t, &b);
    assert_int_equal(hear(t, &b, &h), PDU_BIND_ACK);
    assert_int_equal(pdu_bind_ack_decode(b.data, &h, &ack), 0);
    assert_int_equal(ack.count, bind->count);
    assert_int_equal(ack.results[0].result, PDU_ACCEPTED);
    return ack.group;
}
