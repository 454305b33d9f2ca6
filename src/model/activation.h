/* SPDX-License-Identifier: MIT */
#ifndef MODEL_ACTIVATION_H
#define MODEL_ACTIVATION_H

#include <jansson.h>

#include "model/model.h"

/* Keeps the operation that an online resource's state stands for. If Pacemaker later has another
 * one on record, the engine knows that it has missed an interruption. */

/* Reads the form that a stored row and the adapter's report share. Accepts NULL. */
struct activation activation_from_json(const json_t *j);
/* Does nothing unless the resource is online. */
void model_record_activation(struct model *m, const struct resource *r, struct activation a);
/* While this is on, each change says that it was found afterwards. */
void model_mark_belated(struct model *m, bool is_on);

#endif
