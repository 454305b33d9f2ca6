/* SPDX-License-Identifier: MIT */
#include "base/worker.h"

#include <errno.h>
#include <pthread.h>
#include <signal.h>
#include <stdint.h>
#include <sys/eventfd.h>

#include "base/clock.h"
#include "base/macro.h"

struct job_queue {
    struct worker_job *first, **end;
};

struct worker {
    const char *name;
    size_t thread_count, max_threads;
    pthread_mutex_t lock; /* protects the fields from `unfinished` to `is_ending` */
    size_t unfinished;    /* number of jobs that wait or run */
    size_t running;       /* number of threads that have not ended */
    pthread_cond_t submitted;
    struct job_queue waiting, finished;
    bool is_ending;
    int finished_fd; /* an eventfd that counts the jobs put into `finished` */
    sd_event_source *source;
    pthread_t threads[];
};

static void job_queue_init(struct job_queue *q)
{
    q->first = NULL;
    q->end = &q->first;
}

static void job_queue_put(struct job_queue *q, struct worker_job *job)
{
    job->next = NULL;
    *q->end = job;
    q->end = &job->next;
}

static struct worker_job *job_queue_take(struct job_queue *q)
{
    struct worker_job *job = q->first;
    if (!job)
        return NULL;
    q->first = job->next;
    if (!q->first)
        q->end = &q->first;
    return job;
}

static void worker_signal_finished(struct worker *w)
{
    uint64_t one = 1;
    while (write(w->finished_fd, &one, sizeof(one)) < 0 && errno == EINTR)
        ;
}

static void *worker_main(void *context)
{
    struct worker *w = context;
    pthread_mutex_lock(&w->lock);
    while (!w->is_ending) {
        struct worker_job *job = job_queue_take(&w->waiting);
        if (!job) {
            pthread_cond_wait(&w->submitted, &w->lock);
            continue;
        }
        pthread_mutex_unlock(&w->lock);
        job->run(job);
        pthread_mutex_lock(&w->lock);
        w->unfinished--;
        job_queue_put(&w->finished, job);
        worker_signal_finished(w);
    }
    w->running--;
    pthread_cond_broadcast(&w->submitted);
    pthread_mutex_unlock(&w->lock);
    return NULL;
}

static void worker_finish_jobs(struct worker *w, struct job_queue *q)
{
    pthread_mutex_lock(&w->lock);
    struct worker_job *job = q->first;
    job_queue_init(q);
    pthread_mutex_unlock(&w->lock);
    while (job) {
        struct worker_job *next = job->next;
        job->done(job);
        job = next;
    }
}

static int on_jobs_finished(sd_event_source *, int fd, uint32_t, void *context)
{
    struct worker *w = context;
    uint64_t count;
    ssize_t n = read(fd, &count, sizeof(count));
    (void)n;
    worker_finish_jobs(w, &w->finished);
    return 0;
}

/* Starts a thread that blocks all signals, because the loop handles them. */
static int worker_start_thread(struct worker *w)
{
    sigset_t all, before;
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    pthread_mutex_lock(&w->lock);
    int r = -pthread_create(&w->threads[w->thread_count], NULL, worker_main, w);
    w->running += r == 0;
    pthread_mutex_unlock(&w->lock);
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    if (r == 0)
        pthread_setname_np(w->threads[w->thread_count++], w->name);
    return r;
}

static void worker_free(struct worker *w)
{
    sd_event_source_disable_unref(w->source);
    if (w->finished_fd >= 0)
        close(w->finished_fd);
    pthread_cond_destroy(&w->submitted);
    pthread_mutex_destroy(&w->lock);
    free(w);
}

int worker_create(sd_event *loop, const char *name, size_t max_threads, struct worker **ret)
{
    struct worker *w = calloc(1, sizeof(*w) + max_threads * sizeof(w->threads[0]));
    if (!w)
        return -ENOMEM;
    w->name = name;
    w->max_threads = max_threads;
    job_queue_init(&w->waiting);
    job_queue_init(&w->finished);
    pthread_mutex_init(&w->lock, NULL);
    pthread_cond_init(&w->submitted, NULL);
    w->finished_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    int r = w->finished_fd < 0 ? -errno : 0;
    if (r == 0)
        r = sd_event_add_io(loop, &w->source, w->finished_fd, EPOLLIN, on_jobs_finished, w);
    if (r >= 0) /* the thread is idle until the loop submits the next job */
        r = sd_event_source_set_priority(w->source, SD_EVENT_PRIORITY_IMPORTANT);
    if (r >= 0)
        r = worker_start_thread(w);
    if (r < 0) {
        worker_free(w);
        return r;
    }
    *ret = w;
    return 0;
}

void worker_submit(struct worker *w, struct worker_job *job)
{
    pthread_mutex_lock(&w->lock);
    job_queue_put(&w->waiting, job);
    const bool all_busy = ++w->unfinished > w->thread_count;
    pthread_cond_signal(&w->submitted);
    pthread_mutex_unlock(&w->lock);
    if (all_busy && w->thread_count < w->max_threads)
        worker_start_thread(w); /* if it fails, the job waits for a busy thread */
}

static void worker_tell_end(struct worker *w)
{
    pthread_mutex_lock(&w->lock);
    w->is_ending = true;
    pthread_cond_broadcast(&w->submitted);
    pthread_mutex_unlock(&w->lock);
}

void worker_destroy(struct worker *w)
{
    if (!w)
        return;
    worker_tell_end(w);
    for (size_t i = 0; i < w->thread_count; i++)
        pthread_join(w->threads[i], NULL);
    worker_finish_jobs(w, &w->finished);
    worker_finish_jobs(w, &w->waiting);
    worker_free(w);
}

bool worker_abandon(struct worker *w, unsigned patience_s)
{
    if (!w)
        return true;
    worker_tell_end(w);
    const struct timespec until = clock_deadline(patience_s * NS_PER_S);
    pthread_mutex_lock(&w->lock);
    for (int r = 0; w->running > 0 && r == 0;)
        r = pthread_cond_clockwait(&w->submitted, &w->lock, CLOCK_MONOTONIC, &until);
    const bool hangs = w->running > 0;
    pthread_mutex_unlock(&w->lock);
    if (!hangs) {
        worker_destroy(w);
        return true;
    }
    for (size_t i = 0; i < w->thread_count; i++)
        pthread_detach(w->threads[i]);
    worker_finish_jobs(w, &w->finished);
    worker_finish_jobs(w, &w->waiting);
    return false;
}
