/* SPDX-License-Identifier: MIT */
#ifndef RPC_RPC_INTERFACE_H
#define RPC_RPC_INTERFACE_H

#include "rpc/ndr.h"
#include "rpc/rpc.h"

/* This DWORD in the property list of MoveGroupEx and MoveGroupToNodeEx asks for ERROR_IO_PENDING
 * after so many milliseconds, if the move has begun. Without it the service waits for almost a
 * minute. */
#define CMRP_MOVE_MAX_WAIT "ClusportMaxWait"

/* The flags of HoldReader. */
enum {
    HOLD_SAVES = 1,       /* `revision` is the new position, and not where a new reader begins */
    HOLD_RELEASES = 2,    /* the port is closed; only `name` and `port` count */
    HOLD_IS_REPEATED = 4, /* the last claim was refused, so this node may refuse it again */
    HOLD_IS_LOCAL = 8,    /* the socket's peer is the program itself */
};

/* The argument structs and operations of both interfaces, made from the .def files. Each operation
 * X has a struct cmrp_X with its parameters as fields, a const struct rpc_op cmrp_op_X, and the
 * number CMRP_OPNUM_X. Its code is in `result`, or in `status` if it returns a context handle. The
 * private interface has private_X, private_op_X and PRIVATE_OPNUM_X. */

/* RPC_EACH(M, args, (a, b, c), ...) is M(args, a, b, c) for each of up to 12 parameters. */
#define RPC_EACH(M, args, ...)                                                                     \
    RPC_13TH(__VA_ARGS__, RPC_12, RPC_11, RPC_10, RPC_9, RPC_8, RPC_7, RPC_6, RPC_5, RPC_4, RPC_3, \
             RPC_2, RPC_1)                                                                         \
    (M, args, __VA_ARGS__)
#define RPC_13TH(a, b, c, d, e, f, g, h, i, j, k, l, it, ...) it
#define RPC_1(M, args, p) RPC_CALL(M, args, RPC_FIELDS_OF p)
#define RPC_2(M, args, p, ...) RPC_1(M, args, p) RPC_1(M, args, __VA_ARGS__)
#define RPC_3(M, args, p, ...) RPC_1(M, args, p) RPC_2(M, args, __VA_ARGS__)
#define RPC_4(M, args, p, ...) RPC_1(M, args, p) RPC_3(M, args, __VA_ARGS__)
#define RPC_5(M, args, p, ...) RPC_1(M, args, p) RPC_4(M, args, __VA_ARGS__)
#define RPC_6(M, args, p, ...) RPC_1(M, args, p) RPC_5(M, args, __VA_ARGS__)
#define RPC_7(M, args, p, ...) RPC_1(M, args, p) RPC_6(M, args, __VA_ARGS__)
#define RPC_8(M, args, p, ...) RPC_1(M, args, p) RPC_7(M, args, __VA_ARGS__)
#define RPC_9(M, args, p, ...) RPC_1(M, args, p) RPC_8(M, args, __VA_ARGS__)
#define RPC_10(M, args, p, ...) RPC_1(M, args, p) RPC_9(M, args, __VA_ARGS__)
#define RPC_11(M, args, p, ...) RPC_1(M, args, p) RPC_10(M, args, __VA_ARGS__)
#define RPC_12(M, args, p, ...) RPC_1(M, args, p) RPC_11(M, args, __VA_ARGS__)
#define RPC_CALL(M, ...) M(__VA_ARGS__)
#define RPC_FIELDS_OF(...) __VA_ARGS__

#define RPC_FIELD(args, direction, type, field) rpc_field_##type field;

#define OP(number, name, access, ...)                                                              \
    struct cmrp_##name {                                                                           \
        RPC_EACH(RPC_FIELD, , __VA_ARGS__)                                                         \
    };                                                                                             \
    extern const struct rpc_op cmrp_op_##name;
#include "rpc/cmrp.def"
#undef OP

#define OP(number, name, access, ...)                                                              \
    struct private_##name {                                                                        \
        RPC_EACH(RPC_FIELD, , __VA_ARGS__)                                                         \
    };                                                                                             \
    extern const struct rpc_op private_op_##name;
#include "rpc/private.def"
#undef OP

#undef RPC_FIELD

enum cmrp_opnum {
#define OP(number, name, ...) CMRP_OPNUM_##name = (number),
#include "rpc/cmrp.def"
#undef OP
    CMRP_OPNUM_COUNT = 186
};

enum private_opnum {
#define OP(number, name, ...) PRIVATE_OPNUM_##name = (number),
#include "rpc/private.def"
#undef OP
    PRIVATE_OPNUM_COUNT
};

#endif
