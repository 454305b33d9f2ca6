/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <string.h>
#include <sys/random.h>

#include "base/macro.h"
#include "rpc/server_internal.h"

struct context {
    struct handle_object base;
    struct quota *quota;
    void *object;
    void (*close)(void *object);
};

/* Clients on this machine and on others have separate ranges of numbers. */
static uint64_t association_key(const struct principal *client, uint32_t number)
{
    return (uint64_t)!client->local << 32 | number;
}

static int association_create(struct rpc_server *s, struct principal *client,
                              struct account *account, uint32_t number,
                              struct rpc_association **ret)
{
    struct rpc_association *a = calloc(1, sizeof(*a));
    int r = -ENOMEM;

    if (!a)
        return -ENOMEM;
    a->contexts = handle_table_create((uint32_t)account->of[RPC_CONTEXTS].max);
    if (a->contexts && getrandom(&a->nonce, sizeof(a->nonce), 0) == sizeof(a->nonce))
        r = map_put_number(s->associations, association_key(client, number), a);
    if (r < 0) {
        handle_table_destroy(a->contexts);
        free(a);
        return r;
    }
    a->group = number;
    a->server = s;
    a->principal = principal_ref(client);
    a->account = account_ref(account);
    *ret = a;
    return 0;
}

int association_join(struct connection *c, uint32_t group)
{
    struct rpc_server *s = c->server;
    struct rpc_association *a;
    int r;

    if (group == 0) {
        do
            r = ++s->last_group == 0
                    ? -EEXIST
                    : association_create(s, c->principal, c->account, s->last_group, &a);
        while (r == -EEXIST);
        if (r < 0)
            return r;
    } else {
        a = map_get_number(s->associations, association_key(c->principal, group));
        /* The numbers of associations are no secret, so only the process that created one may join
         * it. */
        if (!a || !principal_is_same_process(a->principal, c->principal))
            return -ENOENT;
    }
    a->connections++;
    c->association = association_ref(a);
    return 0;
}

int association_of_remote(struct rpc_server *s, struct principal *client, struct account *account,
                          uint32_t number, struct rpc_association **ret)
{
    struct rpc_association *a = map_get_number(s->associations, association_key(client, number));

    if (!a)
        return association_create(s, client, account, number, ret);
    if (!principal_is_same_process(a->principal, client))
        return -EEXIST;
    *ret = a;
    return 0;
}

void association_leave(struct rpc_association *a)
{
    if (--a->connections == 0) {
        map_remove_number(a->server->associations, association_key(a->principal, a->group));
        a->server = NULL;
    }
    association_unref(a);
}

struct rpc_association *association_ref(struct rpc_association *a)
{
    a->references++;
    return a;
}

void association_unref(struct rpc_association *a)
{
    if (--a->references > 0)
        return;
    /* The close functions may use the association and its data. */
    a->references++;
    handle_table_destroy(a->contexts);
    if (a->close_data)
        a->close_data(a->data);
    account_unref(a->account);
    principal_unref(a->principal);
    free(a);
}

static void context_release(struct handle_object *o)
{
    struct context *context = container_of(o, struct context, base);

    if (context->close)
        context->close(context->object);
    quota_give(context->quota, 1);
    free(context);
}

static void store_le64(uint8_t *to, uint64_t v)
{
    for (unsigned i = 0; i < 8; i++)
        to[i] = (uint8_t)(v >> (8 * i));
}

static uint64_t load_le64(const uint8_t *from)
{
    uint64_t v = 0;

    for (unsigned i = 0; i < 8; i++)
        v |= (uint64_t)from[i] << (8 * i);
    return v;
}

/* A context handle on the wire has 4 bytes of attributes, which are 0, the handle, and the
 * association's nonce. */
static handle_t handle_of_context(const struct rpc_association *a, const struct rpc_context *c)
{
    static const uint8_t no_attributes[4];

    if (memcmp(c->wire, no_attributes, sizeof(no_attributes)) != 0 ||
        load_le64(c->wire + 12) != a->nonce)
        return 0;
    return load_le64(c->wire + 4);
}

int rpc_context_open(struct rpc_association *a, unsigned kind, void *object,
                     void (*close)(void *object), struct rpc_context *ret)
{
    struct quota *quota = &a->account->of[RPC_CONTEXTS];
    struct context *context;
    handle_t handle;
    int r;

    PRE(rpc_type_is_context(kind) && kind != RPC_CONTEXT_ANY);
    if (!quota_take(quota, 1))
        return -ENOSPC;
    context = calloc(1, sizeof(*context));
    r = context ? 0 : -ENOMEM;
    if (r == 0) {
        *context = (struct context){.quota = quota, .object = object, .close = close};
        r = handle_insert(a->contexts, &context->base, (uint16_t)kind, context_release, &handle);
    }
    if (r < 0) {
        free(context);
        quota_give(quota, 1);
        return r;
    }
    *ret = (struct rpc_context){.object = object, .kind = kind};
    store_le64(ret->wire + 4, handle);
    store_le64(ret->wire + 12, a->nonce);
    return 0;
}

void rpc_context_close(struct rpc_association *a, struct rpc_context *c)
{
    handle_unref(handle_remove(a->contexts, handle_of_context(a, c), 0));
    *c = (struct rpc_context){0};
}

struct handle_object *association_resolve(struct rpc_association *a, unsigned kind,
                                          struct rpc_context *c)
{
    struct handle_object *o = handle_acquire(a->contexts, handle_of_context(a, c),
                                             kind == RPC_CONTEXT_ANY ? 0 : (uint16_t)kind);

    if (o) {
        c->object = container_of(o, struct context, base)->object;
        c->kind = o->kind;
    }
    return o;
}

bool rpc_association_take(struct rpc_association *a, enum rpc_limit limit, uint64_t amount)
{
    return quota_take(&a->account->of[limit], amount);
}

void rpc_association_give(struct rpc_association *a, enum rpc_limit limit, uint64_t amount)
{
    quota_give(&a->account->of[limit], amount);
}

bool rpc_association_is_disconnected(const struct rpc_association *a)
{
    return a->connections == 0;
}

void rpc_association_set_data(struct rpc_association *a, void *data, void (*close)(void *data))
{
    a->data = data;
    a->close_data = close;
}

void *rpc_association_data(struct rpc_association *a)
{
    return a->data;
}

void rpc_server_each_association(struct rpc_server *s,
                                 void (*each)(struct rpc_association *a,
                                              const struct principal *client, void *context),
                                 void *context)
{
    for (const struct map_entry *e = map_first(s->associations); e;
         e = map_next(s->associations, e)) {
        struct rpc_association *a = e->value;

        each(a, a->principal, context);
    }
}
