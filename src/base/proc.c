/* SPDX-License-Identifier: MIT */
#include "base/proc.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/macro.h"

#define MAX_FILE_SIZE ((size_t)1 << 20)
#define READ_SIZE 4096

int proc_list_open(struct proc_list *l)
{
    l->directory = opendir("/proc");
    return l->directory ? 0 : -errno;
}

pid_t proc_list_next(struct proc_list *l)
{
    for (const struct dirent *e; l->directory && (e = readdir(l->directory));) {
        const pid_t pid = (pid_t)strtol(e->d_name, NULL, 10);
        if (pid > 0)
            return pid;
    }
    return 0;
}

void proc_list_close(struct proc_list *l)
{
    if (l->directory)
        closedir(TAKE_PTR(l->directory));
}

static int open_proc_file(pid_t pid, const char *file)
{
    char path[96];
    snprintf(path, sizeof(path), "/proc/%d/%s", (int)pid, file);
    return open(path, O_RDONLY | O_CLOEXEC);
}

/* Reads a short file without an allocation. The string is empty on failure. */
static void read_short_proc_file(pid_t pid, const char *file, char *ret, size_t size)
{
    _cleanup_close_ int fd = open_proc_file(pid, file);
    const ssize_t n = fd < 0 ? 0 : read(fd, ret, size - 1);
    ret[n > 0 ? n : 0] = '\0';
}

bool proc_read_stat(pid_t pid, struct proc_stat *ret)
{
    char line[1024], state;
    int parent, terminal;
    uint64_t start_ticks, cpu[4];

    read_short_proc_file(pid, "stat", line, sizeof(line));
    /* The name may contain anything. It ends with the last parenthesis. */
    const char *name = strchr(line, '('), *end = strrchr(line, ')');
    if (!name || !end ||
        sscanf(end,
               ") %c %d %*s %*s %d %*s %*s %*s %*s %*s %*s %" SCNu64 " %" SCNu64 " %" SCNu64
               " %" SCNu64 " %*s %*s %*s %*s %" SCNu64,
               &state, &parent, &terminal, &cpu[0], &cpu[1], &cpu[2], &cpu[3], &start_ticks) != 8)
        return false;
    *ret = (struct proc_stat){.parent = parent,
                              .start_ticks = start_ticks,
                              .cpu_ticks = cpu[0] + cpu[1] + cpu[2] + cpu[3],
                              .is_zombie = state == 'Z',
                              .is_stopped = state == 'T',
                              .is_active = state == 'R' || state == 'D',
                              .has_terminal = terminal != 0};
    snprintf(ret->name, sizeof(ret->name), "%.*s", (int)(end - name - 1), name + 1);
    return true;
}

bool proc_has_active_thread(pid_t pid)
{
    char path[32];
    struct proc_stat stat;
    snprintf(path, sizeof(path), "/proc/%d/task", (int)pid);
    _cleanup_(proc_list_close) struct proc_list threads = {.directory = opendir(path)};
    for (pid_t thread; (thread = proc_list_next(&threads));)
        if (proc_read_stat(thread, &stat) && stat.is_active)
            return true;
    return false;
}

void proc_read_name(pid_t pid, char ret[PROC_NAME_SIZE])
{
    read_short_proc_file(pid, "comm", ret, PROC_NAME_SIZE);
    ret[strcspn(ret, "\n")] = '\0';
}

int proc_read_file(pid_t pid, const char *file, struct buffer *out)
{
    _cleanup_close_ int fd = open_proc_file(pid, file);
    if (fd < 0)
        return -errno;
    for (size_t size = 0; size < MAX_FILE_SIZE;) {
        if (buffer_reserve(out, READ_SIZE) < 0)
            return -ENOMEM;
        const ssize_t n = read(fd, out->data + out->size, READ_SIZE);
        if (n < 0)
            return -errno;
        if (n == 0)
            break;
        out->size += (size_t)n;
        size += (size_t)n;
    }
    return buffer_append(out, "", 1);
}

const char *proc_find_variable(const struct buffer *environment, const char *name)
{
    const size_t length = strlen(name);
    for (size_t at = 0; at < environment->size;) {
        const char *entry = (const char *)environment->data + at;
        if (strncmp(entry, name, length) == 0 && entry[length] == '=')
            return entry + length + 1;
        at += strlen(entry) + 1;
    }
    return NULL;
}
