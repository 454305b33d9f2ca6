/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_REPORT_AUTHOR_H
#define PACEMAKER_ADAPTER_REPORT_AUTHOR_H

#include <jansson.h>
#include <libxml/tree.h>

/* The author of a change of Pacemaker's configuration is an object with "node" and "program", and
 * with "user" if Pacemaker names one. */

/* Returns the author of the change that libcib announces with this message, or NULL if the
 * configuration did not change. */
json_t *author_of_change(const xmlNode *message);

/* Returns the author of the last change, from the attributes of <cib>. These attributes lag behind
 * the patches: after a patch they still describe the previous change. "program" is "" with
 * Pacemaker 2.1.7 to 3.0.1, which write the user's name in its place. */
json_t *author_of_cib(const xmlNode *cib);

#endif
