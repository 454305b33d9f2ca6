/* SPDX-License-Identifier: MIT */
#ifndef TESTS_UNIT_PACEMAKER_ADAPTER_HISTORY_H
#define TESTS_UNIT_PACEMAKER_ADAPTER_HISTORY_H

#include "pacemaker-adapter/cib/state.h"

/* Builds small CIBs from the histories of the resources "r" and "s".
 *
 * A history has the operations in their order: TASK=RESULT, with "p" for one that has not ended, and @SECONDS behind it if it
 * was so long ago: "probe=7 start=0 monitor=7@30". */

#define NOW 1700000000
#define OFF "off" /* in place of the history of "r": the node was fenced */

#define RESOURCE_R "<primitive id='r' class='ocf' provider='pacemaker' type='Dummy'/>"
#define RESOURCE_S "<primitive id='s' class='ocf' provider='pacemaker' type='Dummy'/>"
#define GROUP_OF_R_AND_S "<group id='g'>" RESOURCE_R RESOURCE_S "</group>"

/* Each string may be NULL. */
struct sample_cib {
    const char *features; /* crm_feature_set; by default that of Pacemaker 2.1.5 */
    bool lacks_quorum;
    int updates;            /* num_updates */
    const char *options;    /* options of the cluster: "NAME=VALUE NAME=VALUE" */
    const char *attributes; /* transient attributes of each node, in the same form */
    const char *resources;  /* XML; by default RESOURCE_R */
    struct sample_node {
        const char *r, *s; /* histories; the node exists only if `r` is set */
        const char *is;    /* attributes of its <node_state>; by default it is a member */
    } nodes[2];
};

/* Returns the state of the CIB at the time NOW. */
struct cluster_state *sample_cib_read(const struct sample_cib *sample);

#endif
