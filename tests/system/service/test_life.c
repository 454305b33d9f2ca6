/* SPDX-License-Identifier: MIT */
#include "support/service_client.h"

#include <fcntl.h>
#include <grp.h>
#include <pwd.h>
#include <signal.h>
#include <stdatomic.h>
#include <sys/mount.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <sys/wait.h>

#include "feed/feed.h"
#include "service/ops/codes.h"
#include "support/connect.h"

#define MAXIMUM_ALLOWED 0x02000000u

/* ---- killed ---- */

struct worker {
    struct rpc_client *client;
    atomic_uint acknowledged;
};

static void *create_groups(void *context)
{
    struct worker *w = context;
    for (unsigned i = 0;; i++) {
        struct rpc_arena arena = {0};
        char name[32];
        snprintf(name, sizeof(name), "g%u", i);
        struct cmrp_CreateGroup a = {.name = name};
        uint32_t code = rpc_client_call(w->client, &rpc_cmrp, &cmrp_op_CreateGroup, &a, &arena);
        rpc_arena_fini(&arena);
        if (code || a.status)
            return NULL;
        atomic_store(&w->acknowledged, i + 1);
    }
}

/* Looks for the next group before its creation was acknowledged; counts those it saw. */
static void *look_for_groups(void *context)
{
    struct worker *w = context;
    unsigned seen = 0;
    for (;;) {
        struct rpc_arena arena = {0};
        char name[32];
        snprintf(name, sizeof(name), "g%u", seen);
        struct cmrp_OpenGroup a = {.name = name};
        uint32_t code = rpc_client_call(w->client, &rpc_cmrp, &cmrp_op_OpenGroup, &a, &arena);
        rpc_arena_fini(&arena);
        if (code)
            return NULL;
        if (a.status == 0)
            atomic_store(&w->acknowledged, ++seen);
    }
}

/* Neither the client that made a change nor one that only read it sees anything that a kill could undo. */
static void what_was_acknowledged_outlives_a_kill(void **state)
{
    struct client client = client_of(service_start(NULL));
    struct worker w = {.client = client.rpc}, reader = {0};
    assert_int_equal(connect_unix(service_socket(client.service), &reader.client), 0);
    pthread_t thread = start_pthread(create_groups, &w);
    pthread_t reader_thread = start_pthread(look_for_groups, &reader);
    WAIT_WHILE(atomic_load(&w.acknowledged) < 50 || atomic_load(&reader.acknowledged) < 50);
    service_kill(client.service);
    join_pthread(thread);
    join_pthread(reader_thread);
    rpc_client_close(reader.client);
    rpc_client_unref(reader.client);
    unsigned seen = atomic_load(&reader.acknowledged);
    unsigned acknowledged = MAX(atomic_load(&w.acknowledged), seen);
    service_again(client.service);
    client_connect(&client);
    for (unsigned i = 0; i < acknowledged; i++) {
        char name[32];
        snprintf(name, sizeof(name), "g%u", i);
        assert_int_equal(group_code(&client, name), 0);
    }
    client_stop(&client);
}

static void running_resource_is_found_again(void **state)
{
    struct client client = client_of(service_start(NULL));
    struct rpc_context dummy =
        create_resource(&client, create_group(&client, "Kept"), "kept", DUMMY);
    start_and_wait(&client, dummy, RESOURCE_ONLINE);
    void (*const ends[])(struct test_service *s) = {service_kill, service_halt};
    for (size_t i = 0; i < ARRAY_SIZE(ends); i++) {
        ends[i](client.service);
        service_again(client.service);
        client_connect(&client);
        struct cmrp_OpenResource open = REPLY_OF(&client, OpenResource, .name = "kept");
        assert_int_equal(open.status, 0);
        wait_resource_state(&client, open.resource, RESOURCE_ONLINE);
        dummy = open.resource;
    }
    stop_and_wait(&client, dummy);
    client_stop(&client);
}

/* The service reads the journal in chunks of 256 KiB, so the last of these changes is alone in its chunk. */
static void feed_of_a_new_service_begins_with_the_past(void **state)
{
    static uint8_t data[150 << 10];
    struct client client = client_of(service_start(NULL));
    const struct rpc_context key = root_key(&client);
    for (char name[] = "a"; *name <= 'c'; (*name)++)
        assert_int_equal(set_binary(&client, key, name, data, sizeof(data)), 0);
    struct private_OpenFeed before = {0}, after = {0};
    CALL_PRIVATE(&client, OpenFeed, &before);
    client_restart(&client);
    _cleanup_close_ int fd = -1;
    assert_int_equal(rpc_client_call_fd(client.rpc, &rpc_private, &private_op_OpenFeed, &after,
                                        &client.arena, &fd),
                     0);
    assert_true(after.head_revision >= before.head_revision);
    _cleanup_(feed_unrefp) struct feed *feed = NULL;
    _cleanup_(buffer_fini) struct buffer chunk = {0};
    struct feed_cursor cursor;
    assert_int_equal(feed_open(fd, -1, &feed), 0);
    assert_int_equal(feed_seek(feed, 1, &cursor), 0);
    while (cursor.revision <= (uint64_t)after.head_revision)
        assert_int_equal(feed_read(feed, &cursor, NULL, 4096, &chunk), FEED_RECORD);
    client_stop(&client);
}

/* ---- started wrongly ---- */

static void second_service_is_refused(void **state)
{
    struct client client = client_of(service_start(NULL));
    _cleanup_free_ char *state_dir = text_format("%s/state", service_folder(client.service));
    _cleanup_free_ char *socket = text_format("%s/other.sock", service_folder(client.service));
    const char *const same_state[] = {"--state", state_dir, "--socket", socket, NULL};
    expect_refused_start(same_state, 1, "start_failed");
    _cleanup_free_ char *other = text_format("%s/other", service_folder(client.service));
    const char *const same_socket[] = {"--state", other, "--socket", service_socket(client.service),
                                       NULL};
    expect_refused_start(same_socket, 1, "answers on");
    create_group(&client, "still served");
    client_stop(&client);
}

static void wrong_options_are_explained(void **state)
{
    const char *const wrong[][4] = {
        {"--feed-size", "1000", NULL},
        {"--log-level", "loud", NULL},
        {"--keep-changes", "0", NULL},
        {"--cluster-name", "a/b", NULL},
        {"--no-such", NULL},
        {"stray", NULL},
        {"--keep-bytes", "-1", NULL},
        {"--node-name", "a\001b", NULL},
        {"--engine", "other", NULL},
        {"--remote-access", "some", NULL},
        {"--feed-size", "32K", NULL},
        {"--feed-size", "2G", NULL},
        {"--feed-size", "96K", NULL},
        {"--feed-size", "64KB", NULL},
        {"--keep-bytes", "17179869184G", NULL},
        {"--state", "", NULL},
        {"--socket", "", NULL},
    };
    for (size_t i = 0; i < ARRAY_SIZE(wrong); i++)
        expect_refused_start(wrong[i], 2, "--help");
    const char *const no_group[] = {"--admin-group", "no-such-group-here", NULL};
    expect_refused_start(no_group, 1, "no-such-group-here");
}

static void socket_that_nobody_answers_on_is_replaced(void **state)
{
    struct client client = client_of(service_start(NULL));
    service_kill(client.service);
    struct stat st;
    assert_int_equal(stat(service_socket(client.service), &st), 0);
    service_again(client.service);
    client_connect(&client);
    create_group(&client, "answered");
    service_halt(client.service);
    assert_int_equal(stat(service_socket(client.service), &st), -1);
    int fd = open(service_socket(client.service), O_WRONLY | O_CREAT, 0644);
    assert_true(fd >= 0);
    close(fd);
    _cleanup_free_ char *state_dir = text_format("%s/state", service_folder(client.service));
    const char *const args[] = {"--state", state_dir, "--socket", service_socket(client.service),
                                NULL};
    expect_refused_start(args, 1, "is not a socket");
    assert_int_equal(unlink(service_socket(client.service)), 0);
    service_again(client.service);
    client_stop(&client);
}

static void expect_socket_refused(const char *folder, const char *socket, const char *reason)
{
    _cleanup_free_ char *state_dir = text_format("%s/other", folder);
    _cleanup_free_ char *path = text_format("%s/%s", folder, socket);
    expect_refused_start((const char *const[]){"--state", state_dir, "--socket", path, NULL}, 1,
                         reason);
}

static void unusable_paths_of_the_socket_are_explained(void **state)
{
    struct test_service *service = service_start(NULL);
    const char *folder = service_folder(service);
    _cleanup_free_ char *shared = text_format("%s/shared", folder),
                        *long_name = text_format("%0108d", 0);
    _cleanup_free_ char *taken = text_format("%s/taken", folder);
    assert_int_equal(mkdir(shared, 0700) | chmod(shared, 0777) | mkdir(taken, 0700), 0);
    expect_socket_refused(folder, "shared/socket", "the socket cannot be in");
    expect_socket_refused(folder, long_name, "is longer than 107 bytes");
    expect_socket_refused(folder, "state/clusport.db/below/socket",
                          "cannot be made: Not a directory");
    if (chown(taken, 65534, 65534) == 0)
        expect_socket_refused(folder, "taken", "belongs to uid 65534");
    else
        print_message("not tried: only root can give a file to another user\n");
    service_stop(service);
}

/* The next service may listen before the last one has stopped. */
static void a_socket_of_the_successor_stays(void **state)
{
    struct client client = client_of(service_start(NULL));
    struct stat st;
    assert_int_equal(unlink(service_socket(client.service)), 0);
    int fd = listen_at(service_socket(client.service), 16);
    service_halt(client.service);
    close(fd);
    assert_int_equal(stat(service_socket(client.service), &st), 0);
    assert_int_equal(unlink(service_socket(client.service)), 0);
    service_again(client.service);
    client_stop(&client);
}

/* When a service is killed while it starts an agent, that child has the socket for a moment. */
static void a_child_of_a_killed_service_is_no_service(void **state)
{
    struct client client = client_of(service_start(NULL));
    service_kill(client.service);
    assert_int_equal(unlink(service_socket(client.service)), 0);
    int hold[2], status;
    assert_int_equal(pipe2(hold, O_CLOEXEC), 0);
    fflush(NULL);
    pid_t killed = fork();
    if (killed == 0) {
        char byte;
        listen_at(service_socket(client.service), 16);
        if (fork() == 0) {
            close(hold[1]);
            _exit((int)read(hold[0], &byte, 1)); /* until the test ends */
        }
        _exit(0);
    }
    assert_int_equal(waitpid(killed, &status, 0), killed);
    service_again(client.service);
    client_connect(&client);
    create_group(&client, "answered");
    close(hold[0]);
    close(hold[1]);
    client_stop(&client);
}

/* ---- as systemd starts it ---- */

static pid_t start_with_socket(const char *state_dir, int fd, const char *path)
{
    fflush(NULL);
    pid_t pid = fork();
    assert_true(pid >= 0);
    if (pid > 0)
        return pid;
    char own[16];
    snprintf(own, sizeof(own), "%d", (int)getpid());
    setenv("LISTEN_PID", own, 1);
    setenv("LISTEN_FDS", "1", 1);
    if (fd == 3)
        fcntl(fd, F_SETFD, 0);
    else
        dup2(fd, 3);
    execl(built_path("src/service/clusportd"), "clusportd", "--state", state_dir, "--networks", "",
          "--socket", path, "--types", source_path("agents/types"), NULL);
    _exit(1);
}

/* A client that connects before the service is ready is served when it is. */
static void socket_may_be_handed_over(void **state)
{
    char folder[] = "/tmp/clusport-test-XXXXXX";
    assert_non_null(mkdtemp(folder));
    _cleanup_free_ char *state_dir = text_format("%s/state", folder);
    _cleanup_free_ char *path = text_format("%s/s", folder);
    int fd = listen_at(path, 16);
    int status;
    pid_t pid = start_with_socket(state_dir, fd, "/run/another");
    assert_int_equal(waitpid(pid, &status, 0), pid);
    assert_int_equal(WEXITSTATUS(status), 1);
    pid = start_with_socket(state_dir, fd, path);
    close(fd);
    struct client client = {0};
    assert_int_equal(connect_unix(path, &client.rpc), 0);
    assert_string_equal(REPLY_OF(&client, GetClusterName).cluster_name, "cluster");
    client_close(&client);
    assert_int_equal(kill(pid, SIGTERM), 0);
    assert_int_equal(waitpid(pid, &status, 0), pid);
    assert_int_equal(status, 0);
    assert_int_equal(access(path, F_OK), 0);
    remove_folder(folder);
}

static void write_type(const char *folder, const char *name, const char *agent)
{
    _cleanup_free_ char *file = text_format("%s.json", name);
    _cleanup_free_ char *text = text_format("{\"name\": \"%s\", \"agent\": \"%s\"}", name, agent);
    write_text_file(folder, file, text);
}

static void hangup_reads_the_types_again(void **state)
{
    char folder[] = "/tmp/clusport-types-XXXXXX";
    assert_non_null(mkdtemp(folder));
    write_type(folder, "first", DUMMY);
    const char *const args[] = {"--types", folder, NULL};
    struct client client = client_of(service_start(args));
    struct rpc_context port = create_port(&client, 0x20000, 1);
    write_type(folder, "impossible 1", "ocf:../heartbeat:Dummy");
    write_type(folder, "impossible 2", "lsb:cron");
    write_type(folder, "impossible 3", "");
    write_type(folder, "second", DUMMY);
    assert_int_equal(kill(service_pid(client.service), SIGHUP), 0);
    assert_string_equal(next_event(&client, port).name, "second");
    client_stop(&client);
    remove_folder(folder);
}

/* ---- access ---- */

/* The access that OpenClusterEx and its kin grant for each desired one, or 0 if they deny it. */
static const struct {
    uint32_t desired, reader, admin;
} accesses[] = {
    {GENERIC_READ_ACCESS, GENERIC_READ_ACCESS, GENERIC_READ_ACCESS},
    {GENERIC_ALL_ACCESS, 0, GENERIC_ALL_ACCESS},
    {GENERIC_READ_ACCESS | GENERIC_ALL_ACCESS, 0, GENERIC_ALL_ACCESS},
    {MAXIMUM_ALLOWED, GENERIC_READ_ACCESS, GENERIC_ALL_ACCESS},
};

/* The results that a child got as another user: of connecting, of a read and of a change. */
struct trial {
    uint32_t connect, read, change;
    uint32_t cluster[ARRAY_SIZE(accesses)], node[ARRAY_SIZE(accesses)]; /* the granted access */
    char refusal[RPC_REFUSAL_SIZE]; /* the refusal of the connection, or else of the change */
};

static uint32_t granted_by(uint32_t status, uint32_t granted)
{
    assert_int_equal(status, granted ? 0 : ERR_ACCESS_DENIED);
    return granted;
}

static void try_accesses(struct client *own, struct trial *t)
{
    for (size_t i = 0; i < ARRAY_SIZE(accesses); i++) {
        struct cmrp_OpenClusterEx cluster = {.desired_access = accesses[i].desired};
        struct cmrp_OpenNodeEx node = {.name = "node1", .desired_access = accesses[i].desired};
        CALL(own, OpenClusterEx, &cluster);
        CALL(own, OpenNodeEx, &node);
        t->cluster[i] = granted_by(cluster.status, cluster.granted_access);
        t->node[i] = granted_by(node.status, node.granted_access);
    }
}

static void expect_accesses(const struct trial *t, bool is_admin)
{
    for (size_t i = 0; i < ARRAY_SIZE(accesses); i++) {
        const uint32_t expected = is_admin ? accesses[i].admin : accesses[i].reader;
        assert_int_equal(t->cluster[i], expected);
        assert_int_equal(t->node[i], expected);
    }
}

static void try_all(struct client *client, struct trial *t)
{
    struct client own = {.service = client->service};
    const struct rpc_client_options options = {
        .path = service_socket(client->service), .cancel_fd = -1, .refusal = t->refusal};
    t->connect = rpc_client_connect(&options, &own.rpc);
    if (t->connect != 0)
        return;
    struct cmrp_GetClusterName read = {0};
    struct cmrp_CreateGroup create = {.name = "stolen"};
    CALL(&own, GetClusterName, &read);
    t->read = read.result;
    CALL(&own, CreateGroup, &create);
    t->change = create.status;
    snprintf(t->refusal, sizeof(t->refusal), "%s", own.arena.reason ? own.arena.reason : "");
    try_accesses(&own, t);
}

static struct trial as_user(uid_t uid, gid_t gid, size_t group_count, const gid_t groups[],
                            const char *const args[])
{
    struct trial t = {0};
    int results[2], status;
    skip_unless_root();
    struct client client = client_of(service_start(args));
    assert_int_equal(chmod(service_folder(client.service), 0755), 0);
    assert_int_equal(pipe(results), 0);
    fflush(NULL);
    pid_t pid = fork();
    assert_true(pid >= 0);
    if (pid == 0) {
        if (setgroups(group_count, groups) < 0 || setgid(gid) < 0 || setuid(uid) < 0)
            _exit(2);
        try_all(&client, &t);
        _exit(write(results[1], &t, sizeof(t)) == sizeof(t) ? 0 : 1);
    }
    close(results[1]);
    assert_int_equal(read(results[0], &t, sizeof(t)), sizeof(t));
    close(results[0]);
    assert_int_equal(waitpid(pid, &status, 0), pid);
    assert_int_equal(group_code(&client, "stolen"),
                     t.connect == 0 && t.change == 0 ? 0 : ERR_GROUP_NOT_FOUND);
    client_stop(&client);
    return t;
}

static struct trial as_another_user(const char *const args[])
{
    return as_user(65534, 65534, 0, NULL, args);
}

static void without_groups_others_may_not_connect(void **state)
{
    struct trial t = as_another_user(NULL);
    assert_int_equal(t.connect, ERR_ACCESS_DENIED);
    assert_non_null(strstr(t.refusal, "only root may use this cluster"));
    assert_non_null(strstr(t.refusal, "--read-group"));
}

static void who_is_in_no_group_may_not_connect(void **state)
{
    struct trial t = as_another_user(
        (const char *const[]){"--admin-group", "adm", "--read-group", "daemon", NULL});
    assert_int_equal(t.connect, ERR_ACCESS_DENIED);
    assert_string_equal(
        t.refusal, "only root and members of the groups adm and daemon may use this cluster; log "
                   "in again after joining a group");
}

static void read_group_may_read_but_not_change(void **state)
{
    struct trial t = as_another_user(
        (const char *const[]){"--admin-group", "adm", "--read-group", "nogroup", NULL});
    assert_int_equal(t.connect, 0);
    assert_int_equal(t.read, 0);
    assert_int_equal(t.change, ERR_ACCESS_DENIED);
    expect_accesses(&t, false);
    assert_string_equal(t.refusal,
                        "only root and members of the group adm may change this cluster; log in "
                        "again after joining a group");
}

static void admin_group_may_change(void **state)
{
    struct trial t = as_another_user((const char *const[]){"--admin-group", "nogroup", NULL});
    assert_int_equal(t.connect, 0);
    assert_int_equal(t.read, 0);
    assert_int_equal(t.change, 0);
    expect_accesses(&t, true);
    assert_string_equal(t.refusal, "");
}

/* The groups are those of the process, whatever the user's are: "sync" is in "nogroup". */
static void groups_are_those_of_the_process(void **state)
{
    const char *const args[] = {"--admin-group", "nogroup", NULL};
    const gid_t nogroup = 65534, others[] = {1, 2, nogroup};
    const struct passwd *user = getpwnam("sync");
    if (!user || user->pw_gid != nogroup) {
        print_message("skipped: no user \"sync\" is in \"nogroup\" here\n");
        skip();
    }
    assert_int_equal(as_user(user->pw_uid, 1, 0, NULL, args).connect, ERR_ACCESS_DENIED);
    assert_int_equal(as_user(user->pw_uid, 1, ARRAY_SIZE(others), others, args).change, 0);
}

/* ---- status without a service ---- */

static void database_tells_the_status(void **state)
{
    struct client client = client_of(service_start(NULL));
    create_resource(&client, create_group(&client, "Written \"down\""), "idle", DUMMY);
    _cleanup_free_ char *state_dir = text_format("%s/state", service_folder(client.service));
    const char *argv[] = {built_path("src/service/clusportd"), "--state", state_dir,
                          "--print-status", NULL};
    for (int i = 0; i < 3; i++) {
        char *out;
        assert_int_equal(run_program(argv, &out, NULL), 0);
        assert_non_null(strstr(out, "\"name\":\"Written \\\"down\\\"\""));
        assert_non_null(strstr(out, "{\"type\":\"cluster\",\"name\":\"testcluster\""));
        assert_non_null(strstr(out, "\"name\":\"idle\""));
        assert_null(strstr(out, "being checked"));
        free(out);
        if (i == 0)
            service_kill(client.service);
        if (i == 1) {
            service_again(client.service);
            service_halt(client.service);
        }
    }
    const char *missing[] = {argv[0], "--state", "/nonexistent", "--print-status", NULL};
    char *error;
    assert_int_equal(run_program(missing, NULL, &error), 1);
    assert_non_null(strstr(error, "/nonexistent"));
    free(error);
    client_stop(&client);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_was_acknowledged_outlives_a_kill),
        cmocka_unit_test(running_resource_is_found_again),
        cmocka_unit_test(feed_of_a_new_service_begins_with_the_past),
        cmocka_unit_test(second_service_is_refused),
        cmocka_unit_test(wrong_options_are_explained),
        cmocka_unit_test(socket_that_nobody_answers_on_is_replaced),
        cmocka_unit_test(unusable_paths_of_the_socket_are_explained),
        cmocka_unit_test(a_socket_of_the_successor_stays),
        cmocka_unit_test(a_child_of_a_killed_service_is_no_service),
        cmocka_unit_test(socket_may_be_handed_over),
        cmocka_unit_test(hangup_reads_the_types_again),
        cmocka_unit_test(without_groups_others_may_not_connect),
        cmocka_unit_test(who_is_in_no_group_may_not_connect),
        cmocka_unit_test(read_group_may_read_but_not_change),
        cmocka_unit_test(admin_group_may_change),
        cmocka_unit_test(groups_are_those_of_the_process),
        cmocka_unit_test(database_tells_the_status),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
