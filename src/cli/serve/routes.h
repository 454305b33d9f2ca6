/* SPDX-License-Identifier: MIT */
#ifndef CLI_SERVE_ROUTES_H
#define CLI_SERVE_ROUTES_H

#include "cli/serve/mhd.h"

#define MAX_REQUEST_SIZE (32 << 10)

enum transport { TRANSPORT_TCP, TRANSPORT_TLS, TRANSPORT_UNIX };

/* Checks a request, and answers it. The texts are those of the request line. */
enum MHD_Result routes_answer(struct MHD_Connection *connection, enum transport transport,
                              const char *method, const char *url, const char *version);

#endif
