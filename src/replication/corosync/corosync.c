/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/error.h"
#include "base/release.h"
#include "replication/corosync/internal.h"

/* Implements replication.h for a node of a Corosync cluster. It connects the protocol (replica.c)
 * with the group's messages (channel.c), the journal (jobs.c) and the service. internal.h shows the
 * state. */

/* Starts the next piece of work. Runs after each event. */
void corosync_step(struct corosync_replication *c)
{
    if (!c->replica || is_out_of_group(c))
        return;
    jobs_publish(c);
    if (is_out_of_group(c)) /* the service lacks an entry, so this node must not lead */
        return;
    leave_group_on_error(c, replica_tend_voters(c->replica));
    leader_propose_batch(c);
    if (has_running_job(c) || jobs_start_next(c))
        return;
    /* The rest reads the journal. */
    if (!is_leader(c) && replica_may_propose(c->replica))
        leader_take_lead(c);
    catch_up_ask(c);
    membership_renumber_voters(c);
}

int corosync_add_timer(struct corosync_replication *c, sd_event_time_handler_t handler,
                       sd_event_source **ret)
{
    int r = sd_event_add_time_relative(c->options.loop, ret, CLOCK_MONOTONIC, 0,
                                       TIMER_ACCURACY_USEC, handler, c);
    if (r >= 0)
        r = sd_event_source_set_enabled(*ret, SD_EVENT_OFF);
    return r < 0 ? r : 0;
}

void corosync_start_timer(sd_event_source *timer, uint64_t after_usec)
{
    sd_event_source_set_time_relative(timer, after_usec);
    sd_event_source_set_enabled(timer, SD_EVENT_ONESHOT);
}

/* ---- messages ---- */

static void send_to_group(void *context, struct buffer *message)
{
    struct corosync_replication *c = context;
    channel_send(c->channel, message, false);
}

void corosync_send_signal(struct corosync_replication *c, uint32_t type)
{
    struct buffer m = {0};
    buffer_append_u32(&m, type);
    send_to_group(c, &m);
}

/* The primary starts a copy of what the node's journal lacks. */
static void handle_copy_wanted(struct corosync_replication *c, const struct replica_info *info,
                               uint32_t node, struct reader *in)
{
    uint64_t history = reader_u64(in), after = reader_u64(in), revision = reader_u64(in);
    uint32_t number = reader_u32(in);
    if (in->failed || info->primary != channel_self(c->channel) || node == info->primary)
        return;
    jobs_apply_now(c); /* a copy has only applied entries; the node asks again for the rest */
    bool is_same = history == info->history;
    copy_ask(c->copy, node, number, is_same ? after : 0, is_same ? revision : 0);
}

static void on_group_message(void *context, uint32_t node, const void *data, size_t size)
{
    struct corosync_replication *c = context;
    struct reader in = reader_over(data, size);
    const uint32_t type = reader_u32(&in);
    struct replica_info info, after;
    if (calls_receive(c->calls, node, data, size) || !c->replica || is_out_of_group(c))
        return;
    replica_get_info(c->replica, &info);
    switch (type) {
    case MESSAGE_LEADS:
        if (node == info.primary && !info.is_foreign)
            leader_found(c);
        break;
    case MESSAGE_HEARTBEAT:
        if (node == info.primary && !info.is_foreign)
            heartbeat_receive(c, &in);
        break;
    case MESSAGE_ABLE:
        leader_yield_if_unable(c);
        break;
    case MESSAGE_REQUEST:
        if (is_leader(c))
            leave_group_on_error(c, requests_receive(c->requests, node, data, size));
        break;
    case MESSAGE_COPY_WANTED:
        handle_copy_wanted(c, &info, node, &in);
        break;
    case MESSAGE_COPY_PART:
        if (c->options.copying)
            c->options.copying(c->options.context);
        if (node == info.primary)
            leave_group_on_error(c, catch_up_receive(c, &in));
        break;
    case MESSAGE_COPY_TAKEN:
        copy_taken(c->copy, node);
        break;
    default:
        if (type >= MESSAGE_OTHER) /* the message is from a later version */
            break;
        leave_group_on_error(c, replica_message(c->replica, node, data, size));
        replica_get_info(c->replica, &after);
        if (info.epoch && !after.epoch) /* a recovered history replaces this one */
            leader_end_epoch(c);
        if (after.contender != info.contender || after.is_foreign != info.is_foreign ||
            after.releases.older != info.releases.older)
            report_missing_leader(c); /* the log and refusals may still speak of an election */
        if (after.must_rejoin)
            channel_rejoin(c->channel);
        break;
    }
    corosync_step(c);
}

static void on_channel_drained(void *context)
{
    struct corosync_replication *c = context;
    copy_step(c->copy);
}

static void on_copy_damaged(void *context)
{
    leave_group(context, -EUCLEAN);
}

/* ---- methods ---- */

/* The flag is ignored, because every job looks for room: see run_journal_job(). */
static void corosync_store(struct replication *r, struct journal_batch *b, bool)
{
    struct corosync_replication *c = corosync_of(r);
    leader_store(c, b);
    corosync_step(c);
}

/* Restarts the service. Another node leads until this one has read its journal. */
static void corosync_reload(struct replication *r, uint32_t)
{
    const struct corosync_replication *c = corosync_of(r);
    c->host.ended(c->host.context, 0, END_AND_START);
}

static uint32_t corosync_request(struct replication *r, const struct model_command *command,
                                 struct replication_request *q)
{
    struct corosync_replication *c = corosync_of(r);
    if (c->leader.leadership == LEADER_MISSING)
        return ERR_CLUSTER_NODE_NOT_READY;
    int e = requests_add(c->requests, command, q,
                         c->leader.leadership == LEADER_KNOWN && !is_corosync_waiting(c));
    return e < 0 ? ERR_NOT_ENOUGH_MEMORY : ERR_SUCCESS;
}

static void corosync_identify(const struct replication *r, const struct replication_request *q,
                              char id[REPLICATION_ID_SIZE])
{
    requests_identify(corosync_of(r)->requests, q, id);
}

static void corosync_withdraw(struct replication *r, struct replication_request *q)
{
    requests_withdraw(corosync_of(r)->requests, q);
}

static uint32_t corosync_call(struct replication *r, uint32_t node, const void *question,
                              size_t size, struct replication_call *q)
{
    return calls_ask(corosync_of(r)->calls, node, question, size, q);
}

static void corosync_reply(struct replication *r, uint64_t number, uint32_t code,
                           const void *answer, size_t size)
{
    calls_reply(corosync_of(r)->calls, number, code, answer, size);
}

static void corosync_answer(struct replication *r, uint64_t number, uint32_t code,
                            const char *reason)
{
    requests_answer(corosync_of(r)->requests, number, code, reason);
}

static uint64_t corosync_adopt(struct replication *r, const char *request_id)
{
    return requests_adopt(corosync_of(r)->requests, request_id);
}

static bool corosync_has_answers(const struct replication *r)
{
    return requests_have_answers(corosync_of(r)->requests);
}

static void corosync_fenced(struct replication *r, uint32_t node, bool is_fenced)
{
    struct corosync_replication *c = corosync_of(r);
    if (!c->replica)
        return;
    leave_group_on_error(c, replica_set_peer_ended(c->replica, node, is_fenced));
    corosync_step(c);
}

/* The fencing of a member says nothing about its next loss. */
static void corosync_fenced_without_proof(struct replication *r, uint32_t node)
{
    struct corosync_replication *c = corosync_of(r);
    if (!membership_has_node(c, node))
        c->membership.fenced_unproven = node;
}

static void corosync_set_able(struct replication *r, bool is_able)
{
    leader_set_able(corosync_of(r), is_able);
}

static bool corosync_leave(struct replication *r)
{
    channel_set_on(corosync_of(r)->channel, false);
    return false;
}

/* ---- beginning and end ---- */

static void corosync_free(struct replication *r)
{
    struct corosync_replication *c = corosync_of(r);
    membership_close(c);
    copy_destroy(c->copy);
    worker_destroy(c->jobs.worker);
    worker_abandon(c->waiting.inspector, 1);
    channel_destroy(c->channel);
    if (c->requests)
        requests_give_up(c->requests, ERR_RPC_S_CALL_FAILED,
                         "the service of this node is stopping");
    requests_destroy(c->requests);
    calls_destroy(c->calls);
    replica_destroy(c->replica);
    jobs_forget_replica(c);
    catch_up_cancel(c);
    sd_event_source_disable_unref(c->leader.timeout);
    sd_event_source_disable_unref(c->heartbeat.tick);
    sd_event_source_disable_unref(c->jobs.apply_soon);
    sd_event_source_disable_unref(c->waiting.timer);
    free(c->journal_path);
    free(c);
}

static uint32_t parse_release(const char *version)
{
    char *dot;
    const unsigned long major = strtoul(version, &dot, 10);
    return RELEASE(major, (uint32_t)strtoul(dot + 1, NULL, 10));
}

int corosync_create_replica(struct corosync_replication *c)
{
    const struct replica_host host = {
        .send = send_to_group,
        .write = jobs_on_write,
        .commit = jobs_on_commit,
        .reader = &corosync_reader,
        .release = {.own = parse_release(VERSION), .oldest = parse_release(RELEASE_OLDEST)},
        .context = c};
    struct replica_disk disk = {0};
    int r = corosync_read_disk(c->options.journal, &disk);
    disk.has_lost_journal = c->options.has_lost_journal;
    if (r == 0)
        r = replica_create(&host, channel_self(c->channel), &disk, &c->replica);
    entries_free(disk.pending);
    if (r < 0)
        return r;
    c->history = disk.history;
    jobs_continue_after(c, disk.published);
    replica_set_can_lead(c->replica, c->leader.can_lead);
    requests_set_self(c->requests, channel_self(c->channel));
    return 0;
}

static int corosync_create_parts(struct corosync_replication *c, const struct group_methods *group)
{
    const struct requests_options requests = {
        .host = &c->host, .send = send_to_group, .context = c, .message_type = MESSAGE_REQUEST};
    const struct channel_events events = {.members = membership_on_members,
                                          .ring = membership_on_ring,
                                          .message = on_group_message,
                                          .drained = on_channel_drained,
                                          .delivered = waiting_on_delivery,
                                          .context = c};
    sd_event *loop = c->options.loop;
    const struct calls_options calls = {.loop = loop,
                                        .host = &c->host,
                                        .send = send_to_group,
                                        .context = c,
                                        .question_type = MESSAGE_QUESTION,
                                        .answer_type = MESSAGE_ANSWER};
    c->journal_path = strdup(c->options.journal_path);
    int r = c->journal_path ? catch_up_init(c) : -ENOMEM;
    if (r == 0)
        r = requests_create(&requests, &c->requests);
    if (r == 0)
        r = calls_create(&calls, &c->calls);
    if (r == 0)
        r = jobs_init(c);
    if (r == 0)
        r = channel_create(loop, group, &events, &c->channel);
    if (r == 0)
        r = copy_create(loop, c->options.journal_path, c->channel, MESSAGE_COPY_PART,
                        on_copy_damaged, c, &c->copy);
    if (r == 0)
        r = leader_init(c);
    if (r == 0)
        r = heartbeat_init(c);
    if (r == 0)
        r = waiting_init(c);
    return r < 0 ? r : membership_init(c);
}

int replication_corosync_create(const struct replication_corosync_options *options,
                                const struct replication_host *host, struct replication **ret,
                                char **ret_error)
{
    static const struct replication_methods methods = {.store = corosync_store,
                                                       .reload = corosync_reload,
                                                       .free = corosync_free,
                                                       .request = corosync_request,
                                                       .identify = corosync_identify,
                                                       .withdraw = corosync_withdraw,
                                                       .call = corosync_call,
                                                       .reply = corosync_reply,
                                                       .answer = corosync_answer,
                                                       .adopt = corosync_adopt,
                                                       .has_answers = corosync_has_answers,
                                                       .fenced = corosync_fenced,
                                                       .fenced_without_proof =
                                                           corosync_fenced_without_proof,
                                                       .set_able = corosync_set_able,
                                                       .set_quorum = leader_set_quorum,
                                                       .set_lagging = heartbeat_set_lagging,
                                                       .is_stalled = heartbeat_is_stalled,
                                                       .leader = corosync_leader,
                                                       .find_peer = membership_find_peer,
                                                       .needs = corosync_needs,
                                                       .describe = corosync_describe,
                                                       .recover = corosync_recover,
                                                       .restore = corosync_restore,
                                                       .leave = corosync_leave};
    const struct group_methods *group = NULL;
    int r = group_load(options->module, &group, ret_error);
    if (r < 0)
        return r;
    struct corosync_replication *c = calloc(1, sizeof(*c));
    if (!c)
        return -ENOMEM;
    c->r.methods = &methods;
    c->options = *options;
    c->host = *host;
    r = corosync_create_parts(c, group);
    if (r < 0) {
        corosync_free(&c->r);
        return r;
    }
    *ret = &c->r;
    return 0;
}
