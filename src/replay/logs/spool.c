/* SPDX-License-Identifier: MIT */
#include "replay/logs/spool.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include <zstd.h>

/* The lines are in compressed blocks, in a file without a name. A block has consecutive lines of
 * one log and one day, so a search unpacks only a few. Each line ends with a NUL. */

#define SPOOL_BLOCK_SIZE (256 << 10)
#define SPOOL_LINE_SIZE 4096 /* longer lines are cut */
#define SPOOL_LEVEL (-3)     /* of zstd, which prefers speed */
#define MAX_SPOOL_BLOCKS 60000

struct spool_block {
    const char *file;
    int64_t modified, first_number;
    bool begins_log;
    int month, day;        /* 0 if no line has a time */
    int first_ms, last_ms; /* of the day; in UTC for the lines that have a zone */
    size_t packed_size;
};

struct spool {
    int fd, error;
    char *unreadable;
    GArray *blocks;
    struct spool_block open;
    ZSTD_CCtx *packer;
    size_t size;
    char text[SPOOL_BLOCK_SIZE], packed[ZSTD_COMPRESSBOUND(SPOOL_BLOCK_SIZE)];
};

struct spool *spool_create(void)
{
    struct spool *s = g_new0(struct spool, 1);
    s->fd = open("/var/tmp", O_TMPFILE | O_EXCL | O_RDWR | O_CLOEXEC, 0600);
    s->fd = s->fd < 0 ? memfd_create("logs", MFD_CLOEXEC) : s->fd;
    s->blocks = g_array_new(FALSE, FALSE, sizeof(struct spool_block));
    s->packer = ZSTD_createCCtx();
    return s;
}

void spool_destroy(struct spool *s)
{
    if (!s)
        return;
    close(s->fd);
    g_array_unref(s->blocks);
    ZSTD_freeCCtx(s->packer);
    g_free(s->unreadable);
    g_free(s);
}

static void store_open_block(struct spool *s)
{
    if (s->open.month && !s->error) {
        const size_t size = s->open.packed_size = ZSTD_compressCCtx(
            s->packer, s->packed, sizeof(s->packed), s->text, s->size, SPOOL_LEVEL);
        if (s->blocks->len == MAX_SPOOL_BLOCKS)
            s->error = -EFBIG;
        else if (ZSTD_isError(size) || write(s->fd, s->packed, size) != (ssize_t)size)
            s->error = -ENOSPC;
        else
            g_array_append_val(s->blocks, s->open);
    }
    s->open = (struct spool_block){0};
    s->size = 0;
}

void spool_add(struct spool *s, const struct found_line *line)
{
    struct spool_block *b = &s->open;
    struct log_stamp stamp;
    char text[SPOOL_LINE_SIZE];
    size_t start = 0; /* a power loss leaves NULs before the next line */
    while (start < line->size && !line->text[start])
        start++;
    const size_t size = strnlen(line->text + start, MIN(line->size - start, sizeof(text) - 1));
    *(char *)mempcpy(text, line->text + start, size) = '\0';
    const bool is_dated = log_line_parse_stamp(text, &stamp);
    const bool is_new_day =
        is_dated && b->month && (stamp.day != b->day || stamp.month != b->month);
    if (line->is_first || is_new_day || s->size + size >= sizeof(s->text)) {
        store_open_block(s);
        *b = (struct spool_block){g_intern_string(line->name), line->modified, line->number,
                                  line->is_first, .first_ms = INT_MAX};
    }
    if (is_dated) {
        b->month = stamp.month;
        b->day = stamp.day;
        b->first_ms = MIN(b->first_ms, stamp.day_ms);
        b->last_ms = MAX(b->last_ms, stamp.day_ms);
    } else if (!s->unreadable &&
               sscanf(text, "%*28[^:]:%*2[0-9]:%*2[0-9]%1[ .,Z+-]", (char[2]){0}) == 1) {
        /* Without a time of day near its start, a line is only a heading or a continuation. */
        s->unreadable = g_strdup_printf("%s:%" PRId64, line->name, (int64_t)line->number);
    }
    memcpy(s->text + s->size, text, size + 1);
    s->size += size + 1;
}

const char *spool_first_unreadable(const struct spool *s)
{
    return s->unreadable;
}

/* A stamp without a year is of an earlier one if its log, with the whole years that follow in it,
 * would end after its last change. */
static bool is_of_earlier_year(const struct spool *s, guint index, int64_t at_ms)
{
    const struct spool_block *all = (const void *)s->blocks->data, *b = &all[index];
    int64_t months = 0;
    for (guint i = index + 1; i < s->blocks->len && all[i].file == b->file && !all[i].begins_log;
         i++)
        months += (all[i].month - all[i - 1].month + 17) % 12 - 5;
    return b->modified > DAY_S &&
           at_ms / 1000 + months / 12 * 365 * DAY_S > b->modified + 30 * DAY_S;
}

int spool_visit(struct spool *s, struct spool_query q,
                void (*visit)(const struct spooled_line *line, void *context), void *context)
{
    off_t end = 0;
    struct tm near = {0};
    gmtime_r(&(time_t){q.from_ms / 1000}, &near);
    store_open_block(s);
    for (guint i = 0; i < s->blocks->len; i++) {
        const struct spool_block *b = &g_array_index(s->blocks, struct spool_block, i);
        struct tm day = {.tm_mday = b->day, .tm_mon = b->month - 1};
        day.tm_year = near.tm_year + (near.tm_mon - day.tm_mon) / 7; /* the closest year */
        const int64_t midnight_ms = (int64_t)timegm(&day) * 1000, offset_ms = q.offset_s * 1000LL;
        end += (off_t)b->packed_size;
        if (midnight_ms + b->first_ms - MAX(offset_ms, 0) > q.to_ms ||
            midnight_ms + b->last_ms - MIN(offset_ms, 0) < q.from_ms)
            continue;
        const bool is_older = is_of_earlier_year(s, i, midnight_ms);
        const ssize_t n = pread(s->fd, s->packed, b->packed_size, end - (off_t)b->packed_size);
        const size_t size = ZSTD_decompress(s->text, sizeof(s->text), s->packed, (size_t)MAX(n, 0));
        if (n < 0 || ZSTD_isError(size))
            return -EIO;
        struct spooled_line l = {.file = b->file, .number = b->first_number};
        struct log_stamp *stamp = &l.fields.stamp;
        /* The first lines may lack the host. */
        for (l.text = s->text; l.text < s->text + size && !*l.fields.host;
             l.text += strlen(l.text) + 1)
            log_line_parse(l.text, &l.fields);
        for (l.text = s->text; l.text < s->text + size; l.text += strlen(l.text) + 1, l.number++) {
            if ((q.needle && !strstr(l.text, q.needle)) || !log_line_parse_stamp(l.text, stamp) ||
                (stamp->year ? stamp->year != day.tm_year + 1900 : is_older))
                continue;
            l.at_ms = midnight_ms + stamp->day_ms - (stamp->has_zone ? 0 : offset_ms);
            if (l.at_ms >= q.from_ms && l.at_ms <= q.to_ms && log_line_parse(l.text, &l.fields))
                visit(&l, context);
        }
    }
    return s->error;
}
