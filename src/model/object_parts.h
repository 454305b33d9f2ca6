/* SPDX-License-Identifier: MIT */
#ifndef MODEL_OBJECT_PARTS_H
#define MODEL_OBJECT_PARTS_H

#include "change/object_table.h"
#include "model/model.h"

/* Most groups and resources have the same common properties as an earlier one, except for the name.
 * A memo says where a buffer has those, which are then copied. All zeroes is an empty memo. */
struct parts_memo {
    struct memorized_part {
        const struct object *object;
        size_t at, size;
    } parts[16];
    size_t count; /* of all that were added; a new one replaces the oldest */
};

/* Appends the parts of an object that a valid query names. A failure stays in the buffer. */
void model_put_parts(const struct model *m, const struct object *o, const struct object_query *q,
                     bool shows_secrets, struct parts_memo *memo, struct buffer *out);

#endif
