/* SPDX-License-Identifier: MIT */
#include "cli/text/diagnostics.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <unistr.h>

#include <clusport.h>
#include <jansson.h>

#include "base/log.h"
#include "cli/text/text.h"
#include "cli/text/times.h"

/* This file prints all messages on standard error: lines for people, or with --format json one
 * object per line. */

static bool is_json, never_waits;
static struct place subject;

void complain_as_json(bool as_json)
{
    is_json = as_json;
}

void complain_without_waiting(void)
{
    never_waits = true;
}

void complain_about(struct place place)
{
    subject = place;
}

bool is_complaint_about_file(void)
{
    return subject.file;
}

/* Frees the line. */
static void put_complaint_line(char *line)
{
    if (never_waits)
        log_output_write(line, strlen(line));
    else
        fputs(line, stderr);
    free(line);
}

/* Replaces bytes that are not UTF-8, as in a path that the message quotes: JSON cannot hold
 * them. */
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

/* Prints one message. `key` is "error" or "note". `cli` and `hint` may be NULL, and `error` may be
 * ERROR_SUCCESS. */
static void print_complaint(const struct cli *cli, const char *key, const char *text, DWORD error,
                            const char *hint)
{
    const char *command = cli && cli->command ? cli->command->name : "";
    _cleanup_free_ char *placed =
        subject.file ? formatted_text("%s:%u: %s", subject.file, subject.line, text) : NULL;
    text = placed ? placed : text;
    hint = placed ? NULL : hint;
    if (is_json) {
        json_t *object = or_exit(json_object());
        set_complaint_text(object, key, text);
        set_complaint_text(object, "command", command);
        if (error != ERROR_SUCCESS)
            json_object_set_new(object, "code", json_integer(error));
        set_complaint_text(object, "hint", hint);
        char *line = json_text(object, JSON_COMPACT);
        put_complaint_line(formatted_text("%s\n", line));
        free(line);
        json_decref(object);
        return;
    }
    char *safe = escape_controls(text, "");
    put_complaint_line(formatted_text("clusport: %s%s%s\n", command, *command ? ": " : "", safe));
    free(safe);
    if (hint)
        put_complaint_line(formatted_text("%s\n", hint));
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
                     *argument == '-' ? "'%s' is not understood, or its value is missing or invalid"
                                      : "'%s' is not understood; names with blanks need quotes",
                     argument);
}

bool wants_routine_notes(void)
{
    return isatty(STDERR_FILENO) || log_goes_to_journal();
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
    {ERROR_CLUSTER_RESOURCE_TYPE_NOT_FOUND,
     "If a file defines this type, the log says what is wrong: journalctl -u clusportd",
     CLUSTER_ENUM_RESTYPE},
};

static const struct missing *find_not_found_error(DWORD error)
{
    for (size_t i = 0; i < sizeof(not_found_errors) / sizeof(not_found_errors[0]); i++)
        if (not_found_errors[i].error == error)
            return &not_found_errors[i];
    return NULL;
}

DWORD missing_object_type(DWORD error)
{
    const struct missing *m = find_not_found_error(error);
    return m ? m->type : 0;
}

void cli_print_error(const struct cli *cli, DWORD error, const char *text)
{
    const struct missing *m = find_not_found_error(error);
    print_complaint(cli, "error", text, error, m && !(cli && cli->files) ? m->hint : NULL);
}

int cli_fail(const struct cli *cli, DWORD error, const char *format, ...)
{
    char *why = error == ERROR_SUCCESS ? or_exit(strdup("")) : error_text(error);
    va_list args;
    va_start(args, format);
    char *text = vformatted_text(format, args), *whole = join_two(text, *why ? ": " : "", why);
    va_end(args);
    cli_print_error(cli, error, whole);
    free(whole);
    free(text);
    free(why);
    return EXIT_ERROR;
}
