/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/macro.h"
#include "base/text.h"
#include "lib/session/internal.h"
#include "rpc/listener_report.h"
#include "rpc/rpc_interface.h"

/* A session keeps the last report of each failing listener, because the service forgets it with the
 * connection. The thread of session/journal.c sends them, so a listener never waits for that. */

struct listener_report {
    struct listener_report *next;
    char name[LISTENER_TEXT_SIZE];
    char failure[LISTENER_TEXT_SIZE]; /* "" for a success that has yet to be sent */
    uint32_t failing_ms;
    int64_t reported_ms; /* CLOCK_MONOTONIC */
    uint64_t generation; /* generation of the connection that has got it, or 0 */
};

static void copy_report_text(char ret[LISTENER_TEXT_SIZE], const char *text)
{
    snprintf(ret, LISTENER_TEXT_SIZE, "%s", text);
    text_make_utf8(ret);
}

static uint32_t store_report_locked(struct session *s, const struct listener_report *report)
{
    struct listener_report **at = &s->listener_reports;
    size_t failing_count = 0;
    for (; *at && strcmp((*at)->name, report->name) != 0; at = &(*at)->next)
        failing_count += *(*at)->failure != '\0';
    if (!*at && !*report->failure)
        return 0;
    if (!*at && failing_count >= MAX_FAILING_LISTENERS)
        return ERR_NOT_ENOUGH_QUOTA;
    if (!session_wake_reader_locked(s) || (!*at && !(*at = calloc(1, sizeof(**at)))))
        return ERR_NOT_ENOUGH_MEMORY;
    struct listener_report *next = (*at)->next;
    **at = *report;
    (*at)->next = next;
    return 0;
}

uint32_t session_report_listener(struct session *s, const char *name, const char *failure,
                                 uint32_t failing_ms)
{
    struct listener_report report = {.failing_ms = failing_ms,
                                     .reported_ms = clock_now_ms(CLOCK_MONOTONIC)};
    copy_report_text(report.name, name);
    copy_report_text(report.failure, failure ?: "");
    pthread_mutex_lock(&s->lock);
    const uint32_t error = store_report_locked(s, &report);
    pthread_mutex_unlock(&s->lock);
    return error;
}

/* A refusal is final: the user may only read, or the service is of release 1.9. After a lost
 * connection, the next one gets the report again. */
static void send_listener_report(struct session *s, struct listener_report *report)
{
    _cleanup_(session_client_unrefp) struct rpc_client *client = session_present_client(s);
    /* Time without a call must not turn a short failure into a warning. */
    const int64_t age_ms = report->failing_ms >= LISTENER_FAILING_MS
                               ? clock_now_ms(CLOCK_MONOTONIC) - report->reported_ms
                               : 0;
    struct private_ReportListener a = {
        .name = report->name,
        .failure = report->failure,
        .failing_ms = (uint32_t)MIN(report->failing_ms + age_ms, (int64_t)UINT32_MAX)};
    if (client)
        rpc_client_call(client, &rpc_private, &private_op_ReportListener, &a, NULL);
}

void session_send_reports_locked(struct session *s)
{
    for (struct listener_report **at = &s->listener_reports; *at && !s->ending;) {
        if ((*at)->generation == s->generation) {
            at = &(*at)->next;
            continue;
        }
        (*at)->generation = s->generation;
        struct listener_report report = **at;
        if (!*report.failure) {
            free(*at);
            *at = report.next;
        }
        pthread_mutex_unlock(&s->lock);
        send_listener_report(s, &report);
        pthread_mutex_lock(&s->lock);
        at = &s->listener_reports;
    }
}

void session_free_reports(struct session *s)
{
    while (s->listener_reports) {
        _cleanup_free_ struct listener_report *report = s->listener_reports;
        s->listener_reports = report->next;
    }
}
