/* SPDX-License-Identifier: MIT */
#ifndef REPLAY_FILES_FILE_STREAM_H
#define REPLAY_FILES_FILE_STREAM_H

#include <stdint.h>

#include <archive.h>
#include <glib.h>

/* A stream yields the bytes of a file, or the unpacked content of another stream. Each stream
 * removes only one layer of compression or archiving, so that the bytes of every layer are counted:
 * libarchive alone would unpack nested layers without a limit. */

#define FREE_UNPACKED_MB 256    /* this much may always be unpacked */
#define MAX_UNPACKED_RATIO 1000 /* each byte that is read from a file allows this many more */
#define MEMBER_COST 2048        /* a member of an archive counts as this many more bytes */

enum packing { PACKING_NONE, PACKING_COMPRESSED, PACKING_ARCHIVE };

struct file_stream {
    int fd;                  /* is read if `archive` is NULL */
    struct archive *archive; /* unpacks `below` */
    struct file_stream *below;
    unsigned depth;     /* number of streams below */
    int64_t *allowance; /* bytes that may still be unpacked; all streams fail if it is negative */
    char *failure;      /* why the stream has ended early, or NULL */
    size_t unread;      /* number of valid bytes in `block` */
    size_t line_start;  /* offset in `block` of the first byte not yet returned as a line */
    bool is_line_cut;   /* the next bytes are the rest of a long line */
    char block[65536];
};

/* Does not take over the descriptor. */
struct file_stream *file_stream_open(int fd, int64_t *allowance);
/* Returns the content of a compressed stream, or a stream for the members of an archive. */
struct file_stream *file_stream_unpack(struct file_stream *below);
void file_stream_free(struct file_stream *s);

/* Tells from the first bytes of a file or member how it is packed. */
enum packing file_stream_detect_packing(struct file_stream *s);
/* Advances to the next member of an archive. The returned entry always has a path name. Returns
 * NULL at the end and after a failure. */
struct archive_entry *file_stream_next_member(struct file_stream *s);
/* Skips the rest of the current member. Call it at most once per member. */
void file_stream_skip_member(struct file_stream *s);
/* Returns the rest of a file or member. It stops when it has more than `limit` bytes. */
GString *file_stream_read_all(struct file_stream *s, size_t limit);
/* Returns the next line without its newline, or NULL at the end. It is cut to the size of the
 * block, and valid until the next call. */
const char *file_stream_read_line(struct file_stream *s, size_t *ret_size);

typedef struct file_stream file_stream_t;
G_DEFINE_AUTOPTR_CLEANUP_FUNC(file_stream_t, file_stream_free)

#endif
