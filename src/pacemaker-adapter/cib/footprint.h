/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_CIB_FOOTPRINT_H
#define PACEMAKER_ADAPTER_CIB_FOOTPRINT_H

#include <jansson.h>

#include "pacemaker-adapter/cib/edit.h"

/* A footprint names some elements of the configuration, as the keys of a JSON object. Its digest
 * shows later whether a write has happened, and whether another program has changed these elements
 * since. */

void footprint_add_element(json_t *footprint, const xmlNode *n);
/* Adds the elements that an edit of this <cib> creates, changes or removes. */
void footprint_add_edit(json_t *footprint, const xmlNode *cib, const struct cib_edit *e);
/* Returns a digest of the elements and their children. It does not depend on the order of elements
 * or attributes. */
int64_t footprint_digest(const json_t *footprint, const xmlNode *cib);
/* Returns the digest of the elements that an edit removes, or 0 if there are none. */
int64_t footprint_digest_removal(const struct cib_edit *e, const xmlNode *cib);

#endif
