/* SPDX-License-Identifier: MIT */
#ifndef BASE_SAFE_PATH_H
#define BASE_SAFE_PATH_H

/* Checks whether only root, this user, and users who could replace this program anyway can change
 * the file at the path. The last matters when root runs a program from a user's checkout. The check
 * covers the owner and the writers of each folder on the path, also behind links. A sticky folder
 * such as /tmp may be on the path if the next name in it belongs to a trusted user.
 *
 * Returns 0, -errno, or -EPERM if another user can change it. Then *ret_why (malloc'ed, may be
 * NULL) says where and who. */
int safe_path_check(const char *path, char **ret_why);
/* Checks in addition that no other user can add a file to the folder, as in /tmp. A program that
 * opens a file may look for others beside it. */
int safe_path_check_directory(const char *path, char **ret_why);

#endif
