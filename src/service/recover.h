/* SPDX-License-Identifier: MIT */
#ifndef SERVICE_RECOVER_H
#define SERVICE_RECOVER_H

#include "service/options.h"

/* `clusportd --recover`: replaces a damaged journal with a new one that has what is sound, and
 * prints what is given up. Returns 0 or -errno. */
int recover_journal(const struct options *o);
/* Returns whether this result of opening and loading the journal is one that a recovery ends. */
bool recover_helps_with(int error);
/* Returns how to go on after such a result, malloc'ed, or NULL. */
char *recover_advice(const struct options *o);

#endif
