/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_RISK_PATCHES_H
#define PACEMAKER_ADAPTER_RISK_PATCHES_H

#include <jansson.h>
#include <stdint.h>

#include <libxml/tree.h>

/* Reads what a patch (a <diff>) means for the forecast. */

/* Returns whether the patch, which is not applied to `cib` yet, can change a decision of the
 * scheduler. */
bool patch_concerns_scheduler(const xmlNode *patch, const xmlNode *cib);

/* The CIB does not say who created a ban, or when. The memory does: {"constraints": {ID: {"author":
 * AUTHOR, "time": SECONDS}}}. */

/* Notes the bans that the patch creates and deletes. It keeps a reference to `author` (author.h),
 * which may be NULL. */
void patch_note_bans(json_t *memory, const xmlNode *patch, json_t *author, int64_t now);
/* Adds what another adapter remembers, and forgets the constraints that `cib` lacks. Both may be
 * NULL. */
void memory_merge_bans(json_t *memory, const json_t *other, const xmlNode *cib);

#endif
