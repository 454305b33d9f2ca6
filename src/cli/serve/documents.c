/* SPDX-License-Identifier: MIT */
#include "cli/serve/documents.h"

#include <stdlib.h>
#include <string.h>
#include <time.h>

#include <clusport.h>

#include "base/macro.h"
#include "cli/check/answer.h"
#include "cli/serve/metrics.h"
#include "cli/serve/query.h"
#include "cli/serve/response.h"
#include "cli/session/answer.h"
#include "cli/status/cluster_status.h"
#include "cli/status/status_json.h"
#include "cli/text/quantity.h"
#include "cli/text/text.h"
#include "cli/text/times.h"
#include "openapi.h" /* generated from the table of kinds */

#define MAX_WAIT_S 30 /* the server cannot end while a request waits */

/* Sends the document, or the error if it is NULL, and closes the cluster. */
static enum MHD_Result send_and_close(struct MHD_Connection *connection, HCLUSTER cluster,
                                      json_t *document, DWORD error)
{
    const enum MHD_Result result = document ? send_http_json(connection, MHD_HTTP_OK, document)
                                            : send_http_unavailable(connection, error);
    CloseCluster(cluster);
    return result;
}

enum MHD_Result send_status(struct MHD_Connection *connection)
{
    HCLUSTER cluster = OpenCluster(NULL);
    DWORD error = cluster ? ERROR_SUCCESS : GetLastError();
    _cleanup_status_ struct cluster_status *s = cluster ? cluster_status(cluster, &error) : NULL;
    if (!s)
        return send_and_close(connection, cluster, NULL, error);
    status_read_node_properties(s, cluster);
    CloseCluster(cluster);
    char *text = NULL;
    size_t size;
    FILE *file = or_exit(open_memstream(&text, &size));
    status_write_json(s, file);
    const bool is_whole = !ferror(file);
    or_exit(fclose(file) == 0 && is_whole ? text : NULL);
    return send_http_text(connection, MHD_HTTP_OK, "application/json", text);
}

enum MHD_Result send_metrics(struct MHD_Connection *connection)
{
    const char *accept = MHD_lookup_connection_value(connection, MHD_HEADER_KIND, "Accept");
    bool is_openmetrics = accept && strstr(accept, "application/openmetrics-text");
    const char *timeout = MHD_lookup_connection_value(connection, MHD_HEADER_KIND,
                                                      "X-Prometheus-Scrape-Timeout-Seconds");
    return send_http_text(connection, MHD_HTTP_OK,
                          is_openmetrics
                              ? "application/openmetrics-text; version=1.0.0; charset=utf-8"
                              : "text/plain; version=0.0.4; charset=utf-8",
                          metrics_text(is_openmetrics, timeout));
}

enum MHD_Result send_api_status(struct MHD_Connection *connection)
{
    char *why = query_read(connection, (struct query_parameter[]){{0}});
    return why ? query_refuse(connection, why) : send_status(connection);
}

enum MHD_Result send_api_check(struct MHD_Connection *connection)
{
    const char *wait = NULL;
    double wait_ms = 0;
    char *why = query_read(connection, (struct query_parameter[]){{"wait", .text = &wait}, {0}});
    if (!why && wait && (!parse_long_duration(wait, &wait_ms) || wait_ms > MAX_WAIT_S * 1000))
        why = formatted_text("'wait' must be a duration of at most %ds", MAX_WAIT_S);
    if (why)
        return query_refuse(connection, why);
    HCLUSTER cluster = OpenCluster(NULL);
    DWORD error = cluster ? ERROR_SUCCESS : GetLastError();
    json_t *check =
        cluster ? complete_check(cluster, fetch_forecast(cluster, (DWORD)wait_ms, &error), NULL)
                : NULL;
    return send_and_close(connection, cluster, unfold_forecast(check), error);
}

/* Returns NULL, or a malloc'ed message for the client. */
static char *read_incident_period(const char *since, const char *until,
                                  CLUSPORT_INCIDENT_FILTER *filter)
{
    _cleanup_free_ char *first = query_repair_time(since), *last = query_repair_time(until);
    struct period period;
    const char *wrong = parse_period(first, last, time(NULL), &period);
    if (wrong)
        return is_ambiguous_date(wrong)
                   ? describe_bad_time(wrong == first ? "'since'" : "'until'", wrong)
                   : or_exit(strdup("each of 'since' and 'until' must be " QUERY_TIME_EXAMPLES));
    filter->llSince = period.since_ns;
    filter->llUntil = period.until_ns;
    return until && period.until_ns < period.since_ns ? or_exit(strdup("'until' is before 'since'"))
                                                      : NULL;
}

static bool parse_positive_number(const char *text, uint64_t *ret)
{
    return !text || (parse_unsigned(text, ret) && *ret > 0 && *ret <= INT64_MAX);
}

/* Returns NULL, or a malloc'ed message for the client. */
static char *read_incident_query(struct MHD_Connection *connection,
                                 CLUSPORT_INCIDENT_FILTER *filter, const char **ret_name)
{
    const char *id = NULL, *since = NULL, *until = NULL, *limit = NULL;
    bool has_steps = true, are_outages = false;
    uint64_t number = 0, newest = 0;
    const struct query_parameter parameters[] = {
        {"name", .text = ret_name},        {"id", .text = &id},
        {"since", .text = &since},         {"until", .text = &until},
        {"limit", .text = &limit},         {"steps", .flag = &has_steps},
        {"outages", .flag = &are_outages}, {0}};
    char *why = query_read(connection, parameters);
    if (why)
        return why;
    if (!parse_positive_number(id, &number))
        return or_exit(strdup("'id' must be a number above 0, and below 2^63"));
    if (!parse_positive_number(limit, &newest))
        return or_exit(strdup("'limit' must be a number above 0, and below 2^63"));
    filter->ullId = number;
    filter->dwNewest = (DWORD)MIN(newest, UINT32_MAX);
    filter->dwFlags =
        (has_steps ? CLUSPORT_INCIDENTS_STEPS : 0) | (are_outages ? CLUSPORT_INCIDENTS_NODES : 0);
    return read_incident_period(since, until, filter);
}

enum MHD_Result send_api_incidents(struct MHD_Connection *connection)
{
    CLUSPORT_INCIDENT_FILTER filter = {.cbSize = sizeof(filter)};
    const char *name = NULL;
    char *why = read_incident_query(connection, &filter, &name), *answer = NULL;
    if (why)
        return query_refuse(connection, why);
    HCLUSTER cluster = OpenCluster(NULL);
    const DWORD error =
        cluster ? fetch_history_text(cluster, filter, name, &answer) : GetLastError();
    if (!answer)
        return send_and_close(connection, cluster, NULL, error);
    CloseCluster(cluster);
    char *text = join_two("{\"version\":1,", answer + 1, "\n");
    free(answer);
    return send_http_text(connection, MHD_HTTP_OK, "application/json", text);
}

enum MHD_Result send_api_description(struct MHD_Connection *connection)
{
    return send_http_response(
        connection, MHD_HTTP_OK, "application/json",
        MHD_create_response_from_buffer(sizeof(openapi), (void *)openapi, MHD_RESPMEM_PERSISTENT));
}
