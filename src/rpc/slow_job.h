/* SPDX-License-Identifier: MIT */
#ifndef RPC_SLOW_JOB_H
#define RPC_SLOW_JOB_H

#include <pthread.h>
#include <stdint.h>

/* A call that may wait for longer than its caller, and cannot be cancelled, such as a question to
 * DNS or to a KDC. It runs on a thread of its own, which the caller can leave behind. The job is a
 * member of a struct on the heap that has all its input and output. */
struct slow_job {
    void (*run)(struct slow_job *job);
    void (*destroy)(struct slow_job *job);

    /* Only slow_job.c uses these. */
    pthread_mutex_t lock;
    pthread_cond_t finished;
    enum { SLOW_JOB_RUNNING, SLOW_JOB_FINISHED, SLOW_JOB_ABANDONED } state;
};

/* Runs the job and waits for it. Returns 0 if it has finished, and the caller destroys it.
 * Otherwise the job destroys itself, now or later, and the result is -ETIMEDOUT, -ENOMEM, or
 * -ECANCELED if cancel_fd (-1 for none) became readable or hung up. */
int slow_job_run(struct slow_job *job, unsigned timeout_ms, int cancel_fd);
/* Works like slow_job_run(), until a time of CLOCK_MONOTONIC. */
int slow_job_run_until(struct slow_job *job, int64_t due_ns);

#endif
