/* SPDX-License-Identifier: MIT */
#include "agent/error_line.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "base/macro.h"

static bool begins_with_one_of(const char *text, const char *const *words, size_t count)
{
    for (size_t i = 0; i < count; i++)
        if (strncmp(text, words[i], strlen(words[i])) == 0)
            return true;
    return false;
}

/* Returns whether an indented line belongs to a trace, and is not the second half of a message. */
static bool is_frame(const char *text)
{
    static const char *const words[] = {"at ", "File \"", "from ", "... ", "^", "thrown in "};
    return begins_with_one_of(text, words, ARRAY_SIZE(words));
}

/* Returns whether a trace of Go, PHP or Rust follows this line. */
static bool begins_block(const char *text)
{
    static const char *const words[] = {"goroutine ", "Stack trace:", "stack backtrace:"};
    return begins_with_one_of(text, words, ARRAY_SIZE(words));
}

/* Returns whether Node.js, Rust or `go run` print this line after a trace, or nginx after the
 * addresses that are taken. */
static bool is_closing(const char *text)
{
    static const char *const words[] = {"Node.js v", "note: ", "exit status ",
                                        "nginx: [emerg] still could not bind()"};
    return begins_with_one_of(text, words, ARRAY_SIZE(words));
}

/* Returns whether the line belongs to a trace. */
static bool follow_trace(struct error_line *w, const char *text, bool is_indented)
{
    if (begins_block(text))
        w->part = TRACE_BLOCK;
    else if (w->part != TRACE_BLOCK && is_indented && is_frame(text))
        w->part = TRACE_FRAMES;
    else if (w->part == TRACE_FRAMES && !is_indented && *text != '}')
        w->part = TRACE_NONE;
    return w->part != TRACE_NONE || is_closing(text);
}

#define LINES_AFTER_FATAL 5

/* Returns whether the line has a fatal error. A title such as "*** FATAL CONFIG FILE ERROR ***" is
 * followed by the reason. */
static bool is_fatal(const char *text)
{
    return text[0] != '*' && (strstr(text, "FATAL") || strstr(text, "PANIC") ||
                              strstr(text, "CRITICAL") || strstr(text, "[emerg]"));
}

#define SHORTEST_WRAPPED_LINE 50

/* Returns whether the line continues the sentence of the line before. */
static bool continues_sentence(const char *before, const char *text)
{
    const size_t length = strlen(before);
    return length >= SHORTEST_WRAPPED_LINE && isalpha((unsigned char)before[length - 1]) &&
           islower((unsigned char)*text);
}

bool error_line_add(struct error_line *w, const char *line)
{
    const char *text = line + strspn(line, " \t");
    if (!*text) {
        if (w->part == TRACE_BLOCK)
            w->part = TRACE_NONE;
        return false;
    }
    if (follow_trace(w, text, text > line) && w->line[0])
        return false;
    const size_t length = strlen(w->line);
    if (is_fatal(text)) {
        w->lines_kept = LINES_AFTER_FATAL;
    } else if (w->lines_kept > 0) {
        w->lines_kept--;
        return false;
    } else if (continues_sentence(w->line, line)) {
        snprintf(w->line + length, w->size - length, " %s", line);
        return true;
    }
    snprintf(w->line, w->size, "%s", line);
    return true;
}

void error_line_remove_colors(char *text)
{
    char *to = text;
    for (const char *at = text; *at;) {
        const char *end =
            at[0] == '\033' && at[1] == '[' ? at + 2 + strspn(at + 2, "0123456789;:") : "";
        if (*end == 'm' || *end == 'K')
            at = end + 1;
        else
            *to++ = *at++;
    }
    *to = '\0';
}
