/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_JSON_FIELDS_H
#define PACEMAKER_ADAPTER_JSON_FIELDS_H

#include <jansson.h>
#include <stdlib.h>

#include "base/json_read.h"

/* Builds and reads JSON objects. Running out of memory ends the program, as in Pacemaker's
 * libraries. */

static inline json_t *json_must(json_t *o)
{
    if (!o)
        abort();
    return o;
}

static inline void json_set_value(json_t *o, const char *name, json_t *value)
{
    if (json_object_set_new(o, name, json_must(value)) < 0)
        abort();
}

/* The text must be UTF-8, as all texts from libxml2 are. NULL becomes "". */
static inline void json_set_text(json_t *o, const char *name, const char *text)
{
    json_set_value(o, name, json_string(text ? text : ""));
}

#endif
