/* SPDX-License-Identifier: MIT */
#ifndef CLI_SERVE_TARGET_H
#define CLI_SERVE_TARGET_H

#include "cli/serve/mhd.h"

/* The resource that a request asks for, by the rules of RFC 9112. */
struct target {
    char host[256];   /* without the port; "" if the request names none */
    const char *path; /* belongs to the connection */
    bool needs_tls;   /* the request has an absolute address with https */
};

/* `url` and `version` are those of the request line. Returns NULL, or a static text on why the
 * request is malformed. */
const char *target_read(struct MHD_Connection *connection, const char *url, const char *version,
                        struct target *ret);

#endif
