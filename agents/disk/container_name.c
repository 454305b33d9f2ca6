/* SPDX-License-Identifier: MIT */
#include <ctype.h>
#include <stdio.h>

#include "base/text.h"
#include "disk.h"

/* Finds a name without asking podman or Docker, whose commands may wait for locks. */

#define MAX_ANCESTORS 32

/* podman's monitor is an ancestor of the container's processes, and has the option "-n NAME". */
static char *find_name_by_conmon(pid_t pid)
{
    _cleanup_(buffer_fini) struct buffer line = {0};
    struct proc_stat process;

    for (int i = 0;; i++, pid = process.parent) {
        if (i == MAX_ANCESTORS || !proc_read_stat(pid, &process))
            return NULL;
        if (i > 0 && strcmp(process.name, "conmon") == 0)
            break;
    }
    if (proc_read_file(pid, "cmdline", &line) < 0)
        return NULL;
    const char *option = memmem(line.data, line.size - 1, "\0-n", sizeof("\0-n"));
    return option ? allocated(strdup(option + sizeof("\0-n"))) : NULL;
}

/* Reads the name from Docker's file. The names of volumes there do not begin with a slash. */
static char *read_docker_name(const char *path)
{
    static const char key[] = ",\"Name\":\"/";
    _cleanup_free_ char *json = NULL;
    size_t capacity = 0;

    FILE *file = fopen(path, "re");
    if (!file)
        return NULL;
    const char *name = getline(&json, &capacity, file) > 0 ? strstr(json, key) : NULL;
    fclose(file);
    if (!name)
        return NULL;
    name += strlen(key);
    return allocated(strndup(name, strcspn(name, "\"")));
}

/* Docker binds /etc/hostname from the directory that has the container's configuration. */
static char *find_name_by_docker(const struct mounts *all, const struct mounts *own)
{
    char path[PATH_MAX], *name = NULL;

    for (const struct mount *m = all->items; m != all->end && !name; m++) {
        if (strcmp(basename(m->root), "hostname") != 0 || !strstr(m->root, "/containers/"))
            continue;
        for (const struct mount *ours = own->items; ours != own->end && !name; ours++) {
            const char *rest = ours->root[1] ? skip_prefix(m->root, ours->root) : m->root;
            if (ours->filesystem == m->filesystem && rest && *rest == '/')
                name = read_docker_name(path_format(path, "%s%.*sconfig.v2.json", ours->target,
                                                    (int)(basename(rest) - rest), rest));
        }
    }
    return name;
}

char *container_name(const struct mount_namespace *n, const struct mounts *own)
{
    char *name = find_name_by_conmon(n->process), program[PROC_NAME_SIZE];

    if (!name)
        name = find_name_by_docker(n->mounts, own);
    if (!name) {
        proc_read_name(n->process, program);
        name = allocated(text_format("%s (process %d)", program, n->process));
    }
    name[strnlen(name, NAME_MAX)] = '\0';
    for (char *c = name; *c; c++) /* any user can choose such a name */
        if (!isprint((unsigned char)*c))
            *c = '?';
    return name;
}
