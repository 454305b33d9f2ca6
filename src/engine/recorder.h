/* SPDX-License-Identifier: MIT */
#ifndef ENGINE_RECORDER_H
#define ENGINE_RECORDER_H

#include "engine/engine.h"
#include "incident/incident.h"

/* Connects the tracker of incidents to an engine that leads, and gives it the clock, a timer and
 * the names of users. While it is not open, its functions do nothing. */
struct recorder {
    /* The engine sets these. ask() gets each question within a transaction, and answers it then or
     * later by incidents_explain(). due() runs an empty transaction. */
    void (*ask)(void *context, const struct incident_question *q);
    void (*due)(void *context);
    void *context;

    struct incidents *tracker; /* NULL while it is not open */
    sd_event_source *timer;
    int64_t timer_ms;
    uint64_t last_question; /* outlasts the tracker, so that a late answer fits no new question */
};

int recorder_open(struct recorder *r, const struct engine_options *o); /* 0 or -errno */
void recorder_close(struct recorder *r);
/* An engine calls these at the beginning of each transaction, and before its end. */
void recorder_begin(struct recorder *r);
void recorder_end(struct recorder *r, const struct model_output *out);
/* These tell of a request before it is carried out, and when it is answered. The first returns 0 or
 * -ENOMEM. */
int recorder_note_request(struct recorder *r, uint64_t number, const struct model_command *in);
void recorder_end_request(struct recorder *r, uint64_t number);

/* Reads the clock of the incidents on this node. */
void recorder_read_clock(const char *state_dir, struct incident_clock *ret);

#endif
