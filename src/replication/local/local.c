/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <string.h>
#include <sys/random.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/macro.h"
#include "base/worker.h"
#include "journal/entries.h"
#include "replication/replication.h"

/* A node that always leads and has no peers. A batch goes straight to the journal, on a thread of
 * its own. */

struct local_replication {
    struct replication r;
    struct replication_host host;
    uint64_t last_number; /* number of the last request */
    /* A request is in one of these lists. */
    struct replication_request *asked;                    /* the engine has not answered */
    struct replication_request *answered, **answered_end; /* the next batch has their changes */
    struct replication_request *committing;               /* the running commit has their changes */

    struct journal *journal;
    struct worker *committer;
    struct worker_job commit;
    const struct journal_batch *batch; /* batch of the running commit, or NULL */
    int64_t began_ms;                  /* its start, by CLOCK_MONOTONIC */
    bool seeks_room;
    int result;
    enum journal_room room;
    uint32_t error; /* error of reload(); 0 while the service trusts its model */
    sd_event_source *reload;
};

static struct local_replication *local_of(const struct replication *r)
{
    return (struct local_replication *)container_of(r, struct local_replication, r);
}

/* ---- requests ---- */

static uint32_t local_request(struct replication *r, const struct model_command *command,
                              struct replication_request *q)
{
    struct local_replication *l = local_of(r);
    q->token = ++l->last_number;
    q->next = l->asked;
    l->asked = q;
    l->host.execute(l->host.context, q->token, command);
    return ERR_SUCCESS;
}

static void local_answer(struct replication *r, uint64_t number, uint32_t code, const char *reason)
{
    struct local_replication *l = local_of(r);
    struct replication_request **at = &l->asked;
    while (*at && (*at)->token != number)
        at = &(*at)->next;
    struct replication_request *q = *at;
    if (!q) /* the request is the engine's own */
        return;
    *at = q->next;
    q->next = NULL;
    q->code = code;
    q->reason = reason && *reason ? strdup(reason) : NULL;
    *l->answered_end = q;
    l->answered_end = &q->next;
}

static bool local_has_answers(const struct replication *r)
{
    return local_of(r)->answered;
}

static void report_answers(struct replication_request *q)
{
    while (q) {
        struct replication_request *next = q->next;
        _cleanup_free_ char *reason = q->reason;
        q->answered(q, q->code, reason ? reason : "");
        q = next;
    }
}

static void report_failures(struct replication_request *q, uint32_t error)
{
    while (q) {
        struct replication_request *next = q->next;
        free(q->reason);
        q->failed(q, error, "");
        q = next;
    }
}

/* ---- the journal ---- */

static void local_run_commit(struct worker_job *job)
{
    struct local_replication *l = container_of(job, struct local_replication, commit);
    l->result = l->seeks_room ? journal_test_disk(l->journal) : 0;
    if (l->result == 0)
        l->result = journal_commit(l->journal, l->batch);
    l->room = journal_room(l->journal);
}

static void local_schedule_load(struct local_replication *l)
{
    sd_event_source_set_enabled(l->reload, SD_EVENT_ONESHOT);
}

static void local_end_commit(struct local_replication *l)
{
    const int result = l->result;
    if (result == -ENOTRECOVERABLE) { /* no request gets an answer */
        l->host.ended(l->host.context, result, END_SERVICE);
        return;
    }
    struct replication_request *done = TAKE_PTR(l->committing);
    l->batch = NULL;
    l->host.stored(l->host.context, result, l->room); /* the service may store the next batch */
    if (result < 0)
        report_failures(done, replication_error(result));
    else
        report_answers(done);
    if (l->error)
        local_schedule_load(l);
}

static void on_local_commit_done(struct worker_job *job)
{
    struct local_replication *l = container_of(job, struct local_replication, commit);
    if (l->result != -ECANCELED) /* local_free() also ends a job that has not run */
        local_end_commit(l);
}

static void local_store(struct replication *r, struct journal_batch *b, bool seeks_room)
{
    struct local_replication *l = local_of(r);
    l->committing = TAKE_PTR(l->answered);
    l->answered_end = &l->answered;
    l->batch = b;
    l->began_ms = clock_now_ms(CLOCK_MONOTONIC);
    l->seeks_room = seeks_room;
    const bool is_empty = b->row_count == 0 && b->changes.size == 0;
    l->result = is_empty ? 0 : -ECANCELED; /* until the job has run */
    if (is_empty)
        local_end_commit(l);
    else
        worker_submit(l->committer, &l->commit);
}

static bool local_is_stalled(const struct replication *r)
{
    const struct local_replication *l = local_of(r);
    return l->batch && (clock_now_ms(CLOCK_MONOTONIC) - l->began_ms) / 1000 >= REPLICATION_STALL_S;
}

static void local_reload(struct replication *r, uint32_t error)
{
    struct local_replication *l = local_of(r);
    l->error = error;
    local_schedule_load(l);
}

static int on_local_reload(sd_event_source *, void *context)
{
    struct local_replication *l = context;
    if (l->batch) /* local_end_commit() schedules this again */
        return 0;
    struct replication_request *answered = TAKE_PTR(l->answered);
    const uint32_t error = l->error;
    l->answered_end = &l->answered;
    l->error = ERR_SUCCESS;
    report_failures(TAKE_PTR(l->asked), ERR_RPC_S_CALL_FAILED);
    report_failures(answered, error);
    l->host.load(l->host.context);
    return 0;
}

/* ---- other nodes: there are none ---- */

static uint32_t local_call(struct replication *, uint32_t, const void *, size_t,
                           struct replication_call *)
{
    return ERR_HOST_NODE_NOT_AVAILABLE;
}

static void local_reply(struct replication *, uint64_t, uint32_t, const void *, size_t)
{
    INVARIANT(false); /* no other node asks this one */
}

static void local_fenced(struct replication *, uint32_t, bool)
{
}

static void local_set_lagging(struct replication *, bool)
{
}

static void local_set_able(struct replication *, bool)
{
}

static uint32_t local_leader(const struct replication *)
{
    return 0;
}

static char *local_needs(const struct replication *, uint32_t)
{
    return NULL;
}

static int local_describe(const struct replication *, const char *, struct buffer *json)
{
    return buffer_printf(json, "{\"nodes\":[],\"leader\":\"\",\"away\":\"\"}");
}

static uint32_t local_recover(struct replication *, uint32_t, struct buffer *text)
{
    buffer_printf(
        text, "this cluster has one node, which waits for no other; there is nothing to recover");
    return ERR_CALL_NOT_IMPLEMENTED;
}

static uint32_t local_restore(struct replication *, struct journal *restored, bool, struct buffer *)
{
    struct journal_write w = {.sync = true};
    if (getrandom(&w.history, sizeof(w.history), 0) != sizeof(w.history))
        return ERR_IO_DEVICE;
    int e = journal_write(restored, &w);
    return e < 0 ? error_from_errno(e) : ERR_SUCCESS;
}

static bool local_leave(struct replication *)
{
    return true;
}

/* ---- beginning and end ---- */

static void local_free(struct replication *r)
{
    struct local_replication *l = local_of(r);
    worker_destroy(l->committer);
    report_failures(l->committing, ERR_IO_DEVICE);
    report_failures(l->answered, ERR_CLUSTER_NODE_SHUTTING_DOWN);
    report_failures(l->asked, ERR_RPC_S_CALL_FAILED);
    sd_event_source_disable_unref(l->reload);
    free(l);
}

int replication_local_create(sd_event *loop, struct journal *j, const struct replication_host *host,
                             struct replication **ret)
{
    static const struct replication_methods methods = {.request = local_request,
                                                       .answer = local_answer,
                                                       .has_answers = local_has_answers,
                                                       .store = local_store,
                                                       .reload = local_reload,
                                                       .call = local_call,
                                                       .reply = local_reply,
                                                       .fenced = local_fenced,
                                                       .set_able = local_set_able,
                                                       .set_lagging = local_set_lagging,
                                                       .is_stalled = local_is_stalled,
                                                       .leader = local_leader,
                                                       .needs = local_needs,
                                                       .describe = local_describe,
                                                       .recover = local_recover,
                                                       .restore = local_restore,
                                                       .leave = local_leave,
                                                       .free = local_free};
    struct local_replication *l = calloc(1, sizeof(*l));
    if (!l)
        return -ENOMEM;
    l->r.methods = &methods;
    l->host = *host;
    l->answered_end = &l->answered;
    l->journal = j;
    l->room = journal_room(j);
    l->commit = (struct worker_job){.run = local_run_commit, .done = on_local_commit_done};
    int r = worker_create(loop, "committer", 1, &l->committer);
    if (r == 0)
        r = sd_event_add_defer(loop, &l->reload, on_local_reload, l);
    if (r >= 0)
        r = sd_event_source_set_enabled(l->reload, SD_EVENT_OFF);
    if (r < 0) {
        local_free(&l->r);
        return r;
    }
    *ret = &l->r;
    return 0;
}
