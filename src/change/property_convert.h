/* SPDX-License-Identifier: MIT */
#ifndef CHANGE_PROPERTY_CONVERT_H
#define CHANGE_PROPERTY_CONVERT_H

#include "change/property_list.h"

/* Gives each value the format of the property with its name in `present`, so that a caller can send
 * "80" without knowing whether the property is a string or a number. Values that ask for the
 * default, and new properties, stay as they are. Returns NULL, or the name of the first value that
 * does not fit. */
const char *property_table_convert(struct property_table *values,
                                   const struct property_table *present);

#endif
