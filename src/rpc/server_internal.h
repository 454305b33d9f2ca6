/* SPDX-License-Identifier: MIT */
#ifndef RPC_SERVER_INTERNAL_H
#define RPC_SERVER_INTERNAL_H

#include <systemd/sd-event.h>

#include "base/handle.h"
#include "base/map.h"
#include "rpc/ndr.h"
#include "rpc/pdu.h"
#include "rpc/server_account.h"
#include "rpc/transport.h"

/* The files of the server: server.c has the listeners, server_connection.c the bytes, fragments and
 * binds of a connection, server_poll.c the order of ready connections, server_call.c one request,
 * server_association.c what the connections of a client share, server_account.c the quotas, and
 * server_dispose.c the descriptors that clients send.
 *
 * A connection owns its calls until it breaks. After that they exist alone until they are answered.
 * An association exists as long as one of its connections or calls, so a handler's objects outlast
 * its call. Only the loop destroys connections, never a function below rpc_reply(). */

/* One user who is not trusted can have half of them: 10,000 programs on other machines may share an
 * account. */
#define MAX_CONNECTIONS 20480
#define MAX_CONTEXTS (256u << 10)
#define MAX_MEMORY (1u << 30)
/* The limit of descriptors that are not closed yet. One message may bring 253 beyond a user's half,
 * which is still less than the share of all untrusted users. */
#define MAX_DESCRIPTORS 1024
#define MAX_REGISTRATIONS (16u << 10) /* each commit may have to check all of them */
#define MAX_QUESTIONS 128             /* a node accepts 256 at a time from all others */
/* The server reads no further request from a connection with this many calls, or with this many
 * bytes of output. */
#define MAX_CALLS 64
#define PENDING_OUTPUT (1u << 20)
#define MAX_CALL_MEMORY (128u << 20) /* memory of one call, with its decoded request */
#define MAX_CONTEXTS_OF_OP 4

struct poller {
    int fd;
    sd_event_source *source;
};

struct rpc_server {
    struct rpc_server_options options;
    struct listener *listeners;
    struct connection *connections;
    struct poller poller;
    struct account *account;  /* the root of the accounts */
    struct map *associations; /* associations that have connections, by association_key() */
    uint32_t last_group;
    int spare_fd; /* given up for a moment to refuse a connection when descriptors run out */
};

struct output {
    struct output *next;
    struct buffer bytes;
    size_t charged, sent;
    int fd; /* descriptor that is sent with the first byte, or -1 */
};

struct connection {
    struct rpc_server *server;
    struct connection *previous, *next;
    struct rpc_transport *transport;
    struct principal *principal;
    struct account *account; /* the account of its process */
    uint32_t events;
    uint64_t served_ns;                  /* time of its last turn */
    struct rpc_association *association; /* NULL before the bind */

    struct {
        uint16_t id;
        const struct rpc_service *service;
    } contexts[PDU_MAX_CONTEXTS];
    unsigned context_count;
    bool has_own_client;        /* see RPC_PRIVATE_MINOR */
    bool speaks_for_own_client; /* the value of `has_own_client` after rpc_call_speak_for() */

    struct buffer input;      /* the current fragment, and bytes that were read ahead */
    struct pdu_header header; /* header of the first fragment in `input` */
    bool has_header;
    struct rpc_call *assembling; /* the call whose last fragment is still to come */
    struct rpc_call *calls;      /* all calls, including `assembling` */
    unsigned call_count;

    struct output *output, *output_last;
    size_t output_size;
    uint16_t max_sent; /* the longest fragment that the other side takes */
    bool is_broken;    /* the loop will destroy the connection */
    bool is_closing;   /* the loop will destroy it when its output is sent */
};

struct rpc_call {
    struct connection *connection; /* NULL after the connection broke */
    struct rpc_call *previous, *next;
    struct rpc_association *association;
    void *context; /* rpc_server_options.context */
    const struct rpc_service *service;
    const struct rpc_op *op;
    uint32_t id;
    uint16_t context_id, opnum;
    struct buffer stub;
    bool is_too_long;      /* the request exceeds a limit */
    bool is_reply_fd_lost; /* no descriptor was left for the copy */
    bool has_changed;      /* see rpc_call_changed() */
    bool has_question;     /* see rpc_call_take_question() */
    void *args;
    const char *reason; /* sentence for the user in the reply, or NULL */
    struct rpc_arena arena;
    struct handle_object *held[MAX_CONTEXTS_OF_OP]; /* the context handles in args */
    unsigned held_count;
    void (*on_gone)(struct rpc_call *c, void *data);
    void *on_gone_data;
    int reply_fd;
};

struct rpc_association {
    struct rpc_server *server; /* valid while there are connections */
    uint32_t group;
    uint64_t nonce; /* part of each handle, so that those of other associations are not found */
    unsigned connections, references;
    struct principal *principal;
    struct account *account;
    struct handle_table *contexts;
    void *data;
    void (*close_data)(void *data);
};

void dispose_start(void); /* starts the closing threads */
/* Closes a client's descriptor on another thread. It counts against the account until then, unless
 * that is NULL. */
void dispose_descriptor(struct account *account, int fd);
/* Returns whether the process, its user or all untrusted users have too many descriptors that are
 * not closed yet. */
bool dispose_is_behind(struct account *account);

int poller_create(struct poller *p, sd_event *loop); /* returns 0 or -errno */
void poller_destroy(struct poller *p);
/* These return 0 or -errno. */
int poller_add(struct poller *p, struct connection *c);
int poller_update(struct poller *p, struct connection *c, uint32_t events);
void poller_remove(struct poller *p, struct connection *c);

/* Takes t and one RPC_CONNECTIONS of the account, also on failure. */
int connection_create(struct rpc_server *s, struct rpc_transport *t, struct principal *principal,
                      struct account *account);
void server_connection_destroy(struct connection *c);
void connection_serve(struct connection *c, uint32_t events); /* may destroy the connection */
/* Takes the bytes and fd, which may be -1, and begins to send them. Returns false, and takes
 * nothing, if the process has too many unread answers. */
bool connection_send(struct connection *c, struct buffer *bytes, int fd);
void connection_send_fault(struct connection *c, uint32_t call_id, uint16_t context_id,
                           uint32_t status);
void connection_update_events(struct connection *c);
/* Returns the size of the longest fragment to send, before the transport protects it. */
uint16_t connection_max_fragment(const struct connection *c);

/* Adds a new call to the connection. Returns NULL if out of memory. */
struct rpc_call *call_create(struct connection *c, const struct pdu_header *h,
                             const struct pdu_stub *stub);
void call_free_stub(struct rpc_call *call);
void call_dispatch(struct rpc_call *call);
void call_abandon(struct rpc_call *call); /* its connection broke, or the client cancelled it */

/* Joins an association, or creates one if `group` is 0. Returns 0, -ENOMEM or -ENOENT. */
int association_join(struct connection *c, uint32_t group);
/* Finds or creates the association with this number among those of clients on other machines.
 * Returns 0, -ENOMEM, or -EEXIST if it is another client's. */
int association_of_remote(struct rpc_server *s, struct principal *client, struct account *account,
                          uint32_t number, struct rpc_association **ret);
void association_leave(struct rpc_association *a); /* one of its connections has ended */
struct rpc_association *association_ref(struct rpc_association *a);
void association_unref(struct rpc_association *a);
/* Returns a reference to the context's object, and sets c->object and c->kind. Returns NULL if
 * there is no such handle. */
struct handle_object *association_resolve(struct rpc_association *a, unsigned kind,
                                          struct rpc_context *c);

#endif
