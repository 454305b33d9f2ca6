/* SPDX-License-Identifier: MIT */
#ifndef CLI_SERVE_TLS_H
#define CLI_SERVE_TLS_H

#include "cli/serve/mhd.h"

/* These functions give each TLS connection the certificates that are in the files when the
 * connection is opened. */

struct tls_files {
    const char *certificate; /* with its chain */
    const char *key;
    const char *client_authority; /* NULL if clients need no certificates */
};

/* Reads the files. Returns NULL, or a malloc'ed error message. */
char *tls_start(const struct tls_files *files);
void tls_stop(void);
/* Returns the options that a listener with TLS needs, for MHD_OPTION_ARRAY. */
struct MHD_OptionItem *tls_listener_options(void);
/* Prepares the handshake of a new connection. Returns the keys, which the caller must release when
 * the connection closes. */
struct tls_keys *tls_prepare_connection(struct MHD_Connection *connection);
void tls_release_keys(struct tls_keys *keys); /* accepts NULL */

#endif
