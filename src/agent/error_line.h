/* SPDX-License-Identifier: MIT */
#ifndef AGENT_ERROR_LINE_H
#define AGENT_ERROR_LINE_H

#include <stddef.h>

/* Finds the line in a program's output that says what went wrong. This is the last line, except for
 * stack traces of Java, Python, Go and others, and for lines that a server logs after its fatal
 * error. */

enum trace_part {
    TRACE_NONE,
    TRACE_FRAMES, /* lasts until a line that is not indented */
    TRACE_BLOCK   /* lasts until an empty line */
};

struct error_line {
    char *line; /* belongs to the caller, and is "" at first */
    size_t size;
    enum trace_part part;
    unsigned lines_kept; /* number of further lines that do not replace a fatal error */
};

/* Takes the next line of the output, without its line end. Returns whether it is now in w->line. */
bool error_line_add(struct error_line *w, const char *line);

/* Removes the codes that color a terminal's text. Loggers put them around the "=" of an assignment,
 * where they would keep a password from being recognized. */
void error_line_remove_colors(char *text);

#endif
