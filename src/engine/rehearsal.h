/* SPDX-License-Identifier: MIT */
#ifndef ENGINE_REHEARSAL_H
#define ENGINE_REHEARSAL_H

#include "engine/engine.h"

/* Tries the parts of a CREATE_OBJECTS one after another on a copy of the model. So each part is
 * checked as if it came alone, and a refusal leaves nothing behind. */
struct creation_rehearsal {
    const struct engine_options *options;
    /* This applies a command to the real model, as for types_define_agent(). */
    void (*report)(void *engine, const struct model_command *in);
    void *engine;
    /* This sees each part with the copy that has the earlier ones, and must not change that. It
     * returns a Win32 code or VALIDATOR_ASKS. */
    uint32_t (*take_part)(void *context, struct model *copy, const struct model_command *part);
    void *context;
};

/* Returns a Win32 code, or VALIDATOR_ASKS when the agents of all parts are being asked. A refusal
 * may have a malloc'ed reason. */
uint32_t rehearse_creations(const struct creation_rehearsal *h, const struct model_command *in,
                            char **ret_reason);

#endif
