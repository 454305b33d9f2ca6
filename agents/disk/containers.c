/* SPDX-License-Identifier: MIT */
#include "disk.h"

/* Returns whether a path of ours may lead to the place. In a chroot the table can lack all mounts
 * above the path, and doubt must end no process. */
static bool may_lead_to_place(const struct mounts *own, const char *path,
                              const struct mount_place *place)
{
    char inner[PATH_MAX];
    bool is_known = false;

    for (const struct mount *m = own->items; m != own->end; m++) {
        if (!mount_translate_path(m, path, inner))
            continue;
        if (m->filesystem == place->filesystem && strcmp(inner, place->path) == 0)
            return true;
        if (strcmp(m->target, path) != 0)
            is_known = true;
    }
    return !is_known;
}

static bool is_our_mount_place(const struct container_search *s, const struct mounts *own,
                               const struct mount_place *place)
{
    for (const struct mount *m = own->items; m != own->end; m++)
        if (mount_block_device(m) == s->block && may_lead_to_place(own, m->target, place))
            return true;
    return may_lead_to_place(own, s->directory, place);
}

/* Returns whether the namespace has put this mount of the disk there, and has not inherited it. */
static bool is_volume_mount(const struct container_search *s, const struct mounts *all,
                            const struct mount *m)
{
    struct mount_place place;

    if (!mount_find_place(all, m, &place))
        return false;
    /* systemd binds a directory onto itself for ReadWritePaths= and the like. */
    if (place.filesystem == m->filesystem && strcmp(place.path, m->root) == 0)
        return false;
    if (is_our_mount_place(s, s->original, &place))
        return false;
    /* A bind that is newer than the stop has propagated to each sandboxed service. */
    _cleanup_(mounts_fini) struct mounts own = mounts_read();
    return !is_our_mount_place(s, &own, &place);
}

static bool is_path_on_disk(const struct container_search *s, const char *path)
{
    char inner[PATH_MAX];

    for (const struct mount *m = s->original->items; m != s->original->end; m++)
        if (mount_block_device(m) == s->block && mount_translate_path(m, path, inner))
            return true;
    return strcmp(path, s->directory) == 0 || path_is_below(path, s->directory);
}

/* An overlay holds its layers by mounts that no table shows. Only its options name them. */
static bool is_foreign_overlay_on_disk(const struct container_search *s, const struct mount *m)
{
    const char *options = mnt_fs_get_fs_options(m->entry);

    if (strcmp(m->type, "overlay") != 0 || !options)
        return false;
    _cleanup_(mounts_fini) struct mounts own = mounts_read();
    for (const struct mount *ours = own.items; ours != own.end; ours++)
        if (ours->filesystem == m->filesystem) /* it would outlive the other namespace */
            return false;
    _cleanup_free_ char *words = allocated(strdup(options));
    for (char *rest = words, *word; (word = strsep(&rest, ",=:"));)
        if (is_path_on_disk(s, word))
            return true;
    return false;
}

static bool is_reason_to_end_namespace(const struct container_search *s, const struct mounts *all,
                                       const struct mount *m)
{
    if (mount_block_device(m) == s->block)
        return s->includes_holders || is_volume_mount(s, all, m);
    return s->includes_holders && is_foreign_overlay_on_disk(s, m);
}

static void on_namespace_with_users(const struct mount_namespace *n, void *search)
{
    const struct container_search *s = search;

    for (const struct mount *m = n->mounts->items; m != n->mounts->end; m++) {
        if (is_reason_to_end_namespace(s, n->mounts, m)) {
            users_add_namespace(s->users, n->id);
            return;
        }
    }
}

void containers_add_users(struct container_search search)
{
    if (search.block != 0)
        namespaces_visit_others(on_namespace_with_users, &search);
}
