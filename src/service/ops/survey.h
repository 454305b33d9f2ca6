/* SPDX-License-Identifier: MIT */
#ifndef SERVICE_OPS_SURVEY_H
#define SERVICE_OPS_SURVEY_H

#include <jansson.h>

#include "service/conditions.h"
#include "service/request.h"

/* A survey asks the nodes for what Pacemaker's configuration does not show, and adds warnings to a
 * forecast. */

/* Borrows the forecast, which is NULL if memory ran out. */
typedef void survey_done(struct request *r, const json_t *forecast);
/* Calls done() once, now or within a few seconds. */
void survey_run(struct request *r, json_t *forecast, survey_done *done);
/* Does the same for a single machine, where only its disks and units can add something. */
void survey_run_on_machine(struct request *r, json_t *forecast, survey_done *done);

/* Adds what the last survey has found as "conditions". Returns -1 if out of memory. */
int survey_cache_add(const struct service *s, json_t *forecast);
bool survey_cache_is_old(const struct service *s);
/* Begins a survey, and waits only briefly for it. done() gets the result of survey_cache_add(). */
void survey_cache_refresh(struct request *r, json_t *forecast, survey_done *done);

/* ---- for the topics of a survey ---- */

#define SURVEY_TIMEOUT_USEC 3000000

/* It outlives the request if a node answers late, and has no pointers into the cluster's model,
 * which changes meanwhile. */
struct survey {
    struct service *service;
    struct request *request;   /* NULL after report(), and in a survey for the cache */
    const struct model *model; /* stands in for the cluster's model; usually NULL */
    void (*report)(struct survey *s);
    void *context; /* belongs to report() */
    survey_done *done;
    json_t *forecast;
    json_t *conditions;   /* what it has found */
    json_t *disks;        /* {NODE: its answer to IDENTIFY_DISKS, or a Win32 code}: disk_claims.c */
    json_t *mounts;       /* the same for LIST_MOUNTS */
    json_t *unread_types; /* its keys are the definitions for which timeouts.c awaits an answer */
    /* These belong to stray_units.c and stray_stop.c. */
    json_t *strays;
    json_t *sequences; /* {RESOURCE: the sequence of its state when the nodes were asked} */
    /* These belong to survey_files.c. */
    json_t *needs;    /* [{"name", "active", "standby", "subject", "text"}] */
    json_t *nodes;    /* {NODE: {NAME: enum file_presence}} */
    json_t *codes;    /* {NODE: Win32 code}, for the nodes that have answered */
    json_t *provided; /* paths that appear where a resource starts */
    /* These belong to survey_machines.c. */
    json_t *clocks; /* {NODE: {"least", "most"}}: its time of day minus our monotonic time, in ms */
    json_t *devices; /* {NODE: {PATH: text of a warning, or null}} */
    json_t *silent;  /* {NODE: Win32 code}, for the nodes that have not described themselves */
    /* paths in the parameters of SBD's fence agents; NULL without such an agent */
    json_t *fence_devices;
    /* If not 0, a node that has owed an answer for this long is not asked for its mounts. */
    uint64_t patience_usec;
    /* If not NULL, a node is asked for its mounts again for as long as this returns true. */
    bool (*awaits_other_mounts)(struct survey *s, const char *node);
    sd_event_source *timeout;
    size_t references;
    bool is_reported, lacks_memory;
};

/* Begins a survey without a forecast, or returns NULL. The caller asks its questions and calls
 * survey_unref(). report() is called once, when all have been answered or the time is up. */
struct survey *survey_begin(struct request *r, uint64_t timeout_usec,
                            void (*report)(struct survey *s), void *context);
void survey_unref(struct survey *s);
/* Returns a Win32 code if report() can use neither the answers nor the model. */
uint32_t survey_error(const struct survey *s);
const struct model *survey_model(const struct survey *s);
/* These cover all topics. The second fills `conditions`, and stores them in the cache. */
void survey_ask_all(struct survey *s, json_t *forecast);
void survey_report_all(struct survey *s);
void survey_cache_store(struct survey *s);

struct survey_answer {
    const char *node, *input; /* as they were asked */
    int64_t asked_ms;         /* CLOCK_MONOTONIC */
    uint32_t code;
    const void *data;
    size_t size;
};

typedef void survey_answered(struct survey *s, const struct survey_answer *a);
/* Asks a question of node_work.h. Calls answered() now or later, unless the survey ends first. */
void survey_ask(struct survey *s, const char *node, uint32_t question, const char *input,
                survey_answered *answered);
bool survey_can_ask(const struct node *n); /* accepts NULL */
/* Returns why a node gave this code in place of an answer. */
const char *survey_explain_silence(uint32_t code);
/* A text of NULL means that memory ran out, as does a negative result. */
void survey_warn(struct survey *s, struct service_condition c);
void survey_note_result(struct survey *s, int result);

/* Warns of each file of a resource that its node has and the node that would take over lacks. */
void survey_ask_for_files(struct survey *s);
void survey_report_files(struct survey *s);
/* Warns of clocks that differ, unreadable SBD devices, and the conditions of other services. */
void survey_ask_machines(struct survey *s);
void survey_report_machines(struct survey *s);
/* Warns of file systems that have two owners, and notes disks that would not start again. */
void survey_ask_for_disks(struct survey *s);
void survey_report_disks(struct survey *s);
/* Notes units that hide a crash, and units that start without the cluster. */
void survey_ask_for_units(struct survey *s);
bool resource_is_unit(const struct resource *r);
/* The administrator may run such a resource by hand, so no remedy may stop it. */
bool resource_is_left_to_administrator(const struct resource *r);
/* Returns an object from each unit to the id of its resource. Of several resources, such as the
 * instances of a clone, the one on this node counts. */
json_t *survey_index_units(struct survey *s, const struct node *n);
/* Returns the malloc'ed name of the resource's unit, or NULL. */
char *survey_find_unit(struct survey *s, const struct resource *r);
/* Notes our resources that have less time than their agents advertise. */
void survey_ask_for_timeouts(struct survey *s);

#endif
