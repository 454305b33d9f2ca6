/* SPDX-License-Identifier: MIT */
#ifndef CLI_OBJECTS_STATUS_H
#define CLI_OBJECTS_STATUS_H

#include <stdint.h>
#include <string.h>

#include <clusport.h>
#include <jansson.h>

#include "base/macro.h"

/* The status is read once, and then only formatted. This file reads its objects, and
 * status/cluster_status.c adds the rest. The status owns its strings. */

enum certainty { NOT_KNOWN, KNOWN_FALSE, KNOWN_TRUE };

/* An object. A string that does not apply is "", unless its comment says NULL. */
struct status_row {
    const char *name, *id, *state, *detail;
    const char *owner;  /* name of the node */
    const char *parent; /* name of a resource's group, or of an interface's network */
    const char *type;
    uint64_t last_check_ms, status_information; /* of a resource */
    /* A group has its first resource here, and a resource the next one of its group, or NULL. */
    struct status_row *member;
    enum certainty is_wanted; /* PersistentState */

    /* These come from the forecast, and only the first is about nodes instead of groups. */
    bool is_stopping, is_migrating, is_stopped_by_design;
    enum certainty is_at_risk;
    const char *health;
    const char *actual_state, *awaited_node; /* or NULL */
    const char
        *blocked_by;       /* the failed group that it starts after, or NULL; members have it too */
    const char *down;      /* what a group lacks that should run and is down, or else NULL */
    const json_t *outlook; /* its entry in the forecast's "groups", or NULL */
};

struct status_rows {
    struct status_row *items;
    size_t count, capacity;
};

#define STATUS_FOREACH(each, rows)                                                                 \
    for (struct status_row * (each) = (rows).items;                                                \
         (each) && (each) < (rows).items + (rows).count; (each)++)

#define MEMBER_FOREACH(each, group)                                                                \
    for (const struct status_row *(each) = (group)->member; (each); (each) = (each)->member)

struct cluster_status {
    const char *cluster, *warning;
    uint64_t revision; /* of all rows */
    struct status_rows nodes, networks, interfaces, groups, resources;
    const char *stale_reason; /* szStale of the rows, or "disconnected" without a service */
    /* No state is known to be the present one. For other reasons the rows and the problems say what
     * is in doubt. */
    bool is_stale;

    /* Without a service, these stay zero. */
    enum certainty has_quorum, is_in_maintenance;
    const char *watch_resources;
    json_t *journals;        /* result of fetch_journal_status(); JSON null with --from */
    json_t *readers;         /* the named readers, or NULL if there are none */
    json_t *silence;         /* or NULL */
    json_t *forecast;        /* result of fetch_brief_forecast(), or NULL */
    bool has_forecast;       /* there is one, and it is not that of a single machine */
    json_t *node_properties; /* after status_read_node_properties(): maps ids to them */
    json_t *history; /* the incidents and outages that explain the states; NULL if all is well */

    json_t *problems;

    CLUSPORT_OBJECTS *objects; /* has the strings that are not in `kept` */
    json_t *kept;
};

/* Returns the objects at one revision. On failure it returns NULL and sets *ret_error. */
struct cluster_status *status_read_objects(HCLUSTER cluster, DWORD *ret_error);
/* Returns the objects that the database in the directory `state` holds, or NULL after printing the
 * error. */
struct cluster_status *status_read_stored_objects(const char *state);
/* Adds the private properties of the nodes, which only the status as JSON has. */
void status_read_node_properties(struct cluster_status *s, HCLUSTER cluster);

/* Returns a status without objects. */
struct cluster_status *status_create(void);
/* Appends a row, whose strings the caller sets. That may move the others. */
struct status_row *status_add_row(struct status_rows *rows);
/* Sets `member` in the rows, when all are there. */
void status_link_members(struct cluster_status *s);
/* Takes a JSON string, and returns its text, which lives as long as the status. */
const char *status_keep(struct cluster_status *s, json_t *string);
void status_free(struct cluster_status *s); /* accepts NULL */

static inline void status_freep(struct cluster_status **s)
{
    status_free(*s);
}
#define _cleanup_status_ _cleanup_(status_freep)

static inline enum certainty known_as(bool is_true)
{
    return is_true ? KNOWN_TRUE : KNOWN_FALSE;
}

bool status_is_fence_device(const struct status_row *resource);
/* Returns the state as Pacemaker reports it. This can differ from the displayed one: a group is
 * displayed as Pending while a request waits for Pacemaker, and as Failed when only some of its
 * resources have failed. */
const char *status_actual_state(const struct status_row *row);

static inline bool has_actual_state(const struct status_row *row, const char *state)
{
    return strcmp(status_actual_state(row), state) == 0;
}

#endif
