/* SPDX-License-Identifier: MIT */
#ifndef BASE_MAP_H
#define BASE_MAP_H

#include <stddef.h>
#include <stdint.h>

#include "base/macro.h"

/* Maps texts to pointers. Keys are compared ignoring case, like the names and ids of a cluster, and
 * the map keeps its own copy of each key. Iteration follows insertion order. */
struct map;

struct map *map_create(void);    /* NULL when out of memory */
void map_destroy(struct map *m); /* accepts NULL; the values belong to the caller */
size_t map_count(const struct map *m);
void *map_get(const struct map *m, const char *key); /* NULL when absent */
int map_put(struct map *m, const char *key,
            void *value);                         /* 0, -EEXIST, -ENOMEM; value is not NULL */
void *map_remove(struct map *m, const char *key); /* returns the value, or NULL */

/* A map can have numbers as keys instead. One map has either texts or numbers. */
void *map_get_number(const struct map *m, uint64_t key);
int map_put_number(struct map *m, uint64_t key, void *value);
void *map_remove_number(struct map *m, uint64_t key);

/* `for (struct map_entry *e = map_first(m); e; e = map_next(m, e))`. The body may remove the
 * current entry, and no other, if it has called map_next() before. */
struct map_entry {
    char *key; /* as it was put, case included; NULL for a number */
    void *value;
};

/* Returns the entry with this number in the order of iteration, or NULL. After a removal it may
 * take as long as an iteration, and changes the map: no other thread may read that meanwhile. */
struct map_entry *map_at(struct map *m, size_t index);
struct map_entry *map_first(const struct map *m);
struct map_entry *map_last(const struct map *m);
struct map_entry *map_next(const struct map *m, const struct map_entry *e);

static inline void map_destroyp(struct map **m)
{
    map_destroy(*m);
}

#endif
