/* SPDX-License-Identifier: MIT */
#ifndef LIB_SESSION_THIS_MACHINE_H
#define LIB_SESSION_THIS_MACHINE_H

/* Returns whether the name or address means this machine. NULL and "" do. */
bool is_this_machine(const char *name);

#endif
