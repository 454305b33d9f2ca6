/* SPDX-License-Identifier: MIT */
#ifndef CLI_TEXT_SUGGEST_H
#define CLI_TEXT_SUGGEST_H

#include <stddef.h>

/* A suggestion tracks the known word that is closest to a mistyped word. The caller first sets
 * `given` to the mistyped word. */
struct suggestion {
    const char *given;
    char best[48]; /* nearest word; "" if none is near */
    size_t slips;
};
void suggestion_consider(struct suggestion *s, const char *known);
/* Returns "; did you mean 'create'?", or "". malloc'ed. */
char *suggestion_text(const struct suggestion *s);

#endif
