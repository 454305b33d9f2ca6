/* SPDX-License-Identifier: MIT */
#include "service/node/boot_mark.h"

#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "agent/scratch.h"
#include "base/macro.h"

#define MARK "boot"

static int open_mark_folder(const char *state_dir)
{
    return open(state_dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
}

bool boot_mark_is_left_over(const char *state_dir)
{
    char boot[SCRATCH_BOOT_NAME_SIZE], marked[SCRATCH_BOOT_NAME_SIZE] = "";
    _cleanup_close_ int folder = open_mark_folder(state_dir);
    _cleanup_close_ int fd = folder < 0 ? -1 : openat(folder, MARK, O_RDONLY | O_CLOEXEC);
    return fd >= 0 && read(fd, marked, sizeof(marked) - 1) > 0 &&
           scratch_boot_name(state_dir, boot) && strcmp(boot, marked) != 0;
}

void boot_mark_write(const char *state_dir)
{
    char boot[SCRATCH_BOOT_NAME_SIZE];
    _cleanup_close_ int folder = open_mark_folder(state_dir);
    if (folder < 0)
        return;
    _cleanup_close_ int fd = openat(folder, MARK, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    if (fd < 0 || !scratch_boot_name(state_dir, boot) ||
        write(fd, boot, strlen(boot)) != (ssize_t)strlen(boot) || fsync(fd) < 0)
        unlinkat(folder, MARK, 0);
    fsync(folder);
}

void boot_mark_remove(const char *state_dir)
{
    _cleanup_close_ int folder = open_mark_folder(state_dir);
    if (folder >= 0 && unlinkat(folder, MARK, 0) == 0)
        fsync(folder);
}
