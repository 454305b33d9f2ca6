/* SPDX-License-Identifier: MIT */
#ifndef ENGINE_FIXED_PARAMETER_H
#define ENGINE_FIXED_PARAMETER_H

#include "model/model.h"

/* A parameter that a type fixes for all its resources overrides the property that feeds it. The
 * resource would then show a value that its agent does not get, such as the one client of a share
 * that is exported to all. */

/* Returns ERR_INVALID_PARAMETER with a malloc'ed reason if the list changes a private property of a
 * resource to such a value. Otherwise it returns ERR_SUCCESS or ERR_NOT_ENOUGH_MEMORY. */
[[nodiscard]] uint32_t fixed_parameter_check(const struct model *m, const struct object *o,
                                             const void *list, size_t size, char **ret_reason);

/* Describes such values that the resources of a type have stored. *ret is a malloc'ed text, or NULL
 * if there are none. Returns 0 or -ENOMEM. */
[[nodiscard]] int fixed_parameter_describe_stored(const struct model *m,
                                                  const struct resource_type *t, char **ret);

#endif
