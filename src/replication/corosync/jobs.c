/* SPDX-License-Identifier: MIT */
#include <errno.h>

#include "journal/entries.h"
#include "replication/corosync/internal.h"

/* Writes the journal on a thread, one job at a time, and publishes committed entries.
 *
 * A committed entry is published at once. It is already on disk, in the tail, so it is applied to
 * the journal's tables later, together with others. */

#define APPLY_AFTER_USEC 20000u
#define APPLY_AFTER_ENTRIES 64u
/* A reader that the feed has overrun reads the journal. So a batch that alone could overrun a
 * reader is applied before it is published. */
#define LARGE_BATCH_SIZE (32u << 10)

static bool has_unapplied_entries(const struct jobs *j)
{
    return j->last_committed != j->last_applied;
}

/* ---- on the journal's thread ---- */

/* Sends the ACK from this thread, because the waiting program would also wait for each switch of
 * threads. */
static bool acknowledge_write(struct corosync_replication *c)
{
    _cleanup_(buffer_fini) struct buffer m = {0};
    return replica_acknowledge(c->jobs.job.write, &m) == 0 && m.size > 0 &&
           channel_send_now(c->channel, &m);
}

static void run_journal_job(struct worker_job *base)
{
    struct corosync_replication *c = container_of(base, struct corosync_replication, jobs.job.base);
    struct journal_job *job = &c->jobs.job;
    struct journal *j = c->options.journal;
    job->result = journal_make_room(j); /* a full disk may have room again */
    if (job->result == 0 && job->kind == JOB_IMPORT) {
        const struct buffer *part = &c->catch_up.parts->data;
        job->result = journal_copy_import(j, part->data, part->size);
    } else if (job->result == 0) {
        job->result = corosync_write(j, job->apply_to, job->write);
    }
    job->has_acknowledged = job->result == 0 && job->write && acknowledge_write(c);
    job->room = journal_room(j);
}

/* ---- a job starts and ends ---- */

static void submit_journal_job(struct corosync_replication *c)
{
    struct jobs *j = &c->jobs;
    struct journal_job *job = &j->job;
    const bool imports = c->catch_up.parts && !j->next_write && !has_unapplied_entries(j);
    /* A reload of the model comes first: under load the replica always has a write. */
    const bool only_applies = j->must_reload_model && has_unapplied_entries(j);
    job->kind = imports ? JOB_IMPORT : JOB_WRITE;
    if (imports)
        replica_hold(c->replica);
    job->write = imports || only_applies ? NULL : TAKE_PTR(j->next_write);
    /* Committed entries must not be cut with the rest of the tail. */
    const bool applies = !job->write || job->write->cut || j->must_apply ||
                         j->last_committed - j->last_applied >= APPLY_AFTER_ENTRIES;
    job->apply_to = applies ? j->last_committed : j->last_applied;
    worker_submit(j->worker, &job->base);
}

/* Returns whether something waits until the committed entries are applied. */
static bool is_apply_awaited(const struct corosync_replication *c)
{
    const struct jobs *j = &c->jobs;
    return j->must_apply || j->unpublished || j->must_reload_model ||
           replica_needs_copy(c->replica) || (!is_leader(c) && replica_may_propose(c->replica));
}

bool jobs_start_next(struct corosync_replication *c)
{
    struct jobs *j = &c->jobs;
    if (j->must_reload_model && !has_unapplied_entries(j))
        jobs_reload_model(c);
    if (!j->next_write && !c->catch_up.parts && !(has_unapplied_entries(j) && is_apply_awaited(c)))
        return false;
    submit_journal_job(c);
    return true;
}

/* Each of these two returns 0, or the error with which the node leaves the group. */
static int finish_import_job(struct corosync_replication *c, int result)
{
    if (result == -ESTALE || result == -EINVAL) { /* the node asks for a new copy */
        catch_up_cancel(c);
        return replica_release(c->replica);
    }
    return result < 0 ? result : catch_up_imported(c, result > 0);
}

static int finish_write_job(struct corosync_replication *c, int result)
{
    struct jobs *j = &c->jobs;
    if (result < 0)
        return result;
    j->last_applied = j->job.apply_to;
    j->must_apply = j->must_apply && has_unapplied_entries(j);
    return TAKE_PTR(j->job.write) ? replica_written(c->replica, j->job.has_acknowledged)
                                  : replica_applied(c->replica);
}

static void on_journal_job_done(struct worker_job *base)
{
    struct corosync_replication *c = container_of(base, struct corosync_replication, jobs.job.base);
    struct journal_job *job = &c->jobs.job;
    const enum job_kind kind = job->kind;
    const int result = job->result;
    job->kind = JOB_NONE;
    if (c->membership.participation == NODE_CLOSING)
        return;
    c->jobs.room = job->room;
    if (result == -ENOTRECOVERABLE) { /* a sync has failed */
        c->host.ended(c->host.context, result, END_SERVICE);
        return;
    }
    leader_update_offer(c);
    leave_group_on_error(c, kind == JOB_IMPORT ? finish_import_job(c, result)
                                               : finish_write_job(c, result));
    corosync_step(c);
}

void jobs_on_write(void *context, const struct replica_write *w)
{
    struct corosync_replication *c = context;
    c->jobs.next_write = w;
}

/* ---- committed entries ---- */

void jobs_on_commit(void *context, struct entry *e)
{
    struct jobs *j = &((struct corosync_replication *)context)->jobs;
    int is_timer_on = 0;
    sd_event_source_get_enabled(j->apply_soon, &is_timer_on);
    if (!is_timer_on)
        corosync_start_timer(j->apply_soon, APPLY_AFTER_USEC);
    j->last_committed = e->number;
    *j->unpublished_end = e;
    j->unpublished_end = &e->next;
}

/* Gives the service an entry whose batch it does not have. */
static int publish_entry(struct corosync_replication *c, const struct entry *e)
{
    struct journal_batch b = {0};
    int r = e->batch.size > 0 ? journal_batch_decode(e->batch.data, e->batch.size, &b) : 0;
    if (r == 0 && e->number > c->jobs.last_published && e->batch.size > 0)
        c->host.committed(c->host.context, &b);
    if (r == 0) { /* otherwise the service gets the entry after the node has joined again */
        c->jobs.last_published = MAX(c->jobs.last_published, e->number);
        membership_follow_batch(c, &b);
        r = requests_committed(c->requests, &b);
    }
    journal_batch_fini(&b);
    return r;
}

/* A program that hears of an incident may ask for it at once, and the archive is read from the
 * journal too. */
static bool must_be_applied_first(const struct entry *e)
{
    return e->batch.size >= LARGE_BATCH_SIZE ||
           journal_batch_has_type(e->batch.data, e->batch.size, JOURNAL_ARCHIVE_TYPE);
}

void jobs_publish(struct corosync_replication *c)
{
    struct jobs *j = &c->jobs;
    while (!is_out_of_group(c) && j->unpublished &&
           (j->unpublished->number <= j->last_applied || !must_be_applied_first(j->unpublished))) {
        struct entry *e = j->unpublished;
        j->unpublished = TAKE_PTR(e->next);
        if (!j->unpublished)
            j->unpublished_end = &j->unpublished;
        if (leader_finish_batch(c, e->number))
            j->last_published = MAX(j->last_published, e->number);
        else
            leave_group_on_error(c, publish_entry(c, e));
        entries_free(e);
    }
}

void jobs_apply_now(struct corosync_replication *c)
{
    c->jobs.must_apply = true;
}

static int on_apply_timer(sd_event_source *, uint64_t, void *context)
{
    jobs_apply_now(context);
    corosync_step(context);
    return 0;
}

/* ---- the node starts over ---- */

void jobs_reload_model_later(struct corosync_replication *c)
{
    c->jobs.must_reload_model = true;
}

void jobs_reload_model(struct corosync_replication *c)
{
    c->jobs.must_reload_model = false;
    c->host.load(c->host.context);
    leave_group_on_error(c, requests_loaded(c->requests, c->options.journal));
}

/* The next replica and the service's model are made from the journal's tables. Both would lack a
 * published entry that is only in the tail. */
int jobs_apply_published(struct corosync_replication *c)
{
    const struct jobs *j = &c->jobs;
    if (j->last_published <= j->last_applied)
        return 0;
    return corosync_write(c->options.journal, j->last_published, NULL);
}

void jobs_forget_replica(struct corosync_replication *c)
{
    struct jobs *j = &c->jobs;
    entries_free(TAKE_PTR(j->unpublished));
    j->unpublished_end = &j->unpublished;
    j->next_write = j->job.write = NULL;
    j->must_reload_model = true;
}

void jobs_continue_after(struct corosync_replication *c, uint64_t entry)
{
    c->jobs.last_applied = c->jobs.last_committed = c->jobs.last_published = entry;
}

int jobs_init(struct corosync_replication *c)
{
    struct jobs *j = &c->jobs;
    j->job.base = (struct worker_job){.run = run_journal_job, .done = on_journal_job_done};
    j->unpublished_end = &j->unpublished;
    int r = worker_create(c->options.loop, "committer", 1, &j->worker);
    return r < 0 ? r : corosync_add_timer(c, on_apply_timer, &j->apply_soon);
}
