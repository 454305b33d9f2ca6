/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/io/corosync.h"

#include <arpa/inet.h>
#include <glib-unix.h>
#include <ifaddrs.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <corosync/cfg.h>
#include <corosync/cmap.h>
#include <corosync/corotypes.h>
#include <corosync/quorum.h>

#include "base/log.h"
#include "pacemaker-adapter/adapter.h"
#include "pacemaker-adapter/io/corosync_text.h"
#include "pacemaker-adapter/json_fields.h"
#include "pacemaker-adapter/report/report.h"

#define RETRY_MS 250
#define MAX_LINKS 8 /* knet's limit */

struct corosync_monitor {
    struct external_state *external;
    struct report_output *output;
    void (*changed)(void *context);
    void *context;
    quorum_handle_t quorum;
    cmap_handle_t config, statistics;
    GHashTable *links; /* name of a statistic → its cmap_track_handle_t */
    guint sources[3], retry;
    bool is_quorate; /* quorum as it was last reported */
};

/* The keys "runtime" have the defaults and token_coefficient applied. */
static void read_corosync_timing(const struct corosync_monitor *c)
{
    uint32_t token, consensus, device = DEFAULT_QUORUM_DEVICE_MS;
    if (cmap_get_uint32(c->config, "runtime.config.totem.token", &token) != CS_OK ||
        cmap_get_uint32(c->config, "runtime.config.totem.consensus", &consensus) != CS_OK)
        return;
    cmap_get_uint32(c->config, "quorum.device.sync_timeout", &device);
    _cleanup_free_ char *model = corosync_read_text(c->config, "quorum.device.model");
    _cleanup_free_ char *transport = corosync_read_text(c->config, "totem.transport");
    c->external->has_knet = !transport || strcmp(transport, "knet") == 0;
    c->external->timing = (struct cluster_timing){.token_ms = token,
                                                  .membership_ms = (int64_t)token + consensus,
                                                  .device_ms = model ? device : 0};
}

/* ---- networks: each link of knet is one ---- */

static bool is_link_connected(const struct corosync_monitor *c, uint32_t node, unsigned link)
{
    char key[CMAP_KEYNAME_MAXLEN + 1];
    uint8_t connected = 1;
    snprintf(key, sizeof(key), "stats.knet.node%u.link%u.connected", node, link);
    cmap_get_uint8(c->statistics, key, &connected); /* without knet the link counts as connected */
    return connected;
}

/* Returns the bytes of an address, and their number. */
static const uint8_t *address_bytes(const struct sockaddr *a, size_t *ret_size)
{
    *ret_size = a->sa_family == AF_INET6 ? 16 : 4;
    return a->sa_family == AF_INET6 ? ((const struct sockaddr_in6 *)a)->sin6_addr.s6_addr
                                    : (const uint8_t *)&((const struct sockaddr_in *)a)->sin_addr;
}

/* Returns the subnet as malloc'ed text, such as "10.0.0.0/24", or NULL if no interface of this
 * machine has the address. Otherwise *ret_device gets the malloc'ed name of that interface. */
static char *subnet_of(const struct sockaddr *address, char **ret_device)
{
    struct ifaddrs *all = NULL;
    size_t size;
    const uint8_t *bytes = address_bytes(address, &size), *mask = NULL;
    uint8_t subnet[16];
    char text[INET6_ADDRSTRLEN];
    unsigned bits = 0;
    if (getifaddrs(&all) < 0)
        return NULL;
    for (const struct ifaddrs *i = all; i && !mask; i = i->ifa_next)
        if (i->ifa_addr && i->ifa_netmask && i->ifa_addr->sa_family == address->sa_family &&
            memcmp(address_bytes(i->ifa_addr, &size), bytes, size) == 0) {
            mask = address_bytes(i->ifa_netmask, &size);
            *ret_device = g_strdup(i->ifa_name);
        }
    for (size_t i = 0; mask && i < size; i++) {
        subnet[i] = bytes[i] & mask[i];
        bits += (unsigned)__builtin_popcount(mask[i]);
    }
    const bool found = mask && inet_ntop(address->sa_family, subnet, text, sizeof(text));
    freeifaddrs(all);
    return found ? g_strdup_printf("%s/%u", text, bits) : NULL;
}

/* Reads the subnets and devices of the node's links, in their order. It asks Corosync for the
 * addresses, because the configuration may have host names. */
static void read_subnets(uint32_t node, char *subnets[MAX_LINKS], char *devices[MAX_LINKS])
{
    static const corosync_cfg_callbacks_t callbacks = {0};
    corosync_cfg_node_address_t addresses[MAX_LINKS] = {0};
    corosync_cfg_handle_t cfg;
    int count = 0;
    if (corosync_cfg_initialize(&cfg, &callbacks) != CS_OK)
        return;
    if (corosync_cfg_get_node_addrs(cfg, node, MAX_LINKS, &count, addresses) == CS_OK)
        for (int i = 0; i < MIN(count, MAX_LINKS); i++) {
            struct sockaddr_in6 address; /* an aligned copy, large enough for both families */
            memcpy(&address, addresses[i].address, sizeof(address));
            subnets[i] = subnet_of((struct sockaddr *)&address, &devices[i]);
        }
    corosync_cfg_finalize(cfg);
}

static void append_or_abort(json_t *list, json_t *o)
{
    if (!o || json_array_append_new(list, o) < 0)
        abort();
}

static void mark_connection(json_t *interface, bool is_connected)
{
    if (is_connected)
        json_object_del(interface, "disconnected");
    else
        json_set_value(interface, "disconnected", json_true());
}

/* Takes both lists. This node's own interface is connected when it reaches another node. */
static void publish_links(const struct corosync_monitor *c, json_t *networks, json_t *interfaces)
{
    json_t *network, *o;
    size_t i, k;
    json_array_foreach (networks, i, network) {
        json_t *own = NULL;
        unsigned others = 0, reached = 0;
        json_array_foreach (interfaces, k, o) {
            if (!json_equal(json_object_get(o, "network"), json_object_get(network, "id")))
                continue;
            own = strcmp(json_text_field(o, "node"), c->external->local) == 0 ? o : own;
            others += o != own;
            reached += o != own && !json_object_get(o, "disconnected");
        }
        if (own)
            mark_connection(own, reached > 0 || others == 0);
    }
    json_decref(c->external->networks);
    json_decref(c->external->interfaces);
    c->external->networks = networks;
    c->external->interfaces = interfaces;
    c->changed(c->context);
}

static void make_interface_id(char id[REPORT_ID_SIZE], const char *cluster, unsigned node,
                              unsigned link)
{
    g_autofree char *text = g_strdup_printf("%u/%u", node, link);
    report_make_id(id, cluster, "interface", text);
}

static void read_corosync_maps(struct corosync_monitor *c)
{
    json_t *networks = json_array(), *interfaces = json_array(), *configured = json_object();
    const char *cluster = c->external->cluster;
    uint32_t local = (uint32_t)strtoul(c->external->local, NULL, 10);
    char *subnets[MAX_LINKS] = {0}, *devices[MAX_LINKS] = {0};
    unsigned own_links = 0;
    if (!networks || !interfaces || !configured)
        abort();
    read_corosync_timing(c);
    read_subnets(local, subnets, devices);
    for (unsigned link = 0; link < MAX_LINKS; link++) {
        char network[REPORT_ID_SIZE], id[REPORT_ID_SIZE], text[32];
        json_t *own = NULL;
        unsigned others = 0;
        snprintf(text, sizeof(text), "%u", link);
        report_make_id(network, cluster, "network", text);
        for (unsigned i = 0;; i++) {
            char key[64];
            uint32_t node;
            snprintf(key, sizeof(key), "nodelist.node.%u.nodeid", i);
            if (cmap_get_uint32(c->config, key, &node) != CS_OK)
                break;
            snprintf(text, sizeof(text), "%u", node);
            if (json_object_set_new(configured, text, json_true()) < 0)
                abort();
            char *address = corosync_read_text(c->config, "nodelist.node.%u.ring%u_addr", i, link);
            char *name = corosync_read_text(c->config, "nodelist.node.%u.name", i);
            if (address) {
                make_interface_id(id, cluster, node, link);
                g_autofree char *title = g_strdup_printf("%s - link %u", name ? name : text, link);
                json_t *o = json_pack("{s:s, s:s, s:s, s:s, s:s}", "id", id, "name", title,
                                      "network", network, "node", text, "address", address);
                append_or_abort(interfaces, o);
                mark_connection(o, node == local || is_link_connected(c, node, link));
                own = node == local ? o : own;
                others += node != local;
            }
            free(address);
            free(name);
        }
        if (own && devices[own_links])
            json_object_set_new(own, "device", json_string(devices[own_links]));
        g_autofree char *title = g_strdup_printf("link %u", link);
        const char *subnet = own ? subnets[own_links++] : NULL;
        if (own || others > 0)
            append_or_abort(networks, json_pack("{s:s, s:s, s:s*}", "id", network, "name", title,
                                                "subnet", subnet));
    }
    for (unsigned i = 0; i < MAX_LINKS; i++) {
        g_free(subnets[i]);
        g_free(devices[i]);
    }
    json_decref(c->external->configured);
    c->external->configured = configured;
    publish_links(c, networks, interfaces);
}

static void on_cmap_changed(cmap_handle_t, cmap_track_handle_t, int32_t, const char *,
                            struct cmap_notify_value, struct cmap_notify_value, void *corosync)
{
    read_corosync_maps(corosync);
}

/* Asks Corosync nothing. A new membership may follow, and a call would then block until a quorum
 * device has voted. */
static void on_link_state_changed(cmap_handle_t, cmap_track_handle_t, int32_t, const char *key,
                                  struct cmap_notify_value now, struct cmap_notify_value,
                                  void *corosync)
{
    const struct corosync_monitor *c = corosync;
    char id[REPORT_ID_SIZE];
    unsigned node, link;
    if (now.len != 1 || sscanf(key, "stats.knet.node%10u.link%3u", &node, &link) != 2)
        return;
    make_interface_id(id, c->external->cluster, node, link);
    json_t *interfaces = json_must(json_deep_copy(c->external->interfaces));
    for (size_t i = 0; i < json_array_size(interfaces); i++)
        if (strcmp(json_text_field(json_array_get(interfaces, i), "id"), id) == 0)
            mark_connection(json_array_get(interfaces, i), *(const uint8_t *)now.data != 0);
    publish_links(c, json_must(json_deep_copy(c->external->networks)), interfaces);
}

/* Corosync tracks changes of a statistic only by its full name. */
static void follow_link(struct corosync_monitor *c, const char *key)
{
    cmap_track_handle_t track;
    if (!g_str_has_suffix(key, ".connected") || g_hash_table_contains(c->links, key))
        return;
    if (cmap_track_add(c->statistics, key, CMAP_TRACK_MODIFY, on_link_state_changed, c, &track) ==
        CS_OK)
        g_hash_table_insert(c->links, g_strdup(key), GSIZE_TO_POINTER(track));
}

/* A node was added to the cluster or removed from it. */
static void on_links_changed(cmap_handle_t map, cmap_track_handle_t, int32_t event, const char *key,
                             struct cmap_notify_value, struct cmap_notify_value, void *corosync)
{
    struct corosync_monitor *c = corosync;
    if (event == CMAP_TRACK_ADD) {
        follow_link(c, key);
    } else if (g_hash_table_contains(c->links, key)) {
        cmap_track_delete(map, GPOINTER_TO_SIZE(g_hash_table_lookup(c->links, key)));
        g_hash_table_remove(c->links, key);
    }
    if (g_str_has_suffix(key, ".connected"))
        read_corosync_maps(c);
}

static void follow_corosync_maps(struct corosync_monitor *c)
{
    static const char *const settings[] = {"nodelist.", "runtime.config.totem.token",
                                           "runtime.config.totem.consensus", "quorum.device."};
    const int32_t come_and_go = CMAP_TRACK_ADD | CMAP_TRACK_DELETE | CMAP_TRACK_PREFIX;
    cmap_iter_handle_t i;
    char key[CMAP_KEYNAME_MAXLEN + 1];
    size_t size;
    cmap_value_types_t type;
    cmap_track_handle_t track;
    for (size_t k = 0; k < G_N_ELEMENTS(settings); k++)
        cmap_track_add(c->config, settings[k], come_and_go | CMAP_TRACK_MODIFY, on_cmap_changed, c,
                       &track);
    cmap_track_add(c->statistics, "stats.knet.", come_and_go, on_links_changed, c, &track);
    if (cmap_iter_init(c->statistics, "stats.knet.", &i) != CS_OK)
        return;
    while (cmap_iter_next(c->statistics, i, key, &size, &type) == CS_OK)
        follow_link(c, key);
    cmap_iter_finalize(c->statistics, i);
}

/* ---- members and quorum ---- */

static void report_quorum(struct corosync_monitor *c, bool quorate)
{
    c->external->is_quorate = quorate;
    if (c->is_quorate != quorate)
        report_output_line(c->output,
                           json_pack("{s:s, s:b}", "report", "quorum", "quorate", quorate));
    c->is_quorate = quorate;
    c->changed(c->context);
}

static void report_members(const struct corosync_monitor *c, uint32_t count,
                           const uint32_t *members)
{
    json_t *ids = json_object();
    uint32_t new_count = 0;
    for (uint32_t i = 0; i < count; i++) {
        char id[16];
        snprintf(id, sizeof(id), "%u", members[i]);
        json_t *known = json_object_get(c->external->members, id);
        const bool is_dated = c->external->members && c->external->is_quorate;
        json_set_value(ids, id,
                       known      ? json_incref(known)
                       : is_dated ? json_integer(adapter_now_ms())
                                  : json_true());
        new_count += !known;
    }
    if (new_count > 0) {
        c->external->joined_ms = adapter_now_ms();
        c->external->are_most_new = 2 * new_count > count;
    }
    json_decref(c->external->members);
    c->external->members = ids;
    c->changed(c->context);
}

#ifdef LACKS_COROSYNC_3_1

/* Older versions, as in SLE 15, report the members and the quorum in one call. */
static void on_quorum_and_members(quorum_handle_t handle, uint32_t quorate, uint64_t,
                                  uint32_t count, uint32_t *members)
{
    const void *c;
    if (quorum_context_get(handle, &c) != CS_OK)
        return;
    report_members(c, count, members);
    report_quorum((struct corosync_monitor *)c, quorate != 0);
}

static bool open_quorum(struct corosync_monitor *c)
{
    quorum_callbacks_t callbacks = {.quorum_notify_fn = on_quorum_and_members};
    uint32_t type;
    return quorum_initialize(&c->quorum, &callbacks, &type) == CS_OK &&
           quorum_context_set(c->quorum, c) == CS_OK;
}

/* Corosync 2 has no map of statistics. The ordinary map has no key of knet, so every link counts as
 * connected. */
static bool open_statistics(struct corosync_monitor *c)
{
    return cmap_initialize(&c->statistics) == CS_OK;
}

#else

static void on_corosync_quorum(quorum_handle_t handle, uint32_t quorate, struct quorum_ring_id,
                               uint32_t, const uint32_t *)
{
    const void *c;
    if (quorum_context_get(handle, &c) == CS_OK)
        report_quorum((struct corosync_monitor *)c, quorate != 0);
}

static void on_corosync_members(quorum_handle_t handle, struct quorum_ring_id, uint32_t count,
                                const uint32_t *members, uint32_t, const uint32_t *,
                                uint32_t left_count, const uint32_t *left)
{
    const void *c;
    if (quorum_context_get(handle, &c) != CS_OK)
        return;
    /* A node that reboots within the token timeout leaves and joins in one step. */
    for (uint32_t i = 0; i < left_count; i++) {
        char id[16];
        snprintf(id, sizeof(id), "%u", left[i]);
        json_object_del(((const struct corosync_monitor *)c)->external->members, id);
    }
    report_members(c, count, members);
}

static bool open_quorum(struct corosync_monitor *c)
{
    quorum_model_v1_data_t model = {.model = QUORUM_MODEL_V1,
                                    .quorum_notify_fn = on_corosync_quorum,
                                    .nodelist_notify_fn = on_corosync_members};
    uint32_t type;
    return quorum_model_initialize(&c->quorum, QUORUM_MODEL_V1, (quorum_model_data_t *)&model,
                                   &type, c) == CS_OK;
}

static bool open_statistics(struct corosync_monitor *c)
{
    return cmap_initialize_map(&c->statistics, CMAP_MAP_STATS) == CS_OK;
}

#endif

/* ---- the connection ---- */

static void disconnect_corosync(struct corosync_monitor *c)
{
    struct external_state *external = c->external;
    for (size_t i = 0; i < G_N_ELEMENTS(c->sources); i++) {
        if (c->sources[i])
            g_source_remove(c->sources[i]);
        c->sources[i] = 0;
    }
    if (c->quorum)
        quorum_finalize(c->quorum);
    if (c->config)
        cmap_finalize(c->config);
    if (c->statistics)
        cmap_finalize(c->statistics);
    c->quorum = c->config = c->statistics = 0;
    g_hash_table_remove_all(c->links);
    json_decref(external->members);
    json_decref(external->networks);
    json_decref(external->interfaces);
    json_decref(external->configured);
    g_free(external->cluster);
    g_free(external->local);
    external->members = external->networks = external->interfaces = external->configured = NULL;
    external->cluster = external->local = NULL;
}

static gboolean on_corosync_retry(void *corosync);

static void handle_corosync_loss(struct corosync_monitor *c)
{
    disconnect_corosync(c);
    report_quorum(c, false);
    if (!c->retry)
        c->retry = g_timeout_add(RETRY_MS, on_corosync_retry, c);
}

static gboolean on_quorum_event(int, GIOCondition, void *corosync)
{
    struct corosync_monitor *c = corosync;
    if (quorum_dispatch(c->quorum, CS_DISPATCH_ALL) == CS_OK)
        return G_SOURCE_CONTINUE;
    handle_corosync_loss(c);
    return G_SOURCE_CONTINUE; /* handle_corosync_loss() has removed this source */
}

static gboolean on_map_event(int fd, GIOCondition, void *corosync)
{
    struct corosync_monitor *c = corosync;
    int config_fd = -1;
    cmap_fd_get(c->config, &config_fd);
    if (cmap_dispatch(fd == config_fd ? c->config : c->statistics, CS_DISPATCH_ALL) != CS_OK)
        handle_corosync_loss(c);
    return G_SOURCE_CONTINUE;
}

static bool connect_maps(struct corosync_monitor *c)
{
    struct external_state *external = c->external;
    uint32_t position, id;
    char key[64];
    int fds[2];
    if (cmap_initialize(&c->config) != CS_OK || !open_statistics(c) ||
        cmap_fd_get(c->config, &fds[0]) != CS_OK || cmap_fd_get(c->statistics, &fds[1]) != CS_OK ||
        cmap_get_uint32(c->config, "nodelist.local_node_pos", &position) != CS_OK)
        return false;
    snprintf(key, sizeof(key), "nodelist.node.%u.nodeid", position);
    if (cmap_get_uint32(c->config, key, &id) != CS_OK)
        return false;
    char *name = corosync_read_text(c->config, "totem.cluster_name");
    external->cluster = g_strdup(name ? name : "");
    external->local = g_strdup_printf("%u", id);
    free(name);
    for (size_t i = 0; i < G_N_ELEMENTS(fds); i++)
        c->sources[i] = g_unix_fd_add(fds[i], G_IO_IN | G_IO_HUP, on_map_event, c);
    return true;
}

static bool connect_quorum(struct corosync_monitor *c)
{
    int fd;
    if (!open_quorum(c) || quorum_fd_get(c->quorum, &fd) != CS_OK ||
        quorum_trackstart(c->quorum, CS_TRACK_CURRENT | CS_TRACK_CHANGES) != CS_OK)
        return false;
    c->sources[2] = g_unix_fd_add(fd, G_IO_IN | G_IO_HUP, on_quorum_event, c);
    return true;
}

static gboolean on_corosync_retry(void *corosync)
{
    struct corosync_monitor *c = corosync;
    if (!connect_maps(c) || !connect_quorum(c)) {
        disconnect_corosync(c);
        return G_SOURCE_CONTINUE;
    }
    c->retry = 0;
    follow_corosync_maps(c);
    read_corosync_maps(c);
    return G_SOURCE_REMOVE;
}

struct corosync_monitor *corosync_monitor_create(struct external_state *external,
                                                 struct report_output *output,
                                                 void (*changed)(void *context), void *context)
{
    struct corosync_monitor *c = g_new0(struct corosync_monitor, 1);
    *c = (struct corosync_monitor){
        .external = external, .output = output, .changed = changed, .context = context};
    c->links = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    c->is_quorate = true; /* the first report corrects this if necessary */
    if (on_corosync_retry(c))
        c->retry = g_timeout_add(RETRY_MS, on_corosync_retry, c);
    return c;
}

void corosync_monitor_destroy(struct corosync_monitor *c)
{
    if (!c)
        return;
    disconnect_corosync(c);
    if (c->retry)
        g_source_remove(c->retry);
    g_hash_table_destroy(c->links);
    g_free(c);
}
