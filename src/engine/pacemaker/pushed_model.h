/* SPDX-License-Identifier: MIT */
#ifndef ENGINE_PACEMAKER_PUSHED_MODEL_H
#define ENGINE_PACEMAKER_PUSHED_MODEL_H

#include <jansson.h>

#include "change/effects.h"
#include "model/possible.h"

/* Shows the push of a configuration as a request, so that the guards can judge it. The model is a
 * private one, and has the file's groups and resources. But they have the parameters that they have
 * now, and a resource that the file adds or enables is not yet wanted. `possible` has the rest. */
struct pushed_model {
    struct model *model;
    struct possible_effects possible;
    struct pointer_list lists; /* the data of the edits */
};

/* `result` is the adapter's answer to `preview-configuration`, and `effects` has its actions. The
 * model's forecast has the risks that the file adds. Returns 0 or -ENOMEM; the caller calls
 * pushed_model_fini() in both cases. */
int pushed_model_init(struct pushed_model *p, const struct model *real, const json_t *result,
                      const struct effects *effects);
void pushed_model_fini(struct pushed_model *p);

#endif
