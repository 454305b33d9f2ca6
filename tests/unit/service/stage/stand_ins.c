/* SPDX-License-Identifier: MIT */
/* The engine and the replication of a scenario. They print what the service tells them. The engine applies requests to the
 * model and decides nothing; the replication commits to the journal, and the scenario plays the other nodes. */
#include <errno.h>
#include <inttypes.h>

#include "base/error.h"
#include "base/text.h"
#include "engine/engine.h"
#include "replication/replication.h"
#include "service/batch.h"
#include "service/load.h"
#include "stage.h"

#define trace(...) (set.trace ? say(__VA_ARGS__) : (void)0)

static bool is_word(const char *word, const char *expected)
{
    return word && strcmp(word, expected) == 0;
}

/* ---- the engine ---- */

static const struct engine_options *engine;
static uint64_t open_request; /* number of the request that the engine answers later */

struct action {
    struct engine_action base;
    unsigned number;
};

static void on_action_dropped(struct engine_action *a)
{
    say("engine: action %u is dropped\n", ((struct action *)a)->number);
    free(a);
}

static void on_engine_perform(struct engine *, struct engine_action *a)
{
    say("engine: performs action %u\n", ((struct action *)a)->number);
    free(a);
}

static struct engine_action *make_actions(unsigned count)
{
    static unsigned last;
    struct action *a = count > 0 ? malloc(sizeof(*a)) : NULL;
    if (a) {
        *a = (struct action){.base.free = on_action_dropped, .number = ++last};
        a->base.next = make_actions(count - 1);
    }
    return (struct engine_action *)a;
}

static void begin(struct model *m, const struct change_actor *actor, struct model_output *out)
{
    model_begin(m, clock_now_ns(CLOCK_REALTIME), actor, out);
}

static void end(struct model_output *out)
{
    if (model_end(engine->model) < 0)
        abort();
    struct engine_action *actions = make_actions(set.actions);
    service_runs = true;
    engine->host.store(engine->host.context, out, actions);
    service_runs = false;
}

static uint32_t apply(const struct model_command *in)
{
    struct model_output out = {0};
    begin(engine->model, &in->actor, &out);
    const uint32_t code = model_apply(engine->model, in);
    end(&out);
    return code;
}

static void start_node(void)
{
    if (!model_cluster(engine->model))
        apply(&(struct model_command){.kind = COMMAND_FORM_CLUSTER,
                                      .new_id = "cluster-id",
                                      .name = engine->cluster_name,
                                      .number = 1});
    apply(&(struct model_command){
        .kind = COMMAND_NODE_STARTED, .object_id = engine->node_id, .name = engine->node_name});
}

static int on_engine_start(struct engine *, const struct engine_options *options)
{
    AS_STAGE;
    trace("engine: starts\n");
    PRE(options->loop);
    engine = options;
    if (!options->follows && !set.engine_errno) {
        start_node();
        options->host.ready(options->host.context);
    }
    return -(int)set.engine_errno;
}

static uint32_t on_engine_request(struct engine *, uint64_t number, const struct model_command *in)
{
    AS_STAGE;
    say("engine: ");
    say_command(in);
    say("\n");
    if (*set.engine_reason)
        engine->host.explain(engine->host.context, set.engine_reason);
    open_request = number;
    if (set.engine_code || is_rehearsal || in->kind == COMMAND_DESCRIBE_NODE)
        return set.engine_code;
    const uint32_t code = apply(in);
    return code == ERR_INVALID_FUNCTION ? ERR_SUCCESS : code; /* a real engine would decide */
}

#define ENGINE_METHOD(name, text)                                                                  \
    static void on_engine_##name(struct engine *)                                                  \
    {                                                                                              \
        say("engine: " text "\n");                                                                 \
    }
ENGINE_METHOD(shut_down, "takes all resources offline")
ENGINE_METHOD(reload, "reads the types again")
ENGINE_METHOD(free, "ends")

static void on_engine_stop(struct engine *)
{
    AS_STAGE;
    say("engine: stops\n");
    apply(&(struct model_command){.kind = COMMAND_NODE_STOPPED, .object_id = engine->node_id});
}

static bool on_engine_is_at_rest(const struct engine *)
{
    return set.at_rest;
}

static char *on_engine_describe_watch(const struct engine *, const char *id)
{
    return *set.watch ? text_format("%s of %s", set.watch, id) : NULL;
}

static void on_engine_lead(struct engine *, bool leads)
{
    AS_STAGE;
    say("engine: %s\n", leads ? "leads" : "follows");
    if (leads)
        start_node();
}

static void on_engine_watch_node(struct engine *, uint32_t node)
{
    say("engine: watches node %u\n", node);
}

static struct engine_methods engine_methods = {
    .start = on_engine_start,
    .request = on_engine_request,
    .perform = on_engine_perform,
    .stop = on_engine_stop,
    .free = on_engine_free,
    .describe_watch = on_engine_describe_watch,
    .reload = on_engine_reload,
};

static struct engine the_engine = {&engine_methods};

int engine_embedded_create(struct engine **ret)
{
    engine_methods.shut_down = on_engine_shut_down;
    engine_methods.is_at_rest = on_engine_is_at_rest;
    *ret = &the_engine;
    return 0;
}

int engine_pacemaker_create(struct engine **ret)
{
    engine_methods.lead = on_engine_lead;
    engine_methods.watch_node = on_engine_watch_node;
    *ret = &the_engine;
    return 0;
}

static void record_report(char **words)
{
    struct model *m = engine->model;
    const struct resource *r = model_resource(m, words[1]);
    struct model_output out = {0};
    begin(m, &(struct change_actor){0}, &out);
    if (is_word(words[0], "state"))
        model_record_state(m, r, number_of(words[2]), words[3], REASON_ENGINE);
    else if (is_word(words[0], "node"))
        model_record_node(m, r, model_node(m, words[2]));
    else if (is_word(words[0], "restarts"))
        model_record_restarts(m, r, number_of(words[2]), number_of(words[3]));
    else if (is_word(words[0], "maintenance"))
        model_record_maintenance(m, r, true);
    else if (is_word(words[0], "owner"))
        model_record_owner(m, model_group(m, words[1]), words[2] ? model_node(m, words[2]) : NULL);
    else if (is_word(words[0], "failover"))
        model_record_failover(m, model_group(m, words[1]));
    else
        give_up("the engine has no such report", words[0]);
    end(&out);
}

void play_engine(char **words)
{
    _cleanup_(buffer_fini) struct buffer data = {0};
    const struct engine_host *h = &engine->host;
    if (is_word(words[0], "records")) {
        record_report(words + 1);
    } else if (is_word(words[0], "gap")) {
        say("engine: %s\n", engine->recorded_until_ns == INT64_MAX ? "no gap" : "a gap has begun");
    } else if (is_word(words[0], "ready")) {
        h->ready(h->context);
    } else if (is_word(words[0], "fails")) {
        h->fail(h->context);
    } else if (is_word(words[0], "answers")) {
        h->answer(h->context, open_request, number_of(words[1]), words[2]);
    } else if (is_word(words[0], "quorum")) {
        h->quorum(h->context, number_of(words[1]));
    } else if (is_word(words[0], "available")) {
        h->available(h->context, number_of(words[1]));
    } else if (is_word(words[0], "fenced")) {
        h->fenced(h->context, number_of(words[1]), number_of(words[2]));
    } else {
        const struct model_command in = parse_command(words, &data);
        const uint32_t code = apply(&in);
        if (code)
            give_up(error_sentence(code), words[0]);
    }
}

/* ---- the replication ---- */

#define OTHERS_REQUEST 1000 /* number of each request and question of another node */

static struct {
    struct replication_host host;
    struct journal *journal;
    bool has_peers, leads;
    uint32_t error; /* of reload() */
    uint64_t last_number;
    struct replication_request *asked, *answered, *committing;
    struct journal_batch *batch;
    struct replication_call *call;
    struct buffer question;
} peers;

static void append_request(struct replication_request **list, struct replication_request *q)
{
    while (*list)
        list = &(*list)->next;
    q->next = NULL;
    *list = q;
}

/* Ends the requests of a list: with the engine's answers if the error is 0. */
static void end_requests(struct replication_request *q, uint32_t error)
{
    for (struct replication_request *next; q; q = next) {
        _cleanup_free_ char *reason = q->reason;
        next = q->next;
        if (error)
            q->failed(q, error, "");
        else
            q->answered(q, q->code, reason ? reason : "");
    }
}

static uint32_t on_peers_request(struct replication *, const struct model_command *in,
                                 struct replication_request *q)
{
    if (set.refusal)
        return set.refusal;
    q->token = ++peers.last_number;
    append_request(&peers.asked, q);
    if (peers.leads) {
        peers.host.execute(peers.host.context, q->token, in);
        return 0;
    }
    say("to the leader: %s", in ? "" : "sync");
    if (in)
        say_command(in);
    say("\n");
    return 0;
}

static void on_peers_answer(struct replication *, uint64_t number, uint32_t code,
                            const char *reason)
{
    AS_STAGE;
    struct replication_request **at = &peers.asked;
    while (*at && (*at)->token != number)
        at = &(*at)->next;
    struct replication_request *q = *at;
    if (!q) {
        say("answer to request %" PRIu64 " of another node: ", number);
        say_code(code);
        say(" (%s)\n", reason ? reason : "");
        return;
    }
    *at = q->next;
    q->code = code;
    q->reason = reason ? strdup(reason) : NULL;
    append_request(&peers.answered, q);
}

static bool on_peers_has_answers(const struct replication *)
{
    return peers.answered;
}

static void say_batch(const struct journal_batch *b)
{
    trace("commit:");
    if (b->changes.size > 0)
        trace(" changes %" PRIu64 " to %" PRIu64, b->first_revision, b->last_revision);
    for (size_t i = 0; i < b->row_count; i++)
        trace(" %c%s", b->rows[i].json ? '+' : '-', b->rows[i].key);
}

static void on_peers_store(struct replication *, struct journal_batch *b, bool seeks_room)
{
    if (peers.batch)
        give_up("the service stores two batches at a time", NULL);
    peers.batch = b;
    peers.committing = TAKE_PTR(peers.answered);
    say_batch(b);
    trace("%s\n", seeks_room ? " seeks room" : "");
}

void play_stored(char **)
{
    if (!peers.batch)
        give_up("there is no commit", NULL);
    struct replication_request *done = TAKE_PTR(peers.committing);
    const int r = set.disk_errno ? -(int)set.disk_errno : ({
        AS_STAGE;
        journal_commit(peers.journal, peers.batch);
    });
    peers.batch = NULL;
    peers.host.stored(peers.host.context, r, set.disk_room);
    end_requests(done, r < 0 ? replication_error(r) : 0);
}

static void on_peers_reload(struct replication *, uint32_t error)
{
    say("replication: reloads after ");
    say_code(error);
    say("\n");
    peers.error = error;
}

bool run_replication(void)
{
    if (peers.batch && !set.hold_disk) {
        play_stored(NULL);
        return true;
    }
    if (!peers.error || set.hold_disk)
        return false;
    end_requests(TAKE_PTR(peers.asked), ERR_RPC_S_CALL_FAILED);
    end_requests(TAKE_PTR(peers.answered), peers.error);
    peers.error = 0;
    peers.host.load(peers.host.context);
    return true;
}

static uint32_t on_peers_call(struct replication *, uint32_t node, const void *question,
                              size_t size, struct replication_call *q)
{
    AS_STAGE;
    struct reader in = reader_over(question, size);
    say("question to node %u: %#x ", node, reader_u32(&in));
    const uint32_t list_size = reader_u32(&in);
    say_bytes(reader_bytes(&in, list_size), list_size);
    say(" ");
    say_bytes(in.data + in.at, reader_left(&in));
    say("\n");
    if (set.call_code || is_rehearsal)
        return is_rehearsal ? ERR_HOST_NODE_NOT_AVAILABLE : set.call_code;
    buffer_clear(&peers.question);
    buffer_append(&peers.question, question, size);
    struct replication_call **end = &peers.call;
    while (*end)
        end = &(*end)->next;
    q->next = NULL;
    *end = q;
    return 0;
}

static void on_peers_reply(struct replication *, uint64_t number, uint32_t code, const void *answer,
                           size_t size)
{
    struct replication_call *q = peers.call;
    if (q)
        peers.call = q->next;
    if (q && number == OTHERS_REQUEST)
        return q->answered(q, code, answer, size);
    say("reply to question %" PRIu64 " of another node: ", number);
    say_code(code);
    say(" ");
    say_bytes(answer, size);
    say("\n");
}

static void on_peers_fenced(struct replication *, uint32_t node, bool is_fenced)
{
    say("replication: node %u is %sfenced\n", node, is_fenced ? "" : "not ");
}

static void on_peers_set_able(struct replication *, bool is_able)
{
    say("replication: this node %s lead\n", is_able ? "can" : "cannot");
}

static uint32_t on_peers_leader(const struct replication *)
{
    return set.leader;
}

static char *on_peers_needs(const struct replication *, uint32_t node)
{
    return *set.needs ? text_format("%s %u", set.needs, node) : NULL;
}

static int on_peers_describe(const struct replication *, const char *trouble, struct buffer *json)
{
    const size_t length = strlen(trouble);
    buffer_printf(json, "%sunused", trouble); /* no NUL follows the text by chance */
    json->size = MIN(json->size, length);
    return buffer_failed(json) ? -ENOMEM : 0;
}

static uint32_t on_peers_recover(struct replication *, uint32_t flags, struct buffer *text)
{
    AS_STAGE;
    say("replication: recovers with flags %u\n", flags);
    buffer_append(text, set.recover_text, strlen(set.recover_text));
    return set.recover_code;
}

static uint32_t on_peers_restore(struct replication *, struct journal *restored, bool is_forced,
                                 struct buffer *text)
{
    say("replication: restores %" PRIu64 " changes%s\n", journal_last_revision(restored),
        is_forced ? ", forced" : "");
    buffer_append(text, set.recover_text, strlen(set.recover_text));
    return set.recover_code;
}

static bool on_peers_is_stalled(const struct replication *)
{
    return false;
}

static bool on_peers_leave(struct replication *)
{
    say("replication: leaves\n");
    return !peers.has_peers;
}

static void on_peers_free(struct replication *r)
{
    end_requests(TAKE_PTR(peers.committing), ERR_IO_DEVICE);
    end_requests(TAKE_PTR(peers.answered), ERR_CLUSTER_NODE_SHUTTING_DOWN);
    end_requests(TAKE_PTR(peers.asked), ERR_RPC_S_CALL_FAILED);
    while (peers.call)
        on_peers_reply(r, OTHERS_REQUEST, ERR_CLUSTER_NODE_SHUTTING_DOWN, NULL, 0);
    buffer_fini(&peers.question);
}

int replication_local_create(sd_event *, struct journal *j, const struct replication_host *host,
                             struct replication **ret)
{
    static const struct replication_methods methods = {.request = on_peers_request,
                                                       .answer = on_peers_answer,
                                                       .has_answers = on_peers_has_answers,
                                                       .store = on_peers_store,
                                                       .reload = on_peers_reload,
                                                       .call = on_peers_call,
                                                       .reply = on_peers_reply,
                                                       .fenced = on_peers_fenced,
                                                       .set_able = on_peers_set_able,
                                                       .is_stalled = on_peers_is_stalled,
                                                       .leader = on_peers_leader,
                                                       .needs = on_peers_needs,
                                                       .describe = on_peers_describe,
                                                       .recover = on_peers_recover,
                                                       .restore = on_peers_restore,
                                                       .leave = on_peers_leave,
                                                       .free = on_peers_free};
    static struct replication replication = {&methods};
    peers.host = *host;
    peers.journal = j;
    peers.leads = !peers.has_peers;
    *ret = &replication;
    return 0;
}

int replication_corosync_create(const struct replication_corosync_options *options,
                                const struct replication_host *host, struct replication **ret,
                                char **)
{
    peers.has_peers = true;
    return replication_local_create(options->loop, options->journal, host, ret);
}

/* Commits a command as another node's engine would. */
static void commit_elsewhere(char **words, bool is_stored, bool is_told)
{
    _cleanup_(buffer_fini) struct buffer data = {0};
    _cleanup_(model_output_fini) struct model_output out = {0};
    _cleanup_(batch_fini) struct batch b = {0};
    const struct model_command in = parse_command(words, &data);
    struct model *m = NULL;
    char *damage = NULL;
    if (load_model(peers.journal, &m, &damage) < 0)
        give_up("the journal cannot be read", damage);
    begin(m, &in.actor, &out);
    if (model_apply(m, &in) != 0 || model_end(m) < 0 || batch_add(&b, &out, NULL) < 0 ||
        batch_encode(&b, m) < 0 || (is_stored && journal_commit(peers.journal, &b.rows) < 0))
        give_up("the command fails", words[0]);
    model_destroy(m);
    service_runs = true;
    if (is_told)
        peers.host.committed(peers.host.context, &b.rows);
    service_runs = false;
}

static void end_first_request(bool is_answered, uint32_t code, const char *reason)
{
    struct replication_request *q = peers.asked;
    if (!q)
        give_up("there is no request", NULL);
    peers.asked = q->next;
    (is_answered ? q->answered : q->failed)(q, code, reason ? reason : "");
}

static void change_leader(bool leads)
{
    peers.leads = leads;
    peers.batch = NULL;
    peers.host.lead(peers.host.context, leads);
    end_requests(TAKE_PTR(peers.committing), ERR_RPC_S_CALL_FAILED);
    end_requests(TAKE_PTR(peers.answered), ERR_RPC_S_CALL_FAILED);
}

void play_peers(char **words)
{
    _cleanup_(buffer_fini) struct buffer data = {0};
    const struct replication_host *h = &peers.host;
    const char *verb = *words++;
    if (is_word(verb, "commit") || is_word(verb, "copy") || is_word(verb, "publish")) {
        commit_elsewhere(words, !is_word(verb, "publish"), !is_word(verb, "copy"));
    } else if (is_word(verb, "answer") || is_word(verb, "fail")) {
        end_first_request(is_word(verb, "answer"), number_of(words[0]), words[1]);
    } else if (is_word(verb, "request")) {
        const struct model_command in = parse_command(words, &data);
        h->execute(h->context, OTHERS_REQUEST, &in);
    } else if (is_word(verb, "sync")) {
        h->execute(h->context, OTHERS_REQUEST + number_of(words[0]), NULL);
    } else if (is_word(verb, "lead")) {
        change_leader(number_of(words[0]));
    } else if (is_word(verb, "load")) {
        h->load(h->context);
    } else if (is_word(verb, "away")) {
        h->away(h->context, words[0]);
    } else if (is_word(verb, "waits")) {
        h->waits(h->context, &(struct corosync_wait){.since_ns = 1,
                                                     .node = "n2",
                                                     .ended_ns = is_word(words[0], "ended"),
                                                     .is_overdue = is_word(words[0], "overdue")});
    } else if (is_word(verb, "stuck")) {
        h->stuck(h->context);
    } else if (is_word(verb, "gone")) {
        h->gone(h->context, words[0]);
    } else if (is_word(verb, "met")) {
        h->met(h->context, number_of(words[0]));
    } else if (is_word(verb, "end")) {
        h->ended(h->context, -(int)number_of(words[1]), number_of(words[0]));
    } else if (is_word(verb, "serve")) {
        h->serve(h->context, OTHERS_REQUEST, peers.question.data, peers.question.size);
    } else if (is_word(verb, "ask")) {
        parse_bytes(words[0], &data);
        h->serve(h->context, OTHERS_REQUEST, data.data, data.size);
    } else if (is_word(verb, "reply")) {
        if (words[1])
            parse_bytes(words[1], &data);
        on_peers_reply(NULL, OTHERS_REQUEST, number_of(words[0]), data.data, data.size);
    } else {
        give_up("the other nodes cannot do that", verb);
    }
}
