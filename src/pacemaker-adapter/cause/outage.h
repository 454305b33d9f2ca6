/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_CAUSE_OUTAGE_H
#define PACEMAKER_ADAPTER_CAUSE_OUTAGE_H

#include "pacemaker-adapter/cause/answer.h"
#include "pacemaker-adapter/snapshot.h"

/* Tracks the nodes, and determines why a node is down as soon as it is reported as down. Times in
 * milliseconds come from adapter_now_ms(), and positions refer to the timeline. */

struct outage {
    json_t *answer;
    char *node;                 /* name */
    int64_t began_ms, ended_ms; /* when it was reported; ended_ms is 0 while it lasts */
    bool has_left_corosync;
    bool has_rejoined;     /* the node rejoined Corosync before Pacemaker noticed its loss */
    bool is_minority_view; /* the local node lost quorum too, so the lost one may be healthy */
    bool had_link;         /* a link to the node still worked when it left Corosync */
    int64_t unlinked_ms;   /* when its last link went down before it rejoined; 0 if none did */
    int64_t not_before_ms; /* the node was alive at this time; 0 if unknown */
    int64_t fencing_ms;    /* when its first fencing began; 0 if none has */
};

/* These facts about a fencing are missing from the fencer's event. */
struct fencing_facts {
    int64_t began_ms;  /* 0 if unknown */
    uint64_t position; /* timeline position of a CIB with the node unclean; 0 if there is none */
};

/* The times when a node last became able to run resources. A time is 0 if the adapter has not seen
 * the event. */
struct arrival {
    int64_t returned_ms; /* it has joined */
    int64_t resumed_ms;  /* its standby has ended */
    json_t *author;      /* as in author.h, for the end of the standby; may be NULL */
};

struct outages;

struct outages *outages_create(const struct cluster_timing *timing); /* keeps the pointer */
void outages_destroy(struct outages *all);

/* Reads the list "nodes" of a `state` report, which may be NULL. `is_after_gap` says that patches
 * were missed. */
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

/* Returns the outage's answer, with its steps and `began_ago_ms` added. If the node left Corosync,
 * `silence_ms` estimates how long it had been silent by then, and `longest_ms` is the upper limit.
 * `shown_ms` is when the CIB showed the loss, and may be 0. */
json_t *outage_describe(const struct outage *o, int64_t silence_ms, int64_t longest_ms,
                        int64_t shown_ms, int64_t now_ms);

#endif
