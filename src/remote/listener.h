/* SPDX-License-Identifier: MIT */
#ifndef REMOTE_LISTENER_H
#define REMOTE_LISTENER_H

#include "remote/remote.h"

/* Listens at the sockets from systemd, or without any at the ports of the options. Logs a failure.
 * The endpoint mapper is left out if its port cannot be had. Returns 0 or -errno. */
int listeners_open(struct remote *remote);
void listeners_close(struct remote *remote);

#endif
