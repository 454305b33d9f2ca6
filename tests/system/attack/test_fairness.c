/* SPDX-License-Identifier: MIT */
#include "attack.h"

#include <poll.h>
#include <signal.h>
#include <sys/wait.h>

#include "port/port_table.h"
#include "support/connect.h"
#include "support/rounds.h"
#include "support/wire_peer.h"

/* A reader with many connections and long requests: root waits for a few of those, never for all.
 * Requests are sent while the service is stopped, and root's request adds a port to the list that
 * the reader asks for. So the answers show the order of the turns, however busy the machine is. */

#define CROWD 64

static struct peer crowd[CROWD], root;

/* Publishes as many ports as the service reads, which makes each list slow. */
static void publish_ports(struct rpc_client *rpc)
{
    struct private_OpenPortTable a = {0};
    struct port_table *t;
    _cleanup_close_ int fd = -1;
    assert_int_equal(port_table_create(&t), 0);
    for (uint64_t id = 1; id <= PORT_TABLE_MAX; id++)
        port_table_add(t, id, PORT_V1, 0);
    assert_int_equal(
        rpc_client_call_fd(rpc, &rpc_private, &private_op_OpenPortTable, &a, NULL, &fd), 0);
    assert_int_equal(port_table_move(t, fd), 0);
    port_table_destroy(t);
}

/* Returns a further connection of the reader, which has its ports. */
static struct rpc_client *connect_crowd(const char *socket)
{
    struct rpc_client *rpc;
    assert_return_code(setegid((gid_t)strtoul(reader.gid, NULL, 10)), errno);
    assert_return_code(seteuid((uid_t)strtoul(reader.uid, NULL, 10)), errno);
    for (int i = 0; i < CROWD; i++)
        peer_connect(&crowd[i], socket);
    assert_int_equal(connect_unix(socket, &rpc), 0);
    publish_ports(rpc);
    assert_return_code(seteuid(0), errno);
    assert_return_code(setegid(0), errno);
    return rpc;
}

static void freeze_service(pid_t pid)
{
    assert_return_code(kill(pid, SIGSTOP), errno);
    assert_int_equal(waitpid(pid, NULL, WUNTRACED), pid);
}

/* Returns the number of the crowd's connections that have an answer. */
static int count_answers(int wait_ms)
{
    struct pollfd fds[CROWD];
    for (int i = 0; i < CROWD; i++)
        fds[i] = (struct pollfd){.fd = crowd[i].t->methods->fd(crowd[i].t), .events = POLLIN};
    return poll(fds, CROWD, wait_ms);
}

static void hear_reply(struct peer *p, const struct rpc_op *op, void *args)
{
    struct answer a = peer_hear(p);
    assert_int_equal(a.type, PDU_RESPONSE);
    rpc_arena_fini(&p->arena);
    p->arena = (struct rpc_arena){0};
    assert_int_equal(ndr_decode(op, RPC_OUT, a.stub.data, a.stub.size, &p->arena, args), 0);
    buffer_fini(&a.stub);
}

static bool hears_list_with_port_of_root(struct peer *p)
{
    struct private_ListPorts list = {0};
    struct port_listing line;
    hear_reply(p, &private_op_ListPorts, &list);
    assert_int_equal(list.result, 0);
    for (struct reader r = reader_over(list.ports.data, list.ports.size);
         port_listing_next(&r, &line) > 0;)
        if (line.uid == 0)
            return true;
    return false;
}

/* Returns the number of lists that were served after root's request had arrived, and before it. */
static int count_turns_before_root(pid_t service)
{
    struct cmrp_CreateNotify port = {0};
    freeze_service(service);
    for (int i = 0; i < CROWD; i++)
        peer_begin(&crowd[i], &rpc_private, &private_op_ListPorts, &(struct private_ListPorts){0});
    assert_return_code(kill(service, SIGCONT), errno);
    assert_true(count_answers(-1) > 0);

    freeze_service(service);
    int turns = -count_answers(0);
    peer_begin(&root, &rpc_cmrp, &cmrp_op_CreateNotify, &port);
    assert_return_code(kill(service, SIGCONT), errno);
    for (int i = 0; i < CROWD; i++)
        turns += !hears_list_with_port_of_root(&crowd[i]);
    hear_reply(&root, &cmrp_op_CreateNotify, &port);
    PEER_CALL(&root, CloseNotify, &(struct cmrp_CloseNotify){.notify = port.notify});
    return turns;
}

static void root_comes_first(void **state)
{
    struct client client = attack_start(NULL);
    struct rpc_client *owner = connect_crowd(service_socket(client.service));
    peer_connect(&root, service_socket(client.service));
    for (uint64_t round = test_rounds(5, 500); round > 0; round--)
        assert_in_range(count_turns_before_root(service_pid(client.service)), 0, CROWD / 8);
    for (int i = 0; i < CROWD; i++)
        peer_close(&crowd[i]);
    peer_close(&root);
    rpc_client_unref(owner);
    client_stop(&client);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(root_comes_first),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
