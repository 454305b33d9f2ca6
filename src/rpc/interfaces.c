/* SPDX-License-Identifier: MIT */
#include "base/macro.h"
#include "rpc/asked_change.h"
#include "rpc/rpc_interface.h"

#define PARAM(args, direction_, type_, field_)                                                     \
    {.direction = RPC_##direction_, .type = RPC_##type_, .offset = offsetof(struct args, field_)},

#define DESCRIBE(prefix, number, op_name, access_, ...)                                            \
    static const struct rpc_param prefix##_params_##op_name[] = {                                  \
        RPC_EACH(PARAM, prefix##_##op_name, __VA_ARGS__)};                                         \
    const struct rpc_op prefix##_op_##op_name = {                                                  \
        .opnum = (number),                                                                         \
        .access = RPC_##access_,                                                                   \
        .name = #op_name,                                                                          \
        .params = prefix##_params_##op_name,                                                       \
        .param_count = ARRAY_SIZE(prefix##_params_##op_name),                                      \
        .args_size = sizeof(struct prefix##_##op_name),                                            \
    };

#define OP(number, name, access, ...) DESCRIBE(cmrp, number, name, access, __VA_ARGS__)
#include "rpc/cmrp.def"
#undef OP

#define OP(number, name, access, ...) DESCRIBE(private, number, name, access, __VA_ARGS__)
#include "rpc/private.def"
#undef OP

static const struct rpc_op *const cmrp_ops[CMRP_OPNUM_COUNT] = {
#define OP(number, name, ...) [number] = &cmrp_op_##name,
#include "rpc/cmrp.def"
#undef OP
};

static const struct rpc_op *const private_ops[PRIVATE_OPNUM_COUNT] = {
#define OP(number, name, ...) [number] = &private_op_##name,
#include "rpc/private.def"
#undef OP
};

/* b97db8b2-4c63-11cf-bff6-08002be23f2f: the first three fields are little-endian. */
const struct rpc_interface rpc_cmrp = {
    .uuid = {0xb2, 0xb8, 0x7d, 0xb9, 0x63, 0x4c, 0xcf, 0x11, 0xbf, 0xf6, 0x08, 0x00, 0x2b, 0xe2,
             0x3f, 0x2f},
    .major = 3,
    .minor = 0,
    .name = "clusapi",
    .ops = cmrp_ops,
    .op_count = CMRP_OPNUM_COUNT,
};

/* ece4feea-f0d0-48be-b7f8-7b270b373e0f */
const struct rpc_interface rpc_private = {
    .uuid = {0xea, 0xfe, 0xe4, 0xec, 0xd0, 0xf0, 0xbe, 0x48, 0xb7, 0xf8, 0x7b, 0x27, 0x0b, 0x37,
             0x3e, 0x0f},
    .major = 1,
    .minor = RPC_PRIVATE_MINOR,
    .name = "clusport",
    .ops = private_ops,
    .op_count = PRIVATE_OPNUM_COUNT,
};

const struct rpc_op *rpc_interface_op(const struct rpc_interface *i, unsigned opnum)
{
    return opnum < i->op_count ? i->ops[opnum] : NULL;
}

#define CONTROL_MODIFY 0x400000u /* bit of a control code that changes the cluster */

bool rpc_op_is_command(const struct rpc_op *op, const void *args)
{
    if (op == &private_op_Request)
        return !(((const struct private_Request *)args)->flags & ASKED_DRY_RUN);
    if (op->access != RPC_CONTROL)
        return op->access == RPC_COMMAND || op->access == RPC_OPERATE;
    for (unsigned i = 0; i < op->param_count; i++) {
        const struct rpc_param *p = &op->params[i];

        if (p->type == RPC_U32 &&
            p->direction == RPC_IN) /* only the code has this type and direction */
            return *(const uint32_t *)((const uint8_t *)args + p->offset) & CONTROL_MODIFY;
    }
    return true;
}
