/* SPDX-License-Identifier: MIT */
#ifndef ENGINE_PROPERTY_GUARD_H
#define ENGINE_PROPERTY_GUARD_H

#include "engine/validator.h"

/* Keeps a running resource complete, on both engines. Otherwise its next start would fail, and so
 * might the stop after that. */

/* Returns the resource whose private properties the command sets, or NULL. */
const struct resource *property_guard_subject(const struct model *m,
                                              const struct model_command *in);

/* Checks the subject `r` as it would be after the command, like validator_check(). */
uint32_t property_guard_foresee(struct validator *v, const struct resource *r,
                                const struct model_command *in, struct completeness *ret);
/* Returns ERR_INVALID_PARAMETER with a malloc'ed reason if the command takes something from its
 * subject `r` that it needs to run. Otherwise it returns as validator_check(). */
uint32_t property_guard_check(struct validator *v, const struct resource *r,
                              const struct model_command *in, char **ret_reason);

#endif
