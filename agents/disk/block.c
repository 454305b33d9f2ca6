/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <glob.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

#include "base/device_claim.h"
#include "base/device_name.h"
#include "disk.h"

#define READ_SIZE 4096

dev_t block_number(const char *path)
{
    struct stat st;
    return stat(path, &st) == 0 && S_ISBLK(st.st_mode) ? st.st_rdev : 0;
}

/* Searches /dev, for a container without sysfs or with names of its own. */
static bool search_block_node(dev_t device, char ret[PATH_MAX])
{
    _cleanup_(globfree) glob_t nodes = {0};

    glob("/dev/{*,mapper/*,block/*}", GLOB_BRACE, NULL, &nodes);
    for (size_t i = 0; i < nodes.gl_pathc; i++)
        if (block_number(path_format(ret, "%s", nodes.gl_pathv[i])) == device)
            return true;
    return false;
}

bool block_find_path(dev_t device, char ret[PATH_MAX])
{
    char name[NAME_MAX + 1];

    if (device_find_kernel_name(device, name) &&
        block_number(path_format(ret, "/dev/%s", name)) == device)
        return true;
    return search_block_node(device, ret);
}

int block_open(dev_t device, int flags)
{
    char path[PATH_MAX];

    if (!block_find_path(device, path)) {
        const bool is_gone =
            access("/sys/dev/block", F_OK) == 0 && !device_find_kernel_name(device, path);
        return is_gone ? -ENODEV : -ENOENT;
    }
    const int fd = open(path, O_RDONLY | O_CLOEXEC | flags);
    return fd < 0 ? -errno : fd;
}

int block_read_start(dev_t device)
{
    _cleanup_close_ int fd = block_open(device, O_DIRECT);
    int sector_size = 0;

    if (fd < 0)
        return fd;
    ioctl(fd, BLKSSZGET, &sector_size);
    const size_t size = (size_t)MAX(sector_size, READ_SIZE);
    _cleanup_free_ void *data = allocated(aligned_alloc(size, size));
    const ssize_t got = read(fd, data, size);
    if (got < 0)
        return -errno;
    return got > 0 ? 0 : -ENOMEDIUM;
}

bool block_answers_soon(const char *name)
{
    char path[PATH_MAX];
    int ends[2];

    if (pipe2(ends, O_CLOEXEC) < 0)
        return false;
    const pid_t child = fork();
    if (child == 0) {
        close(STDOUT_FILENO); /* the engine waits for the end of the output */
        close(STDERR_FILENO);
        const dev_t device = block_number(path_format(path, "/dev/%s", name));
        _exit(device == 0 || block_read_start(device) < 0);
    }
    close(ends[1]);
    const int ended = poll(&(struct pollfd){.fd = ends[0]}, 1, DEVICE_PATIENCE_MS);
    close(ends[0]);
    return child > 0 && ended > 0 && program_wait(child) == 0;
}

bool block_is_write_protected(dev_t device)
{
    _cleanup_close_ int fd = block_open(device, 0);
    int is_protected = 0;

    return fd >= 0 && ioctl(fd, BLKROGET, &is_protected) == 0 && is_protected;
}

enum superblock block_find_superblock(dev_t device, const char *type)
{
    char name[NAME_MAX + 1];

    if (!device_find_kernel_name(device, name))
        return SUPERBLOCK_UNKNOWN;
    if (device_has_superblock(name))
        return SUPERBLOCK_PRESENT;
    return is_word_of(type, "ext3 ext4 xfs f2fs btrfs") ? SUPERBLOCK_ABSENT : SUPERBLOCK_UNKNOWN;
}

bool block_is_loop_of(dev_t device, const char *image)
{
    char path[PATH_MAX], file[PATH_MAX];

    path_format(path, "/sys/dev/block/%u:%u/loop/backing_file", major(device), minor(device));
    return path_read_line(path, file) && path_is_same_file(file, image);
}

/* Lists the paths in sysfs of the devices directly below this one. */
static glob_t list_lower_devices(const char *name)
{
    char pattern[PATH_MAX];
    glob_t found = {0};

    glob(path_format(pattern, "/sys/class/block/%s/slaves/*", name), 0, NULL, &found);
    return found;
}

static bool is_partition_of(const char *name, const char *disk_name)
{
    char path[PATH_MAX];
    return access(path_format(path, "/sys/class/block/%s/%s/partition", disk_name, name), F_OK) ==
           0;
}

bool block_is_stacked_on(const char *upper_name, const char *lower_name)
{
    _cleanup_(globfree) glob_t below = list_lower_devices(upper_name);

    for (size_t i = 0; i < below.gl_pathc; i++) {
        const char *name = basename(below.gl_pathv[i]);
        /* Multipath claims whole disks, whose partitions stay visible. */
        if (strcmp(name, lower_name) == 0 || is_partition_of(lower_name, name))
            return true;
        if (block_is_stacked_on(name, lower_name))
            return true;
    }
    return is_partition_of(upper_name, lower_name);
}

/* LVM builds an origin on NAME-real alone, and its snapshot on that device and on one for the
 * changed blocks. */
bool block_is_snapshot_of(const char *name, const char *origin_name)
{
    _cleanup_(globfree) glob_t below = list_lower_devices(name);
    _cleanup_(globfree) glob_t below_origin = list_lower_devices(origin_name);
    char path[PATH_MAX], mapped_name[PATH_MAX];

    if (below.gl_pathc != 2 || below_origin.gl_pathc != 1)
        return false;
    const char *real = basename(below_origin.gl_pathv[0]);
    if (!path_read_line(path_format(path, "/sys/class/block/%s/dm/name", real), mapped_name))
        return false;
    return fnmatch("*-real", mapped_name, 0) == 0 && block_is_stacked_on(name, real);
}
