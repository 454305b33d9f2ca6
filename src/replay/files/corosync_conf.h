/* SPDX-License-Identifier: MIT */
#ifndef REPLAY_FILES_COROSYNC_CONF_H
#define REPLAY_FILES_COROSYNC_CONF_H

#include <stdint.h>

/* Reads corosync.conf. A text of NULL stands for the defaults. */

/* Returns how long Corosync waits for a silent node: the token timeout and the consensus. */
int64_t corosync_conf_silence_ms(const char *text, unsigned node_count);

#endif
