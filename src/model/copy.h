/* SPDX-License-Identifier: MIT */
#ifndef MODEL_COPY_H
#define MODEL_COPY_H

#include "model/model.h"

/* Returns a model with the stored fields of the same objects, on which commands can be tried. It
 * lacks the notes, and all of the registry but its root. Returns NULL if out of memory. PRE: the
 * model has a cluster. */
struct model *model_copy(const struct model *m);

#endif
