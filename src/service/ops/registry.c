/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/json_read.h"
#include "base/json_text.h"
#include "base/text.h"
#include "change/property_list.h"
#include "change/registry_batch.h"
#include "engine/fixed_parameter.h"
#include "service/ops/codes.h"
#include "service/ops/key_view.h"
#include "service/request.h"
#include "service/security_descriptor.h"

#define OPTION_VOLATILE 1u
#define MAX_READ (16u << 20) /* bytes that one batch can read */

/* Returns the joined path in the call's arena, or NULL if out of memory. */
static char *join_subkey_path(const struct request *r, const char *base, const char *subkey)
{
    if (!*base || !*subkey)
        return request_text(r, *base ? base : subkey);
    size_t size = strlen(base) + strlen(subkey) + 2;
    char *path = request_alloc(r, size);
    if (path)
        snprintf(path, size, "%s\\%s", base, subkey);
    return path;
}

static char *key_path(const struct request *r, const struct rpc_context *parent, const char *subkey)
{
    return join_subkey_path(r, payload_of(parent)->id, subkey);
}

static uint32_t open_key_context(struct request *r, const char *path, struct rpc_context *ret)
{
    if (!path)
        return ERR_NOT_ENOUGH_MEMORY;
    _cleanup_(key_view_fini) struct key_view v;
    uint32_t code = key_view_init(&v, request_model(r), path, may_see_secrets(r));
    if (code)
        return code;
    return request_open(r, RPC_CONTEXT_KEY, v.key == &v.made ? path : v.key->o.id, ret);
}

/* Makes the view of the key behind a context handle. */
static uint32_t view_key(const struct request *r, const struct rpc_context *c, struct key_view *v)
{
    uint32_t code = key_view_init(v, request_model(r), payload_of(c)->id, may_see_secrets(r));
    return code == ERR_FILE_NOT_FOUND ? ERR_KEY_DELETED : code;
}

/* Checks that the key still exists. The model decides what may be changed in it. */
static uint32_t check_key_exists(const struct request *r, const struct rpc_context *c)
{
    return model_key_exists(request_model(r), payload_of(c)->id) ? ERR_SUCCESS : ERR_KEY_DELETED;
}

OPERATION(GetRootKey)
{
    return open_key_context(r, "", &a->key);
}

OPERATION(OpenKey)
{
    _cleanup_(key_view_fini) struct key_view parent;
    uint32_t code = view_key(r, &a->parent, &parent);
    return code ? code : open_key_context(r, key_path(r, &a->parent, a->subkey), &a->key);
}

OPERATION(CloseKey)
{
    return request_close(r, &a->key);
}

static uint32_t finish_creating_key(struct request *r, uint32_t result)
{
    struct cmrp_CreateKey *a = r->args;
    if (result && result != ERR_ALREADY_EXISTS)
        return result;
    a->disposition = result ? KEY_OPENED : KEY_CREATED;
    const char *path = key_path(r, &a->parent, a->subkey);
    const uint32_t code = open_key_context(r, path, &a->key);
    /* Another program may have deleted the key already. */
    return code == ERR_FILE_NOT_FOUND ? request_open(r, RPC_CONTEXT_KEY, path, &a->key) : code;
}

OPERATION(CreateKey)
{
    if (a->options & OPTION_VOLATILE)
        return ERR_INVALID_PARAMETER;
    if (a->security && a->security->descriptor.size > 0)
        return ERR_NOT_SUPPORTED;
    _cleanup_(key_view_fini) struct key_view parent;
    uint32_t code = view_key(r, &a->parent, &parent);
    if (code)
        return code;
    char *path = key_path(r, &a->parent, a->subkey);
    if (!path)
        return ERR_NOT_ENOUGH_MEMORY;
    if (model_key_exists(request_model(r), path)) {
        a->disposition = KEY_OPENED;
        return open_key_context(r, path, &a->key);
    }
    command->kind = COMMAND_CREATE_KEY;
    command->object_id = path;
    command->number = CREATE_EXCLUSIVELY;
    r->finish = finish_creating_key;
    return ERR_SUCCESS;
}

OPERATION(DeleteKey)
{
    uint32_t code = check_key_exists(r, &a->key);
    if (code)
        return code;
    if (!*a->subkey)
        return ERR_INVALID_PARAMETER;
    command->kind = COMMAND_DELETE_KEY;
    command->object_id = key_path(r, &a->key, a->subkey);
    return command->object_id ? ERR_SUCCESS : ERR_NOT_ENOUGH_MEMORY;
}

static uint32_t finish_setting_properties(struct request *, uint32_t result)
{
    return result == ERR_RESOURCE_PROPERTIES_STORED ? ERR_SUCCESS : result;
}

/* Makes the command that a control code would make for these properties. */
static uint32_t key_properties_command(struct request *r, const struct key_properties *k,
                                       const struct property_table *values,
                                       struct model_command *command)
{
    _cleanup_(buffer_fini) struct buffer list = {0};
    struct rpc_bytes copy = {0};
    if (property_list_encode(values, &list) < 0)
        return ERR_NOT_ENOUGH_MEMORY;
    _cleanup_free_ char *reason = NULL;
    uint32_t code = model_check_unmasked(request_model(r), k->object,
                                         k->is_private ? PROPERTIES_PRIVATE : PROPERTIES_COMMON,
                                         list.data, list.size, &reason);
    if (!code && k->is_private)
        code = fixed_parameter_check(request_model(r), k->object, list.data, list.size, &reason);
    if (reason)
        request_explain(r, "%s", reason);
    if (code)
        return code;
    code = request_set_bytes(r, list.data, list.size, &copy);
    command->kind = k->is_private ? COMMAND_SET_PRIVATE_PROPERTIES : COMMAND_SET_COMMON_PROPERTIES;
    command->object_type = k->object->type;
    command->object_id = k->object->id;
    command->data = copy.data;
    command->size = copy.size;
    r->finish = finish_setting_properties;
    return code;
}

static uint32_t key_property_command(struct request *r, const struct key_properties *k,
                                     const char *name, uint32_t type, const struct rpc_bytes *data,
                                     struct model_command *command)
{
    _cleanup_(property_table_fini) struct property_table values = {0};
    uint32_t code = key_properties_add(k, name, type, data->data, data->size, &values);
    return code ? code : key_properties_command(r, k, &values, command);
}

/* Masks the reason in the value that `clusport-notify silence` stores, as that of a request is. */
static uint32_t mask_silence_reason(const struct request *r, struct model_command *command)
{
    json_auto_t *silence = NULL;
    _cleanup_(buffer_fini) struct buffer masked = {};
    if (command->size == 0 || strcasecmp(command->object_id, "ClusPort\\Notify") != 0 ||
        strcasecmp(command->name, "silence") != 0)
        return ERR_SUCCESS;
    if (json_text_parse(command->data, command->size, NULL, &silence) == -ENOMEM)
        return ERR_NOT_ENOUGH_MEMORY;
    char *reason = request_text(r, json_text_field(silence, "reason"));
    if (!reason)
        return ERR_NOT_ENOUGH_MEMORY;
    if (!secret_mask_message(reason))
        return ERR_SUCCESS;
    if (json_string_set(json_object_get(silence, "reason"), reason) < 0 ||
        json_text_append(silence, &masked) < 0)
        return ERR_NOT_ENOUGH_MEMORY;
    struct rpc_bytes copy = {};
    const uint32_t code = request_set_bytes(r, masked.data, masked.size, &copy);
    command->data = copy.data;
    command->size = copy.size;
    return code;
}

OPERATION(SetValue)
{
    _cleanup_(key_properties_fini) struct key_properties k = {0};
    const char *key = payload_of(&a->key)->id;
    uint32_t code = check_key_exists(r, &a->key);
    if (!code)
        code = key_properties_init(&k, request_model(r), key);
    if (code)
        return code;
    if (key_properties_have(&k, a->value_name))
        return key_property_command(r, &k, a->value_name, a->type, &a->data, command);
    command->kind = COMMAND_SET_VALUE;
    command->object_id = key;
    command->name = a->value_name;
    command->number = a->type;
    command->data = a->data.data;
    command->size = a->data.size;
    return mask_silence_reason(r, command);
}

OPERATION(DeleteValue)
{
    _cleanup_(key_properties_fini) struct key_properties k = {0};
    const char *key = payload_of(&a->key)->id;
    uint32_t code = check_key_exists(r, &a->key);
    if (!code)
        code = key_properties_init(&k, request_model(r), key);
    if (code)
        return code;
    if (key_properties_have(&k, a->value_name))
        return property_find(&k.known, a->value_name)
                   ? key_property_command(r, &k, a->value_name, 0, &(struct rpc_bytes){0}, command)
                   : ERR_FILE_NOT_FOUND;
    command->kind = COMMAND_DELETE_VALUE;
    command->object_id = key;
    command->name = a->value_name;
    return ERR_SUCCESS;
}

/* ---- reading ---- */

OPERATION(EnumKey)
{
    _cleanup_(key_view_fini) struct key_view v;
    uint32_t code = view_key(r, &a->key, &v);
    if (code)
        return code;
    const struct map_entry *e = v.key->subkeys ? map_at(v.key->subkeys, a->index) : NULL;
    if (!e)
        return ERR_NO_MORE_ITEMS;
    const struct object *subkey = e->value; /* a key, or an object of the cluster */
    if (subkey->type == OBJECT_REGISTRY)
        a->last_write = filetime_of_ns(((const struct registry_key *)subkey)->written_ns);
    return request_set_text(r, e->key, &a->name);
}

/* Fills a buffer whose size the caller stated; its size stays 0 when it is too small. */
static uint32_t fill_value_buffer(const struct request *r, const void *data, size_t size,
                                  struct rpc_bytes *ret)
{
    if (size > ret->capacity)
        return ERR_MORE_DATA;
    return request_set_bytes(r, data, size, ret);
}

OPERATION(EnumValue)
{
    _cleanup_(key_view_fini) struct key_view v;
    uint32_t code = view_key(r, &a->key, &v);
    if (code)
        return code;
    const struct map_entry *e = v.key->values ? map_at(v.key->values, a->index) : NULL;
    if (!e)
        return ERR_NO_MORE_ITEMS;
    const struct registry_value *value = e->value;
    a->type = value->type;
    a->total_size = (uint32_t)visible_value_size(value, may_see_secrets(r));
    code = request_set_text(r, e->key, &a->value_name);
    return code ? code
                : fill_value_buffer(r, value->data, visible_value_size(value, may_see_secrets(r)),
                                    &a->data);
}

OPERATION(QueryValue)
{
    _cleanup_(key_view_fini) struct key_view v;
    uint32_t code = view_key(r, &a->key, &v);
    if (code)
        return code;
    const struct registry_value *value =
        v.key->values ? map_get(v.key->values, a->value_name) : NULL;
    if (!value)
        return ERR_FILE_NOT_FOUND;
    a->type = value->type;
    a->required = (uint32_t)visible_value_size(value, may_see_secrets(r));
    return fill_value_buffer(r, value->data, visible_value_size(value, may_see_secrets(r)),
                             &a->data);
}

static uint32_t key_descriptor(const struct registry_key *key, uint32_t parts, struct buffer *out)
{
    const void *stored = key->security ? key->security : security_descriptor_default;
    size_t size = key->security ? key->security_size : security_descriptor_default_size;
    return security_descriptor_choose(stored, size, parts, out) < 0 ? ERR_NOT_ENOUGH_MEMORY
                                                                    : ERR_SUCCESS;
}

OPERATION(QueryInfoKey)
{
    _cleanup_(key_view_fini) struct key_view v;
    uint32_t code = view_key(r, &a->key, &v);
    if (code)
        return code;
    for (const struct map_entry *e = v.key->subkeys ? map_first(v.key->subkeys) : NULL; e;
         e = map_next(v.key->subkeys, e)) {
        uint32_t length = (uint32_t)utf16_length(e->key);
        a->max_subkey_length = MAX(a->max_subkey_length, length);
        a->subkeys++;
    }
    for (const struct map_entry *e = v.key->values ? map_first(v.key->values) : NULL; e;
         e = map_next(v.key->values, e)) {
        const struct registry_value *value = e->value;
        uint32_t length = (uint32_t)utf16_length(e->key);
        a->max_value_name_length = MAX(a->max_value_name_length, length);
        a->max_value_length =
            MAX(a->max_value_length, (uint32_t)visible_value_size(value, may_see_secrets(r)));
        a->values++;
    }
    _cleanup_(buffer_fini) struct buffer descriptor = {0};
    code = key_descriptor(v.key, DESCRIPTOR_ALL, &descriptor);
    a->security_descriptor_size = (uint32_t)descriptor.size;
    a->last_write = filetime_of_ns(v.key->written_ns);
    return code;
}

/* ---- batches ---- */

static uint32_t finish_registry_batch(struct request *r, uint32_t result)
{
    struct cmrp_ExecuteBatch *a = r->args;
    const struct model_command command = {
        .object_id = payload_of(&a->key)->id, .data = a->batch.data, .size = a->batch.size};
    if (result)
        a->failed_command = (uint32_t)model_refused_command(request_model(r), &command);
    return result;
}

/* Turns a batch that only sets and deletes properties in one object's key into a command for these
 * properties. Other batches go to the model as they are, which refuses values that show
 * properties. */
static uint32_t set_in_batch(struct request *r, const char *key, const struct registry_batch *b,
                             struct model_command *command)
{
    _cleanup_(key_properties_fini) struct key_properties k = {0};
    _cleanup_(property_table_fini) struct property_table values = {0};
    const size_t first = b->count > 0 && b->commands[0].kind == REGISTRY_CREATE_KEY;
    if (first)
        key = join_subkey_path(r, key, b->commands[0].name);
    uint32_t code = key ? key_properties_init(&k, request_model(r), key) : ERR_NOT_ENOUGH_MEMORY;
    for (size_t i = first; i < b->count && !code; i++) {
        const struct registry_command *c = &b->commands[i];
        const bool sets = c->kind == REGISTRY_SET_VALUE;
        if ((!sets && c->kind != REGISTRY_DELETE_VALUE) || !key_properties_have(&k, c->name))
            return ERR_SUCCESS;
        code = key_properties_add(&k, c->name, sets ? c->type : 0, c->data, sets ? c->size : 0,
                                  &values);
    }
    return code || values.count == 0 ? code : key_properties_command(r, &k, &values, command);
}

OPERATION(ExecuteBatch)
{
    _cleanup_(registry_batch_fini) struct registry_batch b = {0};
    command->kind = COMMAND_EXECUTE_BATCH;
    command->object_id = payload_of(&a->key)->id;
    command->data = a->batch.data;
    command->size = a->batch.size;
    r->finish = finish_registry_batch;
    const int decoded = registry_batch_decode(a->batch.data, a->batch.size, &b);
    if (decoded == -ENOMEM)
        return ERR_NOT_ENOUGH_MEMORY;
    if (decoded < 0 || b.count > REGISTRY_BATCH_MAX)
        return ERR_SUCCESS; /* the model says what is wrong */
    return set_in_batch(r, command->object_id, &b, command);
}

/* Appends the answer to one command: the value, or the reason why it cannot be read. */
static int append_read_value(const struct request *r, const char *path, const char *name,
                             struct buffer *reply)
{
    _cleanup_(key_view_fini) struct key_view v = {0};
    const struct registry_value *value = NULL;
    uint32_t code =
        path ? key_view_find(&v, request_model(r), path, name, may_see_secrets(r), &value)
             : ERR_NOT_ENOUGH_MEMORY;
    struct registry_command c = {.kind = REGISTRY_READ_ERROR, .type = code, .name = name};
    if (!code)
        c = (struct registry_command){.kind = REGISTRY_READ_VALUE,
                                      .type = value->type,
                                      .name = name,
                                      .data = value->data,
                                      .size = visible_value_size(value, may_see_secrets(r))};
    return registry_batch_append(reply, &c);
}

static uint32_t run_read_batch(const struct request *r, const char *base,
                               const struct registry_batch *b, struct buffer *reply)
{
    char *key = request_text(r, base);
    for (size_t i = 0; i < b->count; i++) {
        const struct registry_command *c = &b->commands[i];
        int code = 0;
        if (c->kind == REGISTRY_READ_VALUE) {
            code = append_read_value(r, key, c->name, reply);
        } else if (c->kind == REGISTRY_READ_KEY) {
            key = join_subkey_path(r, base, c->name);
            code = registry_batch_append(reply, c);
        } else {
            return ERR_INVALID_PARAMETER;
        }
        if (code < 0)
            return ERR_NOT_ENOUGH_MEMORY;
        if (reply->size > MAX_READ)
            return ERR_NOT_ENOUGH_QUOTA;
    }
    return ERR_SUCCESS;
}

OPERATION(ExecuteReadBatch)
{
    _cleanup_(registry_batch_fini) struct registry_batch b = {0};
    _cleanup_(buffer_fini) struct buffer reply = {0};
    const char *base = payload_of(&a->key)->id;
    if (!model_key_exists(request_model(r), base))
        return ERR_KEY_DELETED;
    int decoded = registry_batch_decode(a->batch.data, a->batch.size, &b);
    if (decoded < 0)
        return decoded == -ENOMEM ? ERR_NOT_ENOUGH_MEMORY : ERR_INVALID_PARAMETER;
    uint32_t code =
        b.count <= REGISTRY_BATCH_MAX ? run_read_batch(r, base, &b, &reply) : ERR_NOT_ENOUGH_QUOTA;
    if (code == ERR_NOT_ENOUGH_QUOTA)
        request_explain(r, "a batch reads at most %u names and %u MiB", REGISTRY_BATCH_MAX,
                        MAX_READ >> 20);
    return code ? code : request_set_bytes(r, reply.data, reply.size, &a->reply);
}

/* ---- security ---- */

OPERATION(GetKeySecurity)
{
    _cleanup_(key_view_fini) struct key_view v;
    uint32_t code = view_key(r, &a->key, &v);
    if (code)
        return code;
    _cleanup_(buffer_fini) struct buffer descriptor = {0};
    code = key_descriptor(v.key, a->security_information, &descriptor);
    if (code)
        return code;
    uint32_t capacity = a->descriptor.capacity;
    a->descriptor.data = NULL;
    a->descriptor.size = (uint32_t)descriptor.size;
    if (descriptor.size > capacity) {
        /* Samba's client reads the needed size from this field, and the library from the other
         * one. */
        a->descriptor.capacity = a->descriptor.size;
        return ERR_INSUFFICIENT_BUFFER;
    }
    return request_set_bytes(r, descriptor.data, descriptor.size, &a->descriptor);
}

OPERATION(SetKeySecurity)
{
    uint32_t code = check_key_exists(r, &a->key);
    if (code)
        return code;
    const struct registry_key *key = key_of(r, &a->key);
    if (!security_descriptor_is_valid(a->descriptor.data, a->descriptor.size))
        return ERR_INVALID_PARAMETER;
    const bool is_set = key && key->security;
    const void *stored = is_set ? key->security : security_descriptor_default;
    size_t size = is_set ? key->security_size : security_descriptor_default_size;
    _cleanup_(buffer_fini) struct buffer merged = {0};
    if (security_descriptor_merge(stored, size, a->descriptor.data, a->descriptor.size,
                                  a->security_information, &merged) < 0)
        return ERR_NOT_ENOUGH_MEMORY;
    struct rpc_bytes copy = {0};
    code = request_set_bytes(r, merged.data, merged.size, &copy);
    command->kind = COMMAND_SET_KEY_SECURITY;
    command->object_id = payload_of(&a->key)->id;
    command->data = copy.data;
    command->size = copy.size;
    return code;
}
