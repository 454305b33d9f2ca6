/* SPDX-License-Identifier: MIT */
#ifndef CLI_PROBLEMS_ROWS_H
#define CLI_PROBLEMS_ROWS_H

#include "cli/problems/view.h"

/* These functions interpret the row of a node or resource. */

bool has_node_state(const struct cluster_view *v, const char *node, const char *state);
bool is_clone_instance(const struct cluster_view *v, const struct status_row *r);
const char *member_node(const struct cluster_view *v, const struct status_row *r);
/* Returns whether the resource is online, and has this CLUSPORT_STATUS_* bit. */
bool is_online_with(const struct status_row *r, uint64_t bit);
/* Returns whether the process is gone, although no monitor has noticed yet. */
bool has_member_crashed(const struct cluster_view *v, const struct status_row *r);
bool has_member_failed(const struct cluster_view *v, const struct status_row *r);
bool is_member_degraded(const struct cluster_view *v, const struct status_row *r);
bool is_member_missing(const struct status_row *r);

#endif
