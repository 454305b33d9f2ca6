/* SPDX-License-Identifier: MIT */
#ifndef SERVICE_NODE_DISK_INTERNAL_H
#define SERVICE_NODE_DISK_INTERNAL_H

#include <systemd/sd-device.h>

#include "base/buffer.h"
#include "service/node/disk_probe.h"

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
uint64_t read_device_number(sd_device *d, const char *name); /* reads an attribute in sysfs */
/* Returns the disk of a partition, or d itself, without a new reference. */
sd_device *whole_disk(sd_device *d);
struct disk_id read_disk_id(sd_device *disk);
const char *device_property(sd_device *d, const char *name); /* returns "" if there is none */
uint32_t partition_number(sd_device *d);
bool is_on_same_disk(sd_device *a, sd_device *b);
bool is_device_free(sd_device *d);
dev_t device_mounted_at(const char *directory); /* returns 0 if there is none */
/* Appends a UUID in the order of a GUID's bytes, or zeroes for a text that is no UUID. */
void put_guid(struct buffer *out, const char *uuid);

/* disk_signature.c */
/* Prints an id as programs read it, and as `blkid` prints it. */
void print_disk_id(const struct disk_id *id, char out[40]);
/* Returns whether programs know the device's disk by this id. */
bool has_disk_id(struct block_device *b, const struct disk_id *wanted);

#endif
