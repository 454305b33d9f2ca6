/* SPDX-License-Identifier: MIT */
#include "rpc/verification_trailer.h"

#include <string.h>

#include "rpc/ndr.h"
#include "rpc/pdu.h"

#define COMMAND_NUMBER 0x3fff
#define COMMAND_IS_LAST 0x4000
#define COMMAND_MUST_PROCESS 0x8000

enum { COMMAND_BITMASK = 1, COMMAND_CONTEXT = 2, COMMAND_HEADER = 3 };

#define BITMASK_SIZE 4
#define CONTEXT_SIZE 40
#define HEADER_SIZE 16
#define LITTLE_ENDIAN_ASCII_IEEE 0x0010

static const uint8_t trailer_signature[] = {0x8a, 0xe3, 0x13, 0x71, 0x02, 0xf4, 0x36, 0x71};

static bool trailer_context_matches(struct reader *r, const struct rpc_interface *interface)
{
    const uint8_t *uuid = reader_bytes(r, sizeof(interface->uuid));
    const uint16_t major = reader_u16(r), minor = reader_u16(r);

    return memcmp(uuid, interface->uuid, sizeof(interface->uuid)) == 0 &&
           major == interface->major && minor <= interface->minor &&
           pdu_read_transfer(r) == PDU_TRANSFER_NDR32;
}

/* The number of the presentation context is not compared: clusport-remote changes it, after
 * checking the header's signature. */
static bool trailer_header_matches(struct reader *r, const struct verified_request *request)
{
    const uint8_t type = (uint8_t)reader_u32(r);
    const uint16_t representation = (uint16_t)reader_u32(r);
    const uint32_t call_id = reader_u32(r);

    reader_u16(r);
    return type == PDU_REQUEST && representation == LITTLE_ENDIAN_ASCII_IEEE &&
           call_id == request->call_id && reader_u16(r) == request->opnum;
}

static bool trailer_command_allows(uint16_t command, struct reader body,
                                   const struct verified_request *request)
{
    switch (command & COMMAND_NUMBER) {
    /* its only bit asks for signed headers, which clusport-remote always requires */
    case COMMAND_BITMASK:
        return body.size == BITMASK_SIZE;
    case COMMAND_CONTEXT:
        return body.size == CONTEXT_SIZE && trailer_context_matches(&body, request->interface);
    case COMMAND_HEADER:
        return body.size == HEADER_SIZE && trailer_header_matches(&body, request);
    default:
        return !(command & COMMAND_MUST_PROCESS);
    }
}

bool verification_trailer_allows(const void *rest, size_t size,
                                 const struct verified_request *request)
{
    const uint8_t *start = memmem(rest, size, trailer_signature, sizeof(trailer_signature));

    if (!start)
        return true;
    struct reader r = reader_over(start, size - (size_t)(start - (const uint8_t *)rest));
    reader_bytes(&r, sizeof(trailer_signature));
    for (uint16_t command = 0; !(command & COMMAND_IS_LAST);) {
        command = reader_u16(&r);
        const uint16_t length = reader_u16(&r);
        const uint8_t *body = reader_bytes(&r, length);

        if (r.failed || length % 4 != 0 ||
            !trailer_command_allows(command, reader_over(body, length), request))
            return false;
    }
    return true;
}
