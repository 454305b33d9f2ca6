/* SPDX-License-Identifier: MIT */
#ifndef INCIDENT_ARCHIVE_H
#define INCIDENT_ARCHIVE_H

#include "incident/record.h"

/* The stored form of incidents. Each has three rows of the type MODEL_ROW_ARCHIVE, which outlive the changes of their time:
 *
 *   "incident 00000000000000000017"        its JSON, as programs get it
 *   "incident brief 00000000000000000017"  the same without the steps, because SQLite finds long rows slowly
 *   "incident index 00000000000000000017"  [began_ms, ended_ms or 0, cause_id, "name", ...], with the names in folded case
 *
 * Outages have the keys "outage ...". A search reads the whole index, and then one row of each match. */

#define ARCHIVE_KEEPS 10000
#define ARCHIVE_KEY_SIZE 48
#define NOTE_INCIDENT "open " /* beginning of the keys of the incidents' notes */
#define NOTE_GAPS "gaps"

/* Stores the rows of an incident, unless it is too old to be kept. */
void archive_store(struct model *m, const struct incident *i, int64_t last_id);
/* Removes the incident that a new one replaces. */
void archive_make_room(struct model *m, bool is_outage, int64_t new_id);
/* Returns the malloc'ed key of the note of an incident, or NULL if out of memory. */
char *archive_note_key(bool is_outage, int64_t id);

enum archive_row { ARCHIVE_WHOLE, ARCHIVE_BRIEF, ARCHIVE_INDEX, ARCHIVE_ROW_COUNT };
void archive_row_key(bool is_outage, enum archive_row row, int64_t id, char ret[ARCHIVE_KEY_SIZE]);
int64_t archive_id_of_key(const char *key); /* 0 if the key has none */

struct archive_period {
    int64_t began_ms, ended_ms; /* since 1970; `ended_ms` is 0 while it lasts */
};

struct archive_filter {
    /* An incident must have one of these names, from archive_encode_name(). The first is NULL for all incidents. */
    char *names[2];
    int64_t cause_id;           /* 0 for all */
    int64_t since_ms, until_ms; /* since 1970; 0 is no limit */
};

/* Returns a name in the malloc'ed form that the index has, or NULL if out of memory. */
char *archive_encode_name(const char *name);
/* These read an index row, which need not end with a NUL. Any thread may call them. */
bool archive_matches(const struct archive_filter *f, const char *index, size_t size);
struct archive_period archive_read_period(const char *index, size_t size);
/* Removes the steps from the JSON of one incident. */
void archive_cut_steps(struct buffer *json);

/* Appends the JSON of an open incident as it is now. Returns 0, -ENOENT if the model has no note of it, or -ENOMEM. */
int archive_encode_open(const struct model *m, bool is_outage, int64_t id,
                        const struct incident_clock *clock, int64_t now_ns, struct buffer *out);
/* Works as archive_encode_open() on a node that has known nothing for `unknown_ms`: the incident is as it was then, with a gap. */
int archive_encode_last_known(const struct model *m, bool is_outage, int64_t id,
                              const struct incident_clock *clock, int64_t now_ns,
                              int64_t unknown_ms, struct buffer *out);
/* Appends the array of the times without a record that match the filter. Returns 0 or -ENOMEM. */
int archive_encode_gaps(const struct model *m, const struct archive_filter *f, struct buffer *out);
/* Adds a gap that has not ended to that array, which is the end of `gaps`, if it matches. `began_ns` is 0 if it is unknown. */
void archive_add_open_gap(const struct archive_filter *f, int64_t began_ns, const char *text,
                          struct buffer *gaps);

#endif
