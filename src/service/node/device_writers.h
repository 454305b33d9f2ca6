/* SPDX-License-Identifier: MIT */
#ifndef SERVICE_NODE_DEVICE_WRITERS_H
#define SERVICE_NODE_DEVICE_WRITERS_H

#include <jansson.h>

#include "base/device_claim.h"

/* Describes the processes that would hold a mounted device after its unmount. It leaves out those
 * that are accepted in `notes`, and those that use the file system, which the disk's stop ends.
 * `file_system` is the device of its files.
 *
 * Returns an array, or NULL when out of memory. Each object has a "name", and if they are known the
 * process's systemd "unit" and the "instance" of the agent that has started it. */
json_t *device_writers_describe(const struct device_openers *all, dev_t device, dev_t file_system,
                                const char *notes);

#endif
