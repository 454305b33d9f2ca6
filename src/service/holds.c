/* SPDX-License-Identifier: MIT */
#include "service/holds.h"

#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <sys/pidfd.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/macro.h"
#include "base/proc.h"
#include "base/text.h"
#include "model/reader.h"
#include "service/conditions.h"

/* The library's thread asks every second, however slow the program is. So silence means a stopped
 * process. One that answers is never replaced: that would repeat its event beside a live call, and
 * probably hang the next copy too. */
constexpr int SILENT_MS = 30000;
constexpr uint32_t STUCK_MS = 15000; /* beyond the port's limit */
/* A process closes its connections a moment before it has exited. */
constexpr uint64_t FIRST_LOOK_USEC = 5000;
constexpr uint64_t LAST_LOOK_USEC = 1000000;

struct hold {
    struct hold *next;
    char holder[HOLDER_SIZE];
    char program[PROGRAM_TEXT_SIZE]; /* for people */
    uint32_t wait_ms, leader;        /* what was confirmed, and by which node */
    int64_t asked_ms;                /* CLOCK_MONOTONIC */
    int64_t stuck_since_ns;          /* since 1970, or 0 */
    char name[];
};

/* ---- processes ---- */

void hold_describe_process(const struct service *s, uint32_t pid, char ret[HOLDER_SIZE])
{
    struct proc_stat stat;
    snprintf(ret, HOLDER_SIZE, "%s/%" PRIu32 "/%" PRIu64, s->options->node_name, pid,
             proc_read_stat((pid_t)pid, &stat) ? stat.start_ticks : 0);
}

void hold_describe_program(const struct principal *program, char ret[PROGRAM_TEXT_SIZE])
{
    if (program->pid != 0)
        snprintf(ret, PROGRAM_TEXT_SIZE, "process %" PRIu32 " (%s)", program->pid,
                 program->program);
    else
        snprintf(ret, PROGRAM_TEXT_SIZE, "a program of %s", program->name);
    text_make_utf8(ret);
}

/* Returns the pid of a described process, or 0. Its start is 0 if that was unknown. */
static pid_t parse_local_process(const char *local, uint64_t *ret_start_ticks)
{
    const char *numbers = local ? strchr(local, '/') : NULL;
    char *end = NULL;
    const unsigned long pid = numbers ? strtoul(numbers + 1, &end, 10) : 0;
    *ret_start_ticks = end && *end == '/' ? strtoull(end + 1, NULL, 10) : 0;
    return pid <= INT32_MAX ? (pid_t)pid : 0;
}

/* Returns true only with proof. After a reboot the pid is unused, or has another start. */
static bool has_local_process_ended(const char *local)
{
    uint64_t start_ticks;
    struct proc_stat stat;
    const pid_t pid = parse_local_process(local, &start_ticks);
    if (pid == 0)
        return false;
    if (start_ticks != 0 && proc_read_stat(pid, &stat) && stat.start_ticks != start_ticks)
        return true;
    _cleanup_close_ int fd = pidfd_open(pid, 0);
    if (fd < 0)
        return errno == ESRCH;
    return poll(&(struct pollfd){.fd = fd, .events = POLLIN}, 1, 0) > 0;
}

/* Frees the readers of this node's programs that have exited. Returns whether to look again. */
static bool report_exited_holders(struct service *s)
{
    if (!pipeline_knows_states(s->pipeline))
        return true;
    bool has_any = false;
    for (size_t i = 0;; i++) { /* a request may change the model at once */
        const struct cluster *c = model_cluster(pipeline_model(s->pipeline));
        if (!c || i >= c->reader_count)
            return has_any;
        const struct cluster_reader *r = &c->readers[i];
        if (r->wait_ms == 0 || !reader_is_local_to(r, s->options->node_name))
            continue;
        has_any = true;
        if (!*r->holder && has_local_process_ended(r->local))
            own_request_once(s, &(struct model_command){.kind = COMMAND_END_READER,
                                                        .object_id = r->port,
                                                        .parent_id = r->port});
    }
}

/* ---- holds ---- */

static void give_up_silent_holders(struct service *s)
{
    const int64_t now_ms = clock_now_ms(CLOCK_MONOTONIC);
    for (struct hold **at = &s->holds; *at;) {
        if (now_ms - (*at)->asked_ms < SILENT_MS) {
            at = &(*at)->next;
            continue;
        }
        _cleanup_free_ struct hold *h = *at;
        *at = h->next;
        log_warning("reader_silent reader=%s program=%s consequence=%s", log_quote(h->name),
                    log_quote(h->program), log_quote("another program may take over"));
        own_request(s, &(struct model_command){.kind = COMMAND_END_READER, .object_id = h->holder});
    }
}

static int on_holds_due(sd_event_source *source, uint64_t, void *context)
{
    struct service *s = context;
    give_up_silent_holders(s);
    if (!report_exited_holders(s) && !s->holds)
        return 0;
    s->holds_look_usec = MIN(s->holds_look_usec * 2, LAST_LOOK_USEC);
    sd_event_source_set_time_relative(source, s->holds_look_usec);
    sd_event_source_set_enabled(source, SD_EVENT_ONESHOT);
    return 0;
}

/* Without the timer the leader's wait still ends a reservation. */
void holds_watch(struct service *s)
{
    s->holds_look_usec = FIRST_LOOK_USEC;
    if (!s->holds_timer && sd_event_add_time(s->loop, &s->holds_timer, CLOCK_MONOTONIC, 0,
                                             FIRST_LOOK_USEC, on_holds_due, s) < 0)
        return;
    sd_event_source_set_time_relative(s->holds_timer, FIRST_LOOK_USEC);
    sd_event_source_set_enabled(s->holds_timer, SD_EVENT_ONESHOT);
}

static struct hold **find_hold(struct service *s, const char *name)
{
    struct hold **at = &s->holds;
    while (*at && !text_equal((*at)->name, name))
        at = &(*at)->next;
    return at;
}

bool hold_renew(struct service *s, const struct hold_report *report)
{
    struct hold *h = *find_hold(s, report->name);
    if (!h || strcmp(h->holder, report->holder) != 0)
        return false;
    h->asked_ms = clock_now_ms(CLOCK_MONOTONIC);
    if (report->overdue_ms < STUCK_MS)
        h->stuck_since_ns = 0;
    else if (h->stuck_since_ns == 0)
        h->stuck_since_ns = clock_now_ns(CLOCK_REALTIME);
    return h->wait_ms == report->wait_ms && h->leader == pipeline_leader(s->pipeline);
}

void hold_confirm(struct service *s, const struct hold_report *report)
{
    struct hold **at = find_hold(s, report->name);
    if (!*at) {
        const size_t size = strlen(report->name) + 1;
        if (!(*at = calloc(1, sizeof(**at) + size)))
            return;
        memcpy((*at)->name, report->name, size);
        holds_watch(s);
    }
    struct hold *h = *at;
    snprintf(h->holder, sizeof(h->holder), "%s", report->holder);
    hold_describe_program(report->program, h->program);
    h->wait_ms = report->wait_ms;
    h->leader = pipeline_leader(s->pipeline);
    hold_renew(s, report);
}

void holds_drop(struct service *s, const char *holder)
{
    for (struct hold **at = &s->holds; *at;) {
        if (!reader_holder_begins_with((*at)->holder, holder)) {
            at = &(*at)->next;
            continue;
        }
        _cleanup_free_ struct hold *h = *at;
        *at = h->next;
        holds_watch(s);
    }
}

void holds_fini(struct service *s)
{
    holds_drop(s, "");
    s->holds_timer = sd_event_source_disable_unref(s->holds_timer);
}

/* ---- what users see ---- */

int holds_append_conditions(json_t *list, const struct service *s)
{
    for (const struct hold *h = s->holds; h; h = h->next) {
        if (h->stuck_since_ns == 0)
            continue;
        _cleanup_free_ char *text = text_format(
            "the reader '%s' is stuck: %s has exceeded its time limit for an event, and later "
            "events wait",
            h->name, h->program);
        const struct service_condition c = {
            .kind = "reader-stuck",
            .subject = h->name,
            .node = s->options->node_name,
            .text = text,
            .since_ns = h->stuck_since_ns,
            .remedy = "Find out what that program waits for, or end it: then another copy takes "
                      "over, and repeats the event."};
        if (!text || conditions_append(list, c) < 0)
            return -1;
    }
    return 0;
}

static json_t *reader_to_json(const struct cluster_reader *r)
{
    const bool is_reserved = reader_is_reserved(r), is_free = !*r->holder && !is_reserved;
    const char *place = *r->holder ? r->holder : is_reserved ? r->local : NULL;
    const pid_t pid = is_free ? 0 : parse_local_process(r->local, &(uint64_t){0});
    return json_pack("{s:s, s:s, s:o, s:o, s:o, s:I, s:I}", "name", r->name, "state",
                     is_free       ? "free"
                     : is_reserved ? "reserved"
                                   : "held",
                     "node",
                     place ? json_stringn(place, (size_t)reader_node_length(place)) : json_null(),
                     "pid", pid ? json_integer(pid) : json_null(), "turn",
                     r->port ? json_integer((json_int_t)r->turn) : json_null(), "revision",
                     (json_int_t)r->revision, "wait_ms", (json_int_t)r->wait_ms);
}

int holds_add_readers(const struct model *m, json_t *status)
{
    const struct cluster *c = model_cluster(m);
    if (!c || c->reader_count == 0)
        return 0;
    json_auto_t *all = json_array();
    for (size_t i = 0; i < c->reader_count; i++)
        if (json_array_append_new(all, reader_to_json(&c->readers[i])) < 0)
            return -1;
    return json_object_set(status, "readers", all);
}
