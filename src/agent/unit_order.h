/* SPDX-License-Identifier: MIT */
#ifndef AGENT_UNIT_ORDER_H
#define AGENT_UNIT_ORDER_H

#include "agent/unit_walk.h"
#include "base/map.h"

/* Makes systemd stop a unit and its parts after the service. So at shutdown the service takes the
 * unit offline, in the cluster's order. This needs a file in /run for each, and a reload of
 * systemd's units. Beside the file, each resource that needs it has an empty one with its id. */

struct unit_order {
    const char *unit; /* like "nginx.service" */
    const char *resource_id;
    void (*done)(struct unit_order *o); /* called once, also after a failure, which is logged */
    /* unit_order_fini() releases the rest. */
    sd_bus *bus;
    sd_bus_slot *call;
    char *service;
    struct unit_walk parts;
    struct unit_walk later; /* the units that are ordered after the service, also indirectly */
};

/* Returns 1 if done() will be called, or 0 if the service is no system unit. A unit that is itself
 * ordered after the service gets no order, and loses one that it has: systemd breaks a cycle by
 * dropping a job, which can be the service's stop. */
int unit_order_begin(struct unit_order *o, sd_bus *bus);
void unit_order_fini(struct unit_order *o); /* prevents the call of done() */
/* Removes the files that only the resources with these ids have needed. Returns whether systemd has
 * to reload its units. */
bool unit_order_release(const struct map *resource_ids);

#endif
