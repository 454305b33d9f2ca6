/* SPDX-License-Identifier: MIT */
#ifndef BASE_PROCESS_END_H
#define BASE_PROCESS_END_H

#include <signal.h>
#include <sys/types.h>

/* Tells how a process has ended that is no child. An *end* is PROCESS_END_UNKNOWN, or a status as
 * waitpid() gives it, perhaps with PROCESS_END_NO_MEMORY. Only one thread may use these
 * functions. */

#define PROCESS_END_UNKNOWN (-1)
#define PROCESS_END_NO_MEMORY 0x10000 /* at that moment the kernel has killed for lack of memory */
/* This replaces an unknown end at such a moment. Release 1.1.0 ignores the highest bit. */
#define PROCESS_END_GUESSED_KILL (0x20000 | PROCESS_END_NO_MEMORY | SIGKILL)
#define PROCESS_END_NO_MEMORY_TEXT ", probably for lack of memory"
#define PROCESS_END_TEXT_SIZE 64

/* Reads the kernel's counter of kills for lack of memory. No end has PROCESS_END_NO_MEMORY unless
 * this is called every second. */
void process_end_count_kills(void);
/* Returns whether the kernel has just killed any process for lack of memory. */
bool process_end_lacks_memory(void);
/* Returns whether the end is SIGKILL, or unknown. */
bool process_end_may_be_kill(int end);
/* Returns the end of a process whose pidfd has just become readable. Before Linux 6.15 it is
 * unknown if the parent was faster. */
int process_end_read(int pidfd, pid_t pid);
/* Writes "exited", "exited with status 21" or "killed by SIGSEGV", and returns `ret`. */
const char *process_end_format(int end, char ret[PROCESS_END_TEXT_SIZE]);

#endif
