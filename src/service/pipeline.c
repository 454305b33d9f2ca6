/* SPDX-License-Identifier: MIT */

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/log.h"
#include "base/macro.h"
#include "base/text.h"
#include "engine/pacemaker/request_note.h"
#include "service/explain.h"
#include "service/load.h"
#include "service/pipeline_internal.h"
#include "service/retry.h"

/* The way of a request, the same with and without a cluster:
 *
 *   pipeline_request() → replication → on_execute() on the node that leads → engine →
 *   on_engine_store() fills the open batch → submit_batch() → replication → on_stored(), when the
 *   batch is durable → batch_is_durable() publishes it → replication → on_answered() */

#define RETRY_ACCURACY_USEC 10000u

int pipeline_storage_errno(uint32_t error)
{
    if (error == ERR_DISK_FULL)
        return -ENOSPC;
    return error == ERR_NOT_ENOUGH_MEMORY ? -ENOMEM : -EIO;
}

/* Returns whether the model has changes that the journal will never get. */
static bool is_failing(const struct pipeline *p)
{
    return p->error != ERR_SUCCESS && p->phase != PHASE_REFUSING;
}

/* ---- the engine ---- */

int pipeline_start_engine(struct pipeline *p)
{
    int r = p->options.create_engine(&p->engine);
    if (r < 0)
        return r;
    p->options.engine.model = p->model;
    p->is_checked = false;
    return p->engine->methods->start(p->engine, &p->options.engine);
}

void pipeline_end_engine(struct pipeline *p)
{
    if (p->engine)
        p->engine->methods->free(p->engine);
    p->engine = NULL;
}

/* ---- failures ---- */

static void set_refusal(struct pipeline *p, uint32_t error)
{
    if (!p->refusal)
        p->refusal_ns = clock_now_ns(CLOCK_REALTIME);
    p->refusal = error;
}

/* Marks the model as wrong. It may be called at any time. On a single node on_load() follows when
 * neither the engine nor the journal is in use. In a cluster the service restarts. */
static void pipeline_fail(struct pipeline *p, uint32_t error)
{
    if (p->phase == PHASE_RUNNING || p->phase == PHASE_REFUSING)
        p->phase = PHASE_FAILED;
    p->error = error;
    set_refusal(p, error);
    p->replication->methods->reload(p->replication, error);
}

static void schedule_disk_retry(struct pipeline *p)
{
    p->retry_usec = retry_delay_after(p->retry_usec);
    sd_event_source_set_time_relative(p->retry, p->retry_usec);
    sd_event_source_set_enabled(p->retry, SD_EVENT_ONESHOT);
}

static void commit_failed(struct pipeline *p, struct batch *lost, int result)
{
    const uint32_t error = replication_error(result);
    const bool was_test = lost->is_test;
    if (!p->refusal && result == -EUCLEAN)
        log_error(
            "journal_damaged state_dir=%s consequence=%s", log_quote(p->options.engine.state_dir),
            log_quote("changes are refused; stop the service, and run 'clusportd --recover'"));
    else if (!p->refusal)
        log_error(
            "commit_failed error=%s state_dir=%s consequence=%s", log_quote(strerror(-result)),
            log_quote(p->options.engine.state_dir),
            log_quote("changes are refused until the disk works again; free some space there or "
                      "repair it"));
    batch_answer(lost, error);
    batch_fini(lost);
    if (was_test)
        schedule_disk_retry(p);
    else
        pipeline_fail(p, error);
}

void pipeline_drop_open(struct pipeline *p, uint32_t error)
{
    struct batch lost = p->open;
    p->open = (struct batch){0};
    batch_answer(&lost, error);
    batch_fini(&lost);
}

/* Replaces the wrong model with what is on disk. The next engine starts after a test commit. */
static void reload_after_failure(struct pipeline *p)
{
    pipeline_end_engine(p);
    pipeline_drop_open(p, p->error);
    if (p->phase == PHASE_STOPPING || p->is_shutting_down) {
        p->options.stopped(p->options.context, pipeline_storage_errno(p->error));
        return;
    }
    struct model *fresh = NULL;
    _cleanup_free_ char *damage = NULL;
    int r = load_model(p->journal, &fresh, &damage);
    if (r == 0 && !model_cluster(fresh)) {
        model_destroy(fresh);
        log_error("cluster_not_made error=%s", log_quote(error_sentence(p->error)));
        p->options.stopped(p->options.context, -ECANCELED);
        return;
    }
    if (r < 0) {
        log_error("reload_failed error=%s", log_quote(damage ? damage : strerror(-r)));
        p->options.stopped(p->options.context, r);
        return;
    }
    pipeline_replace_model(p, fresh);
    p->phase = PHASE_REFUSING;
    p->options.engine.recorded_until_ns = 0;
    schedule_disk_retry(p);
    pipeline_report_ready(p);
}

/* Starts a new engine. on_engine_caught_up() accepts changes again, when the changes of the
 * engine's start are durable. */
static void resume_after_test_commit(struct pipeline *p)
{
    p->phase = PHASE_RUNNING;
    p->error = ERR_SUCCESS;
    int r = pipeline_start_engine(p);
    if (r < 0) {
        log_error("engine_failed error=%s", log_quote(strerror(-r)));
        p->options.stopped(p->options.context, r);
    }
}

/* ---- room ---- */

void pipeline_accept_changes(struct pipeline *p)
{
    if (p->refusal)
        log_info("commit_works consequence=%s", log_quote("changes are accepted again"));
    p->refusal = ERR_SUCCESS;
    free(TAKE_PTR(p->refusal_reason));
    p->retry_usec = 0;
}

static void refuse_changes(struct pipeline *p)
{
    free(p->refusal_reason);
    p->refusal_reason = explain_no_room(p->room, p->options.engine.state_dir);
    if (!p->refusal)
        log_error("no_room reason=%s consequence=%s",
                  log_quote(p->refusal_reason ? p->refusal_reason : ""),
                  log_quote("changes by programs are refused until then; applications are "
                            "monitored and restarted as always"));
    set_refusal(p, ERR_DISK_FULL);
    schedule_disk_retry(p);
}

/* Accepts or refuses changes after a commit. has_sought says whether the journal has looked for
 * room. */
static void update_refusal(struct pipeline *p, bool has_sought)
{
    if (p->phase != PHASE_RUNNING || p->error)
        return;
    if (p->room == JOURNAL_HAS_ROOM && has_sought)
        pipeline_accept_changes(p);
    else if (p->room != JOURNAL_HAS_ROOM && (has_sought || !p->refusal))
        refuse_changes(p);
}

/* Puts the cluster's row into the open batch, so that the next commit tests the disk and looks for
 * room. */
static int on_disk_retry(sd_event_source *, uint64_t, void *context)
{
    struct pipeline *p = context;
    const bool is_running = p->phase == PHASE_RUNNING && !p->error;
    if (!is_running && p->phase != PHASE_REFUSING)
        return 0;
    if (batch_put_object(&p->open, &model_cluster(p->model)->o) < 0) {
        schedule_disk_retry(p);
        return 0;
    }
    p->open.seeks_room = true; /* submit_batch() comes next */
    p->open.is_test = !is_running;
    return 0;
}

/* ---- requests ---- */

static void on_answered(struct replication_request *q, uint32_t code, const char *reason)
{
    struct pipeline_request *r = container_of(q, struct pipeline_request, remote);
    r->result = code;
    r->reason = *reason ? strdup(reason) : NULL;
    r->wait.done(&r->wait, ERR_SUCCESS);
}

static void on_unanswered(struct replication_request *q, uint32_t error, const char *reason)
{
    struct pipeline_request *r = container_of(q, struct pipeline_request, remote);
    r->reason = *reason ? strdup(reason) : NULL;
    r->wait.done(&r->wait, error);
}

static bool is_reader_command(enum command_kind kind)
{
    return kind == COMMAND_CLAIM_READER || kind == COMMAND_SAVE_READER ||
           kind == COMMAND_END_READER;
}

/* Returns whether the command only stores a program's own data, such as its position. */
static bool stores_program_data(enum command_kind kind)
{
    switch (kind) {
    case COMMAND_CREATE_KEY:
    case COMMAND_DELETE_KEY:
    case COMMAND_SET_KEY_SECURITY:
    case COMMAND_SET_VALUE:
    case COMMAND_DELETE_VALUE:
    case COMMAND_EXECUTE_BATCH:
        return true;
    default:
        return is_reader_command(kind);
    }
}

/* Lets resources save their data while they stop. The refusal afterwards lets the commits end,
 * which stop_if_at_rest() waits for. */
static bool may_pass_shutdown(const struct pipeline *p, enum command_kind kind)
{
    return p->phase == PHASE_RUNNING && !p->is_restoring && stores_program_data(kind) &&
           !p->engine->methods->is_at_rest(p->engine);
}

static uint32_t send_to_leader(struct pipeline *p, struct model_command *in,
                               struct pipeline_request *r)
{
    if (p->phase == PHASE_STOPPING || (p->is_shutting_down && !may_pass_shutdown(p, in->kind)))
        return ERR_CLUSTER_NODE_SHUTTING_DOWN;
    if (p->refusal) {
        r->reason = p->refusal_reason ? strdup(p->refusal_reason) : NULL;
        return p->refusal;
    }
    in->actor.node = p->options.engine.node_name;
    r->remote = (struct replication_request){.answered = on_answered, .failed = on_unanswered};
    const uint32_t code = p->replication->methods->request(p->replication, in, &r->remote);
    if (code)
        r->reason = p->no_leader_reason ? strdup(p->no_leader_reason) : NULL;
    return code;
}

uint32_t pipeline_request(struct pipeline *p, struct model_command *in, struct pipeline_request *r)
{
    in->actor.reason = REASON_REQUEST;
    return send_to_leader(p, in, r);
}

bool pipeline_withdraw_if_begun(struct pipeline *p, struct pipeline_request *r)
{
    const struct replication_methods *methods = p->replication->methods;
    char id[REPLICATION_ID_SIZE];
    if (!methods->withdraw || p->is_stale || !pipeline_knows_states(p))
        return false;
    methods->identify(p->replication, &r->remote, id);
    if (!request_note_exists(pipeline_model(p), id))
        return false;
    methods->withdraw(p->replication, &r->remote);
    return true;
}

static void on_observation_ended(struct pipeline_wait *w, uint32_t)
{
    struct pipeline_request *r = container_of(w, struct pipeline_request, wait);
    free(r->reason);
    free(r);
}

static void on_engine_tell_leader(void *context, const struct model_command *in)
{
    struct model_command command = *in;
    struct pipeline_request *r = calloc(1, sizeof(*r));
    if (!r)
        return;
    r->wait.done = on_observation_ended;
    const uint32_t code = send_to_leader(context, &command, r);
    if (code)
        on_observation_ended(&r->wait, code);
}

void pipeline_answer(void *context, uint64_t number, uint32_t code, const char *reason)
{
    const struct pipeline *p = context;
    p->replication->methods->answer(p->replication, number, code, reason);
}

/* Returns whether the command evicts a node that cannot leave yet, and then sets the reason. Remote
 * nodes have names in place of numbers, and no journal. */
static bool evicts_needed_node(struct pipeline *p, const struct model_command *in)
{
    const struct node *n =
        in->kind == COMMAND_EVICT_NODE ? model_node(p->model, in->object_id) : NULL;
    char *end = NULL;
    const uint32_t number = n ? (uint32_t)strtoul(n->o.id, &end, 10) : 0;
    if (n && !*end)
        p->reason = p->replication->methods->needs(p->replication, number);
    return p->reason != NULL;
}

/* Lets the engine decide a request of any node. This node is the leader. */
static void on_execute(void *context, uint64_t number, const struct model_command *in)
{
    struct pipeline *p = context;
    if (!in) {
        pipeline_execute_sync(p, number);
        return;
    }
    if (p->refusal) { /* the disk of this node is full, and no other node could lead */
        pipeline_answer(p, number, p->refusal, p->refusal_reason);
        return;
    }
    free(TAKE_PTR(p->reason));
    const uint32_t code = evicts_needed_node(p, in)
                              ? ERR_CANT_EVICT_ACTIVE_NODE
                              : p->engine->methods->request(p->engine, number, in);
    if (is_reader_command(in->kind))
        pipeline_time_reservations(p);
    if (code == ENGINE_ANSWERS_LATER)
        return;
    _cleanup_free_ char *reason = TAKE_PTR(p->reason);
    if (code && !reason)
        reason = explain_refusal(p->model, in, code);
    pipeline_answer(p, number, code, reason);
}

void pipeline_when_durable(struct pipeline *p, struct pipeline_wait *w)
{
    if (is_failing(p))
        w->done(w, p->error);
    else if (p->is_stale)
        w->done(w, p->no_leader_reason ? ERR_CLUSTER_NODE_NOT_READY : PIPELINE_ELECTING);
    else if (!batch_is_empty(&p->open))
        batch_wait(&p->open, w);
    else if (p->is_committing && !p->in_flight.is_test)
        batch_wait(&p->in_flight, w);
    else
        w->done(w, ERR_SUCCESS);
}

/* ---- commits ---- */

static bool may_commit(const struct pipeline *p)
{
    return !p->is_committing && !is_failing(p);
}

/* In a cluster the answers are stored too, so that a new leader knows them. */
static bool needs_commit(const struct pipeline *p)
{
    return batch_needs_commit(&p->open) || p->replication->methods->has_answers(p->replication);
}

static void start_commit(struct pipeline *p)
{
    if (batch_encode(&p->open, p->model) < 0) {
        pipeline_fail(p, ERR_NOT_ENOUGH_MEMORY);
        return;
    }
    p->in_flight = p->open;
    p->open = (struct batch){0};
    p->is_committing = true;
    p->replication->methods->store(p->replication, &p->in_flight.rows, p->in_flight.seeks_room);
}

static void perform_batch_actions(struct pipeline *p, struct batch *b)
{
    while (p->engine && b->actions) {
        struct engine_action *a = b->actions;
        b->actions = a->next;
        p->engine->methods->perform(p->engine, a);
    }
}

static void batch_is_durable(struct pipeline *p, struct batch *b)
{
    if (b->rows.changes.size > 0) {
        pipeline_vouch(p);
        feed_publish(p->writer, b->rows.changes.data, b->rows.changes.size);
        p->options.published(p->options.context);
    }
    perform_batch_actions(p, b);
    batch_answer(b, ERR_SUCCESS);
    batch_fini(b);
}

static void on_stored(void *context, int result, enum journal_room room)
{
    struct pipeline *p = context;
    struct batch done = p->in_flight;
    const bool has_sought = done.seeks_room, was_test = done.is_test;
    p->in_flight = (struct batch){0};
    p->is_committing = false;
    model_destroy(TAKE_PTR(p->durable_copy));
    p->room = room;
    if (result < 0) {
        commit_failed(p, &done, result);
        return;
    }
    /* The next commit does not wait until the requests of this one are answered. */
    if (may_commit(p) && batch_needs_commit(&p->open))
        start_commit(p);
    batch_is_durable(p, &done);
    update_refusal(p, has_sought);
    if (was_test && p->phase == PHASE_REFUSING)
        resume_after_test_commit(p);
}

/* Lets readers see what the other nodes show. After an error they wait for the next call. */
static void on_commit_stuck(void *context)
{
    struct pipeline *p = context;
    _cleanup_free_ char *damage = NULL;
    if (p->durable_copy || journal_last_revision(p->journal) == 0 ||
        load_model(p->journal, &p->durable_copy, &damage) < 0)
        return;
    batch_answer(&p->open, PIPELINE_STUCK);
    batch_answer(&p->in_flight, PIPELINE_STUCK);
}

static void stop_if_at_rest(struct pipeline *p)
{
    if (!p->is_shutting_down || p->phase != PHASE_RUNNING ||
        !p->engine->methods->is_at_rest(p->engine))
        return;
    pipeline_stop(p);
    sd_event_source_set_enabled(p->next_round, SD_EVENT_ONESHOT);
}

/* Restarts the service when the feed has values that a changed type has made secret. The new feed
 * hides them. */
static void hide_new_secrets(struct pipeline *p)
{
    if (p->phase != PHASE_RUNNING || p->is_shutting_down || !model_has_new_secrets(p->model))
        return;
    log_info("secrets_hidden consequence=%s",
             log_quote("the service restarts, so that stored events hide them too"));
    p->options.restart(p->options.context, false);
}

/* Runs after each event that the loop dispatched, and commits all that happened since the last
 * commit. If nothing has to be stored, the batch is done at once. */
static int submit_batch(sd_event_source *, void *context)
{
    struct pipeline *p = context;
    pipeline_send_sync(p);
    pipeline_vouch(p);
    if (!may_commit(p))
        return 0;
    if (needs_commit(p)) {
        start_commit(p);
    } else if (batch_is_empty(&p->open)) {
        stop_if_at_rest(p);
        hide_new_secrets(p);
        return 0;
    } else {
        struct batch done = p->open;
        p->open = (struct batch){0};
        batch_is_durable(p, &done);
    }
    /* An action has failed at once, or a program that got its answer has asked again. */
    if (may_commit(p) && (!batch_is_empty(&p->open) || needs_commit(p)))
        sd_event_source_set_enabled(p->next_round, SD_EVENT_ONESHOT);
    return 0;
}

/* ---- callbacks of the engine ---- */

static void on_engine_store(void *context, struct model_output *out, struct engine_action *actions)
{
    struct pipeline *p = context;
    if (p->forming && model_cluster(p->forming))
        pipeline_replace_model(p, TAKE_PTR(p->forming));
    for (size_t i = 0; i < out->stored_count; i++)
        pipeline_prove_row(p, out->stored[i].type, out->stored[i].key);
    pipeline_prove_changes(p, &out->changes);
    if (is_failing(p)) { /* the next engine starts from the durable state */
        engine_actions_free(actions);
    } else if (batch_add(&p->open, out, actions) < 0) {
        log_error("memory_short consequence=%s", log_quote("the last changes are rolled back"));
        pipeline_fail(p, ERR_NOT_ENOUGH_MEMORY);
    }
    model_output_fini(out);
}

static void on_engine_failed(void *context)
{
    log_error("memory_short consequence=%s", log_quote("the last changes are rolled back"));
    pipeline_fail(context, ERR_NOT_ENOUGH_MEMORY);
}

static void on_engine_explain(void *context, const char *reason)
{
    struct pipeline *p = context;
    free(p->reason);
    p->reason = strdup(reason);
}

static uint64_t on_engine_adopt(void *context, const char *request_id)
{
    const struct pipeline *p = context;
    return p->replication->methods->adopt(p->replication, request_id);
}

static void on_engine_quorum(void *context, bool quorate)
{
    struct pipeline *p = context;
    p->has_quorum = quorate;
    if (p->replication->methods->set_quorum)
        p->replication->methods->set_quorum(p->replication, quorate);
    pipeline_show_quorum(p);
}

static void on_engine_ready(void *context)
{
    struct pipeline *p = context;
    pipeline_when_durable(p, &p->ready_wait);
}

void pipeline_report_ready(struct pipeline *p)
{
    if (p->is_ready)
        return;
    p->is_ready = true;
    p->options.ready(p->options.context);
}

static void on_engine_caught_up(struct pipeline_wait *w, uint32_t error)
{
    struct pipeline *p = container_of(w, struct pipeline, ready_wait);
    if (error == PIPELINE_STUCK)
        pipeline_when_durable(p, w);
    if (error)
        return;
    if (p->room == JOURNAL_HAS_ROOM)
        pipeline_accept_changes(p);
    else
        refuse_changes(p);
    pipeline_compared(p);
    pipeline_report_ready(p);
}

static void on_engine_fenced(void *context, uint32_t node, bool is_fenced)
{
    struct pipeline *p = context;
    pipeline_note_fencing(p, node, is_fenced);
    p->replication->methods->fenced(p->replication, node, is_fenced);
}

static void on_engine_fenced_without_proof(void *context, uint32_t node)
{
    const struct pipeline *p = context;
    if (p->replication->methods->fenced_without_proof)
        p->replication->methods->fenced_without_proof(p->replication, node);
}

static void on_engine_available(void *context, bool is_available)
{
    const struct pipeline *p = context;
    p->replication->methods->set_able(p->replication, is_available);
}

static void on_engine_lags(void *context, bool lags)
{
    const struct pipeline *p = context;
    p->replication->methods->set_lagging(p->replication, lags);
}

/* ---- callbacks of the replication ---- */

static void on_load(void *context)
{
    struct pipeline *p = context;
    if (p->error)
        reload_after_failure(p);
    else
        pipeline_follow_journal(p);
}

/* Releases the lost node's readers for programs on other nodes. Its losses go too: it cannot report
 * when they are back. */
static void on_node_gone(void *context, const char *node_name)
{
    struct pipeline *p = context;
    struct model_command in = {.kind = COMMAND_END_READER,
                               .object_id = node_name,
                               .actor = {.node = p->options.engine.node_name,
                                         .program = "clusportd",
                                         .reason = REASON_ENGINE}};
    p->engine->methods->request(p->engine, 0, &in);
    pipeline_time_reservations(p);
    in.kind = COMMAND_NOTE_LOSSES;
    p->engine->methods->request(p->engine, 0, &in);
}

static void on_node_met(void *context, uint32_t node)
{
    struct pipeline *p = context;
    pipeline_note_fencing(p, node, false);
    if (p->options.met)
        p->options.met(node);
    if (p->engine && p->engine->methods->watch_node)
        p->engine->methods->watch_node(p->engine, node);
}

static void on_node_question(void *context, uint64_t number, const void *question, size_t size)
{
    const struct pipeline *p = context;
    p->options.serve(p->options.context, number, question, size);
}

/* Restarts or ends the service. END_SERVICE means that the journal is damaged, or that its sync
 * failed. Then it is unknown whether the changes are on disk, so the waiting programs get no
 * answer. The next start reads what is there. */
static void on_replication_ended(void *context, int error, enum replication_end end)
{
    const struct pipeline *p = context;
    if (end != END_SERVICE) {
        p->options.restart(p->options.context, end == END_AND_START_EMPTY);
        return;
    }
    if (error != -EUCLEAN)
        log_error("commit_unknown error=%s state_dir=%s consequence=%s",
                  log_quote(strerror(-error)), log_quote(p->options.engine.state_dir),
                  log_quote("the disk did not confirm the last changes; the service exits, and its "
                            "next start determines whether they were stored"));
    p->options.stopped(p->options.context, error);
}

void pipeline_reload(struct pipeline *p)
{
    if (p->engine && p->phase == PHASE_RUNNING)
        p->engine->methods->reload(p->engine);
}

/* ---- the callbacks, for pipeline_life.c ---- */

int pipeline_attach(struct pipeline *p)
{
    sd_event *loop = p->options.loop;
    p->options.engine.host =
        (struct engine_host){.store = on_engine_store,
                             .fail = on_engine_failed,
                             .ready = on_engine_ready,
                             .explain = on_engine_explain,
                             .answer = pipeline_answer,
                             .execute = on_execute,
                             .adopt = on_engine_adopt,
                             .quorum = on_engine_quorum,
                             .fenced = on_engine_fenced,
                             .fenced_without_proof = on_engine_fenced_without_proof,
                             .tell_leader = on_engine_tell_leader,
                             .available = on_engine_available,
                             .lags = on_engine_lags,
                             .context = p};
    p->ready_wait.done = on_engine_caught_up;
    int r = sd_event_add_post(loop, &p->after_events, submit_batch, p);
    if (r >= 0) /* its first round commits what the engine's start stored */
        r = sd_event_add_defer(loop, &p->next_round, submit_batch, p);
    if (r >= 0)
        r = sd_event_add_time_relative(loop, &p->retry, CLOCK_MONOTONIC, 0, RETRY_ACCURACY_USEC,
                                       on_disk_retry, p);
    if (r >= 0)
        r = sd_event_source_set_enabled(p->retry, SD_EVENT_OFF);
    return r < 0 ? r : pipeline_attach_reservations(p);
}

struct replication_host pipeline_replication_host(struct pipeline *p)
{
    return (struct replication_host){.context = p,
                                     .execute = on_execute,
                                     .stored = on_stored,
                                     .load = on_load,
                                     .lead = pipeline_lead,
                                     .committed = pipeline_committed,
                                     .away = pipeline_no_leader,
                                     .waits = pipeline_note_wait,
                                     .stuck = on_commit_stuck,
                                     .gone = on_node_gone,
                                     .met = on_node_met,
                                     .serve = on_node_question,
                                     .ended = on_replication_ended};
}
