/* SPDX-License-Identifier: MIT */
#include "cli/serve/listener.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netdb.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "base/macro.h"
#include "cli/serve/connections.h"
#include "cli/serve/local_user.h"
#include "cli/serve/rebinding.h"
#include "cli/serve/response.h"
#include "cli/serve/tls.h"
#include "cli/text/diagnostics.h"
#include "cli/text/quantity.h"
#include "cli/text/text.h"

/* The default of 8 MB would exhaust the addresses of a 32-bit process. */
#define THREAD_STACK_SIZE (512 << 10)

/* Returns a listening Unix socket, or -1. Then *ret_why is a static text, or stays NULL if errno
 * has the reason. */
static int listen_at_path(const char *path, const char **ret_why)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    struct stat st;
    if (strlen(path) >= sizeof(address.sun_path)) {
        *ret_why = "the path is too long for a socket";
        return -1;
    }
    memcpy(address.sun_path, path, strlen(path));
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd < 0)
        return -1;
    if (lstat(path, &st) == 0 && S_ISSOCK(st.st_mode)) {
        if (connect(fd, (struct sockaddr *)&address, sizeof(address)) == 0) {
            *ret_why = "another program listens there";
            close(fd);
            return -1;
        }
        if (errno == ECONNREFUSED) /* the socket's program has ended */
            unlink(path);
    }
    mode_t before = umask(0117);
    int r = bind(fd, (struct sockaddr *)&address, sizeof(address));
    umask(before);
    if (r == 0 && listen(fd, SOMAXCONN) == 0)
        return fd;
    close(fd);
    return -1;
}

/* Works as listen_at_path(), for ADDRESS:PORT. It sets l->url and l->is_beyond_loopback. */
static int listen_at_address(struct http_listener *l, const char **ret_why)
{
    const char *where = l->where, *colon = strrchr(where, ':');
    uint64_t port;
    if (!colon || colon == where || !parse_unsigned(colon + 1, &port) || port > 65535) {
        *ret_why = "--listen must be ADDRESS:PORT, such as 127.0.0.1:12587 or [::1]:12587, or the "
                   "PATH of a socket, with a slash";
        return -1;
    }
    bool has_brackets = *where == '[' && colon[-1] == ']';
    char *host = or_exit(strndup(where + has_brackets, (size_t)(colon - where) - 2 * has_brackets));
    struct addrinfo hints = {.ai_flags = AI_PASSIVE, .ai_socktype = SOCK_STREAM}, *address;
    int r = getaddrinfo(host, colon + 1, &hints, &address);
    free(host);
    if (r != 0) {
        *ret_why = gai_strerror(r);
        return -1;
    }
    int fd = socket(address->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0), on = 1;
    if (fd < 0) { /* as for IPv6 where the kernel lacks it */
        freeaddrinfo(address);
        return -1;
    }
    setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on));
    if (address->ai_family == AF_INET6)
        setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &on, sizeof(on));
    r = bind(fd, address->ai_addr, address->ai_addrlen);
    freeaddrinfo(address);
    struct sockaddr_storage own = {0};
    socklen_t size = sizeof(own);
    if (r < 0 || listen(fd, SOMAXCONN) < 0 || getsockname(fd, (struct sockaddr *)&own, &size) < 0) {
        close(fd);
        return -1;
    }
    char name[INET6_ADDRSTRLEN], number[8];
    getnameinfo((struct sockaddr *)&own, size, name, sizeof(name), number, sizeof(number),
                NI_NUMERICHOST | NI_NUMERICSERV);
    l->url = formatted_text(own.ss_family == AF_INET6 ? "%s://[%s]:%s/" : "%s://%s:%s/",
                            l->transport == TRANSPORT_TLS ? "https" : "http", name, number);
    l->is_beyond_loopback = !is_loopback_address(&own);
    return fd;
}

static void on_http_connection(void *argument, struct MHD_Connection *connection, void **context,
                               enum MHD_ConnectionNotificationCode code)
{
    const struct http_listener *l = argument;
    struct http_client *client = *context;
    if (code == MHD_CONNECTION_NOTIFY_STARTED) {
        *context = client = connections_add(socket_of_connection(connection));
        if (l->transport == TRANSPORT_TLS)
            client->keys = tls_prepare_connection(connection);
    } else if (client) {
        tls_release_keys(client->keys);
        connections_remove(client);
        *context = NULL;
    }
}

static struct http_client *client_of_connection(struct MHD_Connection *connection)
{
    return MHD_get_connection_info(connection, MHD_CONNECTION_INFO_SOCKET_CONTEXT)->socket_context;
}

static void on_http_request_ended(void *, struct MHD_Connection *connection, void **,
                                  enum MHD_RequestTerminationCode)
{
    connections_note_answer(client_of_connection(connection));
}

static enum MHD_Result on_http_request(void *argument, struct MHD_Connection *connection,
                                       const char *url, const char *method, const char *version,
                                       const char *data, size_t *data_size, void **context)
{
    const struct http_listener *l = argument;
    connections_note_request(client_of_connection(connection));
    if (l->transport != TRANSPORT_UNIX && !l->is_beyond_loopback && !l->has_login) {
        _cleanup_free_ char *why = NULL;
        const unsigned status = local_user_check(socket_of_connection(connection), &why);
        if (status != 0)
            return send_http_error(connection, status, why);
    }
    return routes_answer(connection, l->transport, method, url, version);
}

static struct MHD_Daemon *start_http_daemon(struct http_listener *l, int fd, int max_connections)
{
    static struct MHD_OptionItem no_options[] = {{MHD_OPTION_END, 0, NULL}};
    const bool has_tls = l->transport == TRANSPORT_TLS;
    const unsigned mode = MHD_USE_THREAD_PER_CONNECTION | MHD_USE_INTERNAL_POLLING_THREAD |
                          MHD_USE_POLL | MHD_USE_ITC | (has_tls ? MHD_USE_TLS : 0);
    struct MHD_OptionItem options[] = {{MHD_OPTION_LISTEN_SOCKET, fd, NULL},
                                       {MHD_OPTION_CONNECTION_LIMIT, max_connections, NULL},
                                       {MHD_OPTION_CONNECTION_TIMEOUT, REQUEST_IDLE_S, NULL},
                                       {MHD_OPTION_CONNECTION_MEMORY_LIMIT, MAX_REQUEST_SIZE, NULL},
                                       {MHD_OPTION_THREAD_STACK_SIZE, THREAD_STACK_SIZE, NULL},
                                       {MHD_OPTION_END, 0, NULL}};
    return MHD_start_daemon(
        mode, 0, NULL, NULL, on_http_request, l, MHD_OPTION_NOTIFY_CONNECTION, on_http_connection,
        l, MHD_OPTION_NOTIFY_COMPLETED, on_http_request_ended, NULL, MHD_OPTION_ARRAY, options,
        MHD_OPTION_ARRAY, has_tls ? tls_listener_options() : no_options, MHD_OPTION_END);
}

bool listener_start(struct cli *cli, struct http_listener *l, bool has_tls, int max_connections)
{
    const char *why = NULL;
    const bool is_path = strchr(l->where, '/');
    l->transport = is_path ? TRANSPORT_UNIX : has_tls ? TRANSPORT_TLS : TRANSPORT_TCP;
    int fd = is_path ? listen_at_path(l->where, &why) : listen_at_address(l, &why);
    if (fd >= 0)
        l->daemon = start_http_daemon(l, fd, max_connections);
    if (l->daemon) {
        if (is_path)
            l->url = join_two("unix:", l->where, "");
        return true;
    }
    cli_fail(cli, 0, "cannot listen at '%s': %s", l->where, why ? why : strerror(errno));
    if (fd >= 0)
        close(fd);
    return false;
}

void listener_stop(struct http_listener *l)
{
    struct stat st;
    if (l->daemon) {
        MHD_stop_daemon(l->daemon);
        if (l->transport == TRANSPORT_UNIX && lstat(l->where, &st) == 0 && S_ISSOCK(st.st_mode))
            unlink(l->where);
    }
    free(l->url);
}
