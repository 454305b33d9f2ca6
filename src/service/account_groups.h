/* SPDX-License-Identifier: MIT */
#ifndef SERVICE_ACCOUNT_GROUPS_H
#define SERVICE_ACCOUNT_GROUPS_H

#include <stddef.h>
#include <stdint.h>

/* Finds all groups that a local account gets when it logs in. The system's databases may ask a
 * directory on the network, so this may take long. It is thread-safe. Returns 0 with *ret to be
 * freed, -ENOENT if there is no such account, or -errno. */
int account_groups(const char *name, uint32_t **ret, size_t *ret_count);

#endif
