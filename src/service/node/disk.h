/* SPDX-License-Identifier: MIT */
#ifndef SERVICE_NODE_DISK_H
#define SERVICE_NODE_DISK_H

#include "service/node/node_work.h"

/* These answer the control codes of a "Physical Disk", on the machine where it is mounted. They return
 * ERROR_RESOURCE_NOT_ONLINE if it is not mounted here. */
uint32_t disk_info(const struct node_question *q, struct buffer *answer);
uint32_t disk_info_ex(const struct node_question *q, struct buffer *answer);
uint32_t disk_info_ex2(const struct node_question *q, struct buffer *answer);
uint32_t disk_number(const struct node_question *q, struct buffer *answer);
uint32_t disk_mount_points(const struct node_question *q, struct buffer *answer);
uint32_t disk_id(const struct node_question *q, struct buffer *answer);
uint32_t disk_has_path(const struct node_question *q, struct buffer *answer);

/* These answer the control codes of that type, on any machine. The question's property DISKS_OF_RESOURCES lists the values
 * of "Device" of all resources. */
#define DISKS_OF_RESOURCES "Devices"
uint32_t disks_free(const struct node_question *q, struct buffer *answer);
uint32_t disks_free_ex(const struct node_question *q, struct buffer *answer);
/* The input has the form of disk_id()'s answer. */
uint32_t disk_is_free(const struct node_question *q, struct buffer *answer);

/* Finds the disk that has the number in the question's properties "Signature", "DiskSignature" or "DiskIdGuid". Answers with a
 * list of the properties that a resource needs to mount it. If no disk has the number, the list has only DISKS_THERE, a text. */
#define DISKS_THERE "Disks"
uint32_t disk_by_signature(const struct node_question *q, struct buffer *answer);

/* These answer questions about a path on this machine. */
uint32_t path_disk_id(const struct node_question *q, struct buffer *answer);
uint32_t path_is_program(const struct node_question *q, struct buffer *answer);
uint32_t path_is_directory(const struct node_question *q, struct buffer *answer);

/* Returns the part of a path below the directory, "." for the directory itself, or NULL for a path outside it. */
const char *path_within(const char *path, const char *directory);

#endif
