/* SPDX-License-Identifier: MIT */
#include "rpc/slow_job.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>

#include "base/clock.h"
#include "base/macro.h"
#include "rpc/client_internal.h"

#define CHECK_CANCEL_MS 50

static void slow_job_fini(struct slow_job *job)
{
    pthread_cond_destroy(&job->finished);
    pthread_mutex_destroy(&job->lock);
}

static void *slow_job_thread(void *argument)
{
    struct slow_job *job = argument;

    job->run(job);
    pthread_mutex_lock(&job->lock);
    const bool is_abandoned = job->state == SLOW_JOB_ABANDONED;
    job->state = SLOW_JOB_FINISHED;
    pthread_cond_signal(&job->finished);
    pthread_mutex_unlock(&job->lock);
    if (is_abandoned) {
        slow_job_fini(job);
        job->destroy(job);
    }
    return NULL;
}

static int slow_job_wait(struct slow_job *job, int64_t deadline_ms, int cancel_fd)
{
    struct pollfd cancel = {.fd = cancel_fd, .events = POLLIN};
    int r = 0;

    pthread_mutex_lock(&job->lock);
    while (job->state == SLOW_JOB_RUNNING) {
        if (client_is_past(deadline_ms) || poll(&cancel, 1, 0) > 0) {
            r = cancel.revents ? -ECANCELED : -ETIMEDOUT;
            job->state = SLOW_JOB_ABANDONED;
        } else {
            client_cond_wait(&job->finished, &job->lock, client_deadline(CHECK_CANCEL_MS));
        }
    }
    pthread_mutex_unlock(&job->lock);
    return r;
}

int slow_job_run(struct slow_job *job, unsigned timeout_ms, int cancel_fd)
{
    sigset_t all, before;
    pthread_t thread;

    pthread_mutex_init(&job->lock, NULL);
    client_cond_init(&job->finished);
    job->state = SLOW_JOB_RUNNING;
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before); /* the program's own threads handle its signals */
    int r = pthread_create(&thread, NULL, slow_job_thread, job);
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    if (r != 0) {
        slow_job_fini(job);
        job->destroy(job);
        return -ENOMEM;
    }
    r = slow_job_wait(job, client_deadline(timeout_ms), cancel_fd);
    if (r < 0) {
        pthread_detach(thread);
        return r;
    }
    pthread_join(thread, NULL);
    slow_job_fini(job);
    return 0;
}

int slow_job_run_until(struct slow_job *job, int64_t due_ns)
{
    const int64_t left_ms = (due_ns - clock_now_ns(CLOCK_MONOTONIC)) / NS_PER_MS;
    return slow_job_run(job, (unsigned)MAX(left_ms, 1), -1);
}
