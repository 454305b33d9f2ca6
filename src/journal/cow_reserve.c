/* SPDX-License-Identifier: MIT */
#include "journal/cow_reserve.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <linux/btrfs.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/disk.h"
#include "base/macro.h"
#include "base/text.h"

#define SPARE_SIZE (16 << 20)
#define PIECE (2 << 20)
#define CHUNK (64 << 10)

/* Creates the folder, on btrfs as a subvolume: a snapshot would keep the blocks that the file gives
 * up, but it leaves out subvolumes. */
static int create_spare_folder(const char *folder)
{
    struct btrfs_ioctl_vol_args subvolume = {0};
    _cleanup_free_ char *of_parent = strdup(folder), *of_name = strdup(folder);
    if (!of_parent || !of_name)
        return -ENOMEM;
    _cleanup_close_ int parent = open(dirname(of_parent), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    const char *name = basename(of_name);
    if (parent >= 0 && strlen(name) < sizeof(subvolume.name)) {
        snprintf(subvolume.name, sizeof(subvolume.name), "%s", name);
        if (ioctl(parent, BTRFS_IOC_SUBVOL_CREATE, &subvolume) == 0)
            return chmod(folder, 0700) < 0 ? -errno : 0;
    }
    return mkdir(folder, 0700) < 0 && errno != EEXIST ? -errno : 0;
}

static int open_spare_file(const char *journal_path, bool create)
{
    _cleanup_free_ char *folder = text_format("%s-spare", journal_path);
    _cleanup_free_ char *name = text_format("%s-spare/blocks", journal_path);
    const int flags = O_RDWR | O_CLOEXEC | O_NOFOLLOW | (create ? O_CREAT : 0);
    if (!folder || !name)
        return -ENOMEM;
    int fd = open(name, flags, 0600);
    if (fd < 0 && create) {
        rmdir(folder); /* a restored snapshot has a folder here that accepts no files */
        int r = create_spare_folder(folder);
        if (r < 0)
            return r;
        fd = open(name, flags, 0600);
    }
    return fd < 0 ? -errno : fd;
}

bool cow_reserve_release(const char *journal_path)
{
    struct stat st;
    _cleanup_close_ int fd = open_spare_file(journal_path, false);
    if (fd < 0 || fstat(fd, &st) < 0 || st.st_size == 0)
        return false;
    /* The blocks are free only after the file system has stored the new size. */
    return ftruncate(fd, MAX(st.st_size - PIECE, 0)) == 0 && syncfs(fd) == 0;
}

int cow_reserve_fill(const char *journal_path)
{
    struct stat st;
    if (disk_writes_in_place(journal_path))
        return 0;
    _cleanup_free_ uint8_t *chunk = malloc(CHUNK);
    _cleanup_close_ int fd = open_spare_file(journal_path, true);
    if (!chunk || fd < 0)
        return chunk ? fd : -ENOMEM;
    if (fstat(fd, &st) < 0)
        return -errno;
    if (st.st_size >= SPARE_SIZE)
        return 0;
    for (off_t at = st.st_size; at < SPARE_SIZE; at += CHUNK) {
        /* Random bytes take their full space even if the file system compresses. */
        if (getrandom(chunk, CHUNK, 0) != CHUNK)
            return -EIO;
        const ssize_t written = pwrite(fd, chunk, CHUNK, at);
        if (written != CHUNK)
            return written < 0 ? -errno : -ENOSPC;
    }
    return fsync(fd) < 0 ? -errno : 0;
}

int cow_reserve_remove(const char *journal_path)
{
    _cleanup_free_ char *folder = text_format("%s-spare", journal_path);
    _cleanup_free_ char *name = text_format("%s-spare/blocks", journal_path);
    if (!folder || !name)
        return -ENOMEM;
    if ((unlink(name) < 0 && errno != ENOENT) || (rmdir(folder) < 0 && errno != ENOENT))
        return -errno;
    return 0;
}
