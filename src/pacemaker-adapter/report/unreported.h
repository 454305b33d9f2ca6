/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_REPORT_UNREPORTED_H
#define PACEMAKER_ADAPTER_REPORT_UNREPORTED_H

#include "pacemaker-adapter/adapter.h"

/* A CIB has only the latest results of a resource. If one report covered a stop and the next start,
 * nobody would learn that the resource was offline. So this set has the resources with a result
 * that no report has shown yet. */

struct unreported_results;

struct unreported_results *unreported_create(void);
void unreported_destroy(struct unreported_results *u);
void unreported_clear(struct unreported_results *u);
void unreported_note_patch(struct unreported_results *u, const xmlNode *patch);
/* Returns whether the patch would replace or erase one of the results. */
bool unreported_is_hidden_by(const struct unreported_results *u, const xmlNode *patch);

#endif
