/* SPDX-License-Identifier: MIT */
#include "service/journal_reader.h"

#include <errno.h>
#include <string.h>

#include "base/macro.h"
#include "journal/journal.h"
#include "service/load.h"

struct journal_reader {
    struct worker *worker;
    const struct pipeline *pipeline;
    char *journal_path;
    struct journal *journal; /* used by the worker only, which opens it for the first job */
    uint64_t logged_damage;  /* revision of the newest damaged change that the worker has logged */
};

static int journal_reader_open(struct journal_reader *r)
{
    if (r->journal)
        return 0;
    struct journal_options options = {.read_only = true};
    _cleanup_free_ char *error = NULL;
    return journal_open(r->journal_path, &options, &r->journal, &error);
}

static void run_journal_read(struct worker_job *w)
{
    struct journal_reader_job *job = container_of(w, struct journal_reader_job, job);
    job->result = journal_reader_open(job->reader);
    if (job->result < 0)
        return;
    struct journal *j = job->reader->journal;
    job->result = journal_read(j, job->from, job->max_bytes, &job->records, &(size_t){0});
    const uint64_t damaged = job->result == 0 ? journal_damaged_change(j) : 0;
    /* For this reader the journal then begins after the damage, so its port reports the loss. */
    job->first_kept = damaged > 0 ? damaged + 1 : journal_first_revision(j);
    if (damaged > job->reader->logged_damage) {
        load_log_damaged_change(damaged);
        job->reader->logged_damage = damaged;
    }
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

static void finish_journal_read(struct worker_job *w)
{
    struct journal_reader_job *job = container_of(w, struct journal_reader_job, job);
    if (job->result == 0 && !job->query)
        job->result = model_hide_in_changes(pipeline_model(job->reader->pipeline), &job->records);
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
    job->first_kept = 0;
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
    free(r->journal_path);
    free(r);
}
