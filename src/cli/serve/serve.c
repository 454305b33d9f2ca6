/* SPDX-License-Identifier: MIT */
#include <arpa/inet.h>
#include <errno.h>
#include <netdb.h>
#include <poll.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include <clusport.h>
#include <jansson.h>
#include <microhttpd.h>

#include "base/macro.h"
#include "cli/actor.h"
#include "cli/cli.h"
#include "cli/cluster_status.h"
#include "cli/commands.h"
#include "cli/diagnostics.h"
#include "cli/event.h"
#include "cli/known_names.h"
#include "cli/options.h"
#include "cli/output.h"
#include "cli/quantity.h"
#include "cli/serve/metrics.h"
#include "cli/text.h"
#include "page.h" /* generated from page.html */

#if MHD_VERSION < 0x00097002
/* Older versions, as in SLE 15 SP5, return int. The negative value makes this enum compatible with it. */
enum MHD_Result { MHD_RESULT_IS_INT = -1 };
#endif

/* `clusport serve` is an HTTP gateway for browsers and Prometheus, and an ordinary client that only reads. Each connection
 * has a thread, and each reader of events has its own port: unread events wait in the service's journal. So a browser that
 * stops reading delays no other reader and takes no memory. */

#define DEFAULT_LISTEN                                                                             \
    "127.0.0.1:12587" /* no exporter has this port in Prometheus' list of default ports */
#define MAX_LISTENERS 8
#define MAX_READERS 100     /* readers of /events on all listeners together */
#define MAX_CONNECTIONS 150 /* per listener; leaves room for short requests */
#define STALLED_S 30        /* a reader of /events that accepts nothing for this long is closed */
/* This is well below REQUEST_S: with libmicrohttpd 1.0 that timeout applies to streams too, and would close an idle one. */
#define HEARTBEAT_MS 2500
#define REQUEST_S 5 /* a client that sends no request for this long is closed */

static int end = -1; /* an eventfd, readable from SIGTERM on */
static atomic_int readers;

/* ---- answers ---- */

static enum MHD_Result send_http_response(struct MHD_Connection *connection, unsigned code,
                                          const char *type, struct MHD_Response *response)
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
    enum MHD_Result result = MHD_queue_response(connection, code, response);
    MHD_destroy_response(response);
    return result;
}

/* Sends the malloc'ed text and frees it. */
static enum MHD_Result send_http_text(struct MHD_Connection *connection, unsigned code,
                                      const char *type, char *text)
{
    return send_http_response(
        connection, code, type,
        MHD_create_response_from_buffer(strlen(text), text, MHD_RESPMEM_MUST_FREE));
}

static enum MHD_Result send_http_error(struct MHD_Connection *connection, unsigned code,
                                       const char *why)
{
    json_t *error = or_exit(json_pack("{s:s}", "error", why));
    char *text = json_text(error, JSON_COMPACT);
    json_decref(error);
    return send_http_text(connection, code, "application/json", text);
}

static enum MHD_Result send_http_unavailable(struct MHD_Connection *connection, DWORD error)
{
    char *why = error_text(error);
    enum MHD_Result result = send_http_error(connection, MHD_HTTP_SERVICE_UNAVAILABLE, why);
    free(why);
    return result;
}

/* ---- /status ---- */

static enum MHD_Result send_status(struct MHD_Connection *connection)
{
    HCLUSTER cluster = OpenCluster(NULL);
    DWORD error = cluster ? ERROR_SUCCESS : GetLastError();
    json_t *status = cluster ? cluster_status(cluster, &error) : NULL;
    if (!status) {
        enum MHD_Result result = send_http_unavailable(connection, error);
        CloseCluster(cluster);
        return result;
    }
    CloseCluster(cluster);
    char *text = json_text(status, JSON_INDENT(2)), *line = join_two(text, "\n", "");
    json_decref(status);
    free(text);
    return send_http_text(connection, MHD_HTTP_OK, "application/json", line);
}

/* ---- /events ---- */

struct event_stream {
    HCLUSTER cluster;
    HCHANGE port;
    int port_fd, socket;
    struct known_names names;
    char *text; /* the message that is being sent */
    size_t sent;
};

static void event_stream_free(void *argument)
{
    struct event_stream *r = argument;
    CloseClusterNotifyPort(r->port);
    CloseCluster(r->cluster);
    known_names_fini(&r->names);
    free(r->text);
    free(r);
    readers--;
}

static bool is_cluster_elsewhere; /* set before the first listener starts */

/* Formats a server-sent event. The port's own events have a type, so that a page need not inspect each event. They have no
 * id: a browser continues after the event before them. */
static char *event_text(struct event_stream *r, const CLUSPORT_NOTIFICATION *n)
{
    known_names_learn(&r->names, n);
    json_t *event = event_to_json(n, r->names.by_id);
    event_add_user(event, n, is_cluster_elsewhere);
    char *data = json_text(event, JSON_COMPACT), *text = NULL;
    int length =
        n->ullRevision
            ? asprintf(&text, "id: %llu\ndata: %s\n\n", (unsigned long long)n->ullRevision, data)
            : asprintf(&text, "event: %s\ndata: %s\n\n", n->pszKind + strlen("port."), data);
    json_decref(event);
    free(data);
    return or_exit(length < 0 ? NULL : text);
}

/* Formats a heartbeat. Its id advances the browser's position, which so stays within the journal even if the filter passes
 * nothing for days. */
static char *heartbeat_text(const struct event_stream *r)
{
    CLUSPORT_POSITION position = {.cbSize = sizeof(position)};
    char *text = NULL;
    int length = ClusportGetPosition(r->port, &position) == ERROR_SUCCESS
                     ? asprintf(&text, ": still here\nid: %llu\n\n",
                                (unsigned long long)position.ullRevision)
                     : asprintf(&text, ": still here\n\n");
    return or_exit(length < 0 ? NULL : text);
}

/* Waits for the next message and returns it, or NULL to end the response. */
static char *next_stream_text(struct event_stream *r)
{
    for (;;) {
        struct pollfd fds[] = {
            {r->port_fd, POLLIN, 0}, {r->socket, POLLRDHUP, 0}, {end, POLLIN, 0}};
        int ready = poll(fds, ARRAY_SIZE(fds), HEARTBEAT_MS);
        if (fds[1].revents || fds[2].revents)
            return NULL;
        CLUSPORT_NOTIFICATION *n;
        DWORD error = ClusportGetNotification(r->port, 0, &n);
        if (error == ERROR_SUCCESS) {
            /* In a new history the browser's position is meaningless. It reconnects, and `begin` names the history. */
            char *text = *n->pszHistory ? NULL : event_text(r, n);
            ClusportFreeNotification(n);
            return text;
        }
        if (error != WAIT_TIMEOUT)
            return NULL;
        if (ready == 0)
            return heartbeat_text(r);
    }
}

static ssize_t read_events(void *argument, uint64_t position, char *buffer, size_t size)
{
    struct event_stream *r = argument;
    (void)position;
    if (!r->text[r->sent]) {
        free(r->text);
        r->sent = 0;
        r->text = next_stream_text(r);
        if (!r->text)
            return MHD_CONTENT_READER_END_OF_STREAM;
    }
    size_t length = MIN(strlen(r->text + r->sent), size);
    memcpy(buffer, r->text + r->sent, length);
    r->sent += length;
    return (ssize_t)length;
}

/* Answers /events. A browser continues after the last id that it received; a new one starts now. */
static enum MHD_Result send_events(struct MHD_Connection *connection)
{
    const char *kinds = MHD_lookup_connection_value(connection, MHD_GET_ARGUMENT_KIND, "filter"),
               *since = MHD_lookup_connection_value(connection, MHD_HEADER_KIND, "Last-Event-ID");
    uint64_t asked_for = 0;
    if (!since)
        since = MHD_lookup_connection_value(connection, MHD_GET_ARGUMENT_KIND, "since");
    if (since && !parse_unsigned(since, &asked_for))
        return send_http_error(connection, MHD_HTTP_BAD_REQUEST,
                               "'since' and Last-Event-ID must be revisions");
    if (readers++ >= MAX_READERS) {
        readers--;
        return send_http_error(
            connection, MHD_HTTP_SERVICE_UNAVAILABLE,
            "too many programs read events here; close a page, or try again later");
    }

    struct event_stream *r = or_exit(calloc(1, sizeof(*r)));
    CLUSPORT_FILTER filter = {.cbSize = sizeof(filter), .pszKinds = kinds};
    CLUSPORT_OPTIONS options = {.cbSize = sizeof(options), .fSince = TRUE};
    CLUSPORT_POSITION begin = {.cbSize = sizeof(begin)};
    ULONGLONG last = 0;
    r->cluster = OpenCluster(NULL);
    DWORD error = r->cluster ? ClusportGetRevision(r->cluster, &last) : GetLastError();
    if (error == ERROR_SUCCESS &&
        asked_for > last) /* the id is from another history, or from a node that was ahead */
        error = ClusportSync(r->cluster, &last);
    if (error == ERROR_SUCCESS) {
        options.ullSince = since ? MIN(asked_for, last) : last;
        error = ClusportCreatePort(r->cluster, &filter, 1, &options, &r->port);
    }
    if (error == ERROR_SUCCESS)
        error = ClusportGetPosition(r->port, &begin);
    if (error == ERROR_SUCCESS)
        error = ClusportGetFd(r->port, &r->port_fd);
    if (error != ERROR_SUCCESS) {
        enum MHD_Result result =
            error == ERROR_INVALID_PARAMETER
                ? send_http_error(
                      connection, MHD_HTTP_BAD_REQUEST,
                      "there is no such kind of event; `clusport watch --kinds` lists them")
                : send_http_unavailable(connection, error);
        event_stream_free(r);
        return result;
    }
    known_names_read(&r->names, r->cluster);
    if (asprintf(&r->text, "event: begin\ndata: {\"history\":\"%s\"}\n\nid: %llu\n\n",
                 begin.szHistory, (unsigned long long)begin.ullRevision) < 0)
        or_exit(NULL);
    MHD_set_connection_option(connection, MHD_CONNECTION_OPTION_TIMEOUT, STALLED_S);
    r->socket = MHD_get_connection_info(connection, MHD_CONNECTION_INFO_CONNECTION_FD)->connect_fd;
    return send_http_response(connection, MHD_HTTP_OK, "text/event-stream",
                              MHD_create_response_from_callback(MHD_SIZE_UNKNOWN, 16384,
                                                                read_events, r, event_stream_free));
}

/* ---- requests ---- */

/* Detects DNS rebinding: another web site can point its own name at the loopback address, and then read this server through
 * a local browser. The Host header still has that name. */
static bool is_from_other_site(struct MHD_Connection *connection)
{
    struct sockaddr_storage own = {0};
    socklen_t size = sizeof(own);
    const char *host = MHD_lookup_connection_value(connection, MHD_HEADER_KIND, "Host");
    getsockname(MHD_get_connection_info(connection, MHD_CONNECTION_INFO_CONNECTION_FD)->connect_fd,
                (struct sockaddr *)&own, &size);
    bool is_loopback = own.ss_family == AF_INET6
                           ? IN6_IS_ADDR_LOOPBACK(&((struct sockaddr_in6 *)&own)->sin6_addr)
                           : own.ss_family == AF_INET &&
                                 ntohl(((struct sockaddr_in *)&own)->sin_addr.s_addr) >> 24 == 127;
    if (!host || !is_loopback)
        return false;
    size_t length = strcspn(host, ":");
    bool is_address = *host == '[' || strspn(host, "0123456789.") == length;
    return !is_address && !(length == 9 && strncasecmp(host, "localhost", length) == 0);
}

static enum MHD_Result on_http_request(void *unused, struct MHD_Connection *connection,
                                       const char *path, const char *method, const char *version,
                                       const char *data, size_t *data_size, void **context)
{
    (void)unused, (void)version, (void)data, (void)data_size, (void)context;
    if (strcmp(method, "GET") != 0 && strcmp(method, "HEAD") != 0)
        return send_http_error(connection, MHD_HTTP_METHOD_NOT_ALLOWED,
                               "this server only reads; use GET or HEAD");
    if (is_from_other_site(connection))
        return send_http_error(connection, MHD_HTTP_FORBIDDEN,
                               "use the name localhost; other names are refused here, because they "
                               "could belong to other web sites");
    if (strcmp(path, "/") == 0)
        return send_http_response(
            connection, MHD_HTTP_OK, "text/html; charset=utf-8",
            MHD_create_response_from_buffer(sizeof(page), (void *)page, MHD_RESPMEM_PERSISTENT));
    if (strcmp(path, "/status") == 0)
        return send_status(connection);
    if (strcmp(path, "/events") == 0)
        return send_events(connection);
    if (strcmp(path, "/metrics") == 0) {
        const char *accept = MHD_lookup_connection_value(connection, MHD_HEADER_KIND, "Accept");
        const char *timeout = MHD_lookup_connection_value(connection, MHD_HEADER_KIND,
                                                          "X-Prometheus-Scrape-Timeout-Seconds");
        bool is_openmetrics = accept && strstr(accept, "application/openmetrics-text");
        return send_http_text(connection, MHD_HTTP_OK,
                              is_openmetrics
                                  ? "application/openmetrics-text; version=1.0.0; charset=utf-8"
                                  : "text/plain; version=0.0.4; charset=utf-8",
                              metrics_text(is_openmetrics, timeout));
    }
    return send_http_error(connection, MHD_HTTP_NOT_FOUND,
                           "there is no such page; use /, /status, /events or /metrics");
}

/* ---- listeners ---- */

/* Returns a listening Unix socket, or -1. Then *ret_why is a static text, or stays NULL if errno has the reason. */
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
    if (fd >= 0 && lstat(path, &st) == 0 && S_ISSOCK(st.st_mode)) {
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

/* Works as listen_at_path(), for ADDRESS:PORT. *ret_url is malloc'ed. */
static int listen_at_address(const char *where, const char **ret_why, char **ret_url)
{
    const char *colon = strrchr(where, ':');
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
    if (asprintf(ret_url, own.ss_family == AF_INET6 ? "http://[%s]:%s/" : "http://%s:%s/", name,
                 number) < 0)
        or_exit(NULL);
    return fd;
}

struct http_listener {
    const char *where;
    char *url;
    struct MHD_Daemon *daemon;
};

/* Starts the listener. Returns false after printing the error. */
static bool listener_start(struct cli *cli, struct http_listener *l)
{
    const unsigned mode = MHD_USE_THREAD_PER_CONNECTION | MHD_USE_INTERNAL_POLLING_THREAD |
                          MHD_USE_POLL | MHD_USE_ITC;
    const char *why = NULL;
    bool is_path = strchr(l->where, '/');
    int fd = is_path ? listen_at_path(l->where, &why) : listen_at_address(l->where, &why, &l->url);
    if (fd >= 0)
        l->daemon =
            MHD_start_daemon(mode, 0, NULL, NULL, on_http_request, NULL, MHD_OPTION_LISTEN_SOCKET,
                             fd, MHD_OPTION_CONNECTION_LIMIT, (unsigned)MAX_CONNECTIONS,
                             MHD_OPTION_CONNECTION_TIMEOUT, (unsigned)REQUEST_S, MHD_OPTION_END);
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

static int verb_serve(struct cli *cli, int argc, char **argv)
{
    struct http_listener listeners[MAX_LISTENERS] = {{.where = DEFAULT_LISTEN}};
    int started = 0;
    struct value_list places = {0};
    const struct option options[] = {{.name = "--listen", .list = &places}, {0}};
    int exit_code = cli_take_options(cli, &argc, argv, options, 0);
    if (exit_code == 0 && argc > 1)
        exit_code = cli_bad_argument(cli, argv[1]);
    if (exit_code == 0 && places.count > MAX_LISTENERS)
        exit_code = cli_usage(cli, "--listen is given more than %d times", MAX_LISTENERS);
    if (exit_code != 0)
        return exit_code;
    for (int i = 0; i < places.count; i++)
        listeners[i].where = places.items[i];
    const int count = MAX(places.count, 1);

    /* The signals are blocked for sigwait() below, and all threads inherit the mask. */
    sigset_t ending;
    sigemptyset(&ending);
    sigaddset(&ending, SIGTERM);
    sigaddset(&ending, SIGINT);
    sigprocmask(SIG_BLOCK, &ending, NULL);
    end = eventfd(0, EFD_CLOEXEC);
    is_cluster_elsewhere = cli->host || cli->name;
    if (end < 0 || !metrics_start(cli, end))
        return cli_fail(cli, 0, "cannot start: %s", strerror(errno));

    while (started < count && listener_start(cli, &listeners[started]))
        started++;
    if (started == count) {
        for (int i = 0; i < count; i++)
            cli->json ? (void)print_line(cli, json_pack("{s:s}", "url", listeners[i].url))
                      : (void)puts(listeners[i].url);
        fflush(stdout);
        int signal_number;
        sigwait(&ending, &signal_number);
    }
    eventfd_write(end, 1);
    for (int i = 0; i < started; i++) {
        MHD_stop_daemon(listeners[i].daemon);
        if (strchr(listeners[i].where, '/'))
            unlink(listeners[i].where);
    }
    for (int i = 0; i < count; i++)
        free(listeners[i].url);
    metrics_stop();
    return started == count ? EXIT_DONE : EXIT_ERROR;
}

const struct command command_serve = {
    .name = "serve",
    .arguments = "[--listen ADDRESS:PORT | --listen PATH]...",
    .summary = "a web page, and metrics for Prometheus",
    .help = "ANYONE WHO CAN CONNECT CAN READ THE CLUSTER'S STATE AND EVENTS, without a\n"
            "password. So it listens only on this machine, unless --listen says otherwise.\n"
            "It cannot change the cluster.\n"
            "\n"
            "--listen  where to listen (default: " DEFAULT_LISTEN "); may be repeated. PATH is\n"
            "          a socket for programs of the same user or group, such as a web server\n"
            "          that asks for passwords\n"
            "\n"
            "/         a page that shows the cluster\n"
            "/status   the output of `clusport status --format json`\n"
            "/events   the output of `clusport watch --format json`, as server-sent events:\n"
            "          ?filter=KIND,... ?since=REVISION\n"
            "/metrics  metrics for Prometheus\n"
            "If the cluster service does not answer, the server waits for it.",
    .run = verb_serve,
};
