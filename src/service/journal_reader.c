/* SPDX-License-Identifier: MIT */
#include "service/journal_reader.h"

#include <errno.h>
#include <string.h>

#include "base/macro.h"
#include "journal/journal.h"
#include "service/load.h"

#define MAX_AHEAD (256u << 10) /* bytes that count against no client's quota */

/* A program that is behind asks for one chunk after the other. So the thread reads the next chunk
 * while the program handles the last one, if it has nothing else to do. The loop writes here only
 * while the thread has no job. */
struct read_ahead {
    struct worker_job job;
    uint64_t from, history;
    uint32_t max_bytes;
    struct buffer records; /* empty, or changes from the revision `from` on */
    size_t count;
};

struct journal_reader {
    struct worker *worker;
    const struct pipeline *pipeline;
    char *journal_path;
    struct journal *journal; /* used by the worker only, which opens it for the first job */
    uint64_t logged_damage;  /* revision of the newest damaged change that the worker has logged */
    size_t job_count;        /* number of callers' jobs that are not done */
    struct read_ahead ahead;
};

static int journal_reader_open(struct journal_reader *r)
{
    if (r->journal)
        return 0;
    struct journal_options options = {.read_only = true};
    _cleanup_free_ char *error = NULL;
    return journal_open(r->journal_path, &options, &r->journal, &error);
}

static void run_read_ahead(struct worker_job *w)
{
    struct journal_reader *r = container_of(w, struct journal_reader, ahead.job);
    struct read_ahead *a = &r->ahead;
    buffer_clear(&a->records);
    /* The caller that asks for the chunk learns of errors and damage by its own read. */
    if (buffer_reserve(&a->records, a->max_bytes) < 0 ||
        journal_read(r->journal, a->from, a->max_bytes, &a->records, &a->count) < 0 ||
        a->records.size > MAX_AHEAD ||
        (a->records.size > 0 && change_peek_revision(a->records.data) != a->from))
        buffer_fini(&a->records);
    a->history = journal_history(r->journal);
}

static void finish_read_ahead(struct worker_job *)
{
}

static void start_read_ahead(struct journal_reader *r, const struct journal_reader_job *last)
{
    r->ahead.from = last->next;
    r->ahead.max_bytes = last->max_bytes;
    r->ahead.job = (struct worker_job){.run = run_read_ahead, .done = finish_read_ahead};
    worker_submit(r->worker, &r->ahead.job);
}

/* Gives the job the chunk that was read ahead, if it is the right one and the journal still has
 * it. */
static bool take_read_ahead(struct journal_reader *r, struct journal_reader_job *job)
{
    struct read_ahead *a = &r->ahead;
    if (a->records.size == 0 || a->from != job->from || a->max_bytes != job->max_bytes)
        return false;
    job->first_kept = journal_first_revision(r->journal);
    if (job->first_kept > a->from || journal_history(r->journal) != a->history)
        return false;
    job->records = a->records;
    job->next = a->from + a->count;
    a->records = (struct buffer){0};
    return true;
}

static int read_chunk_now(struct journal_reader *r, struct journal_reader_job *job)
{
    size_t count = 0;
    const int result = journal_read(r->journal, job->from, job->max_bytes, &job->records, &count);
    const uint64_t damaged = result == 0 ? journal_damaged_change(r->journal) : 0;
    const uint64_t skipped = result == 0 ? journal_skipped_change(r->journal) : 0;
    /* For this reader the journal then begins after the damage or gap, so its port reports the
     * loss. */
    job->first_kept = skipped > 0 ? skipped + 1 : journal_first_revision(r->journal);
    if (damaged > r->logged_damage) {
        load_log_damaged_change(damaged);
        r->logged_damage = damaged;
    }
    job->next = count > 0 ? change_peek_revision(job->records.data) + count : 0;
    return result;
}

static void run_journal_read(struct worker_job *w)
{
    struct journal_reader_job *job = container_of(w, struct journal_reader_job, job);
    job->result = journal_reader_open(job->reader);
    if (job->result == 0 && !take_read_ahead(job->reader, job))
        job->result = read_chunk_now(job->reader, job);
}

static void run_time_search(struct worker_job *w)
{
    struct journal_reader_job *job = container_of(w, struct journal_reader_job, job);
    job->result = journal_reader_open(job->reader);
    if (job->result == 0)
        job->result = journal_find_time(job->reader->journal, job->time_ns, &job->older);
}

static void run_journal_query(struct worker_job *w)
{
    struct journal_reader_job *job = container_of(w, struct journal_reader_job, job);
    job->result = journal_reader_open(job->reader);
    if (job->result == 0)
        job->result = job->query(job, job->reader->journal);
}

int journal_reader_copy_feed(const struct pipeline *p, uint64_t from, uint32_t max_bytes,
                             struct buffer *records)
{
    struct feed_cursor cursor;
    size_t earlier = 0;
    buffer_clear(records);
    if (feed_seek(pipeline_feed(p), from, &cursor) < 0)
        return 0;
    const enum feed_result found = feed_read(pipeline_feed(p), &cursor, NULL, max_bytes, records);
    if (found != FEED_RECORD) {
        buffer_clear(records);
        return found == FEED_NO_MEMORY ? -ENOMEM : 0;
    }
    while (change_peek_revision(records->data + earlier) < from)
        earlier += change_size(records->data + earlier);
    buffer_drop(records, earlier);
    return model_hide_in_changes(pipeline_model(p), records);
}

/* In a cluster the journal's tables get a change a little later than the feed. A port that got no
 * changes would wait for the next one, so these come from the feed. */
static int complete_chunk(const struct pipeline *p, struct journal_reader_job *job)
{
    if (job->records.size == 0 && job->first_kept <= job->from)
        return journal_reader_copy_feed(p, job->from, job->max_bytes, &job->records);
    return model_hide_in_changes(pipeline_model(p), &job->records);
}

static void finish_journal_read(struct worker_job *w)
{
    struct journal_reader_job *job = container_of(w, struct journal_reader_job, job);
    struct journal_reader *r = job->reader;
    const bool is_behind =
        job->next > 0 && job->next <= feed_head_revision(pipeline_feed(r->pipeline));
    if (--r->job_count == 0 && is_behind && job->max_bytes <= MAX_AHEAD)
        start_read_ahead(r, job);
    if (job->result == 0 && w->run == run_journal_read)
        job->result = complete_chunk(r->pipeline, job);
    job->done(job);
}

int journal_reader_create(sd_event *loop, const char *journal_path, const struct pipeline *p,
                          struct journal_reader **ret)
{
    struct journal_reader *r = calloc(1, sizeof(*r));
    if (!r)
        return -ENOMEM;
    r->pipeline = p;
    r->journal_path = strdup(journal_path);
    int error = r->journal_path ? worker_create(loop, "reader", 1, &r->worker) : -ENOMEM;
    if (error < 0) {
        journal_reader_destroy(r);
        return error;
    }
    *ret = r;
    return 0;
}

static void journal_reader_submit(struct journal_reader *r, struct journal_reader_job *job,
                                  void (*run)(struct worker_job *w))
{
    job->reader = r;
    job->result = -ECANCELED;
    job->first_kept = job->next = 0;
    r->job_count++;
    job->job = (struct worker_job){.run = run, .done = finish_journal_read};
    worker_submit(r->worker, &job->job);
}

void journal_reader_read(struct journal_reader *r, struct journal_reader_job *job)
{
    journal_reader_submit(r, job, run_journal_read);
}

void journal_reader_find_time(struct journal_reader *r, struct journal_reader_job *job)
{
    journal_reader_submit(r, job, run_time_search);
}

void journal_reader_query(struct journal_reader *r, struct journal_reader_job *job)
{
    journal_reader_submit(r, job, run_journal_query);
}

void journal_reader_destroy(struct journal_reader *r)
{
    if (!r)
        return;
    worker_destroy(r->worker);
    journal_close(r->journal);
    buffer_fini(&r->ahead.records);
    free(r->journal_path);
    free(r);
}
