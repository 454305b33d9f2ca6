/* SPDX-License-Identifier: MIT */
#ifndef INCIDENT_ACCOUNT_H
#define INCIDENT_ACCOUNT_H

#include "base/cluster_timing.h"
#include "incident/node_record.h"

/* Derives the reason for a node's outage (its account) from the node's own record, and formats
 * facts as text. A wrong account is much worse than none, so a fact counts only if its time agrees
 * with what the other nodes saw. All times are in milliseconds since 1970, as in the record. */

#define ACCOUNT_TEXT_SIZE 200
#define SKEW_MS 1000 /* smaller differences between clocks are not corrected */

/* These values of the field "account" name no reason. */
#define ACCOUNT_AWAITED "awaited"
#define ACCOUNT_NONE "none"
#define ACCOUNT_MISSING "missing"

/* The outage as the cluster has seen it. */
struct seen_outage {
    struct cluster_timing timing;
    int64_t began_ms;
    int64_t silence_ms; /* time until Corosync declared the silent node lost, or 0 */
    /* If `silence_ms` is 0, the outage may have begun in an unrecorded gap of this length before
     * `began_ms`. */
    int64_t gap_ms;
    bool was_fenced_first; /* a fencing had begun when the node fell silent */
};

struct account {
    const char *name;             /* for the field "account" */
    const struct node_fact *fact; /* NULL if it names no reason */
    char text[ACCOUNT_TEXT_SIZE]; /* "its link eth1 had no carrier" */
};

void account_derive(const struct node_record *r, const struct seen_outage *o, struct account *ret);
/* Returns the earliest time whose facts concern the outage. */
int64_t account_earliest_ms(const struct seen_outage *o);
/* Returns the first fact that is either a FACT_STOPPED that fits the outage, or a FACT_SHUTDOWN in
 * the gap before the outage. Returns NULL if there is none. */
const struct node_fact *account_find_end(const struct node_record *r, const struct seen_outage *o);
/* Returns the time by which the node of a FACT_STOPPED had stopped. */
int64_t account_stopped_by_ms(const struct node_fact *f);
/* Writes "stopped running between ... and ...", and returns `ret`. */
const char *account_format_stop(int64_t after_ms, int64_t by_ms, char ret[ACCOUNT_TEXT_SIZE]);
/* Writes the text of a fact's step, and returns `ret`. */
const char *account_format_fact(const struct node_fact *f, const char *node,
                                char ret[2 * ACCOUNT_TEXT_SIZE]);

#endif
