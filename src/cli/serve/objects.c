/* SPDX-License-Identifier: MIT */
#include "cli/serve/objects.h"

#include <stdlib.h>
#include <string.h>

#include <clusport.h>

#include "base/macro.h"
#include "cli/objects/objects_json.h"
#include "cli/objects/parts.h"
#include "cli/serve/connections.h"
#include "cli/serve/objects_response.h"
#include "cli/serve/query.h"
#include "cli/serve/response.h"
#include "cli/serve/shared_port.h"
#include "cli/text/diagnostics.h"
#include "cli/text/quantity.h"
#include "cli/text/text.h"

#define MAX_WAIT_S 3600
/* A port holds a change back for the two seconds of the longest burst. So its silence during a
 * shorter wait than this does not prove that nothing had changed before the request. */
#define CONCLUSIVE_WAIT_MS 3000

/* Returns NULL, or a malloc'ed message for the client. *ret_wait_ms is negative without `wait`. */
static char *read_objects_query(struct objects_request *request, double *ret_wait_ms)
{
    struct selection_options *words = &request->selection;
    const char *wait = NULL;
    const struct query_parameter parameters[] = {{"object", .list = &words->objects},
                                                 {"group", .list = &words->groups},
                                                 {"type", .list = &words->types},
                                                 {"wait", .text = &wait},
                                                 {0}};
    *ret_wait_ms = -1;
    char *why = query_read(request->connection, parameters);
    if (why)
        return why;
    if (selection_find_bad_object(words))
        return or_exit(strdup(QUERY_BAD_OBJECT));
    const char *missing = objects_json_find_missing_type(words);
    if (missing)
        return formatted_text("'%s' is in no list; use /api/v1/events?initial=1", missing);
    if (wait && (!parse_long_duration(wait, ret_wait_ms) || *ret_wait_ms > MAX_WAIT_S * 1000))
        return formatted_text("'wait' must be a number of seconds, at most %d", MAX_WAIT_S);
    return NULL;
}

static enum objects_wait answer_objects_request(const struct objects_request *request,
                                                unsigned code, struct MHD_Response *response)
{
    return queue_http_response(request->connection, code, response) == MHD_YES ? OBJECTS_ANSWERED
                                                                               : OBJECTS_DROPPED;
}

/* Reads the objects for this request alone, and answers it unless the client has them. A client
 * that reconciles acts on what it gets. So it gets no stale objects, and needs no indents. */
static enum objects_wait read_objects_for_request(struct objects_request *request, bool reconciles)
{
    const CLUSPORT_QUERY query = objects_json_query(selection_from_options(&request->selection));
    _cleanup_parts_ CLUSPORT_OBJECTS *state = NULL;
    HCLUSTER cluster = OpenCluster(NULL);
    const DWORD error = cluster ? ClusportReadState(cluster, &query, &state) : GetLastError();
    _cleanup_free_ char *why = state ? NULL : error_text(error);
    CloseCluster(cluster);
    if (state && *state->szStale && reconciles)
        why = describe_stale_states(state->szStale);
    if (!state || why) {
        const unsigned code = objects_status_of_error(error);
        return answer_objects_request(request, code, create_http_error(code, why));
    }
    if (!objects_tags_match(request->tags, state->szDigest))
        return answer_objects_request(request, MHD_HTTP_OK,
                                      objects_response_create(state, !reconciles));
    memcpy(request->digest, state->szDigest, sizeof(request->digest));
    return OBJECTS_UNCHANGED;
}

static enum objects_wait wait_for_other_objects(struct objects_request *request, DWORD wait_ms)
{
    request->deadline = deadline_after(wait_ms);
    enum objects_wait result = shared_port_wait(request, false);
    if (result == OBJECTS_UNEQUAL) {
        result = read_objects_for_request(request, true);
        /* The client is ahead of the port, which would miss a return to its own last state. */
        if (result == OBJECTS_UNCHANGED)
            result = shared_port_wait(request, true);
    }
    return result == OBJECTS_UNCHANGED && wait_ms < CONCLUSIVE_WAIT_MS
               ? read_objects_for_request(request, true)
               : result;
}

enum MHD_Result send_api_objects(struct MHD_Connection *connection)
{
    const char *tags = MHD_lookup_connection_value(connection, MHD_HEADER_KIND, "If-None-Match");
    struct objects_request request = {.connection = connection, .tags = tags ? tags : ""};
    enum objects_wait result;
    double wait_ms;
    char *why = read_objects_query(&request, &wait_ms);
    if (why)
        return query_refuse(connection, why);
    if (wait_ms < 1) {
        result = read_objects_for_request(&request, tags || wait_ms >= 0);
    } else if (connections_take_reader_slot()) {
        result = wait_for_other_objects(&request, (DWORD)wait_ms);
        connections_release_reader_slot();
    } else {
        return send_http_error(connection, MHD_HTTP_SERVICE_UNAVAILABLE, TOO_MANY_WAITING);
    }
    if (result == OBJECTS_UNCHANGED)
        result = answer_objects_request(&request, MHD_HTTP_NOT_MODIFIED,
                                        objects_response_create_unchanged(request.digest));
    return result == OBJECTS_ANSWERED ? MHD_YES : MHD_NO;
}
