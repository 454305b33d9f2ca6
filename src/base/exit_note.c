/* SPDX-License-Identifier: MIT */
#include "base/exit_note.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/macro.h"

enum { OCF_GENERIC_ERROR = 1, OCF_NOT_RUNNING = 7 };

/* Returns the number that follows the words, or -1. */
static long number_after_words(const char *text, const char *words)
{
    const char *at = strstr(text, words);
    const char *digits = at ? at + strlen(words) : "";
    return isdigit((unsigned char)*digits) ? strtol(digits, NULL, 10) : -1;
}

const char *exit_note_format(const char *reason, int exit_code, char buffer[EXIT_NOTE_SIZE])
{
    const long named = number_after_words(reason, "exit code ");
    const bool is_unspecific = exit_code == OCF_GENERIC_ERROR || exit_code == OCF_NOT_RUNNING;
    if (named >= 0 && (named == exit_code || is_unspecific))
        return "";
    const bool names_other_exit = named >= 0 || number_after_words(reason, "by signal ") >= 0;
    snprintf(buffer, EXIT_NOTE_SIZE, " (%sexit code %d)", names_other_exit ? "agent's " : "",
             exit_code);
    return buffer;
}

bool exit_note_names_end(const char *reason)
{
    return strstr(reason, " ended with exit code ") || strstr(reason, "ended by signal ") ||
           strncmp(reason, "exit code ", strlen("exit code ")) == 0;
}

/* Moves *text behind the words if it begins with them. */
static bool take_leading_words(const char **text, const char *words)
{
    const bool has_them = strncmp(*text, words, strlen(words)) == 0;
    if (has_them)
        *text += strlen(words);
    return has_them;
}

void exit_note_read_end(const char *reason, struct failure *f)
{
    /* The first one that fits counts. A short reason has none. */
    static const char *const subjects[] = {
        "the application ended ",
        "the command ended immediately ",
        "the command ended ",
        "it was not ready within PendingTimeout: CheckCommand failed ",
        "not ready: CheckCommand failed ",
        "CheckCommand failed ",
        "Online gave ",
        "Offline gave ",
        "LooksAlive gave ",
        "IsAlive gave ",
        "Terminate gave ",
        "ended "};

    /* The name of a process follows these words, and they are only used for this exit code. */
    if (take_leading_words(&reason, "the application left ") ||
        take_leading_words(&reason, "the command left ")) {
        failure_set_exit_code(f, 0);
        return;
    }
    for (size_t i = 0; i < ARRAY_SIZE(subjects); i++)
        if (take_leading_words(&reason, subjects[i]))
            break;
    take_leading_words(&reason, "with ");
    if (take_leading_words(&reason, "exit code "))
        failure_set_exit_code(f, number_after_words(reason, ""));
    else if (take_leading_words(&reason, "by signal "))
        failure_set_signal(f, number_after_words(reason, ""));
}
