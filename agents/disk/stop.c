/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <sys/ioctl.h>

#include "base/clock.h"
#include "disk.h"

#ifndef FITHAW /* its header conflicts with <sys/mount.h> in some versions of glibc */
#define FITHAW _IOWR('X', 120, int)
#endif

#define DEFAULT_TIMEOUT_MS 20000
#define FAST_TIMEOUT_MS 6000
#define HANGUP_TIMEOUT_MS 2000
#define MIN_PAUSE_MS 10
#define MAX_PAUSE_MS 1000
#define MIN_KILLING_ROUNDS 3      /* on a busy machine one round can use up the time */
#define ROUNDS_BEFORE_REPLACING 8 /* a namespace needs a moment to go after its last process */

struct disk_stop {
    const struct disk *disk;
    const struct mounts *original; /* our table at the beginning */
    struct note note;
    char directory[PATH_MAX];
    dev_t block;           /* 0 if only our own mount has to go */
    bool can_probe_device; /* an exclusive open tells whether it is mounted */
    bool must_end_holders; /* unmounting has not freed the disk in other namespaces */
    struct users signalled;
};

static struct unmounts list_remaining_mounts(const struct disk_stop *s, bool in_all_namespaces)
{
    _cleanup_(mounts_fini) struct mounts all = mounts_read();
    const struct mount *ours = note_find_mount(s->disk, &s->note, &all, s->directory);

    return unmounts_list(&all, ours, s->block, in_all_namespaces);
}

/* The last user of a detached mount unmounts it while it exits. By then sysfs no longer shows the
 * file system, so its claim would pass for that of any program that has the device open. */
static bool may_user_be_unmounting(const struct disk_stop *s)
{
    for (size_t i = 0; i < s->signalled.count; i++) {
        const struct user *u = &s->signalled.items[i];
        struct proc_stat now;
        if (!proc_read_stat(u->pid, &now) || now.start_ticks != u->stat.start_ticks)
            continue;
        if (now.is_zombie && !proc_has_active_thread(u->pid))
            continue;
        _cleanup_close_ int claim = block_open(s->block, O_EXCL);
        return claim == -EBUSY;
    }
    return false;
}

static bool is_disk_offline(const struct disk_stop *s)
{
    const bool needs_all_tables = s->block != 0 && !s->can_probe_device;
    _cleanup_(unmounts_fini) struct unmounts left = list_remaining_mounts(s, needs_all_tables);

    if (left.count > 0)
        return false;
    if (s->block == 0)
        return true;
    return !may_user_be_unmounting(s) && !device_is_mounted(s->block, s->note.type);
}

/* A frozen file system outlives its last mount, and its writers cannot be killed. */
static void thaw_filesystem(const struct mount *ours)
{
    if (skip_prefix(ours->type, "fuse") || mount_id_of_path(ours->target) != ours->id)
        return;
    _cleanup_close_ int fd = open(ours->target, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd >= 0)
        ioctl(fd, FITHAW, 0);
}

/* Spares the usual stop the search of all processes. Force would give users errors before they have
 * had their signal. */
static void unmount_if_alone(const struct disk_stop *s)
{
    _cleanup_(unmounts_fini) struct unmounts mounts = list_remaining_mounts(s, false);

    if (mounts.count == 1 && !mounts.items[0].needs_force)
        unmounts_run(&mounts, false);
}

static struct users find_remaining_users(const struct disk_stop *s)
{
    _cleanup_(unmounts_fini) struct unmounts before = list_remaining_mounts(s, true);
    _cleanup_(users_fini) struct users found = users_find(&before, s->block);
    /* A mount may have gone during the search, and the kernel reuses its id at once. */
    _cleanup_(unmounts_fini) struct unmounts after = list_remaining_mounts(s, true);
    struct users confirmed = {0};

    for (size_t i = 0; i < found.count; i++)
        if (found.items[i].mount_id == 0 || unmounts_have_id(&after, found.items[i].mount_id))
            *APPEND(confirmed.items, confirmed.count) = found.items[i];
    containers_add_users((struct container_search){.original = s->original,
                                                   .directory = s->directory,
                                                   .block = s->block,
                                                   .includes_holders = s->must_end_holders,
                                                   .users = &confirmed});
    return confirmed;
}

/* An interactive shell ignores SIGTERM. It passes SIGHUP on to its jobs, so it must be idle. */
static void hang_up_idle_shell(const struct disk *d, struct user *shell)
{
    const int64_t now_ms = clock_now_ms(CLOCK_MONOTONIC);

    if (shell->hung_up_ms == 0) {
        shell->hung_up_ms = now_ms;
        user_signal(shell, "HUP", SIGHUP);
    } else if (now_ms - shell->hung_up_ms >= HANGUP_TIMEOUT_MS) {
        user_signal(shell, d->kill_signals, SIGKILL);
    }
}

static void signal_disk_users(struct disk_stop *s, const struct users *users, bool must_kill)
{
    for (size_t i = 0; i < users->count; i++) {
        const struct user *u = &users->items[i];
        if (u->is_protected)
            continue;
        struct user *signalled = users_find_same(&s->signalled, u);
        if (!signalled) {
            *APPEND(s->signalled.items, s->signalled.count) = *u;
            user_signal(u, s->disk->term_signals, SIGTERM);
            user_signal(u, "CONT", SIGCONT); /* a suspended program cannot shut down */
        } else if (user_is_idle_shell(u, users)) {
            hang_up_idle_shell(s->disk, signalled);
        }
        if (must_kill)
            user_signal(u, s->disk->kill_signals, SIGKILL);
    }
}

/* Frees the copies in user namespaces and in namespaces without a process. */
static void replace_mount_point(const struct disk_stop *s)
{
    _cleanup_(mounts_fini) struct mounts all = mounts_read();

    for (const struct mount *m = all.items; m != all.end; m++)
        if (strcmp(m->target, s->directory) == 0 || path_is_below(m->target, s->directory))
            return;
    unmount_by_replacing(s->directory);
}

/* While a mount of ours stays, the stop fails whatever becomes of the other namespaces. */
static bool may_end_holders(const struct disk_stop *s)
{
    _cleanup_(unmounts_fini) struct unmounts own = list_remaining_mounts(s, false);

    return s->disk->may_end_processes && own.count == 0;
}

static int explain_stop_failure(const struct disk_stop *s, const struct users *users)
{
    _cleanup_(unmounts_fini) struct unmounts left = list_remaining_mounts(s, true);
    _cleanup_free_ char *names = users_summarize(users);
    const struct unmount *first = left.items;

    if (users->count > 0)
        return because(OCF_ERR_GENERIC, "%s stays mounted, because these programs use it: %s",
                       s->directory, names);
    if (!first)
        return because(OCF_ERR_GENERIC,
                       "the disk of %s is still in use, as by an overlay, a lazy unmount or a "
                       "namespace without processes",
                       s->directory);
    if (first->process != 0)
        return because(OCF_ERR_GENERIC, "%s stays mounted in the namespace of process %d, at %s",
                       s->directory, first->process, first->target);
    if (mount_id_of_path(first->target) != first->id)
        return because(OCF_ERR_GENERIC, "%s stays mounted, because another mount hides it",
                       first->target);
    return because(OCF_ERR_GENERIC,
                   "%s stays mounted; a loop device, a swap file or an NFS export may use it",
                   first->target);
}

static int64_t stop_time_limit_ms(const struct disk *d)
{
    const int timeout_ms = d->timeout_ms > 0 ? d->timeout_ms : DEFAULT_TIMEOUT_MS;
    return d->stops_fast ? MIN(timeout_ms, FAST_TIMEOUT_MS) : timeout_ms;
}

/* Users get half of the time to exit, and keep all mounts meanwhile. The last tenth is left for
 * reporting a failure. */
static int unmount_until_offline(struct disk_stop *s)
{
    const int64_t began_ms = clock_now_ms(CLOCK_MONOTONIC), limit_ms = stop_time_limit_ms(s->disk);
    unsigned idle_rounds = 0, killing_rounds = 0;

    while (!is_disk_offline(s)) {
        const int64_t elapsed_ms = clock_now_ms(CLOCK_MONOTONIC) - began_ms;
        const bool must_kill = elapsed_ms >= limit_ms / 2;
        _cleanup_(users_fini) struct users users = find_remaining_users(s);

        if (users.count > 0 && !s->disk->may_end_processes)
            return explain_stop_failure(s, &users);
        signal_disk_users(s, &users, must_kill);
        if (users.count == 0 || must_kill) {
            _cleanup_(unmounts_fini) struct unmounts mounts = list_remaining_mounts(s, true);
            unmounts_run(&mounts, must_kill);
        }
        if (is_disk_offline(s))
            break;
        idle_rounds = users.count == 0 ? idle_rounds + 1 : 0;
        if (idle_rounds > 0 && idle_rounds % ROUNDS_BEFORE_REPLACING == 0) {
            replace_mount_point(s);
            s->must_end_holders = may_end_holders(s);
        }
        if (must_kill)
            killing_rounds++;
        if (elapsed_ms >= limit_ms * 9 / 10 && killing_rounds >= MIN_KILLING_ROUNDS)
            return explain_stop_failure(s, &users);
        poll(NULL, 0, (int)MIN(MIN_PAUSE_MS + elapsed_ms / 20, MAX_PAUSE_MS));
    }
    return OCF_SUCCESS;
}

int disk_stop(const struct disk *d)
{
    struct disk_stop s = {.disk = d};

    note_read(d, &s.note);
    if (!s.note.exists)
        return OCF_SUCCESS;
    _cleanup_(mounts_fini) struct mounts all = mounts_read();
    s.original = &all;
    mounts_resolve_path(&all, s.note.has_details ? s.note.directory : d->directory, s.directory);
    const struct mount *ours = note_find_mount(d, &s.note, &all, s.directory);
    if (ours && !s.note.has_details) {
        note_record_mount(d, ours);
        note_read(d, &s.note);
    }
    s.block = note_find_block_device(d, &s.note, &all, ours);
    /* While the device is open, no other disk or image gets its number. */
    _cleanup_close_ int device = s.block != 0 ? block_open(s.block, 0) : -1;
    s.can_probe_device = device >= 0;
    [[maybe_unused]] const int r = chdir("/");
    if (ours && s.block != 0)
        thaw_filesystem(ours);
    if (d->may_end_processes)
        unmount_if_alone(&s);
    const int code = unmount_until_offline(&s);
    _cleanup_free_ char *names = users_summarize(&s.signalled);
    users_fini(&s.signalled);
    if (code != OCF_SUCCESS)
        return code;
    if (ours && s.block == 0 && mount_block_device(ours) != 0) {
        /* The stop of the disk below this bind would take a leftover copy for a volume. */
        _cleanup_(unmounts_fini) struct unmounts copies = unmounts_list_copies(&all, ours);
        unmounts_run(&copies, false);
    }
    note_remove(d);
    if (*names)
        because(OCF_SUCCESS, "these programs used %s and were terminated: %s", s.directory, names);
    return OCF_SUCCESS;
}
