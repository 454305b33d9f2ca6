/* SPDX-License-Identifier: MIT */
#include "change/registry_batch.h"

#include <errno.h>
#include <stdatomic.h>
#include <string.h>

#include "base/error.h"
#include "base/text.h"
#include "change/control_translate.h"
#include "lib/api.h"
#include "windows/wide.h"

/* Batches for the cluster's registry. A program collects commands in a handle, and sends them when
 * it closes the handle. The answer is another handle, from which it reads commands one by one. */

/* ---- commands to send ---- */

struct batch {
    struct handle_object handle; /* the first field */
    struct api_object *key;      /* a reference */
    pthread_mutex_t lock;
    struct buffer commands;
    char *subkey; /* subkey of the last command of a read batch, or NULL */
};

static void batch_release(struct handle_object *h)
{
    struct batch *b = container_of(h, struct batch, handle);
    object_unref(b->key);
    pthread_mutex_destroy(&b->lock);
    buffer_fini(&b->commands);
    free(b->subkey);
    free(b);
}

static struct batch *batch_acquire(const void *handle, enum lib_handle_kind kind)
{
    struct handle_object *h = lib_handle_acquire(handle, kind);
    return h ? container_of(h, struct batch, handle) : NULL;
}

static struct batch *batch_remove(const void *handle, enum lib_handle_kind kind)
{
    struct handle_object *h = lib_handle_remove(handle, kind);
    return h ? container_of(h, struct batch, handle) : NULL;
}

static void batch_unrefp(struct batch **b)
{
    if (*b)
        handle_unref(&(*b)->handle);
}

static DWORD batch_create(HKEY key, enum lib_handle_kind kind, void **ret)
{
    struct api_object *o = object_acquire(key, LIB_HANDLE_KEY);
    if (!o)
        return ERROR_INVALID_HANDLE;
    struct batch *b = calloc(1, sizeof(*b));
    if (!b) {
        object_unref(o);
        return ERROR_NOT_ENOUGH_MEMORY;
    }
    b->key = o;
    pthread_mutex_init(&b->lock, NULL);
    if (lib_handle_insert(&b->handle, kind, batch_release, ret) == 0)
        return ERROR_SUCCESS;
    batch_release(&b->handle);
    return ERROR_NOT_ENOUGH_MEMORY;
}

static DWORD batch_append(struct batch *b, const struct registry_command *c)
{
    int r = registry_batch_append(&b->commands, c);
    return r < 0 ? error_from_errno(r) : ERROR_SUCCESS;
}

/* Marks the batch as failed if memory was short for one command. It is then never sent, because the
 * service must carry out all commands or none of them. */
static DWORD batch_check_memory(struct batch *b, DWORD error)
{
    b->commands.failed = b->commands.failed || error == ERROR_NOT_ENOUGH_MEMORY;
    return error;
}

/* Sends the batch with one of the two operations. An empty batch needs no call. */
static DWORD batch_submit(struct batch *b, const struct rpc_op *op, void *args,
                          struct rpc_bytes *in, struct rpc_arena *arena)
{
    pthread_mutex_lock(&b->lock); /* another thread may still add a command */
    *in = (struct rpc_bytes){.data = b->commands.data, .size = (uint32_t)b->commands.size};
    DWORD error = buffer_failed(&b->commands) ? ERROR_NOT_ENOUGH_MEMORY : ERROR_SUCCESS;
    if (error == ERROR_SUCCESS && in->size > 0)
        error = object_call(b->key, NULL, op, args, arena);
    pthread_mutex_unlock(&b->lock);
    return error;
}

/* Converts a name. If it is missing, the command is for the key itself or its default value. */
static DWORD optional_text(LPCWSTR text, char **ret, struct rpc_arena *arena)
{
    return api_text(text ? text : L"", ret, arena);
}

LONG WINAPI ClusterRegCreateBatch(HKEY hKey, HREGBATCH *pHREGBATCH)
{
    API_CALL;
    void *batch = NULL;
    if (!hKey || !pHREGBATCH)
        return ERROR_INVALID_PARAMETER;
    DWORD error = batch_create(hKey, LIB_HANDLE_BATCH, &batch);
    if (error == ERROR_SUCCESS)
        *pHREGBATCH = batch;
    return (LONG)error;
}

static bool command_has_data(CLUSTER_REG_COMMAND command)
{
    return command == CLUSREG_SET_VALUE ||
           (command >= CLUSREG_CONDITION_IS_EQUAL && command <= CLUSREG_CONDITION_IS_LESS_THAN);
}

static bool is_batch_command(CLUSTER_REG_COMMAND command)
{
    return (command >= CLUSREG_SET_VALUE && command <= CLUSREG_DELETE_VALUE) ||
           (command >= CLUSREG_CONDITION_EXISTS && command < CLUSREG_LAST_COMMAND);
}

static DWORD batch_add_command(struct batch *b, struct registry_command *c, LPCWSTR name)
{
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    _cleanup_(buffer_fini) struct buffer data = {0};
    char *text = NULL;
    DWORD error = optional_text(name, &text, &arena);
    if (error != ERROR_SUCCESS)
        return error;
    if (command_has_data(c->kind) &&
        translate_to_wire(registry_shape(c->type), c->data, c->size, &data) < 0)
        return buffer_failed(&data) ? ERROR_NOT_ENOUGH_MEMORY : ERROR_INVALID_PARAMETER;
    c->name = text;
    c->data = data.data;
    c->size = data.size;
    return batch_append(b, c);
}

LONG WINAPI ClusterRegBatchAddCommand(HREGBATCH hRegBatch, CLUSTER_REG_COMMAND dwCommand,
                                      LPCWSTR wzName, DWORD dwOptions, const void *lpData,
                                      DWORD cbData)
{
    API_CALL;
    _cleanup_(batch_unrefp) struct batch *b = batch_acquire(hRegBatch, LIB_HANDLE_BATCH);
    struct registry_command c = {
        .kind = dwCommand, .type = dwOptions, .data = lpData, .size = cbData};
    if (!b)
        return ERROR_INVALID_HANDLE;
    if (!is_batch_command(dwCommand) || (!lpData && cbData > 0))
        return ERROR_INVALID_PARAMETER;
    if (cbData > API_MAX_VALUE)
        return api_refuse_large_value();
    pthread_mutex_lock(&b->lock);
    DWORD error = batch_check_memory(b, batch_add_command(b, &c, wzName));
    pthread_mutex_unlock(&b->lock);
    return (LONG)error;
}

LONG WINAPI ClusterRegCloseBatchEx(HREGBATCH hRegBatch, DWORD flags, INT *failedCommandNumber)
{
    API_CALL;
    _cleanup_(batch_unrefp) struct batch *b = batch_remove(hRegBatch, LIB_HANDLE_BATCH);
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    struct cmrp_ExecuteBatch a = {0};
    if (!b)
        return ERROR_INVALID_HANDLE;
    DWORD error =
        flags ? batch_submit(b, &cmrp_op_ExecuteBatch, &a, &a.batch, &arena) : ERROR_SUCCESS;
    if (failedCommandNumber)
        *failedCommandNumber = error != ERROR_SUCCESS ? (INT)a.failed_command - 1 : -1;
    return (LONG)error;
}

LONG WINAPI ClusterRegCloseBatch(HREGBATCH hRegBatch, BOOL bCommit, INT *failedCommandNumber)
{
    return ClusterRegCloseBatchEx(hRegBatch, bCommit ? 1 : 0, failedCommandNumber);
}

/* ---- commands in the answer ---- */

struct registry_answer {
    struct handle_object handle; /* the first field */
    CLUSTER_READ_BATCH_COMMAND *commands;
    size_t count;
    atomic_size_t next;
    struct rpc_arena arena; /* contains the commands and their data */
};

static void answer_release(struct handle_object *h)
{
    struct registry_answer *a = container_of(h, struct registry_answer, handle);
    rpc_arena_fini(&a->arena);
    free(a);
}

static const void *answer_keep_data(struct registry_answer *a, const struct buffer *b)
{
    void *copy = rpc_arena_alloc(&a->arena, b->size);
    if (copy && b->size > 0)
        memcpy(copy, b->data, b->size);
    return copy;
}

static const WCHAR *answer_keep_text(struct registry_answer *a, const char *text)
{
    _cleanup_(buffer_fini) struct buffer wide = {0};
    return wide_append(&wide, text, true) < 0 ? NULL : answer_keep_data(a, &wide);
}

/* Adds a command to the answer. Returns 0 or -ENOMEM. */
static int answer_add_command(struct registry_answer *a, const struct registry_command *c,
                              const WCHAR *subkey)
{
    _cleanup_(buffer_fini) struct buffer data = {0};
    CLUSTER_READ_BATCH_COMMAND *out = &a->commands[a->count++];
    int r = translate_from_wire(registry_shape(c->type), c->data, c->size, &data);
    *out = (CLUSTER_READ_BATCH_COMMAND){
        .Command = c->kind, .dwOptions = c->type, .wzSubkeyName = subkey};
    if (r == 0 && data.size > 0) {
        out->lpData = answer_keep_data(a, &data);
        out->cbData = (DWORD)data.size;
    }
    out->wzValueName = answer_keep_text(a, c->name);
    return r == -ENOMEM || !out->wzValueName || (out->cbData > 0 && !out->lpData) ? -ENOMEM : 0;
}

/* Adds all commands. READ_KEY is not a command of the API, but contains the subkey of the following
 * commands. */
static int answer_add_commands(struct registry_answer *a, const struct registry_batch *b)
{
    const WCHAR *subkey = answer_keep_text(a, "");
    a->commands = rpc_arena_alloc(&a->arena, (b->count + 1) * sizeof(*a->commands));
    int r = a->commands ? 0 : -ENOMEM;
    for (size_t i = 0; i < b->count && r == 0 && subkey; i++) {
        if (b->commands[i].kind == REGISTRY_READ_KEY)
            subkey = answer_keep_text(a, b->commands[i].name);
        else
            r = answer_add_command(a, &b->commands[i], subkey);
    }
    return subkey ? r : -ENOMEM;
}

DWORD registry_answer_create(const void *data, size_t size, enum lib_handle_kind kind, void **ret)
{
    _cleanup_(registry_batch_fini) struct registry_batch b = {0};
    struct registry_answer *a = calloc(1, sizeof(*a));
    int r = a ? size > 0 ? registry_batch_decode(data, size, &b) : 0 : -ENOMEM;
    if (r == 0)
        r = answer_add_commands(a, &b);
    if (r == 0)
        r = lib_handle_insert(&a->handle, kind, answer_release, ret);
    if (r == 0)
        return ERROR_SUCCESS;
    if (a)
        answer_release(&a->handle);
    return r == -EBADMSG ? ERROR_INVALID_DATA : ERROR_NOT_ENOUGH_MEMORY;
}

DWORD registry_answer_next(const void *handle, enum lib_handle_kind kind,
                           CLUSTER_READ_BATCH_COMMAND *ret)
{
    struct handle_object *h = lib_handle_acquire(handle, kind);
    struct registry_answer *a = h ? container_of(h, struct registry_answer, handle) : NULL;
    DWORD error = !h ? ERROR_INVALID_HANDLE : !ret ? ERROR_INVALID_PARAMETER : ERROR_SUCCESS;
    if (error == ERROR_SUCCESS) {
        size_t at = atomic_load(&a->next);
        while (at < a->count && !atomic_compare_exchange_weak(&a->next, &at, at + 1))
            ;
        if (at < a->count)
            *ret = a->commands[at];
        else
            error = ERROR_NO_MORE_ITEMS;
    }
    handle_unref(h);
    return error;
}

DWORD registry_answer_close(const void *handle, enum lib_handle_kind kind)
{
    struct handle_object *h = lib_handle_remove(handle, kind);
    handle_unref(h);
    return h ? ERROR_SUCCESS : ERROR_INVALID_HANDLE;
}

/* ---- read batches ---- */

LONG WINAPI ClusterRegCreateReadBatch(HKEY hKey, HREGREADBATCH *phRegReadBatch)
{
    API_CALL;
    void *batch = NULL;
    if (!phRegReadBatch)
        return ERROR_INVALID_PARAMETER;
    DWORD error = batch_create(hKey, LIB_HANDLE_READ_BATCH, &batch);
    if (error == ERROR_SUCCESS)
        *phRegReadBatch = batch;
    return (LONG)error;
}

/* Adds a command to read a value. The subkey is sent only if it differs from that of the previous
 * command. */
static DWORD batch_add_read(struct batch *b, LPCWSTR subkey_name, LPCWSTR value_name)
{
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    char *subkey = NULL, *value = NULL;
    DWORD error = optional_text(subkey_name, &subkey, &arena);
    if (error == ERROR_SUCCESS)
        error = optional_text(value_name, &value, &arena);
    if (error != ERROR_SUCCESS)
        return error;
    const struct registry_command key = {.kind = REGISTRY_READ_KEY, .name = subkey},
                                  read = {.kind = REGISTRY_READ_VALUE, .name = value};
    if (strcmp(b->subkey ? b->subkey : "", subkey) != 0) {
        free(b->subkey);
        b->subkey = strdup(subkey);
        error = b->subkey ? batch_append(b, &key) : ERROR_NOT_ENOUGH_MEMORY;
    }
    return error == ERROR_SUCCESS ? batch_append(b, &read) : error;
}

LONG WINAPI ClusterRegReadBatchAddCommand(HREGREADBATCH hRegReadBatch, LPCWSTR wzSubkeyName,
                                          LPCWSTR wzValueName)
{
    API_CALL;
    _cleanup_(batch_unrefp) struct batch *b = batch_acquire(hRegReadBatch, LIB_HANDLE_READ_BATCH);
    if (!b)
        return ERROR_INVALID_HANDLE;
    pthread_mutex_lock(&b->lock);
    DWORD error = batch_check_memory(b, batch_add_read(b, wzSubkeyName, wzValueName));
    pthread_mutex_unlock(&b->lock);
    return (LONG)error;
}

LONG WINAPI ClusterRegCloseReadBatchEx(HREGREADBATCH hRegReadBatch, DWORD,
                                       HREGREADBATCHREPLY *phRegReadBatchReply)
{
    API_CALL;
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    struct cmrp_ExecuteReadBatch a = {0};
    void *reply = NULL;
    if (!phRegReadBatchReply)
        return ERROR_INVALID_PARAMETER;
    _cleanup_(batch_unrefp) struct batch *b = batch_remove(hRegReadBatch, LIB_HANDLE_READ_BATCH);
    if (!b)
        return ERROR_INVALID_HANDLE;
    DWORD error = batch_submit(b, &cmrp_op_ExecuteReadBatch, &a, &a.batch, &arena);
    if (error == ERROR_SUCCESS)
        error =
            registry_answer_create(a.reply.data, a.reply.size, LIB_HANDLE_READ_BATCH_REPLY, &reply);
    if (error == ERROR_SUCCESS)
        *phRegReadBatchReply = reply;
    return (LONG)error;
}

LONG WINAPI ClusterRegCloseReadBatch(HREGREADBATCH hRegReadBatch,
                                     HREGREADBATCHREPLY *phRegReadBatchReply)
{
    return ClusterRegCloseReadBatchEx(hRegReadBatch, 0, phRegReadBatchReply);
}

LONG WINAPI ClusterRegReadBatchReplyNextCommand(HREGREADBATCHREPLY hRegReadBatchReply,
                                                CLUSTER_READ_BATCH_COMMAND *pBatchCommand)
{
    API_CALL;
    return (LONG)registry_answer_next(hRegReadBatchReply, LIB_HANDLE_READ_BATCH_REPLY,
                                      pBatchCommand);
}

LONG WINAPI ClusterRegCloseReadBatchReply(HREGREADBATCHREPLY hRegReadBatchReply)
{
    API_CALL;
    return (LONG)registry_answer_close(hRegReadBatchReply, LIB_HANDLE_READ_BATCH_REPLY);
}
