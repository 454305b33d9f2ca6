/* SPDX-License-Identifier: MIT */
#ifndef SERVICE_NODE_MOUNT_TABLE_H
#define SERVICE_NODE_MOUNT_TABLE_H

#include <sys/types.h>

#include <libmount.h>

/* The strings of a visited mount belong to `entry`, and are never NULL. */
struct mount {
    struct libmnt_fs *entry;
    dev_t device;
    const char *root, *directory, *type, *source;
    const char *options; /* options of the superblock */
};

/* Calls visit() for each mount of a file such as /proc/self/mountinfo, until it returns something
 * other than 0. Returns that, 0 or -errno. mnt_ref_fs() keeps an entry beyond the call. */
int mount_table_visit(const char *path, int (*visit)(const struct mount *m, void *context),
                      void *context);

#endif
