/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/macro.h"
#include "feed/feed.h"
#include "feed/layout.h"

/* Chunks of this size and larger are copied by pread(), which causes no page faults. Each new page
 * of the mapping costs as much as the 16 events on it. */
#define MIN_BY_CALL 4096

/* Maps a whole file read-only. */
static int map_file(int fd, size_t min, const void **ret, size_t *ret_size)
{
    /* Without these seals the file could shrink under the mapping, which causes SIGBUS. */
    int seals = fcntl(fd, F_GET_SEALS);
    struct stat st;
    if (seals < 0 || (seals & (F_SEAL_SHRINK | F_SEAL_GROW)) != (F_SEAL_SHRINK | F_SEAL_GROW) ||
        fstat(fd, &st) < 0 || st.st_size < (off_t)min)
        return -EBADMSG;
    void *map = mmap(NULL, (size_t)st.st_size, PROT_READ, MAP_SHARED, fd, 0);
    if (map == MAP_FAILED)
        return -errno;
    /* A child process would keep the memory of a service that has long exited. */
    madvise(map, (size_t)st.st_size, MADV_DONTFORK);
    *ret = map;
    *ret_size = (size_t)st.st_size;
    return 0;
}

void feed_use_memory(struct feed *f, const void *map, uint64_t ring_size)
{
    f->page = map;
    f->ring_size = ring_size;
    f->index_size = feed_index_size(ring_size);
    f->index = (const _Atomic uint64_t *)((const char *)map + FEED_PAGE);
    f->ring = (const _Atomic uint64_t *)((const char *)map + feed_ring_offset(ring_size));
}

int feed_open(int fd, int wake_fd, struct feed **ret)
{
    _cleanup_free_ struct feed *f = calloc(1, sizeof(*f));
    const void *map = NULL, *wake = NULL;
    size_t size = 0, wake_size;
    if (!f)
        return -ENOMEM;
    int r = map_file(fd, FEED_PAGE, &map, &size);
    if (!map)
        return r;

    const struct feed_page *page = map;
    const uint64_t ring_size = *(const volatile uint64_t *)&page->ring_size;
    if (page->magic != FEED_MAGIC || page->version != FEED_VERSION ||
        !feed_ring_size_valid(ring_size) || feed_map_size(ring_size) != size ||
        page->index_size != feed_index_size(ring_size)) {
        munmap((void *)map, size);
        return -EBADMSG;
    }
    r = wake_fd >= 0 ? map_file(wake_fd, sizeof(f->wake->sequence), &wake, &wake_size) : 0;
    if (r < 0) {
        munmap((void *)map, size);
        return r;
    }
    f->wake = wake;
    feed_use_memory(f, map, ring_size);
    f->fd = OWN_FD_NONE;
    own_fd_duplicate(&f->fd, fd); /* without it reading is only slower */
    atomic_init(&f->references, 1);
    *ret = TAKE_PTR(f);
    return 0;
}

struct feed *feed_ref(struct feed *f)
{
    atomic_fetch_add_explicit(&f->references, 1, memory_order_relaxed);
    return f;
}

void feed_unref(struct feed *f)
{
    if (!f || atomic_fetch_sub_explicit(&f->references, 1, memory_order_acq_rel) > 1)
        return;
    munmap((void *)f->page, feed_map_size(f->ring_size));
    if (f->supply)
        f->supply->release(f->supply);
    if (f->wake && !feed_is_private(f))
        munmap((void *)f->wake, sizeof(*f->wake));
    own_fd_close(&f->fd);
    free(f);
}

uint64_t feed_head_revision(const struct feed *f)
{
    return atomic_load_explicit(&f->page->head_revision, memory_order_acquire);
}

uint64_t feed_incarnation_revision(const struct feed *f)
{
    return f->page->incarnation_revision;
}

int64_t feed_incarnation_began_ns(const struct feed *f)
{
    return f->page->incarnation_began_ns;
}

uint64_t feed_names_last_until(const struct feed *f, uint64_t from)
{
    const uint64_t end = feed_head_revision(f) + 1;
    if (f->page->marked_from == 0 || from < f->page->marked_from)
        return from;
    /* One round of the marks is enough for a call, whatever the page says. */
    for (size_t i = 0; i < FEED_MARK_BYTES * 8 && from < end; i++) {
        const _Atomic uint8_t *marks = &f->page->name_marks[feed_mark_byte(from)];
        if (atomic_load_explicit(marks, memory_order_relaxed) & feed_mark_bit(from))
            break;
        from += MIN(FEED_MARK_BLOCK - from % FEED_MARK_BLOCK, end - from);
    }
    return from;
}

uint32_t feed_quorum_losses(const struct feed *f)
{
    return atomic_load_explicit(&f->page->quorum_losses, memory_order_acquire);
}

bool feed_has_quorum(const struct feed *f)
{
    return atomic_load_explicit(&f->page->quorum_lost, memory_order_acquire) == 0;
}

bool feed_is_vouched_for(const struct feed *f)
{
    const int64_t vouched_ns = atomic_load_explicit(&f->page->vouched_ns, memory_order_acquire);
    /* A reader in another time namespace may see a negative age. */
    const uint64_t age_ns = (uint64_t)clock_now_ns(CLOCK_BOOTTIME) - (uint64_t)vouched_ns;
    return vouched_ns != 0 && age_ns < FEED_VOUCHED_MS * NS_PER_MS && feed_has_quorum(f);
}

uint64_t feed_version(const struct feed *f)
{
    return atomic_load_explicit(&f->page->model_version, memory_order_acquire);
}

uint64_t feed_names_revision(const struct feed *f)
{
    return atomic_load_explicit(&f->page->names_revision, memory_order_acquire);
}

static bool is_overrun(const struct feed *f, uint64_t position)
{
    return atomic_load_explicit(&f->page->reserved, memory_order_acquire) - position > f->ring_size;
}

/* Copies from the mapping. The data is valid only if is_overrun(position) is false afterwards.
 * `size` is a multiple of CHANGE_ALIGNMENT. */
static void ring_load(const struct feed *f, uint64_t position, void *to, size_t size)
{
    const _Atomic uint64_t *from = f->ring + (position & (f->ring_size - 1)) / sizeof(uint64_t);
    char *out = to;
#pragma GCC unroll 8
    for (size_t i = 0; i < size / sizeof(uint64_t); i++) {
        uint64_t word = atomic_load_explicit(&from[i], memory_order_acquire);
        memcpy(out + i * sizeof(word), &word, sizeof(word));
    }
}

/* Copies by one system call instead. */
static bool ring_pread(const struct feed *f, uint64_t position, void *to, size_t size)
{
    off_t offset = (off_t)(feed_ring_offset(f->ring_size) + (position & (f->ring_size - 1)));
    if (pread(own_fd_get(&f->fd), to, size, offset) != (ssize_t)size)
        return false;
    __sync_synchronize(); /* the data must be read before is_overrun() looks at the writer */
    return true;
}

static enum feed_result ring_copy(const struct feed *f, uint64_t position, size_t size,
                                  struct buffer *out)
{
    buffer_clear(out);
    if (buffer_reserve(out, size) < 0)
        return FEED_NO_MEMORY;
    if (size < MIN_BY_CALL || feed_is_private(f) || !ring_pread(f, position, out->data, size))
        ring_load(f, position, out->data, size);
    if (is_overrun(f, position))
        return FEED_OVERRUN;
    out->size = size;
    return FEED_RECORD;
}

/* The first words of a record or filler in the ring. */
struct ring_slot {
    bool filler;
    uint64_t size; /* 0 if the words are invalid */
    /* For a filler, the change that is only in the journal, or 0 at the ring's end. */
    uint64_t revision;
    uint64_t kind; /* CHANGE_NONE if only the beginning of a record's head was copied */
};

/* Parses the first `size` bytes of a record or filler, at least CHANGE_ALIGNMENT. `max` is the rest
 * of the ring. The checks protect the program's memory from a faulty service. */
static struct ring_slot parse_ring_slot(const void *head, size_t size, uint64_t max)
{
    struct feed_filler filler;
    struct ring_slot s;

    memcpy(&filler, head, sizeof(filler));
    if (filler.mark == FEED_FILLER)
        s = (struct ring_slot){true, filler.size, filler.revision, filler.kind};
    else
        s = (struct ring_slot){false, change_size(head), change_peek_revision(head),
                               size < CHANGE_HEAD_SIZE ? CHANGE_NONE : change_peek_kind(head)};
    if (s.size % CHANGE_ALIGNMENT != 0 || s.size > max)
        s.size = 0;
    return s;
}

static uint64_t ring_bytes_left(const struct feed *f, uint64_t position)
{
    return f->ring_size - (position & (f->ring_size - 1));
}

int feed_seek(const struct feed *f, uint64_t revision, struct feed_cursor *ret)
{
    uint64_t head = atomic_load_explicit(&f->page->head, memory_order_acquire);
    uint64_t head_revision = feed_head_revision(f);

    if (revision > head_revision + 1)
        return -ERANGE;
    /* The index may lead to an earlier record, which feed_read() skips. */
    if (revision == head_revision + 1) {
        *ret = (struct feed_cursor){.position = head, .revision = revision};
        return 0;
    }
    uint64_t stride = revision / FEED_INDEX_STRIDE;
    uint64_t position =
        atomic_load_explicit(&f->index[stride & (f->index_size - 1)], memory_order_acquire);
    uint64_t start[FEED_HEAD_WORDS];
    if (position >= head || position % CHANGE_ALIGNMENT != 0)
        return -ENODATA;
    ring_load(f, position, start, sizeof(start));
    struct ring_slot s = parse_ring_slot(start, sizeof(start), ring_bytes_left(f, position));
    if (is_overrun(f, position) || s.size == 0 || s.revision == 0 || s.revision > revision)
        return -ENODATA;
    *ret = (struct feed_cursor){.position = position, .revision = revision};
    return 0;
}

static bool is_kind_wanted(const uint64_t *kinds, uint64_t kind)
{
    return !kinds || (kind < CHANGE_KIND_COUNT && (kinds[kind / 64] >> kind % 64 & 1));
}

/* Cuts the chunk after its last whole record. `left` is the rest of the ring from the chunk's
 * start. Returns FEED_EMPTY if no whole record has one of the kinds. */
static enum feed_result keep_whole_records(struct feed_cursor *c, uint64_t left,
                                           const uint64_t *kinds, struct buffer *chunk)
{
    bool any = false;
    size_t at = 0;

    while (at < chunk->size) {
        struct ring_slot s = parse_ring_slot(chunk->data + at, chunk->size - at, left - at);
        if (s.filler || s.size == 0 || s.size > chunk->size - at || s.revision > c->revision)
            break;
        if (s.revision == c->revision) {
            any |= is_kind_wanted(kinds, s.kind);
            c->revision++;
        }
        at += s.size;
    }
    c->position += at;
    chunk->size = at;
    return any ? FEED_RECORD : FEED_EMPTY;
}

static bool is_same_slot(struct ring_slot a, struct ring_slot b)
{
    return a.filler == b.filler && a.size == b.size && a.revision == b.revision && a.kind == b.kind;
}

/* Handles a filler, or a record of which the chunk has only the first `size` bytes. */
static enum feed_result read_ring_slot(const struct feed *f, struct feed_cursor *c, size_t size,
                                       uint64_t left, const uint64_t *kinds, struct buffer *chunk)
{
    struct ring_slot s = parse_ring_slot(chunk->data, size, left);
    enum feed_result r = FEED_EMPTY;

    if (s.size == 0 || s.revision > c->revision)
        return FEED_OVERRUN; /* the writer breaks the rules of layout.h */
    if (s.revision == c->revision) {
        if (is_kind_wanted(kinds, s.kind))
            r = s.filler ? FEED_OVERRUN : ring_copy(f, c->position, s.size, chunk);
        if (r == FEED_RECORD && !is_same_slot(parse_ring_slot(chunk->data, chunk->size, left), s))
            r = FEED_OVERRUN;
        if (r != FEED_EMPTY && r != FEED_RECORD)
            return r;
        c->revision++;
    }
    c->position += s.size;
    return r;
}

static enum feed_result read_ring_chunk(const struct feed *f, struct feed_cursor *c,
                                        const uint64_t *kinds, size_t max, struct buffer *chunk)
{
    uint64_t head = atomic_load_explicit(&f->page->head, memory_order_acquire);
    enum feed_result r = FEED_EMPTY;

    while (r == FEED_EMPTY && c->position < head) {
        uint64_t left = MIN(head - c->position, ring_bytes_left(f, c->position));
        size_t size = MIN(left, MAX(max, CHANGE_HEAD_SIZE));
        if (c->position % CHANGE_ALIGNMENT != 0 || left % CHANGE_ALIGNMENT != 0)
            r = FEED_OVERRUN;
        else
            r = ring_copy(f, c->position, size, chunk);
        if (r == FEED_RECORD)
            r = keep_whole_records(c, left, kinds, chunk);
        if (r == FEED_EMPTY && chunk->size == 0)
            r = read_ring_slot(f, c, size, left, kinds, chunk);
    }
    if (r != FEED_RECORD)
        buffer_clear(chunk);
    return r;
}

static bool chunk_ends_transaction(const struct buffer *chunk)
{
    size_t last = 0;
    while (last + change_size(chunk->data + last) < chunk->size)
        last += change_size(chunk->data + last);
    return change_peek_last(chunk->data + last);
}

/* Appends the rest of the transaction in which the chunk ends, one record at a time. */
static enum feed_result append_rest_of_transaction(const struct feed *f, struct feed_cursor *c,
                                                   struct buffer *chunk)
{
    _cleanup_(buffer_fini) struct buffer more = {0};

    for (const struct buffer *end = chunk; !chunk_ends_transaction(end); end = &more) {
        const enum feed_result r = read_ring_chunk(f, c, NULL, 0, &more);
        if (r != FEED_RECORD)
            return r == FEED_EMPTY ? FEED_RECORD : r;
        if (buffer_append(chunk, more.data, more.size) < 0)
            return FEED_NO_MEMORY;
    }
    return FEED_RECORD;
}

enum feed_result feed_read(const struct feed *f, struct feed_cursor *c, const uint64_t *kinds,
                           size_t max, struct buffer *chunk)
{
    const struct feed_cursor before = *c;
    enum feed_result r = read_ring_chunk(f, c, kinds, max, chunk);

    if (r != FEED_RECORD || !feed_is_private(f))
        return r;
    r = append_rest_of_transaction(f, c, chunk);
    if (r != FEED_RECORD) {
        *c = before;
        buffer_clear(chunk);
    }
    return r;
}
