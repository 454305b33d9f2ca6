/* SPDX-License-Identifier: MIT */
#ifndef ENGINE_PACEMAKER_LOCAL_WATCH_H
#define ENGINE_PACEMAKER_LOCAL_WATCH_H

#include <jansson.h>

#include "engine/engine.h"

/* Watches what the resources on this node rely on. Pacemaker alone would notice a loss only at the
 * monitor's next turn.
 *
 *   watch ──► `lost` ──► adapter ──► `loss` ──► leader ──► the resource's note, on all nodes
 *
 * The adapter passes a loss on unless Pacemaker has caused it. It also recovers the resource, if
 * WatchResources selects it. */

struct local_watch;

/* send() takes a command for the adapter, or NULL if out of memory. `options` must stay valid.
 * Returns 0 or -errno. */
int local_watch_create(const struct engine_options *options,
                       void (*send)(void *context, json_t *command), void *context,
                       struct local_watch **ret);
void local_watch_destroy(struct local_watch *w); /* accepts NULL */

/* Handles the adapter's reports `running`, `recovery`, `loss` and `ended`. Returns whether the
 * report is one of them. */
bool local_watch_handle(struct local_watch *w, const json_t *report);
/* Returns what is watched for the resource, as watch_describe() does, and what follows its loss.
 * May return NULL. */
char *local_watch_describe(const struct local_watch *w, const char *resource_id);
/* Forgets all resources when the adapter has ended: the next one reports them again. */
void local_watch_forget_all(struct local_watch *w);

#endif
