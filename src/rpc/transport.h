/* SPDX-License-Identifier: MIT */
#ifndef RPC_TRANSPORT_H
#define RPC_TRANSPORT_H

#include <sys/types.h>

#include "rpc/pdu.h"
#include "rpc/principal.h"
#include "rpc/rpc.h"

#ifndef SO_PASSRIGHTS
#define SO_PASSRIGHTS 83 /* Linux 6.16 */
#endif

struct account;
struct kerberos_login;
struct kerberos_module;

/* A transport is a connected stream that carries PDUs. Reads and writes block if the descriptor
 * does. They continue after EINTR and never raise SIGPIPE. */
struct rpc_transport {
    const struct rpc_transport_methods *methods;
    struct account *account; /* in a server the sender's account, for dispose(); NULL if unknown */
};

struct rpc_transport_methods {
    /* Returns the transport's descriptor, for polling, or -1 if the program has closed it
     * (own_fd.h). */
    int (*fd)(const struct rpc_transport *t);
    /* Returns the number of bytes read, 0 if the other end is gone, or -errno. The result is
     * -EPROTO if the bytes brought a descriptor to a server, or more than one to a client. */
    ssize_t (*receive)(struct rpc_transport *t, void *data, size_t size);
    /* Receives for a server, but leaves bytes with descriptors unread, and returns -EPROTO for
     * them. */
    ssize_t (*receive_plain)(struct rpc_transport *t, void *data, size_t size);
    /* Returns the number of bytes written or -errno. `descriptor` (-1 for none) travels with the
     * first byte, and stays the caller's. The result is -EOPNOTSUPP if descriptors cannot
     * travel. */
    ssize_t (*send)(struct rpc_transport *t, const void *data, size_t size, int descriptor);
    /* Returns the descriptor that a client has received since the last call, and the caller owns
     * it. Returns -1 if there is none, or -EMFILE if it is lost because this process has too
     * many. */
    int (*take_descriptor)(struct rpc_transport *t);
    /* Returns a reference to the identity of the other end, or NULL if out of memory. TCP does not
     * have this method. */
    struct principal *(*principal)(const struct rpc_transport *t);
    /* Ends the stream for the other end, and wakes a thread that blocks on it. Any thread may call
     * it, repeatedly. */
    void (*shut_down)(struct rpc_transport *t);
    void (*destroy)(struct rpc_transport *t);

    /* Appends the signed and sealed form of a fragment, and returns 0 or -errno. It gets all
     * fragments in the order in which they travel. The header stays readable and has the new size,
     * which is at most `growth` bytes more. If the method is NULL, fragments travel as they are. */
    int (*protect)(struct rpc_transport *t, const uint8_t *fragment, size_t size,
                   struct buffer *out);
    /* Restores a fragment in place. Returns 0, or -EBADMSG if a third party made or changed it. */
    int (*unprotect)(struct rpc_transport *t, uint8_t *fragment, size_t size);
    uint16_t growth;
};

/* Protects all fragments in the buffer. Returns 0, or -errno after which the connection is
 * unusable. */
int rpc_transport_protect(struct rpc_transport *t, struct buffer *fragments);
/* Restores a fragment and decodes its header again. Returns 0 or -EBADMSG. */
int rpc_transport_unprotect(struct rpc_transport *t, uint8_t *fragment, struct pdu_header *h);
/* Limits each blocking receive and send on a socket; 0 is no limit. Returns 0 or -errno. */
int rpc_socket_set_timeout(int fd, unsigned timeout_ms);

/* Closes a descriptor that a client has sent. Closing may take as long as that client likes. */
typedef void (*rpc_dispose_fn)(struct account *sender, int fd);

/* A type of transport knows how to reach a service on this machine, and how to be one. */
struct rpc_transport_type {
    int family;         /* family of the listening sockets, such as AF_UNIX */
    const char *prefix; /* beginning of its addresses; the first type that fits is taken */
    /* Returns a transport for an accepted connection, or NULL if out of memory. It takes the
     * descriptor in both cases. dispose() gets all descriptors that the other end sends. */
    struct rpc_transport *(*accept)(int fd, rpc_dispose_fn dispose);
    /* Makes a blocking connection, and returns 0 or -errno. Connecting, and later each receive or
     * send, returns -EAGAIN after timeout_ms (0 for no limit). Connecting returns -ECANCELED when
     * cancel_fd (-1 for none) becomes readable or hangs up. */
    int (*connect)(const char *address, unsigned timeout_ms, int cancel_fd,
                   struct rpc_transport **ret);
};

extern const struct rpc_transport_type rpc_transports[]; /* the last entry is all zeroes */

/* Makes a transport of a connected socket. A client passes NULL for dispose. */
struct rpc_transport *rpc_transport_unix(int fd, rpc_dispose_fn dispose);
int rpc_transport_unix_connect(const char *path, unsigned timeout_ms, int cancel_fd,
                               struct rpc_transport **ret);

/* Connects a client to a numeric "ADDRESS:PORT" or "[ADDRESS]:PORT", as a type's connect() does. */
int rpc_transport_tcp_connect(const char *address, unsigned timeout_ms, int cancel_fd,
                              struct rpc_transport **ret);
/* Seals all further fragments, and sets another timeout. It takes the login even if it fails.
 * Returns 0 or -errno. */
int rpc_transport_tcp_seal(struct rpc_transport *t, const struct kerberos_module *kerberos,
                           struct kerberos_login *login, unsigned timeout_ms);

#endif
