/* SPDX-License-Identifier: MIT */
#ifndef AGENT_UNIT_WALK_H
#define AGENT_UNIT_WALK_H

#include <jansson.h>
#include <systemd/sd-bus.h>

/* Reads properties of a unit and of the units that it is linked to, without blocking. The result is
 * a JSON array that begins with that unit. Each entry has its "name", and those of the properties
 * that its kind of unit has. */

/* The lists end with NULL. The links must be among the properties. */
struct unit_query {
    const char *const *properties;
    const char *const *links;      /* these properties are followed from unit to unit */
    const char *const *side_links; /* these lead only from the first unit; may be NULL */
};

struct unit_walk {
    json_t *units;
    const struct unit_query *query;
    void (*done)(struct unit_walk *w, const sd_bus_error *error); /* NULL means success */
    size_t unit_at, property_at;
    sd_bus_slot *call;
};

/* Discards an earlier result. Returns 0 if done() will be called, or -errno. */
int unit_walk_begin(struct unit_walk *w, sd_bus *bus, const char *unit,
                    const struct unit_query *query,
                    void (*done)(struct unit_walk *w, const sd_bus_error *error));
/* Adds another unit to begin at. Returns 0 or -ENOMEM. */
int unit_walk_add(struct unit_walk *w, const char *unit);
void unit_walk_fini(struct unit_walk *w); /* prevents the call of done() */

const json_t *units_find(const json_t *units, const char *name); /* NULL when absent */
/* Returns whether only a side link has led to the unit. */
bool unit_is_aside(const json_t *unit);

#endif
