/* SPDX-License-Identifier: MIT */
#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/error.h"
#include "base/macro.h"
#include "base/text.h"
#include "service/node/disk.h"
#include "service/node/disk_internal.h"

/* Finds the disk that a program names by its signature, as on Windows. */

static const struct {
    off_t magic_at, uuid_at;
    const char *magic;
    size_t size;
} file_systems[] = {
    {0x438, 0x468, "\x53\xef", 2}, /* ext2, ext3, ext4 */
    {0, 0x20, "XFSB", 4},
    {0x10040, 0x10020, "_BHRfS_M", 8}, /* btrfs */
};

uint32_t file_system_number(sd_device *d, uint8_t ret_uuid[16])
{
    const char *path = "";
    char magic[8];
    uint32_t words[4], number = 0;
    sd_device_get_devname(d, &path);
    _cleanup_close_ int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    for (size_t i = 0; fd >= 0 && number == 0 && i < ARRAY_SIZE(file_systems); i++) {
        const size_t size = file_systems[i].size;
        if (pread(fd, magic, size, file_systems[i].magic_at) != (ssize_t)size ||
            memcmp(magic, file_systems[i].magic, size) != 0 ||
            pread(fd, words, sizeof(words), file_systems[i].uuid_at) != sizeof(words))
            continue;
        memcpy(ret_uuid, words, sizeof(words));
        /* statfs() computes the same number for a mounted ext4 file system. */
        number = le32toh(words[0] ^ words[1] ^ words[2] ^ words[3]);
    }
    return number;
}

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

/* Prints an id as programs read it, and as `blkid` prints it. */
static void print_disk_id(const struct disk_id *id, char out[40])
{
    const uint8_t *b = id->bytes;
    if (id->table == TABLE_MBR)
        snprintf(out, 40, "%02x%02x%02x%02x", b[3], b[2], b[1], b[0]);
    else
        snprintf(out, 40, "%02x%02x%02x%02x-%02x%02x-%02x%02x-%02x%02x-%02x%02x%02x%02x%02x%02x",
                 b[3], b[2], b[1], b[0], b[5], b[4], b[7], b[6], b[8], b[9], b[10], b[11], b[12],
                 b[13], b[14], b[15]);
}

/* Returns a name of the device that stays valid when the kernel renumbers its disks. */
static char *lasting_name(sd_device *d, const struct disk_id *id, const char *id_text)
{
    const char *path = "", *uuid = device_property(d, "ID_PART_ENTRY_UUID");
    uint8_t u[16];
    sd_device_get_devname(d, &path);
    if (read_disk_id(whole_disk(d)).table == TABLE_UNKNOWN && file_system_number(d, u))
        return text_format(
            "UUID=%02x%02x%02x%02x-%02x%02x-%02x%02x-%02x%02x-%02x%02x%02x%02x%02x%02x", u[0], u[1],
            u[2], u[3], u[4], u[5], u[6], u[7], u[8], u[9], u[10], u[11], u[12], u[13], u[14],
            u[15]);
    if (partition_number(d) == 0 || (id->table == TABLE_GPT && !*uuid))
        return strdup(path);
    return id->table == TABLE_MBR ? text_format("PARTUUID=%s-%02x", id_text, partition_number(d))
                                  : text_format("PARTUUID=%s", uuid);
}

struct disk_search {
    struct disk_id wanted;
    sd_device *found;    /* a partition with a file system, else any partition, else the disk */
    struct buffer there; /* all disks with their ids, for the error message */
};

static int rank_device(sd_device *d)
{
    return d ? 1 + (partition_number(d) > 0) + 2 * (*device_property(d, "ID_FS_TYPE") != '\0') : 0;
}

static void consider_disk(struct disk_search *s, sd_device *d)
{
    const char *path = "";
    char text[40];
    uint8_t uuid[16];
    struct disk_id id = read_disk_id(whole_disk(d));
    const uint32_t number = id.table == TABLE_UNKNOWN ? file_system_number(d, uuid) : 0;
    if (number) {
        id = (struct disk_id){.table = TABLE_MBR, .size = sizeof(number)};
        memcpy(id.bytes, &(uint32_t){htole32(number)}, sizeof(number));
    }
    if (id.table == TABLE_UNKNOWN)
        return;
    if (partition_number(d) == 0 && sd_device_get_devname(d, &path) >= 0) {
        print_disk_id(&id, text);
        buffer_printf(&s->there, "%s%s %s", s->there.size ? ", " : "", path, text);
    }
    if (id.table != s->wanted.table || memcmp(id.bytes, s->wanted.bytes, id.size) != 0 ||
        rank_device(d) <= rank_device(s->found))
        return;
    sd_device_unref(s->found);
    s->found = sd_device_ref(d);
}

static int describe_found_disk(const struct disk_search *s, struct property_table *ret)
{
    char id[40], folder[64];
    print_disk_id(&s->wanted, id);
    snprintf(folder, sizeof(folder), "/mnt/disk-%.8s", id);
    _cleanup_free_ char *name = lasting_name(s->found, &s->wanted, id);
    const char *type = device_property(s->found, "ID_FS_TYPE");
    int r = name ? property_set_text(ret, "Device", name) : -ENOMEM;
    if (r == 0)
        r = property_set_text(ret, "Directory", folder);
    return r == 0 && *type ? property_set_text(ret, "FSType", type) : r;
}

uint32_t disk_by_signature(const struct node_question *q, struct buffer *answer)
{
    struct disk_search s = {.wanted = read_wanted_disk_id(&q->properties)};
    _cleanup_(property_table_fini) struct property_table result = {0};
    sd_device_enumerator *all = NULL;
    int r = sd_device_enumerator_new(&all);
    if (r >= 0)
        r = sd_device_enumerator_add_match_subsystem(all, "block", true);
    if (r >= 0)
        r = sd_device_enumerator_allow_uninitialized(all);
    for (sd_device *d = r < 0 ? NULL : sd_device_enumerator_get_device_first(all); d;
         d = sd_device_enumerator_get_device_next(all))
        consider_disk(&s, d);
    sd_device_enumerator_unref(all);
    buffer_append(&s.there, "", 1);
    if (r >= 0)
        r = s.found ? describe_found_disk(&s, &result)
            : buffer_failed(&s.there)
                ? -ENOMEM
                : property_set_text(&result, DISKS_THERE, (char *)s.there.data);
    sd_device_unref(s.found);
    buffer_fini(&s.there);
    if (r >= 0)
        r = property_list_encode(&result, answer);
    return r < 0 ? error_from_errno(r) : ERR_SUCCESS;
}
