/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_RISK_VOTES_H
#define PACEMAKER_ADAPTER_RISK_VOTES_H

#include <jansson.h>
#include <stdbool.h>

/* Tells whether the cluster keeps its quorum when a node is lost, by the rules of votequorum(5). */

/* Reads the output of `corosync-quorumtool -s -i` and of `corosync-cmapctl quorum. nodelist.`. Returns an object that is equal
 * for equal facts, or NULL if the votes are unknown. */
json_t *votes_parse(const char *status, const char *settings);

/* Returns whether the votes can change although the members do not. Corosync announces no such change. Accepts NULL. */
bool votes_change_silently(const json_t *votes);

/* Returns why the other members would have no quorum without this one, for g_free(), or NULL if they would. */
char *votes_explain_loss(const json_t *votes, const char *node_id);

#endif
