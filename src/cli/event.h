/* SPDX-License-Identifier: MIT */
#ifndef CLI_EVENT_H
#define CLI_EVENT_H

#include <clusport.h>
#include <jansson.h>

/* Converts an event to JSON. `names` maps ids to names, for the fields "group" and "owner". */
json_t *event_to_json(const CLUSPORT_NOTIFICATION *n, const json_t *names);
/* Returns the event's values as a malloc'ed text, such as "Offline → Online" or "was Offline"; "" if there are none. */
char *event_values(const CLUSPORT_NOTIFICATION *n, const json_t *names);

#endif
