/* SPDX-License-Identifier: MIT */
#include "support/wire_stub.h"

/* Every operation of both interfaces with whatever can be wrong in a request. Each is answered, by
 * a fault or by the operation's own code; the service goes on, for an observer too. */

#define BATCH 16u

static const struct rpc_interface *const interfaces[] = {&rpc_cmrp, &rpc_private};

/* ---- many requests, each with one answer ---- */

struct batch {
    struct peer *p;
    const struct rpc_interface *interface;
    const struct rpc_op *op;
    const struct handles *h;
    unsigned waiting; /* for an answer */
    bool closed;
};

static void end_waiting_calls(struct batch *b)
{
    struct cmrp_UnblockGetNotifyCall a = {
        .notify = op_is_about_v2(b->op) ? b->h->port_v2 : b->h->of[RPC_CONTEXT_NOTIFY]};
    peer_begin(b->p, &rpc_cmrp, &cmrp_op_UnblockGetNotifyCall, &a);
    b->waiting++;
}

static void hear_all(struct batch *b)
{
    if (op_waits(b->op))
        end_waiting_calls(b);
    for (; b->waiting > 0; b->waiting--) {
        struct answer a = peer_hear(b->p);
        if (a.type != PDU_RESPONSE && a.type != PDU_FAULT)
            fail_msg("%s: answered by %d", b->op->name, a.type);
        if (a.type == PDU_FAULT)
            assert_true(a.fault == NCA_BAD_STUB_DATA || a.fault == NCA_CONTEXT_MISMATCH ||
                        a.fault == NCA_REMOTE_NO_MEMORY);
        buffer_fini(&a.stub);
    }
}

static void ask(struct batch *b, const void *stub, size_t size)
{
    peer_request(b->p, b->interface, b->op->opnum, stub, size);
    if (++b->waiting == BATCH)
        hear_all(b);
}

static void ask_truncated(struct batch *b, const struct buffer *stub)
{
    for (size_t size = 0; size < stub->size; size++)
        ask(b, stub->data, size);
}

static void ask_with_bad_words(struct batch *b, const struct buffer *stub)
{
    const uint32_t bad[] = {0,       1,          2,          0x7f,       0xffff,
                            0x20000, 0x7fffffff, 0x80000000, 0xfffffffe, UINT32_MAX};
    _cleanup_(buffer_fini) struct buffer copy = {0};
    buffer_append(&copy, stub->data, stub->size);
    for (size_t at = 0; at + 4 <= stub->size; at += 4) {
        for (size_t i = 0; i < ARRAY_SIZE(bad) + 2; i++) {
            uint32_t word;
            memcpy(&word, stub->data + at, 4);
            word = i < ARRAY_SIZE(bad) ? bad[i] : i == ARRAY_SIZE(bad) ? word + 1 : word - 1;
            buffer_put_u32(&copy, at, word);
            ask(b, copy.data, copy.size);
        }
        memcpy(copy.data + at, stub->data + at, 4);
    }
}

static void ask_too_much(struct batch *b, const struct buffer *stub)
{
    _cleanup_(buffer_fini) struct buffer copy = {0};
    buffer_append(&copy, stub->data, stub->size);
    buffer_append_zero(&copy, 3 * PDU_MAX_FRAGMENT);
    ask(b, copy.data, copy.size);
}

/* ---- handles ---- */

static void expect_mismatch(struct batch *b, const struct buffer *stub)
{
    uint32_t call = peer_request(b->p, b->interface, b->op->opnum, stub->data, stub->size);
    struct answer a = peer_hear(b->p);
    if (a.type != PDU_FAULT || a.fault != NCA_CONTEXT_MISMATCH || a.call != call)
        fail_msg("%s: a bad handle was answered by %d, %#x", b->op->name, a.type, a.fault);
    buffer_fini(&a.stub);
}

/* Null, stale, another association's, of the wrong kind, nobody's. */
static void ask_with_bad_handles(struct batch *b, const struct buffer *stub,
                                 const struct rpc_context *foreign)
{
    struct cmrp_OpenCluster opening = {0};
    PEER_CALL(b->p, OpenCluster, &opening);
    struct rpc_context stale = opening.cluster;
    struct cmrp_CloseCluster closing = {.cluster = stale};
    PEER_CALL(b->p, CloseCluster, &closing);
    struct rpc_context nobodys = b->h->of[RPC_CONTEXT_GROUP];
    nobodys.wire[7] ^= 0x55;
    const struct rpc_context bad[] = {{.wire = {0}}, stale, *foreign, nobodys};
    size_t at = 0;
    for (unsigned i = 0; i < b->op->param_count; i++) {
        const struct rpc_param *param = &b->op->params[i];
        if (!(param->direction & RPC_IN))
            continue;
        if (!rpc_type_is_context(param->type))
            break; /* handles come first, but for ResourceTypeControl's node */
        for (size_t k = 0; k <= ARRAY_SIZE(bad); k++) {
            _cleanup_(buffer_fini) struct buffer copy = {0};
            struct rpc_context wrong =
                b->h->of[param->type == RPC_CONTEXT_KEY ? RPC_CONTEXT_NODE : RPC_CONTEXT_KEY];
            if (k == ARRAY_SIZE(bad) && param->type == RPC_CONTEXT_ANY)
                continue;
            buffer_append(&copy, stub->data, stub->size);
            memcpy(copy.data + at, k < ARRAY_SIZE(bad) ? bad[k].wire : wrong.wire,
                   RPC_CONTEXT_SIZE);
            expect_mismatch(b, &copy);
        }
        at += RPC_CONTEXT_SIZE;
    }
}

/* ---- the tests ---- */

static void try_everything(struct client *client, const struct rpc_interface *interface,
                           const struct rpc_op *op, const struct rpc_context *foreign)
{
    struct peer p;
    struct handles h = {0};
    _cleanup_(buffer_fini) struct buffer stub = {0};
    struct batch b = {.p = &p, .interface = interface, .op = op, .h = &h};
    peer_connect(&p, service_socket(client->service));
    open_handles(&p, &h);
    make_stub(&p, op, &h, &stub);
    ask_with_bad_handles(&b, &stub, foreign);
    ask_truncated(&b, &stub);
    ask_with_bad_words(&b, &stub);
    hear_all(&b);
    peer_close(&p);
    peer_connect(&p, service_socket(client->service));
    open_handles(&p, &h);
    buffer_clear(&stub);
    make_stub(&p, op, &h, &stub);
    ask_too_much(&b, &stub);
    hear_all(&b);
    peer_close(&p);
}

static void every_operation_with_every_bad_request(void **state)
{
    const char *const args[] = {"--networks", "lo", NULL};
    struct client client = client_of(service_start(args));
    struct rpc_context port = create_port(&client, 0x4000, 1); /* groups are added */
    struct rpc_context foreign = create_group(&client, "foreign");
    expect_new_group_reported(&client, port);
    /* The service is to have its timers too when its descriptors are counted. */
    start_and_wait(&client,
                   create_resource(&client, create_group(&client, "running"), "running", DUMMY),
                   RESOURCE_ONLINE);
    struct private_SpeakFor lookup = {.user = "nobody@TEST", .local_name = "no such account"};
    CALL_PRIVATE(&client, SpeakFor, &lookup); /* the threads of lookups have a descriptor */
    unsigned before = descriptors_of(&client), operations = 0;
    for (size_t i = 0; i < ARRAY_SIZE(interfaces); i++) {
        for (unsigned opnum = 0; opnum < interfaces[i]->op_count; opnum++) {
            const struct rpc_op *op = rpc_interface_op(interfaces[i], opnum);
            if (!op)
                continue;
            try_everything(&client, interfaces[i], op, &foreign);
            operations++;
            if (operations % 16 == 0)
                expect_new_group_reported(&client, port);
            assert_int_equal(group_code(&client, "foreign"), 0);
        }
    }
    assert_true(operations > 100);
    expect_new_group_reported(&client, port);
    wait_for_descriptors(&client, before);
    client_stop(&client);
}

static struct cmrp_GroupControl priority_control(struct client *client, struct rpc_context group,
                                                 uint32_t priority)
{
    return (struct cmrp_GroupControl){.group = group,
                                      .code = 0x0340005e,
                                      .input = one_property(client, "Priority", NULL, priority)};
}

/* The first releases accepted more values than Microsoft documents. Their programs may still set them, and what is set then
 * stays usable for all. */
static void programs_of_the_first_releases_set_what_they_did(void **state)
{
    struct client client = client_of(service_start((const char *[]){NULL}));
    struct peer old;
    _cleanup_(buffer_fini) struct buffer pdu = {0};
    struct pdu_bind bind = peer_bind(0);
    bind.contexts[1].minor = 0;
    pdu_bind_encode(&pdu, 0, &bind);
    peer_connect_only(&old, service_socket(client.service));
    peer_say(&old, pdu.data, pdu.size);
    struct answer ack = peer_hear(&old);
    assert_int_equal(ack.type, PDU_BIND_ACK);
    buffer_fini(&ack.stub);

    struct cmrp_CreateGroup group = {.name = "old"};
    PEER_CALL(&old, CreateGroup, &group);
    struct cmrp_GroupControl set = priority_control(&client, group.group, 4000);
    PEER_CALL(&old, GroupControl, &set);
    assert_int_equal(set.result, 0);
    struct cmrp_OpenGroup open = REPLY_OF(&client, OpenGroup, .name = "old");
    set = priority_control(&client, open.group, 4001);
    CALL(&client, GroupControl, &set);
    assert_int_equal(set.result, 0);
    peer_close(&old);
    client_stop(&client);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(programs_of_the_first_releases_set_what_they_did),
        cmocka_unit_test(every_operation_with_every_bad_request),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
