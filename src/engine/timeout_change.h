/* SPDX-License-Identifier: MIT */
#ifndef ENGINE_TIMEOUT_CHANGE_H
#define ENGINE_TIMEOUT_CHANGE_H

#include "engine/validator.h"

/* Works out which time limits a command gives a resource, and what its caller should hear. */

struct timeout_change {
    struct timeouts after; /* 0 for a limit that stays */
    /* On Pacemaker this limit wins if it is longer: the "present" one, the "default", or NULL. */
    const char *at_least[TIMEOUT_KINDS];
    struct buffer warning; /* a string, or empty */
};

void timeout_change_fini(struct timeout_change *c);
/* Accepts any command. `written` has the resource's limits in the CIB, and is NULL on one machine.
 * Returns a Win32 code or VALIDATOR_ASKS. */
uint32_t timeout_change_foresee(struct validator *v, const struct model *m,
                                const struct model_command *in, const struct timeouts *written,
                                struct timeout_change *out);

#endif
