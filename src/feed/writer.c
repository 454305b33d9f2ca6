/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <time.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/macro.h"
#include "change/former.h"
#include "feed/feed.h"
#include "feed/layout.h"

struct feed_wake_word {
    struct feed_wake_word *next, **link;
    struct feed_wake_page *page;
    uint32_t user, references;
    int fd;
};

/* The bits with which the two futexes of a wake word are woken. */
struct wake_bits {
    uint32_t kinds, groups;
};

static const struct wake_bits all_wake_bits = {UINT32_MAX, UINT32_MAX};

struct feed_writer {
    int fd;
    struct feed *private_feed;    /* a reference; it owns the memory. NULL if the feed is shared */
    struct feed_wake_word *words; /* one for each user with readers */
    struct feed_page *page;
    _Atomic uint64_t *index;
    _Atomic uint64_t *ring; /* the ring, as 64-bit words */
    uint64_t ring_size;
    uint64_t position;          /* position of the next record; page->head ends a transaction */
    uint64_t revision;          /* revision of the last record */
    struct wake_bits open_bits; /* those of the records whose transaction has not ended */
    uint64_t last_stride;       /* one more than the number of the last index entry, or 0 */
};

/* Creates a memfd with one writable mapping. The seals keep other processes from making a second
 * one. Returns the descriptor or -errno. */
static int create_sealed_memory(const char *name, size_t size, void **ret_map)
{
    _cleanup_close_ int fd = memfd_create(name, MFD_CLOEXEC | MFD_ALLOW_SEALING);
    if (fd < 0)
        return -errno;
    if (ftruncate(fd, (off_t)size) < 0)
        return -errno;
    void *map = mmap(NULL, size, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
    if (map == MAP_FAILED)
        return -errno;
    /* clusportd refuses a kernel that lacks the first seal. `clusport --from` needs none: no other
     * user gets its feed. */
    if ((fcntl(fd, F_ADD_SEALS, F_SEAL_FUTURE_WRITE) < 0 && errno != EINVAL) ||
        fcntl(fd, F_ADD_SEALS, F_SEAL_GROW | F_SEAL_SHRINK | F_SEAL_SEAL) < 0) {
        int r = -errno;
        munmap(map, size);
        return r;
    }
    *ret_map = map;
    return TAKE_FD(fd);
}

static void ring_lay_out(struct feed_writer *w)
{
    w->index = (_Atomic uint64_t *)((char *)w->page + FEED_PAGE);
    w->ring = (_Atomic uint64_t *)((char *)w->page + feed_ring_offset(w->ring_size));
    for (size_t i = 0; i < feed_index_size(w->ring_size); i++)
        atomic_store_explicit(&w->index[i], FEED_NO_POSITION, memory_order_relaxed);
    w->page->magic = FEED_MAGIC;
    w->page->version = FEED_VERSION;
    w->page->index_size = (uint32_t)feed_index_size(w->ring_size);
    w->page->ring_size = w->ring_size;
}

int feed_writer_create(size_t ring_size, struct feed_writer **ret)
{
    if (!feed_ring_size_valid(ring_size))
        return -EINVAL;
    _cleanup_free_ struct feed_writer *w = calloc(1, sizeof(*w));
    if (!w)
        return -ENOMEM;
    void *map = NULL;
    w->fd = create_sealed_memory("clusport-feed", feed_map_size(ring_size), &map);
    if (!map)
        return w->fd;
    w->page = map;
    w->ring_size = ring_size;
    ring_lay_out(w);
    *ret = TAKE_PTR(w);
    return 0;
}

int feed_create_private(size_t ring_size, struct feed_supply *supply,
                        struct feed_writer **ret_writer, struct feed **ret)
{
    PRE(feed_ring_size_valid(ring_size));
    _cleanup_free_ struct feed_writer *w = calloc(1, sizeof(*w));
    _cleanup_free_ struct feed *f = calloc(1, sizeof(*f));
    if (!w || !f)
        return -ENOMEM;
    void *map = mmap(NULL, feed_map_size(ring_size), PROT_READ | PROT_WRITE,
                     MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    if (map == MAP_FAILED)
        return -errno;
    *w = (struct feed_writer){.fd = -1, .private_feed = f, .page = map, .ring_size = ring_size};
    ring_lay_out(w);
    feed_use_memory(f, map, ring_size);
    f->wake = &f->own_wake;
    f->fd = OWN_FD_NONE;
    f->supply = supply;
    atomic_init(&f->references, 2);
    *ret_writer = TAKE_PTR(w);
    *ret = TAKE_PTR(f);
    return 0;
}

static struct feed_wake_word *find_wake_word(const struct feed_writer *w, uint32_t user)
{
    struct feed_wake_word *word = w->words;
    while (word && word->user != user)
        word = word->next;
    return word;
}

void feed_wake_by_groups(struct feed_writer *w, uint32_t user)
{
    struct feed_wake_word *word = find_wake_word(w, user);
    if (word)
        word->page->has_group_sequence = true;
}

int feed_wake_word_open(struct feed_writer *w, uint32_t user, struct feed_wake_word **ret)
{
    struct feed_wake_word *word = find_wake_word(w, user);
    if (!word) {
        void *map = NULL;
        word = calloc(1, sizeof(*word));
        if (!word)
            return -ENOMEM;
        word->fd = create_sealed_memory("clusport-wake", sizeof(*word->page), &map);
        if (!map) {
            int r = word->fd;
            free(word);
            return r;
        }
        word->page = map;
        word->user = user;
        word->next = w->words;
        word->link = &w->words;
        if (word->next)
            word->next->link = &word->next;
        w->words = word;
    }
    word->references++;
    *ret = word;
    return 0;
}

int feed_wake_word_fd(const struct feed_wake_word *word)
{
    return word->fd;
}

static void signal_wake_word(struct feed_wake_word *word, struct wake_bits bits)
{
    atomic_fetch_add_explicit(&word->page->sequence, 1, memory_order_release);
    atomic_fetch_add_explicit(&word->page->group_sequence, 1, memory_order_release);
    feed_futex_wake(&word->page->sequence, bits.kinds);
    if (bits.groups && word->page->has_group_sequence)
        feed_futex_wake(&word->page->group_sequence, bits.groups);
}

void feed_wake_word_close(struct feed_wake_word *word)
{
    if (!word || --word->references > 0)
        return;
    signal_wake_word(word, all_wake_bits); /* the last wake-up on this word */
    *word->link = word->next;
    if (word->next)
        word->next->link = word->link;
    munmap(word->page, sizeof(*word->page));
    cleanup_close(&word->fd);
    free(word);
}

/* Wakes the readers. The caller has stored the change. */
static void signal_all_wake_words(const struct feed_writer *w, struct wake_bits bits)
{
    for (struct feed_wake_word *word = w->words; word; word = word->next)
        signal_wake_word(word, bits);
    if (w->private_feed)
        feed_signal_private(w->private_feed, bits.kinds);
}

void feed_writer_destroy(struct feed_writer *w)
{
    if (!w)
        return;
    while (w->words) {
        w->words->references = 1;
        feed_wake_word_close(w->words);
    }
    if (w->private_feed)
        feed_unref(w->private_feed);
    else
        munmap(w->page, feed_map_size(w->ring_size));
    cleanup_close(&w->fd);
    free(w);
}

int feed_writer_fd(const struct feed_writer *w)
{
    return w->fd;
}

void feed_writer_begin(struct feed_writer *w, uint64_t revision_before)
{
    PRE(w->position == 0);
    w->revision = revision_before;
    w->page->marked_from = revision_before + 1;
    atomic_store_explicit(&w->page->head_revision, revision_before, memory_order_release);
}

void feed_writer_begin_incarnation(struct feed_writer *w)
{
    w->page->incarnation_revision =
        atomic_load_explicit(&w->page->head_revision, memory_order_relaxed) + 1;
    w->page->incarnation_began_ns = clock_now_ns(CLOCK_MONOTONIC);
}

void feed_set_quorum(struct feed_writer *w, bool quorate)
{
    if (atomic_load_explicit(&w->page->quorum_lost, memory_order_relaxed) == !quorate)
        return;
    atomic_store_explicit(&w->page->quorum_lost, !quorate, memory_order_release);
    if (!quorate)
        atomic_fetch_add_explicit(&w->page->quorum_losses, 1, memory_order_release);
    signal_all_wake_words(w,
                          (struct wake_bits){feed_bits_of_kind(CHANGE_QUORUM_STATE), UINT32_MAX});
}

void feed_vouch(struct feed_writer *w, bool is_current)
{
    atomic_store_explicit(&w->page->vouched_ns, is_current ? clock_now_ns(CLOCK_BOOTTIME) : 0,
                          memory_order_release);
    if (!is_current)
        feed_move_version(w);
}

void feed_move_version(struct feed_writer *w)
{
    atomic_fetch_add_explicit(&w->page->model_version, 1, memory_order_release);
}

void feed_set_names_revision(struct feed_writer *w, uint64_t revision)
{
    atomic_store_explicit(&w->page->names_revision, revision, memory_order_release);
}

/* Reserves the space of the next record. From now on the readers of its old content find that they
 * are overrun: invariant (2) of layout.h. */
static void ring_reserve(struct feed_writer *w, uint64_t size)
{
    atomic_store_explicit(&w->page->reserved, w->position + size, memory_order_release);
}

static void ring_write(struct feed_writer *w, const void *data, size_t size)
{
    _Atomic uint64_t *to = w->ring + (w->position & (w->ring_size - 1)) / sizeof(uint64_t);
    const char *from = data;
    for (size_t i = 0; i < size / sizeof(uint64_t); i++) {
        uint64_t word;
        memcpy(&word, from + i * sizeof(word), sizeof(word));
        atomic_store_explicit(&to[i], word, memory_order_release);
    }
}

static void ring_put_filler(struct feed_writer *w, uint64_t size, uint64_t revision, uint64_t kind)
{
    struct feed_filler filler = {FEED_FILLER, size, revision, kind};
    ring_reserve(w, size);
    ring_write(w, &filler, sizeof(filler));
    w->position += size;
}

static void ring_note_in_index(struct feed_writer *w, uint64_t revision)
{
    uint64_t stride = revision / FEED_INDEX_STRIDE;
    if (w->last_stride == stride + 1)
        return;
    w->last_stride = stride + 1;
    atomic_store_explicit(&w->index[stride & (w->page->index_size - 1)], w->position,
                          memory_order_release);
}

static void ring_put_record(struct feed_writer *w, const void *record, size_t size)
{
    uint64_t revision = change_peek_revision(record);
    bool too_big = size > w->ring_size / 4;
    size_t takes = too_big ? CHANGE_ALIGNMENT : size;
    uint64_t left = w->ring_size - (w->position & (w->ring_size - 1));

    if (left < takes)
        ring_put_filler(w, left, 0, 0);
    ring_note_in_index(w, revision);
    if (too_big) {
        ring_put_filler(w, CHANGE_ALIGNMENT, revision, change_peek_kind(record));
        return;
    }
    ring_reserve(w, size);
    ring_write(w, record, size);
    w->position += size;
}

/* The end of the records that the readers may see, and the wake bits of the new ones. */
struct feed_end {
    uint64_t position, revision;
    struct wake_bits bits;
};

static void end_after_written(struct feed_writer *w, struct feed_end *end)
{
    end->position = w->position;
    end->revision = w->revision;
    end->bits.kinds |= w->open_bits.kinds;
    end->bits.groups |= w->open_bits.groups;
    w->open_bits = (struct wake_bits){};
}

/* Returns the bits of the groups that a change concerns, unless it ends a name. */
static uint32_t group_bits_of_record(const void *record, size_t size)
{
    const unsigned kind = change_peek_kind(record);
    if (kind == CHANGE_NONE || kind >= CHANGE_KIND_COUNT || kind == CHANGE_GROUP_ADDED ||
        kind == CHANGE_RESOURCE_OWNER_GROUP)
        return UINT32_MAX;
    const enum object_type type = change_kind_info(kind)->object;
    if (type == OBJECT_REGISTRY || kind == CHANGE_NODE_GROUP_GAINED ||
        kind == CHANGE_NODE_GROUP_LOST)
        return 0;
    struct change c;
    if ((type != OBJECT_GROUP && type != OBJECT_RESOURCE) || change_decode(record, size, &c) < 0)
        return UINT32_MAX;
    return feed_bits_of_group(type == OBJECT_GROUP ? c.object_id : c.parent_id);
}

/* Returns the end of the last whole transaction. The beginning of another one waits in the ring,
 * behind the head. So it needs no other memory, and if it overruns the ring, the readers find it in
 * the journal. */
static struct feed_end ring_put_records(struct feed_writer *w, const uint8_t *records, size_t size)
{
    struct feed_end end = {0};

    for (size_t at = 0, record_size; at < size; at += record_size) {
        const uint8_t *record = records + at;
        record_size = change_size(record);
        PRE(record_size > 0 && record_size <= size - at);
        PRE(change_peek_revision(record) == w->revision + 1);
        w->revision++;
        const bool ends_name = change_ends_name(record, record_size);
        w->open_bits.kinds |= feed_bits_of_kind(change_peek_kind(record));
        w->open_bits.groups |= ends_name ? UINT32_MAX : group_bits_of_record(record, record_size);
        if (ends_name)
            atomic_fetch_or_explicit(&w->page->name_marks[feed_mark_byte(w->revision)],
                                     feed_mark_bit(w->revision), memory_order_relaxed);
        ring_put_record(w, record, record_size);
        if (change_peek_last(record))
            end_after_written(w, &end);
    }
    return end;
}

static void move_feed_head(struct feed_writer *w, struct feed_end end)
{
    if (!end.bits.kinds)
        return;
    /* The readers of a private feed wait without a limit. They must pass the changes that they
     * skip before those overrun them, or they would report a loss. Those that wait for their
     * groups would become stale. */
    const uint64_t head = atomic_load_explicit(&w->page->head, memory_order_relaxed);
    const uint64_t quarter = w->ring_size / 4;
    if (head / quarter != end.position / quarter)
        end.bits = (struct wake_bits){w->private_feed ? UINT32_MAX : end.bits.kinds, UINT32_MAX};
    atomic_store_explicit(&w->page->head_revision, end.revision, memory_order_release);
    atomic_store_explicit(&w->page->head, end.position, memory_order_release);
    signal_all_wake_words(w, end.bits);
}

void feed_publish(struct feed_writer *w, const void *records, size_t size)
{
    struct feed_end end = ring_put_records(w, records, size);
    end_after_written(w, &end);
    move_feed_head(w, end);
}

void feed_publish_chunk(struct feed_writer *w, const void *records, size_t size)
{
    move_feed_head(w, ring_put_records(w, records, size));
}
