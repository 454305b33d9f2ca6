/* SPDX-License-Identifier: MIT */
#include <fcntl.h>
#include <glob.h>
#include <signal.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include "base/macro.h"
#include "base/text.h"
#include "fixture.h"
#include "support/test.h"

/* Checks what an OCF agent is given, and what becomes of its answer. Time limits and retries are in test_runner.c. */

#define DUMMY "{\"name\": \"d\", \"agent\": \"ocf:heartbeat:Dummy\"}"
#define DEEP_TALKER "{\"name\": \"t\", \"agent\": \"ocf:test:talker\", \"check_level\": 10}"

/* Begins a start that lasts. The agent has told its time limits before, so that it runs at once. */
static void begin_lasting(struct agent_fixture *f, const char *what, uint32_t timeout_ms)
{
    act(f, "none");
    assert_int_equal(run(f, OPERATION_STOP, TALKER), AGENT_OK);
    f->results = 0;
    act(f, what);
    assert_int_equal(begin(f, OPERATION_START, TALKER, timeout_ms), 0);
}

static void test_dummy_starts_and_stops(void **state)
{
    struct agent_fixture *f = *state;

    assert_int_equal(run(f, OPERATION_PROBE, DUMMY), AGENT_NOT_RUNNING);
    EXPECT_RUN(f, OPERATION_START, DUMMY, AGENT_OK, "");
    assert_int_equal(run(f, OPERATION_LOOKS_ALIVE, DUMMY), AGENT_OK);
    assert_int_equal(run(f, OPERATION_IS_ALIVE, DUMMY), AGENT_OK);
    assert_int_equal(run(f, OPERATION_STOP, DUMMY), AGENT_OK);
    EXPECT_RUN(f, OPERATION_LOOKS_ALIVE, DUMMY, AGENT_NOT_RUNNING, "No process state file found");
}

/* Returns the lines in which the agent shows what it was given. A line break precedes the first one too. */
static const char *read_environment(struct agent_fixture *f)
{
    static char text[16384] = "\n";
    char path[256];

    scratch_path(f, "environment", path);
    _cleanup_close_ int fd = open(path, O_RDONLY | O_CLOEXEC);
    const ssize_t size = read(fd, text + 1, sizeof(text) - 2);
    assert_true(size > 0);
    text[size + 1] = '\0';
    return text;
}

static void assert_told(struct agent_fixture *f, const char *line)
{
    _cleanup_free_ char *whole = text_format("\n%s\n", line);

    if (!strstr(read_environment(f), whole))
        fail_msg("no line \"%s\" in:%s", line, read_environment(f));
}

static void test_environment(void **state)
{
    static const char *const wanted[] = {
        "OCF_ROOT=/usr/lib/ocf",
        "OCF_RA_VERSION_MAJOR=1",
        "OCF_RA_VERSION_MINOR=1",
        "OCF_RESOURCE_INSTANCE=11111111-2222-3333-4444-555555555555",
        "OCF_RESOURCE_PROVIDER=test",
        "OCF_RESOURCE_TYPE=talker",
        "OCF_CHECK_LEVEL=0",
        "OCF_RESKEY_CRM_meta_timeout=20000",
        "OCF_RESKEY_CRM_meta_interval=60000",
        "OCF_RESKEY_CRM_meta_on_node=node1",
        "OCF_RESKEY_CRM_meta_name=monitor",
        "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
        "LANG=C.UTF-8",
        "SHELL=/bin/sh",
        "HA_LOGFACILITY=none",
        "HA_debug=0",
        "CLUSPORT_RESOURCE_NAME=Resource one",
        "CLUSPORT_CLUSTER_NAME=testcluster",
        "OCF_RESKEY_number=42",
        "OCF_RESKEY_several=one two",
        "argument=monitor",
        "directory=/",
        "blocked=0000000000000000",
    };
    struct agent_fixture *f = *state;
    sigset_t blocked;
    unsigned long long ignored = ~0ull;
    int session = 0, self = -1, left_open = open("/dev/full", O_RDONLY);

    assert_true(left_open > STDERR_FILENO);
    signal(SIGPIPE, SIG_IGN);
    sigemptyset(&blocked);
    sigaddset(&blocked, SIGTERM);
    sigprocmask(SIG_BLOCK, &blocked, NULL);
    setenv("SECRET_OF_THE_SERVICE", "1", 1);
    setenv("HOME", "/home/own", 1);
    act(f, "environment");
    property_set_dword(&f->properties, "number", 42);
    property_set_multi(&f->properties, "several", "one\0two", 8);
    property_set_text(&f->properties, "CRM_meta_timeout", "1");
    assert_int_equal(run(f, OPERATION_IS_ALIVE, TALKER), AGENT_OK);
    signal(SIGPIPE, SIG_DFL);
    sigprocmask(SIG_UNBLOCK, &blocked, NULL);

    for (size_t i = 0; i < ARRAY_SIZE(wanted); i++)
        assert_told(f, wanted[i]);
    assert_told(f, geteuid() == 0 ? "HOME=/" : "HOME=/home/own");
    const char *text = read_environment(f);
    close(left_open);
    assert_null(strstr(text, "/dev/full"));
    assert_null(strstr(text, "SECRET_OF_THE_SERVICE"));
    assert_int_equal(sscanf(strstr(text, "ignored="), "ignored=%llx", &ignored), 1);
    assert_int_equal(ignored & 0x7fffffff, 0); /* above are the C library's own */
    assert_int_equal(sscanf(strstr(text, "session="), "session=%d self=%d", &session, &self), 2);
    assert_int_equal(session, self);
}

static void test_limits_and_levels(void **state)
{
    static const struct {
        const char *type;
        enum operation_kind kind;
        const char *line;
    } cases[] = {
        /* The first operation waits for the metadata. A start or stop has at least the type's time, 30 seconds here. */
        {TALKER, OPERATION_STOP, "OCF_RESKEY_CRM_meta_timeout=45000"},
        {TALKER, OPERATION_START, "OCF_RESKEY_CRM_meta_timeout=30000"},
        {DEEP_TALKER, OPERATION_IS_ALIVE, "OCF_RESKEY_CRM_meta_timeout=60000"},
        {"{\"agent\": \"ocf:test:talker\", \"check_level\": 20}", OPERATION_IS_ALIVE,
         "OCF_RESKEY_CRM_meta_timeout=60000"},
        /* Deeper checks need settings that a healthy service may not have, so a type must ask for them. */
        {DEEP_TALKER, OPERATION_LOOKS_ALIVE, "OCF_CHECK_LEVEL=0"},
        {DEEP_TALKER, OPERATION_IS_ALIVE, "OCF_CHECK_LEVEL=10"},
        {DEEP_TALKER, OPERATION_PROBE, "OCF_CHECK_LEVEL=0"},
        /* Agents take a monitor with the interval 0 for a probe. */
        {TALKER, OPERATION_PROBE, "OCF_RESKEY_CRM_meta_interval=0"},
        {TALKER, OPERATION_LOOKS_ALIVE, "OCF_RESKEY_CRM_meta_interval=5000"},
    };
    struct agent_fixture *f = *state;

    act(f, "environment");
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        /* The agent's own limit for a quick check is too short for a busy machine. */
        const uint32_t timeout_ms = strstr(cases[i].line, "timeout") ? 0 : 20000;
        assert_int_equal(begin(f, cases[i].kind, cases[i].type, timeout_ms), 0);
        await_result(f);
        assert_int_equal(f->exit_code, AGENT_OK);
        assert_told(f, cases[i].line);
    }
}

static void test_many_parameters_and_long_names(void **state)
{
    struct agent_fixture *f = *state;
    char name[200], line[256];

    for (int i = 0; i < 60; i++) {
        snprintf(name, sizeof(name), "p%0*d", 57 + i, i);
        property_set_text(&f->properties, name, "x");
    }
    act(f, "run:env | grep -c ^OCF_RESKEY_p0; exit 1");
    EXPECT_RUN(f, OPERATION_START, TALKER, AGENT_GENERIC,
               "59"); /* a name of 117 bytes is left out, and not cut */
    act(f, "environment");
    assert_int_equal(run(f, OPERATION_START, TALKER), AGENT_OK);
    snprintf(line, sizeof(line), "OCF_RESKEY_p%0115d=x", 58);
    assert_told(f, line);
}

static void test_flood_is_bounded(void **state)
{
    struct agent_fixture *f = *state;

    /* A line that is written during the cut may be lost. So the runner's loop runs only after the last one. */
    begin_lasting(f, "flood", 60000);
    read_pid(f, "flood.pid");
    await_result(f);
    assert_int_equal(f->exit_code, AGENT_NOT_RUNNING);
    assert_string_equal(f->detail, "line 19999 of a program that does not know when to stop.");
}

static void test_bytes_that_are_no_text(void **state)
{
    struct agent_fixture *f = *state;

    act(f, "bytes");
    EXPECT_RUN(f, OPERATION_START, TALKER, AGENT_GENERIC, "a ?? z");
}

static void test_silent_failure_is_explained(void **state)
{
    struct agent_fixture *f = *state;

    property_set_text(&f->properties, "code", "6");
    EXPECT_RUN(f, OPERATION_START, TALKER, AGENT_NOT_CONFIGURED,
               "start gave exit code 6: a parameter is missing or wrong");
    act(f, "signal");
    EXPECT_RUN(f, OPERATION_START, TALKER, AGENT_GENERIC, "start was terminated by signal 9");
}

/* The agent waits there until open_gate(). */
static void make_gate(struct agent_fixture *f, char path[256])
{
    scratch_path(f, "go", path);
    assert_int_equal(mkfifo(path, 0600), 0);
}

static void open_gate(const char *path)
{
    FILE *gate = fopen(path, "we"); /* returns when the agent is there */
    assert_non_null(gate);
    fclose(gate);
}

/* An agent continues when the service ends. The next service waits for it, and then probes. */
static void test_agent_outlives_the_runner(void **state)
{
    struct agent_fixture *f = *state;
    char path[256], text[64];
    pid_t pid;

    make_gate(f, path);
    begin_lasting(f, "slow", 20000);
    pid = read_pid(f, "slow.pid");
    restart_runner(f);
    act(f, "look");
    assert_int_equal(begin(f, OPERATION_PROBE, TALKER, 20000), 0);
    for (int i = 0; i < 10; i++)
        sd_event_run(f->loop, 0);
    assert_int_equal(f->results, 0);
    assert_int_equal(kill(pid, 0), 0);
    open_gate(path);
    await_result(f);
    assert_int_equal(f->exit_code, AGENT_OK);
    scratch_path(f, "slow.done", path);
    assert_true(read_file(path, text, sizeof(text)));
    scratch_path(f, "operation-*", path); /* no note of an ended agent is left */
    glob_t notes;
    assert_int_equal(glob(path, 0, NULL, &notes), GLOB_NOMATCH);
    globfree(&notes);
}

/* Its number was an agent's before the machine's numbers began again: it is not ours to end. */
static void test_orphan_is_not_taken_for_another(void **state)
{
    struct agent_fixture *f = *state;
    char name[128], path[256];
    pid_t stranger = fork();

    assert_true(stranger >= 0);
    if (stranger == 0) {
        setsid();
        pause();
        _exit(0);
    }
    act(f, "none");
    assert_int_equal(run(f, OPERATION_STOP, TALKER), AGENT_OK);
    agent_runner_destroy(f->runner);
    snprintf(name, sizeof(name), "operation-%d-1-1-11111111-2222-3333-4444-555555555555", stranger);
    scratch_path(f, name, path);
    close(open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600));
    f->runner = make_runner(f);
    assert_int_equal(run(f, OPERATION_PROBE, TALKER), AGENT_OK);
    assert_int_equal(access(path, F_OK), -1);
    assert_int_equal(waitpid(stranger, NULL, WNOHANG), 0);
    kill(stranger, SIGKILL);
    assert_int_equal(waitpid(stranger, NULL, 0), stranger);
}

/* A program that outlives its agent writes on, whether a service runs or not. */
static void test_output_outlives_the_agent(void **state)
{
    struct agent_fixture *f = *state;
    char path[256], text[64];

    make_gate(f, path);
    act(f, "writer");
    assert_int_equal(run(f, OPERATION_START, TALKER), AGENT_OK);
    restart_runner(f);
    open_gate(path);
    scratch_path(f, "writer.done", path);
    assert_true(read_file(path, text, sizeof(text)));
    assert_string_equal(text, "0");
}

/* Without descriptors nothing can be asked; that is over one day. */
static void test_no_descriptors_left(void **state)
{
    struct agent_fixture *f = *state;
    struct rlimit before, none;

    assert_int_equal(run(f, OPERATION_START, DUMMY), AGENT_OK);
    assert_int_equal(getrlimit(RLIMIT_NOFILE, &before), 0);
    none = before;
    none.rlim_cur = 3;
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &none), 0);
    assert_int_equal(begin(f, OPERATION_LOOKS_ALIVE, DUMMY, 20000), 0);
    for (int i = 0; i < 10; i++)
        sd_event_run(f->loop, 0);
    assert_int_equal(f->results, 1);
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &before), 0);
    await_result(f);
    assert_int_equal(f->exit_code, AGENT_OK);
}

int main(void)
{
#define CASE(f) cmocka_unit_test_setup_teardown(f, agent_fixture_setup, agent_fixture_teardown)
    const struct CMUnitTest tests[] = {
        CASE(test_dummy_starts_and_stops),
        CASE(test_environment),
        CASE(test_limits_and_levels),
        CASE(test_many_parameters_and_long_names),
        CASE(test_flood_is_bounded),
        CASE(test_bytes_that_are_no_text),
        CASE(test_silent_failure_is_explained),
        CASE(test_agent_outlives_the_runner),
        CASE(test_orphan_is_not_taken_for_another),
        CASE(test_output_outlives_the_agent),
        CASE(test_no_descriptors_left),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
