/* SPDX-License-Identifier: MIT */
#ifndef CLI_SERVE_MHD_H
#define CLI_SERVE_MHD_H

#include <microhttpd.h>

#if MHD_VERSION < 0x00097002
/* Older versions, as in SLE 15 SP5, return int. The negative value makes this enum compatible with
 * it. */
enum MHD_Result { MHD_RESULT_IS_INT = -1 };
#endif

#ifndef MHD_HTTP_TOO_MANY_REQUESTS
#define MHD_HTTP_TOO_MANY_REQUESTS 429
#endif
#ifndef MHD_HTTP_MISDIRECTED_REQUEST
#define MHD_HTTP_MISDIRECTED_REQUEST 421
#endif
/* The library has renamed its constant twice, and warns about the older names. */
#define HTTP_CONTENT_TOO_LARGE 413

static inline int socket_of_connection(struct MHD_Connection *connection)
{
    return MHD_get_connection_info(connection, MHD_CONNECTION_INFO_CONNECTION_FD)->connect_fd;
}

#endif
