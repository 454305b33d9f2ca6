/* SPDX-License-Identifier: MIT */
#include "cli/serve/stream.h"

#include <poll.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include "base/buffer.h"
#include "base/json_write.h"
#include "base/macro.h"
#include "cli/requests/deadline.h"
#include "cli/serve/connections.h"
#include "cli/text/text.h"

#define STALLED_S 30 /* a reader that accepts nothing for this long is closed */
/* This is well below the timeout of a request: with libmicrohttpd 1.0 that applies to streams too,
 * and would close an idle one. */
#define HEARTBEAT_MS 2500
/* A port that passes over stored changes without a match does not become readable, so its position
 * is polled. */
#define CATCH_UP_MS 50
#define BLOCK_SIZE 8192
#define SOCKET_BUFFER (64 << 10) /* the kernel would keep megabytes for each reader that stalls */

struct stream {
    HCLUSTER cluster;
    HCHANGE port;
    int port_fd, socket;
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
    int end;
    bool is_cluster_elsewhere;
} streams;

void streams_configure(int end, bool is_cluster_elsewhere)
{
    streams.end = end;
    streams.is_cluster_elsewhere = is_cluster_elsewhere;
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

/* Waits until the port may have a notification, or the stream has ended. */
static void wait_for_stream(struct stream *s, DWORD ms)
{
    struct pollfd fds[] = {
        {s->port_fd, POLLIN, 0}, {s->socket, POLLRDHUP, 0}, {streams.end, POLLIN, 0}};
    if (s->is_catching_up)
        ms = MIN(ms, CATCH_UP_MS);
    poll(fds, ARRAY_SIZE(fds), (int)ms);
    s->has_ended = fds[1].revents || fds[2].revents;
}

/* Appends the messages that the port has now. It waits only while there is none, and leaves the
 * text empty to end the response. */
static void fill_stream_text(struct stream *s)
{
    const struct deadline heartbeat = deadline_after(HEARTBEAT_MS);
    while (!s->has_ended && s->text.size < BLOCK_SIZE) {
        CLUSPORT_NOTIFICATION *n = TAKE_PTR(s->held);
        const DWORD error = n ? ERROR_SUCCESS : ClusportGetNotification(s->port, 0, &n);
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
        if (error == WAIT_TIMEOUT && s->text.size > 0)
            return;
        if (error == WAIT_TIMEOUT)
            wait_for_stream(s, deadline_left(&heartbeat));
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
                                HCHANGE *ret_port, int *ret_fd, char **ret_warning)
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
        error = ClusportGetFd(port, ret_fd);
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
    int port_fd = -1;
    _cleanup_free_ char *warning = NULL;
    const DWORD error = create_stream_port(cluster, request, &port, &port_fd, &warning);
    if (error != ERROR_SUCCESS)
        return error;
    struct stream *s = or_exit(malloc(sizeof(*s)));
    *s = (struct stream){.cluster = cluster,
                         .port = port,
                         .port_fd = port_fd,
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
