/* SPDX-License-Identifier: MIT */
#ifndef SERVICE_STATUS_H
#define SERVICE_STATUS_H

#include "model/model.h"
#include "service/options.h"

/* These read the database, whether or not a service runs. They return 0, or -errno after a message
 * on stderr. */

/* Prints the objects, one JSON object per line. */
int status_print(const struct options *o);
/* Passes the objects to print(), which returns 0 or -errno. */
int status_print_with(const struct options *o,
                      int (*print)(struct model *m, const struct options *o));

#endif
