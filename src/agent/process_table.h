/* SPDX-License-Identifier: MIT */
#ifndef AGENT_PROCESS_TABLE_H
#define AGENT_PROCESS_TABLE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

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
    enum process_owner owner;
};

struct process_table {
    struct process_entry *items;
    size_t count, capacity;
};

/* Reads all fields but the owner. Returns whether the process runs. */
bool process_entry_read(pid_t pid, struct process_entry *ret);
enum process_owner process_read_owner(pid_t pid, const char *resource_id);
/* Both return seconds since 1970. */
int64_t machine_started_at(void);
int64_t process_started_at(const struct process_entry *e);

/* Reads all processes with their owners. Returns 0 or -errno. */
int process_table_read(const char *resource_id, struct process_table *ret);
const struct process_entry *process_table_find(const struct process_table *t,
                                               pid_t pid); /* or NULL */
void process_table_fini(struct process_table *t);

#endif
