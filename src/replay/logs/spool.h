/* SPDX-License-Identifier: MIT */
#ifndef REPLAY_LOGS_SPOOL_H
#define REPLAY_LOGS_SPOOL_H

#include "pacemaker-adapter/adapter.h"
#include "replay/files/files.h"
#include "replay/logs/line.h"

/* Keeps the logs until the incident is known. A pipe can be read only once, and unpacking an
 * archive again would double the time. */
struct spool;

/* Only `file` outlives the callback. */
struct spooled_line {
    struct log_line fields;
    const char *file, *text;
    int64_t number;
    int64_t at_ms; /* since 1970 */
};

struct spool_query {
    int64_t from_ms, to_ms;
    int offset_s;       /* UTC offset assumed for lines without a time zone */
    const char *needle; /* a text that the lines must have, or NULL */
};

struct spool *spool_create(void);
void spool_destroy(struct spool *s); /* accepts NULL */
void spool_add(struct spool *s, const struct found_line *line);
/* Returns "FILE:LINE" of the first line whose time has an unknown form, or NULL. */
const char *spool_first_unreadable(const struct spool *s);
/* Returns 0, or -errno if some lines are lost. */
int spool_visit(struct spool *s, struct spool_query q,
                void (*visit)(const struct spooled_line *line, void *context), void *context);

#endif
