/* SPDX-License-Identifier: MIT */
#ifndef LIB_SESSION_SESSION_H
#define LIB_SESSION_SESSION_H

#include <stdint.h>

#include "base/buffer.h"
#include "feed/feed.h"
#include "rpc/rpc.h"

/* A session is the library's connection to a service. Cluster handles, the handles opened through
 * them, and ports have references to it, so a port continues to work after CloseCluster(). Cluster
 * handles of the same user share a connected session, so that a program can open any number of
 * them.
 *
 * The library reconnects automatically, through any socket or any node of a remote cluster, to the
 * same history. It also leaves a node without quorum for one that has it. If only another history
 * answers for a certain time, it has replaced the old one, and the session continues with it. The
 * library then looks for its objects there, and ports report the new history. Each connection has a
 * number, its generation, which begins with 1. Context handles and the feed belong to a connection.
 * They store its generation, and are opened again on a newer connection.
 *
 * A session has one mutex. It is never held during a call, a connection attempt or a callback, and
 * no other lock is taken while it is held. So a caller that may block can call all functions here
 * while it holds locks, except session_unref(). */

/* A call tries to reconnect to a lost service for this time. A restart takes less. */
#define SESSION_RETRY_MS 5000
#define SESSION_RETRY_FIRST_MS 5
#define SESSION_RETRY_STEP_MS 200

/* The watch thread of a remote cluster waits for a random part of this time before each attempt. So
 * the programs of a restarted node do not all log in at once. */
#define SESSION_SPREAD_MS 2500

/* A different history replaces the session's when only services with that history have answered for
 * this time. The first value applies if all addresses lead to a service, and the second if one does
 * not. */
#define SESSION_HISTORY_MS 10000
#define SESSION_HISTORY_AWAY_MS 60000

/* A call waits this long for the answer of a connected service, unless CLUSPORT_CALL_TIMEOUT
 * contains another number of seconds. */
#define SESSION_CALL_TIMEOUT_S 60

struct session;

/* Opens a session with the local service. `name` can be NULL, "", ".", "localhost", a name or
 * address of this machine, or the name of the node or cluster. Returns a Win32 code, and
 * RPC_S_SERVER_UNAVAILABLE for any other name. */
uint32_t session_open_local(const char *name, struct session **ret);
/* Opens a session as OpenCluster() describes it: with the local service, or else by TCP. Returns a
 * Win32 code. */
uint32_t session_open(const char *name, struct session **ret);
struct session *session_ref(struct session *s);
/* Releases a reference; s may be NULL. Releasing the last one waits for the session's threads,
 * which then no longer wait for the service. So this must not be called from a callback, or while
 * holding a lock that a callback takes. */
void session_unref(struct session *s);
/* Returns the name that the cluster had at the time of session_open(). */
const char *session_cluster_name(const struct session *s);
#define SESSION_ADDRESS_SIZE 80
/* Writes the "ADDRESS:PORT" of the current or last connection by TCP, or "" for a socket. */
void session_address(struct session *s, char ret[SESSION_ADDRESS_SIZE]);
/* Returns the session's history, which identifies the journal. Two sessions may have different
 * histories if another cluster has replaced the first one on the same socket, or if they are
 * connected to two nodes with separate journals. */
const char *session_history(struct session *s); /* valid until the session ends */
bool session_same_history(struct session *a, struct session *b);
/* Returns the history of the connection with this generation. Each history of a session has one
 * pointer, so callers can compare pointers. */
const char *session_history_of(struct session *s, uint64_t generation);
/* Returns the first revision after that history's newest restore, or 0. It is always 0 for the
 * session's first history. */
uint64_t session_restore_revision(struct session *s, uint64_t generation);

/* A context handle. It is opened when it is needed first, and again on each new connection. */
struct session_context {
    const struct session_context_methods *methods;
    struct rpc_context wire; /* `wire` and `generation` are under the session's lock */
    uint64_t generation;     /* generation of the connection that has it open, or 0 */
};

struct session_context_methods {
    /* Opens a context on this connection, and returns a Win32 code. The caller holds no lock.
     * Several threads may call it at the same time. The first success counts, and the other
     * contexts are closed. */
    uint32_t (*open)(const struct session_context *c, struct rpc_client *client,
                     struct rpc_context *ret);
    void (*close)(struct rpc_client *client, const struct rpc_context *wire); /* may fail */
};

/* Opens c if it is not open. Returns a Win32 code. */
uint32_t session_context_open(struct session *s, struct session_context *c);
/* Closes c if its connection still exists and the service answers. So a thread that closes many
 * handles waits for at most one time-out. No thread may use c afterwards. */
void session_context_close(struct session *s, struct session_context *c);

/* The parameters of a call. */
struct session_call {
    const struct rpc_interface *interface;
    const struct rpc_op *op; /* NULL: only open the first context */
    void *args;
    struct rpc_arena *arena;
    bool once; /* make only one attempt */
    /* The contexts for the operation's context handles, in this order. Each attempt fills them in
     * again. An operation may have fewer handles. */
    struct session_context *contexts[2];
    int *ret_fd;              /* for a descriptor in the answer; may be NULL */
    uint64_t *ret_generation; /* generation of the answering connection; may be NULL */
};

/* Calls an operation, and reconnects if necessary, for at most SESSION_RETRY_MS after the
 * connection was lost. If the connection breaks between request and answer, the call is repeated
 * unless it is a command (rpc/cmrp.def).
 *
 * Returns the operation's own code. If there is no answer, it returns RPC_S_SERVER_UNAVAILABLE (the
 * service has not carried out the operation), RPC_S_CALL_FAILED or ERROR_TIMEOUT (it may have
 * carried it out), or the error of opening a context. */
uint32_t session_call(struct session *s, const struct session_call *c);
/* Calls an operation of private.def that needs no context handle. */
uint32_t session_ask(struct session *s, const struct rpc_op *op, void *args,
                     struct rpc_arena *arena);

/* Tells the service the reason for the following commands, and repeats it on each later connection.
 * Returns a Win32 code. */
uint32_t session_set_request_reason(struct session *s, const char *reason);

/* Has the session's thread tell the service that a listener fails, or has succeeded if `failure` is
 * NULL. It repeats a failure on each later connection, and never waits. Returns a Win32 code. */
uint32_t session_report_listener(struct session *s, const char *name, const char *failure,
                                 uint32_t failing_ms);

/* ---- functions for notification ports ---- */

/* Returns the feed of the current connection, which is mapped once for each connection. The feed
 * has all changes that the service published before this call. The function reconnects like a call.
 * The caller releases *ret with feed_unref(). ret_generation may be NULL. Returns a Win32 code. */
uint32_t session_feed(struct session *s, struct feed **ret, uint64_t *ret_generation);
/* Works as session_feed(), with one attempt. It does not wait for an unavailable service, or for
 * one that did not answer the last call in time. */
uint32_t session_feed_now(struct session *s, struct feed **ret, uint64_t *ret_generation);
/* Returns the newest feed of session_feed() without a call, or NULL if there is none yet. The
 * caller releases it with feed_unref(). */
struct feed *session_mapped_feed(struct session *s, uint64_t *ret_generation);
/* Reads the revision of the service's last published change, and whether its node has quorum. It
 * reconnects like a call. Returns a Win32 code. */
uint32_t session_read_head(struct session *s, uint64_t *ret_revision, bool *ret_has_quorum);
/* Returns how long a call waits for its answer. */
unsigned session_call_limit_ms(const struct session *s);
/* Returns the generation of the current connection, or 0 without one. */
uint64_t session_generation(struct session *s);

/* A request for encoded changes from the journal, beginning with revision `from`. The answer has
 * about max_bytes at most, but at least one change. */
struct session_read {
    uint64_t from;
    const char *history; /* history of `from`; a pointer from session_history_of() */
    uint32_t max_bytes;
    /* Called once, by a thread of the session that holds no lock. */
    void (*done)(struct session_read *r);
    /* The result. RPC_S_SERVER_UNAVAILABLE means that the connection is lost. */
    uint32_t error;
    struct buffer records; /* empty if there is no change yet */
    /* Oldest revision in the journal; if it is after `from`, the changes begin there. */
    uint64_t first;
    struct session_read *next; /* used by the session */
};

/* Starts a request without waiting. `r` belongs to the session until it calls done(), which happens
 * at the latest when the session ends. Returns 0, or ERROR_NOT_ENOUGH_MEMORY if the session did not
 * accept the request. */
uint32_t session_read_journal(struct session *s, struct session_read *r);

/* Makes the thread that reads the journal call `task` at once, and then every SESSION_RETRY_STEP_MS
 * until it returns true. A session has one task. Returns 0 or ERROR_NOT_ENOUGH_MEMORY. */
typedef bool session_task(struct session *s);
uint32_t session_repeat(struct session *s, session_task *task);

/* Callbacks for the state of the connection. The session's watch thread calls them one after the
 * other, and holds no lock. They may call all functions here except session_unref(). */
struct session_watch {
    void (*lost)(struct session *s); /* a connection has ended */
    /* There has been no usable connection for SESSION_RETRY_MS. Called once for each loss. The
     * thread continues to reconnect. */
    void (*given_up)(struct session *s);
    /* There is a connection again, with a new generation. If the function returns false, it could
     * not use the connection, and is called again. */
    bool (*back)(struct session *s);
};

/* Starts a thread that waits for the loss of the connection, and then reconnects. Further calls
 * have no effect. `watch` must be static. Returns 0 or ERROR_NOT_ENOUGH_MEMORY. */
uint32_t session_watch_start(struct session *s, const struct session_watch *watch);

#endif
