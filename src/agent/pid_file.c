/* SPDX-License-Identifier: MIT */
#include "agent/pid_file.h"

#include <dirent.h>
#include <fcntl.h>
#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/pidfd.h>

#include "base/array.h"
#include "base/macro.h"
#include "base/text.h"

enum pid_file_state pid_file_open(const char *path, pid_t *ret_pid, int *ret_pidfd)
{
    char text[32] = "";
    int32_t pid = 0;
    _cleanup_close_ int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);

    *ret_pid = 0;
    if (fd < 0 || read(fd, text, sizeof(text) - 1) <= 0 || sscanf(text, "%" SCNd32, &pid) != 1 ||
        pid <= 1)
        return PID_FILE_GONE;
    *ret_pid = pid;
    int process = pidfd_open(pid, 0);
    if (process >= 0 && poll(&(struct pollfd){.fd = process, .events = POLLIN}, 1, 0) == 0) {
        *ret_pidfd = process;
        return PID_FILE_RUNS;
    }
    if (process >= 0)
        close(process);
    return PID_FILE_ENDED;
}

/* ---- folders ---- */

struct pid_folder {
    char *path;
    struct pid_folder *alike; /* its path differs only in case, which a map ignores */
    char **files;
    size_t count, capacity;
    struct map *by_pid; /* pid → the first of `files` that names it */
};

static bool is_pid_file_name(const char *name)
{
    const char *suffix = strrchr(name, '.');
    return suffix && strcmp(suffix, ".pid") == 0;
}

static void add_pid_file(struct pid_folder *f, const char *folder, const char *name)
{
    _cleanup_free_ char *path = text_format("%s/%s", folder, name);
    pid_t pid;
    int pidfd;

    if (!path || pid_file_open(path, &pid, &pidfd) != PID_FILE_RUNS)
        return;
    close(pidfd);
    if (!ARRAY_RESERVE(f->files, f->capacity, f->count + 1))
        return;
    map_put_number(f->by_pid, (uint64_t)pid, path);
    f->files[f->count++] = TAKE_PTR(path);
}

static void add_pid_files(struct pid_folder *f, const char *folder, unsigned depth)
{
    DIR *all = opendir(folder);

    for (const struct dirent *e; all && (e = readdir(all));) {
        if (e->d_type == DT_REG && is_pid_file_name(e->d_name))
            add_pid_file(f, folder, e->d_name);
        /* /run/user has file systems that programs of users serve, or no longer do. */
        if (e->d_type != DT_DIR || depth == 0 || e->d_name[0] == '.' ||
            strcmp(e->d_name, "user") == 0)
            continue;
        _cleanup_free_ char *path = text_format("%s/%s", folder, e->d_name);
        if (path)
            add_pid_files(f, path, depth - 1);
    }
    if (all)
        closedir(all);
}

static void pid_folder_free(struct pid_folder *f)
{
    if (!f)
        return;
    pid_folder_free(f->alike);
    for (size_t i = 0; i < f->count; i++)
        free(f->files[i]);
    free(f->files);
    map_destroy(f->by_pid);
    free(f->path);
    free(f);
}

/* Reads the folder unless that has been done. Returns NULL without memory. */
static const struct pid_folder *pid_folders_get(struct pid_folders *all, const char *folder,
                                                unsigned depth)
{
    _cleanup_free_ char *key = text_format("%u %s", depth, folder);

    if (!key || (!all->read && !(all->read = map_create())))
        return NULL;
    struct pid_folder *first = map_get(all->read, key), *f = first;
    while (f && strcmp(f->path, folder) != 0)
        f = f->alike;
    if (f || !(f = calloc(1, sizeof(*f))))
        return f;
    f->path = strdup(folder);
    f->by_pid = map_create();
    if (!f->path || !f->by_pid || (!first && map_put(all->read, key, f) < 0)) {
        pid_folder_free(f);
        return NULL;
    }
    if (first) {
        f->alike = first->alike;
        first->alike = f;
    }
    add_pid_files(f, folder, depth);
    return f;
}

char *pid_folders_find_process(struct pid_folders *all, const char *folder, unsigned depth,
                               pid_t pid)
{
    const struct pid_folder *f = pid_folders_get(all, folder, depth);
    const char *path = f ? map_get_number(f->by_pid, (uint64_t)pid) : NULL;

    return path ? strdup(path) : NULL;
}

char *pid_folders_find_stem(struct pid_folders *all, const char *folder, unsigned depth,
                            const char *stem)
{
    const struct pid_folder *f = pid_folders_get(all, folder, depth);
    const size_t length = strlen(stem);

    for (size_t i = 0; f && i < f->count; i++) {
        const char *name = strrchr(f->files[i], '/') + 1;
        if (strncmp(name, stem, length) == 0 && strcmp(name + length, ".pid") == 0)
            return strdup(f->files[i]);
    }
    return NULL;
}

void pid_folders_fini(struct pid_folders *all)
{
    for (struct map_entry *e = all->read ? map_first(all->read) : NULL; e;
         e = map_next(all->read, e))
        pid_folder_free(e->value);
    map_destroy(TAKE_PTR(all->read));
}
