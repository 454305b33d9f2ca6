/* SPDX-License-Identifier: MIT */
#include <dirent.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistr.h>

#include "cli/cli.h"

/* This file prints all messages on standard error: lines for people, or with --format json one object per line. */

static bool is_json;

void complain_as_json(bool as_json)
{
    is_json = as_json;
}

/* Replaces bytes that are not UTF-8, as in a path that the message quotes: JSON cannot hold them. */
static void set_complaint_text(json_t *object, const char *key, const char *text)
{
    if (!text || !*text)
        return;
    uint8_t *copy = or_exit(strdup(text)), *bad;
    while ((bad = (uint8_t *)u8_check(copy, strlen(text))))
        *bad = '?';
    json_object_set_new(object, key, json_string((char *)copy));
    free(copy);
}

/* Prints one message. `key` is "error" or "note". `cli` and `hint` may be NULL, and `error` may be ERROR_SUCCESS. */
static void print_complaint(const struct cli *cli, const char *key, const char *text, DWORD error,
                            const char *hint)
{
    const char *command = cli && cli->command ? cli->command->name : "";
    if (is_json) {
        json_t *object = or_exit(json_object());
        set_complaint_text(object, key, text);
        set_complaint_text(object, "command", command);
        if (error != ERROR_SUCCESS)
            json_object_set_new(object, "code", json_integer(error));
        set_complaint_text(object, "hint", hint);
        char *line = json_text(object, JSON_COMPACT);
        fprintf(stderr, "%s\n", line);
        free(line);
        json_decref(object);
        return;
    }
    char *local = with_local_times(text), *safe = escape_controls(local, "");
    fprintf(stderr, "clusport: %s%s%s\n", command, *command ? ": " : "", safe);
    free(safe);
    free(local);
    if (hint)
        fprintf(stderr, "%s\n", hint);
}

int cli_usage(const struct cli *cli, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    char *text = vformatted_text(format, args);
    va_end(args);
    const char *command = cli->command ? cli->command->name : "";
    char *hint = cli->verb
                     ? formatted_text("Usage: clusport %s %s%s%s", command, cli->verb->name,
                                      *cli->verb->arguments ? " " : "", cli->verb->arguments)
                     : formatted_text("Try 'clusport %s%s--help'.", command, *command ? " " : "");
    print_complaint(cli, "error", text, ERROR_SUCCESS, hint);
    free(hint);
    free(text);
    return EXIT_USAGE;
}

int cli_bad_argument(const struct cli *cli, const char *argument)
{
    return cli_usage(cli,
                     *argument == '-' ? "'%s' is not understood, or its value is missing or wrong"
                                      : "'%s' is not understood; names with blanks need quotes",
                     argument);
}

void cli_note(const struct cli *cli, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    char *text = vformatted_text(format, args);
    va_end(args);
    print_complaint(cli, "note", text, ERROR_SUCCESS, NULL);
    free(text);
}

char *error_text(DWORD error)
{
    const char *reason = ClusportGetReason();
    WCHAR *message = NULL;
    char *text = NULL, *whole = NULL;
    if (*reason) {
        text = or_exit(strdup(reason));
    } else if (FormatMessageW(FORMAT_MESSAGE_FROM_SYSTEM | FORMAT_MESSAGE_ALLOCATE_BUFFER |
                                  FORMAT_MESSAGE_IGNORE_INSERTS,
                              NULL, error, 0, (LPWSTR)&message, 0, NULL) > 0) {
        text = text_from_wide(message);
        text[strcspn(text, "\r\n")] = '\0';
        LocalFree(message);
    }
    if (asprintf(&whole, text ? "%s (error %u)" : "%serror %u", text ? text : "", (unsigned)error) <
        0)
        whole = NULL;
    free(text);
    return or_exit(whole);
}

/* These error codes say that an object does not exist. */
static const struct missing {
    DWORD error;
    const char *hint;
    DWORD type; /* CLUSTER_ENUM_* */
} not_found_errors[] = {
    {ERROR_GROUP_NOT_FOUND, "Try 'clusport group list'.", CLUSTER_ENUM_GROUP},
    {ERROR_RESOURCE_NOT_FOUND, "Try 'clusport resource list'.", CLUSTER_ENUM_RESOURCE},
    {ERROR_CLUSTER_NODE_NOT_FOUND, "Try 'clusport node list'.", CLUSTER_ENUM_NODE},
    {ERROR_CLUSTER_NETWORK_NOT_FOUND, "Try 'clusport network list'.", CLUSTER_ENUM_NETWORK},
    {ERROR_CLUSTER_NETINTERFACE_NOT_FOUND, "Try 'clusport network list'.",
     CLUSTER_ENUM_NETINTERFACE},
    {ERROR_CLUSTER_RESOURCE_TYPE_NOT_FOUND, NULL /* the service's reason has the hint */,
     CLUSTER_ENUM_RESTYPE},
};

static const struct missing *find_not_found_error(DWORD error)
{
    for (size_t i = 0; i < sizeof(not_found_errors) / sizeof(not_found_errors[0]); i++)
        if (not_found_errors[i].error == error)
            return &not_found_errors[i];
    return NULL;
}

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

/* Returns "; did you mean 'web'?", or "". malloc'ed. */
static char *suggest_name(struct cli *cli, const struct missing *m, const char *given)
{
    struct suggestion s = {.given = given};
    /* The names of agents begin alike, so only their ends are compared. */
    const bool is_agent = m && m->type == CLUSTER_ENUM_RESTYPE && strncmp(given, "ocf:", 4) == 0;
    json_t *names = m && cli->cluster && !is_agent ? cluster_names(cli, m->type) : NULL, *each;
    size_t i;
    json_array_foreach(names, i, each) suggestion_consider(&s, json_string_value(each));
    json_decref(names);
    if (m && m->type == CLUSTER_ENUM_RESTYPE && !*s.best && !cli_is_elsewhere(cli))
        suggest_agent(&s);
    return suggestion_text(&s);
}

int cli_fail(const struct cli *cli, DWORD error, const char *format, ...)
{
    char *why = error == ERROR_SUCCESS ? or_exit(strdup("")) : error_text(error);
    const struct missing *m = find_not_found_error(error);
    va_list args;
    va_start(args, format);
    char *text = vformatted_text(format, args), *whole = join_two(text, *why ? ": " : "", why);
    va_end(args);
    print_complaint(cli, "error", whole, error, m ? m->hint : NULL);
    free(whole);
    free(text);
    free(why);
    return EXIT_ERROR;
}

int cli_last_error(struct cli *cli, const char *what, const char *name)
{
    const DWORD error = GetLastError();
    const struct missing *m = find_not_found_error(error);
    char *why = error_text(error), *suggested = suggest_name(cli, m, name);
    char *whole = formatted_text("%s '%s': %s%s", what, name, why, suggested);
    print_complaint(cli, "error", whole, error, m ? m->hint : NULL);
    free(whole);
    free(suggested);
    free(why);
    return EXIT_ERROR;
}
