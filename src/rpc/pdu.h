/* SPDX-License-Identifier: MIT */
#ifndef RPC_PDU_H
#define RPC_PDU_H

#include "base/buffer.h"
#include "rpc/rpc.h"

/* The connection-oriented DCE/RPC protocol data units (C706 chapter 12, [MS-RPCE] 2.2.2), little-
 * endian. Decoders take a whole fragment and trust nothing in it. */

enum pdu_type {
    PDU_REQUEST = 0,
    PDU_RESPONSE = 2,
    PDU_FAULT = 3,
    PDU_BIND = 11,
    PDU_BIND_ACK = 12,
    PDU_BIND_NAK = 13,
    PDU_ALTER_CONTEXT = 14,
    PDU_ALTER_CONTEXT_RESPONSE = 15,
    PDU_AUTH3 = 16,
    PDU_SHUTDOWN = 17,
    PDU_CANCEL = 18,
    PDU_ORPHANED = 19,
};

#define PDU_FIRST 0x01
#define PDU_LAST 0x02
#define PDU_SIGNS_HEADER 0x04   /* in a bind and its answer */
#define PDU_ANOTHER_ANSWER 0x08 /* our own use of a reserved bit: KERBEROS_OWN_ID in kerberos.h */
#define PDU_MULTIPLEX 0x10
#define PDU_OBJECT 0x80

#define PDU_FLAGS_OFFSET 3
#define PDU_HEADER_SIZE 16
#define PDU_RESPONSE_HEADER_SIZE 24 /* the header of a request or a fault is as long */
#define PDU_MIN_FRAGMENT 1432       /* size that every implementation must accept */
#define PDU_MAX_FRAGMENT 65528      /* largest size that this one sends and accepts */
#define PDU_MAX_PROTECTION 128      /* bytes that clusport-remote adds to a fragment to seal it */
#define PDU_MAX_CONTEXTS 16         /* presentation contexts of a bind */

#define PDU_NAK_REASON_NOT_SPECIFIED 0
#define PDU_NAK_AUTHENTICATION_NOT_KNOWN 8
#define PDU_NAK_VERIFIER_REFUSED 9

#define NCA_REMOTE_NO_MEMORY 0x1c00001b
#define NCA_CONTEXT_MISMATCH 0x1c00001a
#define NCA_UNSPECIFIED 0x1c000012
#define NCA_OP_RANGE_ERROR 0x1c010002
#define NCA_UNKNOWN_INTERFACE 0x1c010003
#define NCA_BAD_STUB_DATA 0x000006f7
#define NCA_ACCESS_DENIED 0x00000005

struct pdu_header {
    uint8_t type, flags;
    uint16_t fragment_size, auth_size;
    uint32_t call_id;
};

/* Returns 0, or -EBADMSG for another protocol. Returns -EPROTO, with a decoded header, if the data
 * is not little-endian, ASCII and IEEE. */
int pdu_header_decode(const uint8_t data[PDU_HEADER_SIZE], struct pdu_header *ret);

enum pdu_transfer { PDU_TRANSFER_OTHER, PDU_TRANSFER_NDR32, PDU_TRANSFER_FEATURES };
enum pdu_result { PDU_ACCEPTED = 0, PDU_REJECTED = 2, PDU_NEGOTIATED = 3 };
#define PDU_REASON_INTERFACE 1
#define PDU_REASON_TRANSFER 2

struct pdu_context { /* one presentation context of a bind */
    uint16_t id;
    uint8_t uuid[16];
    uint16_t major, minor;
    enum pdu_transfer transfer; /* the best of those offered */
};

struct pdu_bind {
    uint16_t max_sent, max_received; /* max_xmit_frag, max_recv_frag of the sender */
    uint32_t group;
    unsigned count;
    struct pdu_context contexts[PDU_MAX_CONTEXTS];
};

struct pdu_bind_ack {
    uint16_t max_sent, max_received;
    uint32_t group;
    unsigned count;
    struct {
        uint16_t result, reason;
    } results[PDU_MAX_CONTEXTS];
};

enum pdu_transfer pdu_read_transfer(struct reader *r); /* reads the id of a transfer syntax */
int pdu_bind_decode(const void *fragment, const struct pdu_header *h, struct pdu_bind *ret);
int pdu_bind_ack_decode(const void *fragment, const struct pdu_header *h, struct pdu_bind_ack *ret);
/* Appends a bind that offers each context with NDR32. */
void pdu_bind_encode(struct buffer *out, uint32_t call_id, const struct pdu_bind *bind);
void pdu_bind_ack_encode(struct buffer *out, enum pdu_type type, uint32_t call_id,
                         const struct pdu_bind_ack *ack);
/* Appends a refusal with a text for the user, which may be NULL. The text has a signature of our
 * own, and is where Windows has its extended error information. */
void pdu_bind_nak_encode(struct buffer *out, uint32_t call_id, uint16_t reason, const char *text);
/* Returns the size of a refusal's text, or 0 if it has none. *ret_text points into the fragment,
 * and has no NUL. */
size_t pdu_bind_nak_text(const void *fragment, const struct pdu_header *h, const char **ret_text);

/* A request's or response's part of the stub in one fragment. */
struct pdu_stub {
    uint16_t context_id, opnum; /* only a request has an opnum */
    uint32_t status;            /* the status of a fault */
    uint32_t hint;              /* the sender's estimate of the bytes to come, or 0 */
    const uint8_t *data;
    size_t size;
};

int pdu_stub_decode(const void *fragment, const struct pdu_header *h, struct pdu_stub *ret);
/* These append as many fragments as the stub needs. They return 0 or -ENOMEM. */
int pdu_request_encode(struct buffer *out, uint16_t max, uint32_t call_id, uint16_t context_id,
                       uint16_t opnum, const void *stub, size_t size);
int pdu_response_encode(struct buffer *out, uint16_t max, uint32_t call_id, uint16_t context_id,
                        const void *stub, size_t size);
void pdu_fault_encode(struct buffer *out, uint32_t call_id, uint16_t context_id, uint32_t status);

#endif
