/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <fcntl.h>
#include <linux/btrfs.h>
#include <signal.h>
#include <stdio.h>
#include <sys/file.h>
#include <sys/ioctl.h>
#include <sys/statfs.h>
#include <sys/time.h>
#include <sys/utsname.h>
#include <sys/xattr.h>

#include "disk.h"

#define WRITING_LEVEL 20

/* Returns whether the error is a failure of the file system, and no refusal of the request. */
static bool is_filesystem_failure(int error)
{
    static const int failures[] = {EIO,      EUCLEAN,   ESTALE,    ENODEV,      ESHUTDOWN,
                                   ENOTCONN, EHOSTDOWN, ETIMEDOUT, ECONNABORTED};

    for (size_t i = 0; i < ARRAY_SIZE(failures); i++)
        if (error == failures[i])
            return true;
    return false;
}

/* Returns 0 or -errno. getxattr() notices that ext4 or XFS has shut down, and statfs() reaches the
 * server of a network file system. */
static int ask_filesystem(const char *directory)
{
    struct statfs st;

    if (getxattr(directory, "user.clusport", NULL, 0) < 0 && is_filesystem_failure(errno))
        return -errno;
    if (statfs(directory, &st) < 0 && is_filesystem_failure(errno))
        return -errno;
    return 0;
}

/* Such a btrfs can survive the loss of a device, and becomes read-only if it cannot. */
static bool has_several_devices(const struct mount *m)
{
    struct btrfs_ioctl_fs_info_args info = {0};

    if (strcmp(m->type, "btrfs") != 0)
        return false;
    _cleanup_close_ int fd = open(m->target, O_RDONLY | O_CLOEXEC);
    return fd >= 0 && ioctl(fd, BTRFS_IOC_FS_INFO, &info) == 0 && info.num_devices > 1;
}

static int check_block_device(const struct disk *d, const struct mount *m)
{
    dev_t block = mount_block_device(m);
    struct note note;

    if (block == 0) { /* btrfs names its device by a path, which may be gone */
        note_read(d, &note);
        block = note.block;
    }
    if (block == 0 || has_several_devices(m))
        return OCF_SUCCESS;
    const int r = block_read_start(block);
    if (r == -ENOENT || r == -EACCES || r == -EPERM) /* a container may have no access to it */
        return OCF_SUCCESS;
    if (r < 0)
        return because(OCF_ERR_GENERIC, "cannot read %s, the device of %s: %s; see 'dmesg'",
                       m->source, d->directory, strerror(-r));
    if (note_expects_writes(d) && block_is_write_protected(block))
        return because(OCF_ERR_GENERIC, "%s, the device of %s, has become write-protected",
                       m->source, d->directory);
    return OCF_SUCCESS;
}

static int check_by_writing(const struct disk *d, const struct mount *m)
{
    char path[PATH_MAX], parent[PATH_MAX], first;
    struct utsname machine;

    uname(&machine);
    path_format(path, "%s/%s%s%s%s_%s", m->target, d->statusfile_prefix, d->instance,
                *d->clone_number ? "_" : "", d->clone_number, machine.nodename);
    path_create_directories(path_format(parent, "%.*s", (int)(basename(path) - path), path));
    _cleanup_close_ int fd = open(path, O_RDWR | O_CREAT | O_SYNC | O_NOFOLLOW | O_CLOEXEC, 0644);
    if (fd < 0 || dprintf(fd, "%s\n", d->instance) < 0 || pread(fd, &first, 1, 0) < 0)
        return because(OCF_ERR_GENERIC, "cannot write and read %s: %s", path, strerror(errno));
    return OCF_SUCCESS;
}

static bool is_mount_visible(const struct mounts *all, const struct mount *ours)
{
    const struct mount *shown = mounts_find_id(all, mount_id_of_path(ours->target));

    if (!shown || strcmp(shown->target, ours->target) != 0)
        return false;
    return shown->filesystem == ours->filesystem && strcmp(shown->root, ours->root) == 0;
}

/* The device comes first: a read that hangs there does not keep the mount busy. */
static int run_mount_checks(const struct disk *d, const struct mounts *all,
                            const struct mount *ours)
{
    const int code = check_block_device(d, ours);
    if (code != OCF_SUCCESS)
        return code;
    const int r = ask_filesystem(ours->target);
    if (r < 0)
        return because(OCF_ERR_GENERIC, "the file system at %s has failed: %s; see 'dmesg'",
                       d->directory, strerror(-r));
    if (!is_mount_visible(all, ours))
        return because(OCF_ERR_GENERIC, "another mount hides %s; 'findmnt' lists the mounts",
                       d->directory);
    if (strstr(ours->root, "//deleted"))
        return because(OCF_ERR_GENERIC, "the directory that is bound to %s has been deleted",
                       d->directory);
    if (d->check_level == WRITING_LEVEL && mount_is_writable(ours))
        return check_by_writing(d, ours);
    return OCF_SUCCESS;
}

/* A read from a hung device survives SIGKILL. So a child checks, without the agent's output, and
 * can be left behind. It inherits a lock on the note, for which the next check waits. */
int disk_check_mount(const struct disk *d, const struct mounts *all, const struct mount *ours)
{
    char path[PATH_MAX], reason[PIPE_BUF];
    int ends[2];

    if (note_expects_writes(d) && !mount_is_writable(ours))
        return because(OCF_ERR_GENERIC,
                       "%s has become read-only, as happens after a disk error; see 'dmesg'",
                       d->directory);
    _cleanup_close_ int lock = open(note_path(d, path), O_RDONLY | O_CLOEXEC);
    if (lock >= 0)
        flock(lock, LOCK_EX);
    const pid_t child = pipe(ends) == 0 ? fork() : -1;
    if (child < 0) /* a lack of processes is no failure of the disk */
        return run_mount_checks(d, all, ours);
    if (child == 0) {
        dup2(ends[1], STDOUT_FILENO);
        dup2(ends[1], STDERR_FILENO);
        _exit(run_mount_checks(d, all, ours));
    }
    close(ends[1]);
    for (ssize_t size; (size = read(ends[0], reason, sizeof(reason))) > 0;)
        fwrite(reason, 1, (size_t)size, stderr);
    close(ends[0]);
    return program_wait(child) == OCF_SUCCESS ? OCF_SUCCESS : OCF_ERR_GENERIC;
}

/* The first call leaves a line for an engine that ends the agent at its timeout. */
static void on_half_timeout(int)
{
    static volatile sig_atomic_t calls;
    const bool has_expired = ++calls == 2;
    const char *line = has_expired ? "ocf-exit-reason:the disk does not answer; see 'dmesg'\n"
                                   : "waiting for the disk to answer\n";

    [[maybe_unused]] const ssize_t written = write(STDERR_FILENO, line, strlen(line));
    if (has_expired)
        _exit(OCF_ERR_GENERIC);
}

static void limit_monitor_time(int timeout_ms)
{
    const struct timeval half = {.tv_sec = timeout_ms / 2000, .tv_usec = timeout_ms % 2000 * 500};

    sigaction(SIGALRM, &(struct sigaction){.sa_handler = on_half_timeout, .sa_flags = SA_RESTART},
              NULL);
    setitimer(ITIMER_REAL, &(struct itimerval){.it_value = half, .it_interval = half}, NULL);
}

/* No stop follows a probe that finds nothing, so a probe also looks beyond the directory. */
static int report_missing_mount(const struct disk *d, const struct note *note,
                                const struct mounts *all)
{
    const dev_t block = d->is_poll ? 0 : note_find_block_device(d, note, all, NULL);

    if (block != 0 && device_is_mounted(block, note->type))
        return because(OCF_ERR_GENERIC, "the disk of %s is still mounted elsewhere on this machine",
                       d->directory);
    return because(OCF_NOT_RUNNING,
                   "%s is no longer mounted; something else than the cluster has unmounted it",
                   d->directory);
}

int disk_monitor(const struct disk *d)
{
    char directory[PATH_MAX];
    struct note note;

    note_read(d, &note);
    /* The cluster polls only what it has started, so a poll replaces a note that was removed. */
    if (!note.exists && (!d->is_poll || !*d->device))
        return OCF_NOT_RUNNING;
    limit_monitor_time(d->timeout_ms);
    _cleanup_(mounts_fini) struct mounts all = mounts_read();
    mounts_resolve_path(&all, d->directory, directory);
    const struct mount *ours = note_find_mount(d, &note, &all, directory);
    if (!ours)
        return report_missing_mount(d, &note, &all);
    if (!note.exists)
        note_create(d);
    if (!note.has_details)
        note_record_mount(d, ours);
    else if (strcmp(note.device, d->device) != 0 && !disk_names_mount(d, ours))
        return because(OCF_ERR_GENERIC, "%s is mounted at %s, but Device is now '%s'", note.device,
                       d->directory, d->device);
    const int code = disk_check_mount(d, &all, ours);
    if (code != OCF_SUCCESS)
        return code;
    limit_monitor_time(0); /* the disk has answered */
    return beneath_check_containers(d, ours);
}
