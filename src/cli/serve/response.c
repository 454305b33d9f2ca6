/* SPDX-License-Identifier: MIT */
#include "cli/serve/response.h"

#include <stdlib.h>
#include <string.h>

#include "base/macro.h"
#include "cli/text/diagnostics.h"
#include "cli/text/text.h"
#include "page.h" /* generated from page.html */

struct MHD_Response *add_http_headers(struct MHD_Response *response, unsigned code,
                                      const char *type)
{
    static const char *const headers[][2] = {
        {"Cache-Control", "no-store"},
        {"Connection", "close"}, /* an idle connection would keep a thread */
        {"Content-Security-Policy", PAGE_POLICY},
        {"Cross-Origin-Resource-Policy", "same-origin"},
        {"X-Content-Type-Options", "nosniff"}};
    or_exit(response);
    for (size_t i = 0; i < ARRAY_SIZE(headers); i++)
        MHD_add_response_header(response, headers[i][0], headers[i][1]);
    MHD_add_response_header(response, "Content-Type", type);
    if (code == MHD_HTTP_METHOD_NOT_ALLOWED)
        MHD_add_response_header(response, "Allow", "GET, HEAD");
    if (code == MHD_HTTP_UNAUTHORIZED)
        MHD_add_response_header(response, "WWW-Authenticate",
                                "Basic realm=\"ClusPort\", charset=\"UTF-8\"");
    if (code == MHD_HTTP_TOO_MANY_REQUESTS)
        MHD_add_response_header(response, "Retry-After", "1");
    return response;
}

enum MHD_Result queue_http_response(struct MHD_Connection *connection, unsigned code,
                                    struct MHD_Response *response)
{
    const enum MHD_Result result = MHD_queue_response(connection, code, response);
    MHD_destroy_response(response);
    return result;
}

enum MHD_Result send_http_response(struct MHD_Connection *connection, unsigned code,
                                   const char *type, struct MHD_Response *response)
{
    return queue_http_response(connection, code, add_http_headers(response, code, type));
}

enum MHD_Result send_http_text(struct MHD_Connection *connection, unsigned code, const char *type,
                               char *text)
{
    return send_http_response(
        connection, code, type,
        MHD_create_response_from_buffer(strlen(text), text, MHD_RESPMEM_MUST_FREE));
}

enum MHD_Result send_http_json(struct MHD_Connection *connection, unsigned code, json_t *json)
{
    _cleanup_free_ char *text = json_text(or_exit(json), JSON_INDENT(2));
    json_decref(json);
    return send_http_text(connection, code, "application/json", join_two(text, "\n", ""));
}

struct MHD_Response *create_http_error(unsigned code, const char *why)
{
    json_t *error = or_exit(json_pack("{s:s}", "error", why));
    char *text = json_text(error, JSON_COMPACT);
    json_decref(error);
    return add_http_headers(
        MHD_create_response_from_buffer(strlen(text), text, MHD_RESPMEM_MUST_FREE), code,
        "application/json");
}

enum MHD_Result send_http_error(struct MHD_Connection *connection, unsigned code, const char *why)
{
    return queue_http_response(connection, code, create_http_error(code, why));
}

char *describe_stale_states(const char *reason)
{
    return join_two("this node's states are not current", ": ", reason);
}

enum MHD_Result send_http_unavailable(struct MHD_Connection *connection, DWORD error)
{
    _cleanup_free_ char *why = error_text(error);
    return send_http_error(connection, MHD_HTTP_SERVICE_UNAVAILABLE, why);
}

enum MHD_Result send_http_page(struct MHD_Connection *connection)
{
    return send_http_response(
        connection, MHD_HTTP_OK, "text/html; charset=utf-8",
        MHD_create_response_from_buffer(sizeof(page), (void *)page, MHD_RESPMEM_PERSISTENT));
}
