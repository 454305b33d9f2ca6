/* SPDX-License-Identifier: MIT */
#include "cli/serve/stream.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/socket.h>

#include "base/buffer.h"
#include "base/json_write.h"
#include "base/macro.h"
#include "cli/requests/deadline.h"
#include "cli/serve/connections.h"
#include "cli/session/outages.h"
#include "cli/text/text.h"

#define STALLED_S 30 /* a reader that accepts nothing for this long is closed */
/* This is well below the timeout of a request: with libmicrohttpd 1.0 that applies to streams too,
 * and would close an idle one. */
#define HEARTBEAT_MS 2500
/* A port that passes over stored changes without a match keeps waiting, so its position is
 * polled. */
#define CATCH_UP_MS 50
#define BLOCK_SIZE 8192
#define SOCKET_BUFFER (64 << 10) /* the kernel would keep megabytes for each reader that stalls */

struct stream {
    HCLUSTER cluster;
    HCHANGE port;
    int socket;
    bool is_socket_watched;
    char history[32];
    bool is_in_snapshot;
    bool awaits_states;          /* the port holds its snapshot back */
    bool is_catching_up;         /* the marker "caught-up" is still to be sent */
    ULONGLONG head;              /* revision after which the marker belongs */
    CLUSPORT_NOTIFICATION *held; /* comes after the marker */
    bool ends_at_marker, has_ended;
    struct buffer text; /* the messages that are being sent */
    size_t sent;
};

static struct {
    int hangups; /* an epoll of the streams' sockets, each with its port */
    bool is_cluster_elsewhere;
} streams;

/* A stream waits in its port, because the port's descriptor would cost each event a detour through
 * another thread. So this thread ends that wait when the client leaves, or when the server shuts
 * the socket down. If the stream has ended already, the handle is merely invalid. */
static void *close_ports_of_hangups(void *unused)
{
    for (struct epoll_event hangup;;)
        if (epoll_wait(streams.hangups, &hangup, 1, -1) == 1)
            CloseClusterNotifyPort(hangup.data.ptr);
    return unused;
}

bool streams_start(bool is_cluster_elsewhere)
{
    pthread_t thread; /* it ends only with the program */
    streams.is_cluster_elsewhere = is_cluster_elsewhere;
    streams.hangups = epoll_create1(EPOLL_CLOEXEC);
    return streams.hangups >= 0 && start_thread(&thread, close_ports_of_hangups, NULL) &&
           pthread_detach(thread) == 0;
}

/* ---- messages: these functions append to the stream's text ---- */

static inline void append_stream_text(struct stream *s, const char *text)
{
    buffer_append(&s->text, text, strlen(text));
}

static void append_id_line(struct stream *s, ULONGLONG revision)
{
    buffer_printf(&s->text, "id: %llu@%s\n", (unsigned long long)revision, s->history);
}

/* The initial state has no ids, so a client that is interrupted in it gets all of it again. */
static void append_stream_begin(struct stream *s, ULONGLONG since, const char *warning)
{
    append_stream_text(s, STREAM_RETRY "event: begin\n");
    if (!s->is_in_snapshot)
        append_id_line(s, since);
    buffer_printf(&s->text, "data: {\"history\":\"%s\",\"initial\":%s", s->history,
                  s->is_in_snapshot ? "true" : "false");
    if (*warning) {
        json_key(&s->text, "warning");
        json_put_string(&s->text, warning);
    }
    append_stream_text(s, "}\n\n");
}

static void append_stream_marker(struct stream *s)
{
    append_stream_text(s, "event: caught-up\n");
    append_id_line(s, s->head);
    buffer_printf(&s->text, "data: {\"history\":\"%s\",\"revision\":%llu}\n\n", s->history,
                  (unsigned long long)s->head);
}

/* The id of a heartbeat advances the client's position, which so stays within the journal even if
 * the filter passes nothing for days. */
static void append_stream_heartbeat(struct stream *s)
{
    CLUSPORT_POSITION position = {.cbSize = sizeof(position)};
    append_stream_text(s, ": still here\n");
    if (!s->is_in_snapshot && ClusportGetPosition(s->port, &position) == ERROR_SUCCESS)
        append_id_line(s, position.ullRevision);
    append_stream_text(s, "\n");
}

/* The port's own events have a type, so that a client need not inspect each event. They have no id:
 * a client continues after the event before them. Only a loss has the id just before it, so
 * that the next request is refused for it. */
static void append_stream_event(struct stream *s, const CLUSPORT_NOTIFICATION *n)
{
    if (!*n->pszObject)
        buffer_printf(&s->text, "event: %s\n", n->pszKind + strlen("port."));
    if (n->ullRevision && !n->fInitial)
        append_id_line(s, n->ullRevision);
    else if (n->ullLostCount)
        append_id_line(s, n->ullLostFirst - 1);
    append_stream_text(s, "data: ");
    json_append_printable(&s->text, n->pszFormatted, strlen(n->pszFormatted), false);
    append_stream_text(s, "\n\n");
}

/* ---- reading the port ---- */

static bool is_loss(const CLUSPORT_NOTIFICATION *n)
{
    return strcmp(n->pszKind, "port.lost") == 0;
}

/* The port of a snapshot does not tell its history, and that may have been replaced since the
 * request. */
static DWORD check_stream_history(HCLUSTER cluster, const char *history)
{
    CLUSPORT_SERVICE_INFO now = {.cbSize = sizeof(now)};
    const DWORD error = ClusportGetServiceInfo(cluster, &now);
    if (error != ERROR_SUCCESS)
        return error;
    return strcmp(now.szHistory, history) == 0 ? ERROR_SUCCESS : RPC_S_SERVER_UNAVAILABLE;
}

/* Returns whether the marker is due before this notification. `n` is NULL if the port has none
 * now. */
static bool has_caught_up(const struct stream *s, const CLUSPORT_NOTIFICATION *n)
{
    CLUSPORT_POSITION position = {.cbSize = sizeof(position)};
    if (n && (n->fInitial || *n->pszHistory || strcmp(n->pszKind, "port.stale") == 0))
        return false;
    if (n)
        return s->is_in_snapshot || strcmp(n->pszKind, "port.current") == 0 ||
               n->ullRevision > s->head;
    return ClusportGetPosition(s->port, &position) == ERROR_SUCCESS &&
           position.ullRevision >= s->head;
}

static void handle_stream_notification(struct stream *s, const CLUSPORT_NOTIFICATION *n)
{
    if (n->fInitial)
        s->head = n->ullRevision;
    s->has_ended = is_loss(n);
    append_stream_event(s, n);
}

/* Waits for a notification. A client that has closed only its own direction still gets the events
 * before the first wait. Should the socket stay unwatched, a heartbeat finds its end. */
static DWORD wait_for_stream_event(struct stream *s, DWORD ms, CLUSPORT_NOTIFICATION **ret)
{
    struct epoll_event hangup = {.events = EPOLLRDHUP | EPOLLONESHOT, .data.ptr = s->port};
    if (ms > 0 && !s->is_socket_watched)
        s->is_socket_watched = epoll_ctl(streams.hangups, EPOLL_CTL_ADD, s->socket, &hangup) == 0;
    return ClusportGetNotification(s->port, ms, ret);
}

/* Returns how long the next call may wait. `was_empty` is the result of the previous call. */
static DWORD choose_stream_wait(const struct stream *s, bool was_empty,
                                const struct deadline *heartbeat)
{
    if (s->text.size > 0)
        return 0;
    if (s->is_catching_up)
        return was_empty ? CATCH_UP_MS : 0;
    return deadline_left(heartbeat);
}

/* Appends the messages that the port has now. It waits only while there is none, and leaves the
 * text empty to end the response. */
static void fill_stream_text(struct stream *s)
{
    const struct deadline heartbeat = deadline_after(HEARTBEAT_MS);
    for (bool was_empty = false; !s->has_ended && s->text.size < BLOCK_SIZE;) {
        CLUSPORT_NOTIFICATION *n = TAKE_PTR(s->held);
        const DWORD wait_ms = choose_stream_wait(s, was_empty, &heartbeat);
        const DWORD error = n ? ERROR_SUCCESS : wait_for_stream_event(s, wait_ms, &n);
        const bool is_marker_due = s->is_catching_up && has_caught_up(s, n);
        s->held = n;
        if ((error != ERROR_SUCCESS && error != WAIT_TIMEOUT) ||
            (s->awaits_states && (n || is_marker_due) &&
             check_stream_history(s->cluster, s->history) != 0)) {
            s->has_ended = true;
            return;
        }
        if (is_marker_due) {
            s->is_catching_up = s->is_in_snapshot = s->awaits_states = false;
            s->has_ended = s->ends_at_marker;
            append_stream_marker(s);
            continue;
        }
        s->awaits_states = s->is_in_snapshot && !n;
        if (n)
            handle_stream_notification(s, n);
        ClusportFreeNotification(TAKE_PTR(s->held));
        if (s->text.size == 0 && deadline_left(&heartbeat) == 0)
            append_stream_heartbeat(s);
        was_empty = error == WAIT_TIMEOUT;
        if (was_empty && s->text.size > 0)
            return;
    }
}

static ssize_t on_stream_wants_text(void *argument, uint64_t position, char *buffer, size_t size)
{
    struct stream *s = argument;
    if (s->sent == s->text.size) {
        buffer_fini(&s->text); /* a stream that waits needs no memory */
        s->sent = 0;
        fill_stream_text(s);
    }
    or_exit(buffer_failed(&s->text) ? NULL : s);
    const size_t length = MIN(s->text.size - s->sent, size);
    if (length == 0)
        return MHD_CONTENT_READER_END_OF_STREAM;
    memcpy(buffer, s->text.data + s->sent, length);
    s->sent += length;
    return (ssize_t)length;
}

/* ---- start and end ---- */

static void on_stream_ended(void *argument)
{
    struct stream *s = argument;
    ClusportFreeNotification(s->held);
    CloseClusterNotifyPort(s->port);
    CloseCluster(s->cluster);
    buffer_fini(&s->text);
    free(s);
    connections_release_reader_slot();
}

/* The malloc'ed *ret_warning may be set after a failure too. */
static DWORD create_stream_port(HCLUSTER cluster, const struct stream_request *request,
                                HCHANGE *ret_port, char **ret_warning)
{
    const CLUSPORT_FILTER filter = {
        .cbSize = sizeof(filter), .pszKinds = request->kinds, .pSelection = request->selection};
    const DWORD users = streams.is_cluster_elsewhere ? CLUSPORT_FORMAT_FOREIGN_USERS : 0;
    const CLUSPORT_OPTIONS options = {.cbSize = sizeof(options),
                                      .fSince = !request->is_initial,
                                      .ullSince = request->since,
                                      .fSnapshot = request->is_initial,
                                      .pszHistory = request->info.szHistory,
                                      .dwFormat = CLUSPORT_FORMAT_JSON | users};
    HCHANGE port;
    /* A snapshot is large, and the service makes only one at a time anyway. */
    static pthread_mutex_t snapshot_lock = PTHREAD_MUTEX_INITIALIZER;
    if (request->is_initial)
        pthread_mutex_lock(&snapshot_lock);
    DWORD error = ClusportCreatePort(cluster, &filter, 1, &options, &port);
    if (request->is_initial)
        pthread_mutex_unlock(&snapshot_lock);
    if (error != ERROR_SUCCESS)
        return error;
    *ret_warning = or_exit(strdup(ClusportGetReason()));
    if (request->is_initial)
        error = check_stream_history(cluster, request->info.szHistory);
    if (error == ERROR_SUCCESS)
        *ret_port = port;
    else
        CloseClusterNotifyPort(port);
    return error;
}

DWORD stream_create_response(struct MHD_Connection *connection, HCLUSTER cluster,
                             const struct stream_request *request, struct MHD_Response **ret)
{
    HCHANGE port = NULL;
    _cleanup_free_ char *warning = NULL;
    const DWORD error = create_stream_port(cluster, request, &port, &warning);
    if (error != ERROR_SUCCESS)
        return error;
    struct stream *s = or_exit(malloc(sizeof(*s)));
    *s = (struct stream){.cluster = cluster,
                         .port = port,
                         .socket = socket_of_connection(connection),
                         .is_in_snapshot = request->is_initial,
                         .is_catching_up = true,
                         .ends_at_marker = request->ends_at_marker,
                         .head = MAX(request->info.ullLastRevision, request->since)};
    memcpy(s->history, request->info.szHistory, sizeof(s->history));
    append_stream_begin(s, request->since, warning);

    setsockopt(s->socket, SOL_SOCKET, SO_SNDBUF, &(int){SOCKET_BUFFER}, sizeof(int));
    MHD_set_connection_option(connection, MHD_CONNECTION_OPTION_TIMEOUT, STALLED_S);
    *ret = MHD_create_response_from_callback(MHD_SIZE_UNKNOWN, BLOCK_SIZE, on_stream_wants_text, s,
                                             on_stream_ended);
    /* nginx would hold the events back until its buffer is full. */
    MHD_add_response_header(or_exit(*ret), "X-Accel-Buffering", "no");
    return ERROR_SUCCESS;
}
