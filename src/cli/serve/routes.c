/* SPDX-License-Identifier: MIT */
#include "cli/serve/routes.h"

#include <stdlib.h>
#include <string.h>

#include "base/macro.h"
#include "cli/serve/balancer.h"
#include "cli/serve/documents.h"
#include "cli/serve/events.h"
#include "cli/serve/objects.h"
#include "cli/serve/passwords.h"
#include "cli/serve/rebinding.h"
#include "cli/serve/response.h"
#include "cli/serve/target.h"

static const struct route {
    const char *path;
    enum MHD_Result (*send)(struct MHD_Connection *connection);
} routes[] = {
    {"/", send_http_page},
    {"/status", send_status},
    {"/metrics", send_metrics},
    {"/api/v1/status", send_api_status},
    {"/api/v1/check", send_api_check},
    {"/api/v1/incidents", send_api_incidents},
    {"/api/v1/objects", send_api_objects},
    {"/api/v1/events", send_api_events},
    {"/api/v1/openapi.json", send_api_description},
};

static enum MHD_Result send_route(struct MHD_Connection *connection, const char *path)
{
    for (size_t i = 0; i < ARRAY_SIZE(routes); i++)
        if (strcmp(path, routes[i].path) == 0)
            return routes[i].send(connection);
    if (is_balancer_route(path))
        return send_balancer_answer(connection, path);
    return send_http_error(
        connection, MHD_HTTP_NOT_FOUND,
        strncmp(path, "/api", strlen("/api")) == 0
            ? "there is no such route; /api/v1/openapi.json lists them"
            : "there is no such page; use /, /status, /metrics or /api/v1/events");
}

static enum MHD_Result send_route_after_login(struct MHD_Connection *connection, const char *path)
{
    const char *login = MHD_lookup_connection_value(connection, MHD_HEADER_KIND, "Authorization");
    switch (passwords_check(socket_of_connection(connection), login)) {
    case LOGIN_ACCEPTED:
        return send_route(connection, path);
    case LOGIN_BUSY:
        return send_http_error(connection, MHD_HTTP_TOO_MANY_REQUESTS,
                               "too many passwords are being checked; try again later");
    case LOGIN_UNAVAILABLE:
        return send_http_error(connection, MHD_HTTP_SERVICE_UNAVAILABLE,
                               "the server cannot read its password file");
    default:
        return send_http_error(connection, MHD_HTTP_UNAUTHORIZED,
                               "the user or the password is missing or wrong");
    }
}

/* The library refuses a request whose head is too large. A body is never read. */
static bool has_large_body(struct MHD_Connection *connection)
{
    const char *length = MHD_lookup_connection_value(connection, MHD_HEADER_KIND, "Content-Length");
    return length && strtoull(length, NULL, 10) > MAX_REQUEST_SIZE;
}

enum MHD_Result routes_answer(struct MHD_Connection *connection, enum transport transport,
                              const char *method, const char *url, const char *version)
{
    struct target target;
    const char *why = target_read(connection, url, version, &target);
    if (why)
        return send_http_error(connection, MHD_HTTP_BAD_REQUEST, why);
    /* HAProxy asks with OPTIONS by default. */
    if (strcmp(method, "GET") != 0 && strcmp(method, "HEAD") != 0 &&
        (strcmp(method, "OPTIONS") != 0 || !is_balancer_route(target.path)))
        return send_http_error(connection, MHD_HTTP_METHOD_NOT_ALLOWED,
                               "this server is read-only; use GET or HEAD");
    if (has_large_body(connection))
        return send_http_error(connection, HTTP_CONTENT_TOO_LARGE, "a request needs no body");
    if (transport == TRANSPORT_TCP && target.needs_tls)
        return send_http_error(connection, MHD_HTTP_MISDIRECTED_REQUEST,
                               "this connection has no TLS; use an address with http");
    /* With TLS a browser accepts only the names in the certificate. */
    if (transport == TRANSPORT_TCP &&
        is_from_other_site(socket_of_connection(connection), target.host))
        return send_http_error(connection, MHD_HTTP_FORBIDDEN,
                               "use the name localhost; other names are refused here, because they "
                               "could belong to other web sites");
    return send_route_after_login(connection, target.path);
}
