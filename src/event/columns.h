/* SPDX-License-Identifier: MIT */
#ifndef EVENT_COLUMNS_H
#define EVENT_COLUMNS_H

#include "event/event.h"

/* This module writes many events as one JSON array for each field, so that an interpreter parses
 * only the fields that its program reads. CLUSPORT_FORMAT_COLUMNS in clusport.h describes them. */

#define EVENT_COLUMN_COUNT 21

/* All zeroes is a table without events. */
struct event_columns {
    struct buffer of[EVENT_COLUMN_COUNT];
};

void event_columns_fini(struct event_columns *t);
/* Adds an event, and makes room in `out` for all columns and a NUL. Returns 0 or -ENOMEM, which
 * leaves the table with the events that it had. */
int event_columns_add(struct event_columns *t, const struct event *e, struct buffer *out);
/* Appends a line for each column, which together have event_columns_size() bytes. */
void event_columns_append(struct buffer *out, const struct event_columns *t);
size_t event_columns_size(const struct event_columns *t);

#endif
