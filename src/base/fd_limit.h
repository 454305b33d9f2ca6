/* SPDX-License-Identifier: MIT */
#ifndef BASE_FD_LIMIT_H
#define BASE_FD_LIMIT_H

#include <sys/types.h>

/* Raises the limit of open files. The usual soft limit of 1024 exists for programs that use
 * select(). These functions are not thread-safe: a program calls fd_limit_raise() once, when it
 * starts. */

/* Raises the soft limit to the hard limit. */
void fd_limit_raise(void);
/* Gives a child process the original limit. */
void fd_limit_restore(pid_t child);

#endif
