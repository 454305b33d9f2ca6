/* SPDX-License-Identifier: MIT */
#ifndef CLI_COMMANDS_WHY_LOOKUP_H
#define CLI_COMMANDS_WHY_LOOKUP_H

#include <stdbool.h>

#include <clusapi.h>
#include <jansson.h>

/* An explanation is what `clusport why` tells. */
struct explanation {
    bool is_about_node;
    json_t *incident; /* incident or outage with its steps; NULL if there is none */
    json_t *related;  /* the other incidents of the same cause, or those that the outage caused */
};

/* Looks up the incident with this id, or the latest one with this name, or with NULL the latest of all. It prints nothing.
 * The caller calls explanation_fini() in any case. */
DWORD explanation_read(struct explanation *e, HCLUSTER cluster, const char *subject);
void explanation_fini(struct explanation *e);

#endif
