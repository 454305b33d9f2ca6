/* SPDX-License-Identifier: MIT */
#include <grp.h>
#include <sys/resource.h>
#include <sys/stat.h>

#include "support/rounds.h"
#include "support/wire_stub.h"

/* Users of other machines, for whom clusport-remote speaks. Its account here is "nobody". The other accounts are
 * Debian's, each in the group of its own name. */

#define GENERIC_ALL 0x10000000u

#define FORWARDER 65534u
#define READER "games"
#define ADMIN "backup"
#define STRANGER "news"

static struct client start(const char *level)
{
    struct client client = client_of(service_start((const char *const[]){
        "--networks", "lo", "--read-group", READER, "--admin-group", ADMIN, "--remote-user",
        "nobody", level ? "--remote-access" : NULL, level, NULL}));
    assert_int_equal(chmod(service_folder(client.service), 0755), 0);
    return client;
}

/* The kernel notes who connects, not who uses the connection. */
static void connect_as(struct peer *p, const struct client *client, uid_t user, gid_t group)
{
    assert_int_equal(setgroups(0, NULL), 0);
    assert_int_equal(setegid(group), 0);
    assert_int_equal(seteuid(user), 0);
    peer_connect(p, service_socket(client->service));
    assert_int_equal(seteuid(0), 0);
    assert_int_equal(setegid(0), 0);
}

static uint32_t speak_for(struct peer *p, const char *user, const char *local_name,
                          uint32_t association)
{
    struct private_SpeakFor a = {
        .user = (char *)user, .local_name = (char *)local_name, .association = association};
    peer_call(p, &rpc_private, &private_op_SpeakFor, &a);
    return a.result;
}

static struct peer remote_user(const struct client *client, const char *user,
                               const char *local_name, uint32_t association)
{
    struct peer p;
    connect_as(&p, client, FORWARDER, FORWARDER);
    assert_int_equal(speak_for(&p, user, local_name, association), 0);
    return p;
}

static uint32_t rename_cluster(struct peer *p)
{
    struct cmrp_SetClusterName a = {.name = "renamed"};
    PEER_CALL(p, SetClusterName, &a);
    return a.result;
}

static uint32_t take_offline(struct peer *p)
{
    struct cmrp_OpenGroup open = {.name = "Cluster Group"};
    PEER_CALL(p, OpenGroup, &open);
    assert_int_equal(open.status, 0);
    struct cmrp_OfflineGroup a = {.group = open.group};
    PEER_CALL(p, OfflineGroup, &a);
    return a.result;
}

static uint32_t look(struct peer *p)
{
    struct cmrp_GetClusterName a = {0};
    PEER_CALL(p, GetClusterName, &a);
    return a.result;
}

static void forwarder_has_no_rights_of_its_own(void **state)
{
    struct client client = start("all");
    struct peer p;
    connect_as(&p, &client, FORWARDER, FORWARDER);
    assert_int_equal(look(&p), ERR_ACCESS_DENIED);
    assert_int_equal(rename_cluster(&p), ERR_ACCESS_DENIED);
    assert_int_equal(speak_for(&p, "eve@TEST", STRANGER, 1), ERR_ACCESS_DENIED);
    assert_int_equal(speak_for(&p, "eve@TEST", "no-such-account", 1), ERR_ACCESS_DENIED);
    assert_int_equal(speak_for(&p, "root@TEST", "root", 1), ERR_ACCESS_DENIED);
    assert_int_equal(speak_for(&p, "", ADMIN, 1), ERR_INVALID_PARAMETER);
    char long_name[200];
    memset(long_name, 'x', sizeof(long_name) - 1);
    long_name[sizeof(long_name) - 1] = '\0';
    assert_int_equal(speak_for(&p, long_name, ADMIN, 1), ERR_INVALID_PARAMETER);
    assert_int_equal(look(&p), ERR_ACCESS_DENIED);
    peer_close(&p);
    client_stop(&client);
}

static void others_speak_for_nobody(void **state)
{
    struct client client = start("all");
    struct peer p;
    connect_as(&p, &client, 12345, getgrnam(READER)->gr_gid);
    assert_int_equal(look(&p), 0);
    assert_int_equal(speak_for(&p, "admin@TEST", ADMIN, 1), ERR_ACCESS_DENIED);
    peer_close(&p);
    p = remote_user(&client, "admin@TEST", ADMIN, 1);
    assert_int_equal(speak_for(&p, "other@TEST", ADMIN, 1), ERR_ACCESS_DENIED);
    peer_close(&p);
    client_stop(&client);
}

static void level_limits_what_groups_give(void **state)
{
    static const struct {
        const char *level;
        uint32_t offline, rename;
    } cases[] = {{NULL, ERR_ACCESS_DENIED, ERR_ACCESS_DENIED},
                 {"read", ERR_ACCESS_DENIED, ERR_ACCESS_DENIED},
                 {"operate", 0, ERR_ACCESS_DENIED},
                 {"all", 0, ERR_RESOURCE_PROPERTIES_STORED}};
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct client client = start(cases[i].level);
        struct peer admin = remote_user(&client, "admin@TEST", ADMIN, 1);
        struct peer reader = remote_user(&client, "reader@TEST", READER, 2);
        assert_int_equal(look(&admin), 0);
        assert_int_equal(take_offline(&admin), cases[i].offline);
        assert_int_equal(rename_cluster(&admin), cases[i].rename);
        assert_int_equal(look(&reader), 0);
        assert_int_equal(take_offline(&reader), ERR_ACCESS_DENIED);
        assert_int_equal(rename_cluster(&reader), ERR_ACCESS_DENIED);
        peer_close(&admin);
        peer_close(&reader);
        client_stop(&client);
    }
}

/* The tables of operations say the same, and could be wrong. */
static bool is_for_operators(const struct rpc_op *op)
{
    char name[80];
    snprintf(name, sizeof(name), " %s ", op->name);
    return strstr(
        " OnlineResource OfflineResource OnlineResourceEx OfflineResourceEx RestartResource "
        "OnlineGroup OfflineGroup OnlineGroupEx OfflineGroupEx MoveGroup MoveGroupEx "
        "MoveGroupToNode MoveGroupToNodeEx CancelClusterGroupOperation PauseNode "
        "PauseNodeEx PauseNodeWithDrainTarget ResumeNode ResumeNodeEx CleanUpResource "
        "ReportListener ",
        name);
}

static void expect_operator_access(struct peer *p, const struct handles *h,
                                   const struct rpc_interface *interface, const struct rpc_op *op)
{
    _cleanup_(buffer_fini) struct buffer stub = {0};
    void *args = rpc_arena_alloc(&p->arena, op->args_size);
    make_stub(p, op, h, &stub);
    assert_int_equal(ndr_decode(op, RPC_IN, stub.data, stub.size, &p->arena, args), 0);
    peer_call(p, interface, op, args);
    if ((rpc_op_status(op, args) != ERR_ACCESS_DENIED) != is_for_operators(op))
        fail_msg("%s: %u", op->name, rpc_op_status(op, args));
}

static void an_operator_gives_only_its_own_commands(void **state)
{
    const struct rpc_interface *const interfaces[] = {&rpc_cmrp, &rpc_private};
    struct client client = start("operate");
    struct peer p;
    struct handles h;
    peer_connect(&p, service_socket(client.service));
    open_handles(&p, &h); /* creates the objects */
    peer_close(&p);
    p = remote_user(&client, "admin@TEST", ADMIN, 1);
    open_handles(&p, &h);
    for (size_t i = 0; i < ARRAY_SIZE(interfaces); i++) {
        for (unsigned n = 0; n < interfaces[i]->op_count; n++) {
            const struct rpc_op *op = rpc_interface_op(interfaces[i], n);
            if (op && (op->access == RPC_COMMAND || op->access == RPC_OPERATE))
                expect_operator_access(&p, &h, interfaces[i], op);
        }
    }
    /* These set properties, set the maintenance mode, and run the agent. */
    static const uint32_t codes[] = {0x0140005e, 0x01400086, 0x014001e6, 0x01200005, 0x01800004};
    for (size_t i = 0; i < ARRAY_SIZE(codes); i++) {
        struct cmrp_ResourceControl a = {.resource = h.of[RPC_CONTEXT_RESOURCE], .code = codes[i]};
        PEER_CALL(&p, ResourceControl, &a);
        assert_int_equal(a.result, ERR_ACCESS_DENIED);
    }
    /* The library would refuse to start a group by a handle for reading. */
    struct cmrp_OpenGroupEx open = {.name = "victim", .desired_access = GENERIC_ALL};
    PEER_CALL(&p, OpenGroupEx, &open);
    assert_int_equal(open.status, 0);
    assert_int_equal(open.granted_access, GENERIC_ALL);
    peer_close(&p);
    client_stop(&client);
}

/* A monitoring system has one account for all its machines. Each of them waits for the next change. */
static void one_user_has_ten_thousand_connections(void **state)
{
    const uint32_t count = (uint32_t)test_rounds(10000, 10000);
    struct rlimit files;
    assert_int_equal(getrlimit(RLIMIT_NOFILE, &files), 0);
    if (files.rlim_max < count + 100) {
        print_message("skipped: a process cannot have %u descriptors here\n", count + 100);
        skip();
    }
    files.rlim_cur = 64; /* the service has to raise its own limit */
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &files), 0);
    struct client client = start("read");
    files.rlim_cur = files.rlim_max;
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &files), 0);
    struct private_FeedHead head = PRIVATE_REPLY_OF(&client, FeedHead);
    const struct private_FollowJournal follow = {
        .from = head.revision + 1, .max_bytes = 256u << 10, .max_wait = 600000, .quorate = 1};
    _cleanup_free_ struct peer *peers = calloc(count, sizeof(*peers));
    for (uint32_t i = 0; i < count; i++) {
        peers[i] = remote_user(&client, "monitor@TEST", READER, i);
        peer_begin(&peers[i], &rpc_private, &private_op_FollowJournal, &follow);
    }
    create_group(&client, "news");
    for (uint32_t i = 0; i < count; i++) {
        struct answer a = peer_hear(&peers[i]);
        assert_int_equal(a.type, PDU_RESPONSE);
        assert_true(a.stub.size > CHANGE_HEAD_SIZE);
        buffer_fini(&a.stub);
        peer_close(&peers[i]);
    }
    client_stop(&client);
}

static void assert_explanation(struct peer *p, const char *expected)
{
    peer_begin(p, &rpc_private, &private_op_CreateGroupSet,
               &(struct private_CreateGroupSet){.name = "set"});
    struct answer a = peer_hear(p);
    const char *reason = ndr_read_reason(a.stub.data, a.stub.size, &p->arena);
    assert_non_null(strstr(reason ? reason : "", expected));
    buffer_fini(&a.stub);
}

static void refusals_name_the_level_or_the_group(void **state)
{
    static const struct {
        const char *level, *for_admin, *for_reader;
    } cases[] = {
        {"read", "may only read this cluster; --remote-access",
         "may only read this cluster (--remote-access of clusportd); besides, reader@TEST is not"},
        {"operate", "pause, drain and resume nodes; --remote-access",
         "resume nodes (--remote-access"},
        {"all", "", "reader@TEST is not in the group " ADMIN " of the cluster's node; add"},
    };
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct client client = start(cases[i].level);
        struct peer admin = remote_user(&client, "admin@TEST", ADMIN, 1);
        struct peer reader = remote_user(&client, "reader@TEST", READER, 2);
        assert_explanation(&admin, cases[i].for_admin);
        assert_explanation(&reader, cases[i].for_reader);
        peer_close(&admin);
        peer_close(&reader);
        client_stop(&client);
    }
}

/* The service could not send them, and would keep one for each client. */
static void remote_users_cost_no_further_descriptors(void **state)
{
    struct client client = start("all");
    struct peer p = remote_user(&client, "admin@TEST", ADMIN, 1);
    const unsigned before = descriptors_of(&client);
    struct private_OpenPortTable table = {0};
    struct private_OpenWakeWord word = {0};
    peer_call(&p, &rpc_private, &private_op_OpenPortTable, &table);
    peer_call(&p, &rpc_private, &private_op_OpenWakeWord, &word);
    assert_int_equal(table.result | word.result, 0);
    assert_in_range(descriptors_of(&client), 1, before);
    peer_close(&p);
    client_stop(&client);
}

/* A connection may end while its lookups run or wait. */
static void abandoned_logins_do_no_harm(void **state)
{
    struct client client = start("all");
    const struct private_SpeakFor a = {.user = "admin@TEST", .local_name = ADMIN};
    for (unsigned i = 0; i < 20; i++) {
        struct peer p;
        connect_as(&p, &client, FORWARDER, FORWARDER);
        for (unsigned k = 0; k < 20; k++)
            peer_begin(&p, &rpc_private, &private_op_SpeakFor, &a);
        peer_close(&p);
    }
    struct peer p = remote_user(&client, "admin@TEST", ADMIN, 1);
    assert_int_equal(look(&p), 0);
    peer_close(&p);
    client_stop(&client);
}

/* A type's definition may have passwords as defaults and as fixed parameters. */
static void operators_see_no_secrets_of_types(void **state)
{
    char folder[] = "/tmp/clusport-types-XXXXXX";
    assert_non_null(mkdtemp(folder));
    write_text_file(
        folder, "locked.json",
        "{\"name\": \"Locked\", \"agent\": \"ocf:heartbeat:Dummy\","
        " \"parameters\": {\"password\": \"hidden1\", \"place\": \"shown1\"}, \"properties\": ["
        "{\"name\": \"Code\", \"format\": \"sz\", \"secret\": true, \"default\": \"hidden2\"},"
        "{\"name\": \"Word\", \"format\": \"sz\", \"parameter\": \"db_password\", \"default\": "
        "\"hidden3\"},"
        "{\"name\": \"Password\", \"format\": \"sz\", \"default\": \"hidden4\"},"
        "{\"name\": \"Room\", \"format\": \"sz\", \"parameter\": \"room\", \"default\": "
        "\"shown2\"}]}");
    struct client client = client_of(service_start(
        (const char *const[]){"--types", folder, "--admin-group", ADMIN, "--remote-user", "nobody",
                              "--remote-access", "operate", NULL}));
    remove_folder(folder);
    assert_int_equal(chmod(service_folder(client.service), 0755), 0);
    struct private_DescribeType a = PRIVATE_REPLY_OF(&client, DescribeType, .type_name = "Locked");
    for (char text[] = "hidden1"; text[6] <= '4'; text[6]++)
        assert_non_null(strstr(a.definition, text));
    struct peer p = remote_user(&client, "admin@TEST", ADMIN, 1);
    peer_call(&p, &rpc_private, &private_op_DescribeType, &a);
    assert_null(strstr(a.definition, "hidden"));
    assert_non_null(strstr(a.definition, "shown1"));
    assert_non_null(strstr(a.definition, "shown2"));
    peer_close(&p);
    client_stop(&client);
}

static void events_name_the_user(void **state)
{
    struct client client = start("all");
    struct private_ServiceInfo before = PRIVATE_REPLY_OF(&client, ServiceInfo);
    struct peer admin = remote_user(&client, "admin@TEST", ADMIN, 1);
    assert_int_equal(rename_cluster(&admin), ERR_RESOURCE_PROPERTIES_STORED);
    struct private_ReadJournal a = {.from = before.last_revision + 1, .max_bytes = 4096};
    peer_call(&admin, &rpc_private, &private_op_ReadJournal, &a);
    assert_int_equal(a.result, 0);
    assert_non_null(memmem(a.changes.data, a.changes.size, "admin@TEST", strlen("admin@TEST")));
    peer_close(&admin);
    client_stop(&client);
}

/* Handles belong to the association, and an association to one user of one client. */
static void connections_of_a_client_share_handles(void **state)
{
    struct client client = start("all");
    struct peer first = remote_user(&client, "admin@TEST", ADMIN, 7);
    struct peer second = remote_user(&client, "admin@TEST", ADMIN, 7);
    struct peer other = remote_user(&client, "admin@TEST", ADMIN, 8);
    struct cmrp_OpenGroup open = {.name = "Cluster Group"};
    PEER_CALL(&first, OpenGroup, &open);
    assert_int_equal(open.status, 0);
    struct cmrp_GetGroupId id = {.group = open.group};
    PEER_CALL(&second, GetGroupId, &id);
    assert_int_equal(id.result, 0);

    peer_begin(&other, &rpc_cmrp, &cmrp_op_GetGroupId, &id);
    struct answer a = peer_hear(&other);
    assert_int_equal(a.type, PDU_FAULT);
    assert_int_equal(a.fault, NCA_CONTEXT_MISMATCH);
    buffer_fini(&a.stub);

    struct peer thief;
    connect_as(&thief, &client, FORWARDER, FORWARDER);
    assert_int_not_equal(speak_for(&thief, "reader@TEST", READER, 7), 0);
    peer_close(&thief);
    peer_close(&first);
    PEER_CALL(&second, GetGroupId, &id);
    assert_int_equal(id.result, 0);
    peer_close(&second);
    peer_close(&other);
    client_stop(&client);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(forwarder_has_no_rights_of_its_own),
        cmocka_unit_test(others_speak_for_nobody),
        cmocka_unit_test(level_limits_what_groups_give),
        cmocka_unit_test(an_operator_gives_only_its_own_commands),
        cmocka_unit_test(one_user_has_ten_thousand_connections),
        cmocka_unit_test(refusals_name_the_level_or_the_group),
        cmocka_unit_test(remote_users_cost_no_further_descriptors),
        cmocka_unit_test(abandoned_logins_do_no_harm),
        cmocka_unit_test(operators_see_no_secrets_of_types),
        cmocka_unit_test(events_name_the_user),
        cmocka_unit_test(connections_of_a_client_share_handles),
    };
    if (geteuid() != 0) {
        print_message("skipped: only root can become another user\n");
        return 77;
    }
    return cmocka_run_group_tests(tests, NULL, NULL);
}
