/* SPDX-License-Identifier: MIT */
#ifndef MODEL_SNAPSHOT_H
#define MODEL_SNAPSHOT_H

#include "change/snapshot_filter.h"
#include "model/model.h"

/* A snapshot that is being made. It has each record that one of its filters wants, once. The caller
 * sets the first five fields. */
struct snapshot {
    const struct model *m;
    const struct snapshot_filter *filters;
    size_t filter_count;
    struct buffer *out;
    size_t max_size; /* of `out` */
    size_t count;    /* number of appended records */
    int result;      /* the first failure: -ENOMEM or -EMSGSIZE */
};

/* Appends the objects in the order of model_snapshot(), and then their present values. So objects
 * come before the records that refer to them. */
void snapshot_append_model(struct snapshot *s);

/* ---- for the modules that have present values of their own ---- */

/* Returns whether a filter wants this kind of the object, or of any object if o is NULL. */
bool snapshot_wants(const struct snapshot *s, enum change_kind kind, const struct object *o);
void snapshot_check(struct snapshot *s, int result); /* notes a negative result */
/* Appends a record about the object. `c` has its kind, new value and detail. */
void snapshot_append_value(struct snapshot *s, const struct object *o, struct change c);
/* Does the same with these properties as the new value. */
void snapshot_append_table(struct snapshot *s, const struct object *o, struct change c,
                           const struct property_table *values);

/* snapshot_values.c: appends the records of these kinds that are not the object's own. */
void snapshot_append_values(struct snapshot *s, const struct object *o,
                            const struct kind_set *kinds);
/* snapshot_values.c: reads the properties that a snapshot has. Returns 0 or -ENOMEM. */
int snapshot_read_properties(const struct model *m, const struct object *o,
                             enum property_scope scope, struct property_table *ret);
/* forecast.c: appends a group.at-risk for each group that is at risk. */
void snapshot_append_risks(struct snapshot *s);

#endif
