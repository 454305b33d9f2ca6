/* SPDX-License-Identifier: MIT */
#include "cli/objects/last_error.h"

#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <clusapi.h>
#include <jansson.h>

#include "base/macro.h"
#include "base/quote.h"
#include "base/text.h"
#include "cli/objects/reading.h"
#include "cli/session/connection.h"
#include "cli/text/diagnostics.h"
#include "cli/text/suggest.h"
#include "cli/text/text.h"

/* Finds the installed agent that was meant by "ocf:heartbeat:ngnix" or "nginx". */
static void suggest_agent(struct suggestion *s)
{
    const bool is_whole = strncmp(s->given, "ocf:", 4) == 0;
    const char *provider = is_whole ? s->given + 4 : "heartbeat", *colon = strrchr(s->given, ':');
    struct suggestion plain = {.given = colon ? colon + 1 : s->given};
    char *folder =
        formatted_text("/usr/lib/ocf/resource.d/%.*s", (int)strcspn(provider, ":"), provider);
    DIR *agents = opendir(folder);
    for (const struct dirent *e; agents && (e = readdir(agents));)
        if (e->d_name[0] != '.')
            suggestion_consider(&plain, e->d_name);
    if (agents)
        closedir(agents);
    free(folder);
    if (*plain.best)
        snprintf(s->best, sizeof(s->best), "ocf:%.*s:%.30s", (int)strcspn(provider, ":"), provider,
                 plain.best);
}

/* Returns "; did you mean 'web'?", or "". malloc'ed. `type` is a CLUSTER_ENUM_* value, or 0. */
static char *suggest_name(struct cli *cli, DWORD type, const char *given)
{
    struct suggestion s = {.given = given};
    /* The names of agents begin alike, so only their ends are compared. */
    const bool is_agent = type == CLUSTER_ENUM_RESTYPE && strncmp(given, "ocf:", 4) == 0;
    json_t *names =
               type && cli->cluster && !is_agent ? read_object_names(cli->cluster, type) : NULL,
           *each;
    size_t i;
    json_array_foreach (names, i, each)
        suggestion_consider(&s, json_string_value(each));
    json_decref(names);
    if (type == CLUSTER_ENUM_RESTYPE && !*s.best && !cli_is_elsewhere(cli))
        suggest_agent(&s);
    return suggestion_text(&s);
}

static const struct named_kind {
    DWORD type; /* CLUSTER_ENUM_* */
    CLUSTER_OBJECT_TYPE object_type;
    const char *command;
} named_kinds[] = {{CLUSTER_ENUM_GROUP, CLUSTER_OBJECT_TYPE_GROUP, "group"},
                   {CLUSTER_ENUM_RESOURCE, CLUSTER_OBJECT_TYPE_RESOURCE, "resource"},
                   {CLUSTER_ENUM_NODE, CLUSTER_OBJECT_TYPE_NODE, "node"},
                   {CLUSTER_ENUM_NETWORK, CLUSTER_OBJECT_TYPE_NETWORK, "network"}};

/* An id is no name. */
static bool has_object_named(struct cli *cli, CLUSTER_OBJECT_TYPE type, const char *name)
{
    json_auto_t *found = read_object_part(cli->cluster, type, name, ClusportPartName);
    return found && text_equal(json_string_value(found), name);
}

/* Returns whether the user has mixed up a group and a resource, with a verb that means the same
 * for both. */
static bool does_verb_fit_both(const struct cli *cli, DWORD missing, DWORD found)
{
    static const char *const verbs[] = {"online", "offline", "delete",  "rename",
                                        "set",    "depend",  "undepend"};
    if (!cli->verb || (missing | found) != (CLUSTER_ENUM_GROUP | CLUSTER_ENUM_RESOURCE))
        return false;
    for (size_t i = 0; i < ARRAY_SIZE(verbs); i++)
        if (strcmp(cli->verb->name, verbs[i]) == 0)
            return true;
    return false;
}

char *describe_other_kind(struct cli *cli, DWORD error, const char *name)
{
    const DWORD missing = missing_object_type(error);
    if (!missing || missing == CLUSTER_ENUM_RESTYPE || !cli->cluster)
        return or_exit(strdup(""));
    for (const struct named_kind *k = named_kinds; k < named_kinds + ARRAY_SIZE(named_kinds); k++) {
        if (k->type == missing || !has_object_named(cli, k->object_type, name))
            continue;
        if (cli->files) /* the other commands would ask the live cluster */
            return formatted_text("; '%s' is a %s", name, k->command);
        if (!does_verb_fit_both(cli, missing, k->type))
            return formatted_text("; '%s' is a %s: see `clusport %s show %s`", name, k->command,
                                  k->command, shell_name(name, ""));
        /* The other verbs need more arguments, or do too much harm to be pasted. */
        const char *verb = cli->verb->name;
        const bool is_complete = strcmp(verb, "online") == 0 || strcmp(verb, "offline") == 0;
        return formatted_text("; '%s' is a %s: use `clusport %s %s%s%s`", name, k->command,
                              k->command, verb, is_complete ? " " : "",
                              is_complete ? shell_name(name, "") : "");
    }
    return or_exit(strdup(""));
}

int cli_last_error(struct cli *cli, const char *what, const char *name)
{
    const DWORD error = GetLastError();
    char *why = error_text(error), *suggested = describe_other_kind(cli, error, name);
    if (!*suggested) {
        free(suggested);
        suggested = suggest_name(cli, missing_object_type(error), name);
    }
    char *whole = formatted_text("%s '%s': %s%s", what, name, why, suggested);
    cli_print_error(cli, error, whole);
    free(whole);
    free(suggested);
    free(why);
    return EXIT_ERROR;
}
