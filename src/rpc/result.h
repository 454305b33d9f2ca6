/* SPDX-License-Identifier: MIT */
#ifndef RPC_RESULT_H
#define RPC_RESULT_H

#include <stdint.h>

struct rpc_op;

/* The model has one code for each kind of refusal, and [MS-CMRP] has another for some operations.
 * The client's node translates it, so the result does not depend on the leader's release. */

struct rpc_result {
    uint32_t code;
    const char *reason; /* a sentence for people if the code alone would mislead, or NULL */
};

/* Returns the documented result of an operation that has ended with this code of the model. */
struct rpc_result rpc_documented_result(const struct rpc_op *op, uint32_t code);

#endif
