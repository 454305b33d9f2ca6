/* SPDX-License-Identifier: MIT */
#ifndef SERVICE_AGENT_SETUP_H
#define SERVICE_AGENT_SETUP_H

#include <systemd/sd-event.h>

#include "service/options.h"

/* Prepares what the agents of this service get. */

/* Sets or removes CLUSPORT_SOCKET in the service's environment, from where agents get it. The
 * resources of a private service must not open the machine's own cluster. No other thread may run
 * yet. Returns 0 or -errno. */
int agent_setup_socket(const struct options *o);

/* These two act only for the machine's own service, and only log a failure. Before the engine
 * starts, the first puts the agents' files into /run. After that, the second starts the program
 * that limits their output there: agents/attend/limit_output.c. */
void agent_setup_directory(const struct options *o);
void agent_setup_limiter(const struct options *o, sd_event *loop);

#endif
