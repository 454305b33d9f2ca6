/* SPDX-License-Identifier: MIT */
#include <malloc.h>
#include <poll.h>
#include <signal.h>
#include <sys/pidfd.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <time.h>

#include "agent/watch.h"
#include "base/macro.h"
#include "base/text.h"
#include "fixture.h"
#include "support/service.h"
#include "support/test.h"

/* The watch finds the process of a program that stock agents start, and asks for one check when it has ended. The program
 * is this one, called with other arguments. */

#define LIMIT_USEC 30000000u
#define MOMENT_MS 1000 /* for a program that ends on purpose */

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

/* A guess by name may find the daemon of another test that runs at the same time. */
static void skip_unless_alone(void)
{
    if (is_alone)
        return;
    print_message("skipped: hiding other processes takes root\n");
    skip();
}

struct watch_fixture {
    sd_event *loop;
    struct watch *watch;
    char folder[64], ocf_path[300];
    const char *id; /* of the resource: of no other test's, whose programs may still run */
    pid_t pid;      /* of the program */
    int alive[2];   /* a pipe that all processes of the program inherit */
    int64_t start_began, start_ended;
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

/* As the agent's metadata has it. */
static void pid_file_of_agent(const struct watch_fixture *f, char ret[256])
{
    snprintf(ret, 256, "%s/server_%s.pid", f->folder, f->id);
}

static pid_t read_number(const char *path)
{
    char line[32];

    assert_true(read_file(path, line, sizeof(line)));
    return (pid_t)strtol(line, NULL, 10);
}

/* pid_file: "" for a program without one. */
static void start_program(struct watch_fixture *f, const char *pid_file, const char *environment)
{
    char note[256], program[256] = "", instance[64];
    int status;

    path_in(f, "note", note);
    assert_true(readlink("/proc/self/exe", program, sizeof(program) - 1) > 0);
    snprintf(instance, sizeof(instance), "OCF_RESOURCE_INSTANCE=%s", f->id);
    f->start_began = time(NULL);
    pid_t first = fork();
    assert_true(first >= 0);
    if (first == 0) {
        execle(program, "server", pid_file, note, environment, NULL, (char *[]){instance, NULL});
        _exit(127);
    }
    assert_int_equal(waitpid(first, &status, 0), first);
    assert_int_equal(status, 0);
    f->start_ended = time(NULL);
    f->pid = read_number(note);
}

static void find_program(struct watch_fixture *f, struct parameters *parameters)
{
    watch_begin(f->watch, &(struct watched_resource){.id = f->id,
                                                     .agent = "ocf:test:server",
                                                     .parameters = parameters,
                                                     .start_began = f->start_began,
                                                     .start_ended = f->start_ended});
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

/* The watch asks once for the program that just ended. */
static void await_one_check(struct watch_fixture *f)
{
    char expected[64];

    snprintf(expected, sizeof(expected), "process %d ended", f->pid);
    while (f->checks == 0)
        assert_true(sd_event_run(f->loop, LIMIT_USEC) > 0);
    while (sd_event_run(f->loop, 0) > 0)
        ;
    assert_int_equal(f->checks, 1);
    assert_string_equal(f->what, expected);
    assert_null(watch_describe(f->watch, f->id));
}

static void kill_program(struct watch_fixture *f)
{
    assert_int_equal(kill(f->pid, SIGKILL), 0);
    await_one_check(f);
}

/* Waits for the end without the loop, so that the watch learns of it later. */
static void end_program(const struct watch_fixture *f, int signal)
{
    _cleanup_close_ int fd = pidfd_open(f->pid, 0);

    assert_true(fd >= 0);
    assert_int_equal(kill(f->pid, signal), 0);
    assert_int_equal(poll(&(struct pollfd){.fd = fd, .events = POLLIN}, 1, -1), 1);
}

static void test_pid_file_in_a_configuration(void **state)
{
    _cleanup_(parameters_fini) struct parameters parameters = {0};
    struct watch_fixture *f = *state;
    char pid_file[256], configuration[256];

    path_in(f, "a.pid", pid_file);
    path_in(f, "conf", configuration);
    FILE *file = fopen(configuration, "we");
    assert_non_null(file);
    fprintf(file, "# pid /nowhere/b.pid;\nuser nobody; pid %s;\n", pid_file);
    fclose(file);
    assert_int_equal(parameters_add(&parameters, "options", "-v -c"), 0);
    assert_int_equal(parameters_add(&parameters, "configfile", configuration), 0);
    start_program(f, pid_file, "overwrite");
    f->start_began = f->start_ended = 0;
    find_program(f, &parameters);
    await_process(f, f->pid);
    kill_program(f);
}

/* The agent's metadata contains the resource's id. */
static void test_pid_file_of_the_agent(void **state)
{
    struct watch_fixture *f = *state;
    char pid_file[256];

    pid_file_of_agent(f, pid_file);
    start_program(f, pid_file, "overwrite");
    f->start_began = f->start_ended = 0;
    find_program(f, NULL);
    await_process(f, f->pid);
    kill_program(f);
}

static void test_pid_file_with_the_name_of_a_configuration(void **state)
{
    _cleanup_(parameters_fini) struct parameters parameters = {0};
    struct watch_fixture *f = *state;
    char pid_file[256];

    path_in(f, "small.pid", pid_file);
    assert_int_equal(parameters_add(&parameters, "config", "/nowhere/small.xml"), 0);
    start_program(f, pid_file, "overwrite");
    f->start_began = f->start_ended = 0;
    find_program(f, &parameters);
    await_process(f, f->pid);
    kill_program(f);
}

/* The program's worker has the same environment. */
static void test_environment(void **state)
{
    struct watch_fixture *f = *state;

    start_program(f, "", "keep");
    f->start_began = f->start_ended = 0;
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

static void test_name(void **state)
{
    struct watch_fixture *f = *state;

    skip_unless_alone();
    start_program(f, "", "overwrite");
    find_program(f, NULL);
    await_process(f, f->pid);
    kill_program(f);
}

/* The next run of the service knows when the program was started. */
static void test_name_after_a_restart(void **state)
{
    struct agent_fixture *f = *state;
    char program[200] = "", type[300], path[256], expected[32];

    skip_unless_alone();
    assert_true(readlink("/proc/self/exe", program, sizeof(program) - 1) > 0);
    snprintf(type, sizeof(type),
             "{\"agent\": \"ocf:test:daemon\", \"parameters\": {\"program\": \"%s\"}}", program);
    assert_int_equal(run(f, OPERATION_START, type), AGENT_OK);
    scratch_path(f, "daemon", path);
    snprintf(expected, sizeof(expected), "process %d", read_number(path));
    await_watched(f, expected);
    agent_runner_destroy(f->runner);
    f->runner = make_runner(f);
    assert_int_equal(run(f, OPERATION_PROBE, type), AGENT_OK);
    await_watched(f, expected);
    assert_int_equal(run(f, OPERATION_STOP, type), AGENT_OK);
}

static void test_program_that_replaces_its_process(void **state)
{
    struct watch_fixture *f = *state;
    char pid_file[256];

    pid_file_of_agent(f, pid_file);
    start_program(f, pid_file, "overwrite");
    find_program(f, NULL);
    await_process(f, f->pid);
    end_program(f, SIGUSR2);
    f->pid = read_number(pid_file);
    await_process(f, f->pid);
    kill_program(f);
}

static int64_t milliseconds(void)
{
    struct timespec t;
    clock_gettime(CLOCK_MONOTONIC, &t);
    return t.tv_sec * 1000 + t.tv_nsec / 1000000;
}

/* A restart by the program's owner. */
static void test_program_that_comes_back(void **state)
{
    struct watch_fixture *f = *state;
    char pid_file[256];

    path_in(f, "web.pid", pid_file); /* found by the process, whose environment is known */
    start_program(f, pid_file, "keep");
    find_program(f, NULL);
    await_process(f, f->pid);
    end_program(f, SIGTERM);
    while (is_watched(f, f->pid))
        assert_true(sd_event_run(f->loop, LIMIT_USEC) > 0);
    start_program(f, pid_file, "keep");
    await_process(f, f->pid);

    const int64_t begun = milliseconds();
    end_program(f, SIGTERM);
    await_one_check(f);
    assert_true(milliseconds() - begun >= MOMENT_MS);
}

/* A mistaken watch must not keep the agent busy. */
static void test_limit(void **state)
{
    struct watch_fixture *f = *state;

    for (unsigned i = 1; i <= 5; i++) {
        start_program(f, "", "keep");
        find_program(f, NULL);
        while (!is_watched(f, f->pid))
            assert_true(sd_event_run(f->loop, LIMIT_USEC) > 0);
        end_program(f, SIGKILL);
        while (f->checks < i)
            assert_true(sd_event_run(f->loop, LIMIT_USEC) > 0);
    }
    start_program(f, "", "keep");
    find_program(f, NULL);
    while (!is_watched(f, f->pid))
        assert_true(sd_event_run(f->loop, LIMIT_USEC) > 0);
    end_program(f, SIGKILL);
    while (is_watched(f, f->pid))
        assert_true(sd_event_run(f->loop, LIMIT_USEC) > 0);
    while (sd_event_run(f->loop, 0) > 0)
        ;
    assert_int_equal(f->checks, 5);
    /* An agent that said in between that the resource has stopped was asked with good reason. */
    watch_end(f->watch, f->id);
    f->checks = 0;
    start_program(f, "", "keep");
    find_program(f, NULL);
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
    f->start_began = f->start_ended = 0;
    const size_t before = watch_passing_resources(f, &parameters, 0, 20);
    assert_in_range(watch_passing_resources(f, &parameters, 20, 80), 0, before + 16384);
}
#endif

int main(int argc, char *argv[])
{
#define CASE(f) cmocka_unit_test_setup_teardown(f, setup, teardown)
    const struct CMUnitTest tests[] = {
        CASE(test_pid_file_in_a_configuration),
        CASE(test_pid_file_of_the_agent),
        CASE(test_pid_file_with_the_name_of_a_configuration),
        CASE(test_environment),
        CASE(test_address_has_no_process),
        CASE(test_name),
        cmocka_unit_test_setup_teardown(test_name_after_a_restart, agent_fixture_setup,
                                        agent_fixture_teardown),
        CASE(test_program_that_replaces_its_process),
        CASE(test_program_that_comes_back),
        CASE(test_limit),
#if __GLIBC_PREREQ(2, 33)
        CASE(test_stopped_resources_leave_no_memory),
#endif
    };

    if (argc == 4)
        return serve(argv);
    is_alone = hide_other_processes();
    return cmocka_run_group_tests(tests, NULL, NULL);
}
