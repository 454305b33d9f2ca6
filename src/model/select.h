/* SPDX-License-Identifier: MIT */
#ifndef MODEL_SELECT_H
#define MODEL_SELECT_H

#include "change/selection.h"
#include "model/model.h"

/* Finds the objects that a selection names. NULL is the selection of all objects. */

bool model_is_selected(const struct model *m, const struct selection *s, const struct object *o);
/* Fills an empty list with the selected objects of one type, in the order of their creation. Exact
 * names and ids, of objects or of groups, are looked up. The registry has no objects here. Returns
 * 0 or -ENOMEM. */
int model_select(const struct model *m, const struct selection *s, enum object_type type,
                 struct pointer_list *ret);
/* Works likewise for the groups in the selection's list of groups, whatever its other lists say.
 * Finds none if that list is not given. */
int model_select_groups(const struct model *m, const struct selection *s, struct pointer_list *ret);

/* Asks the processor for the objects that a walk reads after the one at `at`. They are scattered
 * over the heap, so a walk over thousands would spend most of its time waiting for memory. */
void model_prefetch(const struct pointer_list *objects, size_t at);

#endif
