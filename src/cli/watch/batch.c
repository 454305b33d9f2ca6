/* SPDX-License-Identifier: MIT */
#include "cli/watch/batch.h"

#include <string.h>

#include "base/macro.h"
#include "cli/text/text.h"
#include "cli/watch/stored_events.h"

/* A burst ends at a pause, or when it is too old or too large. A notice of the port ends it too, so
 * that the hook learns of it at once, and finds it in its variables. But nothing ends it within a
 * snapshot: a hook would take a part for the whole state. */

#define PAUSE_MS 200u
#define LONGEST_MS 2000u
#define LARGEST_SIZE (16u << 20)

void hook_batch_add(struct hook_batch *b, const CLUSPORT_NOTIFICATION *n)
{
    if (n->ullTurn && b->turn && n->ullTurn != b->turn) {
        hook_batch_fini(b);
        *b = (struct hook_batch){};
    }
    b->turn = n->ullTurn ?: b->turn;
    b->has_current |= strcmp(n->pszKind, "port.current") == 0;
    if (n->dwKey == WATCH_OWN_KEY)
        return;
    if (b->count++ == 0)
        b->first_revision = n->ullRevision;
    else
        b->lines.data[b->lines.size - 1] = '\n'; /* in place of the NUL */
    if (buffer_append(&b->lines, n->pszFormatted, strlen(n->pszFormatted) + 1) < 0)
        or_exit(NULL);
    if (n->ullRevision && !n->fInitial) {
        b->first_change = b->first_change ?: n->ullRevision;
        b->change_count++;
        b->time_ns = n->llTime;
    }
    b->has_initial |= n->fInitial;
    b->has_loss |= strcmp(n->pszKind, "port.lost") == 0;
}

static bool is_within_snapshot(const struct hook_batch *b, struct hook_batch_source *s)
{
    CLUSPORT_POSITION position = {.cbSize = sizeof(position)};
    s->awaits_snapshot = (s->is_of_reader ? b->has_initial : s->awaits_snapshot) &&
                         ClusportGetPosition(s->port, &position) == ERROR_IO_PENDING;
    return s->awaits_snapshot;
}

DWORD hook_batch_collect(struct hook_batch *b, const CLUSPORT_NOTIFICATION *first,
                         struct hook_batch_source *s, uint64_t max_count)
{
    const struct deadline end = deadline_after(LONGEST_MS);
    bool has_notice = first && !*first->pszObject;
    if (first)
        hook_batch_add(b, first);
    for (;;) {
        const bool is_complete = has_notice || b->count >= max_count ||
                                 b->lines.size >= LARGEST_SIZE || deadline_left(&end) == 0;
        const bool must_go_on = is_within_snapshot(b, s);
        if (is_complete && !must_go_on)
            return ERROR_SUCCESS;
        const DWORD pause_ms = must_go_on ? PAUSE_MS : MIN(PAUSE_MS, deadline_left(&end));
        const DWORD wait_ms = MIN(pause_ms, deadline_left(s->deadline));
        CLUSPORT_NOTIFICATION *n;
        const DWORD r = s->head > 0 ? next_stored_notification(s->port, s->head, &n)
                                    : ClusportGetNotification(s->port, wait_ms, &n);
        if (r == ERROR_SUCCESS) {
            hook_batch_add(b, n);
            has_notice = !*n->pszObject;
            ClusportFreeNotification(n);
        } else if (r == WAIT_TIMEOUT && !is_within_snapshot(b, s)) {
            return ERROR_SUCCESS;
        } else if (r != WAIT_TIMEOUT || wait_ms == 0) {
            return r;
        }
    }
}

const char *hook_batch_lines(const struct hook_batch *b)
{
    return b->count > 0 ? (const char *)b->lines.data : "";
}

json_t *hook_batch_last_event(const struct hook_batch *b)
{
    const char *lines = hook_batch_lines(b), *before = strrchr(lines, '\n');
    return *lines ? or_exit(json_loads(before ? before + 1 : lines, JSON_ALLOW_NUL, NULL)) : NULL;
}

char *hook_batch_summary(const struct hook_batch *b)
{
    json_auto_t *event = hook_batch_last_event(b);
    if (!event)
        return or_exit(strdup("the empty state"));
    return formatted_text("%s%s %s (revision %lld)",
                          b->count > 1 ? "the batch that ends with " : "",
                          json_text_field(event, "kind"), json_text_field(event, "name"),
                          (long long)json_number_field(event, "revision"));
}

void hook_batch_fini(struct hook_batch *b)
{
    buffer_fini(&b->lines);
}
