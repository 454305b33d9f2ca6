/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_CAUSE_OUTAGE_H
#define PACEMAKER_ADAPTER_CAUSE_OUTAGE_H

#include "pacemaker-adapter/cause/answer.h"
#include "pacemaker-adapter/snapshot.h"

/* Follows the nodes, and decides why one is down at the moment at which it is reported so. Times in milliseconds are those of
 * adapter_now_ms(), and positions those of the timeline. */

struct outage {
    json_t *answer;
    char *node;                 /* name */
    int64_t began_ms, ended_ms; /* when it was reported; ended_ms is 0 while it lasts */
    bool has_left_corosync;
    bool has_rejoined;     /* it was back in Corosync before Pacemaker had missed it */
    bool is_minority_view; /* this node has lost quorum with it, so the other one may be well */
    bool had_link;         /* a link to the node still worked when it left Corosync */
    int64_t unlinked_ms;   /* when its last link went down before it rejoined; 0 if none did */
    int64_t not_before_ms; /* the node was alive at this time; 0 if unknown */
    int64_t fencing_ms;    /* when its first fencing began; 0 if none has */
};

/* These facts about a fencing are missing from the fencer's event. */
struct fencing_facts {
    int64_t began_ms;  /* 0 if unknown */
    uint64_t position; /* a CIB from which the scheduler has concluded it; 0 if there is none */
};

/* When a node last became able to take resources. A time is 0 if that was not seen. */
struct arrival {
    int64_t returned_ms; /* it has joined */
    int64_t resumed_ms;  /* its standby has ended */
    json_t *author;      /* as in author.h, for the end of the standby; may be NULL */
};

struct outages;

struct outages *outages_create(const struct cluster_timing *timing); /* keeps the pointer */
void outages_destroy(struct outages *all);

/* Reads the list "nodes" of a `state` report, which may be NULL. `is_after_gap` says that patches were missed. */
void outages_note_state(struct outages *all, const struct cluster_snapshot *snapshot,
                        const json_t *nodes, uint64_t position, bool is_after_gap, int64_t now_ms);
/* `pending` maps the name of each node that is being fenced to the client that has asked for it. */
void outages_note_fencings(struct outages *all, const json_t *pending, int64_t now_ms);
struct fencing_facts outages_end_fencing(struct outages *all, const char *node, const char *client,
                                         bool has_succeeded, int64_t now_ms);
/* Returns whether the fencer's client is Pacemaker itself. */
bool fencing_client_is_controller(const char *client);

/* Returns the latest outage of the node with this id, or NULL. */
struct outage *outages_find(const struct outages *all, const char *id);
/* Returns the name of the node with this id, or NULL if it was never reported. */
const char *outages_find_name(const struct outages *all, const char *id);
struct arrival outages_find_arrival(const struct outages *all, const char *id);
struct outage *outage_ref(struct outage *o);
void outage_unref(struct outage *o); /* accepts NULL */

/* Returns the answer with its steps and `began_ago_ms`. A node that has left Corosync had been silent for
 * `silence_ms`, and at most for `longest_ms`. The CIB has shown the loss at `shown_ms`, which may be 0. */
json_t *outage_describe(const struct outage *o, int64_t silence_ms, int64_t longest_ms,
                        int64_t shown_ms, int64_t now_ms);

#endif
