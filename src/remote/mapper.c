/* SPDX-License-Identifier: MIT */
#include "remote/mapper.h"

#include <errno.h>

#include "remote/contexts.h"
#include "rpc/rpc_interface.h"

#define OPNUM_EPT_LOOKUP 2
#define OPNUM_EPT_MAP 3
#define OPNUM_EPT_LOOKUP_HANDLE_FREE 4
#define EPT_NOT_REGISTERED 0x16c9a0d6u
#define UUID_SIZE 16
#define REFERENT 3 /* any pointer but NULL and those of the request, which usually are 1 and 2 */

/* The arguments of ept_lookup ([MS-RPCE] 2.2.1.2.4). An inquiry with neither bit asks for all
 * entries. */
enum { INQUIRY_BY_INTERFACE = 1, INQUIRY_BY_OBJECT = 2 };
enum version_option {
    VERSIONS_ALL = 1,
    VERSIONS_COMPATIBLE,
    VERSIONS_EXACT,
    VERSIONS_MAJOR_ONLY,
    VERSIONS_UP_TO
};

/* A tower describes an endpoint in floors. Each floor has a left side, which begins with one of
 * these, and a right side. */
enum floor_protocol {
    FLOOR_TCP = 0x07,
    FLOOR_IP = 0x09,
    FLOOR_CONNECTION = 0x0b,
    FLOOR_UUID = 0x0d
};
#define TOWER_FLOORS 5

/* e1af8308-5d1f-11c9-91a4-08002b14a0fa */
static const struct rpc_interface mapper_interface = {
    .uuid = {0x08, 0x83, 0xaf, 0xe1, 0x1f, 0x5d, 0xc9, 0x11, 0x91, 0xa4, 0x08, 0x00, 0x2b, 0x14,
             0xa0, 0xfa},
    .major = 3,
};

/* 8a885d04-1ceb-11c9-9fe8-08002b104860 */
static const struct rpc_interface ndr32_syntax = {
    .uuid = {0x04, 0x5d, 0x88, 0x8a, 0xeb, 0x1c, 0xc9, 0x11, 0x9f, 0xe8, 0x08, 0x00, 0x2b, 0x10,
             0x48, 0x60},
    .major = 2,
};

static int mapper_answer_bind(const uint8_t *fragment, const struct pdu_header *h,
                              struct buffer *out)
{
    struct pdu_bind_ack ack = {
        .max_sent = PDU_MIN_FRAGMENT, .max_received = PDU_MIN_FRAGMENT, .group = 1};
    struct pdu_bind bind;

    if (pdu_bind_decode(fragment, h, &bind) < 0)
        return -EBADMSG;
    if (h->auth_size > 0) {
        pdu_bind_nak_encode(out, h->call_id, PDU_NAK_AUTHENTICATION_NOT_KNOWN,
                            "this is the endpoint mapper; check the port");
        return 0;
    }
    ack.count = bind.count;
    for (unsigned i = 0; i < bind.count; i++)
        context_set_result(&ack, i, &bind.contexts[i],
                           context_offers(&bind.contexts[i], &mapper_interface));
    pdu_bind_ack_encode(out, h->type == PDU_BIND ? PDU_BIND_ACK : PDU_ALTER_CONTEXT_RESPONSE,
                        h->call_id, &ack);
    return 0;
}

/* Reads a floor, and returns whether it is of this protocol, and of this interface unless that is
 * NULL. */
static bool floor_matches(struct reader *tower, enum floor_protocol protocol,
                          const struct rpc_interface *interface)
{
    const uint16_t left_size = reader_u16(tower);
    const uint8_t *left_data = reader_bytes(tower, left_size);
    struct reader left = reader_over(left_data, left_data ? left_size : 0);

    reader_bytes(tower, reader_u16(tower));
    if (tower->failed || reader_u8(&left) != protocol)
        return false;
    if (!interface)
        return true;
    const uint8_t *uuid = reader_bytes(&left, UUID_SIZE);
    return uuid && memcmp(uuid, interface->uuid, UUID_SIZE) == 0 &&
           reader_u16(&left) == interface->major;
}

static bool tower_asks_for_cmrp(struct reader tower)
{
    return reader_u16(&tower) >= TOWER_FLOORS - 1 && floor_matches(&tower, FLOOR_UUID, &rpc_cmrp) &&
           floor_matches(&tower, FLOOR_UUID, NULL) &&
           floor_matches(&tower, FLOOR_CONNECTION, NULL) && floor_matches(&tower, FLOOR_TCP, NULL);
}

static void append_floor(struct buffer *out, enum floor_protocol protocol,
                         const struct rpc_interface *interface, const void *right,
                         uint16_t right_size)
{
    buffer_append_u16(out, interface ? 1 + UUID_SIZE + 2 : 1);
    buffer_append(out, &(uint8_t){protocol}, 1);
    if (interface) {
        buffer_append(out, interface->uuid, UUID_SIZE);
        buffer_append_u16(out, interface->major);
    }
    buffer_append_u16(out, right_size);
    buffer_append(out, right, right_size);
}

static void append_tower(struct buffer *out, const struct mapped_endpoint *endpoint)
{
    const uint16_t minor = 0, port = htons(endpoint->port);
    const size_t start = out->size;

    buffer_append_u64(out, 0); /* the size, twice */
    buffer_append_u16(out, TOWER_FLOORS);
    append_floor(out, FLOOR_UUID, &rpc_cmrp, &minor, sizeof(minor));
    append_floor(out, FLOOR_UUID, &ndr32_syntax, &minor, sizeof(minor));
    append_floor(out, FLOOR_CONNECTION, NULL, &minor, sizeof(minor));
    append_floor(out, FLOOR_TCP, NULL, &port, sizeof(port));
    append_floor(out, FLOOR_IP, NULL, &endpoint->address, sizeof(endpoint->address));
    if (buffer_failed(out))
        return;
    const uint32_t size = (uint32_t)(out->size - start - sizeof(uint64_t));
    buffer_put_u32(out, start, size);
    buffer_put_u32(out, start + 4, size);
    buffer_align(out, 4);
}

/* An answer without a handle is the last one. The mapper keeps no state, so its only handle means
 * "after the entry". */
static const uint8_t no_handle[RPC_CONTEXT_SIZE], end_handle[RPC_CONTEXT_SIZE] = {[4] = 1};

static void append_list_head(struct buffer *out, const uint8_t *handle, uint32_t count,
                             uint32_t capacity)
{
    buffer_append(out, handle, RPC_CONTEXT_SIZE);
    buffer_append_u32(out, count);
    buffer_append_u32(out, capacity);
    buffer_append_u32(out, 0);
    buffer_append_u32(out, count);
}

/* Appends the results of ept_map for its arguments. Returns 0 or -EBADMSG. */
static int map_endpoint(const struct mapped_endpoint *endpoint, struct reader arguments,
                        struct buffer *out)
{
    bool is_known = false;

    if (reader_u32(&arguments) != 0) /* an object, which does not matter */
        reader_bytes(&arguments, UUID_SIZE);
    if (reader_u32(&arguments) != 0) {
        reader_u32(&arguments);
        const uint32_t size = reader_u32(&arguments);
        const uint8_t *tower = reader_bytes(&arguments, size);
        is_known = tower && tower_asks_for_cmrp(reader_over(tower, size));
        reader_align(&arguments, 4);
    }
    reader_bytes(&arguments, RPC_CONTEXT_SIZE);
    const uint32_t max_towers = reader_u32(&arguments), count = is_known && max_towers > 0;
    if (arguments.failed)
        return -EBADMSG;

    append_list_head(out, no_handle, count, max_towers);
    if (count > 0) {
        buffer_append_u32(out, REFERENT);
        append_tower(out, endpoint);
    }
    buffer_append_u32(out, count > 0 ? 0 : EPT_NOT_REGISTERED);
    return 0;
}

static bool cmrp_has_version(uint32_t option, uint16_t major, uint16_t minor)
{
    switch (option) {
    case VERSIONS_ALL:
        return true;
    case VERSIONS_COMPATIBLE:
    case VERSIONS_EXACT:
        return major == rpc_cmrp.major && minor == 0;
    case VERSIONS_MAJOR_ONLY:
        return major == rpc_cmrp.major;
    case VERSIONS_UP_TO:
        return major >= rpc_cmrp.major;
    default:
        return false;
    }
}

/* Reads the criteria of ept_lookup, and returns whether the only entry meets them. Its object is
 * the nil UUID. */
static bool inquiry_matches_cmrp(struct reader *arguments)
{
    static const uint8_t nil[UUID_SIZE];
    const uint32_t inquiry = reader_u32(arguments);
    const uint8_t *object = reader_u32(arguments) ? reader_bytes(arguments, UUID_SIZE) : NULL;
    const uint8_t *uuid = reader_u32(arguments) ? reader_bytes(arguments, UUID_SIZE) : NULL;
    const uint16_t major = uuid ? reader_u16(arguments) : 0;
    const uint16_t minor = uuid ? reader_u16(arguments) : 0;
    const uint32_t option = reader_u32(arguments);

    if (inquiry > (INQUIRY_BY_INTERFACE | INQUIRY_BY_OBJECT))
        return false;
    if (inquiry & INQUIRY_BY_OBJECT && object && memcmp(object, nil, UUID_SIZE) != 0)
        return false;
    return !(inquiry & INQUIRY_BY_INTERFACE) ||
           (uuid && memcmp(uuid, rpc_cmrp.uuid, UUID_SIZE) == 0 &&
            cmrp_has_version(option, major, minor));
}

/* Appends the results of ept_lookup for its arguments. Returns 0 or -EBADMSG. */
static int look_up_endpoint(const struct mapped_endpoint *endpoint, struct reader arguments,
                            struct buffer *out)
{
    static const char annotation[] = "ClusPort";
    const bool is_known = inquiry_matches_cmrp(&arguments);
    const uint8_t *handle = reader_bytes(&arguments, RPC_CONTEXT_SIZE);
    const bool is_first = handle && memcmp(handle, no_handle, RPC_CONTEXT_SIZE) == 0;
    const uint32_t max_entries = reader_u32(&arguments),
                   count = is_known && is_first && max_entries > 0;

    if (arguments.failed)
        return -EBADMSG;

    /* A client whose list is full may ask again until it gets an error, and would start over
     * without a handle. */
    append_list_head(out, count > 0 && count == max_entries ? end_handle : no_handle, count,
                     max_entries);
    if (count > 0) {
        buffer_append_zero(out, UUID_SIZE);
        buffer_append_u32(out, REFERENT);
        buffer_append_u32(out, 0);
        buffer_append_u32(out, sizeof(annotation));
        buffer_append(out, annotation, sizeof(annotation));
        buffer_align(out, 4);
        append_tower(out, endpoint);
    }
    buffer_append_u32(out, count > 0 ? 0 : EPT_NOT_REGISTERED);
    return 0;
}

/* Appends the results of a call. Returns 0 or the status of a fault. */
static uint32_t mapper_run_call(const struct mapped_endpoint *endpoint, const struct pdu_stub *stub,
                                struct buffer *out)
{
    const struct reader arguments = reader_over(stub->data, stub->size);

    switch (stub->opnum) {
    case OPNUM_EPT_LOOKUP:
        return look_up_endpoint(endpoint, arguments, out) < 0 ? NCA_BAD_STUB_DATA : 0;
    case OPNUM_EPT_MAP:
        return map_endpoint(endpoint, arguments, out) < 0 ? NCA_BAD_STUB_DATA : 0;
    case OPNUM_EPT_LOOKUP_HANDLE_FREE:
        buffer_append_zero(out, RPC_CONTEXT_SIZE + sizeof(uint32_t)); /* no handle, and success */
        return 0;
    default:
        return NCA_OP_RANGE_ERROR;
    }
}

/* A request is much shorter than the shortest fragment. */
static int mapper_answer_request(const struct mapped_endpoint *endpoint, const uint8_t *fragment,
                                 const struct pdu_header *h, struct buffer *out)
{
    _cleanup_(buffer_fini) struct buffer results = {0};
    struct pdu_stub stub;

    if (!(h->flags & PDU_FIRST) || !(h->flags & PDU_LAST) ||
        pdu_stub_decode(fragment, h, &stub) < 0)
        return -EBADMSG;
    const uint32_t fault = mapper_run_call(endpoint, &stub, &results);
    if (fault != 0)
        pdu_fault_encode(out, h->call_id, stub.context_id, fault);
    else if (buffer_failed(&results))
        return -ENOMEM;
    else
        pdu_response_encode(out, PDU_MIN_FRAGMENT, h->call_id, stub.context_id, results.data,
                            results.size);
    return 0;
}

int mapper_answer(const struct mapped_endpoint *endpoint, const uint8_t *fragment,
                  const struct pdu_header *h, struct buffer *out)
{
    int r = -EBADMSG;

    if (h->type == PDU_BIND || h->type == PDU_ALTER_CONTEXT)
        r = mapper_answer_bind(fragment, h, out);
    else if (h->type == PDU_REQUEST)
        r = mapper_answer_request(endpoint, fragment, h, out);
    return buffer_failed(out) ? -ENOMEM : r;
}
