/* SPDX-License-Identifier: MIT */
#ifndef SERVICE_RUNNING_H
#define SERVICE_RUNNING_H

#include "service/options.h"

/* Prints the resources that keep running without the service, each with a command that ends it.
 * Prints nothing if there are none. Returns 0, or -errno after a message on stderr. */
int running_print(const struct options *o);

#endif
