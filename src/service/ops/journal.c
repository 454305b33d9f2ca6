/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <string.h>

#include "base/macro.h"
#include "rpc/pdu.h"
#include "service/journal_reader.h"
#include "service/request.h"

/* The operations that read the history: old changes for all programs, and new ones for programs on
 * other machines, which cannot map the feed. */

#define MAX_READ (4u << 20)

/* ---- the journal ---- */

struct journal_call {
    struct journal_reader_job job;
    struct request *request;
};

/* Starts to read from the journal on the reader's thread. Returns REQUEST_PENDING or a Win32
 * code. */
static uint32_t journal_call_start(struct request *r, uint64_t from, uint32_t max_bytes,
                                   void (*done)(struct journal_reader_job *job))
{
    struct journal_call *c = request_alloc(r, sizeof(*c));
    /* The changes count against the client's quota while they are being read. */
    if (!c || !rpc_arena_charge(rpc_call_arena(r->call), max_bytes))
        return ERR_NOT_ENOUGH_MEMORY;
    *c = (struct journal_call){.job = {.from = from, .max_bytes = max_bytes, .done = done},
                               .request = r};
    journal_reader_read(r->service->reader, &c->job);
    return REQUEST_PENDING;
}

static uint32_t error_of_job(const struct journal_reader_job *job)
{
    return job->result == 0         ? ERR_SUCCESS
           : job->result == -ENOMEM ? ERR_NOT_ENOUGH_MEMORY
                                    : ERR_IO_DEVICE;
}

static void journal_call_reply(struct journal_call *c, int64_t *ret_first_kept,
                               struct rpc_bytes *ret_changes)
{
    _cleanup_(buffer_fini) struct buffer records = c->job.records; /* the reply frees c */
    if (c->job.result == 0)
        *ret_changes = (struct rpc_bytes){.data = records.data, .size = (uint32_t)records.size};
    *ret_first_kept = (int64_t)c->job.first_kept;
    request_reply(c->request, error_of_job(&c->job));
}

static void on_journal_read(struct journal_reader_job *job)
{
    struct journal_call *c = container_of(job, struct journal_call, job);
    struct private_ReadJournal *a = c->request->args;
    journal_call_reply(c, &a->first_kept, &a->changes);
}

PRIVATE_OPERATION(ReadJournal)
{
    return journal_call_start(r, (uint64_t)MAX(a->from, (int64_t)1), MIN(a->max_bytes, MAX_READ),
                              on_journal_read);
}

static uint32_t fill_service_info(const struct journal_call *c)
{
    const struct request *r = c->request;
    struct private_ServiceInfo *a = r->args;
    if (c->job.result < 0)
        return error_of_job(&c->job);
    a->pid = (uint32_t)getpid();
    a->first_revision = (int64_t)c->job.first_kept;
    a->last_revision = (int64_t)feed_head_revision(pipeline_feed(r->service->pipeline));
    uint32_t code = request_set_text(r, VERSION, &a->version);
    if (!code)
        code = request_set_text(r, model_cluster(request_model(r))->o.name, &a->cluster_name);
    return code ? code : request_set_text(r, r->service->options->node_name, &a->node_name);
}

static void on_first_revision_read(struct journal_reader_job *job)
{
    const struct journal_call *c = container_of(job, struct journal_call, job);
    buffer_fini(&job->records);
    request_answer(c->request, fill_service_info(c));
}

/* Reads no change: it needs only the oldest revision of the journal. */
PRIVATE_OPERATION(ServiceInfo)
{
    return journal_call_start(r, INT64_MAX, 0, on_first_revision_read);
}

static void on_revision_found(struct journal_reader_job *job)
{
    const struct journal_call *c = container_of(job, struct journal_call, job);
    struct private_FindRevision *a = c->request->args;
    /* The journal may have changes that are not published yet. */
    const uint64_t head = feed_head_revision(pipeline_feed(c->request->service->pipeline));
    a->revision = (int64_t)MIN(job->older, head);
    request_reply(c->request, error_of_job(job));
}

PRIVATE_OPERATION(FindRevision)
{
    struct journal_call *c = request_alloc(r, sizeof(*c));
    if (!c)
        return ERR_NOT_ENOUGH_MEMORY;
    *c =
        (struct journal_call){.job = {.time_ns = a->time, .done = on_revision_found}, .request = r};
    journal_reader_find_time(r->service->reader, &c->job);
    return REQUEST_PENDING;
}

/* ---- clients that follow the history ---- */

static void reply_with_feed_state(struct pipeline_wait *w, uint32_t sync_error)
{
    struct request *r = container_of(w, struct request, flight.wait);
    struct pipeline *p = r->service->pipeline;
    struct private_FeedState *a = r->args;
    a->revision = (int64_t)feed_head_revision(pipeline_feed(p));
    a->knows_states = !sync_error && pipeline_has_present_states(p);
    request_reply(r, request_set_text(r, pipeline_feed_obstacle(p), &a->obstacle));
}

PRIVATE_OPERATION(FeedState)
{
    struct pipeline *p = r->service->pipeline;
    r->flight.wait.done = reply_with_feed_state;
    if (pipeline_has_present_states(p) && pipeline_was_frozen(p))
        pipeline_sync(p, &r->flight.wait);
    else
        reply_with_feed_state(&r->flight.wait, ERR_SUCCESS);
    return REQUEST_PENDING;
}

/* Replies at once, also without quorum and while the model is reloaded. */
PRIVATE_OPERATION(FeedHead)
{
    const struct feed *feed = pipeline_feed(r->service->pipeline);
    a->revision = (int64_t)feed_head_revision(feed);
    a->quorate = feed_has_quorum(feed);
    request_reply(r, ERR_SUCCESS);
    return REQUEST_PENDING;
}

/* The last changes that were copied from the feed. Most followers ask for the same ones. */
struct feed_copy {
    uint64_t from;
    uint32_t max_bytes;
    struct buffer records; /* empty if the feed does not have the change `from` */
};

static void feed_copy_fini(struct feed_copy *copy)
{
    buffer_fini(&copy->records);
}

static void feed_copy_update(struct feed_copy *copy, const struct pipeline *p, uint64_t from,
                             uint32_t max_bytes)
{
    if (copy->from == from && copy->max_bytes == max_bytes)
        return;
    copy->from = from;
    copy->max_bytes = max_bytes;
    if (journal_reader_copy_feed(p, from, max_bytes, &copy->records) < 0)
        buffer_clear(&copy->records);
}

static void on_followed_changes_read(struct journal_reader_job *job)
{
    struct journal_call *c = container_of(job, struct journal_call, job);
    struct private_FollowJournal *a = c->request->args;
    journal_call_reply(c, &a->first_kept, &a->changes);
}

/* Answers FollowJournal with the changes that there are now: from the feed, or later from the
 * journal. */
static void reply_with_next_changes(struct request *r, struct feed_copy *copy)
{
    struct private_FollowJournal *a = r->args;
    const struct feed *feed = pipeline_feed(r->service->pipeline);
    const uint64_t from = (uint64_t)MAX(a->from, (int64_t)1);
    const uint32_t max_bytes = MIN(a->max_bytes, MAX_READ);
    uint32_t code = ERR_SUCCESS;
    a->quorate = feed_has_quorum(feed);
    if (from <= feed_head_revision(feed)) {
        feed_copy_update(copy, r->service->pipeline, from, max_bytes);
        if (copy->records.size > 0)
            a->changes = (struct rpc_bytes){.data = copy->records.data,
                                            .size = (uint32_t)copy->records.size};
        else
            code = journal_call_start(r, from, max_bytes, on_followed_changes_read);
    }
    if (code != REQUEST_PENDING)
        request_reply(r, code);
}

/* A call of FollowJournal that waits, in the call's arena. */
struct follower {
    struct request *request;
    struct follower *next, **link;
    sd_event_source *timeout;
};

/* Ends the wait, and returns the request that is still to be answered. */
static struct request *follower_remove(struct follower *f)
{
    *f->link = f->next;
    if (f->next)
        f->next->link = f->link;
    sd_event_source_disable_unref(f->timeout);
    rpc_call_on_gone(f->request->call, NULL, NULL);
    return f->request;
}

static void on_follower_gone(struct rpc_call *, void *data)
{
    request_reply(follower_remove(data), ERR_CANCELLED);
}

static int on_follower_timeout(sd_event_source *, uint64_t, void *data)
{
    _cleanup_(feed_copy_fini) struct feed_copy copy = {0};
    reply_with_next_changes(follower_remove(data), &copy);
    return 0;
}

void followers_published(struct service *s)
{
    _cleanup_(feed_copy_fini) struct feed_copy copy = {0};
    while (s->followers)
        reply_with_next_changes(follower_remove(s->followers), &copy);
}

PRIVATE_OPERATION(FollowJournal)
{
    struct service *s = r->service;
    const struct feed *feed = pipeline_feed(s->pipeline);
    if ((int64_t)feed_head_revision(feed) >= a->from || feed_has_quorum(feed) != a->quorate) {
        _cleanup_(feed_copy_fini) struct feed_copy copy = {0};
        reply_with_next_changes(r, &copy);
        return REQUEST_PENDING;
    }
    /* The default accuracy of 250 ms lets the loop serve the timeouts of many followers
     * together. */
    struct follower *f = request_alloc(r, sizeof(*f));
    if (!f ||
        sd_event_add_time_relative(s->loop, &f->timeout, CLOCK_MONOTONIC,
                                   (uint64_t)a->max_wait * 1000, 0, on_follower_timeout, f) < 0)
        return ERR_NOT_ENOUGH_MEMORY;
    f->request = r;
    f->next = s->followers;
    f->link = &s->followers;
    if (f->next)
        f->next->link = &f->next;
    s->followers = f;
    rpc_call_on_gone(r->call, on_follower_gone, f);
    return REQUEST_PENDING;
}
