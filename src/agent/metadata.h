/* SPDX-License-Identifier: MIT */
#ifndef AGENT_METADATA_H
#define AGENT_METADATA_H

#include <stdint.h>

#include "agent/definition.h"

/* Returns the time limit that an OCF agent's metadata asks for, as in <action name="monitor"
 * timeout="20s" depth="10"/>. It is the longest of the actions that are not deeper than
 * check_level, or 0 if there is none. */
uint32_t metadata_timeout_ms(const char *xml, const char *operation, unsigned check_level);

/* Returns whether the text of an agent or its metadata has a parameter whose name contains `part`,
 * ignoring case. */
bool metadata_has_parameter(const char *text, const char *part);

/* Returns whether a parameter is a boolean, and its description does not offer this value too, as
 * that of Filesystem's force_unmount offers "safe". */
bool metadata_wants_boolean(const char *text, const char *parameter, const char *value);

/* Adds the parameters that have a default in the metadata. Returns 0 or -ENOMEM. */
int metadata_add_defaults(const char *xml, struct parameters *ret);

#endif
