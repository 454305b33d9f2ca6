/* SPDX-License-Identifier: MIT */
#ifndef REPLAY_RECORDING_H
#define REPLAY_RECORDING_H

#include "pacemaker-adapter/adapter.h"

/* A recording processes the adapter's reports as the service on the leader does: it feeds them to a
 * model and an incident tracker. Times are milliseconds since 1970, and never go back. */
struct recording;

struct recording *recording_create(void);
void recording_destroy(struct recording *r); /* accepts NULL */

/* The next state follows a gap that has begun at this time. */
void recording_note_gap(struct recording *r, int64_t began_ms, const char *text);
/* See incidents_set_blur(). This comes before the first report. */
void recording_set_blur(struct recording *r, int64_t earliest_ms, int64_t latest_ms);
/* Takes a report: `state`, `cause` or `fenced`. */
void recording_take(struct recording *r, int64_t now_ms, const json_t *report);
/* Returns the tracker's next question about a cause, as a `why` command for the adapter, or
 * NULL. */
json_t *recording_next_question(struct recording *r);
/* Marks the end of the files, and stores the `forecast` report as if the node `dc` had sent it. */
void recording_finish(struct recording *r, int64_t now_ms, const char *dc, const json_t *forecast);

/* Returns the stored rows of incidents and outages, by their keys: incident/archive.h. */
GHashTable *recording_rows(const struct recording *r);
/* Writes a new journal. Returns NULL, or a message for g_free(). */
char *recording_store(struct recording *r, const char *path);

#endif
