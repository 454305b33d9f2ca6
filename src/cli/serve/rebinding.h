/* SPDX-License-Identifier: MIT */
#ifndef CLI_SERVE_REBINDING_H
#define CLI_SERVE_REBINDING_H

#include <sys/socket.h>

bool is_loopback_address(const struct sockaddr_storage *address);
/* Detects DNS rebinding: another web site can point its own name at the loopback address, and then
 * read this server through a local browser. Such a request still has that site's name as its
 * `host`. Returns true if the socket's local address is a loopback address and `host` is not an IP
 * address, "localhost", this machine's host name, or a loopback name in /etc/hosts. */
bool is_from_other_site(int socket, const char *host);

#endif
