/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_RISK_VOTES_H
#define PACEMAKER_ADAPTER_RISK_VOTES_H

#include <stdint.h>

/* Tells whether the cluster keeps its quorum when a node is lost, by the rules of votequorum(5). */

#define MAX_VOTERS 384 /* Corosync's limit */

struct voter {
    uint32_t id, votes;
    bool is_member;
    bool has_device_vote; /* the quorum device votes for this node */
};

struct votes {
    uint32_t expected, needed;
    uint32_t device_votes;
    uint32_t tie_breaker; /* id of the node whose half wins a tie, or 0 */
    bool has_device, is_two_node, is_last_man_standing;
    bool can_start_incomplete; /* wait_for_all is known to be off */
    unsigned count;
    struct voter voters[MAX_VOTERS]; /* all configured nodes */
};

/* Returns the id of the node that a value of auto_tie_breaker_node means, or 0. */
uint32_t votes_find_tie_breaker(const struct votes *v, const char *choice);

/* Returns a string for g_free() that is equal for equal votes. */
char *votes_fingerprint(const struct votes *v);

/* Returns why the other members would have no quorum without this one, for g_free(), or NULL if
 * they would. */
char *votes_explain_loss(const struct votes *v, uint32_t node_id);

/* Returns a text, for g_free(), that describes when Pacemaker would have quorum while the journal
 * has no majority. Returns NULL if that cannot happen. */
char *votes_explain_journal_limit(const struct votes *v);

#endif
