/* SPDX-License-Identifier: MIT */
#ifndef MODEL_DISK_H
#define MODEL_DISK_H

#include "model/model.h"

/* A resource of ocf:heartbeat:Filesystem on a block device is a disk. It has the storage class, and
 * with ShowPhysicalDisks programs see it as a "Physical Disk". Its real type still decides about
 * its agent and its properties.
 *
 * Only the configuration counts, so all nodes agree, also those that lack the device. */

#define SHOW_PHYSICAL_DISKS "ShowPhysicalDisks" /* a private property of the cluster */
/* A private property of any resource: it may start while the disks of its paths are not online. */
#define IGNORE_DISK_PATHS "IgnoreDiskPaths"
#define RESOURCE_CLASS_STORAGE 1u
/* The detail of COMMAND_CREATE_RESOURCE if the parameters of a block device follow in the same
 * transaction. */
#define CREATED_ON_BLOCK_DEVICE "block device"

/* Returns whether these parameters of the agent mount a block device. A missing one is "". */
bool mounts_block_device(const char *device, const char *fstype, const char *options);
/* Returns true for a path outside /dev too, because it may be a link to a device. */
bool may_mount_block_device(const char *device, const char *fstype, const char *options);
bool mounts_writable(const char *options);
bool is_cluster_file_system(const char *fstype, const char *options);
bool is_switch_on(const char *value); /* true for "true", "yes", "on" and "1" */
/* Returns whether the resource's agent mounts something. */
bool resource_is_mount(const struct resource *r);
bool resource_is_physical_disk(const struct resource *r); /* by its agent, not its shown type */

uint32_t resource_class(const struct resource *r);
uint32_t resource_subclass(const struct resource *r);
/* Returns the type that programs see. */
const struct resource_type *resource_shown_type(const struct model *m, const struct resource *r);

/* Returns whether the object's private properties ask for "Physical Disk": the cluster's setting,
 * or a resource's device. */
bool selects_physical_disk(const struct object *o);
/* Emits the changes of the property "Type" after selects_physical_disk() has changed for the
 * object. */
void emit_shown_types(struct model *m, const struct object *o);

/* ---- directories ---- */

/* Returns the part of a path below the directory, "." for the directory itself, or NULL for a path
 * outside it. */
const char *path_within(const char *path, const char *directory);
/* Returns whether both are disks, and the directory of the inner one is below the other's. */
bool disk_is_nested_in(const struct resource *inner, const struct resource *outer);

/* ---- one disk, one owner ----
 *
 * Two resources are rivals if they could mount one file system on different nodes while one
 * writes, or on a single machine if the stop of one could unmount the other. Only the nodes can
 * tell, so the program's node asks them: service/guard/disk_guard.c. It passes the rivals that are
 * offline as "[ID][ID]" in the `name` of the command, and the leader checks that they still are. */

/* Returns whether the resource should run, or may still run. */
bool resource_holds_disk(const struct resource *r);
bool command_has_rivals(const struct model_command *in);
/* Returns a rival of the command that holds its disk, or NULL. */
const struct resource *command_find_rival(const struct model *m, const struct model_command *in);
/* Returns the malloc'ed reason for a refusal, or NULL. */
char *explain_owned_disk(const struct model *m, const struct resource *owner);

#endif
