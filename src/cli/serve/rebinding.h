/* SPDX-License-Identifier: MIT */
#ifndef CLI_SERVE_REBINDING_H
#define CLI_SERVE_REBINDING_H

#include <stdbool.h>
#include <sys/socket.h>

bool is_loopback_address(const struct sockaddr_storage *address);
/* Detects DNS rebinding: another web site can point its own name at the loopback address, and then read this server through
 * a local browser. The request still has that name as its `host`. Returns whether the socket's own address is a loopback
 * address, and the name may be such a one. */
bool is_from_other_site(int socket, const char *host);

#endif
