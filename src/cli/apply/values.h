/* SPDX-License-Identifier: MIT */
#ifndef CLI_APPLY_VALUES_H
#define CLI_APPLY_VALUES_H

#include "cli/apply/plan.h"

/* Compares the properties of a declared object. One that the files name gets their value. One that
 * they lack is reset if an export would have it, unless it is a secret that no line or
 * remark unsets. */

struct value_comparison {
    struct plan *plan;
    struct map *types; /* each is asked about once */
    struct object_settings settings;
};
void value_comparison_fini(struct value_comparison *c);

/* Sets the object's property lists and details. Returns 0, or an exit code after a message. */
[[nodiscard]] int compare_object_values(struct value_comparison *c, struct plan_object *o);

#endif
