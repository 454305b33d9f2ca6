/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <string.h>

#include "base/error.h"
#include "base/text.h"
#include "change/registry_batch.h"
#include "lib/api.h"
#include "lib/notify/port.h"
#include "port/filter.h"

/* Ports for registry batches. Such a port reads all changes of the registry, and reconstructs the
 * commands of a batch from them. The changes of one transaction follow each other, and show whether
 * they come from a batch. */

struct batch_port {
    struct handle_object handle; /* the first field */
    HCHANGE port;
    char *path; /* path of the watched key */
    /* Held by the thread that waits for a batch and collects it in `commands`. */
    pthread_mutex_t lock;
    struct buffer commands;
    bool is_complete;
    char *key;     /* current key, relative to `path`; NULL if it is not known */
    uint64_t lost; /* last lost revision; a batch that began earlier is incomplete */
};

static void batch_port_release(struct handle_object *h)
{
    struct batch_port *b = container_of(h, struct batch_port, handle);
    pthread_mutex_destroy(&b->lock);
    buffer_fini(&b->commands);
    free(b->path);
    free(b->key);
    free(b);
}

static void batch_port_unrefp(struct batch_port **b)
{
    if (*b)
        handle_unref(&(*b)->handle);
}

/* Creates a port for the whole registry, because the filter of a port cannot select a key with its
 * subkeys. */
static DWORD watch_registry(struct api_object *cluster, HCHANGE *ret)
{
    struct port_registration r = {0};
    filter_add_kind(r.kinds, CHANGE_REGISTRY_NAME);
    filter_add_kind(r.kinds, CHANGE_REGISTRY_VALUE);
    DWORD error = notify_port_create(PORT_CLUSPORT, ret);
    if (error != ERROR_SUCCESS)
        return error;
    _cleanup_(notify_port_unrefp) struct notify_port *p =
        notify_port_acquire(*ret, NOTIFY_CLUSPORT);
    error = p ? notify_port_register(p, cluster, &r, 1, NULL) : ERROR_INVALID_HANDLE;
    if (error != ERROR_SUCCESS)
        notify_port_close(*ret);
    return error;
}

LONG WINAPI ClusterRegCreateBatchNotifyPort(HKEY hKey, HREGBATCHPORT *phBatchNotifyPort)
{
    API_CALL;
    _cleanup_(object_unrefp) struct api_object *key = object_acquire(hKey, LIB_HANDLE_KEY);
    void *handle = NULL;
    if (!key)
        return ERROR_INVALID_HANDLE;
    if (!phBatchNotifyPort)
        return ERROR_INVALID_PARAMETER;
    struct batch_port *b = calloc(1, sizeof(*b));
    if (!b)
        return ERROR_NOT_ENOUGH_MEMORY;
    pthread_mutex_init(&b->lock, NULL);
    b->path = strdup(key->id);
    b->key = strdup("");
    DWORD error =
        b->path && b->key ? watch_registry(key->cluster, &b->port) : ERROR_NOT_ENOUGH_MEMORY;
    if (error == ERROR_SUCCESS &&
        lib_handle_insert(&b->handle, LIB_HANDLE_BATCH_PORT, batch_port_release, &handle) < 0) {
        notify_port_close(b->port);
        error = ERROR_NOT_ENOUGH_MEMORY;
    }
    if (error == ERROR_SUCCESS)
        *phBatchNotifyPort = handle;
    else
        batch_port_release(&b->handle);
    return (LONG)error;
}

LONG WINAPI ClusterRegCloseBatchNotifyPort(HREGBATCHPORT hBatchNotifyPort)
{
    API_CALL;
    struct handle_object *h = lib_handle_remove(hBatchNotifyPort, LIB_HANDLE_BATCH_PORT);
    if (!h)
        return ERROR_INVALID_HANDLE;
    /* This also ends the waiting threads. */
    notify_port_close(container_of(h, struct batch_port, handle)->port);
    handle_unref(h);
    return ERROR_SUCCESS;
}

/* ---- conversion of changes to commands ---- */

/* Returns the path of a key relative to a parent. The parent may be written in another case. */
static const char *path_below(const char *path, const char *above)
{
    for (const char *part = above; *part; part += *part == '\\') {
        part += strcspn(part, "\\");
        path += strcspn(path, "\\");
        path += *path == '\\';
    }
    return path;
}

static int batch_port_append(struct batch_port *b, uint32_t kind, const char *name,
                             const struct change_value *v)
{
    struct registry_command c = {.kind = kind, .name = name};
    if (v) {
        c.type = v->number;
        c.data = v->data;
        c.size = v->size;
    }
    return registry_batch_append(&b->commands, &c);
}

static int batch_port_select_key(struct batch_port *b, const char *key)
{
    if (b->key && text_equal(b->key, key))
        return 0;
    free(b->key);
    b->key = strdup(key);
    return b->key ? batch_port_append(b, REGISTRY_CREATE_KEY, key, NULL) : -ENOMEM;
}

static int batch_port_add_value(struct batch_port *b, const struct change *c, const char *key)
{
    int r = batch_port_select_key(b, key);
    if (r == 0 && c->old_value.kind != VALUE_NONE)
        r = batch_port_append(b, REGISTRY_VALUE_DELETED, c->parent_id, &c->old_value);
    if (r < 0)
        return r;
    return c->new_value.kind != VALUE_NONE
               ? batch_port_append(b, REGISTRY_SET_VALUE, c->parent_id, &c->new_value)
               : batch_port_append(b, REGISTRY_DELETE_VALUE, c->parent_id, &c->old_value);
}

static int batch_port_add_command(struct batch_port *b, const struct change *c)
{
    const char *key = path_below(c->name, b->path);
    if (c->kind == CHANGE_REGISTRY_VALUE)
        return batch_port_add_value(b, c, key);
    free(TAKE_PTR(b->key));
    return c->new_value.kind != VALUE_NONE ? batch_port_select_key(b, key)
                                           : batch_port_append(b, REGISTRY_DELETE_KEY, key, NULL);
}

/* Adds the commands for a change. After -ENOMEM the commands are the same as before the call, so
 * the change can be added later. */
static int batch_port_add_change(struct batch_port *b, const struct change *c)
{
    const size_t size = b->commands.size;
    if (strcmp(c->type_name, REGISTRY_BATCH_TYPE) != 0 || !text_path_within(c->name, b->path) ||
        c->transaction <= b->lost)
        return 0;
    int r = batch_port_add_command(b, c);
    if (r < 0) {
        b->commands.size = size;
        b->commands.failed = false;
        free(TAKE_PTR(b->key));
    }
    return r;
}

static void batch_port_reset(struct batch_port *b)
{
    buffer_clear(&b->commands);
    b->is_complete = false;
    free(b->key);
    b->key = strdup("");
}

/* Collects commands until a transaction for this port is complete. */
static DWORD collect_batch(struct batch_port *b, struct notify_port *p)
{
    struct port_notification n;
    while (!b->is_complete) {
        DWORD error = notify_port_wait_and_lock(p, INFINITE, &n);
        if (error != ERROR_SUCCESS)
            return error == ERROR_INVALID_HANDLE ? ERROR_NO_MORE_ITEMS : error;
        const bool is_change = n.change.kind != CHANGE_NONE,
                   is_lost = n.lost_first || n.new_history;
        const int r = is_change ? batch_port_add_change(b, &n.change) : 0;
        if (is_lost) {
            batch_port_reset(b);
            b->lost = n.new_history ? 0 : n.lost_last;
        }
        b->is_complete = r == 0 && is_change && n.change.last && b->commands.size > 0;
        notify_port_unlock(p, r == 0);
        if (is_lost || r < 0)
            return is_lost ? ERROR_INVALID_DATA : ERROR_NOT_ENOUGH_MEMORY;
    }
    return ERROR_SUCCESS;
}

LONG WINAPI ClusterRegGetBatchNotification(HREGBATCHPORT hBatchNotify,
                                           HREGBATCHNOTIFICATION *phBatchNotification)
{
    API_CALL;
    struct handle_object *h = lib_handle_acquire(hBatchNotify, LIB_HANDLE_BATCH_PORT);
    _cleanup_(batch_port_unrefp) struct batch_port *b =
        h ? container_of(h, struct batch_port, handle) : NULL;
    void *notification = NULL;
    if (!b)
        return ERROR_INVALID_HANDLE;
    if (!phBatchNotification)
        return ERROR_INVALID_PARAMETER;
    _cleanup_(notify_port_unrefp) struct notify_port *p =
        notify_port_acquire(b->port, NOTIFY_CLUSPORT);
    if (!p)
        return ERROR_NO_MORE_ITEMS;
    pthread_mutex_lock(&b->lock);
    DWORD error = collect_batch(b, p);
    if (error == ERROR_SUCCESS)
        error = registry_answer_create(b->commands.data, b->commands.size,
                                       LIB_HANDLE_BATCH_NOTIFICATION, &notification);
    if (error == ERROR_SUCCESS) {
        batch_port_reset(b);
        *phBatchNotification = notification;
    }
    pthread_mutex_unlock(&b->lock);
    return (LONG)error;
}

LONG WINAPI ClusterRegBatchReadCommand(HREGBATCHNOTIFICATION hBatchNotification,
                                       CLUSTER_BATCH_COMMAND *pBatchCommand)
{
    API_CALL;
    CLUSTER_READ_BATCH_COMMAND c;
    DWORD error = registry_answer_next(hBatchNotification, LIB_HANDLE_BATCH_NOTIFICATION,
                                       pBatchCommand ? &c : NULL);
    if (error == ERROR_SUCCESS && pBatchCommand)
        *pBatchCommand = (CLUSTER_BATCH_COMMAND){.Command = c.Command,
                                                 .dwOptions = c.dwOptions,
                                                 .wzName = c.wzValueName,
                                                 .lpData = c.lpData,
                                                 .cbData = c.cbData};
    return (LONG)error;
}

LONG WINAPI ClusterRegBatchCloseNotification(HREGBATCHNOTIFICATION hBatchNotification)
{
    API_CALL;
    return (LONG)registry_answer_close(hBatchNotification, LIB_HANDLE_BATCH_NOTIFICATION);
}
