/* SPDX-License-Identifier: MIT */
#ifndef SERVICE_SET_ASIDE_H
#define SERVICE_SET_ASIDE_H

/* A journal is never deleted. It stays in the state folder, under a name with the current time. */

#define ASIDE_SOUND "set-aside"
#define ASIDE_DAMAGED "damaged"

/* Renames the journal to PREFIX-TIME.db. With `installs_restored`, STATE_RESTORED takes its place.
 * The service must have closed the journal. Logs a failure, and returns whether the new names are
 * on disk. */
bool set_journal_aside(const char *state_dir, const char *prefix, bool installs_restored);
/* Notes on disk that the journal, which is still open, is to be set aside. A client hears that
 * before it happens. Only logs a failure. */
void set_aside_note_intent(const char *state_dir);
/* Sets the journal aside if an earlier run has only noted that. Returns false on failure. */
bool set_aside_resume(const char *state_dir);
/* Returns whether the folder has a journal that was set aside as damaged. */
bool has_damaged_journal_aside(const char *state_dir);

#endif
