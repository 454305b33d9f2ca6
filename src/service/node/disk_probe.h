/* SPDX-License-Identifier: MIT */
#ifndef SERVICE_NODE_DISK_PROBE_H
#define SERVICE_NODE_DISK_PROBE_H

#include <stdint.h>
#include <systemd/sd-device.h>

/* Finds the block devices of this machine by any of their names, and reads what is on them. */

#define DISK_TAG_SIZE 257

/* A string is empty if the device has no such value. */
struct disk_content {
    bool is_readable;
    bool is_hung;   /* the values are those that udev remembers */
    char type[32];  /* such as "ext4" or "LVM2_member" */
    char usage[16]; /* "filesystem", "raid", "crypto" or "other" */
    char uuid[64], label[DISK_TAG_SIZE];
    char partition_uuid[64], partition_label[DISK_TAG_SIZE];
    char identity[256]; /* see IDENTIFY_DISKS */
};

void disk_read_content(sd_device *d, struct disk_content *ret); /* accepts NULL */
/* Returns a number for the file system, or 0 if it has no UUID. */
uint32_t file_system_number(const struct disk_content *content);

struct block_device {
    sd_device *device;
    struct disk_content content; /* block_device_content() fills it */
    struct timed_read *read;
    bool has_content;
    bool is_named; /* block_devices_mark() has found it */
};

struct block_devices {
    struct block_device *items;
    size_t count, capacity;
};

#define BLOCK_DEVICE_FOREACH(b, all)                                                               \
    for (struct block_device *b = (all)->items; b && b < (all)->items + (all)->count; b++)

/* Opens no device. Returns 0 or -errno; the caller calls block_devices_fini() in both cases. */
int block_devices_list(struct block_devices *ret);
/* Adds a device unless it is listed or does not exist. Returns 0 or -ENOMEM. */
int block_devices_add(struct block_devices *all, dev_t number);
/* Spares the devices that udev knows a read. They get no identity, and what other nodes have
 * written is missed. */
void block_devices_trust_udev(struct block_devices *all);
/* Reads the contents side by side, so that the waits for hung devices do not add up. */
void block_devices_begin_reads(struct block_devices *all);
void block_devices_fini(struct block_devices *all);
const struct disk_content *block_device_content(struct block_device *b);
/* Returns whether a search of all devices can resolve a name that has no number. */
bool is_device_tag(const char *name);
/* Returns the number of the device at the name's path or directory, or 0. */
dev_t device_number_of_name(const char *name);
/* `number` is the result of device_number_of_name(). */
bool block_device_has_name(struct block_device *b, const char *name, dev_t number);
/* Marks the devices that have this name: a path, a tag as mount(8) takes it, or one of the two
 * forms in disk.h. Earlier marks stay. */
void block_devices_mark(struct block_devices *all, const char *name);

/* ---- disk_identify.c: the names in a question of another node ---- */

struct asked_name {
    const char *name;
    dev_t number;
    bool is_hung; /* its path is on a file system that does not answer */
    struct timed_read *read;
};

struct asked_names {
    struct json_t *object; /* the question, which owns the names */
    struct asked_name *items;
    size_t count;
};

/* Returns 0 or -errno; the caller calls asked_names_fini() in both cases. */
int asked_names_resolve(const void *json, size_t size, struct asked_names *ret);
void asked_names_fini(struct asked_names *names);

#endif
