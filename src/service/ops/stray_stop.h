/* SPDX-License-Identifier: MIT */
#ifndef SERVICE_OPS_STRAY_STOP_H
#define SERVICE_OPS_STRAY_STOP_H

#include "change/effects.h"
#include "service/ops/survey.h"

/* A request that takes a resource offline again stops the units that stray_units.h finds for it. */

struct stray_stop;

typedef void stray_units_stopped(struct request *r);

/* Notes, before a command is submitted, the resources that it takes offline although they are
 * Offline already. *ret is in the call's arena, or NULL if there are none. Returns 0 or -ENOMEM. */
int stray_units_prepare_stop(struct request *r, const struct model_command *in,
                             struct stray_stop **ret);
/* Stops their stray units, and the sockets, timers and paths that would start them again. Call it
 * after the command, which must keep its place among other requests. A unit that keeps running, or
 * is slow to stop, becomes a warning. Calls done() once, now or later. A slow stop stays in
 * survey_cache.stopping until it ends. */
void stray_units_stop(struct stray_stop *stop, stray_units_stopped *done);
/* Adds those stops to the list of a dry run. Calls done() once, now or later, with a Win32 code. */
void stray_units_foresee(struct request *r, const struct model_command *command,
                         struct effects *all, void (*done)(void *context, uint32_t code),
                         void *context);

#endif
