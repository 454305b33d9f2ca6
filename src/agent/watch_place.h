/* SPDX-License-Identifier: MIT */
#ifndef AGENT_WATCH_PLACE_H
#define AGENT_WATCH_PLACE_H

#include <stdint.h>
#include <systemd/sd-event.h>

/* Notices when addresses of this machine and its mounted file systems disappear. Only watch.c uses
 * this file. */

struct places;

enum place_kind { PLACE_ADDRESS, PLACE_MOUNT, PLACE_KINDS };

/* All zeroes is a place that is not watched. */
struct place {
    enum place_kind kind;
    char *name; /* NULL if the place is not watched */
    bool is_there;
    uint64_t seen;
    void (*changed)(struct place *p); /* must not change the list of places */
    struct place *next, **at;
};

struct places *places_create(sd_event *loop); /* NULL when out of memory */
void places_destroy(struct places *all);      /* PRE: no place is watched. Accepts NULL */

/* Calls changed() from now on each time the place disappears or appears. The place may not exist
 * yet, or come back like the address of a link that was down for a moment. PRE: the place is not
 * watched. */
void place_begin(struct places *all, struct place *p, enum place_kind kind, const char *name,
                 void (*changed)(struct place *p));
void place_end(struct place *p); /* accepts one that is not watched */

#endif
