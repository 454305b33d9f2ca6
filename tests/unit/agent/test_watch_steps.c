/* SPDX-License-Identifier: MIT */
#include <signal.h>
#include <sys/pidfd.h>
#include <sys/wait.h>

#include "agent/process_find.h"
#include "agent/watch.h"
#include "agent/watch_place.h"
#include "base/text.h"
#include "base/worker.h"
#include "fixture.h"
#include "support/frozen_clock.h"
#include "support/no_memory.h"
#include "support/test.h"
#include "support/wrap.h"

/* Checks the watch of processes step by step, under a frozen clock. The test runs the jobs of its threads, and says
 * what a search finds. */

#define MOMENT_MS 1000

static struct {
    struct agent_fixture *f;
    struct watch *watch;
    struct worker_job *jobs[8];
    size_t job_count;
    char pid_file[128], what[64];
    unsigned checks;
    pid_t children[16];
    size_t child_count;
    struct search_result {
        pid_t pid;
        bool has_pid_file, is_guess, is_outdated;
    } result;
    char search[200]; /* describes what the last search was given */
    bool needs_list;  /* no pid file helps the searches */
    size_t listed;    /* processes of the machine */
    size_t lists, searches_in_lists, taken;
} the;

WRAP(void, worker_submit, struct worker *w, struct worker_job *job)
{
    assert_true(w && the.job_count < ARRAY_SIZE(the.jobs));
    the.jobs[the.job_count++] = job;
}

static void give_result(struct process_search *s)
{
    s->pid = the.result.pid;
    s->pidfd = s->pid ? pidfd_open(s->pid, 0) : -1;
    s->pid_file = the.result.has_pid_file ? strdup(the.pid_file) : NULL;
    s->is_guess = the.result.is_guess;
    s->is_outdated = the.result.is_outdated;
}

WRAP(bool, process_search_alone, struct process_search *s)
{
    assert_string_equal(s->scratch, the.f->folder);
    assert_string_equal(s->ocf_path, "agents");
    snprintf(the.search, sizeof(the.search), "%s %s port=%s from %d to %d, %zu defaults",
             s->resource_id, s->agent, parameters_find(&s->parameters, "port"), (int)s->start_began,
             (int)s->start_ended, s->has_defaults ? s->defaults.count : 0);
    s->has_defaults = true;
    parameters_add(&s->defaults, "a", "b");
    if (!the.needs_list)
        give_result(s);
    return !the.needs_list;
}

WRAP(size_t, process_search_together, struct process_search *first, const pid_t *taken)
{
    for (the.taken = 0; taken[the.taken]; the.taken++)
        assert_int_equal(kill(taken[the.taken], 0), 0);
    the.lists++;
    for (struct process_search *s = first; s; s = s->next, the.searches_in_lists++)
        give_result(s);
    return the.listed;
}

static void run_job(void)
{
    struct worker_job *job = the.jobs[0];
    assert_true(the.job_count > 0);
    memmove(the.jobs, the.jobs + 1, --the.job_count * sizeof(the.jobs[0]));
    job->run(job);
    job->done(job);
    take_events(the.f);
}

static void run_all_jobs(void)
{
    while (the.job_count > 0)
        run_job();
}

static void on_check(void *, const char *, const char *what)
{
    the.checks++;
    snprintf(the.what, sizeof(the.what), "%s", what);
}

static pid_t start_process(void)
{
    const pid_t pid = fork();
    assert_true(pid >= 0 && the.child_count < ARRAY_SIZE(the.children));
    while (pid == 0)
        pause();
    return the.children[the.child_count++] = pid;
}

static void end_process(pid_t pid)
{
    assert_true(kill(pid, SIGKILL) == 0 && waitpid(pid, NULL, 0) == pid);
    for (size_t i = 0; i < the.child_count; i++)
        if (the.children[i] == pid)
            the.children[i] = the.children[--the.child_count];
    take_events(the.f);
}

static void report_running(const char *id, const char *agent, int64_t began)
{
    _cleanup_(parameters_fini) struct parameters p = {0};
    parameters_add(&p, "port", "80");
    watch_begin(the.watch, &(struct watched_resource){id, agent, &p, began, began ? began + 5 : 0});
}

static void assert_watched(const char *id, pid_t pid)
{
    _cleanup_free_ char *found = watch_describe(the.watch, id),
                        *expected = text_format("process %d", pid);
    assert_string_equal(found ? found : "process 0", expected);
}

static pid_t watch_new_process(const char *id, bool has_pid_file)
{
    the.result = (struct search_result){.pid = start_process(), .has_pid_file = has_pid_file};
    report_running(id, "ocf:own:a", 0);
    run_job();
    assert_watched(id, the.result.pid);
    return the.result.pid;
}

/* Returns whether the check for an ended process comes at once. */
static bool is_end_reported(void)
{
    const unsigned before = the.checks;
    end_process(watch_new_process("r", false));
    return the.checks == before + 1;
}

static void test_checks_are_limited(void **)
{
    for (int round = 0; round < 2; round++) {
        for (int i = round; i < 5; i++)
            assert_true(is_end_reported());
        clock_run_ms(3000);
        assert_false(is_end_reported());
        _cleanup_free_ char *first = text_format("process %d ended", the.result.pid);
        assert_false(is_end_reported()); /* one check serves both */
        assert_true(clock_has_timer(7000));
        clock_run_ms(7000);
        assert_string_equal(the.what, first);
        clock_run_ms(60000);
        assert_true(is_end_reported());
        assert_false(is_end_reported());
        clock_run_ms(10000 + 60001); /* the count starts over after a quiet minute */
        assert_true(is_end_reported());
    }
    /* An agent that says in between that the resource has stopped was asked with good reason. */
    for (int i = 0; i < 6; i++) {
        watch_end(the.watch, "r");
        assert_true(is_end_reported());
    }
}

/* A resource without a process is searched at growing intervals, and only once at a time. */
static void test_searches_become_rare(void **)
{
    report_running("unit", "other:own:a", 0);
    report_running("odd", "ocf:a", 0);
    for (int round = 0; round < 2; round++) {
        the.result = (struct search_result){0};
        for (int i = 1; i <= 15; i++) {
            report_running("r", "ocf:own:a", i == 1 ? 100 : 0);
            assert_int_equal(the.job_count, i == 1 || i == 2 || i == 4 || i == 8);
            if (the.job_count == 0)
                continue;
            report_running("r", "ocf:own:a", 0);
            run_job();
            assert_string_equal(the.search, i + round == 1
                                                ? "r own:a port=80 from 100 to 105, 0 defaults"
                                                : "r own:a port=80 from 100 to 105, 1 defaults");
        }
        const pid_t pid = watch_new_process("r", false);
        report_running("r", "ocf:own:a", 0);
        assert_int_equal(the.job_count, 0);
        end_process(pid);
    }
}

/* The program ends on purpose, and removes its pid file. */
static void test_program_has_a_moment_to_come_back(void **)
{
    pid_t pid = watch_new_process("r", true);
    for (int i = 0; i < 2; i++) {
        unlink(the.pid_file);
        end_process(pid);
        run_job();
        assert_watched("r", 0);
        report_running("r", "ocf:own:a", 0);
        write_pid(the.pid_file, pid = start_process());
        clock_run_ms(MOMENT_MS - 1);
        assert_int_equal(the.job_count, 0);
        clock_run_ms(1);
        run_job();
        clock_run_ms(5 * MOMENT_MS);
        assert_watched("r", pid);
        assert_int_equal(the.job_count, 0);
    }
    unlink(the.pid_file);
    end_process(pid);
    run_job();
    clock_run_ms(MOMENT_MS);
    assert_int_equal(the.checks, 0);
    run_job();
    assert_int_equal(the.checks, 1);
    clock_run_ms(5 * MOMENT_MS);
    assert_true(the.checks == 1 && the.job_count == 0);
}

static void test_pid_file_that_names_an_ended_process(void **)
{
    const pid_t pid = watch_new_process("r", true);
    write_pid(the.pid_file, pid);
    end_process(pid);
    run_job();
    assert_int_equal(the.checks, 1);
    the.result =
        (struct search_result){.pid = pid}; /* the agent does not mind, and is not asked again */
    report_running("r", "ocf:own:a", 0);
    run_job();
    assert_int_equal(the.checks, 1);
}

static void test_pid_file_on_a_disk_that_hangs(void **)
{
    end_process(watch_new_process("r", true));
    clock_run_ms(MOMENT_MS);
    assert_int_equal(the.checks, 1);
    write_pid(the.pid_file, start_process());
    run_job(); /* its answer comes too late */
    assert_watched("r", 0);
}

/* Two searches at the same time may guess the same process. */
static void test_process_of_another_resource_is_no_guess(void **)
{
    end_process(watch_new_process("ended", false));
    the.result = (struct search_result){.pid = start_process(), .is_guess = true};
    const pid_t shared = the.result.pid;
    report_running("a", "ocf:own:a", 0);
    report_running("b", "ocf:own:b", 0);
    report_running("c", "ocf:own:c", 0);
    run_job();
    run_job();
    the.result.is_guess = false; /* two resources may have the same pid file */
    run_job();
    the.result = (struct search_result){.pid = start_process(), .is_guess = true};
    the.needs_list = true;
    run_all_jobs();
    assert_string_equal(the.search, "b own:b port=80 from 0 to 0, 1 defaults");
    assert_int_equal(the.taken, 2);
    assert_watched("a", shared);
    assert_watched("b", the.result.pid);
    assert_watched("c", shared);
    watch_end(the.watch, "b");
    watch_end(the.watch, "a");
    report_running("d", "ocf:own:d", 0);
    run_all_jobs();
    assert_int_equal(the.taken, 1);
}

/* A list that is being read may lack the process of a later start. */
static void test_list_is_never_older_than_its_search(void **)
{
    the.needs_list = true;
    report_running("early", "ocf:own:a", 0);
    report_running("late", "ocf:own:a", 0);
    report_running("stopped", "ocf:own:a", 0);
    report_running("last", "ocf:own:a", 0);
    for (int i = 0; i < 4; i++)
        run_job();
    watch_end(the.watch, "stopped");
    run_job();
    assert_true(the.lists == 1 && the.searches_in_lists == 1);
    the.result.pid = start_process();
    run_all_jobs();
    assert_true(the.lists == 2 && the.searches_in_lists == 3);
    assert_watched("early", 0);
    assert_watched("late", the.result.pid);
    assert_watched("last", the.result.pid);
}

static void test_outdated_list_is_read_again(void **)
{
    the.needs_list = the.result.is_outdated = true;
    report_running("r", "ocf:own:a", 0);
    run_job();
    run_job();
    the.result = (struct search_result){.pid = start_process()};
    run_all_jobs();
    assert_watched("r", the.result.pid);
}

/* Starts a daemon every 5 ms. Returns the number of processes in all lists together. */
static size_t count_listed_processes(size_t daemons)
{
    size_t sum = 0, ended = 0;
    char id[32];
    the.searches_in_lists = 0;
    for (size_t i = 0; the.searches_in_lists < daemons; i++) {
        snprintf(id, sizeof(id), "%zu", i);
        assert_in_range(i, 0, 2 * daemons);
        the.lists = 0;
        the.listed = 100 + MIN(i, daemons);
        if (i < daemons)
            report_running(id, "ocf:own:a", 0);
        run_all_jobs();
        if (i < 10)
            assert_int_equal(the.searches_in_lists, i + 1); /* a few starts do not wait */
        clock_run_ms(5);
        run_all_jobs();
        sum += the.lists * the.listed;
        while (ended < the.searches_in_lists) { /* the frozen clock has only so many timers */
            snprintf(id, sizeof(id), "%zu", ended++);
            watch_end(the.watch, id);
        }
    }
    clock_run_ms(60000);
    return sum;
}

static void test_lists_grow_no_faster_than_the_starts(void **)
{
    the.needs_list = true;
    const size_t few = count_listed_processes(200), many = count_listed_processes(2000);
    assert_in_range(many, few, 10 * few);
    the.listed = 10000;
    for (int i = 0; i < 2; i++) { /* the watch ends while the last search waits */
        report_running((char[]){(char)('a' + i), 0}, "ocf:own:a", 0);
        run_all_jobs();
    }
}

/* A later check renews a watch that could not begin. An end is reported even if its pid file cannot be read. */
static void test_without_memory(void **)
{
    _cleanup_(parameters_fini) struct parameters p = {0};
    parameters_add(&p, "port", "80");
    for (unsigned n = 1, has_failed = true; has_failed; n++) {
        the.result = (struct search_result){.pid = getpid()};
        fail_allocation(n);
        watch_begin(the.watch, &(struct watched_resource){"r", "ocf:own:a", &p, 0, 0});
        has_failed = allocation_has_failed();
        assert_int_equal(the.job_count, !has_failed);
        report_running("r", "ocf:own:a", 0);
        run_job();
        assert_watched("r", getpid());
        watch_end(the.watch, "r");
    }
    for (unsigned n = 1; n <= 2; n++) {
        const pid_t pid = watch_new_process("r", true);
        fail_allocation(n);
        end_process(pid);
        assert_true(allocation_has_failed() && the.checks == n && the.job_count == 0);
    }
    for (unsigned n = 1, has_failed = true; has_failed; n++) {
        struct watch *w = NULL;
        fail_allocation(n);
        const int r = watch_create(&(struct watch_options){the.f->loop, "", "", NULL, NULL}, &w);
        has_failed = allocation_has_failed();
        assert_int_equal(r, has_failed ? -ENOMEM : 0);
        watch_destroy(w);
    }
}

static void test_mount_is_watched_by_the_name_that_the_kernel_lists(void **)
{
    static const char *const names[][2] = {
        {"/", "/"}, {"//", "/"}, {"/proc", "/proc"}, {"/proc//", "/proc"}};
    struct places *all = places_create(the.f->loop);
    assert_non_null(all);
    for (size_t i = 0; i < ARRAY_SIZE(names); i++) {
        struct place p = {0};
        place_begin(all, &p, PLACE_MOUNT, names[i][0], NULL);
        assert_string_equal(p.name, names[i][1]);
        place_end(&p);
    }
    places_destroy(all);
}

static void on_observed_process(void *context, const char *resource_id,
                                const struct watch_loss *loss)
{
    on_check(context, resource_id, !loss ? "back" : loss->is_orderly ? "stopped" : "died");
}

static void test_observer_is_told_at_once_and_gets_no_guess(void **)
{
    watch_destroy(the.watch);
    assert_int_equal(watch_create(&(struct watch_options){the.f->loop, the.f->folder, "agents",
                                                          .observe = on_observed_process},
                                  &the.watch),
                     0);
    the.result = (struct search_result){.pid = start_process(), .is_guess = true};
    report_running("guessed", "ocf:own:a", 0);
    run_job();
    assert_watched("guessed", 0);
    end_process(the.result.pid);

    end_process(watch_new_process("r", true));
    run_job();
    assert_string_equal(the.what, "stopped");
    for (int poll = 0; poll < 2; poll++) {
        if (poll == 1)
            write_pid(the.pid_file, start_process());
        clock_run_ms(250);
        run_job();
    }
    assert_string_equal(the.what, "back");
    end_process(the.children[0]);
    run_job();
    assert_string_equal(the.what, "died");
    assert_int_equal(the.checks, 3);

    the.result = (struct search_result){0}; /* the program is down when the watch begins */
    watch_end(the.watch, "r");
    report_running("late", "ocf:own:a", 0);
    run_job();
    for (int ms = 2000; ms <= 4000; ms *= 2) {
        the.result.pid = ms == 4000 ? start_process() : 0;
        clock_run_ms(ms);
        run_job();
    }
    assert_watched("late", the.result.pid);
}

static int set_up(void **state)
{
    agent_fixture_setup(state);
    memset(&the, 0, sizeof(the));
    the.f = *state;
    snprintf(the.pid_file, sizeof(the.pid_file), "%s/a.pid", the.f->folder);
    return watch_create(
        &(struct watch_options){the.f->loop, the.f->folder, "agents", .check = on_check},
        &the.watch);
}

static int tear_down(void **state)
{
    watch_destroy(the.watch);
    while (the.child_count > 0)
        end_process(the.children[0]);
    agent_fixture_teardown(state);
    assert_int_equal(clock_count_timers(), 0);
    return 0;
}

int main(void)
{
#define CASE(f) cmocka_unit_test_setup_teardown(f, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        CASE(test_checks_are_limited),
        CASE(test_without_memory),
        CASE(test_observer_is_told_at_once_and_gets_no_guess),
        CASE(test_searches_become_rare),
        CASE(test_program_has_a_moment_to_come_back),
        CASE(test_pid_file_that_names_an_ended_process),
        CASE(test_pid_file_on_a_disk_that_hangs),
        CASE(test_process_of_another_resource_is_no_guess),
        CASE(test_list_is_never_older_than_its_search),
        CASE(test_outdated_list_is_read_again),
        CASE(test_lists_grow_no_faster_than_the_starts),
        CASE(test_mount_is_watched_by_the_name_that_the_kernel_lists),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
