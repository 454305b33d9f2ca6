/* SPDX-License-Identifier: MIT */
#ifndef AGENT_START_NOTE_H
#define AGENT_START_NOTE_H

#include <stdint.h>

/* Notes in the scratch folder when an agent started a resource. A later run of the service finds
 * the resource's process by it: process_find.h. All times are in seconds since 1970. */

void start_note_write(const char *scratch, const char *resource_id, int64_t began, int64_t ended);
/* Sets both times to 0 if there is no note. */
void start_note_read(const char *scratch, const char *resource_id, int64_t *ret_began,
                     int64_t *ret_ended);
void start_note_remove(const char *scratch,
                       const char *resource_id); /* accepts a resource without a note */

#endif
