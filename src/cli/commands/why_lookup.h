/* SPDX-License-Identifier: MIT */
#ifndef CLI_COMMANDS_WHY_LOOKUP_H
#define CLI_COMMANDS_WHY_LOOKUP_H

#include <stdbool.h>
#include <stdint.h>

#include <clusapi.h>
#include <jansson.h>

/* An explanation is what `clusport why` tells. */
struct explanation {
    bool is_about_node;
    json_t *incident; /* incident or outage with its steps; NULL if there is none */
    json_t *related;  /* the other incidents of the same cause, or those that the outage caused */
    json_t *earlier, *later; /* the incidents that it supersedes and that supersede it, or NULL */
    json_t *gaps;            /* the discarded time if there is no incident, and the present gap */
    json_t *down;            /* the forecast's entries of the concerned groups that are down now */
    char *doubt;             /* why the forecast may lack such an entry, or NULL */
};

/* Looks up the incident with this id, or the latest one with this name, or with NULL the latest of all. An `outage_id` above 0
 * selects that outage instead. It prints nothing. The caller calls explanation_fini() in any case. */
DWORD explanation_read(struct explanation *e, HCLUSTER cluster, const char *subject,
                       uint64_t outage_id);
void explanation_fini(struct explanation *e);

#endif
