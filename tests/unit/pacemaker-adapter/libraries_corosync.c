/* SPDX-License-Identifier: MIT */
#include "libraries.h"

#include <arpa/inet.h>
#include <errno.h>
#include <ifaddrs.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <corosync/cfg.h>
#include <corosync/cmap.h>
#include <corosync/quorum.h>

/* Replaces the libraries of Corosync, and the network interfaces of the machine. See libraries.c. */

enum { CONFIG = 1, STATISTICS, QUORUM, HANDLE_COUNT, ADDRESSES, ITERATOR };

static struct {
    int pipes[HANDLE_COUNT][2]; /* a byte announces `event` to a handle */
    json_t *event;
    quorum_model_v1_data_t model;
    void *context;
    struct track {
        cmap_handle_t map; /* 0 if the track was deleted */
        char key[64];
        int32_t types;
        cmap_notify_fn_t function;
        void *data;
    } tracks[256];
    size_t track_count;
} corosync;

static cs_error_t open_handle(uint64_t *ret, int handle)
{
    if (CALL_INT("[s, i]", "corosync_connect", handle) < 0)
        return CS_ERR_LIBRARY;
    *ret = (uint64_t)handle;
    return CS_OK;
}

static cs_error_t close_handle(uint64_t handle)
{
    for (size_t i = 0; i < corosync.track_count; i++)
        if (corosync.tracks[i].map == handle)
            corosync.tracks[i].map = 0;
    return CALL_INT("[s, i]", "corosync_disconnect", (int)handle) < 0 ? CS_ERR_LIBRARY : CS_OK;
}

/* Takes the announcement of an event. Returns false if the event is the loss of Corosync. */
static bool take_event(uint64_t handle)
{
    return read(corosync.pipes[handle][0], &(char){0}, 1) == 1 &&
           strcmp(json_text_field(corosync.event, "kind"), "lost") != 0;
}

cs_error_t cmap_initialize(cmap_handle_t *ret)
{
    return open_handle(ret, CONFIG);
}

cs_error_t cmap_initialize_map(cmap_handle_t *ret, cmap_map_t map)
{
    PRE(map == CMAP_MAP_STATS);
    return open_handle(ret, STATISTICS);
}

cs_error_t cmap_finalize(cmap_handle_t map)
{
    return close_handle(map);
}

cs_error_t cmap_fd_get(cmap_handle_t map, int *ret)
{
    *ret = corosync.pipes[map][0];
    return CS_OK;
}

/* After an error the real one may leave a pointer that it has freed. This one always leaves one that must not be freed. */
cs_error_t cmap_get_string(cmap_handle_t map, const char *key, char **ret)
{
    static char not_allocated[] = "freed";
    *ret = not_allocated;
    const char *text = json_string_value(call_stage("[s, i, s]", "corosync_get", (int)map, key));
    return text && (*ret = strdup(text)) ? CS_OK : CS_ERR_NOT_EXIST;
}

cs_error_t cmap_get_uint32(cmap_handle_t map, const char *key, uint32_t *ret)
{
    const json_t *value = call_stage("[s, i, s]", "corosync_get", (int)map, key);
    if (!json_is_integer(value))
        return CS_ERR_NOT_EXIST;
    *ret = (uint32_t)json_integer_value(value);
    return CS_OK;
}

cs_error_t cmap_get_uint8(cmap_handle_t map, const char *key, uint8_t *ret)
{
    uint32_t value = *ret;
    const cs_error_t error = cmap_get_uint32(map, key, &value);
    *ret = (uint8_t)value;
    return error;
}

cs_error_t cmap_iter_init(cmap_handle_t map, const char *prefix, cmap_iter_handle_t *ret)
{
    call_stage("[s, i, s]", "corosync_list", (int)map, prefix);
    return open_handle(ret, ITERATOR);
}

cs_error_t cmap_iter_next(cmap_handle_t, cmap_iter_handle_t, char key[], size_t *,
                          cmap_value_types_t *)
{
    const char *next = json_string_value(call_stage("[s]", "corosync_next"));
    return next && g_strlcpy(key, next, CMAP_KEYNAME_MAXLEN) ? CS_OK : CS_ERR_NO_SECTIONS;
}

cs_error_t cmap_iter_finalize(cmap_handle_t, cmap_iter_handle_t i)
{
    return close_handle(i);
}

cs_error_t cmap_track_add(cmap_handle_t map, const char *key, int32_t types,
                          cmap_notify_fn_t function, void *data, cmap_track_handle_t *ret)
{
    if (corosync.track_count == ARRAY_SIZE(corosync.tracks))
        abort();
    for (size_t i = 0; i < corosync.track_count; i++) /* Corosync keeps a forgotten track */
        PRE(corosync.tracks[i].map != map || strcmp(corosync.tracks[i].key, key) != 0);
    struct track *t = &corosync.tracks[ *ret = corosync.track_count++];
    *t = (struct track){.map = map, .types = types, .function = function, .data = data};
    g_strlcpy(t->key, key, sizeof(t->key));
    return CS_OK;
}

cs_error_t cmap_track_delete(cmap_handle_t map, cmap_track_handle_t track)
{
    PRE(corosync.tracks[track].map == map);
    corosync.tracks[track].map = 0;
    return CS_OK;
}

cs_error_t cmap_dispatch(cmap_handle_t map, cs_dispatch_flags_t flags)
{
    const char *key = json_text_field(corosync.event, "key");
    const char *kind = json_text_field(corosync.event, "kind");
    const int32_t type = strcmp(kind, "add") == 0      ? CMAP_TRACK_ADD
                         : strcmp(kind, "delete") == 0 ? CMAP_TRACK_DELETE
                                                       : CMAP_TRACK_MODIFY;
    const uint8_t byte = (uint8_t)int_field(corosync.event, "value");
    const struct cmap_notify_value none = {0}, now = {CMAP_VALUETYPE_UINT8, 1, &byte};
    PRE(flags == CS_DISPATCH_ALL);
    if (!take_event(map))
        return CS_ERR_LIBRARY;
    for (size_t i = 0, count = corosync.track_count; i < count; i++) {
        const struct track *t = &corosync.tracks[i];
        if (t->map == map && (t->types & type) &&
            (t->types & CMAP_TRACK_PREFIX ? g_str_has_prefix(key, t->key) : !strcmp(key, t->key)))
            t->function(map, i, type, key, now, none, t->data);
    }
    return CS_OK;
}

cs_error_t quorum_model_initialize(quorum_handle_t *ret, quorum_model_t model,
                                   quorum_model_data_t *data, uint32_t *, void *context)
{
    PRE(model == QUORUM_MODEL_V1);
    corosync.model = *(quorum_model_v1_data_t *)data;
    corosync.context = context;
    return open_handle(ret, QUORUM);
}

cs_error_t quorum_finalize(quorum_handle_t handle)
{
    return close_handle(handle);
}

cs_error_t quorum_fd_get(quorum_handle_t handle, int *ret)
{
    return cmap_fd_get(handle, ret);
}

cs_error_t quorum_trackstart(quorum_handle_t handle, unsigned flags)
{
    PRE(handle == QUORUM && flags == (CS_TRACK_CURRENT | CS_TRACK_CHANGES));
    call_stage("[s]", "corosync_follow");
    return CS_OK;
}

cs_error_t quorum_context_get(quorum_handle_t, const void **ret)
{
    *ret = corosync.context;
    return CS_OK;
}

cs_error_t quorum_dispatch(quorum_handle_t handle, cs_dispatch_flags_t flags)
{
    const json_t *ids = json_object_get(corosync.event, "members");
    const struct quorum_ring_id ring = {0};
    const uint32_t left = (uint32_t)int_field(corosync.event, "left");
    uint32_t members[8], count = (uint32_t)json_array_size(ids);
    PRE(flags == CS_DISPATCH_ALL);
    if (!take_event(handle))
        return CS_ERR_LIBRARY;
    for (uint32_t i = 0; i < count; i++)
        members[i] = (uint32_t)json_integer_value(json_array_get(ids, i));
    if (ids)
        corosync.model.nodelist_notify_fn(handle, ring, count, members, 0, NULL, left > 0, &left);
    else
        corosync.model.quorum_notify_fn(handle, (uint32_t)int_field(corosync.event, "quorate"),
                                        ring, 0, NULL);
    return CS_OK;
}

cs_error_t corosync_cfg_initialize(corosync_cfg_handle_t *ret, const corosync_cfg_callbacks_t *)
{
    return open_handle(ret, ADDRESSES);
}

/* The result has room for both families. */
static struct sockaddr_in6 parse_test_address(const char *text)
{
    struct sockaddr_in6 address = {.sin6_family = AF_INET6};
    struct sockaddr_in old = {.sin_family = AF_INET};
    if (inet_pton(AF_INET, text, &old.sin_addr) == 1)
        memcpy(&address, &old, sizeof(old));
    else
        inet_pton(AF_INET6, text, &address.sin6_addr);
    return address;
}

cs_error_t corosync_cfg_get_node_addrs(corosync_cfg_handle_t, unsigned node, size_t room,
                                       int *ret_count, corosync_cfg_node_address_t *ret)
{
    const json_t *all = call_stage("[s, i]", "corosync_addresses", (int)node);
    *ret_count = (int)MIN(json_array_size(all), room);
    for (int i = 0; i < *ret_count; i++) {
        const struct sockaddr_in6 address =
            parse_test_address(json_string_value(json_array_get(all, (size_t)i)));
        memcpy(ret[i].address, &address, sizeof(address));
    }
    return CS_OK;
}

cs_error_t corosync_cfg_finalize(corosync_cfg_handle_t cfg)
{
    return close_handle(cfg);
}

void deliver_to_corosync(json_t *event)
{
    json_decref(corosync.event);
    corosync.event = json_incref(event);
    if (write(corosync.pipes[int_field(event, "handle")][1], "", 1) != 1)
        abort();
}

__attribute__((constructor)) static void create_corosync_pipes(void)
{
    for (int i = CONFIG; i < HANDLE_COUNT; i++)
        if (pipe(corosync.pipes[i]) < 0)
            abort();
}

/* This keeps the forecast's worker from starting: it would ask the machine's own Corosync for the votes. */
int socketpair(int, int, int, int[2])
{
    errno = EMFILE;
    return -1;
}

/* ---- the interfaces ---- */

int getifaddrs(struct ifaddrs **ret)
{
    static const char *const texts[][2] = {{"127.0.0.1", "255.0.0.0"},
                                           {"10.1.7.9", "255.255.252.0"},
                                           {"fd00:1:2:3::8", "ffff::"},
                                           {"fd00:1:2:3::9", "ffff:ffff:ffff:ffff::"}};
    static struct sockaddr_in6 addresses[ARRAY_SIZE(texts)][2];
    struct ifaddrs *all = *ret = g_new0(struct ifaddrs, ARRAY_SIZE(texts) + 1);
    for (size_t i = 0; i < ARRAY_SIZE(texts); i++) { /* the first interface has no address */
        for (size_t k = 0; k < 2; k++)
            addresses[i][k] = parse_test_address(texts[i][k]);
        all[i].ifa_next = &all[i + 1];
        all[i + 1].ifa_addr = (struct sockaddr *)&addresses[i][0];
        all[i + 1].ifa_netmask = (struct sockaddr *)&addresses[i][1];
    }
    return 0;
}

void freeifaddrs(struct ifaddrs *all)
{
    g_free(all);
}
