/* SPDX-License-Identifier: MIT */
#ifndef AGENT_UPGRADE_H
#define AGENT_UPGRADE_H

#include <stdint.h>
#include <systemd/sd-event.h>

#include "agent/unit_walk.h"

/* Asks dpkg whether it is at work on a package of a unit, or of a unit that this one requires.
 * Nothing here blocks for the answer. */

enum upgrade_answer { UPGRADE_NONE, UPGRADE_FOUND, UPGRADE_UNKNOWN };

struct upgrade_question {
    /* Unless this time of day is 0, a package also counts if it has been unpacked since. dpkg can
     * finish a small package faster than it answers. */
    int64_t stopped_ns;
    void (*done)(struct upgrade_question *q, enum upgrade_answer answer);
    /* upgrade_question_fini() releases the rest. */
    struct upgrades *upgrades;
    struct unit_walk required;
    uint64_t first_query; /* the queries before it have begun before the question */
    struct upgrade_question *next;
};

struct upgrades *upgrades_create(sd_event *loop); /* NULL when out of memory */
void upgrades_destroy(struct upgrades *u);        /* PRE: no question is open. Accepts NULL */

/* Calls done() once, perhaps before it returns. */
void upgrade_ask(struct upgrades *u, struct upgrade_question *q, sd_bus *bus, const char *unit);
void upgrade_question_fini(struct upgrade_question *q); /* prevents the call of done() */

#endif
