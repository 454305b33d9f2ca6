/* SPDX-License-Identifier: MIT */
#ifndef REPLAY_PLAYER_H
#define REPLAY_PLAYER_H

#include "pacemaker-adapter/cause/answer.h"
#include "pacemaker-adapter/io/fencer.h"
#include "pacemaker-adapter/snapshot.h"
#include "replay/recording.h"
#include "replay/scrutiny.h"

/* The player replaces the adapter's connections to the cluster. It feeds timestamped CIB changes to
 * the adapter code that builds reports and finds causes, and passes the results to a recording. The
 * adapter's clock stands still while that code runs. A process has only one player at a time. Times
 * are milliseconds since 1970, and a time in the past is treated as the player's current time. */

struct player_options {
    const char *cluster; /* the ids of all objects follow from this name */
    struct recording *recording;
    struct scrutiny *scrutiny;
    struct cluster_timing timing; /* Corosync's times; 0 without its configuration */
    bool lacks_scheduler;
    bool has_quorum; /* the first CIB has quorum, or no-quorum-policy is "ignore" */
};

struct replayed_change {
    xmlNode *patch; /* without its versions; the player frees it */
    int64_t at_ms;
    int64_t earliest_ms, latest_ms; /* see incidents_set_blur() */
    const xmlNode *head;            /* has the new attributes of <cib>, or is NULL */
    bool has_author;                /* `head` names the author of a change of the configuration */
    bool is_inferred;               /* its operation has left no record */
    bool is_silent;                 /* no state is reported until the next change */
    /* A node that this change shows as lost had been silent for at least this long. */
    int64_t silence_ms;
};

struct replayed_gap {
    int64_t began_ms;
    const char *text;
    /* The cluster kept running during the gap, so a clone instance that has disappeared has
     * stopped. */
    bool keeps_objects;
    /* These two explain why groups stopped during the gap. They are ignored if `summary` is
     * NULL. */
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
/* While this is on, new incidents are marked as possibly having begun earlier. */
void player_doubt_beginnings(struct player *p, bool is_on);
/* Returns an object with the groups that should have been online in the first CIB, but were not. It
 * maps each group's name to the time when the group came online or was no longer wanted, or to null
 * if neither has happened. */
const json_t *player_list_unsettled(const struct player *p);
bool player_has_lost_node(const struct player *p);
/* Advances the clock. Meanwhile failures can expire, and time-based rules can change their
 * result. */
void player_wait(struct player *p, int64_t until_ms);

#endif
