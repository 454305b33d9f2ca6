/* SPDX-License-Identifier: MIT */
#ifndef SERVICE_NODE_BOOT_MARK_H
#define SERVICE_NODE_BOOT_MARK_H

#include <stdbool.h>

/* While the service runs, a file in the state folder names the machine's boot. If the next boot finds it, the machine has stopped
 * without a shutdown. An error only costs that knowledge, so none is returned. */

bool boot_mark_is_left_over(const char *state_dir);
void boot_mark_write(const char *state_dir);
void boot_mark_remove(const char *state_dir);

#endif
