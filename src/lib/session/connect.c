/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/macro.h"
#include "base/release.h"
#include "lib/session/internal.h"
#include "rpc/rpc_interface.h"

/* The choice among the addresses of a session. Only one thread at a time runs here, because
 * s->connecting is set. */

#define FIRST_ANSWER_MS 5000 /* as long as a login over the network may take */

void attempt_result_fini(struct attempt_result *f)
{
    rpc_client_close(f->client);
    rpc_client_unref(f->client);
    free(f->history);
    *f = (struct attempt_result){0};
}

/* Refuses a service that this library does not work with, and says what to upgrade. */
static uint32_t check_service_release(struct rpc_client *client, char reason[RPC_LOGIN_REASON_SIZE])
{
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    struct private_GetRelease a = {0};
    const uint32_t error =
        rpc_client_call(client, &rpc_private, &private_op_GetRelease, &a, &arena);
    const bool lacks_operation = error == ERR_RPC_S_PROCNUM_OUT_OF_RANGE;
    if (!lacks_operation && (error != 0 || a.result != 0 || !a.version || !a.oldest_library))
        return error;
    if (lacks_operation || strverscmp(a.version, RELEASE_OLDEST) < 0)
        snprintf(reason, RPC_LOGIN_REASON_SIZE,
                 "clusportd runs release %.31s, and this library needs " RELEASE_OLDEST
                 " or later; upgrade and restart clusportd on the node first",
                 lacks_operation ? "0.2.0 or older" : a.version);
    else if (strverscmp(VERSION, a.oldest_library) < 0)
        snprintf(reason, RPC_LOGIN_REASON_SIZE,
                 "this program has libclusapi " VERSION ", and clusportd needs %.31s or later; "
                 "upgrade the library first, and restart the program",
                 a.oldest_library);
    else
        return 0;
    return ERR_CLUSTER_OLD_VERSION;
}

static uint32_t read_history(struct attempt_result *f)
{
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    struct private_Identify a = {0};
    uint32_t error = rpc_client_call(f->client, &rpc_private, &private_op_Identify, &a, &arena);
    if (error == 0)
        error = a.result;
    if (error != 0)
        return error;
    const char *name = a.history ? a.history : "";
    f->history = calloc(1, sizeof(*f->history) + strlen(name) + 1);
    if (!f->history)
        return ERR_NOT_ENOUGH_MEMORY;
    memcpy(f->history->name, name, strlen(name) + 1);
    return 0;
}

/* Connects to one address. After a failure login->reason says why, for a socket too. */
static uint32_t try_address(const struct session *s, size_t index, unsigned bind_timeout_ms,
                            int cancel_fd, struct rpc_login *login, struct attempt_result *ret)
{
    const struct service_address *address = &s->addresses.items[index];
    const struct rpc_client_options options = {.path = address->path,
                                               .is_named_by_user = s->is_named_by_user,
                                               .timeout_ms = s->timeout_ms,
                                               .bind_timeout_ms = bind_timeout_ms,
                                               .cancel_fd = cancel_fd,
                                               .refusal = login->reason,
                                               .login = s->remote ? login : NULL};
    *login = (struct rpc_login){.user = s->remote ? &s->remote->user : NULL, .host = address->host};
    *ret = (struct attempt_result){.index = index};
    uint32_t error = rpc_client_connect(&options, &ret->client);
    if (error == 0)
        error = check_service_release(ret->client, login->reason);
    if (error == 0)
        error = read_history(ret);
    if (error != 0)
        attempt_result_fini(ret);
    return error == ERR_RPC_S_CALL_FAILED ? ERR_RPC_S_SERVER_UNAVAILABLE : error;
}

/* Connects to one address, and tries a socket a second time if the service is unavailable. A
 * restarting service closes its connections but keeps its socket, on which the next connection
 * waits. */
static uint32_t connect_to_address(const struct session *s, size_t index, unsigned bind_timeout_ms,
                                   int cancel_fd, struct rpc_login *login,
                                   struct attempt_result *ret)
{
    uint32_t error = try_address(s, index, bind_timeout_ms, cancel_fd, login, ret);
    return error == ERR_RPC_S_SERVER_UNAVAILABLE && !s->remote
               ? try_address(s, index, bind_timeout_ms, cancel_fd, login, ret)
               : error;
}

uint32_t service_check_quorum(struct rpc_client *client)
{
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    struct private_IsAway a = {0};
    const uint32_t error = rpc_client_call(client, &rpc_private, &private_op_IsAway, &a, &arena);
    if (error == ERR_TIMEOUT)
        return error;
    return error == 0 && a.is_away ? ERR_CLUSTER_NODE_NOT_READY : 0;
}

/* Returns whether another history has replaced the session's. That is so if it was the only one to
 * answer in all attempts for a certain time. This time is longer if a service did not answer,
 * because it may be unavailable only for a while. */
static bool history_is_replaced(struct session *s, const struct attempt_result *other,
                                bool all_answered)
{
    int64_t now = clock_now_ms(CLOCK_MONOTONIC);
    const char *name = other->client ? other->history->name : NULL;
    if (!name || !s->other || strcmp(s->other, name) != 0) {
        free(s->other);
        s->other = name ? strdup(name) : NULL;
        s->other_since_ms = now;
    }
    return s->other &&
           now - s->other_since_ms >= (all_answered ? SESSION_HISTORY_MS : SESSION_HISTORY_AWAY_MS);
}

/* One pass over the addresses. */
struct connect_round {
    enum node_search search;
    unsigned bind_timeout_ms;    /* 0 if a service may take as long as for a call */
    struct attempt_result own;   /* the best service with the session's history */
    struct attempt_result other; /* the first service with another history */
    bool has_failure;
    bool is_decided; /* no further address is tried */
    /* The first error other than RPC_S_SERVER_UNAVAILABLE, if there is one, and its reason. */
    uint32_t error;
    char reason[REASON_SIZE];
};

static void note_failed_address(struct connect_round *r, uint32_t error,
                                const struct rpc_login *login)
{
    r->has_failure = true;
    if (r->error != ERR_RPC_S_SERVER_UNAVAILABLE)
        return;
    if (error != r->error || !*r->reason || login->is_kdc_silent)
        snprintf(r->reason, sizeof(r->reason), "%s", login->reason);
    r->error = error;
}

static void try_address_in_round(struct session *s, size_t index, int cancel_fd,
                                 struct connect_round *r)
{
    struct rpc_login login;
    struct attempt_result f;
    const uint32_t error = connect_to_address(s, index, r->bind_timeout_ms, cancel_fd, &login, &f);
    if (error != 0) {
        note_failed_address(r, error, &login);
        /* The next round begins with the next address, for which the user may still have a
         * ticket. */
        r->is_decided = login.is_kdc_silent;
        if (login.is_kdc_silent)
            s->first_address = index + 1;
        return;
    }
    const bool is_own = !s->history || strcmp(s->history->name, f.history->name) == 0;
    const bool has_choice = (is_own && s->addresses.count > 1) || r->search == SEARCH_BETTER_NODE;
    f.has_quorum = has_choice && service_check_quorum(f.client) == 0;
    if (r->search == SEARCH_BETTER_NODE && !f.has_quorum) {
        attempt_result_fini(&f);
        return;
    }
    r->is_decided = is_own && (f.has_quorum || !has_choice);
    if (r->is_decided)
        attempt_result_fini(&r->own);
    struct attempt_result *place = is_own ? &r->own : &r->other;
    if (!place->client)
        *place = f;
    else
        attempt_result_fini(&f);
}

/* Returns the index of the address of the current or last connection, or SIZE_MAX. */
static size_t find_last_address(const struct session *s)
{
    if (!s->remote)
        return s->first_address;
    for (size_t i = 0; i < s->addresses.count; i++)
        if (strcmp(s->addresses.items[i].path, s->address) == 0)
            return i;
    return SIZE_MAX;
}

/* Known addresses come first, so that a program reaches the next node even if DNS was lost with its
 * own. */
static void try_all_addresses(struct session *s, int cancel_fd, struct connect_round *r)
{
    const size_t known = s->addresses.count, first = s->first_address;
    const size_t avoided = r->search == SEARCH_ANY_NODE ? SIZE_MAX : find_last_address(s);
    for (size_t i = 0; i < known && !r->is_decided; i++)
        if ((first + i) % known != avoided)
            try_address_in_round(s, (first + i) % known, cancel_fd, r);
    if (s->remote && !r->is_decided)
        remote_cluster_resolve(s->remote, cancel_fd, &s->addresses);
    for (size_t i = known; i < s->addresses.count && !r->is_decided; i++)
        try_address_in_round(s, i, cancel_fd, r);
    if (r->search == SEARCH_LAST_NODE_LAST && avoided != SIZE_MAX && !r->is_decided)
        try_address_in_round(s, avoided, cancel_fd, r);
}

uint32_t session_find_service(struct session *s, enum node_search search, int cancel_fd,
                              struct attempt_result *ret)
{
    const struct connect_round patient = {.search = search, .error = ERR_RPC_S_SERVER_UNAVAILABLE};
    struct connect_round r = patient;
    /* A service that hangs must not keep a program from the other nodes. If none answers at once,
     * each gets its full time. */
    if (!s->remote && s->addresses.count > 1 &&
        (s->timeout_ms == 0 || s->timeout_ms > FIRST_ANSWER_MS))
        r.bind_timeout_ms = FIRST_ANSWER_MS;
    try_all_addresses(s, cancel_fd, &r);
    if (r.bind_timeout_ms > 0 && r.error == ERR_TIMEOUT && !r.own.client && !r.other.client &&
        search != SEARCH_BETTER_NODE) {
        r = patient;
        try_all_addresses(s, cancel_fd, &r);
    }
    /* A node without quorum may be unusable only for a while, like one that does not answer. */
    const bool all_answered = !r.has_failure && search != SEARCH_BETTER_NODE;
    if (!r.own.client && history_is_replaced(s, &r.other, all_answered)) {
        struct private_FindRestore a = {0}; /* without it, ports still report the loss */
        if (rpc_client_call(r.other.client, &rpc_private, &private_op_FindRestore, &a, NULL) == 0)
            r.other.history->restore_revision = (uint64_t)a.revision;
        r.own = r.other;
        r.other = (struct attempt_result){0};
    }
    attempt_result_fini(&r.other);
    reason_set(r.own.client ? "" : r.reason);
    if (!r.own.client)
        return s->remote ? blame_missing_descriptors(r.error) : r.error;
    free(TAKE_PTR(s->other));
    *ret = r.own;
    s->first_address = s->remote ? 0 : ret->index;
    ret->has_other_nodes = s->addresses.count > 1;
    if (s->remote) {
        const size_t tried = s->addresses.count;
        snprintf(ret->address, sizeof(ret->address), "%.*s", SESSION_ADDRESS_SIZE - 1,
                 s->addresses.items[ret->index].path);
        remote_cluster_learn_nodes(s->remote, ret->client, ret->index, &s->addresses);
        ret->has_other_nodes = s->remote->node_names.count != 1; /* 0 if the nodes are unknown */
        ret->may_have_better_node = !ret->has_quorum && (tried == 1 || s->addresses.count > tried);
    }
    return 0;
}
