/* SPDX-License-Identifier: MIT */
#ifndef BASE_SIGNALS_H
#define BASE_SIGNALS_H

#include <signal.h>

/* Returns the number of the signal with a name such as "INT", "SIGINT" or "int", or 0 if no signal
 * has that name. */
int signal_from_name(const char *name);
/* Returns a name such as "INT", or NULL. */
const char *signal_to_name(int number);

/* Undoes what the parent has done to signals. Each main() calls it before it starts a thread or a
 * child. Afterwards only `blocked` is blocked, which may be NULL. Signals of the terminal stay
 * ignored, because nohup and background jobs rely on that. So do SIGPIPE and SIGXFSZ. */
void signals_reset_inherited(const sigset_t *blocked);

/* Ends the process by a signal's default action, and may be called in a signal handler. The kernel
 * spares process 1 of a container that action, so it exits with 128 plus the number instead. */
void signal_end_process(int number);
/* Lets the usual requests to terminate end process 1 too. Ignored signals stay ignored. */
void signals_let_end_process_1(void);

#endif
