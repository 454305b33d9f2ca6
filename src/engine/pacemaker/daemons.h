/* SPDX-License-Identifier: MIT */
#ifndef ENGINE_PACEMAKER_DAEMONS_H
#define ENGINE_PACEMAKER_DAEMONS_H

#include "engine/engine.h"
#include "engine/node_recorder.h"

/* Adds to this node's record when Corosync or a daemon of Pacemaker exits, and when Corosync
 * hangs. */
struct daemons;

int daemons_create(const struct engine_options *options, struct node_recorder *recorder,
                   struct daemons **ret); /* 0 or -errno */
void daemons_destroy(struct daemons *d);  /* accepts NULL */
/* Says whether Pacemaker answers. Only then the daemons are searched, because Corosync forks when
 * it starts. */
void daemons_expect(struct daemons *d, bool do_run);
void daemons_tick(struct daemons *d, bool was_paused); /* is called every second */
bool daemons_have_corosync(const struct daemons *d);

#endif
