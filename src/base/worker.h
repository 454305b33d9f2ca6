/* SPDX-License-Identifier: MIT */
#ifndef BASE_WORKER_H
#define BASE_WORKER_H

#include <systemd/sd-event.h>

/* Runs jobs that block on the disk on threads. Jobs begin in the order in which they were
 * submitted, and done() is called on the loop. All functions are called on the loop's thread. */
struct worker;

/* A job is embedded in the caller's struct, which must exist until done() was called. */
struct worker_job {
    void (*run)(struct worker_job *job);  /* on the worker's thread */
    void (*done)(struct worker_job *job); /* on the loop; the job may be submitted again */
    struct worker_job *next;
};

/* Creates a worker that runs up to max_threads jobs at a time. `name` must stay valid. Returns 0 or
 * -errno. */
int worker_create(sd_event *loop, const char *name, size_t max_threads, struct worker **ret);
void worker_submit(struct worker *w, struct worker_job *job); /* cannot fail */
/* Waits for the running jobs, then calls done() for every submitted job, run or not. Accepts
 * NULL. */
void worker_destroy(struct worker *w);
/* Destroys the worker of a process that ends. A job may hang on a disk that does not answer. After
 * patience_s it is abandoned without done(), and its data must stay as it is. Returns false
 * then. */
bool worker_abandon(struct worker *w, unsigned patience_s);

#endif
