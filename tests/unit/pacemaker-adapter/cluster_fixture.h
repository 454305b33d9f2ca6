/* SPDX-License-Identifier: MIT */
#ifndef TESTS_UNIT_PACEMAKER_ADAPTER_CLUSTER_FIXTURE_H
#define TESTS_UNIT_PACEMAKER_ADAPTER_CLUSTER_FIXTURE_H

#include "pacemaker-adapter/plan/plan.h"
#include "pacemaker-adapter/request.h"

/* A cluster of three nodes without the nodes: the CIB is a file, which libcib changes as on a real
 * cluster, and crm_simulate decides and does what Pacemaker would do. Objects have their names as
 * ids: those that a request gave them, else those of the XML. */
struct cluster {
    struct snapshot snapshot;
    struct requests *requests;
    char folder[64], cib[96], next_cib[96];
    uint32_t code;     /* of the last answer */
    char *reason;      /* or "" */
    char *output;      /* what Pacemaker did in the last cluster_work(), in order */
    char *next_output; /* the same for `next_cib`; NULL unless that file follows from `cib` */
    bool has_answer;
    unsigned writes;
    void (*before_write)(struct cluster *c); /* once: another client writes first */
    void (*before_work)(struct cluster *c);  /* once: the cluster works for a request */
    void (*after_work)(struct cluster *c);   /* once: it has worked for a request */
    unsigned rounds;                         /* so often it has worked for the last request */
};

void cluster_start(struct cluster *c, const char *resources);
/* Starts with the CIB that prepare() leaves. The first call keeps it in *cib, and later ones save the time to make it. */
void cluster_start_like(struct cluster *c, void (*prepare)(struct cluster *c), char **cib);
void cluster_stop(struct cluster *c);

/* Sends a request in which ' stands for ". Until it is answered, the cluster works. Returns the code;
 * fails if the CIB is not valid afterwards. */
uint32_t cluster_request(struct cluster *c, const char *request, ...) _printf_(2, 3);
void cluster_work(struct cluster *c); /* until nothing is left to do */
/* Changes the CIB as an administrator does, with these arguments of a program. */
void cluster_run(struct cluster *c, const char *const argv[]);

/* Sets an attribute of all elements that an XPath names, as the parts of Pacemaker do that are not here. */
void cluster_edit(struct cluster *c, const char *path, const char *attribute, const char *value);

const char *cluster_node_of(struct cluster *c, const char *resource); /* "" when it is stopped */
const xmlNode *cluster_xml(struct cluster *c, const char *id);        /* in the configuration */

#endif
