/* SPDX-License-Identifier: MIT */
#ifndef RPC_CLIENT_INTERNAL_H
#define RPC_CLIENT_INTERNAL_H

#include <pthread.h>

#include "base/own_fd.h"
#include "rpc/pdu.h"
#include "rpc/transport.h"

/* ---- time: milliseconds of CLOCK_MONOTONIC ---- */

int64_t client_deadline(unsigned timeout_ms); /* returns INT64_MAX, which never passes, for 0 */
int64_t client_deadline_at(const struct timespec *time); /* returns INT64_MAX for NULL */
bool client_is_past(int64_t deadline_ms);
int client_ms_until(int64_t deadline_ms); /* returns a timeout for poll() */
void client_cond_init(pthread_cond_t *cond);
void client_cond_wait(pthread_cond_t *cond, pthread_mutex_t *lock, int64_t deadline_ms);

/* ---- client_connection.c ---- */

/* One connection of a client. At any time one thread may send on it, and one may receive. */
struct client_connection {
    struct client_connection *next_idle;
    struct client_connection *next_of_client;
    struct rpc_transport *transport;
    int fd; /* the transport's descriptor, for poll(); sending checks that it is still open */
    struct buffer input;    /* the current fragment, and the bytes that were read ahead */
    uint16_t fragment_size; /* size of the current fragment on the wire */
    uint16_t max_sent;      /* size of the largest fragment before it is protected */
    uint32_t group;         /* number of the association */
    uint32_t last_call;
    unsigned accepted;   /* bit i is set if the service accepted client_interfaces[i] */
    unsigned timeout_ms; /* limit for each fragment of a call; 0 if there is none */
};

#define CLIENT_INTERFACES 2
extern const struct rpc_interface *const client_interfaces[CLIENT_INTERFACES];

struct client_request {
    uint16_t context_id, opnum;
    const struct buffer *stub;
};

struct client_answer {
    struct buffer stub;
    uint32_t fault; /* 0 if the stub is the answer */
    int fd;         /* descriptor that came with the answer, or -1 */
    /* A followed call has this: the multiplexer's receiver calls it with each whole answer. It
     * returns 0 or -errno. */
    int (*take)(struct client_answer *answer, const void *stub, size_t size, bool is_last);
};

/* Binds the interfaces, in a new association if group is 0. cancel_fd and refusal are those of
 * rpc_client_options. Returns a Win32 code. */
uint32_t client_bind(struct client_connection *c, uint32_t group, int64_t deadline_ms,
                     int cancel_fd, char *refusal);
/* Sends a request and waits for its answer. Returns 0, or a Win32 code after which the connection
 * is unusable. *ret_sent is true if the service may have seen the request. */
uint32_t client_exchange(struct client_connection *c, const struct client_request *request,
                         struct client_answer *answer, bool *ret_sent);

/* These are the steps of both. Those that return int return 0 or -errno, and -EAGAIN after the
 * deadline. */
void client_encode_bind(struct client_connection *c, uint32_t group, struct buffer *out);
uint32_t client_accept_bind_ack(struct client_connection *c, const struct pdu_header *h);
int client_send(struct client_connection *c, struct buffer *fragments, int64_t deadline_ms,
                bool *ret_sent);
/* Sends the request as call number c->last_call. Returns a Win32 code. */
uint32_t client_send_request(struct client_connection *c, const struct client_request *request,
                             bool *ret_sent);
int client_wait_for_input(const struct client_connection *c, int64_t deadline_ms, int cancel_fd);
/* Receives one whole fragment, which stays at the start of c->input until
 * client_drop_fragment(). */
int client_receive_fragment(struct client_connection *c, int64_t deadline_ms,
                            struct pdu_header *ret);
/* These receive a fragment without blocking: the first reads once from a readable connection, and
 * when the second is true, client_receive_fragment() reads nothing. */
int client_receive_some(struct client_connection *c);
bool client_has_whole_fragment(const struct client_connection *c);
void client_drop_fragment(struct client_connection *c);
/* Adds the current fragment to an answer. Returns 0, 1 after the last fragment, -EBADMSG or
 * -ENOMEM. */
int client_add_fragment(struct client_connection *c, const struct pdu_header *h,
                        struct client_answer *answer);
/* Copies a text of the other end without control characters, because it may end up on a
 * terminal. */
void client_copy_foreign_text(const char *text, size_t size, char *out, size_t out_size);

/* ---- client_trust.c ---- */

/* Checks who runs a local service. Returns a Win32 code, and sets o->refusal with
 * ERROR_ACCESS_DENIED. */
uint32_t client_check_service(const struct rpc_transport *t, const struct rpc_client_options *o);

/* ---- client_login.c ---- */

/* Connects to clusport-remote, logs in and binds the interfaces. Returns a Win32 code. It may have
 * set c->transport even if it fails. */
uint32_t client_log_in(struct client_connection *c, const struct rpc_client_options *o);

/* ---- client_multiplex.c ---- */

/* A multiplexer lets all threads call on one connection at the same time. */
struct multiplexer {
    struct client_connection *connection;
    pthread_mutex_t send_lock; /* held while a request is sent, and taken before `lock` */
    pthread_mutex_t lock;
    pthread_cond_t changed;
    struct multiplexed_call *calls; /* those that wait for their answers */
    bool has_receiver;              /* one of their threads receives for all */
    bool has_ended;                 /* no further answer comes */
    bool is_closed;                 /* the transport is shut down, but answers may be unread */
    unsigned follower_look_ms; /* the longest wait of the follower and the attendant; it grows */
    enum attendant { ATTENDANT_NONE, ATTENDANT_WAITS, ATTENDANT_RECEIVES } attendant;
    bool is_interrupted; /* the attendant is to return */
    struct own_fd interrupted,
        interrupt; /* the ends of a pipe that wakes the attendant while it receives */
};

void multiplexer_init(struct multiplexer *m, struct client_connection *c);
void multiplexer_fini(struct multiplexer *m);
/* Works like client_exchange(). */
uint32_t multiplexer_exchange(struct multiplexer *m, const struct client_request *request,
                              struct client_answer *answer, bool *ret_sent);
/* These work like rpc_client_attend(), rpc_client_interrupt() and rpc_client_resume(). */
int multiplexer_attend(struct multiplexer *m, int64_t deadline_ms,
                       bool (*is_over)(const void *context), const void *context);
void multiplexer_interrupt(struct multiplexer *m);
/* With `is_closed` the follower reads what is left, and does not step back any more. */
void multiplexer_resume(struct multiplexer *m, bool is_closed);

#endif
