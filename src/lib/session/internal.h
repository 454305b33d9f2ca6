/* SPDX-License-Identifier: MIT */
#ifndef LIB_SESSION_INTERNAL_H
#define LIB_SESSION_INTERNAL_H

#include <pthread.h>

#include "base/own_fd.h"
#include "lib/session/remote_cluster.h"
#include "lib/session/session.h"
#include "lib/shortcut.h"
#include "windows/last_error.h"

/* Declarations for the files session*.c. */

struct history {
    struct history *before;
    uint64_t from; /* first generation with this history */
    uint64_t restore_revision;
    char name[]; /* the journal's identity */
};

/* The state of session/majority.c. It is under the session's lock. */
struct majority_search {
    bool has_other_nodes; /* the session knows more than the connected node */
    bool is_checking;     /* a thread checks the node or searches, without the lock */
    int64_t due_ms;       /* time of the next check */
    int pause_ms;         /* last pause after a failed check; 0 while the node is usable */
    bool has_thread;
    pthread_t thread;
};

struct session {
    pthread_mutex_t lock;
    pthread_cond_t settled; /* signalled when `connecting` becomes false; uses CLOCK_MONOTONIC */
    unsigned references;    /* `references` and `next` are under the sessions_lock of session.c */
    struct session *next;
    /* Sessions with the same target are equal. It is the value of CLUSPORT_SOCKET, or the name of a
     * remote cluster with the Kerberos user. */
    char *target;
    bool is_named_by_user; /* the target comes from CLUSPORT_SOCKET */
    /* NULL if the addresses are sockets; set once, by session_open() */
    struct remote_cluster *remote;
    /* Only the connecting thread uses the addresses, and the index of the one that it tries
     * first. */
    struct address_list addresses;
    size_t first_address;
    char address[SESSION_ADDRESS_SIZE]; /* see session_address() */
    char *cluster_name;                 /* set once, by session_open() */
    struct history *history;            /* current history; NULL before the first connection */
    char *other;                        /* another history that answers instead, or NULL */
    int64_t other_since_ms;    /* only the connecting thread uses `other` and `other_since_ms` */
    unsigned timeout_ms;       /* time limit of a call */
    bool ending;               /* only the session's own threads remain, and must not wait */
    struct rpc_client *client; /* NULL without a connection */
    struct identity *identity; /* identity of the connecting thread; NULL if unknown */
    uint64_t generation;       /* number of the current or last connection; 0 at first */
    bool connecting;           /* a thread is connecting, without the lock */
    uint64_t attempts;         /* number of connection attempts that have begun */
    uint32_t connect_error;    /* result of the last attempt */
    char connect_reason[REASON_SIZE];
    int64_t lost_at_ms;         /* valid while `client` is NULL */
    bool has_hung;              /* the last connection ended with a call that timed out */
    char *request_reason;       /* see session_set_request_reason(); NULL if there has been none */
    uint64_t reason_generation; /* generation of the connection that has it, or 0 */
    struct listener_report *listener_reports; /* see session/report.c */
    struct majority_search majority;
    struct shortcut_session shortcut;
    struct { /* the last success of object_grant(), which holds for its connection */
        uint64_t generation;
        uint32_t desired, access;
    } grant;
    struct feed *feed;
    uint64_t feed_generation;
    struct feed_copy *copy;            /* NULL if the service has always sent its feed */
    const struct session_watch *watch; /* not NULL while the watch thread runs */
    uint64_t watched_from;             /* the generation when the watch began */
    pthread_t watcher;
    /* The ends of a pipe. Closing `stop` ends the watch. */
    struct own_fd stopped, stop;
    struct own_fd hang_up; /* the watch thread's copy of the connection's descriptor */
    pthread_t reader;
    bool reader_runs;
    struct session_read *reads, **reads_end;
    session_task *task; /* see session_repeat(); NULL while it runs */
    int64_t task_due_ms;
    pthread_cond_t read_wanted; /* uses CLOCK_MONOTONIC */
};

/* Returns the current connection, or makes one attempt to connect. If another thread has begun an
 * attempt after this call, its result counts. The caller releases *ret with rpc_client_unref().
 * Returns a Win32 code. */
uint32_t session_attach(struct session *s, struct rpc_client **ret, uint64_t *ret_generation);
/* Returns the current connection if it works, or NULL. It never connects. */
struct rpc_client *session_present_client(struct session *s);
/* Returns whether the last call or connection attempt has timed out. */
bool session_unresponsive(struct session *s);
/* Closes the connection with this generation, if it is still the current one. */
void session_detach(struct session *s, uint64_t generation);
/* Replaces the connection with this generation by one to another node that has quorum, if there is
 * such a node. */
void session_change_node(struct session *s, uint64_t generation);

static inline void session_client_unrefp(struct rpc_client **c)
{
    rpc_client_unref(*c);
}

/* Each thread that a session joins at its end sets this. */
extern thread_local bool is_session_thread;

/* Tries once to map the service's own feed, and never begins a copy. Returns a Win32 code. */
uint32_t session_map_shared_feed(struct session *s);

/* ---- session/connect.c ---- */

/* The result of a connection attempt at one address. */
struct attempt_result {
    struct rpc_client *client; /* NULL if the attempt failed */
    struct history *history;
    size_t index;                       /* index of the address in the session's list */
    char address[SESSION_ADDRESS_SIZE]; /* see session_address() */
    bool has_quorum;                    /* false also if the node was not asked */
    bool has_other_nodes;
    /* the node may lack quorum, and has named addresses that were not tried */
    bool may_have_better_node;
};

enum node_search {
    SEARCH_ANY_NODE,
    SEARCH_LAST_NODE_LAST, /* the node of the last connection hangs */
    SEARCH_BETTER_NODE,    /* the session is connected, and only another node with quorum counts */
};

void attempt_result_fini(struct attempt_result *f);
/* Tries all addresses. It prefers the first node that has the session's history and is up to date,
 * and otherwise takes the first node with that history. If there is none, it returns the first
 * error other than RPC_S_SERVER_UNAVAILABLE, and sets the thread's reason. The caller has set
 * s->connecting, and holds no lock. */
uint32_t session_find_service(struct session *s, enum node_search search, int cancel_fd,
                              struct attempt_result *ret);
/* Returns ERROR_CLUSTER_NODE_NOT_READY if the node has no quorum, ERROR_TIMEOUT if its service
 * hangs, and otherwise 0. */
uint32_t service_check_quorum(struct rpc_client *client);

/* ---- session/majority.c ---- */

/* Leaves an unusable node before a call, unless the session has a thread for that. Returns
 * ERROR_TIMEOUT if the node hangs and no other one is better, and otherwise 0. */
uint32_t session_majority_check(struct session *s);
/* Starts that thread if the session needs it. The caller has blocked all signals.
 * session_watch_stop() joins it. */
void session_majority_start(struct session *s);
void session_majority_reset_locked(struct session *s, const struct attempt_result *connected);

/* ---- session/copy.c: the feed of a service that cannot send its own; hold no lock ---- */

/* Returns the copy for this connection, and creates it unless another thread has done so. Returns a
 * Win32 code. */
uint32_t session_open_copy(struct session *s, uint64_t generation, uint64_t head_revision,
                           struct feed **ret);
/* Copies changes as they come, until a call fails. Returns at once if the connection has no
 * copy. */
void session_follow_copy(struct session *s, uint64_t generation);
/* Copies all changes that the service has published so far, if the connection has a copy. Returns a
 * Win32 code. */
uint32_t session_catch_up(struct session *s, uint64_t generation);
/* Returns whether ports read a copy of the current connection's feed. */
bool session_copies_feed(struct session *s);
void feed_copy_unref(struct feed_copy *c); /* accepts NULL */

/* ---- session/journal.c and session/report.c ---- */

/* Wakes the thread that reads the journal, or starts it. Returns false if it cannot start. */
bool session_wake_reader_locked(struct session *s);
/* Sends the reports that the current connection has not got, and releases the lock meanwhile. */
void session_send_reports_locked(struct session *s);
void session_free_reports(struct session *s);

/* ---- session/watch.c ---- */

void session_watch_stop(struct session *s); /* waits for the end of the thread, if it runs */

#endif
