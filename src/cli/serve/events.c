/* SPDX-License-Identifier: MIT */
#include "cli/serve/events.h"

#include <stdlib.h>
#include <string.h>
#include <time.h>

#include <clusport.h>

#include "base/macro.h"
#include "cli/events/kind_patterns.h"
#include "cli/objects/selection_options.h"
#include "cli/serve/connections.h"
#include "cli/serve/query.h"
#include "cli/serve/response.h"
#include "cli/serve/stream.h"
#include "cli/text/diagnostics.h"
#include "cli/text/quantity.h"
#include "cli/text/text.h"
#include "cli/watch/stored_events.h"

#define EVENT_STREAM "text/event-stream"
#define NO_SUCH_KIND "there is no such kind of event; `clusport watch --kinds` lists them"
#define TOO_MANY_READERS "too many event streams are open; try again later"

/* Opens the cluster, and reads its history and last revision. *cluster may be set after a failure
 * too. */
static DWORD open_cluster_for_stream(HCLUSTER *cluster, struct stream_request *request)
{
    request->info.cbSize = sizeof(request->info);
    *cluster = OpenCluster(NULL);
    return *cluster ? ClusportGetServiceInfo(*cluster, &request->info) : GetLastError();
}

static void give_up_stream(HCLUSTER cluster)
{
    CloseCluster(cluster);
    connections_release_reader_slot();
}

/* A client's wish for the beginning of its stream. */
struct start {
    enum { START_NOW, START_AFTER_REVISION, START_AT_TIME } kind;
    uint64_t revision;
    const char *history; /* of the revision; NULL for the current one */
    time_t time;
    bool is_reconnection;
};

/* Reads REVISION@HISTORY. */
static bool parse_event_id(const char *text, struct start *start)
{
    const char *at = strchr(text, '@');
    if (!at || !at[1] || at[1 + strspn(at + 1, "0123456789abcdef")])
        return false;
    _cleanup_free_ char *revision = or_exit(strndup(text, (size_t)(at - text)));
    start->kind = START_AFTER_REVISION;
    start->history = at + 1;
    return parse_unsigned(revision, &start->revision);
}

/* Returns NULL, or a malloc'ed message for the client. */
static char *parse_stream_since(const char *text, struct start *start)
{
    const time_t now = time(NULL);
    start->kind = START_AFTER_REVISION;
    if (parse_unsigned(text, &start->revision) || parse_event_id(text, start))
        return NULL;
    start->kind = START_AT_TIME;
    if (!query_parse_time(text, now, &start->time))
        return or_exit(
            strdup("'since' must be an event's id, a revision, or " QUERY_TIME_EXAMPLES));
    return start->time > now ? or_exit(strdup("'since' is in the future")) : NULL;
}

/* Returns NULL, or a malloc'ed message for the client. The filters are appended to the malloc'ed
 * *kinds. */
static char *read_stream_query(struct MHD_Connection *connection, struct stream_request *request,
                               char **kinds, struct selection_options *words, struct start *start)
{
    struct value_list filters = {0};
    const char *since = NULL;
    bool follows = true;
    const struct query_parameter parameters[] = {
        {"filter", .list = &filters},      {"object", .list = &words->objects},
        {"group", .list = &words->groups}, {"type", .list = &words->types},
        {"since", .text = &since},         {"initial", .flag = &request->is_initial},
        {"follow", .flag = &follows},      {0}};
    char *why = query_read(connection, parameters);
    if (why)
        return why;
    request->ends_at_marker = !follows;
    for (int i = 0; i < filters.count; i++)
        append_piece(kinds, ",", filters.items[i]);
    if (**kinds && !kind_patterns_are_known(*kinds))
        return or_exit(strdup(NO_SUCH_KIND));
    request->kinds = **kinds ? *kinds : NULL;
    if (selection_find_bad_object(words))
        return or_exit(strdup(QUERY_BAD_OBJECT));
    request->selection = selection_from_options(words);
    if (since && request->is_initial)
        return or_exit(strdup("'since' and 'initial' cannot be combined"));

    /* A client that connects again repeats its address, so its last id has priority. */
    const char *id = MHD_lookup_connection_value(connection, MHD_HEADER_KIND, "Last-Event-ID");
    start->is_reconnection = id && *id;
    if (!start->is_reconnection)
        return since ? parse_stream_since(since, start) : NULL;
    request->is_initial = false;
    return parse_event_id(id, start)
               ? NULL
               : or_exit(strdup("Last-Event-ID must be the id of an event: REVISION@HISTORY"));
}

/* Returns the body of a refusal with 410. */
static json_t *describe_gone_position(const struct stream_request *request, const char *reason,
                                      const char *what)
{
    return or_exit(json_pack("{s:s+, s:s, s:s}", "error", what,
                             "; start over with initial=1 and without an id", "reason", reason,
                             "history", request->info.szHistory));
}

/* Sets *ret_gone if the change after request->since is no longer stored. */
static DWORD find_loss_at_start(HCLUSTER cluster, const struct stream_request *request,
                                json_t **ret_gone)
{
    const CLUSPORT_OPTIONS options = {
        .cbSize = sizeof(options), .fSince = TRUE, .ullSince = request->since};
    CLUSPORT_NOTIFICATION *n;
    HCHANGE port;
    const DWORD error = ClusportCreatePort(cluster, NULL, 0, &options, &port);
    if (error != ERROR_SUCCESS)
        return error;
    bool is_known = false;
    while (!is_known &&
           next_stored_notification(port, request->info.ullLastRevision, &n) == ERROR_SUCCESS) {
        is_known = n->ullRevision || n->ullLostCount;
        if (n->ullLostCount) {
            *ret_gone = describe_gone_position(
                request, "not-stored", "the events after that position are no longer stored");
            json_object_set_new(
                *ret_gone, "next",
                json_take_text(formatted_text("%llu@%s", (unsigned long long)n->ullLostLast,
                                              request->info.szHistory)));
        }
        ClusportFreeNotification(n);
    }
    CloseClusterNotifyPort(port);
    return ERROR_SUCCESS;
}

/* Sets request->since, or *ret_gone if no stream can begin there. */
static DWORD find_stream_start(HCLUSTER cluster, const struct start *start,
                               struct stream_request *request, json_t **ret_gone)
{
    ULONGLONG last = request->info.ullLastRevision;
    request->since = start->kind == START_AFTER_REVISION ? start->revision : last;
    if (start->history && strcmp(start->history, request->info.szHistory) != 0) {
        if (last == 0) /* the node has yet to copy the cluster's journal */
            return ERROR_CLUSTER_NODE_NOT_READY;
        *ret_gone = describe_gone_position(
            request, "other-history",
            "that id belongs to another history: the cluster was recreated, restored or recovered");
        return ERROR_SUCCESS;
    }
    if (start->kind == START_AT_TIME &&
        find_revision_before(&(struct cli){.cluster = cluster}, start->time, &request->since) != 0)
        return RPC_S_SERVER_UNAVAILABLE;
    if (request->since < last)
        return find_loss_at_start(cluster, request, ret_gone);
    /* The id may be from a node that was ahead. */
    const DWORD error = request->since > last ? ClusportSync(cluster, &last) : ERROR_SUCCESS;
    if (error == ERROR_SUCCESS && request->since > last)
        *ret_gone = describe_gone_position(request, "not-reached",
                                           "this cluster has not reached that revision");
    return error;
}

/* An EventSource gives up for ever after any status but 200. So one that connects again gets a
 * stream that ends at once. */
static enum MHD_Result send_stream_unavailable(struct MHD_Connection *connection,
                                               const struct start *start, const char *why)
{
    if (!start->is_reconnection)
        return send_http_error(connection, MHD_HTTP_SERVICE_UNAVAILABLE, why);
    json_t *error = or_exit(json_pack("{s:s}", "error", why));
    _cleanup_free_ char *data = json_text(error, JSON_COMPACT);
    json_decref(error);
    return send_http_text(
        connection, MHD_HTTP_OK, EVENT_STREAM,
        formatted_text(STREAM_RETRY "event: unavailable\nid: %llu@%s\ndata: %s\n\n",
                       (unsigned long long)start->revision, start->history, data));
}

enum MHD_Result send_api_events(struct MHD_Connection *connection)
{
    struct stream_request request = {0};
    struct selection_options words = {0};
    struct start start = {0};
    _cleanup_free_ char *kinds = or_exit(strdup(""));
    char *why = read_stream_query(connection, &request, &kinds, &words, &start);
    if (why)
        return query_refuse(connection, why);
    if (!connections_take_reader_slot())
        return send_stream_unavailable(connection, &start, TOO_MANY_READERS);

    HCLUSTER cluster;
    struct MHD_Response *response = NULL;
    json_t *gone = NULL;
    DWORD error = open_cluster_for_stream(&cluster, &request);
    if (error == ERROR_SUCCESS)
        error = find_stream_start(cluster, &start, &request, &gone);
    if (gone) {
        give_up_stream(cluster);
        return send_http_json(connection, MHD_HTTP_GONE, gone);
    }
    if (error == ERROR_SUCCESS)
        error = stream_create_response(connection, cluster, &request, &response);
    if (error == ERROR_SUCCESS)
        return send_http_response(connection, MHD_HTTP_OK, EVENT_STREAM, response);
    _cleanup_free_ char *failure = error_text(error);
    give_up_stream(cluster);
    if (error == ERROR_INVALID_PARAMETER)
        return query_refuse(connection, TAKE_PTR(failure));
    return send_stream_unavailable(connection, &start, failure);
}
