/* SPDX-License-Identifier: MIT */
#ifndef CLI_WHY_LOOKUP_H
#define CLI_WHY_LOOKUP_H

#include <stdint.h>

#include <clusapi.h>
#include <jansson.h>

/* An explanation is what `clusport why` tells. */
struct explanation {
    bool is_about_node;
    json_t *incident; /* incident or outage with its steps; NULL if there is none */
    json_t *related;  /* the other incidents of the same cause, or those that the outage caused */
    /* incident that `incident` supersedes, and the one that supersedes it; each may be NULL */
    json_t *earlier, *later;
    /* the open gap, if any; if `incident` is NULL, also the gap of discarded records */
    json_t *gaps;
    json_t *down; /* forecast entries of the relevant groups that are down now */
    char *doubt;  /* why `down` may be incomplete, or NULL */
};

/* Looks up the incident whose id is `subject`, or else the latest incident or outage of the object
 * with that name. If `subject` is NULL, it looks up the latest incident of all. An `outage_id`
 * above 0 selects that outage instead. It prints nothing. The caller must call explanation_fini(),
 * even after an error. */
DWORD explanation_read(struct explanation *e, HCLUSTER cluster, const char *subject,
                       uint64_t outage_id);
void explanation_fini(struct explanation *e);

#endif
