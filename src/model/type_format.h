/* SPDX-License-Identifier: MIT */
#ifndef MODEL_TYPE_FORMAT_H
#define MODEL_TYPE_FORMAT_H

#include <jansson.h>

#include "base/json_text.h"
#include "change/property_list.h"

/* Defines the format of a resource type's definition: its names and their values. */

struct type_word {
    const char *name;
    uint32_t value;
};

extern const struct type_word type_classes[];         /* CLUSTER_RESOURCE_CLASS */
extern const struct type_word type_characteristics[]; /* CLUS_CHARACTERISTICS */
extern const struct type_word type_property_formats[];
extern const struct type_word type_contents[];
/* Returns the word with that name, or NULL. Accepts NULL. */
const struct type_word *type_word_find(const struct type_word *words, const char *name);

/* Calls report() for each wrong name or value, with a text that says how to correct it. */
typedef void type_format_report(void *context, unsigned line, const char *text);
void type_format_check(const json_t *definition, const struct json_text_lines *lines,
                       type_format_report *report, void *context);

/* Corrects mistakes with a clear meaning: letter case, spaces around a word, a number in quotes, a
 * default of the wrong kind. Returns 0 or -ENOMEM. */
int type_format_correct(json_t *definition);

#endif
