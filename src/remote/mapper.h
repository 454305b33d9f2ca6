/* SPDX-License-Identifier: MIT */
#ifndef REMOTE_MAPPER_H
#define REMOTE_MAPPER_H

#include <netinet/in.h>

#include "rpc/pdu.h"

/* The endpoint mapper (C706 appendices L and O) tells clients at which port MS-CMRP is served. It
 * has ept_map and ept_lookup, and needs no login: a false port leads to a server that cannot prove
 * its name. */

#define MAPPER_PORT 135

struct mapped_endpoint {
    uint16_t port;
    /* the address that the client has reached; 0 over IPv6, which the answer cannot express */
    struct in_addr address;
};

/* Appends the answer to one fragment. Returns 0, or -EBADMSG or -ENOMEM if the connection is to
 * end. */
int mapper_answer(const struct mapped_endpoint *endpoint, const uint8_t *fragment,
                  const struct pdu_header *h, struct buffer *out);

#endif
