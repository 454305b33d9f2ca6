/* SPDX-License-Identifier: MIT */
#ifndef RPC_VERIFICATION_TRAILER_H
#define RPC_VERIFICATION_TRAILER_H

#include "rpc/rpc.h"

/* A client may repeat parts of its bind and of the request's header behind the last parameter
 * ([MS-RPCE] 2.2.2.13), where they are sealed. This struct has the values that the server has
 * seen. */
struct verified_request {
    const struct rpc_interface *interface;
    uint32_t call_id;
    uint16_t opnum;
};

/* Checks the bytes behind the last parameter. Returns false if they hold a verification trailer
 * that is malformed, contradicts the request, or has an unknown command that the server must
 * process. */
bool verification_trailer_allows(const void *rest, size_t size,
                                 const struct verified_request *request);

#endif
