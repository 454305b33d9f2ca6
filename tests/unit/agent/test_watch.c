/* SPDX-License-Identifier: MIT */
#include <malloc.h>
#include <poll.h>
#include <signal.h>
#include <sys/pidfd.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include "agent/watch.h"
#include "base/macro.h"
#include "base/text.h"
#include "fixture.h"
#include "support/service.h"
#include "support/test.h"

/* The watch finds the process of a program that stock agents start, and asks for one check when it has ended. The program
 * is this one, called with other arguments. */

#define LIMIT_USEC 30000000u

/* ---- the program ---- */

static void write_number(const char *path, pid_t pid)
{
    FILE *file = fopen(path, "we");
    if (!file || fprintf(file, "%d\n", pid) < 0 || fclose(file) != 0)
        _exit(1);
}

/* Serves until SIGTERM, which removes the pid file as pg_ctl does, or SIGUSR2, which replaces the process as nginx does
 * for a new binary. */
static void serve_signals(const sigset_t *signals, const char *pid_file)
{
    for (int received = 0; received != SIGTERM;) {
        if (sigwait(signals, &received) != 0)
            _exit(1);
        pid_t next = received == SIGUSR2 ? fork() : 0;
        if (next > 0) {
            write_number(pid_file, next);
            _exit(0);
        }
    }
    unlink(pid_file);
    _exit(0);
}

static void start_worker(void)
{
    const pid_t parent = getpid();

    if (fork() != 0)
        return;
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (getppid() != parent)
        _exit(0);
    for (;;)
        pause();
}

/* server PID-FILE NOTE keep|overwrite. Becomes a daemon, and its first process ends when the daemon is ready. */
static int serve(char *const argv[])
{
    int ready[2];
    char byte;
    sigset_t signals;

    if (pipe(ready) < 0)
        return 1;
    const pid_t middle = fork();
    if (middle != 0) {
        close(ready[1]);
        /* The daemon can be ready before its parent exits. A search would then find the parent. */
        return waitpid(middle, NULL, 0) == middle && read(ready[0], &byte, 1) == 1 ? 0 : 1;
    }
    setsid();
    if (fork() != 0)
        _exit(0);
    prctl(PR_SET_NAME, "watched-server");
    for (char **e = environ; argv[3][0] == 'o' && *e; e++)
        memset(*e, ' ', strlen(*e));
    start_worker();
    sigemptyset(&signals);
    sigaddset(&signals, SIGTERM);
    sigaddset(&signals, SIGUSR2);
    sigprocmask(SIG_BLOCK, &signals, NULL);
    write_number(argv[2], getpid());
    if (argv[1][0])
        write_number(argv[1], getpid());
    if (write(ready[1], "", 1) != 1)
        _exit(1);
    close(ready[0]);
    close(ready[1]);
    serve_signals(&signals, argv[1]);
    return 0;
}

/* ---- the test ---- */

static bool is_alone;

struct watch_fixture {
    sd_event *loop;
    struct watch *watch;
    char folder[64], ocf_path[300];
    const char *id; /* of the resource: of no other test's, whose programs may still run */
    pid_t pid;      /* of the program */
    int alive[2];   /* a pipe that all processes of the program inherit */
    unsigned checks;
    char what[128];
};

static void on_check(void *context, const char *resource_id, const char *what)
{
    struct watch_fixture *f = context;

    assert_string_equal(resource_id, f->id);
    f->checks++;
    snprintf(f->what, sizeof(f->what), "%s", what);
}

static int setup(void **state)
{
    struct watch_fixture *f = calloc(1, sizeof(*f));

    assert_non_null(f);
    snprintf(f->folder, sizeof(f->folder), "/tmp/clusport-watch-XXXXXX");
    assert_non_null(mkdtemp(f->folder));
    assert_int_equal(pipe(f->alive), 0);
    f->id = strrchr(f->folder, '-') + 1;
    assert_true(sd_event_new(&f->loop) >= 0);
    snprintf(f->ocf_path, sizeof(f->ocf_path), "%s", source_path("tests/support/ocf"));
    assert_int_equal(watch_create(&(struct watch_options){.loop = f->loop,
                                                          .scratch = f->folder,
                                                          .ocf_path = f->ocf_path,
                                                          .check = on_check,
                                                          .context = f},
                                  &f->watch),
                     0);
    *state = f;
    return 0;
}

static int teardown(void **state)
{
    struct watch_fixture *f = *state;

    if (f->pid > 0)
        kill(f->pid, SIGKILL);
    watch_destroy(f->watch);
    /* The next test's search by name would find a worker that has not ended yet. */
    close(f->alive[1]);
    assert_int_equal(poll(&(struct pollfd){.fd = f->alive[0]}, 1, LIMIT_USEC / 1000), 1);
    close(f->alive[0]);
    sd_event_unref(f->loop);
    remove_tree(f->folder);
    free(f);
    return 0;
}

static void path_in(const struct watch_fixture *f, const char *name, char ret[256])
{
    snprintf(ret, 256, "%s/%s", f->folder, name);
}

/* pid_file: "" for a program without one. */
static void start_program(struct watch_fixture *f, const char *pid_file, const char *environment)
{
    char note[256], program[256] = "", instance[64];
    int status;

    path_in(f, "note", note);
    assert_true(readlink("/proc/self/exe", program, sizeof(program) - 1) > 0);
    snprintf(instance, sizeof(instance), "OCF_RESOURCE_INSTANCE=%s", f->id);
    pid_t first = fork();
    assert_true(first >= 0);
    if (first == 0) {
        execle(program, "server", pid_file, note, environment, NULL, (char *[]){instance, NULL});
        _exit(127);
    }
    assert_int_equal(waitpid(first, &status, 0), first);
    assert_int_equal(status, 0);
    f->pid = read_pid_at(note);
}

static void find_program(struct watch_fixture *f, struct parameters *parameters)
{
    watch_begin(f->watch, &(struct watched_resource){
                              .id = f->id, .agent = "ocf:test:server", .parameters = parameters});
}

static bool is_watched(const struct watch_fixture *f, pid_t pid)
{
    _cleanup_free_ char *found = watch_describe(f->watch, f->id);
    char expected[32];

    snprintf(expected, sizeof(expected), "process %d", pid);
    return found && strcmp(found, expected) == 0;
}

static void await_process(struct watch_fixture *f, pid_t pid)
{
    while (!is_watched(f, pid))
        assert_true(sd_event_run(f->loop, LIMIT_USEC) > 0);
    assert_int_equal(f->checks, 0);
}

/* The watch asks for one check. */
static void kill_program(struct watch_fixture *f)
{
    _cleanup_free_ char *expected = text_format("process %d ended", f->pid);

    assert_int_equal(kill(f->pid, SIGKILL), 0);
    while (f->checks == 0)
        assert_true(sd_event_run(f->loop, LIMIT_USEC) > 0);
    while (sd_event_run(f->loop, 0) > 0)
        ;
    assert_int_equal(f->checks, 1);
    assert_string_equal(f->what, expected);
    assert_null(watch_describe(f->watch, f->id));
}

/* Waits for the end without the loop, so that the watch learns of it later. */
static void end_program(const struct watch_fixture *f, int signal)
{
    _cleanup_close_ int fd = pidfd_open(f->pid, 0);

    assert_true(fd >= 0);
    assert_int_equal(kill(f->pid, signal), 0);
    assert_int_equal(poll(&(struct pollfd){.fd = fd, .events = POLLIN}, 1, -1), 1);
}

/* The program's worker has the same environment. */
static void test_environment(void **state)
{
    struct watch_fixture *f = *state;

    start_program(f, "", "keep");
    find_program(f, NULL);
    await_process(f, f->pid);
    kill_program(f);
}

/* The program stands for the process that sends ARP packets after the start. */
static void test_address_has_no_process(void **state)
{
    static const char *const agents[] = {"ocf:clusport:ip-address", "ocf:heartbeat:IPaddr2",
                                         "ocf:heartbeat:IPaddr", "ocf:heartbeat:IPv6addr",
                                         "ocf:heartbeat:SendArp"};
    struct watch_fixture *f = *state;

    start_program(f, "", "keep");
    for (size_t i = 0; i < ARRAY_SIZE(agents); i++) {
        watch_begin(f->watch, &(struct watched_resource){.id = f->id, .agent = agents[i]});
        assert_true(sd_event_run(f->loop, LIMIT_USEC) > 0); /* the search has ended */
        assert_null(watch_describe(f->watch, f->id));
        watch_end(f->watch, f->id);
    }
}

/* The next run of the service knows when the program was started. */
static void test_name_after_a_restart(void **state)
{
    struct agent_fixture *f = *state;
    char program[200] = "", type[300], path[256], expected[32];

    if (!is_alone) { /* a guess by name may find the daemon of another test */
        print_message("skipped: hiding other processes takes root\n");
        skip();
    }
    assert_true(readlink("/proc/self/exe", program, sizeof(program) - 1) > 0);
    snprintf(type, sizeof(type),
             "{\"agent\": \"ocf:test:daemon\", \"parameters\": {\"program\": \"%s\"}}", program);
    assert_int_equal(run(f, OPERATION_START, type), AGENT_OK);
    scratch_path(f, "daemon", path);
    snprintf(expected, sizeof(expected), "process %d", read_pid_at(path));
    await_watched(f, expected);
    restart_runner(f);
    assert_int_equal(run(f, OPERATION_PROBE, type), AGENT_OK);
    await_watched(f, expected);
    assert_int_equal(run(f, OPERATION_STOP, type), AGENT_OK);
}

/* Only the pid file leads to the program. The agent's metadata names it, with the resource's id. */
static void test_program_that_replaces_its_process(void **state)
{
    struct watch_fixture *f = *state;
    char pid_file[256];

    snprintf(pid_file, sizeof(pid_file), "%s/server_%s.pid", f->folder, f->id);
    start_program(f, pid_file, "overwrite");
    find_program(f, NULL);
    await_process(f, f->pid);
    end_program(f, SIGUSR2);
    f->pid = read_pid_at(pid_file);
    await_process(f, f->pid);
    kill_program(f);
}

#if __GLIBC_PREREQ(2, 33)
/* Watches the program under ids that never come again, and returns the size of the heap afterwards. */
static size_t watch_passing_resources(struct watch_fixture *f, struct parameters *parameters,
                                      unsigned first, unsigned count)
{
    const char *own_id = f->id;
    char id[64];

    for (unsigned i = first; i < first + count; i++) {
        snprintf(id, sizeof(id), "%s-%u", own_id, i);
        f->id = id;
        find_program(f, parameters);
        await_process(f, f->pid);
        watch_end(f->watch, id);
    }
    f->id = own_id;
    return mallinfo2().uordblks;
}

static void test_stopped_resources_leave_no_memory(void **state)
{
    _cleanup_(parameters_fini) struct parameters parameters = {0};
    struct watch_fixture *f = *state;
    char pid_file[256];

    path_in(f, "small.pid", pid_file);
    assert_int_equal(parameters_add(&parameters, "config", "/nowhere/small.xml"), 0);
    start_program(f, pid_file, "overwrite");
    const size_t before = watch_passing_resources(f, &parameters, 0, 20);
    assert_in_range(watch_passing_resources(f, &parameters, 20, 80), 0, before + 16384);
}
#endif

int main(int argc, char *argv[])
{
#define CASE(f) cmocka_unit_test_setup_teardown(f, setup, teardown)
    const struct CMUnitTest tests[] = {
        CASE(test_environment),
        CASE(test_address_has_no_process),
        cmocka_unit_test_setup_teardown(test_name_after_a_restart, agent_fixture_setup,
                                        agent_fixture_teardown),
        CASE(test_program_that_replaces_its_process),
#if __GLIBC_PREREQ(2, 33)
        CASE(test_stopped_resources_leave_no_memory),
#endif
    };

    if (argc == 4)
        return serve(argv);
    is_alone = hide_other_processes();
    return cmocka_run_group_tests(tests, NULL, NULL);
}
