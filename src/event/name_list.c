/* SPDX-License-Identifier: MIT */
#include "event/name_list.h"

#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

struct name_list {
    atomic_uint references;
    size_t count, size;
    char *pairs;       /* behind `ids` */
    const char *ids[]; /* into `pairs`, sorted */
};

static int compare_listed_ids(const void *a, const void *b)
{
    return strcmp(*(const char *const *)a, *(const char *const *)b);
}

struct name_list *name_list_create(const char *pairs, size_t size, size_t count)
{
    struct name_list *l = malloc(sizeof(*l) + count * sizeof(*l->ids) + size);
    if (!l)
        return NULL;
    atomic_init(&l->references, 1);
    l->count = count;
    l->size = size;
    l->pairs = memcpy(l->ids + count, pairs, size);
    const char *at = l->pairs;
    for (size_t i = 0; i < count; i++) {
        l->ids[i] = at;
        at += strlen(at) + 1;
        at += strlen(at) + 1;
    }
    qsort(l->ids, count, sizeof(*l->ids), compare_listed_ids);
    return l;
}

struct name_list *name_list_ref(struct name_list *l)
{
    l->references++;
    return l;
}

void name_list_unref(struct name_list *l)
{
    if (l && --l->references == 0)
        free(l);
}

bool name_list_equals(const struct name_list *l, const char *pairs, size_t size)
{
    return l && l->size == size && memcmp(l->pairs, pairs, size) == 0;
}

const char *name_list_find(const struct name_list *l, const char *id)
{
    const char *const *found =
        l ? bsearch(&id, l->ids, l->count, sizeof(*l->ids), compare_listed_ids) : NULL;
    return found ? *found + strlen(*found) + 1 : NULL;
}
