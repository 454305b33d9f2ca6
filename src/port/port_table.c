/* SPDX-License-Identifier: MIT */
#include "port/port_table.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/macro.h"

#define TABLE_MAGIC 0x3154524f50434c43ull /* "CLCPORT1" */

struct port_table_head {
    uint64_t magic;
    _Atomic uint64_t used; /* number of slots that were ever used */
    uint64_t reserved[6];
};

/* The numbers have the machine's byte order, because the program and the service are on one
 * machine. */
struct port_table_slot {
    _Atomic uint64_t id; /* 0 if the slot is free */
    _Atomic uint64_t created_ns;
    _Atomic uint64_t revision;
    _Atomic uint64_t delivered;
    _Atomic uint64_t lost;
    _Atomic uint64_t kinds;
    _Atomic uint32_t version;
    _Atomic uint32_t waiting;
    _Atomic uint32_t registrations;
    _Atomic uint32_t reserved;
};

static_assert(sizeof(struct port_table_head) == 64 && sizeof(struct port_table_slot) == 64,
              "one line each");
static_assert(PORT_KIND_WORDS == 1, "the kinds fit their word");

#define TABLE_SIZE (64 * (PORT_TABLE_MAX + 1))
#define TABLE_SEALS (F_SEAL_SHRINK | F_SEAL_GROW)

struct port_table {
    struct port_table_head *head;
    struct port_table_slot *slots;
    pthread_mutex_t lock; /* held to take and free slots */
    size_t first_free;    /* all slots before it are used */
};

int port_table_create(struct port_table **ret)
{
    _cleanup_free_ struct port_table *t = calloc(1, sizeof(*t));
    if (!t)
        return -ENOMEM;
    void *map = mmap(NULL, TABLE_SIZE, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    if (map == MAP_FAILED)
        return -errno;
    t->head = map;
    t->slots = (struct port_table_slot *)(t->head + 1);
    t->head->magic = TABLE_MAGIC;
    pthread_mutex_init(&t->lock, NULL);
    *ret = TAKE_PTR(t);
    return 0;
}

void port_table_destroy(struct port_table *t)
{
    if (!t)
        return;
    munmap(t->head, TABLE_SIZE);
    pthread_mutex_destroy(&t->lock);
    free(t);
}

/* Copies word by word, because ports write to the slots meanwhile. */
static void copy_atomically(void *to, const void *from, size_t size)
{
    const _Atomic uint64_t *source = from;
    _Atomic uint64_t *target = to;
    for (size_t i = 0; i < size / sizeof(uint64_t); i++)
        atomic_store_explicit(&target[i], atomic_load_explicit(&source[i], memory_order_relaxed),
                              memory_order_relaxed);
}

int port_table_move(struct port_table *t, int fd)
{
    struct stat st;
    if (fstat(fd, &st) < 0)
        return -errno;
    if (st.st_size != TABLE_SIZE)
        return -EBADMSG;
    void *map = mmap(NULL, TABLE_SIZE, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
    if (map == MAP_FAILED)
        return -errno;
    madvise(map, TABLE_SIZE, MADV_DONTFORK); /* a child process has none of these ports */

    pthread_mutex_lock(&t->lock);
    copy_atomically(map, t->head, sizeof(*t->head) + t->head->used * sizeof(t->slots[0]));
    /* The new memory gets the old address, because ports have pointers to their slots. */
    bool moved =
        mremap(map, TABLE_SIZE, TABLE_SIZE, MREMAP_MAYMOVE | MREMAP_FIXED, t->head) != MAP_FAILED;
    int error = errno;
    pthread_mutex_unlock(&t->lock);
    if (!moved)
        munmap(map, TABLE_SIZE);
    return moved ? 0 : -error;
}

#define PUT(field, value) atomic_store_explicit(&(field), value, memory_order_relaxed)

struct port_table_slot *port_table_add(struct port_table *t, uint64_t id, enum port_version version,
                                       int64_t created_ns)
{
    struct port_table_slot *s = NULL;

    pthread_mutex_lock(&t->lock);
    size_t i = t->first_free;
    while (i < PORT_TABLE_MAX && t->slots[i].id != 0)
        i++;
    t->first_free = i;
    if (i < PORT_TABLE_MAX) {
        s = &t->slots[i];
        PUT(s->created_ns, (uint64_t)created_ns);
        PUT(s->revision, 0);
        PUT(s->delivered, 0);
        PUT(s->lost, 0);
        PUT(s->kinds, 0);
        PUT(s->version, version);
        PUT(s->waiting, 0);
        PUT(s->registrations, 0);
        PUT(s->id, id);
        if (i >= t->head->used)
            PUT(t->head->used, i + 1);
    }
    pthread_mutex_unlock(&t->lock);
    return s;
}

void port_table_remove(struct port_table *t, struct port_table_slot *s)
{
    if (!s)
        return;
    pthread_mutex_lock(&t->lock);
    PUT(s->id, 0);
    t->first_free = MIN(t->first_free, (size_t)(s - t->slots));
    pthread_mutex_unlock(&t->lock);
}

void port_table_update(struct port_table_slot *s, const struct port *p, uint32_t waiting)
{
    if (!s)
        return;
    PUT(s->revision, p->revision);
    PUT(s->delivered, p->delivered);
    PUT(s->lost, p->lost);
    PUT(s->kinds, p->kinds[0]);
    PUT(s->waiting, waiting);
    PUT(s->registrations, (uint32_t)p->registration_count);
}

/* ---- in the service, which reads the bytes of another process ---- */

int port_table_memory(void)
{
    _cleanup_close_ int fd = memfd_create("clusport-ports", MFD_CLOEXEC | MFD_ALLOW_SEALING);
    if (fd < 0 || ftruncate(fd, TABLE_SIZE) < 0 || fcntl(fd, F_ADD_SEALS, TABLE_SEALS) < 0)
        return -errno;
    return TAKE_FD(fd);
}

static int read_with_budget(int fd, size_t *budget, void *to, size_t size, off_t from)
{
    if (*budget < size)
        return -ENOSPC;
    *budget -= size;
    for (size_t at = 0; at < size;) {
        ssize_t n = pread(fd, (char *)to + at, size - at, from + (off_t)at);
        if (n < 0 && errno != EINTR)
            return -errno;
        if (n == 0)
            return -EBADMSG;
        at += n > 0 ? (size_t)n : 0;
    }
    return 0;
}

static bool port_info_from_slot(const struct port_table_slot *s, struct port_info *ret)
{
    *ret = (struct port_info){
        .id = s->id,
        .version = s->version,
        .waiting = s->waiting,
        .registrations = s->registrations,
        .created_ns = (int64_t)s->created_ns,
        .revision = s->revision,
        .delivered = s->delivered,
        .lost = s->lost,
        .kinds = {s->kinds},
    };
    return ret->id != 0 && ret->version >= PORT_V1 && ret->version <= PORT_CLUSPORT;
}

int port_table_read(int fd, size_t *budget,
                    int (*each)(void *context, const struct port_info *info), void *context)
{
    struct port_table_head head;
    struct port_table_slot slots[64];
    int r = read_with_budget(fd, budget, &head, sizeof(head), 0);
    if (r < 0)
        return r;
    if (head.magic != TABLE_MAGIC || head.used > PORT_TABLE_MAX)
        return -EBADMSG;
    size_t used = head.used;
    for (size_t i = 0; i < used; i += ARRAY_SIZE(slots)) {
        size_t count = MIN(used - i, ARRAY_SIZE(slots));
        r = read_with_budget(fd, budget, slots, count * sizeof(slots[0]),
                             (off_t)(sizeof(head) + i * sizeof(slots[0])));
        for (size_t k = 0; r == 0 && k < count; k++) {
            struct port_info info;
            if (port_info_from_slot(&slots[k], &info))
                r = each(context, &info);
        }
        if (r != 0)
            return r;
    }
    return 0;
}

/* ---- the list ---- */

int port_listing_append(const struct port_listing *l, struct buffer *out)
{
    size_t length = strlen(l->program) + 1;

    buffer_append_u32(out, l->pid);
    buffer_append_u32(out, l->uid);
    buffer_append_u32(out, l->port.version);
    buffer_append_u32(out, l->port.waiting);
    buffer_append_u32(out, l->port.registrations);
    buffer_append_u64(out, l->port.id);
    buffer_append_u64(out, (uint64_t)l->port.created_ns);
    buffer_append_u64(out, l->port.revision);
    buffer_append_u64(out, l->port.delivered);
    buffer_append_u64(out, l->port.lost);
    for (size_t i = 0; i < PORT_KIND_WORDS; i++)
        buffer_append_u64(out, l->port.kinds[i]);
    buffer_append_u32(out, (uint32_t)length);
    buffer_append(out, l->program, length);
    return buffer_failed(out) ? -ENOMEM : 0;
}

int port_listing_next(struct reader *r, struct port_listing *ret)
{
    struct port_listing l = {0};

    if (r->at == r->size && !r->failed)
        return 0;
    l.pid = reader_u32(r);
    l.uid = reader_u32(r);
    l.port.version = reader_u32(r);
    l.port.waiting = reader_u32(r);
    l.port.registrations = reader_u32(r);
    l.port.id = reader_u64(r);
    l.port.created_ns = (int64_t)reader_u64(r);
    l.port.revision = reader_u64(r);
    l.port.delivered = reader_u64(r);
    l.port.lost = reader_u64(r);
    for (size_t i = 0; i < PORT_KIND_WORDS; i++)
        l.port.kinds[i] = reader_u64(r);
    uint32_t length = reader_u32(r);
    const char *program = (const char *)reader_bytes(r, length);
    if (!program || length == 0 || memchr(program, '\0', length) != program + length - 1)
        return -EBADMSG;
    l.program = program;
    *ret = l;
    return 1;
}
