/* SPDX-License-Identifier: MIT */
#include "service/node/mount_table.h"

#include <errno.h>

#include "base/macro.h"

static const char *mount_field(const char *value)
{
    return value ? value : "";
}

/* Lets libmount skip a line that it does not understand, but none for which it lacks memory. */
static int on_mount_line_failed(struct libmnt_table *, const char *, int)
{
    return errno == ENOMEM ? -ENOMEM : 1;
}

int mount_table_visit(const char *path, int (*visit)(const struct mount *m, void *context),
                      void *context)
{
    struct libmnt_table *table = mnt_new_table();
    struct libmnt_iter *each = mnt_new_iter(MNT_ITER_FORWARD);
    int r = table && each ? mnt_table_set_parser_errcb(table, on_mount_line_failed) : -ENOMEM;
    if (r == 0)
        r = mnt_table_parse_file(table, path);
    for (struct libmnt_fs *fs; r == 0 && mnt_table_next_fs(table, each, &fs) == 0;) {
        const struct mount m = {.entry = fs,
                                .device = mnt_fs_get_devno(fs),
                                .root = mount_field(mnt_fs_get_root(fs)),
                                .directory = mount_field(mnt_fs_get_target(fs)),
                                .type = mount_field(mnt_fs_get_fstype(fs)),
                                .source = mount_field(mnt_fs_get_source(fs)),
                                .options = mount_field(mnt_fs_get_fs_options(fs))};
        r = visit(&m, context);
    }
    mnt_free_iter(each);
    mnt_unref_table(table);
    return r;
}
