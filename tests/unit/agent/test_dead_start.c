/* SPDX-License-Identifier: MIT */
#include <fcntl.h>
#include <signal.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include "agent/dead_start.h"
#include "base/child.h"
#include "base/proc.h"
#include "base/text.h"
#include "fixture.h"
#include "support/frozen_clock.h"
#include "support/log_record.h"
#include "support/test.h"
#include "support/threads.h"

/* Checks when a start counts as being in vain, under a frozen clock. */

#define LOOK_MS 500

static struct {
    struct agent_fixture *f;
    struct dead_start *v;
    const char *monitor_script; /* NULL if the monitor cannot be started */
    pid_t monitor, children[4];
    size_t child_count;
    unsigned monitors, found;
} the;

static pid_t spawn_script(const char *script, char *const *environment)
{
    pid_t pid;
    assert_int_equal(
        child_spawn(&(struct child_program){.path = "/bin/sh",
                                            .argv = (char *[]){"sh", "-c", (char *)script, NULL},
                                            .envp = environment,
                                            .standard = {-1, -1, -1},
                                            .is_detached = true},
                    &pid),
        0);
    return pid;
}

static void await_program(pid_t pid, const char *name)
{
    struct proc_stat st = {0};
    REPEAT_WHILE (strcmp(st.name, name) != 0)
        assert_true(proc_read_stat(pid, &st));
}

/* Starts a shell whose child runs `sleep` or `tail`. The test's folder is the id of the resource. */
static pid_t start_process(const char *program, const char *instance, const char *scratch)
{
    _cleanup_free_ char *script =
        text_format("%s & echo $! >$(echo %s.agents/*)/child%zu; wait",
                    strcmp(program, "sleep") == 0 ? "sleep 600" : "tail -f /dev/null",
                    the.f->state_dir, the.child_count);
    _cleanup_free_ char *a = text_format("OCF_RESOURCE_INSTANCE=%s", instance),
                        *b = text_format("HA_RSCTMP=%s", scratch),
                        *name = text_format("child%zu", the.child_count);
    const pid_t pid = spawn_script(script, (char *[]){a, b, NULL});
    the.children[the.child_count++] = pid;
    await_program(read_pid(the.f, name), program);
    return pid;
}

static int on_spawn_monitor(void *, pid_t *ret)
{
    the.monitors++;
    if (!the.monitor_script)
        return -EAGAIN;
    *ret = the.monitor = spawn_script(the.monitor_script, (char *[]){NULL});
    return 0;
}

static void on_found(void *context)
{
    assert_ptr_equal(context, &the);
    the.found++;
}

static void watch_agent(const char *program, const char *monitor_script)
{
    the.monitor_script = monitor_script;
    assert_int_equal(
        dead_start_watch(
            &(struct dead_start_options){.loop = the.f->loop,
                                         .agent = start_process(program, the.f->folder, "here"),
                                         .resource_id = the.f->folder,
                                         .scratch = "here",
                                         .spawn_monitor = on_spawn_monitor,
                                         .found = on_found,
                                         .context = &the},
            &the.v),
        0);
}

static nlink_t count_threads(void)
{
    struct stat st;
    assert_int_equal(stat("/proc/self/task", &st), 0);
    return st.st_nlink;
}

/* The monitor is asked after exactly so many looks, and answers. */
static void await_monitor(uint64_t looks)
{
    const unsigned before = the.monitors;
    const nlink_t threads = count_threads();
    clock_run_ms(looks * LOOK_MS - 1);
    assert_int_equal(the.monitors, before);
    clock_run_ms(1);
    assert_int_equal(the.monitors, before + 1);
    while (kill(the.monitor, 0) == 0) /* until it is reaped */
        assert_true(sd_event_run(the.f->loop, 30000000) > 0);
    WAIT_WHILE(count_threads() > threads); /* until the search for its processes has ended */
    take_events(the.f);
}

static void test_only_the_answer_not_running_counts(void **)
{
    watch_agent("sleep", "exit 0");
    start_process("sleep", the.f->folder, "elsewhere");
    start_process("sleep", "another", "here");
    await_monitor(3);
    the.monitor_script = "ulimit -c 0; kill -7 $$";
    await_monitor(10);
    assert_int_equal(the.found, 0);
    the.monitor_script = "exit 7";
    await_monitor(10);
    assert_int_equal(the.found, 1);
    clock_run_ms(20 * LOOK_MS);
    assert_int_equal(the.monitors, 3);
}

static void test_process_of_the_start_is_left(void **)
{
    watch_agent("sleep", "exit 7");
    start_process("sleep", the.f->folder, "here");
    await_monitor(3);
    assert_int_equal(the.found, 0);
}

static void test_agent_that_works(void **)
{
    watch_agent("tail", "exit 7");
    clock_run_ms(20 * LOOK_MS);
    assert_int_equal(the.monitors, 0);
}

/* The agent stops sleeping while its monitor runs. */
static void test_agent_that_wakes_up(void **)
{
    watch_agent("sleep", "exit 7");
    clock_run_ms(3 * LOOK_MS);
    kill(-the.children[0], SIGKILL);
    assert_true(is_gone(the.children[0]));
    while (kill(the.monitor, 0) == 0)
        assert_true(sd_event_run(the.f->loop, 30000000) > 0);
    assert_int_equal(the.found, 0);
}

static void test_one_monitor_at_a_time_and_none_is_left(void **)
{
    watch_agent("sleep", NULL);
    clock_run_ms(3 * LOOK_MS);
    the.monitor_script = "sleep 600";
    clock_run_ms(20 * LOOK_MS);
    assert_int_equal(the.monitors, 2);
    dead_start_free(TAKE_PTR(the.v));
    assert_true(kill(the.monitor, 0) < 0 && errno == ESRCH);
}

/* The runner ends such a start, whose agent would wait for its server until the time limit. */
static void test_runner_ends_the_start(void **state)
{
    static const char type[] = "{\"agent\": \"ocf:heartbeat:redis\"}";
    struct agent_fixture *f = *state;
    install_own_agent(
        f, "heartbeat/redis",
        "#!/bin/sh\n[ $1 = start ] || [ $1 = stop ] || exit ${OCF_RESOURCE_INSTANCE:+7}\n"
        "echo the server refuses; echo $$ >$HA_RSCTMP/$1; exec sleep 600\n");
    assert_int_equal(begin(f, OPERATION_START, type, 60000), 0);
    clock_await_timer(f->loop, 60000);
    await_program(read_pid(f, "start"), "sleep");
    log_take();
    clock_run_ms(3 * LOOK_MS);
    await_result(f);
    assert_int_equal(f->exit_code, AGENT_GENERIC);
    assert_string_equal(f->detail, "its program exited immediately: the server refuses");
    assert_non_null(strstr(
        log_take(), "info: agent_start_in_vain resource=\"Resource one\" agent=heartbeat:redis\n"));
    assert_int_equal(begin(f, OPERATION_STOP, type, 60000), 0);
    assert_false(clock_has_timer(LOOK_MS));
    assert_int_equal(run(f, OPERATION_PROBE, TALKER), AGENT_OK);
    assert_int_equal(begin(f, OPERATION_START, TALKER, 60000), 0);
    assert_false(clock_has_timer(LOOK_MS)); /* nothing is known of that agent's monitor */
}

static int set_up(void **state)
{
    agent_fixture_setup(state);
    memset(&the, 0, sizeof(the));
    the.f = *state;
    return 0;
}

static int tear_down(void **state)
{
    dead_start_free(the.v);
    while (the.child_count > 0) {
        kill(-the.children[--the.child_count], SIGKILL);
        child_reap(the.children[the.child_count], NULL);
    }
    agent_fixture_teardown(state);
    assert_int_equal(clock_count_timers(), 0);
    return 0;
}

int main(void)
{
#define CASE(f) cmocka_unit_test_setup_teardown(f, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        CASE(test_only_the_answer_not_running_counts),
        CASE(test_process_of_the_start_is_left),
        CASE(test_agent_that_works),
        CASE(test_agent_that_wakes_up),
        CASE(test_one_monitor_at_a_time_and_none_is_left),
        CASE(test_runner_ends_the_start),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
