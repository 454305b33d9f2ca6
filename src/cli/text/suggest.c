/* SPDX-License-Identifier: MIT */
#include "cli/text/suggest.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/edit_distance.h"
#include "cli/text/text.h"

/* This file finds the known word that a mistyped one was meant to be. */

/* Returns whether other tools use `given` for what this program calls `known`. */
static bool is_synonym(const char *given, const char *known)
{
    static const char *const pairs[][2] = {
        {"add", "create"},     {"new", "create"},       {"make", "create"},
        {"remove", "delete"},  {"rm", "delete"},        {"del", "delete"},
        {"ls", "list"},        {"info", "show"},        {"describe", "show"},
        {"log", "watch"},      {"logs", "watch"},       {"events", "watch"},
        {"standby", "drain"},  {"unpause", "resume"},   {"restore", "backup"},
        {"undrain", "resume"}, {"unstandby", "resume"},
    };
    for (size_t i = 0; i < sizeof(pairs) / sizeof(pairs[0]); i++)
        if (strcasecmp(given, pairs[i][0]) == 0 && strcmp(known, pairs[i][1]) == 0)
            return true;
    return false;
}

void suggestion_consider(struct suggestion *s, const char *known)
{
    const size_t length = strlen(s->given), allowed = 1 + length / 4;
    if (length < 2 || length > LONGEST_SLIPS || strlen(known) > LONGEST_SLIPS)
        return;
    const size_t slips = is_synonym(s->given, known) ? 0
                         : strncasecmp(s->given, known, length) == 0
                             ? 1 /* an abbreviation */
                             : edit_distance(s->given, known);
    if (slips <= allowed && slips < length && (!*s->best || slips < s->slips)) {
        s->slips = slips;
        snprintf(s->best, sizeof(s->best), "%s", known);
    }
}

char *suggestion_text(const struct suggestion *s)
{
    char *text = join_two("; did you mean '", s->best, "'?");
    if (!*s->best)
        *text = '\0';
    return text;
}
