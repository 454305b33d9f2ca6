/* SPDX-License-Identifier: MIT */
#include "service/state_folder.h"

#include <dirent.h>
#include <errno.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/macro.h"
#include "base/safe_path.h"
#include "base/text.h"
#include "service/listen.h"

/* The folder holds passwords, and a process that can open its files can lock them and so stop the
 * service. */
#define MODE 0700

static bool folder_contains(const char *folder, const char *name)
{
    _cleanup_free_ char *path = text_format("%s/%s", folder, name);
    return path && access(path, F_OK) == 0;
}

/* Ignores lost+found, which the folder has if it is the root of a file system. */
static bool is_folder_empty(const char *folder)
{
    DIR *d = opendir(folder);
    const struct dirent *e = NULL;
    while (d && (e = readdir(d)))
        if (strcmp(e->d_name, ".") != 0 && strcmp(e->d_name, "..") != 0 &&
            strcmp(e->d_name, "lost+found") != 0)
            break;
    bool empty = d && !e;
    if (d)
        closedir(d);
    return empty;
}

/* A user who can write to the folder decides what the service runs, as its user. A folder with
 * other content is in use, perhaps /tmp: changing its permissions would do harm. */
static int close_to_others(const char *path)
{
    struct stat st;
    if (stat(path, &st) < 0)
        return -errno;
    if (st.st_uid != geteuid())
        return -EPERM;
    if ((st.st_mode & 07777) == MODE)
        return 0;
    if (!is_folder_empty(path) && !folder_contains(path, STATE_JOURNAL) &&
        !folder_contains(path, STATE_JOURNAL "-lock"))
        return -ENOTEMPTY;
    if (!is_folder_empty(path) && (st.st_mode & (S_IWGRP | S_IWOTH)))
        return -EPERM;
    return chmod(path, MODE) < 0 ? -errno : 0;
}

int state_folder_open(const char *path, char **ret_error)
{
    _cleanup_free_ char *why = NULL;
    int r = listen_make_folder(path, MODE);
    if (r == 0)
        r = close_to_others(path);
    if (r == 0)
        r = safe_path_check(path, &why);
    if (r == 0 && access(path, W_OK | X_OK) < 0)
        r = -errno;
    if (r == -ENOTEMPTY)
        *ret_error = text_format(
            "%s contains other files; specify a dedicated directory with --state", path);
    else if (r == -EPERM && why)
        *ret_error =
            text_format("other users could control what runs here: %s; give another --state", why);
    else if (r == -EPERM)
        *ret_error = text_format("%s belongs to another user, or others can write to it, so they "
                                 "could control what runs here; give another --state",
                                 path);
    else if (r < 0)
        *ret_error = text_format("%s cannot be used: %s; run as root, or give another --state",
                                 path, strerror(-r));
    return r;
}
