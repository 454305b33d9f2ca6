/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <stdlib.h>

#include "model/internal.h"

/* Distributes the values of a key among rows of the journal. Each change of a value writes a whole
 * row, so a row has a limited number of values and bytes, or one large value. The first values are
 * in the key's own row, part 0, and the others in rows of parts. Each change writes part 0 too, so
 * it has no large value. Values keep the order in which they were set, so those of a part are
 * neighbours. */

#define PART_VALUES 128
#define PART_BYTES (32u << 10)
/* Values grow in their part. This allowance keeps a change from redistributing them each time. */
#define MAX_PART_BYTES (4 * PART_BYTES)

static void registry_part_forget(struct registry_key *k)
{
    free(k->parts);
    k->parts = NULL;
    k->part_count = k->last_part_size = 0;
}

int registry_part_add(struct registry_key *k, size_t part)
{
    const struct map_entry *last = map_last(k->values);
    if (part >= k->part_count) {
        const struct map_entry **more = reallocarray(k->parts, part + 1, sizeof(*more));
        if (!more)
            return -ENOMEM;
        for (size_t i = k->part_count; i <= part; i++)
            more[i] = NULL;
        k->parts = more;
        k->part_count = part + 1;
        k->last_part_size = 0;
    }
    if (!k->parts[part])
        k->parts[part] = last;
    ((struct registry_value *)last->value)->part = part;
    k->last_part_size++;
    return 0;
}

const struct map_entry *registry_part_first(const struct registry_key *k, size_t part)
{
    return part < k->part_count ? k->parts[part] : NULL;
}

const struct map_entry *registry_part_following(const struct registry_key *k,
                                                const struct map_entry *e)
{
    const size_t part = ((const struct registry_value *)e->value)->part;
    const struct map_entry *next = map_next(k->values, e);
    return next && ((const struct registry_value *)next->value)->part == part ? next : NULL;
}

void registry_part_remove(struct registry_key *k, const struct registry_value *v)
{
    const struct map_entry *first = registry_part_first(k, v->part);
    if (first && first->value == v)
        k->parts[v->part] = registry_part_following(k, first);
}

/* The content of a part. */
struct part_fill {
    size_t values, bytes;
};

static size_t size_in_part(const char *name, size_t data_size)
{
    return strlen(name) + data_size;
}

static struct part_fill measure_part(const struct registry_key *k, size_t part)
{
    struct part_fill fill = {0};
    for (const struct map_entry *e = registry_part_first(k, part); e;
         e = registry_part_following(k, e)) {
        const struct registry_value *v = e->value;
        fill.values++;
        fill.bytes += size_in_part(v->name, v->size);
    }
    return fill;
}

static bool part_can_take(size_t part, struct part_fill fill, size_t size)
{
    return (part > 0 && fill.values == 0) ||
           (fill.values < PART_VALUES && fill.bytes + size <= PART_BYTES);
}

size_t registry_part_next(const struct registry_key *k, const char *name, size_t size)
{
    const size_t last = k->part_count > 0 ? k->part_count - 1 : 0;
    return k->last_part_size < PART_VALUES &&
                   part_can_take(last, measure_part(k, last), size_in_part(name, size))
               ? last
               : last + 1;
}

void registry_part_touch(struct model *m, const struct registry_key *k, size_t part)
{
    _cleanup_free_ char *key = part > 0 ? text_format("%zu %s", part, k->o.id) : NULL;
    if (part > 0)
        store_row(m, MODEL_ROW_REGISTRY_PART, check_memory(m, key) ? key : "", NULL);
}

void registry_part_touch_all(struct model *m, const struct registry_key *k)
{
    for (size_t part = 1; part < k->part_count; part++)
        registry_part_touch(m, k, part);
}

static bool is_part_overfull(const struct registry_key *k, size_t part)
{
    const struct part_fill fill = measure_part(k, part);
    return fill.values > 2 * PART_VALUES ||
           (fill.bytes > MAX_PART_BYTES && (fill.values > 1 || part == 0));
}

/* Returns whether there are too many parts with few values, which is so after many deletions. Two
 * neighbours of a new distribution have more than PART_BYTES, unless the first one is full of
 * values. */
static bool has_sparse_parts(const struct registry_key *k)
{
    return k->part_count > 16 + 2 * (map_count(k->values) / PART_VALUES + 2 * k->size / PART_BYTES);
}

/* Gives each value its part. Returns the content of the last one, and its number in *ret_last. */
static struct part_fill number_parts(struct registry_key *k, size_t *ret_last)
{
    struct part_fill fill = {0};
    size_t part = 0;
    for (struct map_entry *e = map_first(k->values); e; e = map_next(k->values, e)) {
        struct registry_value *v = e->value;
        const size_t size = size_in_part(v->name, v->size);
        if (!part_can_take(part, fill, size)) {
            part++;
            fill = (struct part_fill){0};
        }
        v->part = part;
        fill.values++;
        fill.bytes += size;
    }
    *ret_last = part;
    return fill;
}

/* Redistributes the values if they have grown, or after many deletions. */
void registry_part_arrange(struct model *m, struct registry_key *k, size_t changed)
{
    if (!is_part_overfull(k, 0) && !is_part_overfull(k, changed) && !has_sparse_parts(k))
        return;
    registry_part_touch_all(m, k);
    registry_part_forget(k);
    size_t last;
    const struct part_fill fill = number_parts(k, &last);
    k->parts = check_memory(m, calloc(last + 1, sizeof(*k->parts)));
    if (!k->parts)
        return;
    k->part_count = last + 1;
    k->last_part_size = fill.values;
    for (struct map_entry *e = map_first(k->values); e; e = map_next(k->values, e)) {
        const size_t part = ((const struct registry_value *)e->value)->part;
        if (!k->parts[part])
            k->parts[part] = e;
    }
    registry_part_touch_all(m, k);
}

void registry_part_delete(const struct model *m, const char *row_key)
{
    char *path;
    const size_t part = strtoul(row_key, &path, 10);
    struct registry_key *k = registry_find(m, path + (*path == ' '));
    if (k)
        registry_clear_until(k, registry_part_first(k, part), NULL);
}

void registry_part_truncate(struct registry_key *k, size_t last)
{
    for (; k->part_count > last + 1; k->part_count--)
        registry_clear_until(k, k->parts[k->part_count - 1], NULL);
}
