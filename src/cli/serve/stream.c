/* SPDX-License-Identifier: MIT */
#include "cli/serve/stream.h"

#include <poll.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include "base/macro.h"
#include "cli/events/actor.h"
#include "cli/events/event.h"
#include "cli/events/event_selection.h"
#include "cli/requests/deadline.h"
#include "cli/serve/shared_names.h"
#include "cli/text/text.h"

#define STALLED_S 30 /* a reader that accepts nothing for this long is closed */
/* This is well below the timeout of a request: with libmicrohttpd 1.0 that applies to streams too,
 * and would close an idle one. */
#define HEARTBEAT_MS 2500
/* A port that passes over stored changes without a match does not become readable, so its position
 * is polled. */
#define CATCH_UP_MS 50
#define BLOCK_SIZE 1024
#define SOCKET_BUFFER (64 << 10) /* the kernel would keep megabytes for each reader that stalls */

enum { KEY_OF_READER, KEY_OF_NAMES };

struct stream {
    HCLUSTER cluster;
    HCHANGE port;
    int port_fd, socket;
    struct value_list objects; /* malloc'ed texts */
    char history[32];
    bool is_in_snapshot;
    bool awaits_states;          /* the port holds its snapshot back */
    bool is_catching_up;         /* the marker "caught-up" is still to be sent */
    ULONGLONG head;              /* revision after which the marker belongs */
    CLUSPORT_NOTIFICATION *held; /* comes after the marker */
    bool ends_at_marker, has_ended;
    char *text; /* the message that is being sent */
    size_t sent;
};

static struct {
    int max_readers, end;
    bool is_cluster_elsewhere;
    atomic_int readers;
} streams;

void streams_configure(int max_readers, int end, bool is_cluster_elsewhere)
{
    streams.max_readers = max_readers;
    streams.end = end;
    streams.is_cluster_elsewhere = is_cluster_elsewhere;
}

bool stream_take_place(void)
{
    if (streams.readers++ < streams.max_readers)
        return true;
    streams.readers--;
    return false;
}

void stream_leave_place(void)
{
    streams.readers--;
}

/* ---- messages: these functions return malloc'ed texts ---- */

static char *format_id_line(const struct stream *s, ULONGLONG revision)
{
    return formatted_text("id: %llu@%s\n", (unsigned long long)revision, s->history);
}

/* The initial state has no ids, so a client that is interrupted in it gets all of it again. */
static char *format_begin(const struct stream *s, ULONGLONG since)
{
    _cleanup_free_ char *id = format_id_line(s, since);
    return formatted_text(
        STREAM_RETRY "event: begin\n%sdata: {\"history\":\"%s\",\"initial\":%s}\n\n",
        s->is_in_snapshot ? "" : id, s->history, s->is_in_snapshot ? "true" : "false");
}

static char *format_marker(const struct stream *s)
{
    _cleanup_free_ char *id = format_id_line(s, s->head);
    return formatted_text("event: caught-up\n%sdata: {\"history\":\"%s\",\"revision\":%llu}\n\n",
                          id, s->history, (unsigned long long)s->head);
}

/* The id of a heartbeat advances the client's position, which so stays within the journal even if
 * the filter passes nothing for days. */
static char *format_heartbeat(const struct stream *s)
{
    CLUSPORT_POSITION position = {.cbSize = sizeof(position)};
    if (s->is_in_snapshot || ClusportGetPosition(s->port, &position) != ERROR_SUCCESS)
        return or_exit(strdup(": still here\n\n"));
    _cleanup_free_ char *id = format_id_line(s, position.ullRevision);
    return join_two(": still here\n", id, "\n");
}

/* The port's own events have a type, so that a client need not inspect each event. They have no id:
 * a client continues after the event before them. Only a loss has the id just before it, so
 * that the next request is refused for it. */
static char *format_event(const struct stream *s, const CLUSPORT_NOTIFICATION *n)
{
    json_t *names = shared_names_for_event(n), *event = event_to_json(n, names);
    event_add_user(event, n, streams.is_cluster_elsewhere);
    _cleanup_free_ char *data = json_text(event, JSON_COMPACT), *id = NULL;
    json_decref(event);
    json_decref(names);
    if (n->ullRevision && !n->fInitial)
        id = format_id_line(s, n->ullRevision);
    else if (n->ullLostCount)
        id = format_id_line(s, n->ullLostFirst - 1);
    if (*n->pszObject)
        return formatted_text("%sdata: %s\n\n", id ? id : "", data);
    return formatted_text("event: %s\n%sdata: %s\n\n", n->pszKind + strlen("port."), id ? id : "",
                          data);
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

/* Returns the message for the notification, or NULL if the reader does not get it. */
static char *handle_stream_notification(struct stream *s, const CLUSPORT_NOTIFICATION *n)
{
    if (n->fInitial)
        s->head = n->ullRevision;
    if (is_loss(n) && n->dwKey == KEY_OF_READER) {
        s->has_ended = true;
        return format_event(s, n);
    }
    shared_names_learn(s->cluster, s->history, n);
    return n->dwKey == KEY_OF_READER && selection_matches_event(&s->objects, n) ? format_event(s, n)
                                                                                : NULL;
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

/* Waits for the next message and returns it, or NULL to end the response. */
static char *next_stream_text(struct stream *s)
{
    const struct deadline heartbeat = deadline_after(HEARTBEAT_MS);
    while (!s->has_ended) {
        CLUSPORT_NOTIFICATION *n = TAKE_PTR(s->held);
        const DWORD error = n ? ERROR_SUCCESS : ClusportGetNotification(s->port, 0, &n);
        if (error != ERROR_SUCCESS && error != WAIT_TIMEOUT)
            return NULL;
        if (n && s->awaits_states && check_stream_history(s->cluster, s->history) != 0) {
            s->held = n;
            return NULL;
        }
        if (s->is_catching_up && has_caught_up(s, n)) {
            s->is_catching_up = s->is_in_snapshot = false;
            s->has_ended = s->ends_at_marker;
            s->held = n;
            return format_marker(s);
        }
        const bool is_empty = !n;
        s->awaits_states = s->is_in_snapshot && is_empty;
        char *text = n ? handle_stream_notification(s, n) : NULL;
        ClusportFreeNotification(n);
        if (text || s->has_ended)
            return text;
        if (deadline_left(&heartbeat) == 0)
            return format_heartbeat(s);
        if (is_empty)
            wait_for_stream(s, deadline_left(&heartbeat));
    }
    return NULL;
}

static ssize_t on_stream_wants_text(void *argument, uint64_t position, char *buffer, size_t size)
{
    struct stream *s = argument;
    if (!s->text[s->sent]) {
        free(s->text);
        s->sent = 0;
        s->text = next_stream_text(s);
        if (!s->text)
            return MHD_CONTENT_READER_END_OF_STREAM;
    }
    const size_t length = strnlen(s->text + s->sent, size);
    memcpy(buffer, s->text + s->sent, length);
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
    for (int i = 0; i < s->objects.count; i++)
        free((char *)s->objects.items[i]);
    free(s->text);
    free(s);
    stream_leave_place();
}

static DWORD create_stream_port(HCLUSTER cluster, const struct stream_request *request,
                                HCHANGE *ret_port, int *ret_fd)
{
    /* The names come first, so that a change is complete when the reader gets it. */
    const CLUSPORT_FILTER filters[] = {
        {.cbSize = sizeof(*filters), .pszKinds = SHARED_NAMES_KINDS, .dwKey = KEY_OF_NAMES},
        {.cbSize = sizeof(*filters), .pszKinds = request->kinds, .dwKey = KEY_OF_READER}};
    const CLUSPORT_OPTIONS options = {.cbSize = sizeof(options),
                                      .fSince = !request->is_initial,
                                      .ullSince = request->since,
                                      .fSnapshot = request->is_initial,
                                      .pszHistory = request->info.szHistory};
    HCHANGE port;
    /* A snapshot is large, and the service makes only one at a time anyway. */
    static pthread_mutex_t snapshot_lock = PTHREAD_MUTEX_INITIALIZER;
    if (request->is_initial)
        pthread_mutex_lock(&snapshot_lock);
    DWORD error = ClusportCreatePort(cluster, filters, ARRAY_SIZE(filters), &options, &port);
    if (request->is_initial)
        pthread_mutex_unlock(&snapshot_lock);
    if (error != ERROR_SUCCESS)
        return error;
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
    const DWORD error = create_stream_port(cluster, request, &port, &port_fd);
    if (error != ERROR_SUCCESS)
        return error;
    struct stream *s = or_exit(malloc(sizeof(*s)));
    *s = (struct stream){.cluster = cluster,
                         .port = port,
                         .port_fd = port_fd,
                         .socket = socket_of_connection(connection),
                         .objects.count = request->objects.count,
                         .is_in_snapshot = request->is_initial,
                         .is_catching_up = true,
                         .ends_at_marker = request->ends_at_marker,
                         .head = MAX(request->info.ullLastRevision, request->since)};
    memcpy(s->history, request->info.szHistory, sizeof(s->history));
    for (int i = 0; i < s->objects.count; i++)
        s->objects.items[i] = or_exit(strdup(request->objects.items[i]));
    s->text = format_begin(s, request->since);
    shared_names_read(cluster, s->history, s->head);

    setsockopt(s->socket, SOL_SOCKET, SO_SNDBUF, &(int){SOCKET_BUFFER}, sizeof(int));
    MHD_set_connection_option(connection, MHD_CONNECTION_OPTION_TIMEOUT, STALLED_S);
    *ret = MHD_create_response_from_callback(MHD_SIZE_UNKNOWN, BLOCK_SIZE, on_stream_wants_text, s,
                                             on_stream_ended);
    /* nginx would hold the events back until its buffer is full. */
    MHD_add_response_header(or_exit(*ret), "X-Accel-Buffering", "no");
    return ERROR_SUCCESS;
}
