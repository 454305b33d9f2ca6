/* SPDX-License-Identifier: MIT */
#ifndef SERVICE_OPS_PREVIEW_H
#define SERVICE_OPS_PREVIEW_H

#include "service/request.h"

/* Answers the call with the JSON of what the commands would do. They must be in the call's arena.
 * Returns REQUEST_PENDING, or the Win32 code with which the caller must answer. */
uint32_t preview_commands(struct request *r, const struct model_command *in, size_t count,
                          struct rpc_bytes *answer);

#endif
