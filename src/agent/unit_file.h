/* SPDX-License-Identifier: MIT */
#ifndef AGENT_UNIT_FILE_H
#define AGENT_UNIT_FILE_H

/* Finds the files of units, without asking systemd. */

bool unit_name_is_valid(const char *name); /* check it before it becomes part of a path */
/* Looks for a unit such as "nginx". Returns 0 if it has a file, -ENOENT, -EINVAL or -ENOMEM. */
int unit_file_find(const char *spec);

#endif
