/* SPDX-License-Identifier: MIT */
#include "base/disk.h"

#include <linux/magic.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/vfs.h>

#include "base/macro.h"

#ifndef XFS_SUPER_MAGIC
#define XFS_SUPER_MAGIC 0x58465342
#endif

bool disk_writes_in_place(const char *path)
{
    /* An overlay, the root of most containers, writes to a file system of the host: nearly always
     * ext4 or XFS. */
    static const uint32_t in_place[] = {EXT4_SUPER_MAGIC, XFS_SUPER_MAGIC, TMPFS_MAGIC, RAMFS_MAGIC,
                                        OVERLAYFS_SUPER_MAGIC};
    struct statfs st;
    if (statfs(path, &st) < 0)
        return false;
    for (size_t i = 0; i < ARRAY_SIZE(in_place); i++)
        if ((uint32_t)st.f_type == in_place[i])
            return true;
    return false;
}
