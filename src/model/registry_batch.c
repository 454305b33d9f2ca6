/* SPDX-License-Identifier: MIT */
#include "model/internal.h"
#include "model/size_limits.h"

#include <errno.h>

/* Carries out many changes of the registry as one transaction. All commands are checked before the
 * first one is carried out, so that nothing has to be undone. */

#define REG_DWORD 4
#define REG_QWORD 11

/* The state between commands, for the check and for the execution. */
struct batch_cursor {
    const char *base; /* key to which the names of keys are relative */
    char *key;        /* key of the next values, or NULL after a key was deleted */
};

static bool names_key(uint32_t kind)
{
    return kind == REGISTRY_CREATE_KEY || kind == REGISTRY_DELETE_KEY ||
           kind == REGISTRY_IF_KEY_EXISTS || kind == REGISTRY_IF_KEY_NOT_EXISTS;
}

/* Returns the path of a command's key, malloc'ed. Returns NULL if there is none, or if out of
 * memory. */
static char *path_of_command(const struct batch_cursor *at, const struct registry_command *c)
{
    if (!names_key(c->kind))
        return at->key ? strdup(at->key) : NULL;
    return text_format("%s%s%s", at->base, *at->base && *c->name ? "\\" : "", c->name);
}

static void batch_cursor_advance(struct batch_cursor *at, const struct registry_command *c,
                                 char **key)
{
    if (c->kind != REGISTRY_CREATE_KEY && c->kind != REGISTRY_DELETE_KEY)
        return;
    free(at->key);
    at->key = c->kind == REGISTRY_CREATE_KEY ? TAKE_PTR(*key) : NULL;
}

/* Compares a value with the data of a condition: numbers by value, all else byte by byte. */
static int compare_with_condition(const struct registry_value *v, const struct registry_command *c)
{
    const size_t number_size = v->type == REG_DWORD ? 4 : v->type == REG_QWORD ? 8 : 0;
    if (number_size > 0 && v->size == number_size && c->size == number_size) {
        uint64_t a = 0, b = 0;
        memcpy(&a, v->data, number_size);
        memcpy(&b, c->data, number_size);
        a = le64toh(a);
        b = le64toh(b);
        return (a > b) - (a < b);
    }
    const size_t common = MIN(v->size, c->size);
    int order = common > 0 ? memcmp(v->data, c->data, common) : 0;
    return order ? order : (v->size > c->size) - (v->size < c->size);
}

static uint32_t check_condition(const struct model *m, const char *key,
                                const struct registry_command *c)
{
    const bool is_key = names_key(c->kind);
    uint32_t code = is_key ? ERR_SUCCESS : object_key_check(m, key, c->name);
    if (code)
        return code;
    const struct registry_value *v = is_key ? NULL : registry_value(m, key, c->name);
    const bool is_comparable = v && v->type == c->type;
    bool holds = false;
    switch (c->kind) {
    case REGISTRY_IF_KEY_EXISTS:
        holds = model_key_exists(m, key);
        break;
    case REGISTRY_IF_KEY_NOT_EXISTS:
        holds = !model_key_exists(m, key);
        break;
    case REGISTRY_IF_EXISTS:
        holds = v;
        break;
    case REGISTRY_IF_NOT_EXISTS:
        holds = !v;
        break;
    case REGISTRY_IF_EQUAL:
        holds = is_comparable && compare_with_condition(v, c) == 0;
        break;
    case REGISTRY_IF_NOT_EQUAL:
        holds = !is_comparable || compare_with_condition(v, c) != 0;
        break;
    case REGISTRY_IF_GREATER:
        holds = is_comparable && compare_with_condition(v, c) > 0;
        break;
    case REGISTRY_IF_LESS:
        holds = is_comparable && compare_with_condition(v, c) < 0;
        break;
    default:
        return ERR_INVALID_PARAMETER;
    }
    return holds ? ERR_SUCCESS : ERR_INVALID_DATA;
}

struct batch_cost {
    size_t size;    /* size that the batch adds to the registry */
    size_t changed; /* size of the old and new values */
};

static uint32_t check_command(const struct model *m, const char *key,
                              const struct registry_command *c, struct batch_cost *cost)
{
    const struct registry_value *old = NULL;
    uint32_t code;
    switch (c->kind) {
    case REGISTRY_CREATE_KEY:
        return registry_check_create(m, key, &cost->size);
    case REGISTRY_DELETE_KEY:
        return *c->name ? object_key_check(m, key, NULL) : ERR_INVALID_PARAMETER;
    case REGISTRY_SET_VALUE:
        code = registry_check_set(m, key, c, &cost->size);
        break;
    case REGISTRY_DELETE_VALUE:
        code = object_key_check(m, key, c->name);
        break;
    default:
        return check_condition(m, key, c);
    }
    old = registry_value(m, key, c->name);
    cost->changed += (old ? old->size : 0) + c->size;
    return code;
}

/* Checks all commands. *ret_at is the index of a refused command. */
static uint32_t check_batch(const struct model *m, const char *base, const struct registry_batch *b,
                            size_t *ret_at)
{
    struct batch_cursor at = {.base = base, .key = strdup(base)};
    struct batch_cost cost = {0};
    uint32_t code = at.key ? ERR_SUCCESS : ERR_NOT_ENOUGH_MEMORY;
    for (size_t i = 0; i < b->count && !code; i++) {
        const struct registry_command *c = &b->commands[i];
        const bool has_key = names_key(c->kind) || at.key;
        _cleanup_free_ char *key = path_of_command(&at, c);
        *ret_at = i;
        if (!key)
            code = has_key ? ERR_NOT_ENOUGH_MEMORY : ERR_INVALID_PARAMETER;
        else
            code = check_command(m, key, c, &cost);
        if (!code && (!registry_has_room(m, cost.size) || cost.changed > MAX_CHANGED))
            code = ERR_NOT_ENOUGH_QUOTA;
        batch_cursor_advance(&at, c, &key);
    }
    free(at.key);
    return code;
}

static void execute_batch_command(struct model *m, const char *key,
                                  const struct registry_command *c)
{
    struct registry_key *k;
    switch (c->kind) {
    case REGISTRY_CREATE_KEY:
        registry_create(m, key);
        break;
    case REGISTRY_DELETE_KEY:
        k = registry_find(m, key);
        if (k)
            registry_delete(m, k);
        break;
    case REGISTRY_SET_VALUE:
        registry_set(m, key, c);
        break;
    case REGISTRY_DELETE_VALUE:
        registry_unset(m, key, c->name);
        break;
    default: /* a condition, which is checked already */
        break;
    }
}

static uint32_t decode_batch_command(const struct model_command *in, struct registry_batch *ret)
{
    int r = registry_batch_decode(in->data, in->size, ret);
    if (r < 0)
        return r == -ENOMEM ? ERR_NOT_ENOUGH_MEMORY : ERR_INVALID_PARAMETER;
    return ret->count <= REGISTRY_BATCH_MAX ? ERR_SUCCESS : ERR_NOT_ENOUGH_QUOTA;
}

uint32_t handle_execute_batch(struct model *m, const struct model_command *in)
{
    _cleanup_(registry_batch_fini) struct registry_batch b = {0};
    const char *base = text_or_empty(in->object_id);
    size_t refused;
    uint32_t code = model_key_exists(m, base) ? decode_batch_command(in, &b) : ERR_KEY_DELETED;
    if (!code)
        code = check_batch(m, base, &b, &refused);
    if (code)
        return code;
    CHECKED(m);
    struct batch_cursor at = {.base = base, .key = text_copy(m, base)};
    m->in_batch = true;
    for (size_t i = 0; i < b.count && !m->failed; i++) {
        _cleanup_free_ char *key = check_memory(m, path_of_command(&at, &b.commands[i]));
        if (key)
            execute_batch_command(m, key, &b.commands[i]);
        batch_cursor_advance(&at, &b.commands[i], &key);
    }
    m->in_batch = false;
    free(at.key);
    return ERR_SUCCESS;
}

size_t model_refused_command(const struct model *m, const struct model_command *in)
{
    _cleanup_(registry_batch_fini) struct registry_batch b = {0};
    size_t at = 0;
    if (decode_batch_command(in, &b) || !check_batch(m, text_or_empty(in->object_id), &b, &at))
        return 0;
    return at + 1;
}
