/* SPDX-License-Identifier: MIT */
#include "cli/events/actor.h"

#include <stdlib.h>
#include <string.h>

#include "cli/objects/reading.h"
#include "cli/session/connection.h"
#include "cli/text/text.h"

/* This file says who has caused an event, and why. */

#define REMOTE_UID ((DWORD)-1)

struct actor_context actor_context_of(const struct cli *cli)
{
    json_t *facts =
        read_object_part(cli->cluster, CLUSTER_OBJECT_TYPE_CLUSTER, NULL, ClusportPartReadOnly);
    const json_int_t max_nodes = json_integer_value(json_object_get(facts, "MaxNumberOfNodes"));
    json_decref(facts);
    return (struct actor_context){.is_elsewhere = cli_is_elsewhere(cli),
                                  .is_single_machine = max_nodes == 1};
}

char *actor_text(const CLUSPORT_NOTIFICATION *n, const struct actor_context *c)
{
    const bool is_restart = c->is_single_machine && strcmp(n->pszReason, "failover") == 0;
    char *text = or_exit(strdup(is_restart ? "restart" : n->pszReason));
    const char *user = n->pszActorUser;
    if (*user)
        append_piece(&text, " by ", user);
    if (!*n->pszActorProgram || n->dwActorUid == REMOTE_UID)
        return text;
    char *program = text_from_wide(n->pszActorProgram);
    if (strcmp(program, "clusportd") != 0 && !(*user && strcmp(program, "clusport") == 0))
        append_piece(&text, *user ? " with " : " by ", program);
    free(program);
    return text;
}
