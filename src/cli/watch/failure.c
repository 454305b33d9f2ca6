/* SPDX-License-Identifier: MIT */
#include "cli/watch/failure.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cli/text/text.h"

enum { OCF_GENERIC_ERROR = 1, OCF_NOT_RUNNING = 7 };

/* ---- events of release 1.6 and older ----
 *
 * They have only a detail like "promote on node1 failed: no peer (exit code 1)". This code is
 * frozen, as their sentences are. */

static bool begins_with_words(const char *text, const char *words)
{
    return strncmp(text, words, strlen(words)) == 0;
}

/* Returns what follows the words if the text has them before its first ": ", or else NULL. An
 * application's output always comes after such a colon. */
static const char *find_before_colon(const char *text, const char *words)
{
    const char *at = strstr(text, words), *colon = strstr(text, ": ");
    return at && (!colon || at < colon) ? at + strlen(words) : NULL;
}

/* Returns whether the note begins like "start on node1 failed", and then fills in `ret`. */
static bool read_operation_of_note(const char *note, struct failed_operation *ret)
{
    static const char *const tasks[][2] = {
        {"start", "start"},           {"stop", "stop"},
        {"promote", "promote"},       {"demote", "demote"},
        {"monitor", "monitor"},       {"asyncmon", "monitor"},
        {"migrate_to", "migrate_to"}, {"migrate_from", "migrate_from"}};
    for (size_t i = 0; i < sizeof(tasks) / sizeof(tasks[0]); i++) {
        struct failed_operation found = {.task = tasks[i][1]};
        int length = 0;
        if (!begins_with_words(note, tasks[i][0]))
            continue;
        const char *rest = note + strlen(tasks[i][0]);
        if (sscanf(rest, " on %255s%n", found.node, &length) != 1)
            continue;
        found.is_timeout = begins_with_words(rest + length, " timed out");
        if (found.is_timeout || begins_with_words(rest + length, " failed")) {
            *ret = found;
            return true;
        }
    }
    return false;
}

/* Returns the exit code that the words before the next colon name, or -1. */
static int exit_code_before_colon(const char *text)
{
    static const char *const phrases[] = {" with exit code ", " gave exit code ", "(exit code "};
    if (begins_with_words(text, "exit code "))
        return atoi(text + strlen("exit code "));
    for (size_t i = 0; i < sizeof(phrases) / sizeof(phrases[0]); i++) {
        const char *digits = find_before_colon(text, phrases[i]);
        if (digits)
            return atoi(digits);
    }
    return -1;
}

/* Returns the code in the last "(exit code 5)", which follows an agent's reason, or -1. */
static int exit_code_after_reason(const char *text)
{
    int code = -1;
    for (const char *at = text; (at = strstr(at, "exit code ")); at++) {
        char *end;
        const long number = strtol(at + strlen("exit code "), &end, 10);
        if (*end == ')')
            code = (int)number;
    }
    return code;
}

/* Returns the exit code of a failure such as "it did not start: it ended with exit code 3: OUTPUT".
 * It is never 0, which alert agents take for a success. An application that has exited with 0 has
 * failed because it no longer runs. */
static int result_of_failure(const char *failure, const char *task)
{
    int code = -1;
    const char *part = failure;
    /* The first part says what has failed, and the second how. CheckCommand adds a third. */
    for (int parts = 2; parts > 0 && part && code < 0; parts--) {
        /* After a signal, Pacemaker's monitor finds that the application does not run. */
        if (find_before_colon(part, "by signal "))
            return task && strcmp(task, "monitor") == 0 ? OCF_NOT_RUNNING : OCF_GENERIC_ERROR;
        if (find_before_colon(part, " did not finish within ") ||
            begins_with_words(part, "its program exited immediately"))
            return OCF_GENERIC_ERROR;
        code = exit_code_before_colon(part);
        parts += begins_with_words(part, "it was not ready within ");
        part = strstr(part, ": ");
        part = part ? part + strlen(": ") : NULL;
    }
    if (code < 0)
        code = exit_code_after_reason(failure);
    return code > 0 ? code : code == 0 ? OCF_NOT_RUNNING : OCF_GENERIC_ERROR;
}

static bool is_note_about_nodes(const char *note)
{
    return begins_with_words(note, "cannot run on ") ||
           begins_with_words(note, "waits for a node: ");
}

/* A detail is a list of notes with "; " between them. The first colon begins the failure's reason,
 * unless it only says why the resource cannot run on some node. */
static void read_failure_sentence(const char *detail, struct failed_operation *ret)
{
    *ret = (struct failed_operation){0};
    const char *note = detail;
    while (!read_operation_of_note(note, ret)) {
        const char *end = strstr(note, "; ");
        if (!end || (!find_before_colon(note, "; ") && !is_note_about_nodes(note)))
            break;
        note = end + strlen("; ");
    }
    ret->result = ret->is_timeout ? OCF_GENERIC_ERROR : result_of_failure(note, ret->task);
}

/* ---- events with the field "failure" ---- */

static int result_of_facts(const json_t *facts, bool is_single_machine)
{
    if (json_object_get(facts, "exit_code")) {
        const int exit_code = (int)json_number_field(facts, "exit_code");
        return exit_code != 0 ? exit_code : OCF_NOT_RUNNING;
    }
    /* Released versions give this for a killed application, and agents may rely on it. */
    if (json_object_get(facts, "signal") && is_single_machine)
        return OCF_GENERIC_ERROR;
    const int result = (int)json_number_field(facts, "result");
    return result != 0 ? result : OCF_GENERIC_ERROR;
}

struct failed_operation failed_operation_of(const json_t *event, bool is_single_machine)
{
    const json_t *facts = json_object_get(event, "failure");
    struct failed_operation failed;
    read_failure_sentence(json_text_field(event, "detail"), &failed);
    if (!facts)
        return failed;
    /* The facts can lack a remote node, which only Pacemaker's sentence begins with. */
    if (json_object_get(facts, "node"))
        snprintf(failed.node, sizeof(failed.node), "%s", json_text_field(facts, "node"));
    failed.task = json_string_value(json_object_get(facts, "operation"));
    failed.result = result_of_facts(facts, is_single_machine);
    failed.is_timeout = strcmp(json_text_field(facts, "outcome"), "timed-out") == 0;
    return failed;
}
