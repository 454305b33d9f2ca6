/* SPDX-License-Identifier: MIT */
#ifndef SERVICE_NODE_DISK_INTERNAL_H
#define SERVICE_NODE_DISK_INTERNAL_H

#include <systemd/sd-device.h>

#include "base/buffer.h"

/* The id of a disk in its partition table. */
struct disk_id {
    enum {
        TABLE_MBR = 1,
        TABLE_GPT = 2,
        TABLE_UNKNOWN = 5000
    } table; /* as in STORAGE_GET_DISKID */
    size_t size;
    uint8_t bytes[16];
};

/* disk.c */
/* Returns the disk of a partition, or d itself, without a new reference. */
sd_device *whole_disk(sd_device *d);
struct disk_id read_disk_id(sd_device *disk);
const char *device_property(sd_device *d, const char *name); /* returns "" if there is none */
uint32_t partition_number(sd_device *d);
/* Appends a UUID in the order of a GUID's bytes, or zeroes for a text that is no UUID. */
void put_guid(struct buffer *out, const char *uuid);

/* disk_signature.c */
/* Returns a number for the file system on the device, which stands for the signature of a disk without a partition table, and
 * its UUID; 0 if there is none. */
uint32_t file_system_number(sd_device *d, uint8_t ret_uuid[16]);

#endif
