/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <string.h>

#include "base/macro.h"
#include "lib/notify_port.h"
#include "lib/session_internal.h"
#include "rpc/rpc_interface.h"

/* A history that is rolled back, as with the snapshots of virtual machines, keeps its name and uses
 * its revisions again. So a port is in doubt while its node lacks the last change that it knows of.
 * A node that only lags gets that very change, at the latest with a sync. If the node gets another
 * change with that revision, or still has none after a sync, the port reports a loss.
 *
 * A node that has lost its journal lags as far as a node can. Its empty journal has a name of its
 * own, until it copies the cluster's. So a name counts only when the journal has a change, and
 * until then the port's reader is paused. */

/* Returns 0 if the feed does not have the change. */
static int64_t read_change_time(const struct feed *feed, uint64_t revision)
{
    _cleanup_(buffer_fini) struct buffer chunk = {0};
    struct feed_cursor cursor;
    struct change c;
    if (feed_seek(feed, revision, &cursor) < 0)
        return 0;
    if (feed_read(feed, &cursor, NULL, CHANGE_HEAD_SIZE, &chunk) != FEED_RECORD)
        return 0;
    for (size_t at = 0, size; chunk.size - at >= CHANGE_ALIGNMENT; at += size) {
        size = change_size(chunk.data + at);
        if (size == 0 || size > chunk.size - at || change_decode(chunk.data + at, size, &c) < 0)
            return 0;
        if (c.revision == revision)
            return c.time_ns;
    }
    return 0;
}

static void report_rollback_locked(struct notify_port *p)
{
    _cleanup_(feed_unrefp) struct feed *feed = feed_ref(p->reader.feed);
    const bool has_moved_on = p->port->revision > p->doubt.revision + 1;
    port_begin_history(p->port, has_moved_on ? p->port->revision : p->doubt.restart);
    port_reader_begin_history(&p->reader, feed);
    p->doubt = (struct notify_doubt){0};
}

/* Ends the doubt if the feed has reached its revision. */
static void compare_doubted_change_locked(struct notify_port *p)
{
    if (p->reader.is_paused && feed_head_revision(p->reader.feed) > 0) {
        if (*p->kept_history && strcmp(p->kept_history, p->history) != 0)
            report_rollback_locked(p);
        p->reader.is_paused = false;
    }
    const struct notify_doubt d = p->doubt;
    if (d.revision == 0 || p->reader.is_paused || feed_head_revision(p->reader.feed) < d.revision)
        return;
    const int64_t time_ns = d.time_ns ? read_change_time(p->reader.feed, d.revision) : 0;
    if (time_ns != 0 && time_ns != d.time_ns)
        report_rollback_locked(p);
    else
        p->doubt = (struct notify_doubt){0};
}

bool notify_rollback_has_doubt_locked(const struct notify_port *p)
{
    return p->doubt.revision > 0 || p->reader.is_paused;
}

static bool is_in_doubt_locked(const struct notify_port *p, const struct session *s,
                               uint64_t generation)
{
    return p->state == NOTIFY_BOUND && p->session->session == s && p->generation == generation &&
           notify_rollback_has_doubt_locked(p);
}

/* Marks the doubts that the next sync decides. Returns whether there are any. */
static bool mark_doubts(const struct session *s, uint64_t generation)
{
    bool has_any = false;
    for (struct notify_port *p = NULL; (p = notify_port_after(p));) {
        pthread_mutex_lock(&p->lock);
        if (is_in_doubt_locked(p, s, generation)) {
            p->doubt.is_asked = true;
            compare_doubted_change_locked(p);
            if (notify_rollback_has_doubt_locked(p))
                has_any = true;
            else
                notify_port_changed_locked(p);
        }
        pthread_mutex_unlock(&p->lock);
    }
    return has_any;
}

static void report_to_ports_ahead(const struct session *s, uint64_t generation, uint64_t head)
{
    for (struct notify_port *p = NULL; (p = notify_port_after(p));) {
        pthread_mutex_lock(&p->lock);
        if (is_in_doubt_locked(p, s, generation) && p->doubt.is_asked && !p->reader.is_paused &&
            head < p->doubt.revision) {
            report_rollback_locked(p);
            notify_port_changed_locked(p);
        }
        pthread_mutex_unlock(&p->lock);
    }
}

bool notify_read_cluster_head(struct session *s, uint64_t generation, uint64_t *ret)
{
    _cleanup_(session_client_unrefp) struct rpc_client *client = session_present_client(s);
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    struct private_Sync a = {0};
    if (!client || session_generation(s) != generation || service_check_quorum(client) != 0)
        return false;
    if (rpc_client_call(client, &rpc_private, &private_op_Sync, &a, &arena) != 0 || a.result != 0)
        return false;
    *ret = (uint64_t)a.revision;
    return true;
}

bool notify_rollback_settle(struct session *s)
{
    const uint64_t generation = session_generation(s);
    uint64_t head;
    if (!mark_doubts(s, generation))
        return true;
    if (notify_read_cluster_head(s, generation, &head))
        report_to_ports_ahead(s, generation, head);
    return false;
}

const char *notify_rollback_history_locked(const struct notify_port *p)
{
    return p->reader.is_paused ? p->kept_history : p->history;
}

void notify_rollback_pause_locked(struct notify_port *p, const char *history)
{
    if (p->reader.is_paused)
        return;
    snprintf(p->kept_history, sizeof(p->kept_history), "%s", history);
    p->reader.is_paused = true;
    p->reader.expected = MAX(p->reader.expected, p->port->revision);
}

void notify_rollback_note_locked(struct notify_port *p)
{
    compare_doubted_change_locked(p);
    if (p->doubt.revision > 0)
        return;
    p->doubt.revision = MAX(port_reader_end(&p->reader), p->port->revision) - 1;
    p->doubt.time_ns = read_change_time(p->reader.feed, p->doubt.revision);
}

uint32_t notify_rollback_check_locked(struct notify_port *p, uint64_t restart)
{
    p->doubt.restart = restart;
    p->doubt.is_asked = false;
    compare_doubted_change_locked(p);
    return notify_rollback_has_doubt_locked(p) ? notify_session_check_ports(p->session) : 0;
}
