/* SPDX-License-Identifier: MIT */
#include "base/program_output.h"

#include <stdio.h>
#include <string.h>

#include "base/macro.h"

#define LONGEST_LINE 1024
#define NOT_FOUND "a program was not found"

/* Returns the length of our own words. The first separator counts, because the program can print
 * any other. */
static size_t split_reason(const char *reason, const char **ret_line)
{
    static const char *const last_words[] = {"exit code ", "by signal ", "did not finish within "};
    const char *end = strstr(reason, PROGRAM_OUTPUT_MARKER);
    *ret_line = end ? end + strlen(PROGRAM_OUTPUT_MARKER) : "";
    for (size_t i = 0; i < ARRAY_SIZE(last_words); i++) {
        const char *at = strstr(reason, last_words[i]);
        at = at ? at + strcspn(at, ":;") : "";
        if (*at == ':' && (!end || at < end)) {
            end = at;
            *ret_line = at + 1 + (at[1] == ' ');
        }
    }
    return end ? (size_t)(end - reason) : strlen(reason);
}

const char *program_output_find(const char *reason)
{
    const char *line;
    split_reason(reason, &line);
    return line;
}

void program_output_withhold(char *reason, size_t size)
{
    const char *line, *success = strstr(reason, "exit code 0");
    const size_t length = split_reason(reason, &line);
    const bool explains_end =
        (!success || success >= reason + length) &&
        strncmp(line, PROGRAM_OUTPUT_IS_OLD, strlen(PROGRAM_OUTPUT_IS_OLD)) != 0;
    const char *cause = explains_end ? program_output_name_cause(line) : NULL;
    reason[length] = '\0';
    program_output_append_cause(reason, size, cause);
}

static const char *name_cause_of_line(const char *line)
{
    static const char *const causes[] = {"address already in use",
                                         "cannot assign requested address",
                                         "connection refused",
                                         "no such file or directory",
                                         "permission denied",
                                         "operation not permitted",
                                         "read-only file system",
                                         "no space left on device",
                                         "input/output error",
                                         "too many open files",
                                         "cannot allocate memory",
                                         "out of memory",
                                         "no route to host",
                                         "network is unreachable",
                                         "name or service not known",
                                         "timed out",
                                         NOT_FOUND};
    for (size_t i = 0; i < ARRAY_SIZE(causes); i++)
        if (strcasestr(line, causes[i]))
            return causes[i];
    /* These are the words of dash and of bash. */
    return strstr(line, ": not found") || strstr(line, ": command not found") ? NOT_FOUND : NULL;
}

const char *program_output_name_cause(const char *output)
{
    const char *end = output + strlen(output), *cause = NULL;
    for (int count = 0; !cause && end > output && count < PROGRAM_OUTPUT_LINES; count++) {
        char line[LONGEST_LINE];
        const char *before = memrchr(output, '\n', (size_t)(end - output) - 1);
        const char *start = before ? before + 1 : output;
        snprintf(line, sizeof(line), "%.*s", (int)MIN((size_t)(end - start), sizeof(line)), start);
        cause = name_cause_of_line(line);
        end = start;
    }
    return cause;
}

void program_output_append_cause(char *text, size_t size, const char *cause)
{
    const size_t length = strlen(text);
    if (cause)
        snprintf(text + length, size - length, " (%s)", cause);
}
