/* SPDX-License-Identifier: MIT */
#include "cli/events/actor.h"

#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistr.h>
#include <wchar.h>

#include "cli/objects/properties.h"
#include "cli/session/connection.h"
#include "cli/text/text.h"

/* This file says who has caused an event, and why. */

#define REMOTE_UID ((DWORD)-1)

struct actor_context actor_context_of(const struct cli *cli)
{
    json_t *facts = ask_properties(cli->cluster, CLUSCTL_CLUSTER_GET_RO_COMMON_PROPERTIES);
    const json_int_t max_nodes = json_integer_value(json_object_get(facts, "MaxNumberOfNodes"));
    json_decref(facts);
    return (struct actor_context){.is_elsewhere = cli_is_elsewhere(cli),
                                  .is_single_machine = max_nodes == 1};
}

/* Returns the account's name, or "uid N". It keeps the last answer, because a lookup may ask a
 * server, and events come in bursts. */
static const char *local_account_name(DWORD uid)
{
    static _Thread_local char name[256];
    static _Thread_local DWORD named_uid;
    char strings[4096];
    struct passwd entry, *found = NULL;
    if (*name && named_uid == uid)
        return name;
    named_uid = uid;
    if (getpwuid_r(uid, &entry, strings, sizeof(strings), &found) == 0 && found &&
        !u8_check((const uint8_t *)found->pw_name, strlen(found->pw_name)) &&
        strlen(found->pw_name) < sizeof(name))
        snprintf(name, sizeof(name), "%s", found->pw_name);
    else
        snprintf(name, sizeof(name), "uid %u", (unsigned)uid);
    return name;
}

/* Returns the malloc'ed name of the user who has asked for the change, or NULL. A change that
 * Pacemaker reports has no pid, and its uid is only that of the service. */
static char *requesting_user(const CLUSPORT_NOTIFICATION *n, bool is_elsewhere)
{
    if (n->dwActorUid == REMOTE_UID)
        return text_from_wide(n->pszActorProgram);
    /* A client outside the service's pid namespace has a uid, but neither a pid nor a program. */
    const bool is_outside = !*n->pszActorProgram && strcmp(n->pszReason, "request") == 0;
    if ((n->dwActorPid == 0 && !is_outside) || wcscmp(n->pszActorProgram, L"clusportd") == 0)
        return NULL;
    if (is_elsewhere && n->dwActorUid != 0)
        return formatted_text("uid %u", (unsigned)n->dwActorUid);
    return or_exit(strdup(local_account_name(n->dwActorUid)));
}

void event_add_user(json_t *event, const CLUSPORT_NOTIFICATION *n, bool is_elsewhere)
{
    json_t *actor = json_object_get(event, "actor");
    char *user = actor ? requesting_user(n, is_elsewhere) : NULL;
    if (user)
        json_object_set_new(actor, "user", json_string(user));
    free(user);
}

char *actor_text(const CLUSPORT_NOTIFICATION *n, const struct actor_context *c)
{
    const bool is_restart = c->is_single_machine && strcmp(n->pszReason, "failover") == 0;
    char *text = or_exit(strdup(is_restart ? "restart" : n->pszReason));
    char *user = requesting_user(n, c->is_elsewhere), *program = text_from_wide(n->pszActorProgram);
    if (user)
        append_piece(&text, " by ", user);
    if (*program && strcmp(program, "clusportd") != 0 && n->dwActorUid != REMOTE_UID &&
        !(user && strcmp(program, "clusport") == 0))
        append_piece(&text, user ? " with " : " by ", program);
    free(program);
    free(user);
    return text;
}
