/* SPDX-License-Identifier: MIT */
#ifndef BASE_DISK_H
#define BASE_DISK_H

/* Returns whether the disk with this file or folder overwrites data in place. Copy-on-write file
 * systems need new blocks for that, so on a full disk a file cannot even be overwritten. Returns
 * false for unknown file systems. */
bool disk_writes_in_place(const char *path);

#endif
