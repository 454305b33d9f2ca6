/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_CIB_MONITORS_H
#define PACEMAKER_ADAPTER_CIB_MONITORS_H

#include <stdint.h>

#include <libxml/tree.h>

/* Reads a node's history in the CIB to find the resources that may be running there, and their
 * monitors. A resource is skipped while it is being started, stopped, promoted, demoted or
 * migrated. */

struct running_resource {
    const char *id; /* the executor's name: "web", or "web:1" in a unique clone */
    /* These fields describe the recurring monitor with the shortest interval among those that last
     * found the resource running. All are 0 if there is no such monitor. */
    int64_t interval_ms;
    int64_t monitor_ms; /* time that the monitor took */
    int monitor_call;   /* the executor's call id for it */
    /* The agent started the resource between these times, in seconds since 1970; 0 if unknown. */
    int64_t start_began, start_ended;
    const char *start_key; /* the start's transition key, or "" */
};

/* Calls found() for each such resource. `node` is the id of the <node_state>. Each node has a
 * history of every resource, so only those are read that is_wanted() accepts. */
void monitors_find(const xmlNode *cib, const char *node,
                   bool (*is_wanted)(void *context, const char *id),
                   void (*found)(void *context, const struct running_resource *r), void *context);

/* Returns the timeout of the resource's monitor with this interval. */
int64_t monitors_read_timeout_ms(const xmlNode *cib, const char *resource, int64_t interval_ms,
                                 int64_t now);

#endif
