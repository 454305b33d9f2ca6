/* SPDX-License-Identifier: MIT */
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/pidfd.h>
#include <sys/wait.h>
#include <systemd/sd-id128.h>

#include "base/clock.h"
#include "base/macro.h"
#include "base/process_end.h"
#include "base/worker.h"
#include "engine/node_recorder.h"
#include "engine/pacemaker/own_record.h"
#include "support/frozen_clock.h"
#include "support/test.h"
#include "support/wrap.h"

#define START_MS INT64_C(946684800000)

/* The test is the recorder's thread, and files in its directory stand in for the kernel's. */
static struct {
    sd_event *loop;
    char folder[32];
    uint8_t boot;
    struct node_recorder *recorder;
    struct worker_job *job;
    bool does_disk_hang;
    unsigned syncs, ticks;
    int64_t paused_ms;
} the;

WRAP(int, sd_id128_get_boot, sd_id128_t *ret)
{
    *ret = (sd_id128_t){.bytes = {the.boot}};
    return 0;
}

WRAP(void, worker_submit, struct worker *, struct worker_job *job)
{
    assert_null(the.job);
    the.job = job;
}

WRAP(int, fdatasync, int)
{
    the.syncs++;
    return 0;
}

WRAP(int, fsync, int)
{
    return 0;
}

int __wrap_open(const char *path, int flags, ...), __wrap_open64(const char *path, int flags, ...);

int __wrap_open(const char *path, int flags, ...)
{
    const bool is_replaced = strstr(path, "/proc/pressure/") || strstr(path, "/proc/vmstat");
    return openat(AT_FDCWD, is_replaced ? strrchr(path, '/') + 1 : path, flags, 0600);
}

int __wrap_open64(const char *path, int flags, ...)
{
    return __wrap_open(path, flags);
}

static void put_file(const char *name, const char *text)
{
    FILE *f = fopen(name, "we");
    assert_true(f && fputs(text, f) >= 0 && fclose(f) == 0);
}

static void finish_record_jobs(void)
{
    for (struct worker_job *job; !the.does_disk_hang && (job = TAKE_PTR(the.job));) {
        job->run(job);
        job->done(job);
    }
}

static void run_for_seconds(unsigned seconds)
{
    for (finish_record_jobs(); seconds > 0; seconds--) {
        clock_run_ms(1000);
        finish_record_jobs();
    }
}

static void on_test_pause(void *, int64_t ms)
{
    the.paused_ms = ms;
}

static void on_test_tick(void *, bool)
{
    the.ticks++;
}

static void start_recorder(void)
{
    const struct node_recorder_options o = {
        .loop = the.loop, .state_dir = ".", .paused = on_test_pause, .ticked = on_test_tick};
    assert_int_equal(node_recorder_create(&o, &the.recorder), 0);
    assert_null(node_recorder_read(the.recorder));
    finish_record_jobs();
}

/* Without a clean stop the file stays as it was. The end waits by the real clock. */
static void end_recorder(bool is_clean)
{
    const int64_t now_ns = clock_now_ns(CLOCK_REALTIME), up_ns = clock_now_ns(CLOCK_BOOTTIME);
    assert_true(is_clean || rename("node-record", "kept") == 0);
    clock_thaw_system();
    node_recorder_destroy(TAKE_PTR(the.recorder));
    clock_freeze_system(now_ns, up_ns);
    assert_true(is_clean || rename("kept", "node-record") == 0);
}

static void expect_facts(const char *expected)
{
    const struct node_record *r = node_recorder_read(the.recorder);
    _cleanup_(buffer_fini) struct buffer json = {0};
    struct node_record shifted = *r;
    node_record_shift(&shifted, -START_MS);
    assert_int_equal(node_record_encode(&shifted, &json), 0);
    for (char *at = (char *)json.data; (at = strchr(at, '"'));)
        *at = '\'';
    json.data[json.size - 3] = '\0';
    assert_string_equal(strchr((char *)json.data, '[') + 1, expected);
}

static int begin_recorder_test(void **)
{
    memset(&the, 0, sizeof(the));
    snprintf(the.folder, sizeof(the.folder), "/tmp/clusport-record-XXXXXX");
    assert_true(mkdtemp(the.folder) && chdir(the.folder) == 0 && sd_event_new(&the.loop) >= 0);
    clock_freeze_system(START_MS * NS_PER_MS, 100 * NS_PER_S);
    put_file("io", "");
    start_recorder();
    return 0;
}

static int end_recorder_test(void **)
{
    end_recorder(true);
    sd_event_unref(the.loop);
    for (const char *const *f = (const char *[]){"node-record", "io", "vmstat", NULL}; *f; f++)
        unlink(*f);
    return rmdir(the.folder);
}

static void it_writes_seldom_unless_something_happens(void **)
{
    run_for_seconds(100);
    assert_int_equal(the.syncs, 1 + 10);
    node_recorder_set(the.recorder, FACT_CUT_OFF, NULL, true, 0);
    run_for_seconds(0);
    assert_int_equal(the.syncs, 12);
    run_for_seconds(60);
    assert_int_equal(the.syncs, 12 + 60);
    run_for_seconds(100);
    assert_int_equal(the.syncs, 72 + 10);
}

/* Replaces the recorder by that of a single machine, and returns its quiet time since START_MS. */
static int64_t restart_single_machine(struct model *m, uint64_t revision)
{
    const struct node_recorder_options o = {.loop = the.loop, .state_dir = ".", .model = m};
    end_recorder(true);
    assert_int_equal(model_follow(m, NULL, 0, revision, 0), 0);
    assert_int_equal(node_recorder_create(&o, &the.recorder), 0);
    const int64_t until_ns = node_recorder_quiet_until_ns(the.recorder);
    return until_ns > 0 ? until_ns / NS_PER_MS - START_MS : 0;
}

static void a_single_machine_notes_its_quiet_time_once_a_minute(void **)
{
    struct model *m = model_create();
    assert_int_equal(restart_single_machine(m, 7), 0);
    the.syncs = 0;
    node_recorder_set(the.recorder, FACT_PRESSURE, "I/O", true, 0);
    run_for_seconds(150);
    assert_int_equal(the.syncs, 2);
    /* Engines that end soon, as on a journal that keeps failing, add no time. */
    for (int k = 0; k < 3; k++) {
        assert_int_equal(restart_single_machine(m, 7), 120000);
        run_for_seconds(59);
    }
    assert_int_equal(restart_single_machine(m, 8), 0);
    run_for_seconds(60);
    assert_int_equal(restart_single_machine(m, 7), 0); /* the journal has lost a change */
    assert_int_not_equal(restart_single_machine(m, 8), 0);
    clock_freeze_system(START_MS * NS_PER_MS, 100 * NS_PER_S);
    assert_int_equal(restart_single_machine(m, 8), 0); /* the record is from the future */
    end_recorder(true);
    model_destroy(m);
}

/* Returns the number of syncs that the report causes at once. */
static unsigned count_syncs_of_report(struct own_record *o, bool is_whole, const char *detail,
                                      const char *load)
{
    const unsigned before = the.syncs;
    json_auto_t *report =
        json_pack("{ss sb s[{ss ss ss s{ss}}]}", "report", "state", "whole", is_whole, "nodes",
                  "id", "2", "state", "Up", "detail", detail, "settings", "load", load);
    own_record_read_report(o, report);
    finish_record_jobs();
    return the.syncs - before;
}

static void a_node_attribute_alone_is_no_reason_to_write(void **)
{
    const struct engine_options options = {.loop = the.loop, .state_dir = "."};
    struct own_record *o;
    assert_int_equal(own_record_create(&options, on_test_pause, NULL, &o), 0);
    run_for_seconds(1);
    assert_int_equal(count_syncs_of_report(o, true, "", "1"), 0);
    assert_int_equal(count_syncs_of_report(o, false, "", "2"), 0);
    assert_int_equal(count_syncs_of_report(o, false, "shutting down", "2"), 1);
    clock_thaw_system();
    own_record_destroy(o);
}

static void only_the_own_shutdown_is_a_fact(void **)
{
    const struct engine_options options = {.loop = the.loop, .state_dir = "."};
    json_auto_t *ended = json_pack("{ss}", "report", "unavailable");
    struct own_record *o;
    end_recorder(true);
    assert_int_equal(own_record_create(&options, on_test_pause, NULL, &o), 0);
    for (int k = 0; k < 2; k++) {
        finish_record_jobs();
        json_auto_t *report =
            json_pack("{ss sb ss s[{ss sb}]}", "report", "state", "whole", true, "local", "1",
                      "nodes", "id", k ? "1" : "2", "stopping", true);
        own_record_read_report(o, report);
        finish_record_jobs();
        own_record_read_report(o, ended);
        finish_record_jobs();
    }
    clock_thaw_system();
    own_record_destroy(o);
    start_recorder();
    assert_int_equal(node_recorder_read(the.recorder)->count, 2);
    assert_int_equal(node_recorder_read(the.recorder)->facts[1].kind, FACT_SHUTDOWN);
}

static void only_a_boot_without_a_clean_stop_is_a_fact(void **)
{
    run_for_seconds(15);
    end_recorder(false);
    start_recorder();
    expect_facts("['no-record',0,0,false,'',0]");
    node_recorder_set(the.recorder, FACT_CUT_OFF, NULL, true, 0);
    run_for_seconds(2);
    end_recorder(false);
    the.boot++;
    run_for_seconds(30);
    start_recorder();
    expect_facts("['no-record',0,0,false,'',0],['cut-off',15000,17000,false,'',0],"
                 "['stopped',17000,47000,false,'',3000]");
    end_recorder(true);
    the.boot++;
    start_recorder();
    assert_int_equal(node_recorder_read(the.recorder)->count, 3);
    end_recorder(true);
    put_file("node-record", "damaged");
    start_recorder();
    expect_facts("['no-record',47000,47000,false,'',0]");
    assert_int_equal(unlink("node-record.unreadable"), 0);
}

static void pauses_and_pressure_are_noted_while_the_disk_hangs(void **)
{
    the.does_disk_hang = true;
    put_file("io", "some avg10=90.00 avg60=9.00\nfull avg10=40.00 avg60=4.00\n");
    run_for_seconds(2);
    put_file("io", "some avg10=90.00 avg60=9.00\nfull avg10=15.00 avg60=4.00\n");
    run_for_seconds(1);
    put_file("io", "some avg10=90.00 avg60=9.00\nfull avg10=9.00 avg60=4.00\n");
    run_for_seconds(1);
    /* The frozen CPU time advances by a second with each tick, so this delay looks like work. */
    clock_freeze_system((START_MS + 9000) * NS_PER_MS, 109 * NS_PER_S);
    run_for_seconds(1);
    assert_true(the.ticks == 5 && the.syncs == 1 && the.paused_ms == 0);
    clock_freeze_system((START_MS + 20000) * NS_PER_MS, 120 * NS_PER_S);
    run_for_seconds(1);
    assert_int_equal(the.paused_ms, 11000);
    expect_facts("['no-record',0,0,false,'',0],['pressure',1000,4000,false,'I/O',0],"
                 "['paused',11000,21000,false,'',0]");
    the.does_disk_hang = false;
    run_for_seconds(0);
    assert_int_equal(the.syncs, 3);
}

static void expect_process_end(int signal, const char *counter, const char *expected)
{
    char text[PROCESS_END_TEXT_SIZE];
    const pid_t pid = fork();
    if (pid == 0) {
        raise(signal);
        _exit(21);
    }
    _cleanup_close_ int pidfd = pidfd_open(pid, 0);
    assert_int_equal(poll(&(struct pollfd){.fd = pidfd, .events = POLLIN}, 1, -1), 1);
    put_file("vmstat", counter);
    assert_string_equal(process_end_format(process_end_read(pidfd, pid), text), expected);
    assert_int_equal(waitpid(pid, NULL, 0), pid);
}

static void a_lack_of_memory_needs_sigkill_and_a_fresh_count(void **)
{
    put_file("vmstat", "pgfault 1\noom_kill 4\n");
    run_for_seconds(1);
    expect_process_end(0, "pgfault 1\noom_kill 4\n", "exited with status 21");
    expect_process_end(SIGKILL, "pgfault 1\noom_kill 4\n", "killed by SIGKILL");
    expect_process_end(SIGKILL, "pgfault 1\noom_kill 5\n",
                       "killed by SIGKILL, probably for lack of memory");
    expect_process_end(SIGUSR1, "pgfault 1\noom_kill 6\n", "killed by SIGUSR1");
    run_for_seconds(4);
    expect_process_end(SIGKILL, "pgfault 1\noom_kill 6\n", "killed by SIGKILL");
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, begin_recorder_test, end_recorder_test)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(it_writes_seldom_unless_something_happens),
        TEST(a_single_machine_notes_its_quiet_time_once_a_minute),
        TEST(a_node_attribute_alone_is_no_reason_to_write),
        TEST(only_the_own_shutdown_is_a_fact),
        TEST(only_a_boot_without_a_clean_stop_is_a_fact),
        TEST(pauses_and_pressure_are_noted_while_the_disk_hangs),
        TEST(a_lack_of_memory_needs_sigkill_and_a_fresh_count),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
