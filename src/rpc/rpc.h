/* SPDX-License-Identifier: MIT */
#ifndef RPC_RPC_H
#define RPC_RPC_H

#include <stddef.h>
#include <stdint.h>
#include <time.h>

#include "base/buffer.h"
#include "base/quota.h"

/* This is DCE/RPC with NDR32, for two interfaces: MS-CMRP (cmrp.def) and our own (private.def).
 * Each .def describes an operation once. rpc_interface.h turns that into an argument struct, a
 * parameter table and an opnum, and one walker (ndr.c) marshals both directions of both sides.
 * Nothing here knows a cluster object, and only transport_unix.c asks the kernel which user is at
 * the other end of a local socket. */

/* An arena has the memory of one call: the decoded arguments, and what a handler allocates for its
 * reply. */
struct rpc_arena {
    struct rpc_arena_block *blocks;
    size_t used, limit;  /* a limit of 0 is none */
    struct quota *quota; /* quota against which the blocks count, or NULL */
    const char *reason;  /* see rpc_client_call() */
    /* If set, it takes the reply of each rpc_client_call(), and decoded bytes point into it. */
    struct buffer *reply;
};

void rpc_arena_fini(struct rpc_arena *a);
void *rpc_arena_alloc(
    struct rpc_arena *a,
    size_t size); /* returns zeroed memory, or NULL if out of memory or over the limit */
/* Counts memory that is held elsewhere as the arena's own. Returns false if out of memory or over
 * the limit. */
bool rpc_arena_charge(struct rpc_arena *a, size_t size);
char *rpc_arena_text(struct rpc_arena *a, const char *text); /* copies a text; NULL stays NULL */

/* Parameters consist of these types, whose wire form is in ndr.c. Text is UTF-8 here, and UTF-16LE
 * on the wire. */
#define RPC_CONTEXT_SIZE 20

struct rpc_context {                /* a context handle */
    uint8_t wire[RPC_CONTEXT_SIZE]; /* all zeroes if there is no handle */
    void *object;                   /* only in a server: the object of rpc_context_open() */
    unsigned kind;                  /* only in a server: its kind, an RPC_CONTEXT_* of ndr.h */
};

struct rpc_bytes {
    void *data;
    uint32_t size;     /* for an out parameter, the number of bytes returned */
    uint32_t capacity; /* the client's nOutBufferSize, if the operation has one */
};

struct rpc_enum_entry {
    uint32_t type;
    char *name;
};
struct rpc_enum_list {
    struct rpc_enum_entry *entries;
    uint32_t count;
};

struct rpc_texts { /* a MULTI_SZ, or an array of strings, by the parameter's type */
    char **items;
    uint32_t count;
};

/* cmrp.def describes these kinds of access. */
enum rpc_access { RPC_QUERY, RPC_CLIENT, RPC_COMMAND, RPC_OPERATE, RPC_CONTROL, RPC_UNSUPPORTED };

/* This describes one operation for the walker. */
struct rpc_param; /* direction, type, offset into the argument struct: ndr.h */
struct rpc_op {
    uint16_t opnum;
    uint8_t access; /* enum rpc_access */
    const char *name;
    const struct rpc_param *params;
    uint16_t param_count;
    uint32_t args_size;
};

struct rpc_interface {
    uint8_t uuid[16]; /* as on the wire */
    uint16_t major, minor;
    const char *name;
    const struct rpc_op *const *ops; /* indexed by opnum; NULL if one is not described */
    uint16_t op_count;
};

extern const struct rpc_interface rpc_cmrp, rpc_private;

/* A client that binds our own interface is our own client: it gets the reason behind the NDR of an
 * answer. clusport-remote always binds it, to call SpeakFor, and uses the minor version 0 if the
 * client for which it speaks has not. */
#define RPC_PRIVATE_MINOR 1

/* ---- server: on the service's event loop ---- */

struct sd_event;
struct rpc_server;
struct rpc_call;
struct rpc_association;
struct rpc_transport_type;
struct principal; /* identifies a client: principal.h */

/* Fills the out parameters and calls rpc_reply(), now or later. args is the operation's decoded
 * struct, whose context handles are resolved to objects of the right kind. The call and args live
 * until rpc_reply(). */
typedef void (*rpc_handler_fn)(struct rpc_call *call, void *args);

struct rpc_service {
    const struct rpc_interface *interface;
    const rpc_handler_fn *handlers; /* indexed by opnum; NULL gives ERROR_CALL_NOT_IMPLEMENTED */
};

/* These limit what clients use of the service. All untrusted users share seven eighths of each
 * limit, one of them has at most half, and one process a quarter, so that no client shuts out root
 * or others. A client that asks for more is refused: a connection is closed, and a call gets
 * ERROR_NOT_ENOUGH_MEMORY or the fault nca_s_fault_remote_no_memory. */
enum rpc_limit {
    RPC_CONNECTIONS,
    RPC_CONTEXTS,      /* context handles */
    RPC_MEMORY,        /* bytes of requests and replies, and what the handlers keep for a client */
    RPC_REGISTRATIONS, /* the handlers' notification ports and their registrations */
    RPC_DESCRIPTORS,   /* descriptors that clients sent and that are not closed yet */
    RPC_QUESTIONS,     /* calls that wait for a node's answer */
    RPC_LIMIT_COUNT,
};

#define RPC_REFUSAL_SIZE 256 /* size of a refusal's text, with its NUL */

struct rpc_server_options {
    struct sd_event *loop;
    const struct rpc_service *services;
    size_t service_count;
    void *context; /* result of rpc_call_context() */
    /* Returns whether a user's programs may use the whole of each limit. If the function is NULL,
     * privileged users may. */
    bool (*trusted)(void *context, const struct principal *client);
    /* Returns whether a process may connect. If not, the client gets ret_refusal with
     * ERROR_ACCESS_DENIED, and the server keeps no state for that client. If the function is NULL,
     * every process may connect. */
    bool (*admits)(void *context, const struct principal *client,
                   char ret_refusal[RPC_REFUSAL_SIZE]);
    const struct rpc_transport_type *transports; /* NULL for the usual ones */
    uint64_t max[RPC_LIMIT_COUNT]; /* limits for all clients together; 0 takes the default */
};

int rpc_server_create(const struct rpc_server_options *options, struct rpc_server **ret);
void rpc_server_destroy(struct rpc_server *s); /* ends all connections; accepts NULL */
/* Serves a listening socket of one of the transports, and takes the descriptor. */
int rpc_server_listen(struct rpc_server *s, int fd);

void *rpc_call_context(struct rpc_call *c);
const struct rpc_op *rpc_call_op(const struct rpc_call *c);
const struct principal *rpc_call_principal(const struct rpc_call *c);
struct rpc_arena *rpc_call_arena(struct rpc_call *c);
struct rpc_association *rpc_call_association(struct rpc_call *c);
void rpc_reply(struct rpc_call *c);                      /* frees the call */
void rpc_fault(struct rpc_call *c, uint32_t nca_status); /* frees the call */
/* Replies like rpc_reply() and returns 0, if the reply can be made and sent. Otherwise it sends
 * nothing, leaves the call unchanged, and returns the fault that rpc_reply() would send. */
uint32_t rpc_try_reply(struct rpc_call *c);
/* Sends a descriptor with the reply. The caller still owns the descriptor. A client on another
 * machine gets none. */
void rpc_reply_fd(struct rpc_call *c, int fd);
/* Returns false if all descriptors for the call's client have left the service and the kernel, on
 * all its connections. */
bool rpc_call_may_have_unread_fds(const struct rpc_call *c);
/* Returns whether the client has bound our own interface: see RPC_PRIVATE_MINOR. */
bool rpc_call_has_own_client(const struct rpc_call *c);
/* Sends our own client a sentence for people with the reply: why the call is refused, and what to
 * do. */
void rpc_call_explain(struct rpc_call *c, const char *reason);
const char *rpc_call_reason(const struct rpc_call *c); /* returns that sentence, or NULL */
/* Notes that the call has changed something. If its reply turns out to be impossible, the client
 * does not get the fault for lack of memory, which would mean that nothing was done. */
void rpc_call_changed(struct rpc_call *c);
/* Counts a call that asks a node among RPC_QUESTIONS, until it ends. Returns false if there are too
 * many. */
bool rpc_call_take_question(struct rpc_call *c);
/* Makes the server call on_gone(data) once if the connection breaks before the reply. This is for
 * calls that wait long. The handler must still call rpc_reply(), in on_gone() or later, which then
 * only frees the call. */
void rpc_call_on_gone(struct rpc_call *c, void (*on_gone)(struct rpc_call *c, void *data),
                      void *data);
/* Gives the call's connection to a client on another machine. The program that speaks for the
 * client gives all its connections the same number, and they form one association. Returns 0,
 * -ENOMEM, -ENOSPC (quota), -EBUSY (the connection has other calls), -ENOTCONN, or -EEXIST (another
 * client has that number). */
int rpc_call_speak_for(struct rpc_call *c, struct principal *client, uint32_t number);

/* Opens a context handle, which belongs to the association. kind is an RPC_CONTEXT_* of ndr.h.
 * close() is called when the handle is closed, or the association ends with its last connection and
 * its last call. But close() waits until every call that was given the object is answered. So a
 * call that waits on an object is answered by the handler that closes it, or in its on_gone().
 * Returns 0, -ENOMEM or -ENOSPC. */
int rpc_context_open(struct rpc_association *a, unsigned kind, void *object,
                     void (*close)(void *object), struct rpc_context *ret);
void rpc_context_close(struct rpc_association *a, struct rpc_context *c); /* zeroes *c */
/* Counts an amount against the limit of the association's process, or returns false if that would
 * be too much. The caller must give all of it back before the association's data is closed. */
bool rpc_association_take(struct rpc_association *a, enum rpc_limit limit, uint64_t amount);
void rpc_association_give(struct rpc_association *a, enum rpc_limit limit, uint64_t amount);
/* Returns whether the association's last connection is gone, so that no client uses its handles. */
bool rpc_association_is_disconnected(const struct rpc_association *a);
/* These set and get the service's own data of a client, which is closed with the association. */
void rpc_association_set_data(struct rpc_association *a, void *data, void (*close)(void *data));
void *rpc_association_data(struct rpc_association *a);
/* Calls each(association, context) for every association. */
void rpc_server_each_association(struct rpc_server *s,
                                 void (*each)(struct rpc_association *a,
                                              const struct principal *client, void *context),
                                 void *context);

/* ---- client: all functions block, and any thread may call them ---- */

struct rpc_client;
struct kerberos_user; /* kerberos_module.h */

#define RPC_LOGIN_REASON_SIZE 1024

/* The login at clusport-remote on another machine. */
struct rpc_login {
    const struct kerberos_user *user;
    const char *host; /* the node must prove that it has the service's key for this name */
    /* The results of a failed login. */
    char reason[RPC_LOGIN_REASON_SIZE]; /* a sentence for people, or "" */
    bool is_kdc_silent;                 /* no KDC answers, so other addresses would fail too */
};

/* Finds the Kerberos user of the calling thread, and loads the Kerberos module to do so. Returns a
 * Win32 code. After a failure `reason` may hold a sentence for people. */
uint32_t rpc_find_kerberos_user(struct kerberos_user *ret, char reason[RPC_LOGIN_REASON_SIZE]);

struct rpc_client_options {
    const char *path;    /* path of the service's socket; with `login` a numeric "ADDRESS:PORT" */
    unsigned timeout_ms; /* limit for each call and for connecting locally; 0 if there is none */
    unsigned bind_timeout_ms; /* a shorter limit for the first answer of a local service, or 0 */
    int cancel_fd; /* connecting ends when it is readable or hangs up; -1 if there is none */
    /* RPC_REFUSAL_SIZE bytes for the reason of a local ERROR_ACCESS_DENIED, which is "" if unknown.
     * May be NULL. */
    char *refusal;
    const struct rpc_transport_type *transports; /* NULL for the usual ones */
    struct rpc_login *login;                     /* NULL for a service on this machine */
    bool is_named_by_user; /* the path is not the default: see client_trust.c */
};

/* Connects and binds both interfaces. Returns 0 or a Win32 code, such as RPC_S_SERVER_UNAVAILABLE,
 * ERROR_ACCESS_DENIED or ERROR_TIMEOUT. */
uint32_t rpc_client_connect(const struct rpc_client_options *o, struct rpc_client **ret);
/* Makes current and later calls fail. Accepts NULL. The caller keeps its reference. */
void rpc_client_close(struct rpc_client *c);
void rpc_client_ref(struct rpc_client *c);
void rpc_client_unref(struct rpc_client *c); /* accepts NULL */

/* Calls an operation. Several threads may call at a time. The out parameters are in `arena`, the
 * operation's own result is in args, and arena->reason is the service's sentence for people, or
 * NULL.
 *
 * Returns 0, or a Win32 code if the call itself failed. The service may have carried out the
 * operation after these:
 *   RPC_S_CALL_FAILED  the request was sent and the answer is unknown, if only for lack of memory
 *   ERROR_TIMEOUT      no answer came in time; this breaks the client only if it talks to another
 *                      machine
 * The service has not carried it out after any other code, such as RPC_S_SERVER_UNAVAILABLE,
 * ERROR_NOT_ENOUGH_MEMORY, ERROR_TOO_MANY_OPEN_FILES or ERROR_INVALID_HANDLE (a context
 * mismatch). */
uint32_t rpc_client_call(struct rpc_client *c, const struct rpc_interface *i,
                         const struct rpc_op *op, void *args, struct rpc_arena *arena);
/* Calls an operation whose reply may carry a descriptor. */
uint32_t rpc_client_call_fd(struct rpc_client *c, const struct rpc_interface *i,
                            const struct rpc_op *op, void *args, struct rpc_arena *arena,
                            int *ret_fd);
/* Calls an operation whose results are numbers and bytes. The bytes are not copied: they stay in
 * *ret_answer, which the caller frees. */
uint32_t rpc_client_call_in_place(struct rpc_client *c, const struct rpc_interface *i,
                                  const struct rpc_op *op, void *args, struct buffer *ret_answer);
/* Calls an operation that clusport-remote may answer several times, and whose results are numbers
 * and bytes. Each answer renews the time limit. take_answer() gets each answer in `args`, whose
 * memory lasts until it returns. It runs in any thread that uses the client, and must not use the
 * client itself. Its Win32 code for the last answer is the call's result; an error for an earlier
 * one breaks the client. A client makes one such call at a time. */
typedef uint32_t (*rpc_answer_fn)(void *args);
uint32_t rpc_client_follow(struct rpc_client *c, const struct rpc_interface *i,
                           const struct rpc_op *op, void *args, rpc_answer_fn take_answer);
/* These let a thread that waits for the effect of take_answer() receive the answers itself, in
 * place of the thread in rpc_client_follow(). They need a client of another machine.
 *
 * rpc_client_attend() waits until a fragment has come, rpc_client_interrupt() is called, or the
 * deadline (CLOCK_MONOTONIC; NULL for none) has passed. First it calls is_over(), and does not wait
 * if that is true; so no interruption is missed. It returns 0, -ETIMEDOUT, or -EPIPE if it cannot
 * wait. One thread may attend at a time. After it has returned 0, answers may stay unread for ten
 * seconds, until a thread attends again, makes a call, or calls rpc_client_resume(). */
bool rpc_client_is_remote(const struct rpc_client *c);
int rpc_client_attend(struct rpc_client *c, const struct timespec *deadline,
                      bool (*is_over)(const void *context), const void *context);
void rpc_client_interrupt(struct rpc_client *c);
void rpc_client_resume(struct rpc_client *c);

/* Returns a descriptor of the client that hangs up (POLLRDHUP) when the service is gone, a call's
 * connection broke, or the client was closed. From then on the client is broken and makes no
 * further calls. Returns -1 if the program has closed the descriptor. */
int rpc_client_watch_fd(const struct rpc_client *c);
bool rpc_client_broken(const struct rpc_client *c);
/* Returns whether the service did not answer the last call in time. */
bool rpc_client_unresponsive(const struct rpc_client *c);

#endif
