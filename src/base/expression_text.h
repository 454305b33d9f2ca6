/* SPDX-License-Identifier: MIT */
#ifndef BASE_EXPRESSION_TEXT_H
#define BASE_EXPRESSION_TEXT_H

#include <stddef.h>
#include <stdint.h>

/* Parses dependency expressions of resources, groups and sets of groups: "[A] and ([B] or [C])".
 * Brackets contain names or ids. Parentheses must separate "and" from "or", and an "or" contains no
 * "and". [MS-CMRP] 3.1.4.2.109 */

struct expression_term {
    void *object;
    bool is_alternative; /* "or" joins it with the term before it */
};

struct expression_terms {
    struct expression_term *items;
    size_t count, capacity;
};
void expression_terms_fini(struct expression_terms *t);

/* Returns the object with this name or id, or NULL. */
typedef void *expression_lookup(const void *context, const char *name);

/* Returns a Win32 code. `text` may be NULL if its size is 0. *ret begins as {}, and needs
 * expression_terms_fini() after a failure too. */
[[nodiscard]] uint32_t expression_text_read(const char *text, size_t size, expression_lookup *find,
                                            const void *context, struct expression_terms *ret);

#endif
