/* SPDX-License-Identifier: MIT */
#include "cli/objects/disk_users.h"
#include "cli/objects/members.h"
#include "cli/objects/parts.h"

#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <jansson.h>

#include "base/proc.h"
#include "cli/session/connection.h"
#include "cli/text/diagnostics.h"
#include "cli/text/text.h"

/* When a disk stops, its agent also ends programs that the cluster did not start. The warning names
 * only programs with a terminal: a person uses them, and the cluster's own programs have none. */

static bool link_points_into(const char *link, const char *folder)
{
    char target[4096];
    ssize_t n = readlink(link, target, sizeof(target) - 1);
    size_t length = strlen(folder);
    target[n > 0 ? n : 0] = '\0';
    return strncmp(target, folder, length) == 0 && (target[length] == '/' || !target[length]);
}

static bool uses_folder(pid_t pid, const char *folder)
{
    char path[600];
    snprintf(path, sizeof(path), "/proc/%d/cwd", pid);
    bool uses = link_points_into(path, folder);
    snprintf(path, sizeof(path), "/proc/%d/fd", pid);
    DIR *d = uses ? NULL : opendir(path); /* only root can read those of other users */
    for (const struct dirent *e; d && !uses && (e = readdir(d));) {
        snprintf(path, sizeof(path), "/proc/%d/fd/%s", pid, e->d_name);
        uses = link_points_into(path, folder);
    }
    if (d)
        closedir(d);
    return uses;
}

static bool is_mount_point(const char *folder)
{
    struct stat inside, above;
    char *parent = join_two(folder, "/", "..");
    bool mounted =
        stat(folder, &inside) == 0 && stat(parent, &above) == 0 && inside.st_dev != above.st_dev;
    free(parent);
    return mounted;
}

static void warn_of_folder(const struct cli *cli, const char *folder)
{
    json_auto_t *names = or_exit(json_array());
    _cleanup_(proc_list_close) struct proc_list all = {0};
    struct proc_stat p;
    if (is_mount_point(folder))
        proc_list_open(&all);
    for (pid_t pid; (pid = proc_list_next(&all));) {
        if (!proc_read_stat(pid, &p) || !p.has_terminal || !uses_folder(pid, folder))
            continue;
        char *user = formatted_text("%s (%d)", p.name, pid);
        json_push(names, json_string_nocheck(user)); /* the name need not be UTF-8 */
        free(user);
    }
    char *users = join_some(names, FEW_NAMES);
    if (*users)
        cli_note(cli, "these programs use %s, and are terminated when it is unmounted: %s", folder,
                 users);
    free(users);
}

void warn_of_disk_users(struct cli *cli, const struct cli_object *o)
{
    if (cli_is_elsewhere(cli))
        return;
    _cleanup_members_ struct members all = members_read(cli, o->type, o->name);
    for (const struct member *m = all.items; m < all.items + all.count; m++) {
        /* ocf:heartbeat:Filesystem has this property too. */
        const char *folder = find_listed_text(m->properties, "Directory");
        const char *ends = find_listed_text(m->properties, "EndProcesses");
        if (folder && *folder == '/' && !(ends && strcmp(ends, "false") == 0))
            warn_of_folder(cli, folder);
    }
}
