/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_CIB_DRAFT_H
#define PACEMAKER_ADAPTER_CIB_DRAFT_H

#include "pacemaker-adapter/cib/edit.h"

/* A draft is a copy of the CIB that takes one edit after another, and in the end gives one edit
 * with the effect of all. It frees nothing before its end, so pointers into it stay valid. */
struct cib_draft;

struct cib_draft *cib_draft_create(const xmlNode *cib);
void cib_draft_destroy(struct cib_draft *d);
const xmlDoc *cib_draft_document(const struct cib_draft *d);

/* Begins an edit of the draft. Its searches for ids take constant time. */
void cib_draft_begin_edit(const struct cib_draft *d, struct cib_edit *e);
void cib_draft_apply(struct cib_draft *d, const struct cib_edit *e);
/* Fills an empty edit of the original CIB. The draft takes no edits after this. */
void cib_draft_finish(struct cib_draft *d, struct cib_edit *ret);

#endif
