/* SPDX-License-Identifier: MIT */
#ifndef BASE_SIGNALS_H
#define BASE_SIGNALS_H

/* Returns the number of the signal with a name such as "INT", "SIGINT" or "int", or 0 if no signal has that name. */
int signal_from_name(const char *name);
/* Returns a name such as "INT", or NULL. */
const char *signal_to_name(int number);

#endif
