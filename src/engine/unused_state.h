/* SPDX-License-Identifier: MIT */
#ifndef ENGINE_UNUSED_STATE_H
#define ENGINE_UNUSED_STATE_H

#include <errno.h>

#include "model/model.h"

/* The Pacemaker engine's start() returns this for an unused state, which the service then sets
 * aside. */
#define ENGINE_UNUSED_STATE (-EMEDIUMTYPE)

/* Returns whether the model is a cluster of the embedded engine in which users have created
 * nothing. A start without "--engine pacemaker" leaves such a state behind. */
bool is_unused_embedded_state(const struct model *m);

#endif
