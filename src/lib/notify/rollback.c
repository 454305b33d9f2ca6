/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <string.h>

#include "base/error.h"
#include "base/macro.h"
#include "lib/notify/port.h"
#include "lib/session/internal.h"
#include "rpc/rpc_interface.h"

/* A history that is rolled back, as with the snapshots of virtual machines, keeps its name and uses
 * its revisions again. So a port is in doubt while its node lacks the last change that it knows of.
 * A node that only lags gets that very change, at the latest with a sync. If the node gets another
 * change with that revision, or still has none after a sync, the port reports a loss.
 *
 * The time of a change tells it from another one. A stored position has it too. If the feed has
 * passed that revision and lacks the change, as a new copy does, the journal decides.
 *
 * A node that has lost its journal lags as far as a node can. Its empty journal has a name of its
 * own, until it copies the cluster's. So a name counts only when the journal has a change, and
 * until then the port's reader is paused. */

static void report_rollback_locked(struct notify_port *p)
{
    _cleanup_(feed_unrefp) struct feed *feed = feed_ref(p->reader.feed);
    const bool has_moved_on = p->port->revision > p->doubt.revision + 1;
    port_begin_history(p->port, has_moved_on ? p->port->revision : p->doubt.restart);
    port_reader_begin_history(&p->reader, feed);
    p->doubt = (struct notify_doubt){0};
}

/* Ends the doubt. `time_ns` is that of the change with its revision, or 0 if that is gone. */
static void end_doubt_locked(struct notify_port *p, int64_t time_ns)
{
    if (time_ns != 0 && time_ns != p->doubt.time_ns)
        report_rollback_locked(p);
    else
        p->doubt = (struct notify_doubt){0};
}

static bool has_reached_doubt_locked(const struct notify_port *p)
{
    return p->doubt.revision > 0 && !p->reader.is_paused &&
           feed_head_revision(p->reader.feed) >= p->doubt.revision;
}

/* Ends the doubt if the feed has reached its revision, unless that needs the journal. */
static void compare_doubted_change_locked(struct notify_port *p)
{
    if (p->reader.is_paused && feed_head_revision(p->reader.feed) > 0) {
        if (*p->kept_history && strcmp(p->kept_history, p->history) != 0)
            report_rollback_locked(p);
        p->reader.is_paused = false;
    }
    if (!has_reached_doubt_locked(p))
        return;
    const struct notify_doubt d = p->doubt;
    const int64_t time_ns = d.time_ns ? port_reader_time_in_feed(&p->reader, d.revision) : 0;
    if (time_ns != 0 || d.time_ns == 0)
        end_doubt_locked(p, time_ns);
}

/* Reads the time of a change from the journal of the port's connection; it is 0 if the change is no
 * longer stored. It releases the lock in the meantime. Returns a Win32 code. */
static uint32_t read_stored_time_locked(struct notify_port *p, struct session *s, uint64_t revision,
                                        int64_t *ret)
{
    const uint64_t generation = p->generation;
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    struct private_ReadJournal a = {.from = (int64_t)revision, .max_bytes = 1};
    uint32_t error = ERR_RPC_S_SERVER_UNAVAILABLE;
    pthread_mutex_unlock(&p->lock);
    struct rpc_client *client = session_present_client(s);
    if (client && session_generation(s) == generation)
        error = rpc_client_call(client, &rpc_private, &private_op_ReadJournal, &a, &arena);
    session_client_unrefp(&client);
    pthread_mutex_lock(&p->lock);
    if (p->state != NOTIFY_BOUND || p->generation != generation)
        return ERR_RPC_S_SERVER_UNAVAILABLE;
    if (error != 0 || a.result != 0)
        return error ?: a.result;
    *ret = port_find_change_time(&(struct buffer){.data = a.changes.data, .size = a.changes.size},
                                 0, revision);
    return 0;
}

/* Works like compare_doubted_change_locked(), but asks the journal if necessary. It then releases
 * the lock in the meantime. Returns a Win32 code. */
static uint32_t compare_stored_change_locked(struct notify_port *p, struct session *s)
{
    const bool has_reached = has_reached_doubt_locked(p);
    compare_doubted_change_locked(p);
    const uint64_t revision = p->doubt.revision;
    int64_t time_ns;
    if (!has_reached || revision == 0)
        return 0;
    const uint32_t error = read_stored_time_locked(p, s, revision, &time_ns);
    if (error == 0 && p->doubt.revision == revision)
        end_doubt_locked(p, time_ns);
    return error;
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
static bool mark_doubts(struct session *s, uint64_t generation)
{
    bool has_any = false;
    for (struct notify_port *p = NULL; (p = notify_port_after(p));) {
        pthread_mutex_lock(&p->lock);
        if (is_in_doubt_locked(p, s, generation)) {
            p->doubt.is_asked = true;
            compare_stored_change_locked(p, s); /* after a failure the doubt stays */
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
    p->doubt.time_ns = port_reader_recall_time(&p->reader, p->doubt.revision);
}

static uint32_t check_first_position_locked(struct notify_port *p, struct session *s,
                                            struct change_stamp given)
{
    p->reader.known = given;
    if (p->doubt.revision == 0)
        p->doubt.restart = port_reader_end(&p->reader);
    p->doubt.revision = given.revision;
    p->doubt.time_ns = given.time_ns;
    const uint32_t error = compare_stored_change_locked(p, s);
    return error || !notify_rollback_has_doubt_locked(p) ? error
                                                         : notify_session_check_ports(p->session);
}

/* A copy of the feed begins after the position. If this fails, the position only lacks its time. */
static void learn_first_position_locked(struct notify_port *p, struct session *s, uint64_t revision)
{
    int64_t time_ns;
    if (port_reader_recall_time(&p->reader, revision) == 0 &&
        read_stored_time_locked(p, s, revision, &time_ns) == 0 && time_ns != 0)
        p->reader.known = (struct change_stamp){revision, time_ns};
}

uint32_t notify_rollback_begin(struct notify_port *p, struct session *s, int64_t time_ns)
{
    const bool has_copy = session_copies_feed(s);
    uint32_t error = 0;
    pthread_mutex_lock(&p->lock);
    const bool has_position = p->state == NOTIFY_BOUND && !p->port->new_history &&
                              !p->awaits_snapshot && p->port->revision > 1;
    const uint64_t revision = has_position ? p->port->revision - 1 : 0;
    if (has_position && time_ns != 0)
        error = check_first_position_locked(p, s, (struct change_stamp){revision, time_ns});
    else if (has_position && has_copy && !notify_rollback_has_doubt_locked(p))
        learn_first_position_locked(p, s, revision);
    pthread_mutex_unlock(&p->lock);
    return error;
}

uint32_t notify_rollback_check_locked(struct notify_port *p, uint64_t restart)
{
    p->doubt.restart = restart;
    p->doubt.is_asked = false;
    compare_doubted_change_locked(p);
    return notify_rollback_has_doubt_locked(p) ? notify_session_check_ports(p->session) : 0;
}
