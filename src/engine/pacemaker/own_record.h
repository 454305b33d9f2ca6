/* SPDX-License-Identifier: MIT */
#ifndef ENGINE_PACEMAKER_OWN_RECORD_H
#define ENGINE_PACEMAKER_OWN_RECORD_H

#include <jansson.h>

#include "engine/engine.h"

/* Keeps the record of a Pacemaker node, whether it leads or not, and sends it when the leader wants
 * it:
 *
 *   the adapter's reports, daemons.c ──► node_recorder.c ──► COMMAND_DESCRIBE_NODE
 *     ──► the leader's incident/witness.c
 *
 * All functions but the first accept NULL. */
struct own_record;

/* paused() is that of struct node_recorder_options. `options` must stay valid. Returns 0 or
 * -errno. */
int own_record_create(const struct engine_options *options,
                      void (*paused)(void *context, int64_t ms), void *context,
                      struct own_record **ret);
void own_record_destroy(struct own_record *o);
void own_record_read_report(struct own_record *o, const json_t *report);
bool own_record_follows_crash(struct own_record *o);
/* Notes that another node may lead now, which may take a record that the last leader has
 * ignored. */
void own_record_offer(struct own_record *o);

#endif
