/* SPDX-License-Identifier: MIT */
#ifndef AGENT_ORPHAN_H
#define AGENT_ORPHAN_H

#include <stdint.h>
#include <sys/types.h>
#include <systemd/sd-event.h>

/* An orphan is an agent that has outlived the service that started it. The next service waits for
 * each orphan, within its time limit, before it starts another agent for the same resource. */

struct orphans;

/* Notes in a file that process pid, which leads its process group, runs an agent for the resource
 * until deadline_us (CLOCK_MONOTONIC). The next service finds orphans by these files. Returns the
 * file's path for orphan_forget(), or NULL if the process is gone or memory is lacking. */
char *orphan_note(const char *scratch, pid_t pid, const char *resource_id, uint64_t deadline_us);
void orphan_forget(char *note); /* removes the note and frees its path; accepts NULL */

/* Finds all noted agents that still run. on_end() is called when one of them ends. Returns 0 or
 * -errno. */
int orphans_adopt(sd_event *loop, const char *scratch, void (*on_end)(void *context), void *context,
                  struct orphans **ret);
bool orphans_hold(const struct orphans *all, const char *resource_id);
void orphans_free(struct orphans *all); /* leaves the processes alone; accepts NULL */

#endif
