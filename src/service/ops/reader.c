/* SPDX-License-Identifier: MIT */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/text.h"
#include "model/reader.h"
#include "service/explain.h"
#include "service/request.h"

/* Named readers, each held by one program in the whole cluster. The model has their state. This
 * file names their holders: a client is the name of its node, the run of the service, and a
 * number. A port adds its id. */

void readers_end(struct service *s, const char *holder)
{
    holds_drop(s, holder);
    own_request(s, &(struct model_command){.kind = COMMAND_END_READER, .object_id = holder});
}

void readers_end_earlier(struct service *s)
{
    char now[HOLDER_SIZE];
    snprintf(now, sizeof(now), "%s/%016" PRIx64, s->options->node_name, s->run);
    /* A single machine has had all holders, also if it had another name then. */
    const char *node = s->options->use_pacemaker ? s->options->node_name : "";
    own_request(
        s, &(struct model_command){.kind = COMMAND_END_READER, .object_id = node, .new_id = now});
    /* Release 1.0.0 has put the machine's name into its holders. */
    const char *machine = s->options->machine_name;
    const struct node *n = model_node(pipeline_model(s->pipeline), machine);
    if (strcmp(machine, s->options->node_name) != 0 &&
        (!n || text_equal(n->o.name, s->options->node_name)))
        readers_end(s, machine);
    holds_watch(s);
}

static const char *holder_of_client(struct request *r)
{
    struct client *c = r->client;
    if (!*c->holder)
        snprintf(c->holder, sizeof(c->holder), "%s/%016" PRIx64 "/%" PRIu64,
                 r->service->options->node_name, r->service->run, ++r->service->last_handle_id);
    return c->holder;
}

static uint32_t finish_claiming_reader(struct request *r, uint32_t result)
{
    struct private_ClaimReader *a = r->args;
    const struct cluster_reader *reader = result ? NULL : model_reader(request_model(r), a->name);
    a->revision = reader ? (int64_t)reader->revision : 0;
    r->client->awaits_reader = result == ERR_SHARING_VIOLATION;
    return result;
}

/* A program that waits for a reader asks again and again, and each answer of the leader costs a
 * sync on all nodes. So this node repeats the refusal. Only the leader grants a claim. */
static uint32_t refuse_taken_reader(struct request *r, const struct model_command *command)
{
    const struct cluster_reader *reader = model_reader(request_model(r), command->name);
    if (!pipeline_knows_states(r->service->pipeline) || !reader ||
        !reader_is_taken(reader, command->object_id, command->parent_id))
        return ERR_SUCCESS;
    _cleanup_free_ char *reason = explain_refusal(request_model(r), command, ERR_SHARING_VIOLATION);
    rpc_call_explain(r->call, reason);
    return ERR_SHARING_VIOLATION;
}

PRIVATE_OPERATION(ClaimReader)
{
    command->kind = COMMAND_CLAIM_READER;
    command->name = a->name;
    command->object_id = holder_of_client(r);
    command->revision = (uint64_t)a->since;
    r->finish = finish_claiming_reader;
    return r->client->awaits_reader ? refuse_taken_reader(r, command) : ERR_SUCCESS;
}

PRIVATE_OPERATION(SaveReader)
{
    command->kind = COMMAND_SAVE_READER;
    command->name = a->name;
    command->object_id = holder_of_client(r);
    command->revision = (uint64_t)a->revision;
    return ERR_SUCCESS;
}

PRIVATE_OPERATION(EndReader)
{
    command->kind = COMMAND_END_READER;
    command->name = a->name;
    command->object_id = holder_of_client(r);
    command->number = a->is_forgotten ? END_AND_FORGET : 0;
    return *a->name ? ERR_SUCCESS : ERR_INVALID_PARAMETER;
}

/* ---- the turn of a port ---- */

/* The texts of a port's command. */
struct port_claim {
    char holder[HOLDER_SIZE], process[HOLDER_SIZE], turn[sizeof("18446744073709551615")];
};

static bool name_port_holder(struct request *r, char ret[HOLDER_SIZE])
{
    const struct private_HoldReader *a = r->args;
    return *a->port && strlen(a->port) < READER_PORT_SIZE &&
           snprintf(ret, HOLDER_SIZE, "%s/%s", holder_of_client(r), a->port) < HOLDER_SIZE;
}

static struct hold_report report_of_holder(const struct request *r, const char *holder)
{
    const struct private_HoldReader *a = r->args;
    return (struct hold_report){a->name, holder, rpc_call_principal(r->call), a->wait_ms,
                                a->overdue_ms};
}

/* Returns whether the model shows this holder, and then answers with its turn. */
static bool answer_with_turn(struct request *r, const char *holder)
{
    struct private_HoldReader *a = r->args;
    const struct cluster_reader *reader = model_reader(request_model(r), a->name);
    if (!reader || strcmp(reader->holder, holder) != 0)
        return false;
    a->held_turn = reader_has_port(reader, a->port) ? (int64_t)reader->turn : 0;
    a->stored = (int64_t)reader->revision;
    return true;
}

static uint32_t finish_holding_reader(struct request *r, uint32_t result)
{
    char holder[HOLDER_SIZE];
    name_port_holder(r, holder);
    if (result == ERR_SHARING_VIOLATION)
        holds_drop(r->service, holder);
    if (result != ERR_SUCCESS)
        return result;
    if (!answer_with_turn(r, holder)) /* it has ended since, so the port must ask again */
        return ERR_CLUSTER_NODE_NOT_READY;
    const struct hold_report report = report_of_holder(r, holder);
    hold_confirm(r->service, &report);
    return ERR_SUCCESS;
}

/* Returns whether this node can confirm the turn by itself, and then answers with it. A node that
 * is cut off stops that within the time that a port's wait allows for. */
static bool renew_turn_locally(struct request *r, const char *holder)
{
    const struct private_HoldReader *a = r->args;
    struct pipeline *p = r->service->pipeline;
    const struct hold_report report = report_of_holder(r, holder);
    if (!hold_renew(r->service, &report) || a->turn == 0 || a->flags & HOLD_SAVES ||
        !pipeline_has_present_states(p) || pipeline_was_frozen(p) || !answer_with_turn(r, holder))
        return false;
    return a->held_turn == 0 || model_reader(request_model(r), a->name)->wait_ms == a->wait_ms;
}

PRIVATE_OPERATION(HoldReader)
{
    const struct principal *client = rpc_call_principal(r->call);
    struct port_claim *claim = request_alloc(r, sizeof(*claim));
    if (!claim)
        return ERR_NOT_ENOUGH_MEMORY;
    if (!name_port_holder(r, claim->holder))
        return ERR_INVALID_PARAMETER;
    command->name = a->name;
    command->object_id = claim->holder;
    command->parent_id = a->port;
    if (a->flags & HOLD_RELEASES) {
        holds_drop(r->service, claim->holder);
        command->kind = COMMAND_END_READER;
        return ERR_SUCCESS;
    }
    if (renew_turn_locally(r, claim->holder)) {
        request_reply(r, ERR_SUCCESS); /* other programs' commits must not end the lease */
        return REQUEST_PENDING;
    }
    command->kind = a->flags & HOLD_SAVES ? COMMAND_SAVE_READER : COMMAND_CLAIM_READER;
    /* A replaced holder learns it here even if a full disk lets nobody ask the leader. */
    const uint32_t code =
        a->flags & HOLD_IS_REPEATED || a->turn != 0 ? refuse_taken_reader(r, command) : ERR_SUCCESS;
    if (code)
        return finish_holding_reader(r, code);
    snprintf(claim->turn, sizeof(claim->turn), "%" PRIu64, (uint64_t)a->turn);
    command->new_id = claim->turn;
    command->revision = (uint64_t)a->revision;
    command->number = a->wait_ms;
    if (a->flags & HOLD_IS_LOCAL && client->local && client->pid != 0) {
        hold_describe_process(r->service, client->pid, claim->process);
        command->type_name = claim->process;
    }
    r->finish = finish_holding_reader;
    return ERR_SUCCESS;
}
