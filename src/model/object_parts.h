/* SPDX-License-Identifier: MIT */
#ifndef MODEL_OBJECT_PARTS_H
#define MODEL_OBJECT_PARTS_H

#include "change/object_table.h"
#include "model/model.h"

/* Appends the parts of an object that a valid query names. A failure stays in the buffer. */
void model_put_parts(const struct model *m, const struct object *o, const struct object_query *q,
                     bool shows_secrets, struct buffer *out);

#endif
