/* SPDX-License-Identifier: MIT */
#ifndef RPC_KERBEROS_MODULE_H
#define RPC_KERBEROS_MODULE_H

#include "base/buffer.h"

/* The interface of clusport-kerberos.so (src/kerberos/client/). The library loads this module at
 * the first name of another machine, so that programs on a node need no Kerberos library.
 *
 * A program may load the module long after its library, when both files have been upgraded. So this
 * interface never changes, and neither does struct buffer: a different one needs another symbol
 * beside this one. */
#define KERBEROS_MODULE_SYMBOL "clusport_kerberos_1"

#define KERBEROS_NAME_SIZE 512
#define KERBEROS_REASON_SIZE 768

/* The library knows these numbers of kerberos/kerberos.h without its headers. The module asserts
 * that they agree. */
#define REMOTE_DEFAULT_PORT 12588
#define REMOTE_FAULT_TEXT_OFFSET 32

struct kerberos_user {
    char cache[KERBEROS_NAME_SIZE];     /* name of the credential cache */
    char principal[KERBEROS_NAME_SIZE]; /* the cache may later hold the tickets of another one */
};

struct kerberos_login; /* the keys of one connection, for one thread at a time */

/* Functions with a `reason` return 0 or a Win32 code, and then write a sentence for people. The
 * code is RPC_S_SERVER_UNAVAILABLE only if no KDC answers. */
struct kerberos_module {
    /* Sets user->cache to the cache of the calling thread. It never waits. */
    uint32_t (*find_cache)(struct kerberos_user *user, char reason[KERBEROS_REASON_SIZE]);
    /* Sets user->principal to the owner of the tickets in user->cache. It may wait for a KDC. */
    uint32_t (*find_principal)(struct kerberos_user *user, char reason[KERBEROS_REASON_SIZE]);
    /* Appends the first token for the service of `host` to a bind. It may wait for a KDC. */
    uint32_t (*begin_login)(const struct kerberos_user *user, const char *host, struct buffer *bind,
                            struct kerberos_login **ret, char reason[KERBEROS_REASON_SIZE]);
    /* Verifies the service's token and cuts it off the bind_ack. Appends the last token to an
     * alter_context. */
    uint32_t (*finish_login)(struct kerberos_login *l, uint8_t *bind_ack,
                             struct buffer *alter_context, char reason[KERBEROS_REASON_SIZE]);
    /* These work like seal_fragment() and unseal_fragment(). */
    int (*seal)(struct kerberos_login *l, const uint8_t *fragment, size_t size, struct buffer *out);
    int (*unseal)(struct kerberos_login *l, uint8_t *fragment, size_t size);
    void (*end_login)(struct kerberos_login *l); /* accepts NULL */
};

/* Later functions have a symbol of their own, which the module of an older release lacks. */
#define KERBEROS_RENEWAL_SYMBOL "clusport_kerberos_renewal_1"

struct kerberos_renewal {
    /* Replaces the user's ticket for the service of `host`, which a node has refused. Returns
     * whether it did. It may wait for a KDC, and asks that less often when it is called
     * repeatedly. */
    bool (*replace_ticket)(const struct kerberos_user *user, const char *host);
};

#endif
