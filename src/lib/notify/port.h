/* SPDX-License-Identifier: MIT */
#ifndef LIB_NOTIFY_PORT_H
#define LIB_NOTIFY_PORT_H

#include <pthread.h>
#include <stdint.h>

#include "clusport.h"
#include "lib/object.h"
#include "lib/session/session.h"
#include "port/port.h"
#include "port/port_table.h"
#include "port/reader.h"
#include "windows/handles.h"

/* A notification port of the library, to which an HCHANGE refers. notify/port.c describes it. */
enum notify_state { NOTIFY_UNBOUND, NOTIFY_BOUND, NOTIFY_CLOSING, NOTIFY_CLOSED };

#define NOTIFY_HISTORY_SIZE 32 /* as in CLUSPORT_POSITION */

/* The last change that a port knows of, until its node has that too: see notify/rollback.c. */
struct notify_doubt {
    uint64_t revision; /* 0 if there is no doubt */
    int64_t time_ns;   /* 0 if it is unknown */
    uint64_t restart;  /* the port continues with this revision after a rollback */
    bool is_asked;     /* the doubt is older than the running sync */
};

/* The service's answer to FeedState. */
struct notify_feed_state {
    uint64_t head; /* revision of its last change */
    bool lacks_states;
    char obstacle[32]; /* a reason of "port.stale", or "" */
};

/* The service's last answer to a port that asks whether it is current: see notify/lease.c. */
struct notify_lease {
    int64_t asked_ms; /* time of the question, by CLOCK_BOOTTIME; 0 if the answer gave no lease */
    struct notify_feed_state feed;
};

struct notify_port {
    struct handle_object handle; /* the first field */
    void *api_handle;
    enum port_version version;
    enum notify_state state;
    uint32_t inside; /* threads in notify_port_wait_and_lock() */
    pthread_mutex_t lock;
    struct feed_waiters waiters;
    struct notify_event *event; /* NULL until a thread asks for a descriptor */
    /* NULL and 0 until NOTIFY_BOUND, and again when NOTIFY_CLOSED. */
    struct notify_session *session;
    struct port *port;
    struct port_reader reader;
    struct port_source *source;   /* the reader, or the format in front of it */
    struct notify_format *format; /* set before the program gets the handle, or NULL */
    struct notify_turn *turn;     /* likewise, for a port of a named reader */
    struct notify_states *states; /* likewise, for a state port, which is never bound */
    bool is_alarm;                /* it wakes a state port: see notify/alarm.h */
    uint64_t generation;          /* generation of the connection of reader.feed */
    const char *history;          /* history of the same connection; owned by the session */
    uint64_t first_own_revision;  /* earlier changes may come from the feed of an older one */
    /* While the reader is paused, this is the history of the position, or "" for any. */
    char kept_history[NOTIFY_HISTORY_SIZE];
    struct notify_doubt doubt;
    struct notify_lease lease;
    bool awaits_snapshot;
    bool is_snapshot_too_large; /* the port has stopped asking for it */
    struct port_table_slot *slot;
    int64_t retry_ns;                 /* after FETCH_FAILED: time of the next attempt */
    int64_t fetch_due_ns;             /* with FETCH_ASKED: when a snapshot stops waiting for it */
    int64_t close_due_ns;             /* 0, or when a close stops waiting: see notify/close.c */
    struct notify_port *next, **link; /* the list of ports, under its lock */
};

#define NOTIFY_V1 (1u << PORT_V1)
#define NOTIFY_V2 (1u << PORT_V2)
#define NOTIFY_CLUSPORT (1u << PORT_CLUSPORT)
#define NOTIFY_ANY (NOTIFY_V1 | NOTIFY_V2 | NOTIFY_CLUSPORT) /* any port that delivers events */
#define NOTIFY_STATES 1u

/* Creates a port that is not bound to a cluster yet. Returns 0 or a Win32 code. */
uint32_t notify_port_create(enum port_version version, HCHANGE *ret);
/* Returns an open port with one of these versions (NOTIFY_*), or NULL. The caller releases it with
 * notify_port_unref(). */
struct notify_port *notify_port_acquire(HCHANGE h, unsigned versions);
void notify_port_unref(struct notify_port *p); /* p may be NULL; the caller holds no lock */
void notify_port_close(HCHANGE h);
/* notify/clusport.c: works as ClusportCreatePort(). An alarm's snapshots are empty. */
uint32_t notify_port_create_with_filters(struct api_object *cluster, const CLUSPORT_FILTER *filters,
                                         DWORD count, const CLUSPORT_OPTIONS *options,
                                         bool is_alarm, HCHANGE *ret);

/* Adds all registrations or none of them, through the handle o. It sets their owner, parent and
 * owner_name. A `from` of 0 becomes the next revision. `snapshot` is for port_set_snapshot(), or
 * NULL. Returns a Win32 code. */
uint32_t notify_port_register(struct notify_port *p, struct api_object *o,
                              struct port_registration *registrations, size_t count,
                              struct buffer *snapshot);

/* Makes the port first report a new history, because the program asked for the events after
 * `reached` in a different one. */
void notify_port_forget_history(struct notify_port *p, uint64_t reached, uint64_t restore_revision);

/* Makes a new port keep its position in `history`, or in any for "", until its node's journal has a
 * change. Returns 0 or ERROR_NOT_ENOUGH_MEMORY. */
uint32_t notify_port_await_history(struct notify_port *p, const char *history);

/* Waits for the next notification. After 0, *ret is valid, and the port is locked until
 * notify_port_unlock(). After other results it is not locked: WAIT_TIMEOUT, ERROR_INVALID_HANDLE if
 * the port was closed, or the reason why the changes could not be read. A range of lost changes
 * causes a notification even if no registration asks for it. */
uint32_t notify_port_wait_and_lock(struct notify_port *p, DWORD milliseconds,
                                   struct port_notification *ret);
/* Unlocks the port. `consume` means that the program has received the notification, so that the
 * next call returns the next one. */
void notify_port_unlock(struct notify_port *p, bool consume);

/* ---- with the port locked ---- */

/* Moves past the notification that a thread has waited for. Returns whether another is there. */
bool notify_port_next_locked(struct notify_port *p, struct port_notification *ret);
bool notify_port_ready_locked(struct notify_port *p); /* returns whether a call would not wait */
/* Works like port_position(). A port that waits for its turn or for a snapshot has none. */
bool notify_port_position_locked(const struct notify_port *p, uint64_t *ret_revision);
/* Switches to the feed of a newer connection. The port reports RECONNECT after all changes of the
 * old feed. If the new node lacks changes that the old one had, the port waits for it, unless the
 * whole cluster lacks them. */
void notify_port_switch_feed_locked(struct notify_port *p, struct feed *feed, uint64_t generation);
/* Makes waiting threads check the port again after a change outside the feed. It releases the lock
 * in the meantime. */
void notify_port_changed_locked(struct notify_port *p);

/* ---- notify/close.c: how long the HANDLE_CLOSE of a cluster handle waits for changes ---- */

/* Begins the wait anew, because the port asks for the next chunk of the journal. */
void notify_close_postpone_locked(struct notify_port *p);
/* Ends the wait of a port that has nothing to deliver. Returns whether it has something now. */
bool notify_close_give_up_locked(struct notify_port *p);

/* ---- notify/rollback.c: tells a cluster that was rolled back from a node that lags ---- */

/* Returns the history in which the port's position counts. */
const char *notify_rollback_history_locked(const struct notify_port *p);
/* Keeps the position in `history` while the node's journal is empty. A check must follow. */
void notify_rollback_pause_locked(struct notify_port *p, const char *history);
/* Makes a new port report a loss, now or later, unless the change at its position has this time.
 * With 0 it only learns that time. Returns a Win32 code. The caller holds no lock. */
uint32_t notify_rollback_begin(struct notify_port *p, struct session *s, int64_t time_ns);
/* Notes the last change that the port knows of. */
void notify_rollback_note_locked(struct notify_port *p);
/* Makes the port report a loss and continue at `restart`, now or later, if the cluster lacks the
 * noted change. Returns 0 or ERROR_NOT_ENOUGH_MEMORY. */
uint32_t notify_rollback_check_locked(struct notify_port *p, uint64_t restart);

bool notify_rollback_has_doubt_locked(const struct notify_port *p);
/* Asks the cluster about the doubts of a session's ports. Returns true when none is left. The
 * caller holds no lock. */
bool notify_rollback_settle(struct session *s);
/* Makes a sync. Returns whether this connection has told the last revision of the whole cluster.
 * The caller holds no lock. */
bool notify_read_cluster_head(struct session *s, uint64_t generation, uint64_t *ret);

/* ---- notify/lease.c: whether a port still hears from its service ---- */

/* Returns whether this is an open port of the session that asks whether it is current. */
bool notify_port_wants_lease_locked(const struct notify_port *p, const struct session *s);
/* Waits a moment for the first lease of a new port that wants one, so that the port does not begin
 * with a needless "port.stale". The caller holds no lock. */
void notify_lease_await(struct notify_port *p);
/* Returns the end of the lease by CLOCK_MONOTONIC, or INT64_MAX without one. A thread reads it
 * before it peeks, and then waits no longer. */
int64_t notify_lease_end_ns_locked(const struct notify_port *p);
/* Returns why the port does not follow the cluster, or NULL. */
const char *notify_stale_reason_locked(const struct notify_port *p);
/* Asks the service if a lease is due. Returns true when no port of the session wants one. The
 * caller holds no lock. */
bool notify_leases_renew(struct session *s);
/* Asks the service about its feed, and returns a Win32 code. The call reconnects if `generation` is
 * 0, and otherwise needs that connection. The caller holds no lock. */
uint32_t notify_read_feed_state(struct session *s, uint64_t generation,
                                struct notify_feed_state *ret);

/* ---- notify/snapshot.c: the first events of a port; the caller holds no lock ---- */

/* All zeroes is a snapshot without filters, which has only a revision. */
struct notify_snapshot {
    struct buffer filters; /* in their wire form */
    size_t filter_count;
    struct pattern_total patterns;
    struct kind_set kinds; /* of all filters */
    /* The answer may have more records than the filters want. */
    uint64_t next_revision;
    struct buffer records;
};

void notify_snapshot_fini(struct notify_snapshot *snapshot);
/* Copies a filter. notify_snapshot_read() reports a lack of memory. */
void notify_snapshot_add_filter(struct notify_snapshot *snapshot, const struct snapshot_filter *f);
uint32_t notify_snapshot_read(struct session *s, struct notify_snapshot *snapshot); /* Win32 code */
/* Reads the snapshot for the registrations of a new port into an empty *ret, and adapts their
 * initial_kinds to the service. Returns a Win32 code. */
uint32_t notify_snapshot_read_first(struct session *s, struct port_registration *registrations,
                                    size_t count, struct notify_snapshot *ret);
/* Makes a new port deliver nothing until the states are known, and then a snapshot. Returns 0 or
 * ERROR_NOT_ENOUGH_MEMORY. */
uint32_t notify_snapshot_await(struct notify_port *p);
/* Gives the waiting ports of a session their snapshot, if the states are known. Returns true when
 * none waits. */
bool notify_snapshots_supply(struct session *s);

/* ---- notify/selection.c: what a selection needs to know of the present objects ---- */

/* Gives a new port its groups, and sets the thread's reason if a selection matches nothing. Returns
 * a Win32 code. The caller holds no lock. */
uint32_t notify_selection_begin(struct notify_port *p, struct session *s,
                                const struct port_registration *registrations, size_t count);
/* Takes the next step for a port that lacks its groups. Returns 0 or ERROR_NOT_ENOUGH_MEMORY. */
uint32_t notify_selection_trace_locked(struct notify_port *p);
/* Reads the groups for the session's ports that need them. Returns true when none does. The caller
 * holds no lock. */
bool notify_groups_supply(struct session *s);

/* ---- notify/session.c: common data of the ports of one session ---- */

struct notify_session {
    struct session *session; /* a reference */
    struct notify_session *next;
    uint32_t references;
    /* The table lists the session's ports for the service. It is NULL for a remote cluster, or if
     * its allocation failed. */
    struct port_table *table;
    uint64_t shared; /* generation of the connection whose service reads the table */
    /* notify/event.c */
    struct notify_event_thread {
        pthread_mutex_t lock;
        struct feed_waiters waiters;
        pthread_t id;
        bool runs, stop, look_again;
        /* While it waits, these say for what, and when it looks again at the latest. */
        const struct feed *feed;
        uint32_t bits;
        int64_t until_ns;
    } events;
};

/* The caller of these functions holds no lock, except where noted. The first notify_session_open()
 * begins to watch the connection, and shares the table of ports with the service. It returns a
 * Win32 code. */
uint32_t notify_session_open(struct session *s, struct notify_session **ret);
/* The caller may hold locks. */
struct notify_session *notify_session_ref(struct notify_session *ns);
void notify_session_unref(struct notify_session *ns); /* accepts NULL */
/* Makes a thread of the session settle the doubts of its ports, supply their snapshots and renew
 * their leases, for as long as there are any. The caller may hold locks. Returns 0 or
 * ERROR_NOT_ENOUGH_MEMORY. */
uint32_t notify_session_check_ports(struct notify_session *ns);

/* Iterates over all open ports: for (p = NULL; (p = notify_port_after(p));). Each call releases its
 * argument and references the next port, so the loop must run to its end. The caller holds no
 * lock. */
struct notify_port *notify_port_after(struct notify_port *previous);

/* ---- notify/event.c: a descriptor that is readable while a call would not wait ---- */

uint32_t notify_event_get(struct notify_port *p, int *ret_fd, HANDLE *ret_handle);
void notify_event_update_locked(struct notify_port *p); /* the port must have a descriptor */
void notify_event_close(struct notify_event *e);        /* accepts NULL */
/* Starts the thread that updates the descriptors of a session's ports. The caller may hold the
 * locks of ports. Returns a Win32 code. */
uint32_t notify_event_thread_start(struct notify_session *ns);
/* Makes the thread check the ports again. Call it when a port has new wake bits or a different
 * feed. */
void notify_event_thread_look(struct notify_session *ns);
/* Does that only if the thread's present wait would miss something of this port, which is locked
 * and has an updated descriptor. */
void notify_event_thread_follow_locked(const struct notify_port *p);
void notify_event_thread_stop(struct notify_session *ns); /* the caller holds no lock */

static inline void notify_port_unrefp(struct notify_port **p)
{
    notify_port_unref(*p);
}

static inline void notify_session_unrefp(struct notify_session **ns)
{
    notify_session_unref(*ns);
}

#endif
