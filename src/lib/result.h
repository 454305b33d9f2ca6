/* SPDX-License-Identifier: MIT */
#ifndef LIB_RESULT_H
#define LIB_RESULT_H

#include <stdint.h>

struct rpc_op;

/* Returns the code that Microsoft documents for what the service has answered to an operation, and
 * sets the reason if the documented code alone would mislead.
 *
 * The first releases had some codes wrong. The service still sends these, because programs with an
 * older library must keep getting them, and an older service knows no others. So a wrong code is
 * corrected here and nowhere else. */
uint32_t result_correct(const struct rpc_op *op, uint32_t sent);

#endif
