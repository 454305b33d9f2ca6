/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <corosync/cmap.h>
#include <corosync/corotypes.h>
#include <corosync/cpg.h>

#include "base/macro.h"
#include "replication/corosync/group.h"

#define CALLBACKS_PER_DISPATCH 64
#define DEFAULT_DEVICE_SYNC_MS 30000 /* quorum.device.sync_timeout of corosync-qdevice(8) */

struct group {
    cpg_handle_t cpg;
    struct cpg_name name;
    const struct group_events *events;
    void *context;
    int fd;
    uint32_t self;
    bool is_lost;
};

static int errno_of_cs_error(cs_error_t error)
{
    switch (error) {
    case CS_OK:
        return 0;
    case CS_ERR_TRY_AGAIN:
    case CS_ERR_BUSY:
    case CS_ERR_EXIST:
        return -EAGAIN;
    case CS_ERR_NO_MEMORY:
        return -ENOMEM;
    case CS_ERR_ACCESS:
    case CS_ERR_SECURITY:
        return -EACCES;
    default:
        return -ENOTCONN;
    }
}

/* ---- callbacks ---- */

static int compare_node_ids(const void *a, const void *b)
{
    uint32_t x = *(const uint32_t *)a, y = *(const uint32_t *)b;
    return (x > y) - (x < y);
}

/* Collects the node ids of the addresses, in ascending order, each once. A service that has just
 * ended can still be listed beside its successor. */
static size_t collect_ids(const struct cpg_address *addresses, size_t count,
                          uint32_t ret[GROUP_MAX_NODES])
{
    size_t n = 0;
    for (size_t i = 0; i < count && n < GROUP_MAX_NODES; i++)
        if (!group_lists_node(ret, n, addresses[i].nodeid))
            ret[n++] = addresses[i].nodeid;
    qsort(ret, n, sizeof(*ret), compare_node_ids);
    return n;
}

static void on_cpg_members(cpg_handle_t handle, const struct cpg_name *,
                           const struct cpg_address *members, size_t member_count,
                           const struct cpg_address *left, size_t left_count,
                           const struct cpg_address *, size_t)
{
    void *context;
    uint32_t now[GROUP_MAX_NODES], ended[GROUP_MAX_NODES];
    size_t ended_count = 0;
    if (cpg_context_get(handle, &context) != CS_OK)
        return;
    struct group *g = context;
    size_t count = collect_ids(members, member_count, now);
    for (size_t i = 0; i < left_count && ended_count < GROUP_MAX_NODES; i++)
        if ((left[i].reason == CPG_REASON_LEAVE || left[i].reason == CPG_REASON_PROCDOWN) &&
            !group_lists_node(now, count, left[i].nodeid))
            ended[ended_count++] = left[i].nodeid;
    g->events->members(g->context, now, count, ended, ended_count);
}

static void on_cpg_ring(cpg_handle_t handle, struct cpg_ring_id, uint32_t member_count,
                        const uint32_t *members)
{
    void *context;
    uint32_t nodes[GROUP_MAX_NODES];
    size_t count = MIN(member_count, GROUP_MAX_NODES);
    if (cpg_context_get(handle, &context) != CS_OK)
        return;
    struct group *g = context;
    memcpy(nodes, members, count * sizeof(*nodes));
    qsort(nodes, count, sizeof(*nodes), compare_node_ids);
    g->events->ring(g->context, nodes, count);
}

static void on_cpg_message(cpg_handle_t handle, const struct cpg_name *, uint32_t node, uint32_t,
                           void *data, size_t size)
{
    void *context;
    if (cpg_context_get(handle, &context) != CS_OK)
        return;
    struct group *g = context;
    g->events->message(g->context, node, data, size);
}

/* ---- methods ---- */

static void group_cpg_leave(struct group *g)
{
    if (!g)
        return;
    if (g->cpg) {
        if (!g->is_lost)
            cpg_leave(g->cpg, &g->name);
        cpg_finalize(g->cpg);
    }
    free(g);
}

static int connect_and_join(struct group *g)
{
    cpg_model_v1_data_t model = {.model = CPG_MODEL_V1,
                                 .cpg_deliver_fn = on_cpg_message,
                                 .cpg_confchg_fn = on_cpg_members,
                                 .cpg_totem_confchg_fn = on_cpg_ring,
                                 .flags = CPG_MODEL_V1_DELIVER_INITIAL_TOTEM_CONF};
    uint32_t max_message;
    int r = errno_of_cs_error(
        cpg_model_initialize(&g->cpg, CPG_MODEL_V1, (cpg_model_data_t *)&model, g));
    if (r < 0) {
        g->cpg = 0;
        return r == -ENOTCONN ? -ECONNREFUSED : r;
    }
    r = errno_of_cs_error(cpg_fd_get(g->cpg, &g->fd));
    if (r == 0)
        r = errno_of_cs_error(cpg_local_get(g->cpg, &g->self));
    if (r == 0)
        r = errno_of_cs_error(cpg_max_atomic_msgsize_get(g->cpg, &max_message));
    if (r == 0 && max_message < GROUP_MAX_MESSAGE)
        r = -EMSGSIZE;
    return r == 0 ? errno_of_cs_error(cpg_join(g->cpg, &g->name)) : r;
}

static int group_cpg_join(const char *name, const struct group_events *events, void *context,
                          struct group **ret)
{
    size_t length = strlen(name);
    if (length >= CPG_MAX_NAME_LENGTH)
        return -ENAMETOOLONG;
    struct group *g = calloc(1, sizeof(*g));
    if (!g)
        return -ENOMEM;
    g->events = events;
    g->context = context;
    g->name.length = (uint32_t)length;
    snprintf(g->name.value, sizeof(g->name.value), "%s", name);
    int r = connect_and_join(g);
    if (r < 0) {
        group_cpg_leave(g);
        return r;
    }
    *ret = g;
    return 0;
}

static int group_cpg_fd(const struct group *g)
{
    return g->fd;
}

static int group_cpg_dispatch(struct group *g)
{
    for (int i = 0; i < CALLBACKS_PER_DISPATCH && !g->is_lost; i++) {
        cs_error_t error = cpg_dispatch(g->cpg, CS_DISPATCH_ONE_NONBLOCKING);
        if (error == CS_ERR_TRY_AGAIN) /* no event waits */
            return 0;
        if (error != CS_OK) {
            g->is_lost = true;
            g->events->lost(g->context);
        }
    }
    return g->is_lost ? -ENOTCONN : 0;
}

static int group_cpg_send(struct group *g, const struct iovec *parts, size_t count)
{
    size_t size = 0;
    for (size_t i = 0; i < count; i++) {
        if (parts[i].iov_len > GROUP_MAX_MESSAGE - size)
            return -EMSGSIZE;
        size += parts[i].iov_len;
    }
    return errno_of_cs_error(cpg_mcast_joined(g->cpg, CPG_TYPE_AGREED, parts, (unsigned)count));
}

static uint32_t group_cpg_self(const struct group *g)
{
    return g->self;
}

static cs_error_t read_cmap_node_key(cmap_handle_t map, unsigned position, const char *field,
                                     struct group_node *node)
{
    char key[CMAP_KEYNAME_MAXLEN + 1], *text = NULL;
    snprintf(key, sizeof(key), "nodelist.node.%u.%s", position, field);
    cs_error_t error = cmap_get_string(map, key, &text);
    if (error != CS_OK) /* libcmap may leave a pointer that it has freed */
        return error;
    snprintf(node->name, sizeof(node->name), "%s", text);
    free(text);
    return CS_OK;
}

/* Only a missing key leads to the next one. After an error the service would restart under a wrong
 * name. */
static int read_cmap_node_name(cmap_handle_t map, unsigned position, struct group_node *node)
{
    cs_error_t error = read_cmap_node_key(map, position, "name", node);
    if (error == CS_ERR_NOT_EXIST)
        error = read_cmap_node_key(map, position, "ring0_addr", node);
    return error == CS_ERR_NOT_EXIST ? 0 : errno_of_cs_error(error);
}

static int group_cpg_configured(struct group *, struct group_node *nodes, size_t max)
{
    cmap_handle_t map;
    unsigned count = 0;
    int r = errno_of_cs_error(cmap_initialize(&map));
    if (r < 0)
        return r;
    for (;; count++) {
        char key[CMAP_KEYNAME_MAXLEN + 1];
        uint32_t id;
        snprintf(key, sizeof(key), "nodelist.node.%u.nodeid", count);
        cs_error_t error = cmap_get_uint32(map, key, &id);
        if (error != CS_OK) {
            r = error == CS_ERR_NOT_EXIST ? (int)count : errno_of_cs_error(error);
            break;
        }
        if (count >= max)
            continue;
        nodes[count] = (struct group_node){.id = id};
        r = read_cmap_node_name(map, count, &nodes[count]);
        if (r < 0)
            break;
    }
    cmap_finalize(map);
    return r;
}

static void read_reached_nodes([[maybe_unused]] struct group_view *view)
{
#ifndef LACKS_COROSYNC_3_1
    static const char prefix[] = "stats.knet.node";
    char key[CMAP_KEYNAME_MAXLEN + 1];
    cmap_handle_t map;
    cmap_iter_handle_t i;
    if (cmap_initialize_map(&map, CMAP_MAP_STATS) != CS_OK)
        return;
    const bool has_keys = cmap_iter_init(map, prefix, &i) == CS_OK;
    while (has_keys && view->reached_count < GROUP_MAX_NODES &&
           cmap_iter_next(map, i, key, NULL, NULL) == CS_OK) {
        uint8_t is_connected = 0;
        if (!strstr(key, ".connected") || cmap_get_uint8(map, key, &is_connected) != CS_OK)
            continue;
        const uint32_t node = (uint32_t)strtoul(key + strlen(prefix), NULL, 10);
        view->knows_links = true;
        if (is_connected && !group_lists_node(view->reached, view->reached_count, node))
            view->reached[view->reached_count++] = node;
    }
    cmap_finalize(map); /* also ends the iteration */
#endif
}

__attribute__((visibility("default"))) int clusport_group_inspect(struct group_view *ret)
{
    cmap_handle_t map;
    uint32_t token = 0, consensus = 0, device = 0;
    int r = errno_of_cs_error(cmap_initialize(&map));
    if (r < 0)
        return r;
    r = errno_of_cs_error(cmap_get_uint32(map, "runtime.config.totem.token", &token));
    if (r == 0)
        r = errno_of_cs_error(cmap_get_uint32(map, "runtime.config.totem.consensus", &consensus));
    if (cmap_get(map, "quorum.device.model", NULL, NULL, NULL) == CS_OK &&
        cmap_get_uint32(map, "quorum.device.sync_timeout", &device) != CS_OK)
        device = DEFAULT_DEVICE_SYNC_MS;
    cmap_finalize(map);
    if (r < 0)
        return r;
    *ret = (struct group_view){.timing = {.token_ms = token,
                                          .membership_ms = (int64_t)token + consensus,
                                          .device_ms = device}};
    read_reached_nodes(ret);
    return 0;
}

extern const struct group_methods clusport_group_methods;

__attribute__((visibility("default"))) const struct group_methods clusport_group_methods = {
    .version = GROUP_VERSION,
    .join = group_cpg_join,
    .fd = group_cpg_fd,
    .dispatch = group_cpg_dispatch,
    .send = group_cpg_send,
    .self = group_cpg_self,
    .configured = group_cpg_configured,
    .leave = group_cpg_leave,
};
