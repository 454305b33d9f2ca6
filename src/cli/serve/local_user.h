/* SPDX-License-Identifier: MIT */
#ifndef CLI_SERVE_LOCAL_USER_H
#define CLI_SERVE_LOCAL_USER_H

#include "cli/options.h"

/* Takes the values of --allow, before the first request. */
void local_user_allow(const struct value_list *names);
/* Returns 0 if the client of this loopback connection may read the cluster: it runs as root, as the
 * server's user, as a user whom the service admits, or as --allow says. Otherwise returns an
 * HTTP status, and a malloc'ed *ret_why. Any thread may call this function. */
unsigned local_user_check(int connection, char **ret_why);

#endif
