/* SPDX-License-Identifier: MIT */
#ifndef CLI_EVENT_SELECTION_H
#define CLI_EVENT_SELECTION_H

#include <stdbool.h>

#include <clusport.h>

#include "cli/options.h"

/* These functions check and apply what a user selects of the events. An object is given as TYPE or TYPE/NAME. */

/* Returns whether each of the names and patterns, with commas between them, matches a kind. */
bool selection_has_known_kinds(const char *kinds);
bool selection_has_object_type(const char *object);
/* Returns whether the event is about one of the objects, or there are none. The port's own events always match. It compares
 * the name and id in the event, because a deleted object can no longer be opened. */
bool selection_matches_event(const struct value_list *objects, const CLUSPORT_NOTIFICATION *n);

#endif
