/* SPDX-License-Identifier: MIT */
#include "lib/result.h"

#include "base/error.h"
#include "base/macro.h"
#include "clusport.h"
#include "rpc/rpc_interface.h"
#include "windows/last_error.h"

static const struct {
    const struct rpc_op *op;
    uint32_t sent, documented;
    const char *reason; /* a text for people; NULL if the documented code is clear enough */
} corrections[] = {
    {&cmrp_op_SetGroupName, ERR_OBJECT_ALREADY_EXISTS, ERR_ALREADY_EXISTS, NULL},
    {&cmrp_op_SetResourceName, ERR_OBJECT_ALREADY_EXISTS, ERR_ALREADY_EXISTS, NULL},
    {&cmrp_op_SetNetworkName, ERR_OBJECT_ALREADY_EXISTS, ERR_ALREADY_EXISTS, NULL},
    {&cmrp_op_AddResourceNode, ERR_OBJECT_IN_LIST, ERR_OBJECT_ALREADY_EXISTS,
     "the node is already a possible owner"},
    {&private_op_JoinGroupSet, ERR_OBJECT_IN_LIST, ERR_ALREADY_EXISTS,
     "the group is already in a set"},
    {&cmrp_op_DeleteKey, ERR_DIR_NOT_EMPTY, ERR_ACCESS_DENIED, "it has subkeys; delete them first"},
};

uint32_t result_correct(const struct rpc_op *op, uint32_t sent)
{
    for (size_t i = 0; i < ARRAY_SIZE(corrections); i++) {
        if (corrections[i].op != op || corrections[i].sent != sent)
            continue;
        if (corrections[i].reason && !*ClusportGetReason())
            reason_set(corrections[i].reason);
        return corrections[i].documented;
    }
    return sent;
}
