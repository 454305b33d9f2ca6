/* SPDX-License-Identifier: MIT */
#include "base/map.h"

#include <errno.h>
#include <stdint.h>
#include <string.h>

#include "base/array.h"
#include "base/text.h"

#define BUCKETS_FIRST 16
constexpr size_t NODES_AHEAD = 16; /* an iteration asks the processor for a node this early */

struct map_node {
    struct map_entry entry;
    size_t place; /* in the map's order */
    uint64_t hash;
    struct map_node *chain; /* next node in the bucket */
    char key[];             /* empty for a number, which its hash represents */
};

struct map {
    struct map_node **buckets;
    size_t bucket_count; /* a power of two */
    size_t count;
    /* The nodes in insertion order, from `begin` to before `end`. A removed one leaves NULL between
     * others. In a linked list, an iteration would have to wait for memory at each node. */
    struct map_node **order;
    size_t begin, end, capacity;
};

struct map *map_create(void)
{
    struct map *m = calloc(1, sizeof(*m));
    if (!m)
        return NULL;
    m->bucket_count = BUCKETS_FIRST;
    m->buckets = calloc(m->bucket_count, sizeof(*m->buckets));
    if (!m->buckets) {
        free(m);
        return NULL;
    }
    return m;
}

void map_destroy(struct map *m)
{
    if (!m)
        return;
    for (size_t i = m->begin; i < m->end; i++)
        free(m->order[i]);
    free(m->order);
    free(m->buckets);
    free(m);
}

size_t map_count(const struct map *m)
{
    return m->count;
}

/* Returns a different hash for each number, because each step can be undone (the finalizer of
 * splitmix64). */
static uint64_t number_hash(uint64_t n)
{
    n = (n ^ (n >> 30)) * 0xbf58476d1ce4e5b9u;
    n = (n ^ (n >> 27)) * 0x94d049bb133111ebu;
    return n ^ (n >> 31);
}

/* Returns the link to the key's node, or the place for one. `key` is NULL for a number. */
static struct map_node **find_link(const struct map *m, const char *key, uint64_t hash)
{
    struct map_node **link = &m->buckets[hash & (m->bucket_count - 1)];
    while (*link && ((*link)->hash != hash || (key && !text_equal((*link)->key, key))))
        link = &(*link)->chain;
    return link;
}

static void *map_get_hashed(const struct map *m, const char *key, uint64_t hash)
{
    const struct map_node *n = *find_link(m, key, hash);
    return n ? n->entry.value : NULL;
}

void *map_get(const struct map *m, const char *key)
{
    return map_get_hashed(m, key, text_hash(key));
}

void *map_get_number(const struct map *m, uint64_t key)
{
    return map_get_hashed(m, NULL, number_hash(key));
}

/* Doubles the buckets. Without memory only the chains grow longer. */
static void map_grow(struct map *m)
{
    const size_t count = m->bucket_count * 2;
    struct map_node **buckets = calloc(count, sizeof(*buckets));
    if (!buckets)
        return;
    for (size_t i = m->begin; i < m->end; i++) {
        struct map_node *n = m->order[i];
        if (!n)
            continue;
        struct map_node **head = &buckets[n->hash & (count - 1)];
        n->chain = *head;
        *head = n;
    }
    free(m->buckets);
    m->buckets = buckets;
    m->bucket_count = count;
}

static int map_put_hashed(struct map *m, const char *key, uint64_t hash, void *value)
{
    PRE(value);
    if (*find_link(m, key, hash))
        return -EEXIST;

    const size_t key_size = key ? strlen(key) + 1 : 0;
    struct map_node *n =
        ARRAY_RESERVE(m->order, m->capacity, m->end + 1) ? malloc(sizeof(*n) + key_size) : NULL;
    if (!n)
        return -ENOMEM;
    if (m->count >= m->bucket_count)
        map_grow(m);

    if (key)
        memcpy(n->key, key, key_size);
    n->entry = (struct map_entry){.key = key ? n->key : NULL, .value = value};
    n->hash = hash;
    struct map_node **head = &m->buckets[hash & (m->bucket_count - 1)];
    n->chain = *head;
    *head = n;
    n->place = m->end++;
    m->order[n->place] = n;
    m->count++;
    return 0;
}

int map_put(struct map *m, const char *key, void *value)
{
    return map_put_hashed(m, key, text_hash(key), value);
}

int map_put_number(struct map *m, uint64_t key, void *value)
{
    return map_put_hashed(m, NULL, number_hash(key), value);
}

static void map_close_gaps(struct map *m)
{
    size_t count = 0;
    for (size_t i = m->begin; i < m->end; i++) {
        struct map_node *n = m->order[i];
        if (!n)
            continue;
        n->place = count++;
        m->order[n->place] = n;
    }
    m->begin = 0;
    m->end = count;
}

/* At least half of the places stay in use, and so do the first and the last one. */
static void map_vacate(struct map *m, size_t place)
{
    m->order[place] = NULL;
    m->count--;
    while (m->begin < m->end && !m->order[m->begin])
        m->begin++;
    while (m->begin < m->end && !m->order[m->end - 1])
        m->end--;
    if (m->end > 2 * m->count)
        map_close_gaps(m);
}

static void *map_remove_hashed(struct map *m, const char *key, uint64_t hash)
{
    struct map_node **link = find_link(m, key, hash);
    struct map_node *n = *link;
    if (!n)
        return NULL;

    *link = n->chain;
    map_vacate(m, n->place);
    void *value = n->entry.value;
    free(n);
    return value;
}

void *map_remove(struct map *m, const char *key)
{
    return map_remove_hashed(m, key, text_hash(key));
}

void *map_remove_number(struct map *m, uint64_t key)
{
    return map_remove_hashed(m, NULL, number_hash(key));
}

struct map_entry *map_first(const struct map *m)
{
    return m->count > 0 ? &m->order[m->begin]->entry : NULL;
}

struct map_entry *map_last(const struct map *m)
{
    return m->count > 0 ? &m->order[m->end - 1]->entry : NULL;
}

struct map_entry *map_next(const struct map *m, const struct map_entry *e)
{
    size_t place = container_of(e, const struct map_node, entry)->place + 1;
    if (place + NODES_AHEAD < m->end)
        __builtin_prefetch(m->order[place + NODES_AHEAD]);
    while (place < m->end && !m->order[place])
        place++;
    return place < m->end ? &m->order[place]->entry : NULL;
}

struct map_entry *map_at(struct map *m, size_t index)
{
    if (index >= m->count)
        return NULL;
    if (m->end - m->begin > m->count)
        map_close_gaps(m);
    return &m->order[m->begin + index]->entry;
}
