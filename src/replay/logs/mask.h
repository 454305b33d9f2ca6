/* SPDX-License-Identifier: MIT */
#ifndef REPLAY_LOGS_MASK_H
#define REPLAY_LOGS_MASK_H

#include "pacemaker-adapter/adapter.h"

/* Returns a line as UTF-8 for g_free(), without these secrets and without what looks like the
 * assignment of a password. */
char *mask_log_line(const char *text, const GPtrArray *secrets);

#endif
