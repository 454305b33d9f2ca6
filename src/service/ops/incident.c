/* SPDX-License-Identifier: MIT */
#include <errno.h>

#include "base/clock.h"
#include "base/text.h"
#include "engine/recorder.h"
#include "incident/archive.h"
#include "service/journal_reader.h"
#include "service/request.h"

/* The operations for incidents. The reader's thread searches the archive, and the loop adds what only the model knows. */

#define PAGE_SIZE_BYTES (512u << 10) /* an answer ends with the incident that passes this size */
#define PAGE_COUNT 1000
#define LONGEST_REASON 1000 /* in UTF-16 code units */

/* The flags have the values of CLUSPORT_INCIDENTS_*. */
enum { WITH_STEPS = 1, OF_NODES = 2, OF_SAME_CAUSE = 4 };

struct incident_search {
    struct journal_reader_job job;
    struct request *request;
    const struct private_ReadIncidents *args;
    struct archive_filter filter;
    struct incident_match {
        int64_t id;
        bool is_open;
        size_t end; /* end of its JSON in job.records */
    } matches[PAGE_COUNT];
    size_t count, max_count;
    struct journal *journal; /* only for the reader's thread */
};

static int append_incident(struct buffer *out, const void *json, size_t size)
{
    buffer_append(out, json, size);
    return buffer_append(out, "\n", 1);
}

/* ---- on the reader's thread ---- */

static bool is_index_row_wanted(void *context, const char *json, size_t size)
{
    const struct incident_search *s = context;
    return archive_matches(&s->filter, json, size);
}

static bool is_page_full(const struct incident_search *s)
{
    return s->count == s->max_count || s->job.records.size >= PAGE_SIZE_BYTES;
}

static int on_incident_row(void *context, _unused_ enum object_type type, _unused_ const char *key,
                           const char *json, size_t size)
{
    struct incident_search *s = context;
    return append_incident(&s->job.records, json, size);
}

static int on_index_row(void *context, _unused_ enum object_type type, const char *key,
                        const char *json, size_t size)
{
    struct incident_search *s = context;
    char row_key[ARCHIVE_KEY_SIZE];
    const char *digits = strrchr(key, ' ');
    if (!digits)
        return 0;
    const int64_t id = strtoll(digits, NULL, 10);
    archive_row_key(s->args->flags & OF_NODES,
                    s->args->flags & WITH_STEPS ? ARCHIVE_WHOLE : ARCHIVE_BRIEF, id, row_key);
    int r = journal_read_archive(s->journal, row_key, on_incident_row, s);
    s->matches[s->count++] =
        (struct incident_match){id, archive_is_open(json, size), s->job.records.size};
    return r < 0 ? r : is_page_full(s);
}

static int search_archive(struct journal_reader_job *job, struct journal *j)
{
    struct incident_search *s = container_of(job, struct incident_search, job);
    const struct private_ReadIncidents *a = s->args;
    const bool is_outage = a->flags & OF_NODES, is_by_id = a->id > 0 && !(a->flags & OF_SAME_CAUSE);
    const int64_t last = a->before > 0 ? a->before - 1 : INT64_MAX;
    char first_key[ARCHIVE_KEY_SIZE], last_key[ARCHIVE_KEY_SIZE];
    archive_row_key(is_outage, ARCHIVE_INDEX, is_by_id ? a->id : 0, first_key);
    archive_row_key(is_outage, ARCHIVE_INDEX, is_by_id ? MIN(a->id, last) : last, last_key);
    const struct journal_archive_scan scan = {first_key, last_key, is_index_row_wanted,
                                              on_index_row, s};
    s->journal = j;
    const int r = journal_scan_archive(j, &scan);
    return MIN(r, 0);
}

/* ---- on the loop ---- */

/* Appends the rows that were read, with the present state of open incidents in place of theirs. */
static int append_matches(const struct incident_search *s, struct buffer *out)
{
    const struct request *r = s->request;
    _cleanup_(buffer_fini) struct buffer open = {0};
    struct incident_clock clock = {0};
    for (size_t i = 0, begin = 0; i < s->count; begin = s->matches[i++].end) {
        const struct incident_match *m = &s->matches[i];
        if (m->is_open && !*clock.name)
            recorder_read_clock(r->service->options->state_dir, &clock);
        buffer_clear(&open);
        const int result =
            m->is_open ? archive_encode_open(request_model(r), s->args->flags & OF_NODES, m->id,
                                             &clock, clock_now_ns(CLOCK_REALTIME), &open)
                       : -ENOENT;
        if (!(s->args->flags & WITH_STEPS))
            archive_cut_steps(&open);
        if (result == 0)
            append_incident(out, open.data, open.size);
        else if (result != -ENOENT)
            return result;
        else if (m->end > begin)
            buffer_append(out, s->job.records.data + begin, m->end - begin);
    }
    return buffer_failed(out) ? -ENOMEM : 0;
}

static uint32_t set_found_incidents(const struct incident_search *s)
{
    struct request *r = s->request;
    struct private_ReadIncidents *a = r->args;
    _cleanup_(buffer_fini) struct buffer incidents = {0};
    _cleanup_(buffer_fini) struct buffer gaps = {0};
    if (s->job.result < 0)
        return s->job.result == -ENOMEM ? ERR_NOT_ENOUGH_MEMORY : ERR_IO_DEVICE;
    if (append_matches(s, &incidents) < 0 ||
        archive_encode_gaps(request_model(r), &s->filter, &gaps) < 0)
        return ERR_NOT_ENOUGH_MEMORY;
    if (is_page_full(s))
        a->next = s->matches[s->count - 1].id;
    const uint32_t code = request_set_bytes(r, incidents.data, incidents.size, &a->incidents);
    return code ? code : request_set_bytes(r, gaps.data, gaps.size, &a->gaps);
}

static void on_archive_searched(struct journal_reader_job *job)
{
    const struct incident_search *s = container_of(job, struct incident_search, job);
    const uint32_t code = set_found_incidents(s);
    buffer_fini(&job->records);
    request_answer(s->request, code);
}

static uint32_t set_filter_name(const struct request *r, const char *name, char **ret)
{
    _cleanup_free_ char *encoded = archive_encode_name(name);
    return encoded ? request_set_text(r, encoded, ret) : ERR_NOT_ENOUGH_MEMORY;
}

PRIVATE_OPERATION(ReadIncidents)
{
    /* A group keeps its history when it is renamed. */
    const struct group *g = *a->name ? model_group(request_model(r), a->name) : NULL;
    struct incident_search *s = request_alloc(r, sizeof(*s));
    if (a->flags & ~(uint32_t)(WITH_STEPS | OF_NODES | OF_SAME_CAUSE))
        return ERR_INVALID_PARAMETER;
    if (!s)
        return ERR_NOT_ENOUGH_MEMORY;
    *s = (struct incident_search){
        .job = {.query = search_archive, .done = on_archive_searched},
        .request = r,
        .args = a,
        .filter = {.cause_id = a->flags & OF_SAME_CAUSE ? a->id : 0,
                   .since_ms = a->since / NS_PER_MS,
                   .until_ms = a->until ? MAX(a->until / NS_PER_MS, 1) : 0},
        .max_count = a->max_count ? MIN(a->max_count, PAGE_COUNT) : PAGE_COUNT};
    uint32_t code = *a->name ? set_filter_name(r, a->name, &s->filter.names[0]) : ERR_SUCCESS;
    if (!code && g && !text_equal(g->o.id, a->name))
        code = set_filter_name(r, g->o.id, &s->filter.names[1]);
    if (code)
        return code;
    journal_reader_query(r->service->reader, &s->job);
    return REQUEST_PENDING;
}

PRIVATE_OPERATION(SetRequestReason)
{
    if (utf16_length(a->reason) > LONGEST_REASON)
        return ERR_INVALID_PARAMETER;
    char *reason = *a->reason ? strdup(a->reason) : NULL;
    if (*a->reason && !reason)
        return ERR_NOT_ENOUGH_MEMORY;
    free(r->client->request_reason);
    r->client->request_reason = reason;
    request_reply(r, ERR_SUCCESS);
    return REQUEST_PENDING;
}
