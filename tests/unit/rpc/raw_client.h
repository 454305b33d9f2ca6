/* SPDX-License-Identifier: MIT */
#ifndef TESTS_UNIT_RPC_RAW_CLIENT_H
#define TESTS_UNIT_RPC_RAW_CLIENT_H

#include "base/buffer.h"
#include "echo_server.h"
#include "rpc/pdu.h"
#include "rpc/transport.h"

/* A server, and a client that says whatever it likes. */
struct fixture {
    struct echo_server server;
    struct rpc_transport *raw;
};

int set_up(void **state);
int tear_down(void **state);

void say(struct rpc_transport *t, const struct buffer *b);
/* Returns the type of the next PDU, or -1 at the end of the connection. */
int hear(struct rpc_transport *t, struct buffer *b, struct pdu_header *h);
struct pdu_bind a_bind(uint32_t group);
uint32_t do_bind(struct rpc_transport *t,
                 const struct pdu_bind *bind); /* returns the association's number */

#endif
