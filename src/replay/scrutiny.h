/* SPDX-License-Identifier: MIT */
#ifndef REPLAY_SCRUTINY_H
#define REPLAY_SCRUTINY_H

#include "pacemaker-adapter/adapter.h"

/* Decides which questions about causes are worth a run of the scheduler, which takes far longer
 * than everything else. It is known only at the end of a replay which incidents will be shown. So
 * the first replay avoids the scheduler, and the next replay runs it where it matters: for the
 * incidents that will be shown, and for any incident whose cause affects the number of incidents.
 * That keeps the incident ids the same for every selection. */

/* This selects the incidents that will be shown. If all fields are zero, it selects all of them. */
struct selection {
    int64_t since_ms, until_ms;
    const char *name;
    int64_t id, outage_id;
    bool is_newest;
};

struct scrutiny;

struct scrutiny *scrutiny_create(const struct selection *selection);
void scrutiny_destroy(struct scrutiny *s);

/* Returns the answer (a `cause` report) that an earlier replay or a worker has found for this `why`
 * command, or NULL. */
json_t *scrutiny_recall(const struct scrutiny *s, const json_t *question, bool is_admitted);
/* Returns whether the scheduler may run for the question. */
bool scrutiny_admits(struct scrutiny *s, const json_t *question);
void scrutiny_note_answer(struct scrutiny *s, const json_t *question, json_t *answer);
/* Ends the workers of a replay, and reads its rows. Returns whether it must be repeated. */
bool scrutiny_review(struct scrutiny *s, GHashTable *rows);

#endif
