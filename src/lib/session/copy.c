/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <stdatomic.h>
#include <stdlib.h>

#include "base/error.h"
#include "base/macro.h"
#include "change/change.h"
#include "lib/session/internal.h"
#include "rpc/rpc_interface.h"

/* A service on another machine, reached by TCP or a forwarded socket, cannot send the descriptor of
 * its feed. So the library creates a feed in this process, and copies to it the changes that the
 * service commits. Ports work as usual, and read older changes from the journal. Each connection
 * has its own copy, which begins with the next change.
 *
 * The session's watch thread follows the service. A thread that waits for events receives the
 * answers to that call itself (struct feed_supply). The copy is a little behind the service. A
 * thread that must know all earlier changes, for a registration say, catches up: it asks for the
 * last revision, and copies what is still missing. */

#define RING_SIZE (1u << 20)
#define CHUNK (256u << 10)
#define MAX_WAIT_MS 20000 /* clusport-remote shares no call that waits less */

struct feed_copy {
    atomic_uint references;
    uint64_t generation;
    struct rpc_client *client; /* a reference */
    struct feed *feed;         /* a reference */
    pthread_mutex_t lock;      /* protects the following members; it is not held during a call */
    struct feed_writer *writer;
    /* revision of the first change that the copy lacks; the feed's head may be further back,
     * because an answer can end in the middle of a transaction */
    uint64_t next;
    bool has_quorum;
    /* After its first answer only the follower sets the quorum, so that no older answer overwrites
     * it. */
    bool is_followed;
};

/* ---- the supply of a copy, which lives as long as its feed ---- */

struct copy_supply {
    struct feed_supply base;
    struct rpc_client *client; /* a reference */
};

struct taken_ticket {
    const struct feed *feed;
    uint32_t ticket;
};

static struct rpc_client *client_of_supply(struct feed_supply *s)
{
    return container_of(s, struct copy_supply, base)->client;
}

static bool has_published_since(const void *context)
{
    const struct taken_ticket *t = context;
    return feed_ticket(t->feed) != t->ticket;
}

static int supply_attend(struct feed_supply *s, const struct feed *f, uint32_t ticket,
                         const struct timespec *deadline)
{
    return rpc_client_attend(client_of_supply(s), deadline, has_published_since,
                             &(struct taken_ticket){f, ticket});
}

static void supply_interrupt(struct feed_supply *s)
{
    rpc_client_interrupt(client_of_supply(s));
}

static void supply_resume(struct feed_supply *s)
{
    rpc_client_resume(client_of_supply(s));
}

static void supply_release(struct feed_supply *s)
{
    rpc_client_unref(client_of_supply(s));
    free(container_of(s, struct copy_supply, base));
}

static void copy_supply_init(struct copy_supply *s, struct rpc_client *client)
{
    rpc_client_ref(client);
    *s = (struct copy_supply){{supply_attend, supply_interrupt, supply_resume, supply_release},
                              client};
}

/* ---- the copy ---- */

void feed_copy_unref(struct feed_copy *c)
{
    if (!c || atomic_fetch_sub(&c->references, 1) > 1)
        return;
    feed_unref(c->feed);
    feed_writer_destroy(c->writer);
    rpc_client_unref(c->client);
    pthread_mutex_destroy(&c->lock);
    free(c);
}

static void feed_copy_unrefp(struct feed_copy **c)
{
    feed_copy_unref(*c);
}

static int feed_copy_create(struct rpc_client *client, uint64_t generation, uint64_t head_revision,
                            struct feed_copy **ret)
{
    _cleanup_(feed_copy_unrefp) struct feed_copy *c = calloc(1, sizeof(*c));
    if (!c)
        return -ENOMEM;
    atomic_init(&c->references, 1);
    pthread_mutex_init(&c->lock, NULL);
    _cleanup_free_ struct copy_supply *supply = NULL;
    if (rpc_client_is_remote(client) && !(supply = malloc(sizeof(*supply))))
        return -ENOMEM;
    const int r =
        feed_create_private(RING_SIZE, supply ? &supply->base : NULL, &c->writer, &c->feed);
    if (r < 0)
        return r;
    if (supply)
        copy_supply_init(TAKE_PTR(supply), client);
    feed_writer_begin(c->writer, head_revision);
    feed_writer_begin_incarnation(c->writer);
    rpc_client_ref(client);
    c->client = client;
    c->generation = generation;
    c->next = head_revision + 1;
    c->has_quorum = true;
    *ret = TAKE_PTR(c);
    return 0;
}

uint32_t session_open_copy(struct session *s, uint64_t generation, uint64_t head_revision,
                           struct feed **ret)
{
    struct feed_copy *old = NULL, *fresh = NULL;
    int r = 0;
    pthread_mutex_lock(&s->lock);
    const bool is_current = s->client && s->generation == generation;
    if (is_current && (!s->copy || s->copy->generation != generation))
        r = feed_copy_create(s->client, generation, head_revision, &fresh);
    if (fresh) {
        old = s->copy;
        s->copy = fresh;
    }
    if (is_current && r == 0)
        *ret = feed_ref(s->copy->feed);
    pthread_mutex_unlock(&s->lock);
    feed_copy_unref(old);
    return !is_current ? ERR_RPC_S_SERVER_UNAVAILABLE : r < 0 ? error_from_errno(r) : 0;
}

/* Returns a reference to the copy of this connection, or NULL. */
static struct feed_copy *find_feed_copy(struct session *s, uint64_t generation)
{
    pthread_mutex_lock(&s->lock);
    struct feed_copy *c = s->copy && s->copy->generation == generation ? s->copy : NULL;
    if (c)
        atomic_fetch_add(&c->references, 1);
    pthread_mutex_unlock(&s->lock);
    return c;
}

/* A call of FollowJournal. Each answer moves `a.from` behind its changes. */
struct copy_call {
    struct private_FollowJournal a;
    struct feed_copy *copy;
    bool has_gap;
};

/* Publishes the changes that another thread has not copied in the meantime. Returns false if the
 * answer does not consist of complete changes that begin with revision `a->from`. */
static bool publish_changes_locked(struct feed_copy *c, struct private_FollowJournal *a)
{
    const uint8_t *data = a->changes.data;
    uint64_t from = (uint64_t)a->from;
    size_t known = 0;
    for (size_t at = 0; at < a->changes.size; from++) {
        struct change change;
        size_t left = a->changes.size - at,
               size = left >= CHANGE_ALIGNMENT ? change_size(data + at) : 0;
        if (size == 0 || size > left || change_decode(data + at, size, &change) < 0 ||
            change.revision != from)
            return false;
        at += size;
        if (from < c->next)
            known = at;
    }
    if (known < a->changes.size)
        feed_publish_chunk(c->writer, data + known, a->changes.size - known);
    c->next = MAX(c->next, from);
    a->from = (int64_t)from;
    return true;
}

static void set_copied_quorum_locked(struct feed_copy *c, bool has_quorum)
{
    c->has_quorum = has_quorum;
    feed_set_quorum(c->writer, has_quorum);
}

static uint32_t copy_answer(void *args)
{
    struct copy_call *call = container_of(args, struct copy_call, a);
    struct feed_copy *c = call->copy;
    if (call->a.result != 0)
        return call->a.result;
    pthread_mutex_lock(&c->lock);
    call->has_gap = !publish_changes_locked(c, &call->a);
    c->is_followed |= call->a.max_wait > 0;
    if (call->a.max_wait > 0 || !c->is_followed)
        set_copied_quorum_locked(c, call->a.quorate);
    pthread_mutex_unlock(&c->lock);
    return call->has_gap ? ERR_RPC_S_SERVER_UNAVAILABLE : 0;
}

static uint32_t ask_without_waiting(struct copy_call *call)
{
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    struct rpc_client *client = call->copy->client;
    uint32_t error =
        rpc_client_call(client, &rpc_private, &private_op_FollowJournal, &call->a, &arena);
    if (error == 0)
        error = copy_answer(&call->a);
    /* A thread that attends waits for the socket. The follower's next call may begin after these
     * changes. */
    if (rpc_client_is_remote(client))
        rpc_client_interrupt(client);
    return error;
}

/* Copies the next changes. Only the follower passes a time to wait for them. Returns a Win32 code.
 *
 * After a gap, when the journal no longer has the next change, it closes the connection. The next
 * copy then begins after the gap, and the ports report the lost changes. */
static uint32_t copy_next_changes(struct feed_copy *c, uint32_t max_wait_ms, bool *ret_had_none)
{
    pthread_mutex_lock(&c->lock);
    struct copy_call call = {.a = {.from = (int64_t)c->next,
                                   .max_bytes = CHUNK,
                                   .max_wait = max_wait_ms,
                                   .quorate = c->has_quorum},
                             .copy = c};
    pthread_mutex_unlock(&c->lock);
    const uint32_t error = max_wait_ms == 0
                               ? ask_without_waiting(&call)
                               : rpc_client_follow(c->client, &rpc_private,
                                                   &private_op_FollowJournal, &call.a, copy_answer);
    if (call.has_gap)
        rpc_client_close(c->client);
    *ret_had_none = call.a.changes.size == 0;
    return error;
}

void session_follow_copy(struct session *s, uint64_t generation)
{
    _cleanup_(feed_copy_unrefp) struct feed_copy *c = find_feed_copy(s, generation);
    uint32_t error = 0;
    bool had_none;
    if (!c)
        return;
    while (error == 0)
        error = copy_next_changes(c, MIN(s->timeout_ms / 2, MAX_WAIT_MS), &had_none);
    /* The service has reloaded its state from disk, or is out of memory. Both may be over soon. */
    if (error != ERR_IO_DEVICE && error != ERR_NOT_ENOUGH_MEMORY)
        rpc_client_close(c->client);
}

static bool has_copied_revision(struct feed_copy *c, uint64_t revision)
{
    pthread_mutex_lock(&c->lock);
    const bool has_it = c->next > revision;
    pthread_mutex_unlock(&c->lock);
    return has_it;
}

uint32_t session_catch_up(struct session *s, uint64_t generation)
{
    _cleanup_(feed_copy_unrefp) struct feed_copy *c = find_feed_copy(s, generation);
    struct private_FeedHead head = {0};
    if (!c)
        return 0;
    uint32_t error = rpc_client_call(c->client, &rpc_private, &private_op_FeedHead, &head, NULL);
    if (error == 0) {
        pthread_mutex_lock(&c->lock);
        if (!c->is_followed)
            set_copied_quorum_locked(c, head.quorate);
        pthread_mutex_unlock(&c->lock);
    }
    for (bool had_none = false;
         error == 0 && !had_none && !has_copied_revision(c, (uint64_t)head.revision);)
        error = copy_next_changes(c, 0, &had_none);
    return error;
}

bool session_copies_feed(struct session *s)
{
    pthread_mutex_lock(&s->lock);
    const bool copies = s->copy && s->copy->generation == s->generation && s->watch;
    pthread_mutex_unlock(&s->lock);
    return copies;
}
