/* SPDX-License-Identifier: MIT */
#ifndef CLI_OBJECTS_LAST_OUTPUT_H
#define CLI_OBJECTS_LAST_OUTPUT_H

#include <jansson.h>

#include <clusapi.h>

/* These functions read the lines that programs have printed. Only administrators get them, and
 * unmasked. So they must not enter the status as JSON, which the notifier and the web server pass
 * on, perhaps as root. */

/* Returns an object that maps resources' names to their lines; a reader gets "". `resources` is an
 * array of names or ids. A resource is missing if it has no line, or if the call fails. */
json_t *read_last_outputs(HCLUSTER cluster, const json_t *resources);
/* Returns a malloc'ed sentence with the line, or with the command that shows it if it is "". */
char *describe_last_output(const char *resource, const char *line);

#endif
