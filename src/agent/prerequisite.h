/* SPDX-License-Identifier: MIT */
#ifndef AGENT_PREREQUISITE_H
#define AGENT_PREREQUISITE_H

#include <systemd/sd-event.h>

#include "agent/definition.h"
#include "base/map.h"

/* A prerequisite is something of the machine that a resource cannot run without:
 *
 *   a network  for an address: a link with a carrier that the parameter "nic" names, or whose
 *              subnet includes "ip"
 *   a disk     that the parameter "device" names
 *
 * Missing ones are polled, because the kernel tells a container of no new disks, and nobody of the
 * links that udev makes. */

/* Holds the prerequisites that are awaited. The owner sets the first three fields and zeroes the
 * rest. */
struct prerequisites {
    sd_event *loop;
    /* Reports once that a resource has what it lacked. It is called from the loop, and may await
     * and forget. */
    void (*back)(void *context, const char *resource_id);
    void *context;
    struct map *awaited;    /* resource id → struct prerequisite; NULL until the first one */
    sd_event_source *poll;  /* NULL while nothing is awaited */
    struct map *disks;      /* its keys identify the disks at the last look */
    uint64_t disk_arrivals; /* how many new disks all looks have found */
};

/* Remembers what a resource lacks as it starts, because that may come after its agent has given up
 * and before the failure is known. Nothing is reported before prerequisites_await(). */
void prerequisites_note_start(struct prerequisites *all, const char *resource_id,
                              const char *definition, const struct property_table *properties);
/* Waits for what a failed resource lacked at its start, or else lacks now, if anything. Both
 * functions do nothing when out of memory. */
void prerequisites_await(struct prerequisites *all, const char *resource_id, const char *definition,
                         const struct property_table *properties);
void prerequisites_forget(struct prerequisites *all,
                          const char *resource_id); /* accepts one that lacks nothing */
void prerequisites_fini(struct prerequisites *all);

/* Returns whether the resource is an address on a link without a carrier, and then writes that as a
 * reason for people. For a start this is the link that would get the address, unless it is switched
 * off: the agent switches it on. */
bool prerequisite_lacks_carrier(const char *agent, const struct parameters *p, bool is_start,
                                char *ret_reason, size_t size);

#endif
