/* SPDX-License-Identifier: MIT */
#include <signal.h>

#include "base/macro.h"
#include "base/worker.h"
#include "support/count.h"
#include "support/test.h"

static sd_event *loop;

struct hanging {
    struct worker_job job;
    int begun[2], never[2]; /* pipes */
    unsigned ends;
};

static void hang(struct worker_job *job)
{
    const struct hanging *h = container_of(job, struct hanging, job);
    char byte = 0;
    while (write(h->begun[1], &byte, 1) == 1 && read(h->never[0], &byte, 1) == 1)
        ;
}

static void count_end(struct worker_job *job)
{
    container_of(job, struct hanging, job)->ends++;
}

static struct worker *begin_two(struct hanging jobs[2], size_t max_threads)
{
    struct worker *w = NULL;
    assert_int_equal(worker_create(loop, "test", max_threads, &w), 0);
    for (size_t i = 0; i < 2; i++) {
        jobs[i].job = (struct worker_job){.run = hang, .done = count_end};
        assert_return_code(pipe(jobs[i].begun), errno);
        assert_return_code(pipe(jobs[i].never), errno);
        worker_submit(w, &jobs[i].job);
    }
    return w;
}

static void wait_for(const struct hanging *h)
{
    char byte;
    assert_int_equal(read(h->begun[0], &byte, 1), 1);
}

static void others_run_beside_a_job_that_hangs(void **)
{
    struct hanging jobs[2] = {0};
    struct worker *w = begin_two(jobs, 2);
    for (size_t i = 0; i < ARRAY_SIZE(jobs); i++)
        wait_for(&jobs[i]);
    for (size_t i = 0; i < ARRAY_SIZE(jobs); i++)
        close(jobs[i].never[1]);
    worker_destroy(w);
    assert_int_equal(jobs[0].ends + jobs[1].ends, 2);
}

/* The second job is told that it did not run. */
static void a_job_that_hangs_is_left(void **)
{
    static struct hanging jobs[2];
    struct worker *w = begin_two(jobs, 1);
    wait_for(&jobs[0]);
    worker_abandon(w, 0);
    assert_int_equal(jobs[0].ends, 0);
    assert_int_equal(jobs[1].ends, 1);
}

struct quick {
    struct worker_job job;
    unsigned runs, ends, place;
};

static unsigned ended;

static void run_quickly(struct worker_job *job)
{
    container_of(job, struct quick, job)->runs++;
}

static void note_place(struct worker_job *job)
{
    struct quick *q = container_of(job, struct quick, job);
    q->ends++;
    q->place = ended++;
}

static void submit_all(struct worker *w, struct quick *jobs, size_t count)
{
    ended = 0;
    for (size_t i = 0; i < count; i++) {
        jobs[i] = (struct quick){.job = {.run = run_quickly, .done = note_place}};
        worker_submit(w, &jobs[i].job);
    }
}

/* The worker is idle between the rounds. */
static void jobs_end_in_their_order(void **)
{
    struct quick jobs[3];
    struct worker *w = NULL;
    assert_int_equal(worker_create(loop, "test", 1, &w), 0);
    for (int round = 0; round < 3; round++) {
        submit_all(w, jobs, ARRAY_SIZE(jobs));
        while (ended < ARRAY_SIZE(jobs))
            assert_true(sd_event_run(loop, 30000000) > 0);
        for (unsigned i = 0; i < ARRAY_SIZE(jobs); i++) {
            assert_int_equal(jobs[i].runs, 1);
            assert_int_equal(jobs[i].ends, 1);
            assert_int_equal(jobs[i].place, i);
        }
    }
    worker_destroy(w);
    assert_int_equal(ended, ARRAY_SIZE(jobs));
}

/* A job that has not run has its end too. */
static void every_job_has_its_end(void **)
{
    static struct quick jobs[20000];
    struct worker *w = NULL;
    assert_int_equal(worker_create(loop, "test", 1, &w), 0);
    submit_all(w, jobs, ARRAY_SIZE(jobs));
    worker_destroy(w);
    for (size_t i = 0; i < ARRAY_SIZE(jobs); i++)
        assert_int_equal(jobs[i].ends, 1);
}

struct observed {
    struct worker_job job;
    sigset_t blocked;
    bool has_ended;
};

static void observe_thread(struct worker_job *job)
{
    struct observed *o = container_of(job, struct observed, job);
    pthread_sigmask(SIG_SETMASK, NULL, &o->blocked);
}

static void end_observation(struct worker_job *job)
{
    container_of(job, struct observed, job)->has_ended = true;
}

static void one_thread_without_signals_does_one_job_after_another(void **)
{
    struct observed o = {.job = {.run = observe_thread, .done = end_observation}};
    const size_t descriptors = count_descriptors();
    struct worker *w = NULL;
    assert_int_equal(worker_create(loop, "test", 4, &w), 0);
    const size_t threads = count_paths("/proc/self/task/*");
    for (int round = 0; round < 3; round++) {
        o.has_ended = false;
        worker_submit(w, &o.job);
        while (!o.has_ended)
            assert_true(sd_event_run(loop, 30000000) > 0);
        assert_true(sigismember(&o.blocked, SIGTERM));
    }
    assert_true(count_paths("/proc/self/task/*") <= threads);
    observe_thread(&o.job);
    assert_false(sigismember(&o.blocked, SIGTERM));
    worker_abandon(w, 3600); /* returns at once, because no job hangs */
    assert_int_equal(count_descriptors(), descriptors);
}

static int make_loop(void **)
{
    return sd_event_new(&loop);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(others_run_beside_a_job_that_hangs),
        cmocka_unit_test(a_job_that_hangs_is_left),
        cmocka_unit_test(jobs_end_in_their_order),
        cmocka_unit_test(every_job_has_its_end),
        cmocka_unit_test(one_thread_without_signals_does_one_job_after_another),
    };
    return cmocka_run_group_tests(tests, make_loop, NULL);
}
