/* SPDX-License-Identifier: MIT */
#ifndef REPLAY_LOGS_LINE_H
#define REPLAY_LOGS_LINE_H

/* Splits a line of pacemaker.log, corosync.log, syslog or the journal into its fields. */

#define DAY_S 86400

struct log_stamp {
    int year;       /* 0 if the line has none */
    int month, day; /* both count from 1 */
    int day_ms;     /* since midnight; with a zone it is in UTC, and can lie outside of the day */
    bool has_zone;
};

enum line_severity { LINE_DEBUG, LINE_INFO, LINE_NOTICE, LINE_WARNING, LINE_ERROR };

struct log_line {
    struct log_stamp stamp;
    /* `host` keeps its previous value if the line names no host, like the lines that agents write
     * to pacemaker.log. */
    char host[64];
    char program[256];           /* for an agent, a name such as "Filesystem(fs)" */
    enum line_severity severity; /* LINE_NOTICE if the line has none */
    const char *message;
};

/* Returns the text after the time, or NULL if the line has no time. */
const char *log_line_parse_stamp(const char *text, struct log_stamp *stamp);
/* Returns false if the line has no time. */
bool log_line_parse(const char *text, struct log_line *line);
/* Returns where the text has this name as a word, or as the beginning of an operation's key such as
 * "fs_stop_0"; or NULL. */
const char *log_text_find_name(const char *text, const char *name);

#endif
