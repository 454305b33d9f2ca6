/* SPDX-License-Identifier: MIT */
#ifndef BASE_DEVICE_NAME_H
#define BASE_DEVICE_NAME_H

#include <limits.h>

/* Reads the parameter Device of a disk, so that the service guards what the agent mounts. */

#define DEVICE_PATIENCE_MS 5000 /* a device that takes longer to answer counts as hung */

/* A tag names a disk by its contents, which a copy has too. A link of udev such as
 * /dev/disk/by-label/web has both a path and a tag. A name that is too long has neither. */
struct device_name {
    char path[PATH_MAX]; /* "" if there is none */
    const char *tag;     /* "LABEL", "UUID", "PARTLABEL", "PARTUUID" or NULL */
    char value[PATH_MAX];
};

void device_name_parse(const char *name, struct device_name *ret);
/* Decodes "\x20", as udev and lsblk write it. */
void device_name_unescape(char *string);
/* Returns whether a write-protected device of this type is mounted without the option ro. */
bool is_read_only_format(const char *fstype);

#endif
