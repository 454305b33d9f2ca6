/* SPDX-License-Identifier: MIT */
#ifndef TESTS_UNIT_RPC_RAW_CLIENT_H
#define TESTS_UNIT_RPC_RAW_CLIENT_H

#include <sys/socket.h>
#include <sys/un.h>

#include "base/macro.h"
#include "rpc/pdu.h"
#include "rpc/rpc_interface.h"
#include "support/test.h"

/* A client that sends whatever the test likes. Its memory is static, so that a test can make the server's allocations fail. */

#define ENDED (-1)  /* the server has ended the connection */
#define SILENT (-2) /* a server on the test's thread has sent nothing */
#define CONTEXT_ID 7

extern struct raw_server {
    struct sockaddr_un address;
    socklen_t address_size;
    void (*run)(
        void); /* runs a server on the test's thread until it is idle; NULL for another process */
} raw_server;

/* The last PDU that hear() has received. */
extern struct heard {
    uint8_t bytes[PDU_MAX_FRAGMENT];
    struct pdu_header header;
    struct pdu_bind_ack ack;
    struct pdu_stub stub;
} heard;

/* Returns an empty buffer, which is valid until the next call. */
struct buffer *pdu(void);
void send_pdu(int fd, const struct buffer *b);
/* Returns the type of the next PDU, ENDED or SILENT. */
int hear(int fd);
void expect_fault(int fd, uint32_t status);

int connect_only(void);
/* Returns a bind of one context, CONTEXT_ID. */
struct pdu_bind bind_of(const struct rpc_interface *i, uint32_t group);
int send_bind(int fd, struct pdu_bind bind, enum pdu_type type); /* returns what it hears */
int connect_client(uint32_t group);                              /* binds to MS-CMRP */
void send_request(int fd, uint32_t id, uint16_t opnum, const void *stub, size_t size);

#endif
