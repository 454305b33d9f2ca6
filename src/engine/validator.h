/* SPDX-License-Identifier: MIT */
#ifndef ENGINE_VALIDATOR_H
#define ENGINE_VALIDATOR_H

#include "agent/completeness.h"
#include "engine/engine.h"

/* Tells an engine whether resources are complete, without blocking its loop. If an agent must be
 * asked, that happens on a thread. The engine then puts its request off, and gets it again when
 * the answers are there. So it always decides on the current model. */
struct validator;

/* `answered` is called whenever all agents have answered. Returns NULL if out of memory. */
struct validator *validator_create(struct engine *e, const struct engine_options *options,
                                   enum completeness_rules rules,
                                   void (*answered)(struct engine *e));
void validator_destroy(struct validator *v); /* accepts NULL */

/* The functions that check return this in place of a Win32 code while an agent is being asked. */
#define VALIDATOR_ASKS (ENGINE_ANSWERS_LATER - 1)

/* Checks a resource as it would be after these changes of its private properties, which may be
 * NULL. The caller calls completeness_fini() after a success. */
uint32_t validator_check(struct validator *v, const struct resource *r,
                         const struct property_table *changes, struct completeness *ret);

/* Gives the limits that the type's agent advertises, or ERR_CAN_NOT_COMPLETE if the agent fails. */
uint32_t validator_read_timeouts(struct validator *v, const struct resource_type *t,
                                 struct timeouts *ret);

/* These put something off after VALIDATOR_ASKS. They return ENGINE_ANSWERS_LATER or a Win32 code.
 * The strings and data of a preview's commands must stay valid until its end. */
uint32_t validator_defer_request(struct validator *v, uint64_t number,
                                 const struct model_command *in);
uint32_t validator_defer_preview(struct validator *v, const struct model_command *in, size_t count,
                                 struct engine_preview *preview);
/* Leaves the deferred requests to the next leader, and ends the previews. Accepts NULL. */
void validator_forget_deferred(struct validator *v);

#endif
