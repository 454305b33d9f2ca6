/* SPDX-License-Identifier: MIT */
#include <endian.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "base/error.h"
#include "base/macro.h"
#include "base/text.h"
#include "service/node/disk.h"
#include "service/node/disk_internal.h"

/* Finds the disk that a program names by its signature, as on Windows. */

static struct disk_id read_wanted_disk_id(const struct property_table *properties)
{
    static const char *const names[] = {"DiskSignature", "Signature"};
    const struct property *guid = property_find(properties, "DiskIdGuid");
    struct disk_id id = {.table = TABLE_MBR, .size = 4};
    for (size_t i = 0; i < ARRAY_SIZE(names); i++) {
        const struct property *p = property_find(properties, names[i]);
        const uint32_t number = htole32(p && p->format == PROPERTY_DWORD ? (uint32_t)p->number : 0);
        if (number) {
            memcpy(id.bytes, &number, sizeof(number));
            return id;
        }
    }
    _cleanup_(buffer_fini) struct buffer bytes = {0};
    const char *text = guid && guid->format == PROPERTY_SZ ? guid->data : "";
    put_guid(&bytes, text + (*text == '{'));
    id = (struct disk_id){.table = TABLE_GPT, .size = 16};
    if (bytes.size == id.size)
        memcpy(id.bytes, bytes.data, id.size);
    return id;
}

void print_disk_id(const struct disk_id *id, char out[40])
{
    const uint8_t *b = id->bytes;
    if (id->table == TABLE_MBR)
        snprintf(out, 40, "%02x%02x%02x%02x", b[3], b[2], b[1], b[0]);
    else
        snprintf(out, 40, "%02x%02x%02x%02x-%02x%02x-%02x%02x-%02x%02x-%02x%02x%02x%02x%02x%02x",
                 b[3], b[2], b[1], b[0], b[5], b[4], b[7], b[6], b[8], b[9], b[10], b[11], b[12],
                 b[13], b[14], b[15]);
}

/* Without a partition table the number of the file system stands for the signature. */
static struct disk_id read_shown_disk_id(struct block_device *b)
{
    if (block_device_content(b)->is_hung)
        return (struct disk_id){.table = TABLE_UNKNOWN};
    struct disk_id id = read_disk_id(whole_disk(b->device));
    const uint32_t number =
        id.table == TABLE_UNKNOWN ? file_system_number(block_device_content(b)) : 0;
    if (number) {
        id = (struct disk_id){.table = TABLE_MBR, .size = sizeof(number)};
        memcpy(id.bytes, &(uint32_t){htole32(number)}, sizeof(number));
    }
    return id;
}

bool has_disk_id(struct block_device *b, const struct disk_id *wanted)
{
    const struct disk_id id = read_shown_disk_id(b);
    return id.table == wanted->table && memcmp(id.bytes, wanted->bytes, id.size) == 0;
}

/* Returns a name of the device that stays valid when the kernel renumbers its disks. */
static char *lasting_name(struct block_device *b)
{
    const struct disk_id id = read_disk_id(whole_disk(b->device));
    const struct disk_content *content = block_device_content(b);
    const uint32_t partition = partition_number(b->device);
    const char *path = "";
    char text[40];
    sd_device_get_devname(b->device, &path);
    print_disk_id(&id, text);
    if (id.table == TABLE_UNKNOWN)
        return text_format("UUID=%s", content->uuid);
    if (partition > 0 && id.table == TABLE_MBR)
        return text_format("PARTUUID=%s-%02x", text, partition);
    if (partition > 0 && *content->partition_uuid)
        return text_format("PARTUUID=%s", content->partition_uuid);
    return strdup(path);
}

static bool has_file_system(struct block_device *b)
{
    const struct disk_content *content = block_device_content(b);
    return *content->type && (!*content->usage || strcmp(content->usage, "filesystem") == 0);
}

/* A partition with a file system is best, then a disk with one, then any partition. */
static int rank_device(struct block_device *b)
{
    return b ? 1 + (partition_number(b->device) > 0) + 2 * has_file_system(b) : 0;
}

/* Returns whether the program may mean another partition than the best one: one that is as good,
 * or one that was offered as available while the best one was not. */
static bool is_signature_ambiguous(const struct block_devices *all, struct block_device *best)
{
    BLOCK_DEVICE_FOREACH (b, all) {
        if (b == best || partition_number(b->device) == 0 ||
            !is_on_same_disk(b->device, best->device))
            continue;
        if (rank_device(b) == rank_device(best))
            return true;
        if (is_device_free(b->device) && !is_device_free(best->device))
            return true;
    }
    return false;
}

static int set_listed_text(struct property_table *t, const char *name, struct buffer *list)
{
    buffer_append(list, "", 1);
    return buffer_failed(list) ? -ENOMEM : property_set_text(t, name, (char *)list->data);
}

static int describe_all_disks(const struct block_devices *all, struct property_table *ret)
{
    _cleanup_(buffer_fini) struct buffer list = {0};
    BLOCK_DEVICE_FOREACH (b, all) {
        const struct disk_id id = read_shown_disk_id(b);
        const char *path = "";
        char text[40];
        if (id.table == TABLE_UNKNOWN || partition_number(b->device) > 0)
            continue;
        sd_device_get_devname(b->device, &path);
        print_disk_id(&id, text);
        buffer_printf(&list, "%s%s %s", list.size ? ", " : "", path, text);
    }
    return set_listed_text(ret, DISKS_THERE, &list);
}

static int describe_disk_partitions(const struct block_devices *all, sd_device *disk,
                                    struct property_table *ret)
{
    _cleanup_(buffer_fini) struct buffer list = {0};
    BLOCK_DEVICE_FOREACH (b, all) {
        const char *path = "";
        if (partition_number(b->device) == 0 || !is_on_same_disk(b->device, disk))
            continue;
        _cleanup_free_ char *name = lasting_name(b);
        if (!name)
            return -ENOMEM;
        sd_device_get_devname(b->device, &path);
        buffer_printf(&list, "%s%s (%s)", list.size ? ", " : "", name, path);
    }
    const int r = set_listed_text(ret, DISKS_THERE, &list);
    return r < 0 ? r : property_set_text(ret, DISK_IS_AMBIGUOUS, "true");
}

static int describe_found_disk(struct block_device *b, const struct disk_id *wanted,
                               struct property_table *ret)
{
    char id[40], folder[64];
    print_disk_id(wanted, id);
    snprintf(folder, sizeof(folder), "/mnt/disk-%.8s", id);
    _cleanup_free_ char *name = lasting_name(b);
    int r = name ? property_set_text(ret, "Device", name) : -ENOMEM;
    if (r == 0)
        r = property_set_text(ret, "Directory", folder);
    if (r == 0 && has_file_system(b))
        r = property_set_text(ret, "FSType", block_device_content(b)->type);
    return r;
}

uint32_t disk_by_signature(const struct node_question *q, struct buffer *answer)
{
    const struct disk_id wanted = read_wanted_disk_id(&q->properties);
    _cleanup_(property_table_fini) struct property_table result = {0};
    _cleanup_(block_devices_fini) struct block_devices all = {0};
    struct block_device *best = NULL;
    int r = block_devices_list(&all);
    if (r < 0)
        return error_from_errno(r);
    block_devices_begin_reads(&all);
    BLOCK_DEVICE_FOREACH (b, &all) {
        if (has_disk_id(b, &wanted) && rank_device(b) > rank_device(best))
            best = b;
    }
    if (!best)
        r = describe_all_disks(&all, &result);
    else if (is_signature_ambiguous(&all, best))
        r = describe_disk_partitions(&all, best->device, &result);
    else
        r = describe_found_disk(best, &wanted, &result);
    if (r >= 0)
        r = property_list_encode(&result, answer);
    return r < 0 ? error_from_errno(r) : ERR_SUCCESS;
}
