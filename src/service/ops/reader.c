/* SPDX-License-Identifier: MIT */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/text.h"
#include "service/explain.h"
#include "service/request.h"

/* Named readers, each held by one program in the whole cluster. The model has their state. This
 * file names their holders: a client is the name of its node, the run of the service, and a
 * number. */

void readers_end(struct service *s, const char *holder)
{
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
 * sync on all nodes. So this node repeats the refusal. Only the leader grants or confirms a
 * claim. */
PRIVATE_OPERATION(ClaimReader)
{
    command->kind = COMMAND_CLAIM_READER;
    command->name = a->name;
    command->object_id = holder_of_client(r);
    command->revision = (uint64_t)a->since;
    r->finish = finish_claiming_reader;
    const struct cluster_reader *reader = model_reader(request_model(r), a->name);
    if (!r->client->awaits_reader || !pipeline_knows_states(r->service->pipeline) || !reader ||
        !*reader->holder || strcmp(reader->holder, r->client->holder) == 0)
        return ERR_SUCCESS;
    _cleanup_free_ char *reason = explain_refusal(request_model(r), command, ERR_SHARING_VIOLATION);
    rpc_call_explain(r->call, reason);
    return ERR_SHARING_VIOLATION;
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
