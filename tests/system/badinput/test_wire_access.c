/* SPDX-License-Identifier: MIT */
#include "support/wire_stub.h"

#include <sys/stat.h>
#include <sys/wait.h>

/* A client that may only read is denied every command. */

/* The tables of operations say the same, and could be wrong. SpeakFor changes only who the client is. */
static const char commands[] =
    " "
    "SetClusterName SetQuorumResource BackupClusterDatabase CreateResource DeleteResource "
    "SetResourceName FailResource OnlineResource OfflineResource OnlineResourceEx "
    "OfflineResourceEx RestartResource AddResourceDependency RemoveResourceDependency "
    "AddResourceNode RemoveResourceNode ChangeResourceGroup ChangeResourceGroupEx "
    "SetResourceDependencyExpression CreateResourceType DeleteResourceType CreateKey SetValue "
    "DeleteValue DeleteKey SetKeySecurity ExecuteBatch CreateGroup CreateGroupEx DeleteGroup "
    "SetGroupName OnlineGroup OfflineGroup MoveGroup MoveGroupToNode OnlineGroupEx OfflineGroupEx "
    "MoveGroupEx MoveGroupToNodeEx CancelClusterGroupOperation SetGroupNodeList PauseNode "
    "ResumeNode PauseNodeEx PauseNodeWithDrainTarget ResumeNodeEx EvictNode SetNetworkName "
    "ForceDeleteResource Recover ClaimReader SaveReader EndReader Restore CreateGroupSet "
    "DeleteGroupSet JoinGroupSet AddStartOrder RemoveStartOrder SetStartOrder SpeakFor "
    "AddGroupToGroupSet AddGroupToGroupSetEx RemoveGroupFromGroupSet MoveGroupToGroupSet "
    "AddGroupSetDependency RemoveGroupSetDependency AddGroupToGroupSetDependency "
    "RemoveClusterGroupToGroupSetDependency RemoveClusterGroupDependency "
    "HoldReader FindDiskHolder CheckResource SetGroupDependencyExpression "
    "SetGroupSetDependencyExpression Reconfigure PreviewReconfigure ReportListener "
    "SetProperties CreateObjects Request "
    "PreviewConfiguration "
    "PreviewRequest PreviewChange CleanUpResource SetMaintenanceMode CreateResourceWithProperties ";

static bool is_command(const struct rpc_op *op)
{
    char name[80];
    snprintf(name, sizeof(name), " %s ", op->name);
    return strstr(commands, name);
}

static uint32_t code_of(struct peer *p, const struct rpc_interface *interface,
                        const struct rpc_op *op, const struct buffer *stub)
{
    uint8_t *args = rpc_arena_alloc(&p->arena, op->args_size);
    assert_int_equal(ndr_decode(op, RPC_IN, stub->data, stub->size, &p->arena, args), 0);
    peer_request(p, interface, op->opnum, stub->data, stub->size);
    struct answer a = peer_hear(p);
    if (a.type == PDU_FAULT && a.fault == NCA_CONTEXT_MISMATCH)
        return ERR_CALL_NOT_IMPLEMENTED; /* of a kind that is never made */
    if (a.type != PDU_RESPONSE)
        fail_msg("%s: answered by %d, %#x", op->name, a.type, a.fault);
    assert_int_equal(ndr_decode(op, RPC_OUT, a.stub.data, a.stub.size, &p->arena, args), 0);
    buffer_fini(&a.stub);
    return rpc_op_status(op, args);
}

static void expect_access(struct peer *p, const struct rpc_interface *interface,
                          const struct rpc_op *op, const struct buffer *stub)
{
    uint32_t code = code_of(p, interface, op, stub);
    bool right = is_command(op)                  ? code == ERR_ACCESS_DENIED
                 : op->access == RPC_UNSUPPORTED ? code == ERR_CALL_NOT_IMPLEMENTED
                                                 : code != ERR_ACCESS_DENIED;
    if (!right)
        fail_msg("%s: %u", op->name, code);
}

static const struct rpc_param *control_code(const struct rpc_op *op)
{
    unsigned i = 0;
    while (op->params[i].type != RPC_U32 || op->params[i].direction != RPC_IN)
        i++;
    return &op->params[i];
}

/* Setting properties, of whatever object the code says it is for. */
static void expect_controls_denied(struct peer *p, const struct rpc_interface *interface,
                                   const struct rpc_op *op, const struct buffer *stub)
{
    const struct rpc_param *code = control_code(op);
    for (uint32_t object = 1; object <= 8; object++) {
        for (uint32_t function = 0x40005e; function <= 0x400086; function += 0x28) {
            _cleanup_(buffer_fini) struct buffer changed = {0};
            uint8_t *args = rpc_arena_alloc(&p->arena, op->args_size);
            assert_int_equal(ndr_decode(op, RPC_IN, stub->data, stub->size, &p->arena, args), 0);
            *(uint32_t *)(args + code->offset) = object << 24 | function;
            assert_int_equal(ndr_encode(op, RPC_IN, args, &changed), 0);
            uint32_t result = code_of(p, interface, op, &changed);
            if (result != ERR_ACCESS_DENIED)
                fail_msg("%s with a code that changes: %u", op->name, result);
        }
    }
}

static void try_operation(const char *socket, const struct rpc_interface *interface,
                          const struct rpc_op *op)
{
    struct peer p;
    struct handles h = {0};
    _cleanup_(buffer_fini) struct buffer stub = {0};
    if (op_waits(op))
        return;
    peer_connect(&p, socket);
    open_handles(&p, &h);
    make_stub(&p, op, &h, &stub);
    expect_access(&p, interface, op, &stub);
    if (op->access == RPC_CONTROL)
        expect_controls_denied(&p, interface, op, &stub);
    peer_close(&p);
}

/* In a child that became another user. */
static void as_another_user(struct client *client)
{
    assert_int_equal(chmod(service_folder(client->service), 0755), 0);
    fflush(NULL);
    pid_t pid = fork();
    assert_true(pid >= 0);
    if (pid == 0) {
        if (setgid(65534) < 0 || setuid(65534) < 0)
            _exit(2);
        const struct rpc_interface *const interfaces[] = {&rpc_cmrp, &rpc_private};
        for (size_t i = 0; i < ARRAY_SIZE(interfaces); i++)
            for (unsigned n = 0; n < interfaces[i]->op_count; n++)
                if (rpc_interface_op(interfaces[i], n))
                    try_operation(service_socket(client->service), interfaces[i],
                                  rpc_interface_op(interfaces[i], n));
        _exit(0);
    }
    int status;
    assert_int_equal(waitpid(pid, &status, 0), pid);
    assert_int_equal(status, 0);
}

static int64_t last_revision(struct client *client)
{
    struct private_ServiceInfo a = PRIVATE_REPLY_OF(client, ServiceInfo);
    assert_int_equal(a.result, 0);
    return a.last_revision;
}

static void who_may_look_may_not_change(void **state)
{
    skip_unless_root();
    struct client client = client_of(
        service_start((const char *const[]){"--networks", "lo", "--read-group", "nogroup", NULL}));
    struct peer p;
    struct handles h = {0};
    peer_connect(&p, service_socket(client.service));
    open_handles(&p, &h); /* makes the victims */
    peer_close(&p);
    int64_t before = last_revision(&client);
    as_another_user(&client);
    assert_int_equal(last_revision(&client), before);
    client_stop(&client);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(who_may_look_may_not_change),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
