/* SPDX-License-Identifier: MIT */
#include "agent/container.h"

#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "agent/process_table.h"
#include "base/macro.h"

#define HOST_PID_NAMESPACE 0xEFFFFFFCu /* the kernel's PROC_PID_INIT_INO */

uint64_t container_start_ticks(void)
{
    struct process_entry first;
    struct stat namespace;

    if (stat("/proc/self/ns/pid", &namespace) < 0 || namespace.st_ino == HOST_PID_NAMESPACE)
        return 0;
    return process_entry_read(1, &first) ? first.start_ticks : 0;
}

/* The kernel shows this setting only in its first network namespace. */
bool container_has_host_network(void)
{
    return container_start_ticks() != 0 &&
           access("/proc/sys/net/core/netdev_max_backlog", F_OK) == 0;
}

/* Returns the oldest child of process 1, or 0. The processes that it adopts come later in the
 * list. */
static pid_t read_first_child_of_init(void)
{
    FILE *children = fopen("/proc/1/task/1/children", "re");
    int pid = 0;

    if (!children)
        return 0;
    const bool is_read = fscanf(children, "%d", &pid) == 1;
    fclose(children);
    return is_read ? pid : 0;
}

bool container_ends_with_service(void)
{
    /* These programs run one command, pass signals on to it, and exit with it. */
    static const char *const inits[] = {"catatonit",   "docker-init", "dumb-init",
                                        "podman-init", "tini",        "tini-static"};
    struct process_entry first;

    if (getpid() == 1)
        return true;
    if (getppid() != 1 || !process_entry_read(1, &first))
        return false;
    for (size_t i = 0; i < ARRAY_SIZE(inits); i++)
        if (strcmp(first.name, inits[i]) == 0)
            return read_first_child_of_init() == getpid();
    return false;
}
