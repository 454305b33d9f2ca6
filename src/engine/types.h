/* SPDX-License-Identifier: MIT */
#ifndef ENGINE_TYPES_H
#define ENGINE_TYPES_H

#include <jansson.h>

#include "engine/engine.h"

/* Reports each definition file that differs from the model, each in a transaction of its own. Logs
 * and skips a bad file. Returns 0, or -ENOMEM if some were not reported. */
int types_report(const struct engine_options *o,
                 void (*report)(void *engine, const struct model_command *in), void *engine);

/* Defines a type for an installed agent, which needs no definition file. Returns a Win32 code. */
uint32_t types_define_agent(const struct engine_options *o, const char *spec,
                            void (*report)(void *engine, const struct model_command *in),
                            void *engine);

/* Returns the definition of the type that an agent is by itself, with the secrets that it marks, or
 * NULL if out of memory. An `ocf_path` of NULL means the default. */
json_t *types_describe_agent(const char *ocf_path, const char *spec);

#endif
