/* SPDX-License-Identifier: MIT */
#ifndef AGENT_DPKG_LOCK_H
#define AGENT_DPKG_LOCK_H

/* Returns whether apt or dpkg is at work. It only asks, and never takes their lock. Returns false
 * on a machine without dpkg, and without the right to read the lock's file. */
bool dpkg_lock_is_held(void);

#endif
