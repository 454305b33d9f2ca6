/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_CAUSE_TIMELINE_H
#define PACEMAKER_ADAPTER_CAUSE_TIMELINE_H

#include "pacemaker-adapter/adapter.h"
#include "pacemaker-adapter/report/external.h"

/* The timeline keeps the latest patches of the CIB as strings, and rebuilds the CIB as it was after
 * any of them. Entries are numbered from 1. A position is the CIB after the entry with that
 * number. */

enum timeline_operation_kind {
    TIMELINE_STOP = 1,     /* stop, demote or migrate_to, whatever its result */
    TIMELINE_START = 2,    /* start or promote */
    TIMELINE_FAILURE = 4,  /* failure of any operation that is not a TIMELINE_STOP */
    TIMELINE_ERASURE = 8,  /* a cleanup has erased a history that showed the resource running */
    TIMELINE_ABSENCE = 16, /* a probe has found the resource stopped */
};

/* An operation that has begun or ended. Probes and monitors that find the resource running are not
 * listed. */
struct timeline_operation {
    enum timeline_operation_kind kind;
    char *resource;   /* XML id, without the number of an instance */
    char *history;    /* the same with that number */
    char *node;       /* id of the node */
    char *transition; /* the same for all operations that one run of the scheduler has planned */
    int64_t interval_ms, duration_ms;
    int64_t unnoticed_ms; /* maximum age of a failure that a recurring monitor found; else 0 */
    int64_t age_s;        /* time from its timestamp, by its node's clock, to its arrival */
    /* "start", "stop", "promote", "demote" or "fail" if the operation has ended just now; otherwise
     * NULL. */
    const char *result;
    uint32_t id; /* the same on all nodes */
    bool is_pending, has_failed, has_timed_out, is_migration;
    bool has_found_stopped; /* it is a recurring monitor that has failed with "not running" */
    bool is_first_run;      /* it is a monitor that has failed before it has ever succeeded */
    bool is_unanswered;     /* a controller has made up the failure, because no result has come */
};

struct timeline_entry {
    int64_t time;     /* arrival, in seconds since 1970 */
    int64_t at_ms;    /* the same by adapter_now_ms() */
    int64_t stall_ms; /* longest time for which Corosync may have delayed the entry */
    char *text;       /* the patch, or the resulting CIB if `is_whole` is set */
    char *version;    /* version of the resulting CIB */
    bool is_whole;
    bool is_gap;          /* the changes before this entry are unknown */
    bool is_input;        /* it changes the scheduler's input, not just operations' progress */
    bool is_erasure;      /* it erases the history of a resource, as a cleanup does */
    bool is_edit;         /* it changes resources or constraints */
    bool is_attribute;    /* it changes transient attributes of a node */
    bool is_cancellation; /* it deletes the record of a recurring monitor */
    char *wiped_node;     /* id of a member whose whole history it deletes, or NULL */
    bool is_incomplete;   /* a node's history is deleted, and is rewritten a moment later */
    json_t *author;       /* as in author.h; NULL unless it changes the configuration */
    GArray *operations;
};

#define TIMELINE_FOREACH_OPERATION(o, entry)                                                       \
    for (const struct timeline_operation *o = (const void *)(entry)->operations->data;             \
         o && o < (const struct timeline_operation *)(const void *)(entry)->operations->data +     \
                      (entry)->operations->len;                                                    \
         o++)

struct timeline;

struct timeline *timeline_create(const struct cluster_timing *timing); /* keeps the pointer */
void timeline_destroy(struct timeline *t);

void timeline_add_cib(struct timeline *t, const xmlNode *cib, int64_t time);
/* Adds a patch that is about to be applied to `cib`. A patch for a different version of the CIB is
 * ignored. `author` is the author of the last configuration change. */
void timeline_add_patch(struct timeline *t, const xmlNode *cib, const xmlNode *patch,
                        json_t *author, int64_t time);

uint64_t
timeline_first(const struct timeline *t); /* oldest entry; above the last if there is none */
uint64_t timeline_last(const struct timeline *t);
const struct timeline_entry *timeline_get(const struct timeline *t, uint64_t number); /* or NULL */

/* A "death" is an erasure after which a probe finds the resource stopped. If the operation `o` of
 * entry `number` is a death, this returns the number of the probe's entry. Otherwise it
 * returns 0. */
uint64_t timeline_find_proof_of_death(const struct timeline *t, uint64_t number,
                                      const struct timeline_operation *o);
/* Returns the number of the latest entry up to `last` that has a death, or 0. A death does not
 * count if the resource was started again in entry `started_by` or earlier. */
uint64_t timeline_find_death(const struct timeline *t, uint64_t last, uint64_t started_by);

/* Returns how long the resource had gone unmonitored, for example in maintenance mode, before the
 * monitor `o` of entry `number` failed on its first run. Returns 0 for other operations. */
int64_t timeline_measure_unwatched_ms(const struct timeline *t, uint64_t number,
                                      const struct timeline_operation *o);

/* Returns the CIB at a position, or NULL if it is forgotten. The caller frees it with
 * timeline_free_cib(). */
xmlNode *timeline_rebuild(const struct timeline *t, uint64_t position);
void timeline_free_cib(xmlNode *cib); /* accepts NULL */

/* Returns whether an <lrm_rsc_op> records a failure. */
bool timeline_is_failure(const xmlNode *record);

#endif
