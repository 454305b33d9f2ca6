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

bool process_entry_still_runs(const struct process_entry *e)
{
    struct process_entry now;
    return process_entry_read(e->pid, &now) && now.start_ticks == e->start_ticks;
}

/* Returns a text within `environment`, or NULL. */
static const char *read_resource_id(pid_t pid, struct buffer *environment)
{
    return proc_read_file(pid, "environ", environment) == 0
               ? proc_find_variable(environment, "OCF_RESOURCE_INSTANCE")
               : NULL;
}

enum process_owner process_read_owner(pid_t pid, const char *resource_id)
{
    _cleanup_(buffer_fini) struct buffer environment = {0};
    const char *instance = read_resource_id(pid, &environment);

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

static int process_table_add(struct process_table *t, pid_t pid)
{
    _cleanup_(buffer_fini) struct buffer environment = {0};
    struct process_entry e;

    if (!process_entry_read(pid, &e))
        return 0;
    const char *id = e.parent == KERNEL_THREADS ? NULL : read_resource_id(pid, &environment);
    if (!ARRAY_RESERVE(t->items, t->capacity, t->count + 1) ||
        (id && !(e.resource_id = strdup(id))))
        return -ENOMEM;
    t->items[t->count++] = e;
    return 0;
}

static int compare_process_ids(const void *a, const void *b)
{
    return ((const struct process_entry *)a)->pid - ((const struct process_entry *)b)->pid;
}

static int process_table_index(struct process_table *t)
{
    int r = (t->by_resource = map_create()) ? 0 : -ENOMEM;

    if (t->count > 0)
        qsort(t->items, t->count, sizeof(*t->items), compare_process_ids);
    for (size_t i = t->count; i > 0 && r == 0; i--) {
        struct process_entry *e = &t->items[i - 1];
        if (e->resource_id) {
            e->next = map_remove(t->by_resource, e->resource_id);
            r = map_put(t->by_resource, e->resource_id, e);
        } else {
            e->next = t->without_resource;
            t->without_resource = e;
        }
    }
    return r;
}

int process_table_read(struct process_table *ret)
{
    _cleanup_(proc_list_close) struct proc_list all = {0};
    int r = proc_list_open(&all);

    for (pid_t pid; r == 0 && (pid = proc_list_next(&all));)
        r = process_table_add(ret, pid);
    return r < 0 ? r : process_table_index(ret);
}

struct process_entry *process_table_find(const struct process_table *t, pid_t pid)
{
    return t->count == 0 ? NULL
                         : bsearch(&(struct process_entry){.pid = pid}, t->items, t->count,
                                   sizeof(*t->items), compare_process_ids);
}

struct process_entry *process_table_first(const struct process_table *t, const char *resource_id)
{
    return resource_id ? map_get(t->by_resource, resource_id) : t->without_resource;
}

void process_table_fini(struct process_table *t)
{
    for (size_t i = 0; i < t->count; i++)
        free(t->items[i].resource_id);
    free(t->items);
    map_destroy(t->by_resource);
    *t = (struct process_table){0};
}
