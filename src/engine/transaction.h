/* SPDX-License-Identifier: MIT */
#ifndef ENGINE_TRANSACTION_H
#define ENGINE_TRANSACTION_H

#include "engine/engine.h"

/* All engines begin and end the transactions of the model with these functions. */

/* Returns this service as the actor of a change. */
struct change_actor engine_actor(const struct engine_options *o, enum change_reason reason);
/* Begins a transaction now. PRE: *out is empty. */
void engine_begin(const struct engine_options *o, const struct change_actor *actor,
                  struct model_output *out);
/* Ends the transaction and passes its output to the service. Returns false if it ran out of memory.
 * The service knows that then, and the engine must no longer touch the model. */
bool engine_end(const struct engine_options *o, struct model_output *out,
                struct engine_action *actions);

#endif
