/* SPDX-License-Identifier: MIT */
#include "service/guard/judge.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/clock.h"
#include "base/device_claim.h"
#include "base/text.h"
#include "model/disk_wait.h"
#include "model/forecast.h"
#include "service/guard/disk_guard.h"
#include "service/guard/prediction.h"
#include "service/ops/stray_stop.h"

#define PATIENCE_USEC 5000000 /* for a prediction or a drain, if they can do without an answer */
#define PATIENCE_ACCURACY_USEC 10000
#define MAX_VERDICTS 3 /* of a request whose configuration keeps changing */

/* It is in the call's arena. */
struct judgement {
    struct request *request;
    uint32_t flags;
    struct rpc_bytes *answer;
    struct judged_list list; /* all 0 if there are commands */
    char *first_warning;     /* r->warning before any verdict */
    unsigned verdicts;
    size_t submitted;
    struct stray_stop *strays; /* the strays of the current command; may be NULL */
    /* forget_facts() resets these. */
    struct prediction *whole, *of_replicas; /* NULL until the engine is asked */
    const struct prediction *awaited;       /* the judgement goes on at its answer */
    sd_event_source *patience;
    bool is_overdue; /* `whole` has not come in time, and is awaited only if a guard insists */
    bool has_asked_nodes, has_answers;
    struct survey answers;      /* only what the guards read */
    int64_t writer_deadline_ms; /* CLOCK_MONOTONIC; 0 until a node has named a writer */
    size_t count;
    struct model_command commands[];
};

static void advance_judgement(struct judgement *j);

/* ---- what is known ---- */

static struct guard_prediction show_prediction(const struct prediction *p)
{
    if (!p || !p->is_answered)
        return (struct guard_prediction){};
    return (struct guard_prediction){.effects = p->code ? NULL : &p->preview.effects,
                                     .error = p->code};
}

static bool is_loss_accepted(const struct judgement *j)
{
    return (j->flags & ASKED_ACCEPT_DATA_LOSS) ||
           request_accepts_data_loss(j->request,
                                     j->count ? j->commands : &(struct model_command){});
}

/* Lists the possible effects anew, because the model changes while the judgement waits. Returns 0
 * or -ENOMEM. */
static int describe_case(struct judgement *j, struct possible_effects *possible,
                         struct guard_case *ret)
{
    const struct request *r = j->request;
    *ret = (struct guard_case){.model = j->list.done ? j->list.model : request_model(r),
                               .possible = j->list.done ? j->list.possible : possible,
                               .whole = show_prediction(j->whole),
                               .of_replicas = show_prediction(j->of_replicas),
                               .survey = j->has_answers ? &j->answers : NULL,
                               .pipeline = r->service->pipeline,
                               .is_on_single_machine = !r->service->options->use_pacemaker,
                               .is_safe = j->flags & ASKED_SAFE,
                               .accepts_loss = is_loss_accepted(j),
                               .ignores_status = r->ignores_resource_status};
    if (j->list.done)
        ret->whole.effects = ret->of_replicas.effects = j->list.effects;
    return possible_effects_list(ret->model, j->commands, j->count, possible);
}

static void forget_facts(struct judgement *j)
{
    j->patience = sd_event_source_disable_unref(j->patience);
    prediction_release(TAKE_PTR(j->whole));
    prediction_release(TAKE_PTR(j->of_replicas));
    json_decref(j->answers.disks);
    json_decref(j->answers.mounts);
    j->answers = (struct survey){};
    j->awaited = NULL;
    j->is_overdue = j->has_asked_nodes = j->has_answers = false;
    j->writer_deadline_ms = 0;
}

/* ---- the end ---- */

/* Returns the list for the client, or NULL. While Pacemaker probes, only the list about replicas
 * may exist. It is incomplete, but explains their guard's refusal. */
static const struct effects *find_shown_effects(const struct judgement *j, uint32_t code)
{
    const struct effects *whole = show_prediction(j->whole).effects;
    const struct effects *partial = show_prediction(j->of_replicas).effects;
    if (whole || code != ERR_CLUSTER_RESOURCE_LOCKED_STATUS || (j->flags & JUDGE_AS_PREVIEW))
        return whole;
    return partial && partial->count > 0 ? partial : NULL;
}

static uint32_t answer_with_effects(const struct judgement *j, uint32_t code, const char *refusal)
{
    _cleanup_(effects_fini) struct effects shown = {};
    _cleanup_(buffer_fini) struct buffer json = {};
    struct request *r = j->request;
    const struct effects *all = find_shown_effects(j, code);
    if (!all || !(j->flags & (ASKED_DRY_RUN | ASKED_SAFE)))
        return ERR_SUCCESS;
    if (effects_copy(all, &shown) < 0 || effects_add_warning(&shown, r->warning) < 0 ||
        effects_to_json(&shown, code, refusal ? refusal : error_sentence(code), &json) < 0)
        return ERR_NOT_ENOUGH_MEMORY;
    if (!code && shown.warning && (j->flags & ASKED_DRY_RUN) && !(j->flags & JUDGE_AS_PREVIEW))
        request_explain(r, "%s", shown.warning);
    return request_set_bytes(r, json.data, json.size, j->answer);
}

/* The command line makes its request right after the dry run. */
static void keep_prediction_for_request(struct judgement *j)
{
    struct client *c = j->request->client;
    c->preview_token = j->whole ? j->whole->preview.token : 0;
    c->preview_ms = clock_now_ms(CLOCK_MONOTONIC);
    prediction_release(c->prediction);
    c->prediction = show_prediction(j->whole).effects ? TAKE_PTR(j->whole) : NULL;
}

/* Ends a dry run, or a request that is refused. `refusal` may be NULL. */
static void end_judgement(struct judgement *j, uint32_t code, const char *refusal)
{
    struct request *r = j->request;
    if (j->list.done) {
        forget_facts(j);
        j->list.done(j->list.context, code, refusal);
        return;
    }
    if (code && !refusal && j->whole && j->whole->code == code)
        refusal = j->whole->reason;
    const bool is_refusal_in_answer = (j->flags & JUDGE_AS_PREVIEW) &&
                                      code == ERR_CLUSTER_RESOURCE_LOCKED_STATUS &&
                                      find_shown_effects(j, code);
    const uint32_t error = answer_with_effects(j, code, refusal);
    if (code && refusal && !is_refusal_in_answer)
        request_explain(r, "%s", refusal);
    if (j->flags & ASKED_DRY_RUN)
        keep_prediction_for_request(j);
    forget_facts(j);
    request_reply(r, error || is_refusal_in_answer ? error : code);
}

static void on_strays_foreseen(void *context, uint32_t code)
{
    end_judgement(context, code, NULL);
}

static void pass_dry_run(struct judgement *j)
{
    if (j->list.done || j->whole->code)
        end_judgement(j, j->list.done ? ERR_SUCCESS : j->whole->code, NULL);
    else if (j->count == 1 && !(j->flags & ASKED_BRIEF_WAIT))
        stray_units_foresee(j->request, j->commands, &j->whole->preview.effects, on_strays_foreseen,
                            j);
    else
        end_judgement(j, ERR_SUCCESS, NULL);
}

static void submit_next_command(struct judgement *j)
{
    struct model_command *command = &j->commands[j->submitted++];
    if (stray_units_prepare_stop(j->request, command, &j->strays) < 0)
        request_reply(j->request, ERR_NOT_ENOUGH_MEMORY);
    else
        request_submit(j->request, command);
}

/* Adds to the commands what the leader must know of the verdict. Returns a Win32 code. */
static uint32_t attach_verdict(struct judgement *j, const struct guard_case *c, struct verdict *v)
{
    const struct request *r = j->request;
    struct model_command *first = j->commands;
    if (v->rivals.size > 0) {
        buffer_append(&v->rivals, "", 1);
        const char *rivals =
            buffer_failed(&v->rivals) ? NULL : request_text(r, (const char *)v->rivals.data);
        if (!rivals)
            return ERR_NOT_ENOUGH_MEMORY;
        for (size_t i = 0; i < j->count; i++)
            j->commands[i].name = rivals;
    }
    if (v->configuration) { /* the first command itself changes the configuration */
        char token[24];
        snprintf(token, sizeof(token), "%" PRId64, v->configuration);
        first->new_id = request_text(r, token);
        if (!first->new_id)
            return ERR_NOT_ENOUGH_MEMORY;
    }
    const struct prediction *p = c->whole.effects ? j->whole : j->of_replicas;
    if (p && p->preview.token)
        first->revision = p->preview.token;
    return ERR_SUCCESS;
}

static void pass_request(struct judgement *j, const struct guard_case *c, struct verdict *v)
{
    uint32_t code = j->count > 0 ? attach_verdict(j, c, v) : ERR_SUCCESS;
    if (code || j->count == 0) {
        end_judgement(j, code, NULL);
        return;
    }
    code = answer_with_effects(j, ERR_SUCCESS, NULL);
    forget_facts(j);
    j->verdicts++;
    if (code)
        request_reply(j->request, code);
    else
        submit_next_command(j);
}

/* ---- questions to the engine ---- */

static int on_judgement_due(sd_event_source *, void *context)
{
    advance_judgement(context);
    return 0;
}

/* The engine also ends predictions while it changes its role or loses its adapter, and cannot take
 * a command until it has returned. */
static void on_predicted(struct prediction *p, void *context)
{
    struct judgement *j = context;
    const struct service *s = j->request->service;
    if (j->awaited != p)
        return;
    j->awaited = NULL;
    j->patience = sd_event_source_disable_unref(j->patience);
    if (!p->code || !s->rpc)
        advance_judgement(j);
    else if (sd_event_add_defer(s->loop, NULL, on_judgement_due, j) < 0)
        end_judgement(j, ERR_NOT_ENOUGH_MEMORY, NULL);
}

static int on_patience_ended(sd_event_source *, uint64_t, void *context)
{
    struct judgement *j = context;
    j->patience = sd_event_source_disable_unref(j->patience);
    j->awaited = NULL;
    j->is_overdue = true;
    if (j->flags & ASKED_DRY_RUN)
        end_judgement(j, ERR_CAN_NOT_COMPLETE, "there was no prediction within 5 seconds");
    else
        advance_judgement(j);
    return 0;
}

/* Asks the engine unless it has been asked, and goes on at its answer. */
static void await_prediction(struct judgement *j, struct prediction **p, bool is_urgent)
{
    struct service *s = j->request->service;
    if (!*p)
        *p = prediction_ask(s, j->commands, j->count, p == &j->of_replicas, on_predicted, j);
    if (!*p) {
        end_judgement(j, ERR_NOT_ENOUGH_MEMORY, NULL);
    } else if ((*p)->is_answered) {
        advance_judgement(j);
    } else {
        j->awaited = *p;
        if (is_urgent) /* without the timer it waits as long as the engine */
            sd_event_add_time_relative(s->loop, &j->patience, CLOCK_MONOTONIC, PATIENCE_USEC,
                                       PATIENCE_ACCURACY_USEC, on_patience_ended, j);
    }
}

/* Returns whether the judgement can do without a list that is slow to come. While a replica lags,
 * the request itself would wait for it. */
static bool is_prediction_optional(const struct judgement *j, const struct guard_case *c)
{
    if ((j->flags & ASKED_SAFE) || (j->flags & (ASKED_DRY_RUN | ASKED_BRIEF_WAIT)) == ASKED_DRY_RUN)
        return false;
    return !guard_case_may_start(c) || c->accepts_loss || forecast_was_any_behind(c->model) == 0;
}

/* ---- questions to the nodes ---- */

static void on_disks_surveyed(struct survey *s)
{
    struct judgement *j = s->context;
    j->answers = (struct survey){.service = s->service,
                                 .model = s->model,
                                 .disks = json_incref(s->disks),
                                 .mounts = json_incref(s->mounts)};
    j->has_answers = true;
    if (survey_error(s))
        end_judgement(j, survey_error(s), NULL);
    else
        advance_judgement(j);
}

/* Waits for a writer as long as a start would. The node cannot do that by itself, because it would
 * also wait for the writers that the stop of their group ends. */
static bool awaits_end_of_writer(struct survey *s, const char *node)
{
    _cleanup_(possible_effects_fini) struct possible_effects possible = {};
    struct judgement *j = s->context;
    struct guard_case c;
    if (survey_error(s) || describe_case(j, &possible, &c) < 0)
        return false; /* the answer then stands */
    c.survey = s;
    if (!disk_guard_minds_writer(&c, node))
        return false;
    const int64_t now_ms = clock_now_ms(CLOCK_MONOTONIC);
    if (!j->writer_deadline_ms)
        j->writer_deadline_ms = now_ms + DEVICE_CLAIM_PATIENCE_MS;
    return now_ms < j->writer_deadline_ms;
}

/* Returns ERROR_SUCCESS if no disk is concerned, REQUEST_PENDING, or another Win32 code. The agent
 * of a Physical Disk looks for processes that hold its device. If the client has accepted the loss
 * of data, the nodes note the present ones for it. */
static uint32_t ask_nodes_about_disks(struct judgement *j, const struct guard_case *c)
{
    _cleanup_(disk_claims_fini) struct disk_claims all = {};
    struct request *r = j->request;
    if (disk_guard_list_claims(c, &all) < 0)
        return ERR_NOT_ENOUGH_MEMORY;
    const bool needs_answers = disk_guard_needs_answers(c, &all);
    bool accepts_holders = false;
    DISK_CLAIM_FOREACH (claim, &all)
        accepts_holders |=
            c->accepts_loss && !(j->flags & ASKED_DRY_RUN) && disk_claim_heeds_holders(claim);
    if (!needs_answers && !accepts_holders)
        return ERR_SUCCESS;
    if (!rpc_call_take_question(r->call))
        return ERR_NOT_ENOUGH_QUOTA;
    const bool drains = c->possible->drains;
    struct survey *s =
        survey_begin(r, drains ? PATIENCE_USEC : DISK_TIMEOUT_USEC, on_disks_surveyed, j);
    if (!s)
        return ERR_NOT_ENOUGH_MEMORY;
    j->has_asked_nodes = true;
    s->model = j->list.model;
    if (drains) /* its preview may just have waited for a silent node */
        s->patience_usec = PATIENCE_USEC;
    s->awaits_other_mounts = awaits_end_of_writer;
    if (needs_answers && !drains)
        disk_claims_identify(s, &all);
    if (needs_answers && !c->is_on_single_machine)
        disk_claims_ask_for_mounts(s, &all);
    if (accepts_holders)
        disk_claims_accept_holders(s, &all);
    survey_unref(s);
    return REQUEST_PENDING;
}

/* ---- the way to a verdict ---- */

static void follow_guards(struct judgement *j, const struct guard_case *c)
{
    _cleanup_(verdict_fini) struct verdict v = {};
    uint32_t code = guards_judge(c, &v);
    if (code == GUARD_NEEDS_WHOLE || code == GUARD_NEEDS_REPLICAS) {
        await_prediction(j, code == GUARD_NEEDS_WHOLE ? &j->whole : &j->of_replicas, false);
        return;
    }
    if (!code && j->is_overdue && !c->whole.effects)
        code = verdict_warn(&v, "cannot predict whether this restarts or moves a disk");
    if (!code && v.warning)
        code = request_add_warning(j->request, v.warning);
    if (!code && j->answers.lacks_memory)
        code = ERR_NOT_ENOUGH_MEMORY;
    if (code)
        end_judgement(j, code, v.refusal);
    else if (j->flags & ASKED_DRY_RUN)
        pass_dry_run(j);
    else
        pass_request(j, c, &v);
}

/* The engine comes first if only it knows which disks to ask about: a question about every disk
 * would let a hung device hold up unrelated requests. Otherwise a guard calls for it. */
static void advance_judgement(struct judgement *j)
{
    _cleanup_(possible_effects_fini) struct possible_effects possible = {};
    struct guard_case c;
    if (!j->request->service->rpc) {
        end_judgement(j, ERR_CLUSTER_NODE_SHUTTING_DOWN, NULL);
        return;
    }
    uint32_t code = describe_case(j, &possible, &c) < 0 ? ERR_NOT_ENOUGH_MEMORY : ERR_SUCCESS;
    if (!code && !j->whole && !j->list.done &&
        ((j->flags & (ASKED_DRY_RUN | ASKED_SAFE)) || c.possible->disturbs_disks)) {
        await_prediction(j, &j->whole, is_prediction_optional(j, &c));
        return;
    }
    if (!code && !j->has_asked_nodes && guard_case_may_start(&c))
        code = ask_nodes_about_disks(j, &c);
    if (!code)
        follow_guards(j, &c);
    else if (code != REQUEST_PENDING)
        end_judgement(j, code, NULL);
}

static struct judgement *judgement_create(struct request *r, const struct model_command *commands,
                                          size_t count, uint32_t flags)
{
    struct judgement *j = request_alloc(r, sizeof(*j) + count * sizeof(*commands));
    if (!j)
        return NULL;
    *j = (struct judgement){
        .request = r, .flags = flags, .first_warning = r->warning, .count = count};
    for (size_t i = 0; i < count; i++)
        if (!request_copy_command(r, &commands[i], &j->commands[i]))
            return NULL;
    /* The prediction needs this flag too. */
    if (count > 0 && !r->service->options->use_pacemaker &&
        (command_is_online(commands) || command_may_restart(commands)) &&
        (is_loss_accepted(j) || r->ignores_resource_status))
        j->commands->number |= ONLINE_BENEATH_DISKS;
    return j;
}

void request_judge(struct request *r, const struct model_command *commands, size_t count,
                   uint32_t flags, struct rpc_bytes *answer)
{
    r->judgement = NULL;
    if (count == 1 && !flags && command_find_reach(commands) == REACH_INERT) {
        struct model_command command = *commands;
        request_submit(r, &command);
        return;
    }
    struct judgement *j = judgement_create(r, commands, count, flags);
    if (!j) {
        request_reply(r, ERR_NOT_ENOUGH_MEMORY);
        return;
    }
    j->answer = answer;
    r->judgement = j;
    if (!(flags & (ASKED_DRY_RUN | ASKED_SAFE)) &&
        prediction_holds_for(r->client->prediction, j->commands, count))
        j->whole = TAKE_PTR(r->client->prediction);
    advance_judgement(j);
}

void request_judge_list(struct request *r, const struct judged_list *list)
{
    struct judgement *j = judgement_create(r, NULL, 0, ASKED_DRY_RUN);
    if (!j) {
        list->done(list->context, ERR_NOT_ENOUGH_MEMORY, NULL);
        return;
    }
    j->list = *list;
    advance_judgement(j);
}

/* ---- after the leader's answer ---- */

static void judge_request_again(struct judgement *j)
{
    struct request *r = j->request;
    free(TAKE_PTR(r->flight.reason));
    r->warning = j->first_warning;
    j->submitted = 0;
    j->commands->new_id = NULL;
    if (j->answer)
        *j->answer = (struct rpc_bytes){};
    if (j->verdicts < MAX_VERDICTS)
        advance_judgement(j);
    else
        end_judgement(j, ERR_CLUSTER_RESOURCE_LOCKED_STATUS,
                      "the configuration keeps changing while a replica is behind, so old data "
                      "could be promoted; try again, or repeat the request with "
                      "--accept-data-loss");
}

/* A unit that is still stopping only causes a warning, because a stop is never refused. */
static void on_stray_stop_ended(struct request *r)
{
    r->flight.wait.done(&r->flight.wait, ERR_SUCCESS);
}

bool request_judge_continue(struct request *r)
{
    struct judgement *j = r->judgement;
    const uint32_t result = r->flight.result;
    if (j && result == ERR_RETRY && j->submitted == 1 && j->commands->new_id) {
        judge_request_again(j);
        return true;
    }
    if (j && j->strays && (!result || result == ERR_IO_PENDING)) {
        stray_units_stop(TAKE_PTR(j->strays), on_stray_stop_ended);
        return true;
    }
    if (!j || j->submitted == j->count || (result && result != ERR_RESOURCE_PROPERTIES_STORED))
        return false;
    _cleanup_free_ char *warning = TAKE_PTR(r->flight.reason);
    if (warning && *warning) /* the command is done, so an error costs only that */
        request_add_warning(r, warning);
    rpc_call_changed(r->call);
    submit_next_command(j);
    return true;
}
