/* SPDX-License-Identifier: MIT */
#ifndef AGENT_CONTAINER_H
#define AGENT_CONTAINER_H

#include <stdint.h>

/* A container is a machine. Its start is a boot, although the kernel's boot id stays, and all its
 * processes are killed when the first one exits. */

/* Returns when the container has started, in clock ticks since the kernel's boot. Returns 0 outside
 * a container. */
uint64_t container_start_ticks(void);

/* Returns whether a container ends with this process: it is process 1, or the command of an init
 * program such as that of `docker run --init`. */
bool container_ends_with_service(void);

/* Returns whether this is a container on its host's network, as with `--network=host`. */
bool container_has_host_network(void);

#endif
