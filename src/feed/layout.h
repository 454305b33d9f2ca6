/* SPDX-License-Identifier: MIT */
#ifndef FEED_LAYOUT_H
#define FEED_LAYOUT_H

#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>

#include "base/own_fd.h"
#include "change/change.h"

/* The shared memory has this page, the index and the ring.
 *
 * A position counts bytes since the feed was created, and is at ring[position % ring_size]. Records
 * are contiguous and 64-byte aligned, and a filler takes the rest at the ring's end. A filler also
 * takes the place of a record that is too big for the ring: its readers find it in the journal.
 *
 * (1) reserved >= head, and bytes of positions below reserved - ring_size may be overwritten.
 * (2) The writer moves `reserved` before it stores into the ring (both in order of release), and
 *     `head` after. A reader that loads words (acquire), or copies by a call and a full barrier,
 *     and afterwards finds reserved - position <= ring_size has read what was written there.
 * (3) head_revision is stored before head: a reader that sees a head sees at least its revision.
 * (4) index[(r / FEED_INDEX_STRIDE) % index_size] is the position of a record with a revision not
 *     above r, or of a newer one: never a later position in the same round of the ring. */

#define FEED_MAGIC 0x31444545464c4343ull /* "CCLFEED1" */
#define FEED_VERSION 1
#define FEED_PAGE 4096
#define FEED_INDEX_STRIDE 64
#define FEED_MARK_BLOCK 256 /* revisions */
#define FEED_MARK_BYTES 2048
#define FEED_NO_POSITION UINT64_MAX

struct feed_page {
    uint64_t magic;
    uint32_t version;
    uint32_t index_size; /* number of entries; a power of two */
    uint64_t ring_size;  /* in bytes; a power of two */
    /* The writer's words have a cache line of their own: every reader polls them, and only the
     * writer changes them. */
    alignas(64) _Atomic uint64_t reserved;
    _Atomic uint64_t head;
    _Atomic uint64_t head_revision;
    _Atomic uint32_t quorum_lost;   /* 1 while the node has no quorum */
    _Atomic uint32_t quorum_losses; /* number of losses; services up to 1.3.0 leave it 0 */
    /* Libraries of older versions wait here, for a second at a time. */
    alignas(64) uint64_t unused;
    /* The two values below are set before the feed has a reader, and never again. */
    uint64_t incarnation_revision;
    int64_t incarnation_began_ns;
    /* The proofs of feed.h, which ports do not read. */
    alignas(64) _Atomic int64_t vouched_ns; /* by CLOCK_BOOTTIME; 0 if the node is not current */
    _Atomic uint64_t model_version;
    _Atomic uint64_t names_revision;
    /* From this revision on, each change that ends a name sets the bit of its block, before the
     * head reaches it. Blocks share bits, which are never cleared. */
    uint64_t marked_from;
    alignas(64) _Atomic uint8_t name_marks[FEED_MARK_BYTES];
};
static_assert(sizeof(struct feed_page) <= FEED_PAGE);

static inline size_t feed_mark_byte(uint64_t revision)
{
    return revision / FEED_MARK_BLOCK / 8 % FEED_MARK_BYTES;
}

static inline uint8_t feed_mark_bit(uint64_t revision)
{
    return (uint8_t)(1u << revision / FEED_MARK_BLOCK % 8);
}

/* Both halves exceed CHANGE_MAX_SIZE, so no record begins with this value. */
#define FEED_FILLER 0xf1f1f1f1f1f1f1f1ull

struct feed_filler {
    uint64_t mark;
    uint64_t size;     /* distance to the next record */
    uint64_t revision; /* revision of the journal-only change; 0 at the ring's end */
    uint64_t kind;
};

#define FEED_HEAD_WORDS (CHANGE_ALIGNMENT / sizeof(uint64_t))

static inline size_t feed_index_size(uint64_t ring_size)
{
    return ring_size / (CHANGE_HEAD_SIZE * FEED_INDEX_STRIDE) * 2;
}

static inline size_t feed_ring_offset(uint64_t ring_size)
{
    size_t index = feed_index_size(ring_size) * sizeof(uint64_t);
    return FEED_PAGE + (index + FEED_PAGE - 1) / FEED_PAGE * FEED_PAGE;
}

static inline size_t feed_map_size(uint64_t ring_size)
{
    return feed_ring_offset(ring_size) + ring_size;
}

static inline bool feed_ring_size_valid(uint64_t size)
{
    return size >= 64u << 10 && size <= 1u << 30 && (size & (size - 1)) == 0;
}

/* The content of a wake word's file. That of release 1.9 ends after `sequence`, so its mapping has
 * zeroes there. */
struct feed_wake_page {
    _Atomic uint32_t sequence; /* the futex; each batch increments it */
    /* This futex counts alike, but is woken with the bits of feed_bits_of_group(). */
    _Atomic uint32_t group_sequence;
    _Atomic uint32_t has_group_sequence; /* 0 until feed_wake_by_groups() */
};

/* A reader's mapping. */
struct feed {
    const struct feed_page *page;      /* mapped read-only */
    const struct feed_wake_page *wake; /* mapped read-only; NULL if no thread waits on this feed */
    const _Atomic uint64_t *index;
    const _Atomic uint64_t *ring;
    struct own_fd fd;               /* the same memory for pread(); may be missing */
    uint64_t ring_size, index_size; /* the checked values: those on the page may change */
    _Atomic uint32_t references;

    /* Only a private feed uses the rest. Its `wake` points to `own_wake`. */
    struct feed_wake_page own_wake;
    struct feed_supply *supply;
    _Atomic uint32_t waiting;  /* threads in feed_wait() */
    _Atomic uint32_t sleeping; /* those of them that wait on the futex */
};

static inline bool feed_is_private(const struct feed *f)
{
    return f->wake == &f->own_wake;
}

/* Sets the pointers into the memory, and the sizes. */
void feed_use_memory(struct feed *f, const void *map, uint64_t ring_size);
/* Wakes the threads that wait on a private feed with any of the bits. Its writer calls this. */
void feed_signal_private(struct feed *f, uint32_t bits);

/* Wakes the threads that wait with any of the bits, once. Readers may call it, because it only
 * reads the futex. */
void feed_futex_wake(const _Atomic uint32_t *sequence, uint32_t bits);

#endif
