/* SPDX-License-Identifier: MIT */
#include "agent/process_table.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "base/buffer.h"
#include "base/clock.h"
#include "base/macro.h"

#define INSTANCE "OCF_RESOURCE_INSTANCE="
#define KERNEL_THREADS 2 /* the process that is the parent of all threads of the kernel */
#define MAX_ENVIRONMENT ((size_t)1 << 20)

bool process_entry_read(pid_t pid, struct process_entry *ret)
{
    char path[32], text[1024];

    snprintf(path, sizeof(path), "/proc/%" PRId32 "/stat", (int32_t)pid);
    _cleanup_close_ int fd = open(path, O_RDONLY | O_CLOEXEC);
    ssize_t n = fd < 0 ? -1 : read(fd, text, sizeof(text) - 1);
    if (n <= 0)
        return false;
    text[n] = '\0';
    /* The name may contain anything. It ends with the last bracket. */
    const char *name = strchr(text, '('), *end = strrchr(text, ')');
    int32_t parent;
    char state;
    if (!name || !end ||
        sscanf(end + 1,
               " %c %" SCNd32 " %*s %*s %*s %*s %*s %*s %*s %*s %*s"
               " %*s %*s %*s %*s %*s %*s %*s %*s %" SCNu64,
               &state, &parent, &ret->start_ticks) != 3 ||
        state == 'Z')
        return false;
    ret->pid = pid;
    ret->parent = parent;
    ret->owner = OWNER_UNKNOWN;
    snprintf(ret->name, sizeof(ret->name), "%.*s", (int)(end - name - 1), name + 1);
    return true;
}

static int read_process_environment(pid_t pid, struct buffer *ret)
{
    char path[32];
    ssize_t n = 1;

    snprintf(path, sizeof(path), "/proc/%" PRId32 "/environ", (int32_t)pid);
    _cleanup_close_ int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return -errno;
    while (n > 0 && ret->size < MAX_ENVIRONMENT) {
        if (buffer_reserve(ret, 4096) < 0)
            return -ENOMEM;
        n = read(fd, ret->data + ret->size, 4096);
        ret->size += n > 0 ? (size_t)n : 0;
    }
    return buffer_append(ret, "", 1);
}

enum process_owner process_read_owner(pid_t pid, const char *resource_id)
{
    _cleanup_(buffer_fini) struct buffer text = {0};

    if (read_process_environment(pid, &text) < 0)
        return OWNER_UNKNOWN;
    for (const char *at = (char *)text.data, *end = at + text.size; at < end; at += strlen(at) + 1)
        if (strncmp(at, INSTANCE, strlen(INSTANCE)) == 0)
            return strcmp(at + strlen(INSTANCE), resource_id) == 0 ? OWNER_RESOURCE : OWNER_OTHER;
    return OWNER_UNKNOWN;
}

int64_t machine_started_at(void)
{
    return clock_boot_time_ns() / NS_PER_S;
}

/* Rounds only the sum. Rounding both parts could miss the time of a start by two seconds. */
int64_t process_started_at(const struct process_entry *e)
{
    return (clock_boot_time_ns() + (int64_t)e->start_ticks * (NS_PER_S / sysconf(_SC_CLK_TCK))) /
           NS_PER_S;
}

static struct process_entry *process_table_add(struct process_table *t)
{
    if (t->count == t->capacity) {
        size_t capacity = MAX(t->capacity * 2, (size_t)256);
        struct process_entry *items = reallocarray(t->items, capacity, sizeof(*items));
        if (!items)
            return NULL;
        t->items = items;
        t->capacity = capacity;
    }
    return &t->items[t->count++];
}

int process_table_read(const char *resource_id, struct process_table *ret)
{
    DIR *all = opendir("/proc");
    const struct dirent *e;
    int r = all ? 0 : -errno;

    while (all && r == 0 && (e = readdir(all))) {
        const pid_t pid = (pid_t)strtol(e->d_name, NULL, 10);
        struct process_entry *entry = pid > 0 ? process_table_add(ret) : NULL;
        if (pid > 0 && !entry)
            r = -ENOMEM;
        else if (entry && !process_entry_read(pid, entry))
            ret->count--;
        else if (entry && entry->parent != KERNEL_THREADS)
            entry->owner = process_read_owner(pid, resource_id);
    }
    if (all)
        closedir(all);
    return r;
}

const struct process_entry *process_table_find(const struct process_table *t, pid_t pid)
{
    for (size_t i = 0; i < t->count; i++)
        if (t->items[i].pid == pid)
            return &t->items[i];
    return NULL;
}

void process_table_fini(struct process_table *t)
{
    free(t->items);
    *t = (struct process_table){0};
}
