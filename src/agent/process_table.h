/* SPDX-License-Identifier: MIT */
#ifndef AGENT_PROCESS_TABLE_H
#define AGENT_PROCESS_TABLE_H

#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#include "base/map.h"
#include "base/proc.h"

/* Lists the processes that this one can see, with the resources for which they were started. */

enum process_owner {
    OWNER_UNKNOWN,  /* its environment names no resource, or cannot be read */
    OWNER_RESOURCE, /* it was started for the resource that is asked about */
    OWNER_OTHER,    /* it was started for another resource */
};

struct process_entry {
    pid_t pid, parent;
    uint64_t start_ticks; /* since the machine's start */
    char name[PROC_NAME_SIZE];
    /* Only a table has these. */
    char *resource_id;          /* NULL for OWNER_UNKNOWN */
    struct process_entry *next; /* see process_table_first() */
    bool is_taken;              /* another resource has it; the table's user sets this */
};

struct process_table {
    struct process_entry *items; /* in the order of their pids */
    size_t count, capacity;
    struct map *by_resource;
    struct process_entry *without_resource;
};

/* Returns whether the process runs. */
bool process_entry_read(pid_t pid, struct process_entry *ret);
/* Returns false if the process has ended, also if another one has its pid now. */
bool process_entry_still_runs(const struct process_entry *e);
enum process_owner process_read_owner(pid_t pid, const char *resource_id);
/* Both return seconds since 1970. */
int64_t machine_started_at(void);
int64_t process_started_at(const struct process_entry *e);

/* Reads all processes with their owners. Returns 0 or -errno. */
int process_table_read(struct process_table *ret);
struct process_entry *process_table_find(const struct process_table *t, pid_t pid); /* or NULL */
/* Returns the first process of a resource, or for NULL the first that has none. `next` leads to the
 * others. Those of a resource whose id differs only in case are among them. */
struct process_entry *process_table_first(const struct process_table *t, const char *resource_id);
void process_table_fini(struct process_table *t);

#endif
