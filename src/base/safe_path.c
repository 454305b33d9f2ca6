/* SPDX-License-Identifier: MIT */
#include "base/safe_path.h"

#include <errno.h>
#include <limits.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "base/macro.h"
#include "base/text.h"

/* The users and groups that may replace a file: the owners and the writers of all folders on its
 * path. */
struct path_writers {
    uid_t users[16];
    gid_t groups[16];
    size_t user_count, group_count;
    bool anybody;
};

static bool has_user(const struct path_writers *w, uid_t user)
{
    for (size_t i = 0; i < w->user_count; i++)
        if (w->users[i] == user)
            return true;
    return user == 0 || user == geteuid();
}

static bool has_group(const struct path_writers *w, gid_t group)
{
    for (size_t i = 0; i < w->group_count; i++)
        if (w->groups[i] == group)
            return true;
    return group == 0;
}

/* In a sticky folder everybody can add files, but replace only their own. */
static bool is_sticky(const struct stat *st)
{
    return S_ISDIR(st->st_mode) && (st->st_mode & S_ISVTX);
}

static bool may_write(const struct stat *st, mode_t who)
{
    return !S_ISLNK(st->st_mode) && !is_sticky(st) && (st->st_mode & who);
}

static int add_writers(void *context, const char *, const struct stat *st)
{
    struct path_writers *w = context;
    if (!has_user(w, st->st_uid) && w->user_count < ARRAY_SIZE(w->users))
        w->users[w->user_count++] = st->st_uid;
    if (may_write(st, S_IWGRP) && !has_group(w, st->st_gid) &&
        w->group_count < ARRAY_SIZE(w->groups))
        w->groups[w->group_count++] = st->st_gid;
    w->anybody |= may_write(st, S_IWOTH);
    return 0;
}

struct path_check {
    struct path_writers trusted;
    char **ret_why;
};

/* With an access control list, the group's bits are the rights of any listed user. */
static bool has_list(const char *path, const struct stat *st)
{
    return may_write(st, S_IWGRP) && lgetxattr(path, "system.posix_acl_access", NULL, 0) > 0;
}

static int check_part(void *context, const char *part, const struct stat *st)
{
    const struct path_check *c = context;
    if (!has_user(&c->trusted, st->st_uid))
        *c->ret_why = text_format("%s belongs to uid %u, who could change it", part, st->st_uid);
    else if (!c->trusted.anybody && has_list(part, st))
        *c->ret_why = text_format("others can change %s by its access control list", part);
    else if (may_write(st, S_IWOTH) && !c->trusted.anybody)
        *c->ret_why = text_format("every user can change %s", part);
    else if (may_write(st, S_IWGRP) && !c->trusted.anybody && !has_group(&c->trusted, st->st_gid))
        *c->ret_why =
            text_format("members of the group with gid %u can change %s", st->st_gid, part);
    else
        return 0;
    return -EPERM;
}

#define MAX_LINKS 40

/* Returns the next name of a path and sets its length, or returns NULL at the end. */
static const char *next_name(const char *path, size_t *ret_length)
{
    path += strspn(path, "/");
    *ret_length = strcspn(path, "/");
    return *ret_length > 0 ? path : NULL;
}

/* Calls look() for each file and folder on the path, including links and their targets, until a
 * result is not 0. Returns that result, 0 or -errno. */
static int for_each_part(const char *path,
                         int (*look)(void *context, const char *part, const struct stat *st),
                         void *context)
{
    _cleanup_free_ char *here = strdup("/"), *left = strdup(path);
    size_t length;
    struct stat st;
    if (!here || !left)
        return -ENOMEM;
    int r = lstat("/", &st) < 0 ? -errno : look(context, "/", &st);
    const char *name = next_name(left, &length);
    for (unsigned links = 0; r == 0 && name; name = next_name(name, &length)) {
        char target[PATH_MAX], *next;
        if (length == 2 && strncmp(name, "..", 2) == 0) {
            char *slash = strrchr(here, '/');
            slash[slash == here] = '\0';
            name += length;
            continue;
        }
        next = text_format("%s%s%.*s", here, here[1] ? "/" : "", (int)length, name);
        if (!next)
            return -ENOMEM;
        name += length;
        r = lstat(next, &st) < 0 ? -errno : look(context, next, &st);
        ssize_t size =
            r == 0 && S_ISLNK(st.st_mode) ? readlink(next, target, sizeof(target) - 1) : 0;
        if (size <= 0) {
            free(here);
            here = next;
            continue;
        }
        free(next);
        target[size] = '\0';
        if (++links > MAX_LINKS)
            return -ELOOP;
        if (target[0] == '/')
            here[1] = '\0';
        char *rest = text_format("%s/%s", target, name);
        if (!rest)
            return -ENOMEM;
        free(left);
        left = rest;
        name = left;
    }
    return r;
}

static int check_all_parts(const char *path, bool with_new_files, char **ret_why)
{
    struct path_check c = {.ret_why = ret_why};
    struct stat st;
    _cleanup_free_ char *program = realpath("/proc/self/exe", NULL), *absolute = NULL;

    *ret_why = NULL;
    if (path[0] != '/') {
        _cleanup_free_ char *folder = getcwd(NULL, 0);
        absolute = folder ? text_format("%s/%s", folder, path) : NULL;
        if (!absolute)
            return -errno;
    }
    if (program)
        for_each_part(program, add_writers, &c.trusted);
    int r = for_each_part(absolute ? absolute : path, check_part, &c);
    if (r < 0 || !with_new_files)
        return r;
    if (stat(path, &st) < 0)
        return -errno;
    st.st_mode &= ~(mode_t)S_ISVTX;
    return check_part(&c, path, &st);
}

int safe_path_check(const char *path, char **ret_why)
{
    return check_all_parts(path, false, ret_why);
}

int safe_path_check_directory(const char *path, char **ret_why)
{
    return check_all_parts(path, true, ret_why);
}
