/* SPDX-License-Identifier: MIT */
#ifndef CLI_EVENTS_EVENT_H
#define CLI_EVENTS_EVENT_H

#include <stdbool.h>

#include <clusport.h>
#include <jansson.h>

/* Converts an event to JSON. `names` is the table of known_names.h, for the fields "group", "owner"
 * and "cluster". */
json_t *event_to_json(const CLUSPORT_NOTIFICATION *n, const json_t *names);
/* Returns the event's values as a malloc'ed text, such as "Offline → Online" or "was Offline"; ""
 * if there are none. With `shortens`, long values are cut to suit a screen. */
char *event_values(const CLUSPORT_NOTIFICATION *n, const json_t *names, bool shortens);
/* Returns whether the event says what has failed. */
bool event_has_failure(const CLUSPORT_NOTIFICATION *n);

#endif
