/* SPDX-License-Identifier: MIT */
#include "replay/files/file_stream.h"

#include <errno.h>
#include <locale.h>
#include <string.h>
#include <unistd.h>

#include <archive_entry.h>

#define HEAD_SIZE 512 /* has every signature */
/* Tiny blocks take time but yield few bytes, so a byte that goes into a decompressor counts as this
 * many. */
#define PACKED_BYTE_COST 16

static const struct packing_format {
    const char *signature;
    size_t offset;
    int (*enable)(struct archive *);
    int filter; /* ARCHIVE_FILTER_NONE for an archive */
} packing_formats[] = {
    {"ustar", 257, archive_read_support_format_tar, ARCHIVE_FILTER_NONE},
    {"PK\3\4", 0, archive_read_support_format_zip_streamable, ARCHIVE_FILTER_NONE},
    {"BZh", 0, archive_read_support_filter_bzip2, ARCHIVE_FILTER_BZIP2},
    {"\x1f\x8b", 0, archive_read_support_filter_gzip, ARCHIVE_FILTER_GZIP},
    {"\xfd\x37zXZ", 0, archive_read_support_filter_xz, ARCHIVE_FILTER_XZ},
    {"\x28\xb5\x2f\xfd", 0, archive_read_support_filter_zstd, ARCHIVE_FILTER_ZSTD},
    {"\x50\x2a\x4d\x18", 0, archive_read_support_filter_zstd, ARCHIVE_FILTER_ZSTD}, /* pzstd */
};

static bool has_stream_failed(const struct file_stream *s)
{
    return s->failure || *s->allowance < 0;
}

/* The lowest failure is the cause of those above it. */
static void fail_stream(struct file_stream *s, const char *why)
{
    if (s->below && s->below->failure)
        why = s->below->failure;
    if (!s->failure)
        s->failure = g_strdup(why && *why ? why : "unreadable data");
}

/* Returns whether it has added bytes to the block. */
static bool fill_stream_block(struct file_stream *s)
{
    char *to = s->block + s->unread;
    const size_t space = sizeof(s->block) - s->unread;
    if (has_stream_failed(s))
        return false;
    const ssize_t n = s->archive ? archive_read_data(s->archive, to, space)
                                 : TEMP_FAILURE_RETRY(read(s->fd, to, space));
    if (n < 0) {
        fail_stream(s, s->archive ? archive_error_string(s->archive) : g_strerror(errno));
        return false;
    }
    *s->allowance += s->archive ? -n : n * MAX_UNPACKED_RATIO;
    s->unread += (size_t)n;
    return n > 0;
}

/* Returns the number of the next bytes, which are in the block; 0 at the end and after a
 * failure. */
static size_t take_stream_block(struct file_stream *s)
{
    if (s->unread == 0)
        fill_stream_block(s);
    const size_t size = s->unread;
    s->unread = 0;
    return size;
}

static la_ssize_t on_archive_input(struct archive *archive, void *stream, const void **ret)
{
    struct file_stream *s = stream;
    const size_t size = take_stream_block(s);
    if (archive_filter_code(archive, 0) != ARCHIVE_FILTER_NONE)
        *s->allowance -= (int64_t)size * PACKED_BYTE_COST;
    *ret = s->block;
    return has_stream_failed(s) ? ARCHIVE_FATAL : (la_ssize_t)size;
}

static const struct packing_format *find_packing_format(struct file_stream *s)
{
    while (s->unread < HEAD_SIZE && fill_stream_block(s))
        continue;
    for (size_t i = 0; i < G_N_ELEMENTS(packing_formats); i++) {
        const struct packing_format *f = &packing_formats[i];
        const size_t size = strlen(f->signature);
        if (s->unread >= f->offset + size && memcmp(s->block + f->offset, f->signature, size) == 0)
            return f;
    }
    return NULL;
}

enum packing file_stream_detect_packing(struct file_stream *s)
{
    const struct packing_format *f = find_packing_format(s);
    return !f ? PACKING_NONE : f->filter ? PACKING_COMPRESSED : PACKING_ARCHIVE;
}

struct file_stream *file_stream_open(int fd, int64_t *allowance)
{
    struct file_stream *s = g_new(struct file_stream, 1);
    memset(s, 0, offsetof(struct file_stream, block));
    s->fd = fd;
    s->allowance = allowance;
    return s;
}

struct file_stream *file_stream_unpack(struct file_stream *below)
{
    const struct packing_format *f = find_packing_format(below);
    struct file_stream *s = file_stream_open(-1, below->allowance);
    struct archive *a = s->archive = archive_read_new();
    struct archive_entry *entry;
    if (!a || !f)
        abort();
    s->below = below;
    s->depth = below->depth + 1;
    /* A libarchive that would start a program for this format answers with a warning. */
    if (f->enable(a) != ARCHIVE_OK) {
        fail_stream(s, "the installed libarchive lacks this compression");
        return s;
    }
    if (f->filter) {
        archive_read_support_format_raw(a);
        archive_read_append_filter(a, f->filter);
    } else if (f->enable == archive_read_support_format_tar) {
        /* Reading on to the end also verifies the last checksum of the compression below. */
        archive_read_set_format_option(a, "tar", "read_concatenated_archives", "1");
    }
    if (archive_read_open(a, below, NULL, on_archive_input, NULL) != ARCHIVE_OK ||
        (f->filter && archive_read_next_header(a, &entry) != ARCHIVE_OK))
        fail_stream(s, archive_error_string(a));
    return s;
}

void file_stream_free(struct file_stream *s)
{
    archive_read_free(s->archive);
    g_free(s->failure);
    g_free(s);
}

/* In the locale "C", libarchive drops those names of a zip file that are not ASCII. */
static int read_member_header(struct archive *archive, struct archive_entry **ret)
{
    static locale_t utf8;
    if (!utf8)
        utf8 = newlocale(LC_CTYPE_MASK, "C.UTF-8", NULL);
    const locale_t before = uselocale(utf8);
    int r = archive_read_next_header(archive, ret);
    if (r == ARCHIVE_OK || r == ARCHIVE_WARN)
        r = archive_entry_pathname(*ret) ? ARCHIVE_OK : ARCHIVE_FAILED;
    uselocale(before);
    return r;
}

static bool is_zip_stream(const struct file_stream *s)
{
    return (archive_format(s->archive) & ARCHIVE_FORMAT_BASE_MASK) == ARCHIVE_FORMAT_ZIP;
}

/* To skip a member of a zip file, libarchive would unpack it uncounted. */
void file_stream_skip_member(struct file_stream *s)
{
    while (is_zip_stream(s) && archive_file_count(s->archive) > 0 && take_stream_block(s) > 0)
        continue;
    if (!is_zip_stream(s) && archive_read_data_skip(s->archive) != ARCHIVE_OK)
        fail_stream(s, archive_error_string(s->archive));
}

struct archive_entry *file_stream_next_member(struct file_stream *s)
{
    struct archive_entry *entry = NULL;
    if (is_zip_stream(s))
        file_stream_skip_member(s);
    s->unread = s->line_start = 0;
    s->is_line_cut = false;
    *s->allowance -= MEMBER_COST;
    if (has_stream_failed(s))
        return NULL;
    const int r = read_member_header(s->archive, &entry);
    if (r == ARCHIVE_OK)
        return entry;
    if (r != ARCHIVE_EOF)
        fail_stream(s, archive_error_string(s->archive));
    else if (!is_zip_stream(s) &&
             archive_filter_bytes(s->archive, 0) == archive_read_header_position(s->archive))
        fail_stream(s, "its end is missing"); /* libarchive accepts a cut between two members */
    return NULL;
}

GString *file_stream_read_all(struct file_stream *s, size_t limit)
{
    GString *text = g_string_new(NULL);
    for (size_t size; text->len <= limit && (size = take_stream_block(s)) > 0;)
        g_string_append_len(text, s->block, (gssize)size);
    return text;
}

const char *file_stream_read_line(struct file_stream *s, size_t *ret_size)
{
    for (;;) {
        const char *line = s->block + s->line_start;
        const size_t rest = s->unread - s->line_start;
        const char *end = memchr(line, '\n', rest);
        if (!end) {
            line = memmove(s->block, line, rest);
            s->unread = rest;
            s->line_start = 0;
            if (rest < sizeof(s->block) && fill_stream_block(s))
                continue;
            if (rest == 0)
                return NULL;
        }
        const bool is_rest = s->is_line_cut;
        *ret_size = end ? (size_t)(end - line) : rest;
        s->line_start += *ret_size + (end != NULL);
        s->is_line_cut = !end;
        if (!is_rest)
            return line;
    }
}
