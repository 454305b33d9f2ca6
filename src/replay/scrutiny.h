/* SPDX-License-Identifier: MIT */
#ifndef REPLAY_SCRUTINY_H
#define REPLAY_SCRUTINY_H

#include "pacemaker-adapter/adapter.h"

/* Decides for which questions the scheduler runs, which takes far longer than all else. The incidents that will be shown are known
 * only at the end of a replay. So the first one spares the scheduler, and the next one runs it where that has turned out to matter:
 * for those incidents, and for any whose cause decides how many there are. Ids are then the same for each selection. */

/* The incidents that will be shown. All zero selects all. */
struct selection {
    int64_t since_ms, until_ms;
    const char *name;
    int64_t id, outage_id;
    bool is_newest;
};

struct scrutiny;

struct scrutiny *scrutiny_create(const struct selection *selection);
void scrutiny_destroy(struct scrutiny *s);

/* Returns the report `cause` with which an earlier replay or a worker has answered the command `why`, or NULL. */
json_t *scrutiny_recall(const struct scrutiny *s, const json_t *question, bool is_admitted);
/* Returns whether the scheduler may run for the question. */
bool scrutiny_admits(struct scrutiny *s, const json_t *question);
void scrutiny_note_answer(struct scrutiny *s, const json_t *question, json_t *answer);
/* Ends the workers of a replay, and reads its rows. Returns whether it must be repeated. */
bool scrutiny_review(struct scrutiny *s, GHashTable *rows);

#endif
