/* SPDX-License-Identifier: MIT */
#ifndef ENGINE_PACEMAKER_PROPERTY_TEXT_H
#define ENGINE_PACEMAKER_PROPERTY_TEXT_H

#include "change/property_list.h"

/* Converts the values of properties to the strings of the adapter's lines, and back. */

bool property_text_is_number(enum property_format f);
/* Returns the value as a malloc'ed string. A list has one line for each item. */
char *property_text_encode(const struct property *p);
/* Sets a property from its string, in which `between` separates the items of a list. Returns 0,
 * -EINVAL or -ENOMEM. */
int property_text_decode(struct property_table *t, const char *name, enum property_format format,
                         const char *text, char between);
/* These do the same for a property without a declared format, which precedes the value: "2:5". */
char *property_text_encode_tagged(const struct property *p);
int property_text_decode_tagged(struct property_table *t, const char *name, const char *text);

#endif
