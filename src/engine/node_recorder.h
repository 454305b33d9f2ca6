/* SPDX-License-Identifier: MIT */
#ifndef ENGINE_NODE_RECORDER_H
#define ENGINE_NODE_RECORDER_H

#include <systemd/sd-event.h>

#include "incident/node_record.h"
#include "model/model.h"

/* Keeps this node's own record, which needs no majority. Every second it looks for pauses and
 * pressure; its owner adds other facts. A thread writes the file: every ten seconds, at once when
 * something happens, and every second for a minute after that. An error only costs the record. All
 * functions but the first accept NULL. */
struct node_recorder;

struct node_recorder_options {
    sd_event *loop;
    const char *state_dir; /* NULL to keep the record only in memory; must stay valid */
    /* A single machine gives its model. Its file only tells how long the machine has been watched.
     * It is written once a minute, and no earlier facts are taken from it. */
    const struct model *model;
    /* These may be NULL. paused() says that the service has not run for about this long. ticked()
     * follows it, every second. */
    void (*paused)(void *context, int64_t ms);
    void (*ticked)(void *context, bool was_paused);
    void *context;
};

int node_recorder_create(const struct node_recorder_options *o,
                         struct node_recorder **ret); /* 0 or -errno */
/* Marks the record as cleanly ended, for which it waits up to a second. */
void node_recorder_destroy(struct node_recorder *r);

/* Notes whether a condition holds. A new one has begun `ago_ms` before. */
void node_recorder_set(struct node_recorder *r, enum node_fact_kind kind, const char *name,
                       bool holds, int64_t ago_ms);
void node_recorder_add_exit(struct node_recorder *r, const char *daemon, int end);
/* Writes as if something had happened, so that the record shows that the node has run at this
 * time. */
void node_recorder_alert(struct node_recorder *r);
/* Returns the time until which a single machine is known to have stayed at the revision that its
 * model had when the recorder was created, or 0. */
int64_t node_recorder_quiet_until_ns(const struct node_recorder *r);
/* Returns the record as of now, or NULL while the file has not been read. */
const struct node_record *node_recorder_read(struct node_recorder *r);

#endif
