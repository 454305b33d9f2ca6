/* SPDX-License-Identifier: MIT */
#ifndef CLI_SERVE_LISTENER_H
#define CLI_SERVE_LISTENER_H

#include "cli/cli.h"
#include "cli/serve/routes.h"

/* A listener accepts connections at one address or path, and gives each a thread. */
struct http_listener {
    const char *where; /* the value of --listen */
    enum transport transport;
    bool has_login; /* clients need a password or a certificate */
    bool is_beyond_loopback;
    char *url;
    struct MHD_Daemon *daemon;
};

/* Starts to listen at l->where. `has_tls` applies only to an address. Returns false after printing
 * the error. */
bool listener_start(struct cli *cli, struct http_listener *l, bool has_tls, int max_connections);
/* Closes all connections, even those with an unsent answer, and waits for their threads. It accepts
 * a listener that has not started. */
void listener_stop(struct http_listener *l);

#endif
