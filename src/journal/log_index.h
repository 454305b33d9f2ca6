/* SPDX-License-Identifier: MIT */
#ifndef JOURNAL_LOG_INDEX_H
#define JOURNAL_LOG_INDEX_H

#include <sys/stat.h>

/* SQLite keeps an index of its log in shared memory, the file -shm. When a process writes to a
 * mapped file, a copy-on-write file system needs a new block, and on a full disk the kernel ends
 * the process (SIGBUS). So on such disks the index is in a memfd instead. The file -shm stays empty
 * and locked:
 *
 * - the writer, or a reader without a writer, has the lock, so programs that do not know of the
 *   memfd find the database locked;
 * - a reader in another process takes the memfd of the writer from /proc.
 *
 * On other disks the same happens at a hole in the file. So the file has all its blocks before it
 * is mapped, and keeps them for the next start. One case is left: on ext3 with small blocks, an
 * index that grows beyond 32 KiB gets holes. */

/* Makes SQLite open the index through this module. May be called more than once. Returns 0 or
 * -errno. */
int log_index_init(void);
/* Sets whether the next index that this thread opens is a writer's. A writer waits until readers
 * without a writer have ended. */
void log_index_set_writer(bool is_writer);
/* Fills in *ret, as stat() does, for the file that has SQLite's locks for an index. */
int log_index_stat(const char *path, struct stat *ret);

#endif
