/* SPDX-License-Identifier: MIT */
#include <poll.h>
#include <signal.h>
#include <stdio.h>

#include "disk.h"

/* A container that has started without the disk, or has lost it in a stop, keeps the directory
 * beneath it: volumes are private, so the next mount does not propagate to them. */

#define DEFAULT_SEARCH_TIMEOUT_MS 5000
#define MAX_NAMED_CONTAINERS 3

struct beneath_search {
    const struct mounts *own;
    struct mount_place beneath;
    struct buffer names;
    size_t count;
};

static bool is_at_or_below(const char *path, const char *directory)
{
    return strcmp(directory, "/") == 0 || strcmp(path, directory) == 0 ||
           path_is_below(path, directory);
}

/* Returns whether another mount lies over this path of `m`. */
static bool is_path_covered(const struct mounts *all, const struct mount *m, const char *path)
{
    const struct mount *child = NULL;

    /* The count ends a cycle, which a table may have if it changes while it is read. */
    for (ptrdiff_t left = all->end - all->items; m && m != child && left > 0; left--) {
        for (const struct mount *other = all->items; other != all->end; other++)
            if (other->parent_id == m->id && other != m && other != child &&
                is_at_or_below(path, other->target))
                return true;
        child = m;
        path = m->target;
        m = mounts_find_id(all, m->parent_id);
    }
    return false;
}

/* Returns whether the mount leads to the directory beneath the disk, or to a part of it. */
static bool shows_directory_beneath(const struct beneath_search *s, const struct mounts *all,
                                    const struct mount *m)
{
    char path[PATH_MAX];

    if (m->filesystem != s->beneath.filesystem)
        return false;
    if (is_at_or_below(m->root, s->beneath.path))
        return !is_path_covered(all, m, m->target);
    if (!is_at_or_below(s->beneath.path, m->root))
        return false;
    const char *rest = s->beneath.path + (m->root[1] ? strlen(m->root) : 0);
    return !is_path_covered(all, m, path_format(path, "%s%s", m->target[1] ? m->target : "", rest));
}

static const struct mount *find_own_copy(const struct mounts *own, const struct mount *m,
                                         const struct mount_place *place)
{
    struct mount_place our_place;

    for (const struct mount *ours = own->items; ours != own->end; ours++)
        if (ours->filesystem == m->filesystem && strcmp(ours->root, m->root) == 0 &&
            mount_find_place(own, ours, &our_place) && our_place.filesystem == place->filesystem &&
            strcmp(our_place.path, place->path) == 0)
            return ours;
    return NULL;
}

/* Monitoring containers have such a volume, as with `-v /:/rootfs:ro`. One of the disk's own
 * directory is different: that container is there to read the disk's files. */
static bool is_read_only_parent(const struct beneath_search *s, const struct mount *m)
{
    return !mount_is_writable(m) &&
           (m->filesystem != s->beneath.filesystem || !is_at_or_below(m->root, s->beneath.path));
}

/* Returns whether the namespace has only inherited the mount, as each `unshare --mount` does, or
 * has it by a read-only volume of a parent. A volume also brings copies of our mounts, so those
 * above count too, unless ours lacks the disk. */
static bool is_harmless_view(const struct beneath_search *s, const struct mounts *all,
                             const struct mount *m)
{
    struct mount_place place;

    if (!mount_find_place(all, m, &place))
        return !is_at_or_below(m->root, s->beneath.path);
    for (ptrdiff_t left = all->end - all->items; left > 0 && mount_find_place(all, m, &place);
         left--, m = mounts_find_id(all, m->parent_id)) {
        if (is_read_only_parent(s, m))
            return true;
        const struct mount *ours = find_own_copy(s->own, m, &place);
        if (!ours || shows_directory_beneath(s, s->own, ours))
            return ours != NULL;
    }
    return true;
}

static void on_namespace_beneath(const struct mount_namespace *n, void *search)
{
    struct beneath_search *s = search;

    if (n->id == mount_namespace_of(1))
        return;
    for (const struct mount *m = n->mounts->items; m != n->mounts->end; m++) {
        if (!shows_directory_beneath(s, n->mounts, m) || is_harmless_view(s, n->mounts, m))
            continue;
        if (s->count < MAX_NAMED_CONTAINERS) {
            _cleanup_free_ char *name = container_name(n, s->own);
            buffer_printf(&s->names, "%s%s", s->count > 0 ? ", " : "", name);
        }
        s->count++;
        return;
    }
}

/* The names come early, because Pacemaker keeps 128 bytes of a reason. */
static int report_containers_beneath(int mount_id)
{
    _cleanup_(mounts_fini) struct mounts own = {0};
    struct beneath_search s = {.own = &own};

    if (!mounts_read_namespace(getpid(), &own))
        own = mounts_read();
    const struct mount *ours = mounts_find_id(&own, mount_id);
    if (!ours || !mount_find_place(&own, ours, &s.beneath))
        return OCF_SUCCESS;
    /* A directory that is bound onto itself has the same files with and without the mount. */
    if (ours->filesystem == s.beneath.filesystem && is_at_or_below(ours->root, s.beneath.path))
        return OCF_SUCCESS;
    namespaces_visit_others(on_namespace_beneath, &s);
    if (s.count == 0)
        return OCF_SUCCESS;
    if (s.count > MAX_NAMED_CONTAINERS)
        buffer_printf(&s.names, " and %zu more", s.count - MAX_NAMED_CONTAINERS);
    _cleanup_free_ char *names = allocated(buffer_append(&s.names, "", 1) ? NULL : s.names.data);
    if (s.count == 1)
        return because(OCF_DEGRADED,
                       "container %s sees the directory beneath the disk; restart that container",
                       names);
    return because(OCF_DEGRADED,
                   "containers %s see the directory beneath the disk; restart those containers",
                   names);
}

/* A child searches, and can be left behind: a container that hangs is no failure of the disk. */
int beneath_check_containers(const struct disk *d, const struct mount *ours)
{
    const int limit_ms = d->timeout_ms > 0 ? d->timeout_ms / 4 : DEFAULT_SEARCH_TIMEOUT_MS;
    char reason[PIPE_BUF];
    int ends[2];

    const pid_t child = pipe(ends) == 0 ? fork() : -1;
    if (child < 0)
        return because(OCF_SUCCESS, "containers were not checked: cannot start a process");
    if (child == 0) {
        dup2(ends[1], STDOUT_FILENO);
        dup2(ends[1], STDERR_FILENO);
        _exit(report_containers_beneath(ours->id));
    }
    close(ends[1]);
    _cleanup_close_ int output = ends[0];
    if (poll(&(struct pollfd){.fd = output, .events = POLLIN}, 1, limit_ms) <= 0) {
        kill(child, SIGKILL);
        return because(OCF_SUCCESS, "containers were not checked: the search took too long");
    }
    for (ssize_t size; (size = read(output, reason, sizeof(reason))) > 0;)
        fwrite(reason, 1, (size_t)size, stderr);
    return program_wait(child) == OCF_DEGRADED ? OCF_DEGRADED : OCF_SUCCESS;
}
