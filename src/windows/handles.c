/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <stdatomic.h>

#include "windows/handles.h"

#define MAX_HANDLES (1u << 20)

static_assert(sizeof(void *) == sizeof(handle_t), "a handle must fit into a pointer");
static_assert(__BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__, "the API's buffers are little-endian");

_Atomic(struct handle_table *) lib_table;
/* After fork(): the child's handles must not be equal to those of this table. */
static struct handle_table *parent_table;

static void forget_handles(void)
{
    struct handle_table *t = atomic_load(&lib_table);

    if (t)
        parent_table = t;
    atomic_store(&lib_table, NULL);
}
FORGET_AFTER_FORK(forget_handles)

/* Returns the table, which the first call creates, or NULL if out of memory. */
static struct handle_table *get_handle_table(void)
{
    struct handle_table *t = atomic_load_explicit(&lib_table, memory_order_acquire);
    struct handle_table *none = NULL;

    if (t)
        return t;
    t = handle_table_create(MAX_HANDLES);
    if (t && parent_table)
        handle_table_follow(t, parent_table);
    if (t && !atomic_compare_exchange_strong(&lib_table, &none, t)) {
        handle_table_destroy(t); /* another thread was first */
        t = none;
    }
    return t;
}

int lib_handle_insert(struct handle_object *o, enum lib_handle_kind kind,
                      void (*release)(struct handle_object *o), void **ret_handle)
{
    struct handle_table *t = get_handle_table();
    handle_t h;
    int r;

    PRE(kind != LIB_HANDLE_ANY);
    if (!t)
        return -ENOMEM;
    r = handle_insert(t, o, (uint16_t)kind, release, &h);
    if (r == 0)
        *ret_handle = lib_handle_pointer(h);
    return r;
}
