/* SPDX-License-Identifier: MIT */
#include "replay/logs/line.h"

#include <string.h>

#include <glib.h>

/* These are the forms. TIME is "Dec 31 00:14:28.971", "Thu 2026-12-31 00:14:28 CET" or
 * "2026-12-31T00:14:28.971+01:00".
 *
 *   TIME host program[pid]: severity: message                 syslog and the journal
 *   TIME host program [pid] (function) severity: message      Pacemaker 2 and 3
 *   TIME [pid] host program: severity: function: message      Pacemaker 1
 *   TIME [pid] host corosync severity [TOTEM ] message        Corosync
 *   TIME Agent(resource)[pid]: SEVERITY: message              an agent
 *   Agent(resource)[pid]: TIME SEVERITY: message              an older agent */

#define BLANKS " \t"

/* Reads at most `width` digits, and then skips one of the separators. Returns -1 if there is no
 * digit. */
static int take_stamp_number(const char **at, int width, const char *separators)
{
    int number = g_ascii_isdigit(**at) ? 0 : -1;
    for (; width > 0 && g_ascii_isdigit(**at); width--)
        number = number * 10 + *(*at)++ - '0';
    *at += **at && (**at == *separators || strchr(separators, **at));
    return number;
}

static const char *parse_leading_stamp(const char *at, struct log_stamp *s)
{
    static const char months[][4] = {"Jan", "Feb", "Mar", "Apr", "May", "Jun",
                                     "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"};
    *s = (struct log_stamp){0};
    for (int i = 0; i < 12; i++)
        if (at[0] == months[i][0] && at[1] == months[i][1] && at[2] == months[i][2] && at[3] == ' ')
            s->month = i + 1;
    const bool has_weekday = !s->month && strcspn(at, " ") == 3 && at[3];
    if (s->month) {
        at += at[4] == ' ' ? 5 : 4;
    } else {
        at += has_weekday ? 4 : 0;
        s->year = take_stamp_number(&at, 4, "-/");
        s->month = s->year >= 1970 ? take_stamp_number(&at, 2, "-/") : 0;
    }
    s->day = take_stamp_number(&at, 2, " T_");
    for (int limit = 24, i = 0; i < 3; i++, limit = 61) {
        const int part = take_stamp_number(&at, 2, i < 2 ? ":" : ".,");
        if (part < 0 || part >= limit)
            return NULL;
        s->day_ms = s->day_ms * 60 + part * 1000;
    }
    for (int unit = 100; g_ascii_isdigit(*at); unit /= 10)
        s->day_ms += (*at++ - '0') * unit;
    s->has_zone = *at == 'Z' || *at == '+' || *at == '-';
    if (s->has_zone && *at++ != 'Z') {
        const int sign = at[-1] == '-' ? -1 : 1, hours = take_stamp_number(&at, 2, ":");
        const int minutes = take_stamp_number(&at, 2, "");
        s->day_ms -= sign * (hours * 60 + minutes) * 60000;
        if (hours < 0 || minutes < 0)
            return NULL;
    } else if (has_weekday && *at == ' ') {
        s->has_zone = g_str_has_prefix(at, " UTC "); /* other abbreviations are ambiguous */
        at = strchrnul(at + 1, ' ');
    }
    return s->month >= 1 && s->month <= 12 && s->day >= 1 && s->day <= 31 && *at == ' ' ? at : NULL;
}

static const char *skip_log_word(const char *at)
{
    at += strcspn(at, BLANKS);
    return at + strspn(at, BLANKS);
}

static bool is_program_tag(const char *word)
{
    const size_t size = strcspn(word, BLANKS);
    return size > 2 && memcmp(word + size - 2, "]:", 2) == 0;
}

const char *log_line_parse_stamp(const char *text, struct log_stamp *stamp)
{
    const char *rest = parse_leading_stamp(text, stamp);
    return rest || !is_program_tag(text) ? rest : parse_leading_stamp(skip_log_word(text), stamp);
}

static bool take_line_severity(const char *word, struct log_line *line)
{
    static const struct {
        const char *word;
        enum line_severity severity;
    } words[] = {{"info", LINE_INFO},    {"notice", LINE_NOTICE}, {"warning", LINE_WARNING},
                 {"warn", LINE_WARNING}, {"error", LINE_ERROR},   {"crit", LINE_ERROR},
                 {"alert", LINE_ERROR},  {"emerg", LINE_ERROR},   {"fatal", LINE_ERROR},
                 {"debug", LINE_DEBUG},  {"trace", LINE_DEBUG}};
    word += *word == '[';
    const size_t size = strcspn(word, BLANKS ":]");
    for (size_t i = 0; i < G_N_ELEMENTS(words); i++)
        if (g_ascii_strncasecmp(word, words[i].word, size) == 0 && !words[i].word[size]) {
            line->severity = words[i].severity;
            line->message = skip_log_word(word);
            return true;
        }
    return false;
}

static void copy_log_word(char *to, size_t capacity, const char *word, const char *ends)
{
    *(char *)mempcpy(to, word, MIN(strcspn(word, ends), capacity - 1)) = '\0';
}

bool log_line_parse(const char *text, struct log_line *line)
{
    const char *at = log_line_parse_stamp(text, &line->stamp), *program = text;
    if (!at)
        return false;
    at = skip_log_word(at);
    if (!is_program_tag(text)) {
        at = *at == '[' ? skip_log_word(at) : at;
        program = is_program_tag(at) ? at : skip_log_word(at);
        if (program != at)
            copy_log_word(line->host, sizeof(line->host), at, BLANKS ".");
        at = skip_log_word(program);
    }
    copy_log_word(line->program, sizeof(line->program), program, BLANKS "[:");
    at = *at == '[' && g_ascii_isdigit(at[1]) ? skip_log_word(at) : at;
    line->severity = LINE_NOTICE;
    line->message = at;
    /* Pacemaker puts its function before the severity, and SBD its device. */
    if (!take_line_severity(at, line) && (*at == '(' || at[strcspn(at, BLANKS ":")] == ':'))
        take_line_severity(skip_log_word(at), line);
    return true;
}

const char *log_text_find_name(const char *text, const char *name)
{
    static const char *const operations[] = {"_monitor", "_start",   "_stop",   "_promote",
                                             "_demote",  "_migrate", "_notify", "_reload"};
    for (const char *at = text; *name && (at = strstr(at, name)); at++) {
        const char *end = at + strlen(name), before = at > text ? at[-1] : ' ';
        bool is_whole = before != '-' && !g_ascii_isalnum(*end) && *end != '_' && *end != '-';
        for (size_t i = 0; i < G_N_ELEMENTS(operations); i++)
            is_whole |= g_str_has_prefix(end, operations[i]);
        if (is_whole && !g_ascii_isalnum(before) && before != '_')
            return at;
    }
    return NULL;
}
