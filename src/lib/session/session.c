/* SPDX-License-Identifier: MIT */
#include "lib/session/session.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/macro.h"
#include "base/text.h"
#include "clusport.h"
#include "lib/session/internal.h"
#include "lib/session/this_machine.h"
#include "rpc/rpc_interface.h"
#include "windows/handles.h"
#include "windows/last_error.h"

#define SESSION_CALL_TIMEOUT_MAX_S 86400
#define DEFAULT_SOCKET "/run/clusport/clusport.sock"

/* ---- identity of a thread ---- */

/* The service decides by the identity what a connection may do. */
struct identity {
    uid_t user;
    gid_t group;
    size_t group_count;
    gid_t groups[];
};

/* Returns the identity of the calling thread, or NULL if out of memory. */
static struct identity *identity_now(void)
{
    const int room = getgroups(0, NULL);
    struct identity *i = calloc(1, sizeof(*i) + (size_t)MAX(room, 0) * sizeof(gid_t));
    if (!i)
        return NULL;
    i->user = geteuid();
    i->group = getegid();
    /* Without room, getgroups() would count the groups that another thread has set meanwhile. */
    const int count = room > 0 ? getgroups(room, i->groups) : 0;
    i->group_count = (size_t)MAX(count, 0);
    return i;
}

static bool identity_equal(const struct identity *a, const struct identity *b)
{
    return a && b && a->user == b->user && a->group == b->group &&
           a->group_count == b->group_count &&
           memcmp(a->groups, b->groups, a->group_count * sizeof(gid_t)) == 0;
}

/* ---- creation and destruction ---- */

/* Protects the list of sessions that cluster handles can share, and the reference counts of all
 * sessions. It is held only briefly. A session's lock may be taken while it is held. */
static pthread_mutex_t sessions_lock = PTHREAD_MUTEX_INITIALIZER;
static struct session *sessions;

static void forget_sessions(void)
{
    pthread_mutex_init(&sessions_lock, NULL);
    sessions = NULL;
}
FORGET_AFTER_FORK(forget_sessions)

/* A child with its parent's descriptors would keep the parent's connections and ports alive in the
 * service. */
__attribute__((constructor)) static void keep_descriptors_from_children(void)
{
    own_fd_close_in_children();
}

static void close_client(struct rpc_client *c)
{
    if (!c)
        return;
    rpc_client_close(c);
    rpc_client_unref(c);
}

/* Destroys a session. Its threads may wait in a call that the service does not answer, so closing
 * the client aborts the call. */
static void session_destroy(struct session *s)
{
    pthread_mutex_lock(&s->lock);
    s->ending = true;
    struct rpc_client *client = TAKE_PTR(s->client);
    bool reader_runs = s->reader_runs;
    pthread_cond_broadcast(&s->settled);
    pthread_cond_signal(&s->read_wanted);
    pthread_mutex_unlock(&s->lock);
    close_client(client);
    session_watch_stop(s);
    if (reader_runs)
        pthread_join(s->reader, NULL);
    feed_unref(s->feed);
    feed_copy_unref(s->copy);
    free(s->target);
    address_list_fini(&s->addresses);
    remote_cluster_destroy(s->remote);
    free(s->cluster_name);
    free(s->other);
    free(s->request_reason);
    session_free_reports(s);
    while (s->history) {
        struct history *h = s->history;
        s->history = h->before;
        free(h);
    }
    free(s->identity);
    pthread_cond_destroy(&s->read_wanted);
    pthread_cond_destroy(&s->settled);
    pthread_mutex_destroy(&s->lock);
    free(s);
}

thread_local bool is_session_thread;

static void *session_destroyer_main(void *argument)
{
    session_destroy(argument);
    return NULL;
}

/* A session's thread looks at all ports, and so may release one that was closed meanwhile, with the
 * last reference to a session. It cannot wait for its own end, nor for a thread that does the same
 * to it. Without a further thread the session stays. */
static void session_destroy_later(struct session *s)
{
    pthread_t thread;
    if (pthread_create(&thread, NULL, session_destroyer_main, s) == 0)
        pthread_detach(thread);
}

struct session *session_ref(struct session *s)
{
    pthread_mutex_lock(&sessions_lock);
    s->references++;
    pthread_mutex_unlock(&sessions_lock);
    return s;
}

void session_unref(struct session *s)
{
    if (!s)
        return;
    pthread_mutex_lock(&sessions_lock);
    bool last = --s->references == 0;
    for (struct session **link = &sessions; last && *link; link = &(*link)->next)
        if (*link == s) {
            *link = s->next;
            break;
        }
    pthread_mutex_unlock(&sessions_lock);
    if (last && is_session_thread)
        session_destroy_later(s);
    else if (last)
        session_destroy(s);
}

static void session_unrefp(struct session **s)
{
    session_unref(*s);
}

static unsigned call_timeout_ms(void)
{
    const char *text = secure_getenv("CLUSPORT_CALL_TIMEOUT");
    char *end = NULL;
    unsigned long seconds = text && *text >= '0' && *text <= '9' ? strtoul(text, &end, 10) : 0;
    if (seconds == 0 || seconds > SESSION_CALL_TIMEOUT_MAX_S || *end != '\0')
        seconds = SESSION_CALL_TIMEOUT_S;
    return (unsigned)seconds * 1000;
}

/* Creates a session without addresses. It takes `target`, which may be NULL after a failed
 * allocation. */
static struct session *session_create(char *target)
{
    struct session *s = target ? calloc(1, sizeof(*s)) : NULL;
    if (!s) {
        free(target);
        return NULL;
    }
    s->target = target;
    pthread_condattr_t attributes;
    pthread_condattr_init(&attributes);
    pthread_condattr_setclock(&attributes, CLOCK_MONOTONIC);
    pthread_cond_init(&s->settled, &attributes);
    pthread_cond_init(&s->read_wanted, &attributes);
    pthread_condattr_destroy(&attributes);
    pthread_mutex_init(&s->lock, NULL);
    s->reads_end = &s->reads;
    s->timeout_ms = call_timeout_ms();
    s->references = 1;
    s->stopped = s->stop = s->hang_up = OWN_FD_NONE;
    return s;
}

/* ---- the connection ---- */

/* Returns the client to close after the lock is released, or NULL. */
static struct rpc_client *detach_locked(struct session *s, uint64_t generation)
{
    if (!s->client || s->generation != generation)
        return NULL;
    s->lost_at_ms = clock_now_ms(CLOCK_MONOTONIC);
    s->has_hung = rpc_client_unresponsive(s->client);
    return TAKE_PTR(s->client);
}

void session_detach(struct session *s, uint64_t generation)
{
    pthread_mutex_lock(&s->lock);
    struct rpc_client *old = detach_locked(s, generation);
    pthread_mutex_unlock(&s->lock);
    close_client(old);
}

/* Makes a connection the current one. Takes *identity, and the client of `found`. */
static void adopt_connection_locked(struct session *s, struct attempt_result *found,
                                    struct identity **identity)
{
    memcpy(s->address, found->address, sizeof(s->address));
    s->client = TAKE_PTR(found->client);
    s->generation++;
    if (!s->history || strcmp(s->history->name, found->history->name) != 0) {
        found->history->before = s->history;
        found->history->from = s->generation;
        s->history = TAKE_PTR(found->history);
    }
    free(s->identity);
    s->identity = TAKE_PTR(*identity);
    session_majority_reset_locked(s, found);
    pthread_cond_signal(&s->read_wanted); /* the reports of listeners are due again */
}

/* Connects the session. The caller holds the lock, which is released during the attempt. The caller
 * closes *ret_surplus later. */
static uint32_t connect_locked(struct session *s, struct rpc_client **ret_surplus)
{
    s->connecting = true;
    s->attempts++;
    int cancel_fd = own_fd_get(&s->stopped);
    const enum node_search search = s->has_hung ? SEARCH_LAST_NODE_LAST : SEARCH_ANY_NODE;
    pthread_mutex_unlock(&s->lock);
    struct attempt_result found = {0};
    struct identity *identity = identity_now();
    uint32_t error = session_find_service(s, search, cancel_fd, &found);
    pthread_mutex_lock(&s->lock);
    s->connecting = false;
    s->connect_error = s->ending ? ERR_RPC_S_SERVER_UNAVAILABLE : error;
    snprintf(s->connect_reason, sizeof(s->connect_reason), "%s", ClusportGetReason());
    if (error == 0 && !s->ending)
        adopt_connection_locked(s, &found, &identity);
    free(identity);
    free(found.history);
    pthread_cond_broadcast(&s->settled);
    *ret_surplus = found.client;
    return s->connect_error;
}

void session_change_node(struct session *s, uint64_t generation)
{
    _cleanup_(attempt_result_fini) struct attempt_result found = {0};
    _cleanup_free_ struct identity *identity = identity_now();
    struct rpc_client *old = NULL;
    pthread_mutex_lock(&s->lock);
    if (s->generation == generation && !s->connecting && !s->ending) {
        s->connecting = true;
        const int cancel_fd = own_fd_get(&s->stopped);
        pthread_mutex_unlock(&s->lock);
        const uint32_t error = session_find_service(s, SEARCH_BETTER_NODE, cancel_fd, &found);
        pthread_mutex_lock(&s->lock);
        s->connecting = false;
        if (error == 0 && !s->ending) {
            old = detach_locked(s, generation);
            adopt_connection_locked(s, &found, &identity);
        }
        pthread_cond_broadcast(&s->settled);
    }
    pthread_mutex_unlock(&s->lock);
    close_client(old);
}

uint32_t session_attach(struct session *s, struct rpc_client **ret, uint64_t *ret_generation)
{
    struct rpc_client *old = NULL, *surplus = NULL;
    uint32_t error = 0;
    pthread_mutex_lock(&s->lock);
    if (s->client && rpc_client_broken(s->client))
        old = detach_locked(s, s->generation);
    bool waited = s->connecting;
    uint64_t before = s->attempts;
    while (s->connecting && !s->client) /* a connection stays in use during session_change_node() */
        pthread_cond_wait(&s->settled, &s->lock);
    /* The result of an attempt that began before this call may be about an old service, which has
     * since been replaced. So only its time-out counts, because otherwise each thread in turn would
     * wait for an unresponsive service. */
    bool known = s->attempts != before || (waited && s->connect_error == ERR_TIMEOUT);
    if (!s->client && s->ending)
        error = ERR_RPC_S_SERVER_UNAVAILABLE;
    else if (!s->client)
        error = known ? s->connect_error : connect_locked(s, &surplus);
    if (!s->client && known)
        reason_set(s->connect_reason);
    if (!s->client && error == 0)
        error = ERR_RPC_S_SERVER_UNAVAILABLE; /* the connection was already lost again */
    if (error == 0) {
        rpc_client_ref(s->client);
        *ret = s->client;
        *ret_generation = s->generation;
    }
    pthread_mutex_unlock(&s->lock);
    if (old || surplus) {
        close_client(old);
        close_client(surplus);
    }
    return error;
}

struct rpc_client *session_present_client(struct session *s)
{
    pthread_mutex_lock(&s->lock);
    struct rpc_client *client = NULL;
    if (s->client && !rpc_client_broken(s->client)) {
        client = s->client;
        rpc_client_ref(client);
    }
    pthread_mutex_unlock(&s->lock);
    return client;
}

bool session_unresponsive(struct session *s)
{
    pthread_mutex_lock(&s->lock);
    bool unresponsive =
        s->client ? rpc_client_unresponsive(s->client) : s->connect_error == ERR_TIMEOUT;
    pthread_mutex_unlock(&s->lock);
    return unresponsive;
}

unsigned session_call_limit_ms(const struct session *s)
{
    return s->timeout_ms;
}

uint64_t session_generation(struct session *s)
{
    pthread_mutex_lock(&s->lock);
    uint64_t generation = s->client && !rpc_client_broken(s->client) ? s->generation : 0;
    pthread_mutex_unlock(&s->lock);
    return generation;
}

/* ---- opening ---- */

/* Returns a reference to a connected session that is equal to a new one, or NULL. A session without
 * a connection is not suitable, because it waits for its old service, and a new handle needs the
 * service that runs now. */
static struct session *find_connected(const struct session *wanted)
{
    struct session *found = NULL;
    _cleanup_free_ struct identity *identity = identity_now();
    pthread_mutex_lock(&sessions_lock);
    for (struct session *s = sessions; s && !found; s = s->next) {
        pthread_mutex_lock(&s->lock);
        if (s->client && !rpc_client_broken(s->client) && s->timeout_ms == wanted->timeout_ms &&
            strcmp(s->target, wanted->target) == 0 && identity_equal(s->identity, identity)) {
            found = s;
            s->references++;
        }
        pthread_mutex_unlock(&s->lock);
    }
    pthread_mutex_unlock(&sessions_lock);
    return found;
}

static uint32_t read_cluster_names(struct session *s, struct cmrp_GetClusterName *names,
                                   struct rpc_arena *arena)
{
    return session_call(s, &(struct session_call){.interface = &rpc_cmrp,
                                                  .op = &cmrp_op_GetClusterName,
                                                  .args = names,
                                                  .arena = arena});
}

/* Sets the name of a new session, so that later cluster handles can share it. */
static uint32_t share_session(struct session *s, const char *cluster_name)
{
    s->cluster_name = strdup(cluster_name);
    if (!s->cluster_name)
        return ERR_NOT_ENOUGH_MEMORY;
    pthread_mutex_lock(&sessions_lock);
    s->next = sessions;
    sessions = s;
    pthread_mutex_unlock(&sessions_lock);
    return 0;
}

/* Connects the new session *own, or finds an equal one. It may take *own. If `name` is not NULL,
 * the cluster or the node must have this name. */
static uint32_t connect_or_share(struct session **own, const char *name, struct session **ret)
{
    _cleanup_(session_unrefp) struct session *shared = find_connected(*own);
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    struct cmrp_GetClusterName a = {0};
    uint32_t error = shared ? read_cluster_names(shared, &a, &arena) : 0;
    /* A shared session is not suitable if the cluster was renamed, because ports use the session's
     * first name, or if it has just lost its service. */
    const bool needs_own =
        !shared || error == ERR_RPC_S_SERVER_UNAVAILABLE ||
        (error == 0 && strcmp(shared->cluster_name, a.cluster_name ? a.cluster_name : "") != 0);
    if (needs_own)
        error = (*own)->remote
                    ? remote_cluster_find_first_addresses((*own)->remote, &(*own)->addresses)
                    : 0;
    if (needs_own && error == 0)
        error = read_cluster_names(*own, &a, &arena);
    if (error != 0)
        return error;
    if (name && !text_equal(name, a.cluster_name) && !text_equal(name, a.node_name))
        return ERR_RPC_S_SERVER_UNAVAILABLE;
    if (!needs_own) {
        *ret = TAKE_PTR(shared);
        return 0;
    }
    error = share_session(*own, a.cluster_name ? a.cluster_name : "");
    if (error == 0)
        *ret = TAKE_PTR(*own);
    return error;
}

/* Opens the local service. If `name` is not NULL, its cluster or node must have this name. */
static uint32_t open_by_socket(const char *name, struct session **ret)
{
    const char *paths = secure_getenv("CLUSPORT_SOCKET");
    _cleanup_(session_unrefp) struct session *own =
        session_create(strdup(paths && *paths ? paths : DEFAULT_SOCKET));
    if (!own || address_list_add_sockets(&own->addresses, own->target) < 0)
        return ERR_NOT_ENOUGH_MEMORY;
    own->is_named_by_user = paths && *paths;
    return connect_or_share(&own, name, ret);
}

uint32_t session_open_local(const char *name, struct session **ret)
{
    return open_by_socket(is_this_machine(name) ? NULL : name, ret);
}

/* Opens a cluster by TCP. *ret_is_known tells whether its name has an address. */
static uint32_t open_by_tcp(const char *name, bool *ret_is_known, struct session **ret)
{
    char reason[RPC_LOGIN_REASON_SIZE] = "";
    struct remote_cluster *c = NULL;
    uint32_t error = remote_cluster_create(name, &c);
    if (error != 0)
        return error;
    const uint32_t user_error = rpc_find_kerberos_user(&c->user, reason);
    _cleanup_(session_unrefp) struct session *own = session_create(text_format(
        "%s\n%u\n%s\n%s", c->name.host, c->name.port, c->user.cache, c->user.principal));
    if (!own) {
        remote_cluster_destroy(c);
        return ERR_NOT_ENOUGH_MEMORY;
    }
    own->remote = c;
    /* An unknown name is the better explanation: a user who has mistyped a name needs no ticket. */
    error = user_error == 0 ? connect_or_share(&own, NULL, ret)
                            : remote_cluster_find_first_addresses(c, &own->addresses);
    *ret_is_known = !own || own->addresses.count > 0;
    if (error != 0 || user_error == 0)
        return error;
    reason_set(reason);
    return user_error;
}

uint32_t session_open(const char *name, struct session **ret)
{
    char local_reason[REASON_SIZE];
    bool is_known = false;
    if (!name || !*name)
        name = secure_getenv("CLUSPORT_CLUSTER");
    if (is_this_machine(name))
        return open_by_socket(NULL, ret);
    const uint32_t local_error = open_by_socket(name, ret);
    if (local_error == 0)
        return 0;
    snprintf(local_reason, sizeof(local_reason), "%s", ClusportGetReason());
    reason_set("");
    const uint32_t error = blame_missing_descriptors(open_by_tcp(name, &is_known, ret));
    if (error == 0 || is_known || local_error == ERR_RPC_S_SERVER_UNAVAILABLE)
        return error;
    /* The name may be that of the local cluster, whose service does not tell its name to this
     * user. */
    reason_set(local_reason);
    return local_error;
}

void session_address(struct session *s, char ret[SESSION_ADDRESS_SIZE])
{
    pthread_mutex_lock(&s->lock);
    memcpy(ret, s->address, SESSION_ADDRESS_SIZE);
    pthread_mutex_unlock(&s->lock);
}

const char *session_cluster_name(const struct session *s)
{
    return s->cluster_name;
}

static const struct history *find_session_history(struct session *s, uint64_t generation)
{
    pthread_mutex_lock(&s->lock);
    const struct history *h = s->history;
    while (h->before && h->from > generation)
        h = h->before;
    pthread_mutex_unlock(&s->lock);
    return h;
}

const char *session_history_of(struct session *s, uint64_t generation)
{
    return find_session_history(s, generation)->name;
}

uint64_t session_restore_revision(struct session *s, uint64_t generation)
{
    return find_session_history(s, generation)->restore_revision;
}

const char *session_history(struct session *s)
{
    return session_history_of(s, UINT64_MAX);
}

bool session_same_history(struct session *a, struct session *b)
{
    return strcmp(session_history(a), session_history(b)) == 0;
}
