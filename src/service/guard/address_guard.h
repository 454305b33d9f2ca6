/* SPDX-License-Identifier: MIT */
#ifndef SERVICE_GUARD_ADDRESS_GUARD_H
#define SERVICE_GUARD_ADDRESS_GUARD_H

#include "service/guard/guard.h"

/* Two resources clash if both should run with the same IP address, on the same device or with one
 * device left open. Clones, loopback and dummy links are exempt: anycast and direct routing put an
 * address on several nodes on purpose. */

/* Refuses a request after which two resources clash, unless they do already. So a pair that exists
 * can restart, move and be repaired. A client can accept the loss of data. */
guard_function address_guard_judge;

/* Appends a condition for each address whose resources clash and are active. Returns 0 or
 * -ENOMEM. */
int address_guard_add_conditions(const struct model *m, json_t *conditions);

#endif
