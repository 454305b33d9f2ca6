/* SPDX-License-Identifier: MIT */
#include "echo_server.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <systemd/sd-event.h>

#include "rpc/principal.h"
#include "rpc/transport.h"
#include "support/connect.h"

struct echo_server echo;
static int events = -1;
static sd_event *loop;

static void tell(char event)
{
    if (write(events, &event, 1) != 1)
        _exit(3);
}

struct thing {
    char *name;
    struct rpc_call *waiting;
};

static void close_thing(void *object)
{
    struct thing *thing = object;

    if (thing->waiting)
        _exit(4); /* a context ended below a call that was given it */
    free(thing->name);
    free(thing);
    tell('c');
}

static uint32_t open_thing(struct rpc_call *call, unsigned kind, const char *name,
                           struct rpc_context *ret)
{
    struct thing *thing = calloc(1, sizeof(*thing));
    int r;

    thing->name = strdup(name);
    r = rpc_context_open(rpc_call_association(call), kind, thing, close_thing, ret);
    if (r == 0)
        return 0;
    free(thing->name);
    free(thing);
    return 8;
}

static void cmrp_on_GetClusterName(struct rpc_call *call, void *arguments)
{
    struct cmrp_GetClusterName *args = arguments;
    args->cluster_name = rpc_arena_text(rpc_call_arena(call), "Gr\xc3\xbc\xc3\x9f");
    args->node_name = rpc_arena_text(rpc_call_arena(call), rpc_call_principal(call)->program);
    args->result =
        rpc_call_principal(call)->uid == getuid() && rpc_call_take_question(call) ? 0 : 5;
    rpc_reply(call);
}

static void cmrp_on_OpenCluster(struct rpc_call *call, void *arguments)
{
    struct cmrp_OpenCluster *args = arguments;
    args->status = open_thing(call, RPC_CONTEXT_CLUSTER, "", &args->cluster);
    rpc_reply(call);
}

static void cmrp_on_OpenResource(struct rpc_call *call, void *arguments)
{
    struct cmrp_OpenResource *args = arguments;
    args->status = open_thing(call, RPC_CONTEXT_RESOURCE, args->name, &args->resource);
    rpc_reply(call);
}

static void cmrp_on_CloseResource(struct rpc_call *call, void *arguments)
{
    struct cmrp_CloseResource *args = arguments;
    rpc_context_close(rpc_call_association(call), &args->resource);
    rpc_reply(call);
}

static void cmrp_on_GetResourceId(struct rpc_call *call, void *arguments)
{
    struct cmrp_GetResourceId *args = arguments;
    struct thing *thing = args->resource.object;

    args->id = rpc_arena_text(rpc_call_arena(call), thing->name);
    rpc_reply(call);
}

static void cmrp_on_ResourceControl(struct rpc_call *call, void *arguments)
{
    struct cmrp_ResourceControl *args = arguments;
    args->required = args->input.size;
    args->output.data = args->input.data;
    args->output.size = MIN(args->input.size, args->output.capacity);
    args->result = args->output.size < args->input.size ? 234 : 0;
    rpc_reply(call);
}

static void cmrp_on_AddNotifyV2(struct rpc_call *call, void *arguments)
{
    struct cmrp_AddNotifyV2 *args = arguments;
    args->result = args->object.kind;
    rpc_reply(call);
}

static void cmrp_on_CreateNotify(struct rpc_call *call, void *arguments)
{
    struct cmrp_CreateNotify *args = arguments;
    args->status = open_thing(call, RPC_CONTEXT_NOTIFY, "", &args->notify);
    rpc_reply(call);
}

static void on_gone(struct rpc_call *call, void *data)
{
    struct thing *thing = data;

    tell('g');
    thing->waiting = NULL;
    rpc_reply(call);
}

static void cmrp_on_GetNotify(struct rpc_call *call, void *arguments)
{
    struct cmrp_GetNotify *args = arguments;
    struct thing *thing = args->notify.object;

    thing->waiting = call;
    rpc_call_on_gone(call, on_gone, thing);
    tell('w');
}

static void cmrp_on_UnblockGetNotifyCall(struct rpc_call *call, void *arguments)
{
    struct cmrp_UnblockGetNotifyCall *args = arguments;
    struct thing *thing = args->notify.object;

    if (thing->waiting)
        rpc_reply(TAKE_PTR(thing->waiting));
    rpc_reply(call);
}

static void private_on_OpenFeed(struct rpc_call *call, void *arguments)
{
    struct private_OpenFeed *args = arguments;
    _cleanup_close_ int fd = memfd_create("feed", MFD_CLOEXEC);

    if (write(fd, "feed", 4) != 4)
        _exit(3);
    args->head_revision = 1ll << 40;
    rpc_reply_fd(call, fd);
    rpc_reply(call);
}

static void private_on_ReadJournal(struct rpc_call *call, void *arguments)
{
    struct private_ReadJournal *args = arguments;
    args->changes.size = args->max_bytes;
    args->changes.data = rpc_arena_alloc(rpc_call_arena(call), args->max_bytes);
    if (args->changes.data)
        memset(args->changes.data, 'j', args->max_bytes);
    rpc_reply(call);
}

static void private_on_ServiceInfo(struct rpc_call *call, void *arguments)
{
    struct private_ServiceInfo *args = arguments;
    uint64_t turns = 0;

    if (sd_event_get_iteration(loop, &turns) < 0)
        _exit(3);
    args->last_revision = (int64_t)turns;
    rpc_reply(call);
}

#define CMRP(name) [CMRP_OPNUM_##name] = cmrp_on_##name
#define PRIVATE(name) [PRIVATE_OPNUM_##name] = private_on_##name

static const rpc_handler_fn cmrp_handlers[CMRP_OPNUM_COUNT] = {
    CMRP(GetClusterName),  CMRP(OpenCluster),         CMRP(OpenResource), CMRP(CloseResource),
    CMRP(GetResourceId),   CMRP(AddNotifyV2),         CMRP(CreateNotify), CMRP(GetNotify),
    CMRP(ResourceControl), CMRP(UnblockGetNotifyCall)};
static const rpc_handler_fn private_handlers[PRIVATE_OPNUM_COUNT] = {
    PRIVATE(OpenFeed), PRIVATE(ReadJournal), PRIVATE(ServiceInfo)};
static const struct rpc_service services[] = {{&rpc_cmrp, cmrp_handlers},
                                              {&rpc_private, private_handlers}};

static int on_term(sd_event_source *source, const struct signalfd_siginfo *, void *)
{
    return sd_event_exit(sd_event_source_get_event(source), 0);
}

static void serve(const struct echo_options *o, int listener)
{
    struct rpc_server_options options = {
        .services = services,
        .service_count = ARRAY_SIZE(services),
        .transports = o->transports,
        .max = {[RPC_CONNECTIONS] = o->max_connections, [RPC_CONTEXTS] = o->max_contexts}};
    struct rpc_server *server;
    int r;

    prctl(PR_SET_PDEATHSIG, SIGKILL);
    char log[64];
    snprintf(log, sizeof(log), "%s/log", echo.directory);
    if (!freopen(log, "we", stderr))
        _exit(2);
    if (sd_event_new(&options.loop) < 0 ||
        sd_event_add_signal(options.loop, NULL, SIGTERM, on_term, NULL) < 0 ||
        rpc_server_create(&options, &server) < 0 || rpc_server_listen(server, listener) < 0)
        _exit(2);
    if (o->kernel_passes_descriptors)
        setsockopt(listener, SOL_SOCKET, SO_PASSRIGHTS, &(int){1}, sizeof(int));
    tell('r');
    loop = options.loop;
    r = sd_event_loop(options.loop);
    rpc_server_destroy(server);
    sd_event_unref(options.loop);
    exit(r < 0 ? 1 : 0); /* with the leak check of a sanitizer */
}

void echo_server_start(struct echo_options options)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    int listener, ends[2];
    sigset_t term;

    snprintf(echo.directory, sizeof(echo.directory), "/tmp/rpc-test-XXXXXX");
    assert_non_null(mkdtemp(echo.directory));
    snprintf(echo.path, sizeof(echo.path), "%s/socket", echo.directory);
    strcpy(address.sun_path, echo.path);
    listener = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    assert_return_code(bind(listener, (struct sockaddr *)&address, sizeof(address)), 0);
    assert_return_code(listen(listener, 128), 0);
    raw_server = (struct raw_server){address, sizeof(address)};
    assert_return_code(pipe2(ends, O_CLOEXEC), 0);
    sigemptyset(&term);
    sigaddset(&term, SIGTERM);
    sigprocmask(SIG_BLOCK, &term, NULL);
    echo.pid = fork();
    if (echo.pid == 0) {
        close(ends[0]);
        events = ends[1];
        serve(&options, listener);
    }
    sigprocmask(SIG_UNBLOCK, &term, NULL);
    close(listener);
    close(ends[1]);
    echo.events = ends[0];
    echo_server_expect('r');
}

/* The server logs quota that a client took and that was not returned. */
static void check_log(void)
{
    char path[64], line[1000];
    bool is_missing = false;

    snprintf(path, sizeof(path), "%s/log", echo.directory);
    FILE *log = fopen(path, "re");
    assert_non_null(log);
    while (fgets(line, sizeof(line), log)) {
        fputs(line, stderr);
        is_missing = is_missing || strstr(line, "quota_not_given_back");
    }
    fclose(log);
    unlink(path);
    assert_false(is_missing);
}

static int end_server(int how)
{
    int status = -1;

    kill(echo.pid, how);
    waitpid(echo.pid, &status, 0);
    echo.pid = 0;
    close(echo.events);
    unlink(echo.path);
    check_log();
    rmdir(echo.directory);
    return status;
}

int echo_server_stop(void **)
{
    return echo.pid > 0 ? end_server(SIGTERM) : 0;
}

void echo_server_kill(void)
{
    assert_int_equal(end_server(SIGKILL), SIGKILL);
}

void echo_server_expect(char event)
{
    char there = 0;

    while (there != event) {
        struct pollfd p = {.fd = echo.events, .events = POLLIN};

        assert_int_equal(poll(&p, 1, 10000), 1);
        assert_int_equal(read(echo.events, &there, 1), 1);
    }
}

void expect_served(void)
{
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    struct cmrp_GetClusterName name = {0};
    struct rpc_client *other;

    assert_int_equal(connect_unix(echo.path, &other), 0);
    assert_int_equal(rpc_client_call(other, &rpc_cmrp, &cmrp_op_GetClusterName, &name, &arena), 0);
    rpc_client_unref(other);
}
