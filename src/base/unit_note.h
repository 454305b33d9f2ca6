/* SPDX-License-Identifier: MIT */
#ifndef BASE_UNIT_NOTE_H
#define BASE_UNIT_NOTE_H

#include <string.h>

/* These words begin the note of an online resource whose crash would go unnoticed. Clients get the
 * note only as the string ResourceSpecificStatus. */
#define NOTE_UNMONITORED "not monitored: "

/* These words begin the answer for a unit that is active while one of its parts is in trouble. */
#define NOTE_PART "its part "

/* This kind of a check's note says that the unit of an Offline resource runs. */
#define NOTE_KIND_UNIT_ACTIVE "unit-active"

static inline bool note_says_unmonitored(const char *note)
{
    return strncmp(note, NOTE_UNMONITORED, strlen(NOTE_UNMONITORED)) == 0;
}

static inline bool note_says_part_is_in_trouble(const char *note)
{
    static const char words[] = "degraded: " NOTE_PART;

    return strncmp(note, words, strlen(words)) == 0;
}

#endif
