/* SPDX-License-Identifier: MIT */
#ifndef CLI_TEXT_NAMES_H
#define CLI_TEXT_NAMES_H

#include <clusapi.h>

#define NO_STATE ((DWORD)-1)

const char *resource_state_name(DWORD state);
const char *group_state_name(DWORD state);
const char *node_state_name(DWORD state);
const char *network_state_name(DWORD state);
const char *netinterface_state_name(DWORD state);

/* Returns the name of a state for a kind of object ("resource", "group", ...), or "Unknown" if it
 * has no such state. */
const char *state_name(const char *object, DWORD state);

#endif
