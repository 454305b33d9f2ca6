/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <sched.h>
#include <stdio.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include "base/map.h"
#include "disk.h"

#define FORCED_TYPES "nfs nfs4 cifs smb3" /* their unmount would wait for a dead server */
#define SERVER_TIMEOUT_MS 10000
#define UNMOUNT_PAUSE_MS 50

/* Says which mounts belong to the resource. */
struct unmount_search {
    const struct mounts *own;
    const struct mount *ours;
    dev_t block;
    struct unmounts found;
    bool includes_private; /* copies count although no unmount propagates to them */
};

/* Finds the path of a mount point within its file system, which is the same in all namespaces.
 * Returns the mount of that file system, or NULL if the search leaves it out. */
static const struct mount *locate_mount_point(const struct unmount_search *s,
                                              const struct mounts *all, const struct mount *m,
                                              char ret[PATH_MAX])
{
    const struct mount *parent = mounts_find_id(all, m->parent_id);
    unsigned long propagation = 0;

    if (!parent)
        return NULL;
    mnt_fs_get_propagation(parent->entry, &propagation);
    if (!s->includes_private && !(propagation & (MS_SHARED | MS_SLAVE)))
        return NULL;
    return mount_translate_path(parent, m->target, ret) ? parent : NULL;
}

static bool is_mount_of_resource(const struct unmount_search *s, const struct mounts *all,
                                 const struct mount *m)
{
    char our_place[PATH_MAX], place[PATH_MAX];

    if (m == s->ours)
        return true;
    if (s->block != 0)
        return mount_block_device(m) == s->block;
    if (!s->ours || m->filesystem != s->ours->filesystem || strcmp(m->root, s->ours->root) != 0)
        return false;
    /* Only the mount point distinguishes a copy of a bind mount from its source. */
    const struct mount *our_parent = locate_mount_point(s, s->own, s->ours, our_place);
    const struct mount *parent = locate_mount_point(s, all, m, place);
    if (!our_parent || !parent)
        return false;
    return parent->filesystem == our_parent->filesystem && strcmp(place, our_place) == 0;
}

static void add_mount_tree(struct unmount_search *s, const struct mounts *all,
                           const struct mount *top, pid_t process)
{
    bool has_children = false;

    if (unmounts_have_id(&s->found, top->id))
        return;
    for (const struct mount *m = all->items; m != all->end; m++) {
        if (m->parent_id == top->id && m != top) {
            add_mount_tree(s, all, m, process);
            has_children = true;
        }
    }
    const bool is_of_device = s->block != 0 && mount_block_device(top) == s->block;
    *APPEND(s->found.items, s->found.count) =
        (struct unmount){.id = top->id,
                         .filesystem = top->filesystem,
                         .process = process,
                         .target = allocated(strdup(top->target)),
                         .must_be_private = has_children && !is_of_device,
                         .needs_force = is_word_of(top->type, FORCED_TYPES)};
}

static void search_namespace(struct unmount_search *s, const struct mounts *all, pid_t process)
{
    for (const struct mount *m = all->items; m != all->end; m++)
        if (is_mount_of_resource(s, all, m))
            add_mount_tree(s, all, m, process);
}

static int open_namespace_of(pid_t process)
{
    char path[PATH_MAX];

    return openat(own_proc_directory(), path_format(path, "%d/ns/mnt", process),
                  O_RDONLY | O_CLOEXEC);
}

static bool enter_namespace_of(pid_t process)
{
    _cleanup_close_ int fd = open_namespace_of(process);

    return fd >= 0 && setns(fd, CLONE_NEWNS) == 0;
}

/* Opens the table from inside the namespace: that of a process ends at its chroot. */
static int open_mountinfo_of(pid_t process)
{
    _cleanup_close_ int home = open("/proc/self/ns/mnt", O_RDONLY | O_CLOEXEC);
    _cleanup_close_ int root = open("/", O_PATH | O_CLOEXEC);

    if (home < 0 || root < 0 || !enter_namespace_of(process))
        return -1;
    const int fd = openat(own_proc_directory(), "self/mountinfo", O_RDONLY | O_CLOEXEC);
    if (setns(home, CLONE_NEWNS) < 0 || fchdir(root) < 0 || chroot(".") < 0 || chdir("/") < 0)
        _exit(because(OCF_ERR_GENERIC, "cannot leave a mount namespace: %s", strerror(errno)));
    return fd;
}

bool mounts_read_namespace(pid_t process, struct mounts *ret)
{
    return mounts_parse(open_mountinfo_of(process), ret);
}

ino_t mount_namespace_of(pid_t process)
{
    char path[PATH_MAX];
    struct stat st;

    return stat(path_format(path, "/proc/%d/ns/mnt", process), &st) == 0 ? st.st_ino : 0;
}

void namespaces_visit_others(void (*visit)(const struct mount_namespace *n, void *data), void *data)
{
    _cleanup_(proc_list_close) struct proc_list processes = {0};
    struct map *seen = allocated(map_create());
    const ino_t own = mount_namespace_of(getpid());

    proc_list_open(&processes);
    for (pid_t pid; (pid = proc_list_next(&processes));) {
        _cleanup_(mounts_fini) struct mounts all = {0};
        const ino_t each = mount_namespace_of(pid);
        if (each == own || map_get_number(seen, each))
            continue;
        /* While the namespace is open, no new one gets its id. */
        _cleanup_close_ int held = open_namespace_of(pid);
        if (held < 0 || !mounts_read_namespace(pid, &all))
            continue;
        visit(&(struct mount_namespace){.id = each, .process = pid, .mounts = &all}, data);
        map_put_number(seen, each, seen); /* a failure only repeats the visit */
    }
    map_destroy(seen);
}

static void on_namespace_with_mounts(const struct mount_namespace *n, void *search)
{
    search_namespace(search, n->mounts, n->process);
}

static void mark_bystanders(struct unmount_search *s)
{
    for (size_t i = 0; i < s->found.count; i++) {
        struct unmount *u = &s->found.items[i];
        const struct mount *leaving = mounts_find_id(s->own, u->id);
        for (const struct mount *m = s->own->items; leaving && m != s->own->end; m++)
            if (m->filesystem == leaving->filesystem && !unmounts_have_id(&s->found, m->id))
                u->has_bystander = true;
    }
}

struct unmounts unmounts_list(const struct mounts *own, const struct mount *ours, dev_t block,
                              bool in_all_namespaces)
{
    struct unmount_search s = {.own = own, .ours = ours, .block = block};

    search_namespace(&s, own, 0);
    mark_bystanders(&s);
    if (in_all_namespaces)
        namespaces_visit_others(on_namespace_with_mounts, &s);
    return s.found;
}

struct unmounts unmounts_list_copies(const struct mounts *own, const struct mount *ours)
{
    struct unmount_search s = {.own = own, .ours = ours, .includes_private = true};

    namespaces_visit_others(on_namespace_with_mounts, &s);
    return s.found;
}

bool unmounts_have_id(const struct unmounts *list, int id)
{
    for (size_t i = 0; i < list->count; i++)
        if (list->items[i].id == id)
            return true;
    return false;
}

void unmounts_fini(struct unmounts *list)
{
    for (size_t i = 0; i < list->count; i++)
        free(list->items[i].target);
    free(list->items);
}

/* After `mount --rbind /dev DISK/dev`, the unmount of DISK/dev/pts would propagate to /dev/pts. */
static void stop_propagation(const struct unmount *u)
{
    mount(NULL, u->target, NULL, MS_REC | MS_PRIVATE, NULL);
}

static void remove_mount(const struct unmount *u)
{
    _cleanup_free_ char *output = NULL;

    if (strcmp(u->target, "/") == 0) /* the kernel would make it read-only instead */
        return;
    if (u->process != 0) { /* the programs of another namespace are not trusted */
        umount2(u->target, UMOUNT_NOFOLLOW);
        return;
    }
    const char *force = u->needs_force && !u->has_bystander ? "--force" : "--";
    program_run((const char *[]){"umount", "--no-canonicalize", force, u->target, NULL}, &output);
}

static bool is_still_mounted(const struct unmount *u)
{
    _cleanup_(mounts_fini) struct mounts all = {0};

    if (u->process == 0)
        all = mounts_read();
    else if (!mounts_read_namespace(u->process, &all))
        return false;
    const struct mount *m = mounts_find_id(&all, u->id);
    return m && m->filesystem == u->filesystem;
}

/* After the mount is gone, NFS 4 waits minutes for a dead server to end the session. The child is
 * then left behind. */
static void await_network_unmount(const struct unmount *u, pid_t child)
{
    for (int waited_ms = 0; waitpid(child, NULL, WNOHANG) == 0; waited_ms += UNMOUNT_PAUSE_MS) {
        if (waited_ms >= SERVER_TIMEOUT_MS && !is_still_mounted(u))
            return;
        poll(NULL, 0, UNMOUNT_PAUSE_MS);
    }
}

/* Acts in the mount's namespace, unless its path leads to another mount. A child does that, so the
 * agent stays killable when the disk hangs. */
static void act_on_mount(const struct unmount *u, void (*act)(const struct unmount *u))
{
    const pid_t child = fork();

    if (child > 0 && u->needs_force)
        await_network_unmount(u, child);
    else if (child > 0)
        program_wait(child);
    if (child != 0)
        return;
    const int null = open("/dev/null", O_WRONLY | O_CLOEXEC);
    if (null >= 0) { /* the engine waits for the end of the output */
        dup2(null, STDOUT_FILENO);
        dup2(null, STDERR_FILENO);
    }
    if (u->process != 0 && !enter_namespace_of(u->process))
        _exit(1);
    const int id = mount_id_of_path(u->target);
    /* A stale network mount refuses even to be looked up. */
    if (id == u->id || (id < 0 && u->needs_force))
        act(u);
    _exit(0);
}

void unmounts_run(const struct unmounts *list, bool is_last_resort)
{
    for (size_t i = 0; i < list->count; i++)
        if (list->items[i].must_be_private)
            act_on_mount(&list->items[i], stop_propagation);
    for (size_t i = 0; i < list->count; i++) {
        struct unmount u = list->items[i];
        if (is_last_resort)
            u.has_bystander = false;
        act_on_mount(&u, remove_mount);
    }
}

static void move_directory_entries(const char *from, int to)
{
    const int fd = open(from, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);

    if (fd < 0)
        return;
    DIR *entries = allocated(fdopendir(fd));
    for (const struct dirent *e; (e = readdir(entries));)
        if (!is_word_of(e->d_name, ". .."))
            renameat2(fd, e->d_name, to, e->d_name, RENAME_NOREPLACE);
    closedir(entries);
}

void unmount_by_replacing(const char *directory)
{
    const int flags = O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC;
    _cleanup_close_ int old = open(directory, flags);
    char path[PATH_MAX];
    struct stat st;

    if (old < 0 || fstat(old, &st) < 0 || !mkdtemp(path_format(path, "%s.XXXXXX", directory)))
        return;
    _cleanup_close_ int fresh = open(path, flags);
    if (fresh >= 0 && fchown(fresh, st.st_uid, st.st_gid) == 0 && fchmod(fresh, st.st_mode) == 0) {
        move_directory_entries(directory, fresh);
        if (rename(path, directory) == 0)
            return;
        move_directory_entries(path, old);
    }
    rmdir(path);
}
