/* SPDX-License-Identifier: MIT */
#ifndef REPLAY_EXIT_REASONS_H
#define REPLAY_EXIT_REASONS_H

#include "replay/secrets.h"

/* Makes the exit reasons of a CIB's operations fit to be shown: without secrets, and without the
 * claim that a failure was simulated. */
void exit_reasons_rewrite(xmlNode *cib, struct secrets *secrets);

#endif
