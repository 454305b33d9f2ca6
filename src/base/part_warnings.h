/* SPDX-License-Identifier: MIT */
#ifndef BASE_PART_WARNINGS_H
#define BASE_PART_WARNINGS_H

#include <stddef.h>

/* Collects the warnings of a request that concerns many objects. They must fit into one reply, so
 * equal ones are joined: "'a' and 29 more: a stop gets 5 s; 'b': ...". It begins zeroed. */
struct part_warnings {
    struct part_warning {
        char *first_name, *text;
        size_t count;
    } kinds[8];
    size_t kind_count;
    size_t omitted; /* warnings that found no room or no memory */
};

void part_warnings_fini(struct part_warnings *w);
/* Ignores a text that is NULL or empty. */
void part_warnings_add(struct part_warnings *w, const char *name, const char *text);
/* Returns a malloc'ed text, or NULL if there is no warning or no memory. */
char *part_warnings_join(const struct part_warnings *w);

#endif
