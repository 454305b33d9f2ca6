/* SPDX-License-Identifier: MIT */
#ifndef SERVICE_SETTING_WARNINGS_H
#define SERVICE_SETTING_WARNINGS_H

#include <jansson.h>

#include "service/request.h"

/* Sets r->warning if the command has properties that will not do what they say. Returns a Win32
 * code, which is an error only for lack of memory. */
uint32_t setting_warnings_prepare(struct request *r, const struct model_command *command);
/* Appends these warnings for a command that sets properties of `o`, each after "; ". Accepts an
 * object of NULL and a malformed list, which the command itself refuses. `agents` is an
 * object that begins empty and lasts for one request, which thus reads each agent only once.
 * Returns 0 or -ENOMEM. */
int warn_of_property_list(const struct request *r, const struct object *o,
                          const struct model_command *set, json_t *agents, struct buffer *warnings);

#endif
