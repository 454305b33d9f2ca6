/* SPDX-License-Identifier: MIT */
#ifndef REPLAY_PLAYER_H
#define REPLAY_PLAYER_H

#include "pacemaker-adapter/cause/answer.h"
#include "pacemaker-adapter/fencer.h"
#include "pacemaker-adapter/snapshot.h"
#include "replay/recording.h"
#include "replay/scrutiny.h"

/* Takes the place of the adapter's connections: it gives dated changes of the CIB to the adapter's code for reports and causes, and
 * their results to a recording. The clock stands while they work. A process has one player at a time. Times are milliseconds
 * since 1970; one that goes back counts as the present. */

struct player_options {
    const char *cluster; /* the ids of all objects follow from this name */
    struct recording *recording;
    struct scrutiny *scrutiny;
    struct cluster_timing timing; /* Corosync's times; 0 without its configuration */
    bool lacks_scheduler;
    bool has_quorum; /* the CIBs have it, or ignore the lack of it */
};

struct replayed_change {
    xmlNode *patch; /* without its versions; the player frees it */
    int64_t at_ms;
    int64_t earliest_ms, latest_ms; /* see incidents_set_blur() */
    const xmlNode *head;            /* has the new attributes of <cib>, or is NULL */
    bool has_author;                /* `head` names the author of a change of the configuration */
    bool is_inferred;               /* its operation has left no record */
    bool is_silent;                 /* the next change completes it */
    int64_t silence_ms; /* for so long at least a node that it shows as lost had been silent */
};

struct replayed_gap {
    int64_t began_ms;
    const char *text;
    bool keeps_objects; /* the cluster has gone on, so an instance that is gone has stopped */
    /* This is why groups have stopped in the gap, unless the summary is NULL. */
    enum incident_cause cause;
    const char *summary;
};

struct player;

struct player *player_create(const struct player_options *options);
void player_destroy(struct player *p); /* accepts NULL */

/* The snapshot has no tree before the first CIB. */
const struct cluster_snapshot *player_snapshot(const struct player *p);
int64_t player_now_ms(const struct player *p);

/* Begins with a whole CIB. `gap` is NULL for the first one. */
void player_load(struct player *p, const xmlNode *cib, int64_t at_ms,
                 const struct replayed_gap *gap);
/* Returns false if the patch does not fit. Only player_load() may follow then. */
bool player_apply(struct player *p, const struct replayed_change *change);
/* Notes that this fencing explains the next loss of its node. */
void player_expect_fencing(struct player *p, const struct fencing_event *e);
/* Notes a fencing that has ended. `e` is the fencer's record, or NULL for an inferred success. */
void player_fence(struct player *p, const char *node, const struct fencing_event *e,
                  int64_t began_ms, int64_t ended_ms);
/* While this is on, what begins may have begun earlier. */
void player_doubt_beginnings(struct player *p, bool is_on);
/* Returns an object for the groups that were wanted but not online in the first CIB, from their names to the times at which that
 * ended, or to null. */
const json_t *player_list_unsettled(const struct player *p);
bool player_has_lost_node(const struct player *p);
/* Lets time pass, in which failures expire and rules turn. */
void player_wait(struct player *p, int64_t until_ms);

#endif
