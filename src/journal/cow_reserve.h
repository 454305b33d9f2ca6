/* SPDX-License-Identifier: MIT */
#ifndef JOURNAL_COW_RESERVE_H
#define JOURNAL_COW_RESERVE_H

/* On a copy-on-write file system a journal needs new blocks also for what it overwrites, so the
 * blocks that its files have do not help it on a full disk. Such a disk also gets a file of random
 * bytes in the folder `<journal>-spare`. The journal frees its blocks piece by piece when a commit
 * finds no space. On other disks there is no such folder. */

/* Frees a piece of the file. Returns whether there was one. */
bool cow_reserve_release(const char *journal_path);
/* Restores the full size of the file. Returns 0 or -errno, such as -ENOSPC. */
int cow_reserve_fill(const char *journal_path);
/* Removes the file and its folder. Returns 0 or -errno. */
int cow_reserve_remove(const char *journal_path);

#endif
