/* SPDX-License-Identifier: MIT */
#include "model/internal.h"
#include "model/size_limits.h"

#include <errno.h>

/* size of the record of a key or value in a snapshot, without its texts and data */
#define RECORD_COST 256

/* Copies the first part of a path and returns the rest, or NULL if the part is empty or too
 * long. */
static const char *next_path_part(const char *path, char part[MAX_KEY_NAME * 4 + 1])
{
    size_t length = strcspn(path, "\\");
    if (length == 0 || length > MAX_KEY_NAME * 4)
        return NULL;
    memcpy(part, path, length);
    part[length] = 0;
    path += length;
    return *path == '\\' && path[1] ? path + 1 : *path ? NULL : path;
}

static bool path_is_valid(const char *path)
{
    char part[MAX_KEY_NAME * 4 + 1];
    if (!text_is_utf8(path, strlen(path)) || utf16_length(path) > MAX_KEY_PATH)
        return false;
    for (unsigned depth = 0; *path; depth++) {
        path = next_path_part(path, part);
        if (!path || depth == MAX_PATH_DEPTH || utf16_length(part) > MAX_KEY_NAME)
            return false;
    }
    return true;
}

struct registry_key *registry_find(const struct model *m, const char *path)
{
    char part[MAX_KEY_NAME * 4 + 1];
    struct registry_key *k = m->root;
    path = text_or_empty(path);
    while (k && *path) {
        path = next_path_part(path, part);
        if (!path)
            return NULL;
        k = map_get(k->subkeys, part);
    }
    return k;
}

struct registry_key *registry_parent(const struct model *m, const char *path)
{
    char part[MAX_KEY_NAME * 4 + 1];
    struct registry_key *k = m->root;
    while (k) {
        path = next_path_part(path, part);
        if (!path || !*path)
            return path ? k : NULL;
        k = map_get(k->subkeys, part);
    }
    return NULL;
}

/* Adds a key without a change record. `parent` is NULL for the root. */
struct registry_key *registry_add(struct model *m, struct registry_key *parent, const char *name)
{
    bool below_root = parent && *parent->o.id;
    _cleanup_free_ char *path = check_memory(
        m, text_format("%s%s%s", below_root ? parent->o.id : "", below_root ? "\\" : "", name));
    if (!path)
        return NULL;
    struct registry_key *k = object_new(m, OBJECT_REGISTRY, sizeof(*k), path, name);
    if (!k)
        return NULL;
    k->parent = parent;
    k->subkeys = map_create();
    k->values = map_create();
    if (!k->subkeys || !k->values || (parent && map_put(parent->subkeys, name, k) < 0)) {
        m->failed = true;
        object_free(&k->o);
        return NULL;
    }
    k->written_ns = m->time_ns;
    object_touch(m, &k->o);
    return k;
}

/* Returns the size of a record. It has the key's path twice: as its object and as its name. */
static size_t record_cost(size_t path_length)
{
    return RECORD_COST + 2 * path_length;
}

/* Returns the size of a value in a snapshot. v may be NULL. */
static size_t value_cost(const struct registry_key *k, const struct registry_value *v)
{
    return v ? record_cost(strlen(k->o.id)) + strlen(v->name) + v->size : 0;
}

static void registry_key_resize(struct model *m, struct registry_key *k, size_t size)
{
    m->registry_size += size - k->size;
    k->size = size;
}

void registry_account(struct model *m, struct registry_key *k)
{
    size_t size = record_cost(strlen(k->o.id)) + strlen(k->o.name) + k->security_size;
    for (struct map_entry *e = map_first(k->values); e; e = map_next(k->values, e))
        size += value_cost(k, e->value);
    registry_key_resize(m, k, size);
}

bool registry_has_room(const struct model *m, size_t size)
{
    return size == 0 || m->registry_size + size <= MAX_REGISTRY;
}

void registry_value_free(struct registry_value *v)
{
    if (!v)
        return;
    free(v->name);
    free(v->data);
    free(v);
}

static struct registry_value *value_new(const char *name, uint32_t type, const void *data,
                                        size_t size)
{
    struct registry_value *v = calloc(1, sizeof(*v));
    if (!v)
        return NULL;
    v->name = strdup(name);
    v->type = type;
    v->size = size;
    v->data = malloc(size + 1);
    if (!v->name || !v->data) {
        registry_value_free(v);
        return NULL;
    }
    if (size > 0)
        memcpy(v->data, data, size);
    return v;
}

int registry_put(struct registry_key *k, const char *name, uint32_t type, const void *data,
                 size_t size, size_t part)
{
    struct registry_value *v = value_new(name, type, data, size);
    if (!v)
        return -ENOMEM;
    struct registry_value *old = map_get(k->values, name);
    if (old) { /* replaced in place, because values keep the order in which they were set */
        struct registry_value was = *old;
        *old = *v;
        *v = was;
        old->part = was.part;
        char *swap = old->name;
        old->name = v->name;
        v->name = swap;
        registry_value_free(v);
        return 0;
    }
    int r = map_put(k->values, name, v);
    if (r == 0) {
        r = registry_part_add(k, part);
        if (r < 0)
            map_remove(k->values, name);
    }
    if (r < 0)
        registry_value_free(v);
    return r;
}

const struct map_entry *registry_clear_until(struct registry_key *k, const struct map_entry *first,
                                             const char *name)
{
    while (first && !(name && strcmp(first->key, name) == 0)) {
        struct registry_value *v = first->value;
        first = registry_part_following(k, first);
        registry_part_remove(k, v);
        map_remove(k->values, v->name);
        registry_value_free(v);
    }
    return first;
}

void registry_remove(struct model *m, struct registry_key *k)
{
    if (m->out) /* otherwise the other node's model has done this */
        registry_part_touch_all(m, k);
    m->registry_size -= k->size;
    map_remove(k->parent->subkeys, k->o.name);
    object_remove(m, &k->o);
}

/* Returns the size of the key and of its missing parents. */
static size_t creation_cost(const struct model *m, const char *path)
{
    char part[MAX_KEY_NAME * 4 + 1];
    const struct registry_key *k = m->root;
    size_t cost = 0;
    for (const char *at = path; *at;) {
        at = next_path_part(at, part);
        k = k ? map_get(k->subkeys, part) : NULL;
        if (!k)
            cost += record_cost((size_t)(at - path)) + strlen(part);
    }
    return cost;
}

/* Returns a key. Creates it and its missing parents, each with its own change. Returns NULL if out
 * of memory. The path must be valid. */
static struct registry_key *registry_find_or_create(struct model *m, const char *path)
{
    char part[MAX_KEY_NAME * 4 + 1];
    struct registry_key *k = m->root;
    while (*path && !m->failed) {
        path = next_path_part(path, part);
        struct registry_key *sub = map_get(k->subkeys, part);
        if (!sub) {
            sub = registry_add(m, k, part);
            if (!sub)
                return NULL;
            registry_account(m, sub);
            k->written_ns = m->time_ns;
            object_touch(m, &k->o);
            emit_registry(m, CHANGE_REGISTRY_NAME, sub, "", value_none(), value_text(part));
        }
        k = sub;
    }
    return m->failed ? NULL : k;
}

uint32_t registry_check_create(const struct model *m, const char *path, size_t *cost)
{
    if (!path_is_valid(path))
        return ERR_INVALID_NAME;
    if (model_key_exists(m, path))
        return ERR_SUCCESS;
    *cost += creation_cost(m, path);
    return object_key_check(m, path, NULL);
}

void registry_create(struct model *m, const char *path)
{
    if (!model_key_exists(m, path))
        registry_find_or_create(m, path);
}

uint32_t handle_create_key(struct model *m, const struct model_command *in)
{
    const char *path = text_or_empty(in->object_id);
    size_t cost = 0;
    uint32_t code = registry_check_create(m, path, &cost);
    if (code)
        return code;
    if (in->number == CREATE_EXCLUSIVELY && model_key_exists(m, path))
        return ERR_ALREADY_EXISTS;
    if (!registry_has_room(m, cost))
        return ERR_NOT_ENOUGH_QUOTA;
    CHECKED(m);
    registry_create(m, path);
    return ERR_SUCCESS;
}

void registry_delete(struct model *m, struct registry_key *k)
{
    for (struct map_entry *e = map_first(k->subkeys); e; e = map_first(k->subkeys))
        registry_delete(m, e->value);
    emit_registry(m, CHANGE_REGISTRY_NAME, k, "", value_text(k->o.name), value_none());
    k->parent->written_ns = m->time_ns;
    object_touch(m, &k->parent->o);
    registry_remove(m, k);
}

uint32_t handle_delete_key(struct model *m, const struct model_command *in)
{
    uint32_t code = object_key_check(m, text_or_empty(in->object_id), NULL);
    if (code)
        return code;
    struct registry_key *k = registry_find(m, in->object_id);
    if (!k)
        return ERR_FILE_NOT_FOUND;
    if (map_count(k->subkeys) > 0)
        return ERR_DIR_NOT_EMPTY;
    CHECKED(m);
    registry_delete(m, k);
    return ERR_SUCCESS;
}

uint32_t handle_set_key_security(struct model *m, const struct model_command *in)
{
    const char *path = text_or_empty(in->object_id);
    if (!model_key_exists(m, path))
        return ERR_FILE_NOT_FOUND;
    uint32_t code = object_key_check(m, path, "");
    if (code)
        return code;
    if (!in->data || in->size == 0 || in->size > MAX_VALUE)
        return ERR_INVALID_PARAMETER;
    struct registry_key *k = registry_find(m, path);
    if (k && k->security && k->security_size == in->size &&
        memcmp(k->security, in->data, in->size) == 0)
        return ERR_SUCCESS;
    if (!registry_has_room(m, creation_cost(m, path) + in->size))
        return ERR_NOT_ENOUGH_QUOTA;
    CHECKED(m);
    k = registry_find_or_create(m, path);
    void *security = check_memory(m, malloc(in->size));
    if (!k || !security) {
        free(security);
        return ERR_NOT_ENOUGH_MEMORY;
    }
    memcpy(security, in->data, in->size);
    free(k->security);
    k->security = security;
    k->security_size = in->size;
    registry_account(m, k);
    object_touch(m, &k->o);
    emit_registry(m, CHANGE_REGISTRY_ATTRIBUTES, k, "", value_none(), value_none());
    return ERR_SUCCESS;
}

static struct change_value value_registry(uint32_t type, const void *data, size_t size)
{
    return (struct change_value){
        .kind = VALUE_REGISTRY, .number = type, .data = data, .size = size};
}

uint32_t registry_check_set(const struct model *m, const char *path,
                            const struct registry_command *in, size_t *cost)
{
    uint32_t code = object_key_check(m, path, in->name);
    if (code)
        return code;
    if (!text_is_utf8(in->name, strlen(in->name)) || utf16_length(in->name) > MAX_VALUE_NAME)
        return ERR_INVALID_NAME;
    if (in->size > MAX_VALUE || (in->size > 0 && !in->data))
        return ERR_INVALID_PARAMETER;
    const struct registry_key *k =
        registry_find(m, path); /* NULL if it is the key of an object, or does not exist yet */
    const struct registry_value *old = k ? map_get(k->values, in->name) : NULL;
    size_t replaced = old ? MIN(old->size, in->size) : 0; /* a value can always become smaller */
    if (in->size > replaced)
        *cost += record_cost(strlen(path)) + strlen(in->name) + in->size - replaced;
    if (!k && model_key_exists(m, path))
        *cost += creation_cost(m, path);
    return ERR_SUCCESS;
}

void registry_set(struct model *m, const char *path, const struct registry_command *in)
{
    struct registry_key *k = registry_find_or_create(m, path);
    if (!k)
        return;
    const struct registry_value *old = map_get(k->values, in->name);
    if (old && old->type == in->type && old->size == in->size &&
        (in->size == 0 || memcmp(old->data, in->data, in->size) == 0))
        return;
    emit_registry(m, CHANGE_REGISTRY_VALUE, k, old ? old->name : in->name,
                  old ? value_registry(old->type, old->data, old->size) : value_none(),
                  value_registry(in->type, in->data, in->size));
    const size_t rest = k->size - value_cost(k, old);
    registry_part_arrange(m, k, 0);
    const size_t part = registry_part_next(k, in->name, in->size);
    check_result(m, registry_put(k, in->name, in->type, in->data, in->size, part));
    const struct registry_value *v = map_get(k->values, in->name);
    if (v)
        registry_part_touch(m, k, v->part);
    registry_key_resize(m, k, rest + value_cost(k, v));
    if (v)
        registry_part_arrange(m, k, v->part);
    k->written_ns = m->time_ns;
    object_touch(m, &k->o);
}

uint32_t handle_set_value(struct model *m, const struct model_command *in)
{
    const char *path = text_or_empty(in->object_id);
    const struct registry_command value = {
        .type = in->number, .name = text_or_empty(in->name), .data = in->data, .size = in->size};
    size_t cost = 0;
    if (!model_key_exists(m, path))
        return ERR_FILE_NOT_FOUND;
    uint32_t code = registry_check_set(m, path, &value, &cost);
    if (code)
        return code;
    if (!registry_has_room(m, cost))
        return ERR_NOT_ENOUGH_QUOTA;
    CHECKED(m);
    registry_set(m, path, &value);
    return ERR_SUCCESS;
}

const struct registry_value *registry_value(const struct model *m, const char *path,
                                            const char *name)
{
    const struct registry_key *k = registry_find(m, path);
    return k ? map_get(k->values, name) : NULL;
}

void registry_unset(struct model *m, const char *path, const char *name)
{
    struct registry_key *k = registry_find(m, path);
    struct registry_value *v = k ? map_get(k->values, name) : NULL;
    if (!v)
        return;
    emit_registry(m, CHANGE_REGISTRY_VALUE, k, v->name, value_registry(v->type, v->data, v->size),
                  value_none());
    registry_key_resize(m, k, k->size - value_cost(k, v));
    registry_part_arrange(m, k, v->part);
    registry_part_touch(m, k, v->part);
    registry_part_remove(k, v);
    map_remove(k->values, v->name);
    registry_value_free(v);
    k->written_ns = m->time_ns;
    object_touch(m, &k->o);
}

uint32_t handle_delete_value(struct model *m, const struct model_command *in)
{
    const char *path = text_or_empty(in->object_id), *name = text_or_empty(in->name);
    uint32_t code = object_key_check(m, path, name);
    if (code)
        return code;
    if (!registry_value(m, path, name))
        return ERR_FILE_NOT_FOUND;
    CHECKED(m);
    registry_unset(m, path, name);
    return ERR_SUCCESS;
}
