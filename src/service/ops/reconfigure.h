/* SPDX-License-Identifier: MIT */
#ifndef SERVICE_OPS_RECONFIGURE_H
#define SERVICE_OPS_RECONFIGURE_H

#include "service/request.h"

/* Makes the command RECONFIGURE from the parts that a client has sent. Returns a Win32 code. */
uint32_t reconfigure_make_command(struct request *r, const struct rpc_bytes *asked,
                                  struct model_command *ret);

#endif
