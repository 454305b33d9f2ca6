/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/sysmacros.h>

#include "disk.h"

#define MAX_LINKS 40 /* as in the kernel */

static const char *empty_if_null(const char *string)
{
    return string ? string : "";
}

bool mounts_parse(int mountinfo, struct mounts *ret)
{
    if (mountinfo < 0)
        return false;
    FILE *file = allocated(fdopen(mountinfo, "r"));
    struct mounts all = {.table = allocated(mnt_new_table())};
    const int r = mnt_table_parse_stream(all.table, file, "mountinfo");
    fclose(file);
    if (r != 0) {
        mounts_fini(&all);
        return false;
    }
    all.items = allocated(calloc((size_t)mnt_table_get_nents(all.table) + 1, sizeof(*all.items)));
    all.end = all.items;
    struct libmnt_iter *each = allocated(mnt_new_iter(MNT_ITER_FORWARD));
    for (struct libmnt_fs *fs; mnt_table_next_fs(all.table, each, &fs) == 0;)
        *all.end++ = (struct mount){.id = mnt_fs_get_id(fs),
                                    .parent_id = mnt_fs_get_parent_id(fs),
                                    .filesystem = mnt_fs_get_devno(fs),
                                    .source = empty_if_null(mnt_fs_get_source(fs)),
                                    .root = empty_if_null(mnt_fs_get_root(fs)),
                                    .target = empty_if_null(mnt_fs_get_target(fs)),
                                    .type = empty_if_null(mnt_fs_get_fstype(fs)),
                                    .entry = fs};
    mnt_free_iter(each);
    *ret = all;
    return true;
}

struct mounts mounts_read(void)
{
    struct mounts all;

    if (!mounts_parse(open("/proc/self/mountinfo", O_RDONLY | O_CLOEXEC), &all))
        _exit(because(OCF_ERR_GENERIC, "cannot read /proc/self/mountinfo: %s", strerror(errno)));
    return all;
}

void mounts_fini(struct mounts *all)
{
    free(all->items);
    mnt_unref_table(all->table);
}

const struct mount *mounts_find_id(const struct mounts *all, int id)
{
    for (const struct mount *m = all->items; m != all->end; m++)
        if (m->id == id)
            return m;
    return NULL;
}

const struct mount *mounts_find_target(const struct mounts *all, const char *target)
{
    for (const struct mount *m = all->items; m != all->end; m++)
        if (strcmp(m->target, target) == 0)
            return m;
    return NULL;
}

/* Follows `path` from the directory `at`, in which "" is the root. realpath() would fail or hang at
 * the mount point of a dead disk. */
static void walk_path(const struct mounts *all, const char *path, char at[PATH_MAX], int *links)
{
    _cleanup_free_ char *names = allocated(strdup(path));
    char next[PATH_MAX], link[PATH_MAX];

    if (*path == '/')
        at[0] = '\0';
    for (char *rest = names, *name; (name = strsep(&rest, "/"));) {
        if (!*name || strcmp(name, ".") == 0)
            continue;
        if (strcmp(name, "..") == 0) {
            char *slash = strrchr(at, '/');
            if (slash)
                *slash = '\0';
            continue;
        }
        if (!*path_format(next, "%s/%s", at, name))
            *links = MAX_LINKS;
        if (*links >= MAX_LINKS)
            return;
        const ssize_t size = mounts_find_target(all, next) ? 0 : readlink(next, link, PATH_MAX - 1);
        if (size <= 0) {
            path_format(at, "%s", next);
            continue;
        }
        link[size] = '\0';
        ++*links;
        walk_path(all, link, at, links);
    }
}

void mounts_resolve_path(const struct mounts *all, const char *path, char ret[PATH_MAX])
{
    int links = 0;

    ret[0] = '\0';
    if (*path && *path != '/')
        walk_path(all, "/proc/self/cwd", ret, &links);
    walk_path(all, path, ret, &links);
    if (links >= MAX_LINKS)
        ret[0] = '\0';
}

dev_t mount_block_device(const struct mount *m)
{
    if (major(m->filesystem) != 0)
        return m->filesystem;
    /* The source of other types proves nothing: a tmpfs can have any name. */
    return strcmp(m->type, "btrfs") == 0 ? block_number(m->source) : 0;
}

bool mount_translate_path(const struct mount *m, const char *path, char ret[PATH_MAX])
{
    const char *rest = m->target[1] ? skip_prefix(path, m->target) : path;

    if (!rest || (*rest && *rest != '/'))
        return false;
    path_format(ret, "%s%s", m->root[1] || !*rest ? m->root : "", rest);
    return true;
}

bool mount_find_place(const struct mounts *all, const struct mount *m, struct mount_place *ret)
{
    const struct mount *parent = mounts_find_id(all, m->parent_id);

    if (!parent || parent == m || !mount_translate_path(parent, m->target, ret->path))
        return false;
    ret->filesystem = parent->filesystem;
    return true;
}

bool mount_is_writable(const struct mount *m)
{
    return mnt_fs_get_option(m->entry, "ro", NULL, NULL) != 0 &&
           mnt_fs_get_option(m->entry, "emergency_ro", NULL, NULL) != 0;
}

int own_proc_directory(void)
{
    static int fd = -1;

    if (fd < 0)
        fd = open("/proc", O_PATH | O_CLOEXEC);
    return fd;
}

/* statx() has the id too, but fails on a file system that has shut down. */
int mount_id_of_file(int fd)
{
    char path[PATH_MAX], text[128] = "";

    if (fd < 0)
        return -1;
    _cleanup_close_ int info =
        openat(own_proc_directory(), path_format(path, "self/fdinfo/%d", fd), O_RDONLY | O_CLOEXEC);
    if (info < 0 || read(info, text, sizeof(text) - 1) < 0)
        return -1;
    const char *field = strstr(text, "mnt_id:");
    return field ? atoi(field + strlen("mnt_id:")) : -1;
}

int mount_id_of_path(const char *path)
{
    _cleanup_close_ int fd = open(path, O_PATH | O_NOFOLLOW | O_CLOEXEC);
    return mount_id_of_file(fd);
}
