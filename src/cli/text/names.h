/* SPDX-License-Identifier: MIT */
#ifndef CLI_TEXT_NAMES_H
#define CLI_TEXT_NAMES_H

#include <clusapi.h>

#define NO_STATE ((DWORD)-1)

/* Returns the name of a state for a kind of object ("resource", "group", ...), or "Unknown" if it
 * has no such state. */
const char *state_name(const char *object, DWORD state);

#endif
