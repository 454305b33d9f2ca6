/* SPDX-License-Identifier: MIT */
#include "service/node/timed_read.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/device_name.h"

/* Most reads end within this time, so a machine with many disks needs only a few threads. */
#define HEAD_START_MS 5

struct timed_read {
    struct timed_read *next;
    timed_reader *reader;
    const char *key; /* follows the result */
    int64_t begun_ns;
    unsigned references;
    bool is_done;
    size_t result_size;
    max_align_t result[];
};

static pthread_mutex_t reads_lock = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t read_ended = PTHREAD_COND_INITIALIZER;
static struct timed_read *running_reads;

void timed_read_unref(struct timed_read *r)
{
    pthread_mutex_lock(&reads_lock);
    if (r && --r->references == 0)
        free(r);
    pthread_mutex_unlock(&reads_lock);
}

static void *timed_read_main(void *data)
{
    struct timed_read *r = data, **link = &running_reads;
    r->reader(r->key, r->result);
    pthread_mutex_lock(&reads_lock);
    while (*link != r)
        link = &(*link)->next;
    *link = r->next;
    r->is_done = true;
    if (--r->references == 0)
        free(r);
    pthread_cond_broadcast(&read_ended);
    pthread_mutex_unlock(&reads_lock);
    return NULL;
}

/* The caller holds the lock, here and in the next function. */
static struct timed_read *timed_read_create(timed_reader *reader, const char *key, size_t size)
{
    pthread_t thread;
    struct timed_read *r = calloc(1, sizeof(*r) + size + strlen(key) + 1);
    if (!r)
        return NULL;
    *r = (struct timed_read){.next = running_reads,
                             .reader = reader,
                             .begun_ns = clock_now_ns(CLOCK_MONOTONIC),
                             .references = 1,
                             .result_size = size};
    r->key = memcpy((char *)r->result + size, key, strlen(key) + 1);
    if (pthread_create(&thread, NULL, timed_read_main, r) != 0) {
        free(r);
        return NULL;
    }
    pthread_detach(thread);
    running_reads = r;
    return r;
}

static bool timed_read_ends_within(const struct timed_read *r, int64_t age_ms)
{
    const struct timespec until = timespec_from_ns(r->begun_ns + age_ms * NS_PER_MS);
    int error = 0;
    while (!r->is_done && error == 0)
        error = pthread_cond_clockwait(&read_ended, &reads_lock, CLOCK_MONOTONIC, &until);
    return r->is_done;
}

struct timed_read *timed_read_begin(timed_reader *reader, const char *key, size_t result_size)
{
    pthread_mutex_lock(&reads_lock);
    struct timed_read *r = running_reads;
    while (r && (r->reader != reader || strcmp(r->key, key) != 0))
        r = r->next;
    if (!r)
        r = timed_read_create(reader, key, result_size);
    if (r) {
        r->references++;
        timed_read_ends_within(r, HEAD_START_MS);
    }
    pthread_mutex_unlock(&reads_lock);
    return r;
}

bool timed_read_await(struct timed_read *r, void *ret)
{
    pthread_mutex_lock(&reads_lock);
    const bool is_done = timed_read_ends_within(r, DEVICE_PATIENCE_MS);
    pthread_mutex_unlock(&reads_lock);
    if (is_done)
        memcpy(ret, r->result, r->result_size);
    return is_done;
}
