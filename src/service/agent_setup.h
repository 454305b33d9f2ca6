/* SPDX-License-Identifier: MIT */
#ifndef SERVICE_AGENT_SETUP_H
#define SERVICE_AGENT_SETUP_H

#include "service/options.h"

/* Prepares what the agents of this service get. Call it before any thread starts. */

/* Sets or removes CLUSPORT_SOCKET in the service's environment, from where agents get it. The
 * resources of a private service must not open the machine's own cluster. Returns 0 or -errno. */
int agent_setup_socket(const struct options *o);

#endif
