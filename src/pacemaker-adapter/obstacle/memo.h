/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_OBSTACLE_MEMO_H
#define PACEMAKER_ADAPTER_OBSTACLE_MEMO_H

#include "pacemaker-adapter/obstacle/survey.h"

/* Each resource of a chain needs all those before it, and each question about one of them reads the
 * whole CIB. So a state keeps the answers about each <primitive> until it changes. The arrays with
 * two elements are indexed by obstacle_need.is_promoted. */

struct obstacle_partner {
    struct obstacle_memo *memo;
    bool is_promoted, is_order, runs;
};

struct obstacle_memo {
    struct cib_resource resource;
    GArray *partners; /* struct obstacle_partner; NULL while unknown */
    struct node_memo {
        GArray *own[2]; /* result of obstacle_list_own(); NULL while unknown */
        bool knows_others;
        struct obstacle among_others;
    } *nodes;
    struct role_memo {
        bool knows_design, knows_ticket, is_ticket_in_standby;
        enum obstacle_design design; /* DESIGN_NONE if the resource has the role */
        const char *withdrawn_ticket;
    } roles[2];
};

/* Returns the memo of a <primitive>, which belongs to the state. */
struct obstacle_memo *obstacle_memo_of(const struct cluster_state *s, const xmlNode *cib,
                                       const xmlNode *primitive);

#endif
