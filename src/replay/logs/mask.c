/* SPDX-License-Identifier: MIT */
#include "replay/logs/mask.h"

#include "model/model.h"

#define MASKED_VALUE "(\"(?:\\\\.|[^\"])*\"?|'[^']*'?|\\S+)"

/* Each pattern has a name and then its value. The value is only looked at, because it can be the
 * next name. */
static const char *const assignment_patterns[] = {
    "name=\\\\?[\"']([\\w.-]+)\\\\?[\"'] +value=(?=" MASKED_VALUE ")",
    /* "/etc/passwd: " begins a message about a file. */
    "(?<![\\w.-])(?!(?<=/)[\\w.-]++[\"']?: )([\\w.-]++)\\\\?[\"']? *(?:=>?|:) *(?=" MASKED_VALUE
    ")",
    "(?<!\\S)--?([\\w-]+) +(?=" MASKED_VALUE ")",
    "<([\\w:.-]++)[^<>]*+>(?=(<!\\[CDATA.*?]]>|[^<]+))",
    /* These have no name. After -p, a path or a port is no password. */
    "://[^\\s/:@]*:()([^\\s/]+)@",
    "(?i)\\b(?:Bearer|Authorization\\W+Basic) +()(?=" MASKED_VALUE ")",
    "(?<!\\S)-[pP](?: ++(?![/-]|\\d{1,5}(?!\\S)))?()(?=" MASKED_VALUE ")",
};

static char *mask_assignments(char *taken_text, const char *pattern)
{
    g_autofree char *text = taken_text;
    g_autoptr(GRegex) regex = g_regex_new(pattern, 0, 0, NULL);
    g_autoptr(GMatchInfo) match = NULL;
    GString *masked = g_string_new(NULL);
    int copied = 0, start, end;
    for (g_regex_match(regex, text, 0, &match); g_match_info_matches(match);
         g_match_info_next(match, NULL)) {
        g_autofree char *name = g_match_info_fetch(match, 1);
        if ((*name && !name_is_secret(name)) || !g_match_info_fetch_pos(match, 2, &start, &end))
            continue;
        if (start >= copied)
            g_string_append(g_string_append_len(masked, text + copied, start - copied), "***");
        copied = MAX(copied, end);
    }
    return g_string_free(g_string_append(masked, text + copied), FALSE);
}

char *mask_log_line(const char *text, const GPtrArray *secrets)
{
    g_autofree char *copy = g_strdup(text);
    for (guint i = 0; i < secrets->len; i++)
        secret_hide(copy, secrets->pdata[i]);
    secret_mask_message(copy);
    char *masked = g_utf8_make_valid(g_strchomp(g_strdelimit(copy, "\t", ' ')), -1);
    for (size_t i = 0; i < G_N_ELEMENTS(assignment_patterns); i++)
        masked = mask_assignments(masked, assignment_patterns[i]);
    return masked;
}
