/* SPDX-License-Identifier: MIT */
#ifndef CLI_PROBLEMS_VIEW_H
#define CLI_PROBLEMS_VIEW_H

#include <string.h>

#include "base/incident_cause.h"
#include "base/macro.h"
#include "base/map.h"
#include "cli/problems/problems.h"
#include "cli/text/text.h"

/* The view adds to the rows of the status what the service's JSON says. Its strings are borrowed
 * from the facts; a missing string is "", never NULL. An unrecognized keyword becomes the first
 * value of its enum, except for an incident's cause. */

#define VECTOR(type)                                                                               \
    struct {                                                                                       \
        typeof(type) *items;                                                                       \
        size_t count;                                                                              \
    }
#define VECTOR_FOREACH(each, vector)                                                               \
    for (typeof(*(vector).items) *(each) = (vector).items;                                         \
         (each) && (each) < (vector).items + (vector).count; (each)++)
/* Appending may move the items in memory. The allocation doubles whenever the count is a power of
 * two. */
#define VECTOR_APPEND(vector, item)                                                                \
    do {                                                                                           \
        (vector).items = vector_grow((vector).items, (vector).count, sizeof(*(vector).items));     \
        (vector).items[(vector).count++] = (item);                                                 \
    } while (0)
void *vector_grow(void *items, size_t count, size_t item_size);

static inline bool is_same_string(const char *a, const char *b)
{
    return strcmp(a, b) == 0;
}

enum view_health { HEALTH_UNKNOWN, HEALTH_WHOLE, HEALTH_DEGRADED, HEALTH_DOWN, HEALTH_OFFLINE };

enum view_obstacle {
    OBSTACLE_OTHER,
    OBSTACLE_DOWN,
    OBSTACLE_LOST_TOO, /* the node runs, and would go with the assumed loss */
    OBSTACLE_STANDBY,
    OBSTACLE_HEALTH,
    OBSTACLE_MAINTENANCE,
    OBSTACLE_CONSTRAINT,
    OBSTACLE_CAPACITY,
    OBSTACLE_DEPENDENCY,
    OBSTACLE_REPLICA_MAJORITY,
    OBSTACLE_TICKET,
    OBSTACLE_QUORUM,
    OBSTACLE_FENCING,
    OBSTACLE_FAILURES,
};

enum view_fencing { FENCING_NONE, FENCING_PENDING, FENCING_ORDERED, FENCING_FAILED };

/* Why the states are only the last known ones. */
enum staleness {
    STALE_NO,
    STALE_UNSUPERVISED,
    STALE_COROSYNC_WAITS,
    STALE_COROSYNC_OVERDUE,
    STALE_NO_LEADER,
    STALE_NO_QUORUM,
    STALE_NO_SERVICE,
};

struct condition {
    const char *kind, *subject, *node; /* together they identify it */
    const char *group, *since, *text, *remedy;
    int64_t incident; /* id of the incident that it stems from, or 0 */
};

/* An incident of a group, or an outage of a node. */
struct view_record {
    int64_t id, cause_id;
    /* A cause that only a later release knows becomes CAUSE_COUNT, not CAUSE_UNKNOWN, because
     * `summary` still explains the record. */
    enum incident_cause cause;
    const char *group, *node, *from, *began, *summary, *advice;
    /* start of the superseded incident, if the group was down throughout it */
    const char *down_since;
    const char *last_failure, *failed_resource; /* latest failure during the incident */
    const char *fencing; /* for an outage, the state of the node's outstanding fencing */
    const char *remedy;
    bool is_planned;
    bool is_without_failure;  /* the service reports no resource failure during the incident */
    VECTOR(int64_t) affected; /* the incidents of an outage */
};

/* Why a group cannot run, now or after the loss of its node. */
struct view_reason {
    enum view_obstacle kind;
    const char *node, *group, *time, *text, *remedy;
    const char *failure; /* the resource's last failure, as its agent reported it */
    bool is_caution;     /* the text is advice for a failed replica */
};

struct view_group {
    const struct status_row *row;
    enum view_health health;
    const struct view_record *incident; /* its open incident, or NULL */
    struct view_record *origin; /* first incident with the same cause as `incident`, or NULL */
    const char *forecast;       /* its summary */
    VECTOR(struct view_reason) reasons;
    bool has_crash_condition;
};

struct cluster_view {
    const struct cluster_status *status;
    VECTOR(struct view_group) groups;
    VECTOR(struct view_record) incidents, outages;
    VECTOR(struct condition) conditions;
    struct map *groups_by_name;
    json_t *crashed; /* the forecast's entries for processes that are gone, by resource */
    /* These two have the ids of incidents as keys. */
    struct map *outage_by_incident;   /* the first outage that has affected it */
    struct map *independent_by_cause; /* its first sequel whose own cause is no dependency */

    enum staleness staleness;
    const char *stale_since, *stale_cause, *stale_remedy, *corosync_wait;
    int64_t now_ms, membership_ms;

    bool is_forecast_current, is_forecast_outdated;
    const char *forecast_state, *forecast_note;
    bool has_properties; /* properties were read; otherwise nothing is known to be wanted */
    bool is_in_maintenance, is_from_files, is_single_machine;
    bool is_busy;          /* a group is starting or stopping */
    const char *down_node; /* any node that is down */

    json_t *strings; /* owns the strings that are not borrowed */
};

/* ---- parse.c ---- */

void view_parse(struct cluster_view *v, const struct problem_facts *facts);
void view_fini(struct cluster_view *v);
/* Takes a malloc'ed string, and returns one that lives as long as the view. */
const char *view_keep(const struct cluster_view *v, char *text);
/* Returns a condition whose other fields are empty. */
struct condition condition_of(const char *kind, const char *text);
const struct view_record *view_find_outage(const struct cluster_view *v, const char *node);
/* Returns NULL if there is none. */
struct view_group *view_find_group(const struct cluster_view *v, const char *name);
/* Returns the state of the node's outstanding fencing. `outage` may be NULL. */
enum view_fencing outage_fencing(const struct view_record *outage);

#endif
