/* SPDX-License-Identifier: MIT */
#ifndef TESTS_UNIT_PACEMAKER_ADAPTER_HISTORY_H
#define TESTS_UNIT_PACEMAKER_ADAPTER_HISTORY_H

#include "base/buffer.h"

/* Appends what a node did with resource "r", as a CIB has it. The text has the operations in their order: TASK=RESULT, with "p"
 * for one that has not ended, and @SECONDS behind it if it was so long ago: "probe=7 start=0 monitor=7@30". */
void history_append(struct buffer *cib, const char *text, int now);

#endif
