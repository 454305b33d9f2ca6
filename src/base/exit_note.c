/* SPDX-License-Identifier: MIT */
#include "base/exit_note.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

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
