/* SPDX-License-Identifier: MIT */
#include "base/array.h"
#include "model/internal.h"

#include <errno.h>

#define UNINDEXED_ITEMS 32 /* searching this many is faster than building an index */

static void list_drop_index(struct pointer_list *l)
{
    map_destroy(TAKE_PTR(l->index));
}

static int list_reserve(struct pointer_list *l)
{
    return ARRAY_RESERVE(l->items, l->capacity, l->count + 1) ? 0 : -ENOMEM;
}

int list_append(struct pointer_list *l, void *item)
{
    int r = list_reserve(l);
    if (r < 0)
        return r;
    list_drop_index(l);
    l->items[l->count++] = item;
    return 0;
}

/* Adds the items that the index lacks. */
static int list_update_index(struct pointer_list *l)
{
    if (!l->index && !(l->index = map_create()))
        return -ENOMEM;
    int r = 0;
    for (size_t i = map_count(l->index); i < l->count && r == 0; i++)
        r = map_put_number(l->index, (uintptr_t)l->items[i], l);
    return r;
}

int list_append_once(struct pointer_list *l, void *item)
{
    if (list_contains(l, item))
        return 0;
    int r = list_reserve(l);
    if (r < 0)
        return r;
    l->items[l->count++] = item;
    r = l->count > UNINDEXED_ITEMS ? list_update_index(l) : 0;
    if (r < 0)
        list_drop_index(l);
    return r == -ENOMEM ? r : 0; /* a list with duplicates works without an index */
}

/* Inserts an object in the order of creation, even if it was moved or loaded later. So the lists
 * have the same order after a load. */
int list_insert_object(struct pointer_list *l, void *object)
{
    int r = list_reserve(l);
    if (r < 0)
        return r;
    list_drop_index(l);
    size_t at = l->count;
    while (at > 0 &&
           ((struct object *)l->items[at - 1])->created > ((struct object *)object)->created)
        at--;
    memmove(l->items + at + 1, l->items + at, (l->count - at) * sizeof(*l->items));
    l->items[at] = object;
    l->count++;
    return 0;
}

bool list_contains(const struct pointer_list *l, const void *item)
{
    if (l->index)
        return map_get_number(l->index, (uintptr_t)item);
    for (size_t i = 0; i < l->count; i++)
        if (l->items[i] == item)
            return true;
    return false;
}

void list_remove(struct pointer_list *l, const void *item)
{
    list_drop_index(l);
    for (size_t i = 0; i < l->count; i++) {
        if (l->items[i] != item)
            continue;
        memmove(l->items + i, l->items + i + 1, (l->count - i - 1) * sizeof(*l->items));
        l->count--;
        return;
    }
}

void list_fini(struct pointer_list *l)
{
    list_drop_index(l);
    free(l->items);
    *l = (struct pointer_list){0};
}

/* ---- ids, each with its NUL ---- */

const char *id_list_next(const struct property *list, const char *id)
{
    const char *begin = list ? list->data : NULL;
    const char *next = id ? id + strlen(id) + 1 : begin;
    return begin && next < begin + list->size ? next : NULL;
}

bool id_list_has(const struct property *list, const char *id)
{
    for (const char *each = NULL; (each = id_list_next(list, each));)
        if (strcmp(each, id) == 0)
            return true;
    return false;
}

void id_list_copy(const struct property *list, const char *id, bool with, struct buffer *ret)
{
    for (const char *each = NULL; (each = id_list_next(list, each));)
        if (strcmp(each, id) != 0)
            buffer_append(ret, each, strlen(each) + 1);
    if (with)
        buffer_append(ret, id, strlen(id) + 1);
}
