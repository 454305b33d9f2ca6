/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_REPORT_INSTANCE_H
#define PACEMAKER_ADAPTER_REPORT_INSTANCE_H

#include "pacemaker-adapter/report/report.h"

/* The reports keep the stopped instances of a clone, which the state does not list. */

/* Returns the clone to which the stopped instance with this id belongs, and sets *ret_name to the
 * instance's name, such as "web@node1". Returns NULL if the id is not that of a stopped instance.
 * Accepts NULL for both `all` and `id`. */
const struct cib_group *objects_find_stopped_instance(const struct reported_objects *all,
                                                      const char *id, const char **ret_name);

#endif
