/* SPDX-License-Identifier: MIT */
#include "agent/process_table.h"

#include <errno.h>
#include <string.h>
#include <time.h>

#include "base/array.h"
#include "base/buffer.h"
#include "base/clock.h"
#include "base/macro.h"
#include "base/proc.h"

#define KERNEL_THREADS 2 /* the process that is the parent of all threads of the kernel */

bool process_entry_read(pid_t pid, struct process_entry *ret)
{
    struct proc_stat stat;

    if (!proc_read_stat(pid, &stat) || stat.is_zombie)
        return false;
    *ret =
        (struct process_entry){.pid = pid, .parent = stat.parent, .start_ticks = stat.start_ticks};
    memcpy(ret->name, stat.name, sizeof(ret->name));
    return true;
}

enum process_owner process_read_owner(pid_t pid, const char *resource_id)
{
    _cleanup_(buffer_fini) struct buffer environment = {0};

    if (proc_read_file(pid, "environ", &environment) < 0)
        return OWNER_UNKNOWN;
    const char *instance = proc_find_variable(&environment, "OCF_RESOURCE_INSTANCE");
    return !instance                            ? OWNER_UNKNOWN
           : strcmp(instance, resource_id) == 0 ? OWNER_RESOURCE
                                                : OWNER_OTHER;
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
    if (!ARRAY_RESERVE(t->items, t->capacity, t->count + 1))
        return NULL;
    return &t->items[t->count++];
}

int process_table_read(const char *resource_id, struct process_table *ret)
{
    _cleanup_(proc_list_close) struct proc_list all = {0};
    const int r = proc_list_open(&all);

    for (pid_t pid; (pid = proc_list_next(&all));) {
        struct process_entry *entry = process_table_add(ret);
        if (!entry)
            return -ENOMEM;
        if (!process_entry_read(pid, entry))
            ret->count--;
        else if (entry->parent != KERNEL_THREADS)
            entry->owner = process_read_owner(pid, resource_id);
    }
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
