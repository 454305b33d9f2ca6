/* SPDX-License-Identifier: MIT */
#ifndef CLI_WATCH_BATCH_H
#define CLI_WATCH_BATCH_H

#include <clusport.h>
#include <jansson.h>

#include "base/buffer.h"
#include "cli/requests/deadline.h"

/* The key of the filter by which `watch` asks for "port.current" itself. No hook gets that. */
constexpr DWORD_PTR WATCH_OWN_KEY = 1;

/* A batch has the events for one run of a hook: one event, or a burst with --batch. */
struct hook_batch {
    struct buffer lines;
    uint64_t count;
    uint64_t change_count; /* number of its events that are changes of the cluster */
    ULONGLONG first_revision;
    ULONGLONG first_change; /* revision of its first change of the cluster, or 0 */
    int64_t time_ns;        /* time of its last change, or 0 */
    ULONGLONG turn;         /* with --once-per-cluster; 0 if it has only port.stale */
    bool has_loss;          /* it has port.lost */
    bool has_initial;       /* it has events of a snapshot */
    bool has_current;       /* it has port.current, perhaps by WATCH_OWN_KEY */
};

struct hook_batch_source {
    HCHANGE port;
    bool is_of_reader;               /* a snapshot can begin at any time */
    bool awaits_snapshot;            /* the port has yet to deliver the end of its snapshot */
    ULONGLONG head;                  /* if it is not 0, only stored events up to it are awaited */
    const struct deadline *deadline; /* of the whole watch */
};

/* Drops the earlier events if this one begins another turn, which repeats or replaces them. */
void hook_batch_add(struct hook_batch *b, const CLUSPORT_NOTIFICATION *n);
/* Adds `first`, which is NULL after an empty snapshot, and the rest of its burst, up to `max_count`
 * events. Returns a Win32 code, and WAIT_TIMEOUT if the snapshot is incomplete at the deadline. */
DWORD hook_batch_collect(struct hook_batch *b, const CLUSPORT_NOTIFICATION *first,
                         struct hook_batch_source *s, uint64_t max_count);
const char *hook_batch_lines(const struct hook_batch *b);  /* a newline is between two events */
json_t *hook_batch_last_event(const struct hook_batch *b); /* returns NULL if it has none */
/* Returns a malloc'ed text such as "resource.state web (revision 17)". */
char *hook_batch_summary(const struct hook_batch *b);
void hook_batch_fini(struct hook_batch *b);

#endif
