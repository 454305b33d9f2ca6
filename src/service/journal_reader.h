/* SPDX-License-Identifier: MIT */
#ifndef SERVICE_JOURNAL_READER_H
#define SERVICE_JOURNAL_READER_H

#include <stdint.h>
#include <systemd/sd-event.h>

#include "base/buffer.h"
#include "base/worker.h"
#include "service/pipeline.h"

/* Reads old changes from the journal on a thread, so that the loop never waits for the disk. */
struct journal_reader;

/* A job is embedded in the caller's struct. The caller sets `from`, `max_bytes` and `done`. */
struct journal_reader_job {
    uint64_t from;
    uint32_t max_bytes;
    /* Runs on the loop, and must free `records`. */
    void (*done)(struct journal_reader_job *job);
    int result; /* 0 or -errno */
    struct buffer records;
    uint64_t first_kept; /* oldest revision of the journal, or 0 if it is empty */
    int64_t time_ns;     /* time for journal_reader_find_time() */
    uint64_t older;      /* its result */
    /* journal_reader_query() runs this on the thread. It returns 0 or -errno, and may use
     * `records`. */
    int (*query)(struct journal_reader_job *job, struct journal *j);
    struct worker_job job;
    struct journal_reader *reader;
    uint64_t next; /* revision after the records, or 0 without any */
};

/* Creates a reader. The pipeline's model decides which values of the changes are secret. */
int journal_reader_create(sd_event *loop, const char *journal_path, const struct pipeline *p,
                          struct journal_reader **ret);
void journal_reader_read(struct journal_reader *r, struct journal_reader_job *job);
/* Replaces `records` by the changes from `from` on that the feed has, without secrets. They are
 * empty if it lacks the first one. Returns 0 or -errno. */
int journal_reader_copy_feed(const struct pipeline *p, uint64_t from, uint32_t max_bytes,
                             struct buffer *records);
/* Runs journal_find_time(). The caller sets `time_ns` and `done`. */
void journal_reader_find_time(struct journal_reader *r, struct journal_reader_job *job);
/* The caller sets `query` and `done`. */
void journal_reader_query(struct journal_reader *r, struct journal_reader_job *job);
/* Calls done() of the jobs that wait. Accepts NULL. */
void journal_reader_destroy(struct journal_reader *r);

#endif
