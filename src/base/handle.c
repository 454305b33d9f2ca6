/* SPDX-License-Identifier: MIT */
#include "base/handle.h"

#include <errno.h>
#include <pthread.h>
#include <stdatomic.h>

/* A handle, from the highest bit: 24 bits generation (from 1), 16 bits kind, 24 bits slot. The last
 * slot number is never used, so no handle is all ones, as INVALID_HANDLE_VALUE is. A slot whose
 * generations are used up is retired, so no handle value is ever reused.
 *
 * The word of a slot holds the upper 40 bits of its handle, an open bit, and the number of
 * acquisitions. handle_acquire() checks the handle and counts the acquisition in one
 * compare-and-swap: it takes no lock, and threads with different handles write to different memory.
 * handle_unref() decrements the reference counter of the object. Invariants:
 *
 * (1) The references held are the object's counter, plus the slot's count, minus IN_TABLE while the
 *     object is in the table.
 * (2) handle_remove() closes the word and then adds its count to the object's counter. The counter
 *     cannot reach 0 before that, because it contains IN_TABLE.
 * (3) A thread that finds a large count in the word moves a part of it to the object's counter. It
 *     adds there first and subtracts here second, so the object is never released too early.
 * (4) The object of a slot changes only while the word is closed, and no word value is reused. So
 *     an object that was read before a successful compare-and-swap belongs to that word. */
#define SLOT_BITS 24
#define KIND_BITS 16
#define MAX_SLOTS ((1u << SLOT_BITS) - 1)
#define MAX_GENERATION ((1u << 24) - 1)
#define GENERATION_SHIFT (SLOT_BITS + KIND_BITS)
#define NO_SLOT UINT32_MAX

#define WORD_OPEN (1ull << (SLOT_BITS - 1))
#define WORD_COUNT (WORD_OPEN - 1)
/* above this count (3) applies; the remaining bits are for threads that acquire meanwhile */
#define MAX_COUNT (1u << 16)
#define IN_TABLE (1ll << 60)

/* Segments of slots never move. Each but the first is as large as all before it together. */
#define SEGMENT_BITS 4
#define SEGMENTS (SLOT_BITS - SEGMENT_BITS + 1)

struct slot {
    _Atomic uint64_t word;
    _Atomic(struct handle_object *) object;
    uint32_t next_free; /* protected by the table's lock */
};

struct handle_table {
    _Atomic(struct slot *) segments[SEGMENTS];
    struct handle_table *before;
    uint32_t first;       /* lower slots belong to `before` */
    pthread_mutex_t lock; /* protects the fields below */
    uint32_t used;        /* number of slots that are or were in use */
    uint32_t free;        /* head of the free list */
    uint32_t count;
    uint32_t max;
};

static unsigned segment_of(uint32_t slot)
{
    return slot >> SEGMENT_BITS == 0 ? 0 : 32 - SEGMENT_BITS - (unsigned)__builtin_clz(slot);
}

static uint32_t segment_first(unsigned segment)
{
    return segment == 0 ? 0 : 1u << (SEGMENT_BITS + segment - 1);
}

static uint32_t segment_size(unsigned segment)
{
    return segment == 0 ? 1u << SEGMENT_BITS : segment_first(segment);
}

/* Returns a slot, or NULL if it was never in use. */
static struct slot *slot_at(struct handle_table *t, uint32_t slot)
{
    unsigned segment = segment_of(slot);
    if (segment >= SEGMENTS)
        return NULL;
    struct slot *slots = atomic_load_explicit(&t->segments[segment], memory_order_acquire);
    return slots ? &slots[slot - segment_first(segment)] : NULL;
}

struct handle_table *handle_table_create(uint32_t max)
{
    struct handle_table *t = calloc(1, sizeof(*t));
    if (!t)
        return NULL;
    if (pthread_mutex_init(&t->lock, NULL) != 0) {
        free(t);
        return NULL;
    }
    t->free = NO_SLOT;
    t->max = MIN(max, MAX_SLOTS);
    return t;
}

void handle_table_follow(struct handle_table *t, struct handle_table *before)
{
    PRE(t->used == 0);
    t->before = before;
    t->first = t->used = before->used;
}

void handle_table_destroy(struct handle_table *t)
{
    if (!t)
        return;
    /* A release function may remove other handles of the table. */
    for (uint32_t i = t->first; i < t->used; i++) {
        uint64_t word = atomic_load(&slot_at(t, i)->word);
        handle_unref(handle_remove(t, (word & ~(WORD_OPEN | WORD_COUNT)) | i, 0));
    }
    pthread_mutex_destroy(&t->lock);
    for (unsigned i = 0; i < SEGMENTS; i++)
        free(t->segments[i]);
    free(t);
}

static int handle_add_segment_locked(struct handle_table *t, unsigned segment)
{
    struct slot *slots = calloc(segment_size(segment), sizeof(*slots));
    if (!slots)
        return -ENOMEM;
    atomic_store_explicit(&t->segments[segment], slots, memory_order_release);
    return 0;
}

static int handle_allocate_slot_locked(struct handle_table *t, uint32_t *ret)
{
    if (t->count >= t->max)
        return -ENOSPC;
    if (t->free != NO_SLOT) {
        *ret = t->free;
        t->free = slot_at(t, *ret)->next_free;
        return 0;
    }
    if (t->used == MAX_SLOTS)
        return -ENOSPC;
    if (!slot_at(t, t->used)) {
        int r = handle_add_segment_locked(t, segment_of(t->used));
        if (r < 0)
            return r;
    }
    *ret = t->used++;
    return 0;
}

int handle_insert(struct handle_table *t, struct handle_object *o, uint16_t kind,
                  void (*release)(struct handle_object *o), handle_t *ret_handle)
{
    PRE(kind != 0);
    uint32_t slot;

    pthread_mutex_lock(&t->lock);
    int r = handle_allocate_slot_locked(t, &slot);
    if (r == 0) {
        struct slot *s = slot_at(t, slot);
        uint64_t before = atomic_load_explicit(&s->word, memory_order_relaxed);
        uint64_t word = ((before >> GENERATION_SHIFT) + 1) << GENERATION_SHIFT | (uint64_t)kind
                                                                                     << SLOT_BITS;
        o->release = release;
        o->kind = kind;
        __atomic_store_n(&o->references, IN_TABLE, __ATOMIC_RELAXED);
        atomic_store_explicit(&s->object, o, memory_order_relaxed);
        t->count++;
        *ret_handle = word | slot; /* set before another thread can find the object */
        atomic_store_explicit(&s->word, word | WORD_OPEN, memory_order_release);
    }
    pthread_mutex_unlock(&t->lock);
    return r;
}

static bool is_open_handle(uint64_t word, handle_t h, uint16_t kind)
{
    return word >> SLOT_BITS == h >> SLOT_BITS && (word & WORD_OPEN) != 0 &&
           (kind == 0 || (uint16_t)(h >> SLOT_BITS) == kind);
}

static void handle_add_references(struct handle_object *o, int64_t references)
{
    __atomic_fetch_add(&o->references, references, __ATOMIC_ACQ_REL);
}

/* Moves a part of the count to the object, as in (3). `word` is the slot's word after the caller
 * acquired o. */
static void handle_move_count(struct slot *s, struct handle_object *o, uint64_t word)
{
    const uint64_t mine = word & ~WORD_COUNT;

    handle_add_references(o, MAX_COUNT);
    do {
        if ((word & ~WORD_COUNT) != mine || (word & WORD_COUNT) < MAX_COUNT) {
            handle_add_references(o, -(int64_t)MAX_COUNT); /* another thread has moved it */
            return;
        }
    } while (!atomic_compare_exchange_weak_explicit(&s->word, &word, word - MAX_COUNT,
                                                    memory_order_acq_rel, memory_order_acquire));
}

struct handle_object *handle_acquire(struct handle_table *t, handle_t h, uint16_t kind)
{
    struct slot *s = slot_at(t, h & MAX_SLOTS);
    if (!s)
        return NULL;
    uint64_t word = atomic_load_explicit(&s->word, memory_order_acquire);
    struct handle_object *o;
    do {
        if (!is_open_handle(word, h, kind))
            return NULL;
        o = atomic_load_explicit(&s->object, memory_order_relaxed);
    } while (!atomic_compare_exchange_weak_explicit(&s->word, &word, word + 1, memory_order_acq_rel,
                                                    memory_order_acquire));
    if ((word & WORD_COUNT) >= MAX_COUNT)
        handle_move_count(s, o, word + 1);
    return o;
}

static void handle_free_slot(struct handle_table *t, struct slot *s, uint32_t slot)
{
    pthread_mutex_lock(&t->lock);
    t->count--;
    if (atomic_load_explicit(&s->word, memory_order_relaxed) >> GENERATION_SHIFT < MAX_GENERATION) {
        s->next_free = t->free;
        t->free = slot;
    }
    pthread_mutex_unlock(&t->lock);
}

struct handle_object *handle_remove(struct handle_table *t, handle_t h, uint16_t kind)
{
    struct slot *s = slot_at(t, h & MAX_SLOTS);
    if (!s)
        return NULL;
    uint64_t word = atomic_load_explicit(&s->word, memory_order_acquire);
    struct handle_object *o;
    do {
        if (!is_open_handle(word, h, kind))
            return NULL;
        o = atomic_load_explicit(&s->object, memory_order_relaxed);
    } while (!atomic_compare_exchange_weak_explicit(&s->word, &word,
                                                    word & ~(WORD_OPEN | WORD_COUNT),
                                                    memory_order_acq_rel, memory_order_acquire));
    handle_free_slot(t, s, h & MAX_SLOTS);
    handle_add_references(o, (int64_t)(word & WORD_COUNT) + 1 - IN_TABLE);
    return o;
}

struct handle_object *handle_ref(struct handle_object *o)
{
    __atomic_fetch_add(&o->references, 1, __ATOMIC_RELAXED);
    return o;
}

void handle_unref(struct handle_object *o)
{
    if (o && __atomic_fetch_sub(&o->references, 1, __ATOMIC_ACQ_REL) == 1)
        o->release(o);
}
