/* SPDX-License-Identifier: MIT */
#include <fcntl.h>
#include <glob.h>
#include <signal.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <time.h>

#include "agent/operation.h"
#include "agent/start_note.h"
#include "base/clock.h"
#include "base/fd_limit.h"
#include "base/macro.h"
#include "base/text.h"
#include "fixture.h"
#include "support/frozen_clock.h"
#include "support/log_record.h"
#include "support/no_memory.h"
#include "support/test.h"

/* Checks the runner's time limits, retries and log with real agents, under a frozen clock. */

#define RETRY_MS 500
#define GRACE_MS 2000
#define OUTPUT_MS 250
#define OWN "{\"agent\": \"ocf:own:a\"}"
#define SHOWS_PID "echo $$ >$HA_RSCTMP/pid; "
#define WAITS "exec sleep 600"

static bool skip_retry_delay(void)
{
    const bool retries = clock_has_timer(RETRY_MS);
    if (retries)
        clock_run_ms(RETRY_MS);
    return retries;
}

/* The agent "talker" has given its metadata, so its operations begin at once. */
static int set_up(void **state)
{
    agent_fixture_setup(state);
    struct agent_fixture *f = *state;
    assert_int_equal(run(f, OPERATION_STOP, TALKER), AGENT_OK);
    f->results = 0;
    f->pass_time = skip_retry_delay;
    log_take();
    return 0;
}

static int tear_down(void **state)
{
    agent_fixture_teardown(state);
    while (waitpid(-1, NULL, 0) > 0)
        ;
    assert_int_equal(clock_count_timers(), 0);
    return 0;
}

static void remove_scratch_file(struct agent_fixture *f, const char *name)
{
    char path[256];
    scratch_path(f, name, path);
    unlink(path);
}

static size_t count_scratch_files(struct agent_fixture *f, const char *pattern)
{
    char path[256];
    glob_t found = {0};
    scratch_path(f, pattern, path);
    const size_t count = glob(path, 0, NULL, &found) == 0 ? found.gl_pathc : 0;
    globfree(&found);
    return count;
}

/* Begins an operation with this script, and waits until it has written the file "pid". */
static pid_t begin_script(struct agent_fixture *f, enum operation_kind kind, uint32_t timeout_ms,
                          const char *script)
{
    _cleanup_free_ char *text = text_format("run:%s", script);
    remove_scratch_file(f, "pid");
    act(f, text);
    take_events(f); /* each launch needs a turn of its own */
    assert_int_equal(begin(f, kind, TALKER, timeout_ms), 0);
    return read_pid(f, "pid");
}

/* ---- time limits ---- */

static void test_late_agent_is_asked_to_end_and_then_killed(void **state)
{
    struct agent_fixture *f = *state;
    property_set_text(&f->properties, "password", "sesame");
    const pid_t pid = begin_script(
        f, OPERATION_STOP, 7100,
        "trap 'echo ignored; echo $$ >$HA_RSCTMP/asked' TERM; echo with sesame; " SHOWS_PID
        "while :; do sleep 1 & wait; done");
    clock_run_ms(7099);
    assert_string_equal(log_take(), "");
    clock_run_ms(1);
    assert_string_equal(
        log_take(),
        "warning: agent_late resource=\"Resource one\" operation=stop timeout_ms=7100\n");
    assert_int_equal(read_pid(f, "asked"), pid);
    assert_true(clock_has_timer(GRACE_MS));
    clock_run_ms(GRACE_MS);
    await_result(f);
    assert_int_equal(f->exit_code, AGENT_TIMED_OUT);
    assert_string_equal(f->detail, "stop did not finish within 7100 ms; last output: with ***");
    assert_int_equal(waitpid(-1, NULL, WNOHANG), -1); /* the agent is reaped */
    assert_int_equal(count_scratch_files(f, "operation-*"), 0);
}

/* The agent ends when it is asked to, and its child does not. */
static void test_time_limit_is_for_all_that_it_started(void **state)
{
    struct agent_fixture *f = *state;
    act(f, "leaver");
    take_events(f);
    assert_int_equal(begin(f, OPERATION_START, TALKER, 700), 0);
    const pid_t child = read_pid(f, "hang.pid");
    clock_run_ms(700);
    await_result(f);
    assert_int_equal(f->exit_code, AGENT_TIMED_OUT);
    assert_true(is_gone(child));
}

static void test_limit_of_a_check_is_that_of_the_metadata(void **state)
{
    struct agent_fixture *f = *state;
    begin_script(f, OPERATION_LOOKS_ALIVE, 0, SHOWS_PID WAITS);
    clock_run_ms(1000);
    f->pass_time = NULL;
    await_result(f);
    assert_string_equal(f->detail, "monitor did not finish within 1000 ms");
}

/* An agent is asked for its metadata once. An answer counts only if the agent succeeds in time. */
static void test_agents_without_metadata(void **state)
{
    static const char *const ends[] = {"exit 5", WAITS};
    struct agent_fixture *f = *state;
    for (size_t i = 0; i < ARRAY_SIZE(ends); i++) {
        _cleanup_free_ char *text = text_format(
            "#!/bin/sh\n[ $1 = meta-data ] || { echo $OCF_RESKEY_CRM_meta_timeout; exit 1; }\n"
            "echo '<action name=\"monitor\" timeout=\"9s\"/>'; " SHOWS_PID "%s",
            ends[i]);
        install_own_agent(f, "own/a", text);
        restart_runner(f);
        assert_int_equal(begin(f, OPERATION_PROBE, OWN, 0), 0);
        read_pid(f, "pid");
        remove_scratch_file(f, "pid");
        assert_true(clock_has_timer(5000));
        clock_run_ms(i * 5000);
        await_result(f);
        assert_string_equal(f->detail, "20000");
        assert_int_equal(run(f, OPERATION_STOP, OWN), AGENT_GENERIC);
        assert_int_equal(count_scratch_files(f, "pid"), 0);
        assert_null(strstr(log_take(), "<action"));
    }
}

static void test_more_than_may_run_at_once(void **state)
{
    struct agent_fixture *f = *state;
    const uint64_t first = f->last_id + 1;
    f->pass_time = NULL;
    act(f, "run:" WAITS);
    for (unsigned i = 0; i < AGENT_MAX_AT_ONCE; i++)
        assert_int_equal(begin(f, OPERATION_PROBE, TALKER, i ? 60000 : 2000), 0);
    while (count_scratch_files(f, "operation-*") < AGENT_MAX_AT_ONCE)
        assert_true(sd_event_run(f->loop, 30000000) > 0);
    act(f, "none");
    for (unsigned i = 0; i < 2; i++) /* their time begins with their turn */
        assert_int_equal(begin(f, OPERATION_STOP, TALKER, 1000), 0);
    assert_int_equal(count_scratch_files(f, "operation-*"), AGENT_MAX_AT_ONCE);
    clock_run_ms(2000);
    await_result(f);
    assert_int_equal(f->result_id, first);
    await_result(f);
    assert_int_equal(f->result_id, f->last_id - 1);
    await_result(f);
    assert_int_equal(f->result_id, f->last_id);
    assert_int_equal(f->exit_code, AGENT_OK);
}

/* An agent that waits for its program looks for this file. */
static void test_overtaken_operation_is_marked_until_it_ends(void **state)
{
    struct agent_fixture *f = *state;
    const pid_t pid = begin_script(f, OPERATION_START, 60000, SHOWS_PID WAITS);
    agent_overtake(f->runner, f->last_id + 1);
    assert_int_equal(count_scratch_files(f, "overtaken-*"), 0);
    agent_overtake(f->runner, f->last_id);
    assert_int_equal(count_scratch_files(f, "overtaken-" RESOURCE_ID), 1);
    kill(pid, SIGKILL);
    await_result(f);
    assert_int_equal(count_scratch_files(f, "overtaken-*"), 0);
}

/* ---- attempts without an answer ---- */

static void test_no_answer_is_asked_again(void **state)
{
    static const char *const codes[] = {"2", "6", "126", "127"}, *const answers[] = {"1", "7", "8",
                                                                                     "190"};
    struct agent_fixture *f = *state;
    act(f, "third");
    assert_int_equal(run(f, OPERATION_LOOKS_ALIVE, TALKER), AGENT_OK);
    act(f, "once");
    for (size_t i = 0; i < ARRAY_SIZE(codes); i++) {
        property_set_text(&f->properties, "code", codes[i]);
        assert_int_equal(run(f, OPERATION_IS_ALIVE, TALKER), AGENT_OK);
        property_set_text(&f->properties, "code", answers[i]);
        assert_int_equal(run(f, OPERATION_IS_ALIVE, TALKER), atoi(answers[i]));
    }
    act(f, "run:exit 5");
    assert_int_equal(begin(f, OPERATION_STOP, TALKER, 700), 0);
    await_result(f);
    assert_int_equal(f->exit_code, AGENT_NOT_RUN);
    assert_string_equal(f->detail,
                        "stop gave exit code 5: a program or file that it needs is missing");
    act(f, "signal");
    assert_int_equal(begin(f, OPERATION_IS_ALIVE, TALKER, 700), 0);
    await_result(f);
    assert_int_equal(f->exit_code, AGENT_NOT_RUN);
}

/* The obstacle of an earlier attempt is no longer the reason. */
static void test_time_limit_after_no_answer(void **state)
{
    struct agent_fixture *f = *state;
    act(f, "hang-again");
    assert_int_equal(begin(f, OPERATION_IS_ALIVE, TALKER, 700), 0);
    clock_await_timer(f->loop, RETRY_MS);
    clock_run_ms(700);
    await_result(f);
    assert_int_equal(f->exit_code, AGENT_TIMED_OUT);
}

/* Returns after how many milliseconds the runner gives up. */
static uint64_t run_in_vain(struct agent_fixture *f, enum operation_kind kind, const char *type)
{
    const uint64_t begun_us = frozen_clock_us();
    assert_int_equal(begin(f, kind, type, 9900), 0);
    await_result(f);
    assert_int_equal(f->exit_code, AGENT_NOT_RUN);
    return (frozen_clock_us() - begun_us) / 1000;
}

/* A start is given up early, for another one to come. At shutdown only a stop is worth waiting for. */
static void test_absent_agent(void **state)
{
    struct agent_fixture *f = *state;
    assert_int_equal(run_in_vain(f, OPERATION_STOP, OWN),
                     RETRY_MS + 10000); /* after the metadata */
    assert_string_equal(f->detail, "the agent ocf:own:a is not installed");
    assert_int_equal(run_in_vain(f, OPERATION_START, OWN), AGENT_START_PATIENCE_MS);
    assert_int_equal(run_in_vain(f, OPERATION_PROBE, OWN), 10000);
    run_in_vain(f, OPERATION_START, "{\"agent\": \"ocf:..:talker\"}");
    agent_runner_shut_down(f->runner);
    assert_int_equal(run_in_vain(f, OPERATION_PROBE, OWN), RETRY_MS);
    assert_int_equal(run_in_vain(f, OPERATION_STOP, OWN), 10000);
    assert_int_equal(begin(f, OPERATION_START, "{\"agent\": \"lsb:cron\"}", 1000), -EINVAL);
    assert_int_equal(begin(f, OPERATION_START, "{\"name\": \"x\"}", 1000), -EINVAL);
    assert_int_equal(begin(f, OPERATION_START, "not json", 1000), -EINVAL);
}

/* Its package may just be installed, or its disk mounted. */
static void test_agent_that_comes_late(void **state)
{
    struct agent_fixture *f = *state;
    assert_int_equal(begin(f, OPERATION_START, OWN, 20000), 0);
    take_events(f);
    clock_run_ms(1400);
    fail_allocation(1); /* an attempt that cannot begin is repeated too */
    clock_run_ms(500);
    assert_true(allocation_has_failed() && clock_has_timer(100));
    install_own_agent(f, "own/a", "#!/bin/sh\n");
    clock_run_ms(100);
    await_result(f);
    assert_int_equal(f->exit_code, AGENT_OK);
}

static void test_agent_that_cannot_be_run(void **state)
{
    struct agent_fixture *f = *state;
    _cleanup_free_ char *path = text_format("%s/ocf/own/a", f->folder);
    install_own_agent(f, "own/a", "#!/no/such/shell\n");
    run_in_vain(f, OPERATION_START, OWN);
    assert_non_null(strstr(f->detail, "own/a: the interpreter in its #! line is missing"));
    install_own_agent(f, "own/a", "exit 0\n");
    run_in_vain(f, OPERATION_START, OWN);
    assert_non_null(strstr(f->detail, "own/a: it has no #! line"));
    assert_return_code(chmod(path, 0644), errno);
    run_in_vain(f, OPERATION_START, OWN);
    assert_non_null(strstr(f->detail, "is not executable"));
}

/* An operation is refused at once, or is carried out with all of its parameters. */
static void test_operation_without_memory(void **state)
{
    struct agent_fixture *f = *state;
    install_own_agent(f, "own/a", "#!/bin/sh\nexit ${OCF_RESKEY_code:-0}\n");
    property_set_text(&f->properties, "code", "7");
    for (unsigned n = 1, has_failed = true; has_failed; n++) {
        const unsigned before = f->results;
        fail_allocation(n);
        const int r = begin(f, OPERATION_PROBE, OWN, 20000);
        has_failed = allocation_has_failed();
        assert_true(f->results == before && (r == 0 || r == -ENOMEM));
        if (r < 0)
            continue;
        await_result(f);
        assert_true(f->result_id == f->last_id && f->exit_code == AGENT_NOT_RUNNING);
    }
}

static void test_runner_without_memory(void **state)
{
    struct agent_fixture *f = *state;
    begin_script(f, OPERATION_STOP, 9000, SHOWS_PID WAITS);
    agent_runner_destroy(TAKE_PTR(f->runner));
    for (unsigned n = 1, has_failed = true; has_failed; n++) {
        struct agent_runner *runner = NULL;
        fail_allocation(n);
        const int r = agent_runner_create(
            f->loop, &(struct agent_options){.state_dir = f->state_dir}, NULL, NULL, &runner);
        has_failed = allocation_has_failed();
        assert_true(r == 0 ? clock_has_timer(9000) : r == -ENOMEM && !runner);
        if (r == 0) {
            const struct agent_options *o = runner_options(runner);
            assert_true(o->ocf_path && o->node_name && o->cluster_name);
        }
        agent_runner_destroy(runner);
    }
}

/* ---- what agents say ---- */

static void test_log_and_remarks(void **state)
{
    static const struct {
        enum operation_kind kind;
        int exit_code;
        bool logs_lines, logs_failure;
        const char *detail;
    } cases[] = {{OPERATION_START, 0, true, false, ""},
                 {OPERATION_START, 8, true, true, "why"},
                 {OPERATION_STOP, 0, true, false, "why"},
                 {OPERATION_STOP, 7, true, true, "why"},
                 {OPERATION_PROBE, 0, false, false, ""},
                 {OPERATION_PROBE, 7, false, false, "why"},
                 {OPERATION_PROBE, 1, true, true, "why"},
                 {OPERATION_IS_ALIVE, 190, false, false, "why"},
                 {OPERATION_LOOKS_ALIVE, 7, false, true, "why"}};
    struct agent_fixture *f = *state;
    act(f, "run:echo ocf-exit-reason:why");
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        const char *name = cases[i].kind == OPERATION_START  ? "start"
                           : cases[i].kind == OPERATION_STOP ? "stop"
                                                             : "monitor";
        char expected[400] = "";
        int size = 0;
        if (cases[i].logs_lines)
            size = sprintf(expected,
                           "info: agent resource=\"Resource one\" operation=%s "
                           "line=\"ocf-exit-reason:why\"\n",
                           name);
        if (cases[i].logs_failure)
            sprintf(expected + size,
                    "warning: agent_failed resource=\"Resource one\" operation=%s exit=%d "
                    "detail=\"why\"\n",
                    name, cases[i].exit_code);
        property_set_dword(&f->properties, "code", (uint32_t)cases[i].exit_code);
        assert_int_equal(run(f, cases[i].kind, TALKER), cases[i].exit_code);
        assert_string_equal(f->detail, cases[i].detail);
        assert_string_equal(log_take(), expected);
    }
    /* Only ClusPort's own agents mean a reason for a success. */
    install_own_agent(f, "clusport/a", "#!/bin/sh\necho ${OCF_RESKEY_prefix}why\n");
    assert_int_equal(run(f, OPERATION_PROBE, "{\"agent\": \"ocf:clusport:a\"}"), AGENT_OK);
    assert_string_equal(f->detail, "");
    property_set_text(&f->properties, "prefix", "ocf-exit-reason:");
    assert_int_equal(run(f, OPERATION_PROBE, "{\"agent\": \"ocf:clusport:a\"}"), AGENT_OK);
    assert_string_equal(f->detail, "why");
}

static void test_reason_is_improved_and_has_no_secret(void **state)
{
    struct agent_fixture *f = *state;
    property_set_text(&f->properties, "password", "sesame");
    act(f, "run:echo 'x ERROR: sesame is wrong'; echo 'ocf-exit-reason:[login] failed'; exit 1");
    EXPECT_RUN(f, OPERATION_START, TALKER, AGENT_GENERIC, "*** is wrong");
    assert_null(strstr(log_take(), "sesame"));
}

static void append_output(struct agent_fixture *f, const char *operation, const char *text)
{
    _cleanup_free_ char *name = text_format("agent-output/" RESOURCE_ID "-%s", operation);
    char path[256];
    scratch_path(f, name, path);
    _cleanup_close_ int fd = open(path, O_WRONLY | O_APPEND | O_CLOEXEC);
    assert_int_equal(write(fd, text, strlen(text)), strlen(text));
}

static void test_progress_of_starts_and_stops(void **state)
{
    static const enum operation_kind kinds[] = {OPERATION_START, OPERATION_STOP, OPERATION_PROBE};
    static const char *const names[] = {"start", "stop", "monitor"};
    struct agent_fixture *f = *state;
    for (size_t i = 0; i < ARRAY_SIZE(kinds); i++) {
        begin_script(f, kinds[i], 60000, "echo; " SHOWS_PID WAITS);
        f->said_count = 0;
        clock_run_ms(OUTPUT_MS);
        append_output(f, names[i], "one\ntwo\n");
        clock_run_ms(OUTPUT_MS - 1);
        assert_int_equal(f->said_count, 0);
        clock_run_ms(1 + 2 * OUTPUT_MS);
        assert_int_equal(f->said_count, kinds[i] != OPERATION_PROBE);
        assert_string_equal(f->said, "two");
    }
}

static off_t size_of_output(const char *path)
{
    struct stat st;
    assert_return_code(stat(path, &st), errno);
    return st.st_size;
}

/* The output of a start is cut while the agent runs, and later at each check: its programs still write there. */
static void test_output_does_not_fill_the_disk(void **state)
{
    struct agent_fixture *f = *state;
    char path[256];
    scratch_path(f, "agent-output/" RESOURCE_ID "-start", path);
    const pid_t pid = begin_script(f, OPERATION_START, 60000, SHOWS_PID WAITS);
    assert_return_code(truncate(path, 2 << 20), errno);
    clock_run_ms(OUTPUT_MS);
    assert_int_equal(size_of_output(path), 0);
    kill(pid, SIGKILL);
    await_result(f);
    assert_return_code(truncate(path, 2 << 20), errno);
    act(f, "none");
    assert_int_equal(run(f, OPERATION_LOOKS_ALIVE, TALKER), AGENT_OK);
    assert_int_equal(size_of_output(path), 0);
}

/* ---- the watch ---- */

/* The watch and the note of the start last until an agent answers that the resource does not run well. */
static void test_what_ends_a_watch(void **state)
{
    static const struct {
        enum operation_kind kind;
        const char *act;
        bool stays;
    } cases[] = {{OPERATION_IS_ALIVE, "run:exit 190", true},
                 {OPERATION_IS_ALIVE, "run:exit 5", true}, /* no answer */
                 {OPERATION_IS_ALIVE, "run:exit 1", false},
                 {OPERATION_STOP, "none", false}};
    struct agent_fixture *f = *state;
    _cleanup_free_ char *self = text_format("process %d", getpid()),
                        *start = text_format("run:echo %d >$HA_RSCTMP/talker-" RESOURCE_ID ".pid",
                                             getpid());
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        act(f, start);
        assert_int_equal(run(f, OPERATION_START, TALKER), AGENT_OK);
        await_watched(f, self);
        act(f, cases[i].act);
        assert_int_equal(begin(f, cases[i].kind, TALKER, 700), 0);
        await_result(f);
        _cleanup_free_ char *watched = agent_describe_watch(f->runner, RESOURCE_ID);
        assert_int_equal(watched != NULL, cases[i].stays);
        assert_int_equal(count_scratch_files(f, "started-*"), cases[i].stays);
    }
    assert_int_equal(run(f, OPERATION_PROBE, TALKER), AGENT_OK);
    assert_int_equal(count_scratch_files(f, "started-*"), 0); /* a probe is no start */
}

/* The search takes only a process that began while the agent started the resource. */
static void test_duration_of_a_start_is_noted(void **state)
{
    struct agent_fixture *f = *state;
    int64_t began, ended;
    const time_t before = time(NULL);
    const pid_t pid =
        begin_script(f, OPERATION_START, 60000,
                     "trap 'exit 0' USR1; " SHOWS_PID "while :; do sleep 1 & wait; done");
    clock_run_ms(7100);
    kill(-pid, SIGUSR1);
    clock_freeze_system(clock_now_ns(CLOCK_REALTIME), clock_now_ns(CLOCK_BOOTTIME));
    await_result(f);
    clock_thaw_system();
    start_note_read(runner_scratch(f->runner), RESOURCE_ID, &began, &ended);
    assert_int_equal(ended - began, 7);
    assert_in_range(ended, before - 1, time(NULL) + 1);
}

/* Programs that use select() need the usual limit. */
static void test_agent_has_the_usual_limit_of_files(void **state)
{
    struct agent_fixture *f = *state;
    struct rlimit limit;
    assert_return_code(getrlimit(RLIMIT_NOFILE, &limit), errno);
    limit.rlim_cur = MIN(limit.rlim_max - 1, 900u);
    assert_return_code(setrlimit(RLIMIT_NOFILE, &limit), errno);
    fd_limit_raise();
    const rlim_t usual = limit.rlim_cur;
    const pid_t pid = begin_script(f, OPERATION_START, 60000, SHOWS_PID WAITS);
    assert_return_code(prlimit(pid, RLIMIT_NOFILE, NULL, &limit), errno);
    assert_int_equal(limit.rlim_cur, usual);
}

/* ---- agents of an earlier service ---- */

static void test_orphans_hold_only_their_resources(void **state)
{
    struct agent_fixture *f = *state;
    const pid_t stubborn = begin_script(f, OPERATION_START, 3100,
                                        "trap 'echo $$ >$HA_RSCTMP/asked' TERM; " SHOWS_PID
                                        "while :; do sleep 1 & wait; done");
    f->resource_id = "second";
    const pid_t second = begin_script(f, OPERATION_START, 90000, SHOWS_PID WAITS);
    f->resource_id = "third";
    const pid_t ended = begin_script(f, OPERATION_START, 90000, SHOWS_PID WAITS);
    agent_runner_destroy(f->runner);
    assert_true(kill(ended, SIGKILL) == 0 && waitpid(ended, NULL, 0) == ended);
    f->runner = make_runner(f);
    assert_non_null(
        strstr(log_take(), " resource=second consequence=\"its resource waits for it\""));
    assert_int_equal(count_scratch_files(f, "operation-*"), 2);
    assert_int_equal(count_scratch_files(f, "pid"), 1); /* other files stay */
    f->pass_time = NULL;
    act(f, "none");
    f->resource_id = RESOURCE_ID;
    assert_int_equal(begin(f, OPERATION_STOP, TALKER, 20000), 0);
    f->resource_id = "second";
    assert_int_equal(begin(f, OPERATION_STOP, TALKER, 20000), 0);
    f->resource_id = "third";
    assert_int_equal(run(f, OPERATION_STOP, TALKER), AGENT_OK);
    kill(second, SIGKILL);
    await_result(f);
    assert_int_equal(f->result_id, f->last_id - 1);
    assert_non_null(strstr(log_take(), "info: agent_orphan_ended pid="));

    clock_run_ms(3099);
    assert_string_equal(log_take(), "");
    clock_run_ms(GRACE_MS);
    assert_string_equal(strstr(log_take(), " signal="), " signal=SIGTERM\n");
    assert_int_equal(read_pid(f, "asked"), stubborn);
    take_events(f);
    assert_int_equal(f->results, 2);
    clock_run_ms(1);
    assert_string_equal(strstr(log_take(), " signal="), " signal=SIGKILL\n");
    assert_false(clock_has_timer(GRACE_MS));
    await_result(f);
    assert_true(f->result_id == f->last_id - 2 && f->exit_code == AGENT_OK);
    assert_int_equal(waitpid(-1, NULL, WNOHANG), -1);
}

int main(void)
{
#define CASE(f) cmocka_unit_test_setup_teardown(f, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        CASE(test_late_agent_is_asked_to_end_and_then_killed),
        CASE(test_time_limit_is_for_all_that_it_started),
        CASE(test_limit_of_a_check_is_that_of_the_metadata),
        CASE(test_agents_without_metadata),
        CASE(test_more_than_may_run_at_once),
        CASE(test_overtaken_operation_is_marked_until_it_ends),
        CASE(test_no_answer_is_asked_again),
        CASE(test_time_limit_after_no_answer),
        CASE(test_absent_agent),
        CASE(test_agent_that_comes_late),
        CASE(test_agent_that_cannot_be_run),
        CASE(test_operation_without_memory),
        CASE(test_runner_without_memory),
        CASE(test_log_and_remarks),
        CASE(test_reason_is_improved_and_has_no_secret),
        CASE(test_progress_of_starts_and_stops),
        CASE(test_output_does_not_fill_the_disk),
        CASE(test_what_ends_a_watch),
        CASE(test_duration_of_a_start_is_noted),
        CASE(test_agent_has_the_usual_limit_of_files),
        CASE(test_orphans_hold_only_their_resources),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
