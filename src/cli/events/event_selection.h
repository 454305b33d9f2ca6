/* SPDX-License-Identifier: MIT */
#ifndef CLI_EVENTS_EVENT_SELECTION_H
#define CLI_EVENTS_EVENT_SELECTION_H

#include <stdbool.h>

#include <clusport.h>

#include "cli/options.h"

/* These functions validate and apply the user's event filters. An object is given as TYPE or
 * TYPE/NAME. */

/* Returns whether every name or pattern in the comma-separated list matches a kind of event. */
bool selection_has_known_kinds(const char *kinds);
/* Returns whether such a list asks for "port.current" or "port.stale". */
bool selection_asks_for_currency(const char *kinds);
bool selection_has_object_type(const char *object);
/* Returns whether the event is about one of the objects. Every event matches an empty list, and the
 * port's own events, which have no revision, match any list. The name and id in the event are
 * compared, because a deleted object can no longer be opened. */
bool selection_matches_event(const struct value_list *objects, const CLUSPORT_NOTIFICATION *n);

#endif
