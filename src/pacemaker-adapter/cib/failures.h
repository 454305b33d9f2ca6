/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_CIB_FAILURES_H
#define PACEMAKER_ADAPTER_CIB_FAILURES_H

#include "pacemaker-adapter/cib/xml.h"

/* Reads the node attributes in which Pacemaker counts the failures of each resource and operation:
 * "fail-count-web#start_0" and "last-failure-web#start_0". */

struct cib_failure_name {
    enum { CIB_OTHER_ATTRIBUTE, CIB_FAIL_COUNT, CIB_LAST_FAILURE } kind;
    const char *resource; /* points into the name, and is not terminated */
    size_t length;
};

struct cib_failures {
    int64_t count;     /* CIB_INFINITY or more after a fatal failure */
    int64_t last_time; /* seconds since 1970; 0 if unknown */
};

/* Splits the name of a node attribute. Accepts NULL. */
struct cib_failure_name cib_parse_failure_name(const char *name);
/* Returns whether the attribute belongs to the resource. An attribute of a clone instance such as
 * "web:1" also belongs to "web". */
bool cib_is_failure_of(struct cib_failure_name name, const char *resource);
/* Sums up the failures of a resource in a <node_state>, which may be NULL. Expired ones are
 * included. */
struct cib_failures cib_read_failures(const xmlNode *node_state, const char *resource);

#endif
