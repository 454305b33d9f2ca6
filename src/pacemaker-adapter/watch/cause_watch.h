/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_WATCH_CAUSE_WATCH_H
#define PACEMAKER_ADAPTER_WATCH_CAUSE_WATCH_H

#include "pacemaker-adapter/io/fencer.h"
#include "pacemaker-adapter/io/scheduler.h"
#include "pacemaker-adapter/snapshot.h"

/* Remembers what has changed lately, and reports `cause` and `fenced` (README.md). */
struct cause_watch;

struct cause_surroundings {
    void (*report)(void *context, json_t *line); /* takes the reference */
    /* Returns how long a node had been silent when Corosync declared it lost, or 0 if that is
     * unknown. `had_link` says whether a link to the node was still shown as up at that time. */
    int64_t (*estimate_silence_ms)(void *context, bool had_link);
    void *context;
    /* This optional callback runs the scheduler synchronously, and may modify `cib`. If it is NULL,
     * the scheduler runs in the background. */
    struct transition *(*schedule)(void *context, xmlNode *cib, struct scheduler_options options);
};

struct cause_watch *cause_watch_create(const struct cluster_snapshot *snapshot,
                                       const struct cause_surroundings *surroundings);
void cause_watch_destroy(struct cause_watch *w);

/* These handle the commands `lead` and `why`. */
void cause_watch_lead(struct cause_watch *w, const json_t *command);
void cause_watch_ask(struct cause_watch *w, const json_t *command);

/* These functions handle the events of struct cib_events and struct fencer_events. */
void cause_watch_reread(struct cause_watch *w);
void cause_watch_patch(struct cause_watch *w, const xmlNode *patch);
void cause_watch_report(struct cause_watch *w, json_t **report);
void cause_watch_pending_fencings(struct cause_watch *w, const json_t *pending);
void cause_watch_fencing(struct cause_watch *w, const struct fencing_event *e);

#endif
