/* SPDX-License-Identifier: MIT */
#ifndef CLI_SERVE_RESPONSE_H
#define CLI_SERVE_RESPONSE_H

#include <clusapi.h>
#include <jansson.h>

#include "cli/serve/mhd.h"

/* These functions answer a request, with the headers that all answers have. Each releases what it
 * sends. */

enum MHD_Result send_http_response(struct MHD_Connection *connection, unsigned code,
                                   const char *type, struct MHD_Response *response);
enum MHD_Result send_http_text(struct MHD_Connection *connection, unsigned code, const char *type,
                               char *text);
enum MHD_Result send_http_json(struct MHD_Connection *connection, unsigned code, json_t *json);
/* Sends {"error": why}. `why` stays the caller's. */
enum MHD_Result send_http_error(struct MHD_Connection *connection, unsigned code, const char *why);
/* Says why this thread's last call to the service has failed. */
enum MHD_Result send_http_unavailable(struct MHD_Connection *connection, DWORD error);
enum MHD_Result send_http_page(struct MHD_Connection *connection);

/* These functions create an answer apart from sending it, so that several requests can share it. */

/* Returns the response. It exits if that is NULL for lack of memory. */
struct MHD_Response *add_http_headers(struct MHD_Response *response, unsigned code,
                                      const char *type);
struct MHD_Response *create_http_error(unsigned code, const char *why);
/* Sends and releases a response that has its headers. */
enum MHD_Result queue_http_response(struct MHD_Connection *connection, unsigned code,
                                    struct MHD_Response *response);

/* Returns a malloc'ed message for a reason of "port.stale". */
char *describe_stale_states(const char *reason);

#endif
