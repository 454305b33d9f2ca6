/* SPDX-License-Identifier: MIT */
#include "service/node/disk_probe.h"

#include <blkid.h>
#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/loop.h>
#include <linux/major.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

#include "base/array.h"
#include "base/device_name.h"
#include "base/text.h"
#include "service/node/disk.h"
#include "service/node/disk_internal.h"
#include "service/node/timed_read.h"

/* ---- the content of a device ---- */

static const char *device_attribute(sd_device *d, const char *name)
{
    const char *value = "";
    sd_device_get_sysattr_value(d, name, &value);
    return value;
}

/* Writes " KIND:VALUE" for the storage behind a device, if all nodes must agree on that. It tells
 * a file system from its copies. A hypervisor makes up other kinds of WWID for each guest. */
static void describe_storage(sd_device *d, uint64_t image_inode, char *out, size_t size)
{
    sd_device *disk = whole_disk(d);
    const char *mapping = device_attribute(disk, "dm/uuid");
    const char *wwid = device_attribute(disk, "device/wwid");
    if (!*wwid)
        wwid = device_attribute(disk, "wwid");
    if (strncmp(mapping, "LVM-", 4) == 0)
        snprintf(out, size, " lvm:%.64s", mapping + 4);
    else if (strncmp(wwid, "naa.", 4) == 0 || strncmp(wwid, "eui.", 4) == 0)
        snprintf(out, size, " %.3s:%.64s", wwid, wwid + 4);
    else if (image_inode)
        snprintf(out, size, " inode:%llu", (unsigned long long)image_inode);
}

bool is_same_file_system(const char *a, const char *b)
{
    const size_t uuid = strcspn(a, " ");
    if (uuid == 0 || uuid != strcspn(b, " ") || strncasecmp(a, b, uuid) != 0)
        return false;
    a += uuid;
    b += uuid;
    const bool has_same_kind = strncmp(a, b, strcspn(a, ":") + 1) == 0;
    return !has_same_kind || strcmp(a, b) == 0;
}

/* Returns NULL if the device has nothing that libblkid knows. */
static blkid_probe probe_block_device(int fd, bool is_partition)
{
    blkid_probe probe = blkid_new_probe();
    if (!probe)
        return NULL;
    blkid_probe_set_superblocks_flags(probe, BLKID_SUBLKS_DEFAULT | BLKID_SUBLKS_USAGE);
    blkid_probe_enable_partitions(probe, is_partition);
    blkid_probe_set_partitions_flags(probe, BLKID_PARTS_ENTRY_DETAILS);
    if (blkid_probe_set_device(probe, fd, 0, 0) == 0 && blkid_do_fullprobe(probe) == 0)
        return probe;
    blkid_free_probe(probe);
    return NULL;
}

/* Takes the values from the probe, or from udev if that is NULL. */
static void fill_disk_content(blkid_probe probe, sd_device *d, struct disk_content *ret)
{
    const struct {
        const char *of_blkid, *of_udev;
        char *value;
        size_t size;
    } fields[] = {
        {"TYPE", "ID_FS_TYPE", ret->type, sizeof(ret->type)},
        {"USAGE", "ID_FS_USAGE", ret->usage, sizeof(ret->usage)},
        {"UUID", "ID_FS_UUID", ret->uuid, sizeof(ret->uuid)},
        {"LABEL", "ID_FS_LABEL", ret->label, sizeof(ret->label)},
        {"PART_ENTRY_UUID", "ID_PART_ENTRY_UUID", ret->partition_uuid, sizeof(ret->partition_uuid)},
        {"PART_ENTRY_NAME", "ID_PART_ENTRY_NAME", ret->partition_label,
         sizeof(ret->partition_label)},
    };
    for (size_t i = 0; i < ARRAY_SIZE(fields); i++) {
        const char *value = "";
        if (probe)
            blkid_probe_lookup_value(probe, fields[i].of_blkid, &value, NULL);
        else
            value = device_property(d, fields[i].of_udev);
        snprintf(fields[i].value, fields[i].size, "%s", value);
    }
}

struct probed_device {
    struct disk_content content;
    bool is_recognized;
    uint64_t image_inode; /* 0 unless it is a loop device */
};

static uint64_t read_image_inode(int fd)
{
    struct loop_info64 loop = {0};
    struct stat st;
    dev_t disk = 0;
    if (fstat(fd, &st) < 0 || blkid_devno_to_wholedisk(st.st_rdev, NULL, 0, &disk) != 0)
        return 0;
    if (major(disk) != LOOP_MAJOR || ioctl(fd, LOOP_GET_STATUS64, &loop) < 0)
        return 0;
    return loop.lo_inode;
}

/* Does all that can hang. It gets no sd_device, which belongs to one thread. */
static void probe_device_path(const char *path, bool is_partition, struct probed_device *ret)
{
    _cleanup_close_ int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    if (fd < 0)
        return;
    blkid_probe probe = probe_block_device(fd, is_partition);
    ret->content.is_readable = true;
    ret->is_recognized = probe != NULL;
    ret->image_inode = read_image_inode(fd);
    if (probe)
        fill_disk_content(probe, NULL, &ret->content);
    blkid_free_probe(probe);
}

static void probe_partition_path(const char *path, void *result)
{
    probe_device_path(path, true, result);
}

static void probe_disk_path(const char *path, void *result)
{
    probe_device_path(path, false, result);
}

static timed_reader *choose_device_reader(sd_device *d)
{
    const bool is_mapped_partition = strncmp(device_attribute(d, "dm/uuid"), "part", 4) == 0;
    return partition_number(d) > 0 || is_mapped_partition ? probe_partition_path : probe_disk_path;
}

static const char *device_node_path(sd_device *d)
{
    const char *path = "";
    sd_device_get_devname(d, &path);
    return path;
}

static void block_device_begin_read(struct block_device *b)
{
    if (b->has_content || b->read)
        return;
    if (!b->device || strcmp(device_attribute(b->device, "size"), "0") == 0)
        b->has_content = true;
    else
        b->read = timed_read_begin(choose_device_reader(b->device), device_node_path(b->device),
                                   sizeof(struct probed_device));
}

/* The device itself counts more than udev, which does not notice what other nodes write. */
const struct disk_content *block_device_content(struct block_device *b)
{
    struct probed_device probed = {0};
    struct disk_content *c = &b->content;
    char storage[80] = "";
    block_device_begin_read(b);
    if (b->has_content)
        return c;
    if (!b->read)
        choose_device_reader(b->device)(device_node_path(b->device), &probed);
    else if (!timed_read_await(b->read, &probed))
        probed.content.is_hung = true;
    timed_read_unref(TAKE_PTR(b->read));
    *c = probed.content;
    if (!probed.is_recognized)
        fill_disk_content(NULL, b->device, c);
    if (strcmp(c->type, "btrfs") != 0) /* one btrfs can span several disks */
        describe_storage(b->device, probed.image_inode, storage, sizeof(storage));
    if (*c->uuid)
        snprintf(c->identity, sizeof(c->identity), "%s%s", c->uuid, storage);
    text_make_utf8(c->identity);
    b->has_content = true;
    return c;
}

void block_devices_trust_udev(struct block_devices *all)
{
    BLOCK_DEVICE_FOREACH (b, all) {
        if (b->has_content || b->read || sd_device_get_is_initialized(b->device) <= 0)
            continue;
        fill_disk_content(NULL, b->device, &b->content);
        b->has_content = true;
    }
}

void disk_read_content(sd_device *d, struct disk_content *ret)
{
    *ret = *block_device_content(&(struct block_device){.device = d});
}

/* Combines the words of the UUID by exclusive or, as statfs() does for ext4. */
uint32_t file_system_number(const struct disk_content *content)
{
    uint32_t number = 0;
    unsigned digits = 0;
    for (const char *c = content->uuid; *c; c++) {
        if (!isxdigit((unsigned char)*c))
            continue;
        const uint32_t digit = (uint32_t)strtoul((const char[]){*c, '\0'}, NULL, 16);
        const unsigned byte = digits / 2 % 4;
        number ^= digit << (8 * byte + (digits % 2 ? 0 : 4));
        digits++;
    }
    return number;
}

/* ---- all devices ---- */

static int block_devices_append(struct block_devices *all, sd_device *d)
{
    if (!ARRAY_RESERVE(all->items, all->capacity, all->count + 1))
        return -ENOMEM;
    all->items[all->count++] = (struct block_device){.device = sd_device_ref(d)};
    return 0;
}

int block_devices_list(struct block_devices *ret)
{
    sd_device_enumerator *all = NULL;
    int r = sd_device_enumerator_new(&all);
    if (r >= 0)
        r = sd_device_enumerator_add_match_subsystem(all, "block", true);
    if (r >= 0)
        r = sd_device_enumerator_allow_uninitialized(all); /* udev may not be running */
    for (sd_device *d = r < 0 ? NULL : sd_device_enumerator_get_device_first(all); d && r >= 0;
         d = sd_device_enumerator_get_device_next(all))
        r = block_devices_append(ret, d);
    sd_device_enumerator_unref(all);
    return r < 0 ? r : 0;
}

int block_devices_add(struct block_devices *all, dev_t number)
{
    sd_device *d = NULL;
    BLOCK_DEVICE_FOREACH (b, all) {
        if (block_device_has_name(b, "", number))
            return 0;
    }
    int r = sd_device_new_from_devnum(&d, 'b', number);
    if (r >= 0)
        r = block_devices_append(all, d);
    sd_device_unref(d);
    return r == -ENOMEM ? r : 0;
}

void block_devices_begin_reads(struct block_devices *all)
{
    BLOCK_DEVICE_FOREACH (b, all)
        block_device_begin_read(b);
}

void block_devices_fini(struct block_devices *all)
{
    BLOCK_DEVICE_FOREACH (b, all) {
        timed_read_unref(b->read);
        sd_device_unref(b->device);
    }
    free(all->items);
}

/* ---- names ---- */

static bool has_device_tag(const struct disk_content *content, const struct device_name *name)
{
    if (strcmp(name->tag, "UUID") == 0)
        return strcasecmp(content->uuid, name->value) == 0;
    if (strcmp(name->tag, "LABEL") == 0)
        return strcmp(content->label, name->value) == 0;
    if (strcmp(name->tag, "PARTUUID") == 0)
        return strcasecmp(content->partition_uuid, name->value) == 0;
    return strcmp(content->partition_label, name->value) == 0;
}

bool is_device_tag(const char *name)
{
    struct device_name parsed;
    device_name_parse(name, &parsed);
    return parsed.tag != NULL;
}

dev_t device_number_of_name(const char *name)
{
    struct device_name parsed;
    struct stat st;
    if (strncmp(name, DISK_MOUNTED_AT, strlen(DISK_MOUNTED_AT)) == 0)
        return device_mounted_at(name + strlen(DISK_MOUNTED_AT));
    device_name_parse(name, &parsed);
    return stat(parsed.path, &st) == 0 && S_ISBLK(st.st_mode) ? st.st_rdev : 0;
}

bool block_device_has_name(struct block_device *b, const char *name, dev_t number)
{
    struct device_name parsed;
    dev_t own = 0;
    if (number)
        return sd_device_get_devnum(b->device, &own) >= 0 && own == number;
    if (strncmp(name, DISK_IDENTITY, strlen(DISK_IDENTITY)) == 0)
        return is_same_file_system(block_device_content(b)->identity, name + strlen(DISK_IDENTITY));
    device_name_parse(name, &parsed);
    return parsed.tag && *parsed.value && has_device_tag(block_device_content(b), &parsed);
}

void block_devices_mark(struct block_devices *all, const char *name)
{
    const dev_t number = device_number_of_name(name);
    if (!number && is_device_tag(name))
        block_devices_begin_reads(all);
    BLOCK_DEVICE_FOREACH (b, all)
        b->is_named |= block_device_has_name(b, name, number);
}
