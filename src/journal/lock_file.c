/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>

#include "base/text.h"
#include "journal/internal.h"

/* The file `<path>-lock` has what the journal cannot say about itself. Its lock admits one writer,
 * its first line says that a journal was created, and its second line is the mark. The mark is
 * never synced, so it may be behind the journal, but never ahead. */

static const char first_line[] =
    "A journal was created beside this file. To start with an empty cluster, remove both.\n";
#define MARK_OFFSET ((off_t)sizeof(first_line) - 1)
#define MARK_SIZE 160

/* A correct mode is left alone, because a change fails where a quota is exceeded. */
int journal_restrict_mode(const char *path)
{
    struct stat st;
    if (stat(path, &st) < 0)
        return errno == ENOENT ? 0 : -errno;
    if (!S_ISREG(st.st_mode)) /* a link may lead to a device that all users need */
        return 0;
    return (st.st_mode & 07777) != JOURNAL_FILE_MODE && chmod(path, JOURNAL_FILE_MODE) < 0 ? -errno
                                                                                           : 0;
}

/* Two writers would give the same revision to different changes, and SQLite locks the database only
 * during a transaction. */
int journal_lock(const char *path)
{
    _cleanup_free_ char *name = text_format("%s-lock", path);
    if (!name)
        return -ENOMEM;
    _cleanup_close_ int fd =
        open(name, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, JOURNAL_FILE_MODE);
    int r = fd < 0 ? -errno : journal_restrict_mode(name);
    if (r < 0)
        return r;
    if (flock(fd, LOCK_EX | LOCK_NB) < 0)
        return errno == EWOULDBLOCK ? -EBUSY : -errno;
    return TAKE_FD(fd);
}

int journal_note_created(struct journal *j, const char *path)
{
    if (j->was_created)
        return 0;
    j->was_created =
        pwrite(j->lock_fd, first_line, MARK_OFFSET, 0) == MARK_OFFSET && fsync(j->lock_fd) == 0;
    return journal_sync_folder(path);
}

/* Writes the line of a mark, which ends with its own checksum. Returns its length, which is always
 * the same. */
static size_t format_mark(const struct journal_mark *m, char line[MARK_SIZE])
{
    size_t size = (size_t)snprintf(line, MARK_SIZE,
                                   "revision %020" PRIu64 " commit %020" PRIu64
                                   " journal %016" PRIx64 " history %016" PRIx64,
                                   m->revision, m->commits, m->id, m->history);
    return size + (size_t)snprintf(line + size, MARK_SIZE - size, " %016" PRIx64 "\n",
                                   journal_checksum_bytes(line, size));
}

void journal_write_mark(const struct journal *j)
{
    const struct journal_mark mark = {j->span.last, j->seal.commits, j->seal.id, j->seal.history};
    char line[MARK_SIZE];
    if (!j->was_created)
        return;
    const ssize_t ignored = pwrite(j->lock_fd, line, format_mark(&mark, line), MARK_OFFSET);
    (void)ignored; /* an old or broken mark claims nothing that is wrong */
}

void journal_forget_mark(const char *path)
{
    _cleanup_free_ char *name = text_format("%s-lock", path);
    _cleanup_close_ int fd = name ? open(name, O_WRONLY | O_CLOEXEC | O_NOFOLLOW) : -1;
    const ssize_t ignored =
        fd < 0 || lseek(fd, 0, SEEK_END) <= MARK_OFFSET ? 0 : ftruncate(fd, MARK_OFFSET);
    (void)ignored; /* see journal_check_mark() */
}

int journal_read_mark(struct journal *j, const char *path, struct journal_mark *ret)
{
    _cleanup_free_ char *name = text_format("%s-lock", path);
    char line[MARK_SIZE] = "", sound[MARK_SIZE];
    struct journal_mark m;
    struct stat st;
    if (!name)
        return -ENOMEM;
    j->was_created = stat(name, &st) < 0 ? errno != ENOENT : st.st_size > 0;
    _cleanup_close_ int fd = open(name, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
    const bool is_readable = fd >= 0 && pread(fd, line, sizeof(line) - 1, MARK_OFFSET) > 0 &&
                             sscanf(line,
                                    "revision %20" SCNu64 " commit %20" SCNu64 " journal %16" SCNx64
                                    " history %16" SCNx64,
                                    &m.revision, &m.commits, &m.id, &m.history) == 4 &&
                             memcmp(line, sound, format_mark(&m, sound)) == 0;
    *ret = is_readable ? m : (struct journal_mark){0};
    return 0;
}

/* It counts commits, because those without a change are acknowledged too: a promise to other nodes,
 * for example. Even if journal_forget_mark() did not reach the disk, a restore and a recovery put a
 * journal with another id and another history in place, about which the mark says nothing. */
int journal_check_mark(struct journal *j, const struct journal_mark *mark)
{
    if (j->seal.commits >= mark->commits || j->is_unsealed ||
        (j->seal.id != mark->id && j->seal.history != mark->history))
        return 0;
    return j->span.last < mark->revision
               ? journal_note_damage(
                     j,
                     "acknowledged changes are missing: it ends at revision %" PRIu64
                     ", and had reached %" PRIu64,
                     j->span.last, mark->revision)
               : journal_note_damage(j,
                                     "acknowledged commits after revision %" PRIu64 " are missing",
                                     j->span.last);
}
