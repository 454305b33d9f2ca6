/* SPDX-License-Identifier: MIT */
#include "service/request.h"

/* Lists the handler of each operation. The handlers call request.c, so the tables are not there. */

#define HANDLER_QUERY(function) function
#define HANDLER_CLIENT(function) function
#define HANDLER_COMMAND(function) function
#define HANDLER_OPERATE(function) function
#define HANDLER_CONTROL(function) function
#define HANDLER_UNSUPPORTED(function) NULL

const rpc_handler_fn cmrp_handlers[CMRP_OPNUM_COUNT] = {
#define OP(number, name, access, ...) [number] = HANDLER_##access(cmrp_serve_##name),
#include "rpc/cmrp.def"
#undef OP
};

const rpc_handler_fn private_handlers[PRIVATE_OPNUM_COUNT] = {
#define OP(number, name, access, ...) [number] = HANDLER_##access(private_serve_##name),
#include "rpc/private.def"
#undef OP
};
