/* SPDX-License-Identifier: MIT */
#ifndef REPLAY_PATCH_H
#define REPLAY_PATCH_H

#include "pacemaker-adapter/adapter.h"

/* Builds patches of a CIB in the form in which Pacemaker announces them. `old` is an element of the
 * CIB that is to be patched, and `new` one of another document. */

xmlNode *patch_create(void); /* xmlFreeDoc() frees its document */
bool patch_is_empty(const xmlNode *patch);
/* Returns whether the patch changes the element at `path` or anything below it. */
bool patch_changes(const xmlNode *patch, const char *path);
void patch_add_child(xmlNode *patch, const xmlNode *old_parent, const xmlNode *new, bool is_deep);
void patch_add_deletion(xmlNode *patch, const xmlNode *old);
/* Adds nothing if the attributes are equal. */
void patch_add_attributes(xmlNode *patch, const xmlNode *old, const xmlNode *new);
/* Adds all differences, including changes in the order of children. */
void patch_add_differences(xmlNode *patch, const xmlNode *old, const xmlNode *new);
/* Appends a patch to `patches` for each difference below the two elements. The order of children is
 * ignored. */
void patch_list_differences(GPtrArray *patches, const xmlNode *old, const xmlNode *new);
/* Returns whether two <cib> have the same attributes, apart from their versions. */
bool patch_has_same_head(const xmlNode *old, const xmlNode *new);
/* Adds the version numbers that make the patch apply to `cib`. Unless `head` is NULL, the patch
 * also sets the other attributes of <cib> to those of `head`. */
void patch_add_version(xmlNode *patch, const xmlNode *cib, const xmlNode *head);

/* Returns the child that has the name and the id of an element, or NULL. Accepts a parent of
 * NULL. */
xmlNode *patch_find_twin(const xmlNode *parent, const xmlNode *element);

#endif
