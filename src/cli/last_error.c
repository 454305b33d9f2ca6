/* SPDX-License-Identifier: MIT */
#include "cli/last_error.h"

#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <clusapi.h>
#include <jansson.h>

#include "cli/connection.h"
#include "cli/diagnostics.h"
#include "cli/enums.h"
#include "cli/suggest.h"
#include "cli/text.h"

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
    json_t *names = type && cli->cluster && !is_agent ? cluster_names(cli, type) : NULL, *each;
    size_t i;
    json_array_foreach (names, i, each)
        suggestion_consider(&s, json_string_value(each));
    json_decref(names);
    if (type == CLUSTER_ENUM_RESTYPE && !*s.best && !cli_is_elsewhere(cli))
        suggest_agent(&s);
    return suggestion_text(&s);
}

int cli_last_error(struct cli *cli, const char *what, const char *name)
{
    const DWORD error = GetLastError();
    char *why = error_text(error), *suggested = suggest_name(cli, missing_object_type(error), name);
    char *whole = formatted_text("%s '%s': %s%s", what, name, why, suggested);
    cli_print_error(cli, error, whole);
    free(whole);
    free(suggested);
    free(why);
    return EXIT_ERROR;
}
