/* SPDX-License-Identifier: MIT */
#include "rpc/result.h"

#include "base/error.h"
#include "base/macro.h"
#include "rpc/rpc_interface.h"

#define IN_A_SET "the group is already in a set"

static const struct {
    const struct rpc_op *op;
    uint32_t of_model;
    struct rpc_result documented;
} documented_results[] = {
    {&cmrp_op_SetGroupName, ERR_OBJECT_ALREADY_EXISTS, {ERR_ALREADY_EXISTS, NULL}},
    {&cmrp_op_SetResourceName, ERR_OBJECT_ALREADY_EXISTS, {ERR_ALREADY_EXISTS, NULL}},
    {&cmrp_op_SetNetworkName, ERR_OBJECT_ALREADY_EXISTS, {ERR_ALREADY_EXISTS, NULL}},
    {&cmrp_op_AddResourceNode,
     ERR_OBJECT_IN_LIST,
     {ERR_OBJECT_ALREADY_EXISTS, "the node is already a possible owner"}},
    {&cmrp_op_AddGroupToGroupSet, ERR_OBJECT_IN_LIST, {ERR_ALREADY_EXISTS, IN_A_SET}},
    {&cmrp_op_AddGroupToGroupSetEx, ERR_OBJECT_IN_LIST, {ERR_ALREADY_EXISTS, IN_A_SET}},
    {&cmrp_op_MoveGroupToGroupSet, ERR_OBJECT_IN_LIST, {ERR_ALREADY_EXISTS, IN_A_SET}},
    {&private_op_JoinGroupSet, ERR_OBJECT_IN_LIST, {ERR_ALREADY_EXISTS, IN_A_SET}},
    {&cmrp_op_DeleteKey,
     ERR_DIR_NOT_EMPTY,
     {ERR_ACCESS_DENIED, "it has subkeys; delete them first"}},
};

struct rpc_result rpc_documented_result(const struct rpc_op *op, uint32_t code)
{
    for (size_t i = 0; i < ARRAY_SIZE(documented_results); i++)
        if (documented_results[i].op == op && documented_results[i].of_model == code)
            return documented_results[i].documented;
    return (struct rpc_result){.code = code};
}
