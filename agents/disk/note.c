/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <stdio.h>
#include <sys/stat.h>

#include "base/clock.h"
#include "disk.h"

/* Without a note the resource is stopped, and the agent touches nothing. A start creates the note
 * first, so that no mount lacks an owner, whenever the agent is killed. A boot removes it.
 *
 * The details follow after the mount. They identify it without reading a disk, also when the label
 * or the device is gone. A note stays empty on a full disk, and releases up to 1.2 wrote only empty
 * ones: then the parameters identify the mount. A second note says that it was writable.
 *
 * A note outlasts an unmount by hand, and another resource may then mount the disk. So what several
 * notes describe belongs to the latest. */

#define NOTE_PATH "%s/physical-disk-%s.started"

char *note_path(const struct disk *d, char ret[PATH_MAX])
{
    return path_format(ret, NOTE_PATH, d->notes_directory, d->instance);
}

static char *writable_note_path(const struct disk *d, char ret[PATH_MAX])
{
    char path[PATH_MAX];
    return path_format(ret, "%s.writable", note_path(d, path));
}

static void read_note_details(const char *path, struct note *n)
{
    unsigned long long filesystem = 0, block = 0;
    struct stat st;
    char rest;

    FILE *file = fopen(path, "re");
    if (!file)
        return;
    /* A name with a newline leaves a rest, and the note counts as empty. */
    n->has_details = fscanf(file, "%llu %llu %63s %4095[^\n] %4095[^\n] %c", &filesystem, &block,
                            n->type, n->device, n->directory, &rest) == 5;
    n->filesystem = filesystem;
    n->block = block;
    if (n->has_details && fstat(fileno(file), &st) == 0)
        n->mounted_ns = st.st_mtim.tv_sec * NS_PER_S + st.st_mtim.tv_nsec;
    fclose(file);
}

void note_read(const struct disk *d, struct note *ret)
{
    char path[PATH_MAX];

    *ret = (struct note){.exists = access(note_path(d, path), F_OK) == 0};
    snprintf(ret->type, sizeof(ret->type), "%s", d->fstype);
    read_note_details(path, ret);
}

static int create_empty_file(const char *path)
{
    _cleanup_close_ int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    return fd < 0 ? -errno : 0;
}

int note_create(const struct disk *d)
{
    char path[PATH_MAX];

    const int r = path_create_directories(d->notes_directory);
    if (r < 0)
        return r;
    unlink(writable_note_path(d, path));
    return create_empty_file(note_path(d, path));
}

static dev_t owned_block_device(const struct disk *d, const struct mount *m)
{
    return d->kind == DISK_BLOCK ? mount_block_device(m) : 0;
}

void note_record_mount(const struct disk *d, const struct mount *m)
{
    char path[PATH_MAX];

    if (mount_is_writable(m) && !(d->flags & MS_RDONLY))
        create_empty_file(writable_note_path(d, path));
    _cleanup_close_ int fd = open(note_path(d, path), O_WRONLY | O_TRUNC | O_CLOEXEC);
    if (fd >= 0)
        dprintf(fd, "%llu %llu %s\n%s\n%s\n", (unsigned long long)m->filesystem,
                (unsigned long long)owned_block_device(d, m), m->type, d->device, m->target);
}

bool note_expects_writes(const struct disk *d)
{
    char path[PATH_MAX];
    return access(writable_note_path(d, path), F_OK) == 0;
}

void note_remove(const struct disk *d)
{
    char path[PATH_MAX];

    unlink(writable_note_path(d, path));
    unlink(note_path(d, path));
}

bool disk_names_mount(const struct disk *d, const struct mount *m)
{
    if (d->kind == DISK_BIND)
        return path_is_same_file(d->device, m->target);
    return strcmp(m->source, d->device) == 0 || lookup_matches(d->device, mount_block_device(m));
}

/* Returns whether the parameters may have named the mount when it was made. Since then a disk may
 * have lost its name, and mount helpers spell a source in their own way. */
static bool may_have_named_mount(const struct disk *d, const struct mount *m)
{
    char path[PATH_MAX];

    if (d->kind == DISK_BIND)
        return true;
    if (d->kind == DISK_DEVICELESS)
        return mount_block_device(m) == 0 || strcmp(m->type, d->fstype) == 0;
    if (mount_block_device(m) == 0)
        return strcmp(m->type, d->fstype) == 0 || skip_prefix(m->type, "fuse");
    return lookup_device(d->device, path) == -ENOENT;
}

static bool do_details_describe(const struct note *n, const struct mount *m)
{
    if (strcmp(m->type, n->type) != 0)
        return false;
    if (m->filesystem == n->filesystem)
        return true;
    /* A file system without a device number of its own gets another when it is mounted again. */
    return n->block != 0 ? mount_block_device(m) == n->block : strcmp(m->source, n->device) == 0;
}

static bool is_noted_mount(const struct disk *d, const struct note *n, const struct mount *m)
{
    if (n->has_details)
        return do_details_describe(n, m);
    /* The path of a dead bind mount may hang, so the other test comes first. */
    if (d->kind != DISK_BLOCK && may_have_named_mount(d, m))
        return true;
    return disk_names_mount(d, m) || may_have_named_mount(d, m);
}

/* Returns whether a resource with a later note has this mount, or a mount of this device. */
static bool is_taken_over(const struct disk *d, const struct note *n, const struct mounts *all,
                          const struct mount *mount, dev_t block)
{
    _cleanup_(globfree) glob_t notes = {0};
    char pattern[PATH_MAX], own[PATH_MAX];

    glob(path_format(pattern, NOTE_PATH, d->notes_directory, "*"), GLOB_NOSORT, NULL, &notes);
    for (size_t i = 0; i < notes.gl_pathc; i++) {
        struct note other = {0};
        if (strcmp(notes.gl_pathv[i], note_path(d, own)) != 0)
            read_note_details(notes.gl_pathv[i], &other);
        if (other.mounted_ns <= n->mounted_ns)
            continue;
        for (const struct mount *m = all->items; m != all->end; m++)
            if (strcmp(m->target, other.directory) == 0 && do_details_describe(&other, m) &&
                (m == mount || (block != 0 && other.block == block)))
                return true;
    }
    return false;
}

const struct mount *note_find_mount(const struct disk *d, const struct note *n,
                                    const struct mounts *all, const char *directory)
{
    for (const struct mount *m = all->items; m != all->end; m++)
        if (strcmp(m->target, directory) == 0 && is_noted_mount(d, n, m))
            return is_taken_over(d, n, all, m, 0) ? NULL : m;
    return NULL;
}

static dev_t find_device_without_mount(const struct disk *d, const struct note *n)
{
    char path[PATH_MAX];

    if (n->has_details) /* another disk may have the number by now */
        return lookup_matches(n->device, n->block) ? n->block : 0;
    if (d->kind != DISK_BLOCK || !*d->directory)
        return 0;
    return lookup_device(d->device, path) == 0 ? block_number(path) : 0;
}

dev_t note_find_block_device(const struct disk *d, const struct note *n, const struct mounts *all,
                             const struct mount *ours)
{
    dev_t block = 0;

    if (!ours)
        block = find_device_without_mount(d, n);
    else if (!n->has_details)
        block = owned_block_device(d, ours);
    else if (n->block != 0 && mount_block_device(ours) != 0)
        block = mount_block_device(ours); /* btrfs can replace its device */
    else
        block = n->block;
    /* No resource owns the system's disk, even if it has mounted a subvolume of it. */
    for (const struct mount *m = all->items; m != all->end; m++)
        if (strcmp(m->target, "/") == 0 && mount_block_device(m) == block)
            return 0;
    return is_taken_over(d, n, all, NULL, block) ? 0 : block;
}
