/* SPDX-License-Identifier: MIT */
#ifndef SERVICE_NODE_DISK_H
#define SERVICE_NODE_DISK_H

#include "service/node/node_work.h"

/* Beside paths and the tags of mount(8), the name of a device can have these prefixes. */
#define DISK_MOUNTED_AT "MOUNTED-AT=" /* a directory follows */
#define DISK_IDENTITY "IDENTITY="     /* an identity of IDENTIFY_DISKS follows */
/* Under this key the answer to IDENTIFY_DISKS has the earlier identities of names without one. */
#define DISKS_LAST_KNOWN "LAST-KNOWN="
/* Compares two identities. Storage of different kinds may be two paths to one disk. */
bool is_same_file_system(const char *a, const char *b);

/* These answer the control codes of a "Physical Disk" from the mount at its "Directory". Without
 * one they describe its "Device", except for mount points and paths. They return
 * ERROR_RESOURCE_NOT_ONLINE if this machine has neither. */
uint32_t disk_info(const struct node_question *q, struct buffer *answer);
uint32_t disk_info_ex(const struct node_question *q, struct buffer *answer);
uint32_t disk_info_ex2(const struct node_question *q, struct buffer *answer);
uint32_t disk_number(const struct node_question *q, struct buffer *answer);
uint32_t disk_mount_points(const struct node_question *q, struct buffer *answer);
uint32_t disk_id(const struct node_question *q, struct buffer *answer);
uint32_t disk_has_path(const struct node_question *q, struct buffer *answer);

/* These answer the control codes of that type, on any machine. The question's property
 * DISKS_OF_RESOURCES lists the names of the devices of all resources. */
#define DISKS_OF_RESOURCES "Devices"
uint32_t disks_free(const struct node_question *q, struct buffer *answer);
uint32_t disks_free_ex(const struct node_question *q, struct buffer *answer);
/* The input has the form of disk_id()'s answer. */
uint32_t disk_is_free(const struct node_question *q, struct buffer *answer);

/* Finds the disk that has the number in the question's properties "Signature", "DiskSignature" or
 * "DiskIdGuid". Answers with a list of the properties that a resource needs to mount it. If no disk
 * has the number, the list has only DISKS_THERE, a text. */
#define DISKS_THERE "Disks"
/* With this property, DISKS_THERE has the partitions of the disk that the number could mean. */
#define DISK_IS_AMBIGUOUS "Ambiguous"
uint32_t disk_by_signature(const struct node_question *q, struct buffer *answer);

/* These answer questions about a path on this machine. */
uint32_t path_disk_id(const struct node_question *q, struct buffer *answer);
uint32_t path_is_program(const struct node_question *q, struct buffer *answer);
uint32_t path_is_directory(const struct node_question *q, struct buffer *answer);

/* Finds what statvfs() does not show. Returns -EROFS if the kernel has made the path's file system
 * read-only after an error, -EIO if it has shut it down, and otherwise 0. */
int disk_find_fault(const char *path);

#endif
