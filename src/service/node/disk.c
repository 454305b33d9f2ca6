/* SPDX-License-Identifier: MIT */
#include "service/node/disk.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <linux/fs.h>
#include <linux/openat2.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <sys/sysmacros.h>
#include <systemd/sd-device.h>
#include <unistd.h>

#include "base/macro.h"
#include "base/text.h"
#include "model/disk.h"
#include "service/node/disk_internal.h"
#include "service/node/mount_table.h"

#define OWN_MOUNTS "/proc/self/mountinfo"

/* After an error, newer kernels mark an ext4 only with this option, and not for statvfs(). */
#define EMERGENCY_READ_ONLY "emergency_ro"

/* CLUSPROP_SYNTAX_* */
#define VALUE_SIGNATURE 0x00050002u
#define VALUE_SCSI_ADDRESS 0x00060002u
#define VALUE_DISK_NUMBER 0x00070002u
#define VALUE_PARTITION 0x00080001u
#define VALUE_DISK_GUID 0x000b0003u
#define VALUE_DISK_SIZE 0x000c0006u
#define VALUE_PARTITION_EX 0x000d0001u
#define VALUE_PARTITION_EX2 0x000e0001u

enum { IS_STICKY = 1, IS_REMOVABLE = 2, IS_USABLE = 4 }; /* CLUSPROP_PIFLAG_* */
enum {                                                   /* FILE_* of GetVolumeInformation() */
       CASE_SENSITIVE = 1,
       CASE_PRESERVED = 2,
       UNICODE = 4,
       READ_ONLY = 0x80000
};

enum { IS_ENCRYPTED = 1 | 8 }; /* BitLockerEnabled, BitlockerEncrypted */

#define PATH_UNITS 260 /* MAX_PATH */
#define TYPE_UNITS 32

/* ---- the mount of a disk ---- */

static const char *directory_of_disk(const struct node_question *q)
{
    const struct property *p = property_find(&q->properties, "Directory");
    return p && p->format == PROPERTY_SZ ? p->data : "";
}

static uint32_t open_disk(const struct node_question *q, int *ret_fd, uint64_t *ret_mount)
{
    struct statx at;
    _cleanup_close_ int fd = open(directory_of_disk(q), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0 || statx(fd, "", AT_EMPTY_PATH, STATX_MNT_ID, &at) < 0)
        return errno == ENOENT || errno == ENOTDIR ? ERR_RESOURCE_NOT_ONLINE
                                                   : error_from_errno(errno);
    if (!(at.stx_attributes & STATX_ATTR_MOUNT_ROOT))
        return ERR_RESOURCE_NOT_ONLINE;
    *ret_fd = TAKE_FD(fd);
    *ret_mount = at.stx_mnt_id;
    return ERR_SUCCESS;
}

struct wanted_mount {
    uint64_t id;
    struct mount *ret;
};

static int keep_wanted_mount(const struct mount *m, void *context)
{
    const struct wanted_mount *wanted = context;
    if ((uint64_t)mnt_fs_get_id(m->entry) != wanted->id)
        return 0;
    mnt_ref_fs(m->entry);
    *wanted->ret = *m;
    return 1;
}

/* Finds a mount by its id. The caller releases its entry. */
static uint32_t find_mount(uint64_t id, struct mount *ret)
{
    const int r = mount_table_visit(OWN_MOUNTS, keep_wanted_mount, &(struct wanted_mount){id, ret});
    if (r < 0)
        return r == -ENOMEM ? ERR_NOT_ENOUGH_MEMORY : ERR_GEN_FAILURE;
    return r > 0 ? ERR_SUCCESS
                 : ERR_RESOURCE_NOT_ONLINE; /* the disk may just have been unmounted */
}

static bool has_superblock_option(const struct mount *m, const char *option)
{
    return mnt_optstr_get_option(m->options, option, NULL, NULL) == 0;
}

int disk_find_fault(const char *path)
{
    struct mount m = {0};
    struct statx at;
    int r = 0;
    if (statx(AT_FDCWD, path, AT_STATX_DONT_SYNC, STATX_MNT_ID, &at) < 0)
        return errno == EIO ? -EIO : 0; /* XFS answers so after its shutdown */
    if (find_mount(at.stx_mnt_id, &m) == ERR_SUCCESS)
        r = has_superblock_option(&m, EMERGENCY_READ_ONLY) ? -EROFS
            : has_superblock_option(&m, "shutdown")        ? -EIO
                                                           : 0;
    mnt_unref_fs(m.entry);
    return r;
}

/* ---- the block device of a mount ---- */

uint64_t read_device_number(sd_device *d, const char *name)
{
    const char *value = "0";
    sd_device_get_sysattr_value(d, name, &value);
    return strtoull(value, NULL, 10);
}

sd_device *whole_disk(sd_device *d)
{
    sd_device *disk = NULL;
    return sd_device_get_parent_with_subsystem_devtype(d, "block", "disk", &disk) < 0 ? d : disk;
}

/* Returns the kernel's number of a device: 12 bits for the driver, 20 for its disk. */
static uint32_t kernel_number(sd_device *d)
{
    dev_t device = 0;
    sd_device_get_devnum(d, &device);
    return (uint32_t)major(device) << 20 | (minor(device) & 0xfffffu);
}

/* Checks the partition entries too, because other boot sectors end with the same two bytes. */
static bool is_mbr(const uint8_t *sector)
{
    bool has_partition = false;
    for (const uint8_t *entry = sector + 446; entry < sector + 510; entry += 16) {
        if (entry[0] & 0x7f)
            return false;
        has_partition = has_partition || entry[4];
    }
    return has_partition && sector[510] == 0x55 && sector[511] == 0xaa;
}

struct disk_id read_disk_id(sd_device *disk)
{
    struct disk_id id = {.table = TABLE_UNKNOWN};
    uint8_t start[4096 + 512];
    const char *path = "";
    sd_device_get_devname(disk, &path);
    _cleanup_close_ int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    if (fd < 0 || pread(fd, start, sizeof(start), 0) != sizeof(start))
        return id;
    for (size_t sector = 512; sector <= 4096; sector += 4096 - 512)
        if (memcmp(start + sector, "EFI PART", 8) == 0) {
            id = (struct disk_id){.table = TABLE_GPT, .size = 16};
            memcpy(id.bytes, start + sector + 56, 16);
            return id;
        }
    if (is_mbr(start)) {
        id = (struct disk_id){.table = TABLE_MBR, .size = 4};
        memcpy(id.bytes, start + 440, 4);
    }
    return id;
}

/* ---- the value list ---- */

static void put_list_value(struct buffer *out, uint32_t syntax, const void *data, size_t size)
{
    buffer_append_u32(out, syntax);
    buffer_append_u32(out, (uint32_t)size);
    buffer_append(out, data, size);
    buffer_align(out, 4);
}

static void put_dword_value(struct buffer *out, uint32_t syntax, uint32_t number)
{
    number = htole32(number);
    put_list_value(out, syntax, &number, sizeof(number));
}

/* Appends a WCHAR[units]. Returns false if the name is too long. */
static bool put_fixed_name(struct buffer *out, const char *bytes, size_t units)
{
    char name[PATH_MAX];
    snprintf(name, sizeof(name), "%s", bytes);
    text_make_utf8(name);
    const size_t length = utf16_length(name);
    if (length >= units)
        return false;
    utf16_append(out, name, false);
    buffer_append_zero(out, 2 * (units - length));
    return true;
}

static uint32_t file_system_flags(const struct mount *m, const struct statvfs *fs)
{
    const bool is_dos = strcmp(m->type, "vfat") == 0 || strcmp(m->type, "exfat") == 0;
    return CASE_PRESERVED | UNICODE | (is_dos ? 0 : CASE_SENSITIVE) |
           ((fs->f_flag & ST_RDONLY) || has_superblock_option(m, EMERGENCY_READ_ONLY) ? READ_ONLY
                                                                                      : 0);
}

/* The file system of a partition, or of a disk without partitions. */
struct volume {
    sd_device *device;       /* NULL if it is on no disk of this machine */
    const char *name, *type; /* the mount point or the device's path; a type such as "ext4" */
    struct disk_content content;
    uint32_t serial, name_max, flags;
    uint64_t size, free;
};

const char *device_property(sd_device *d, const char *name)
{
    const char *value = "";
    if (d)
        sd_device_get_property_value(d, name, &value);
    return value;
}

void put_guid(struct buffer *out, const char *uuid)
{
    unsigned a = 0, b = 0, c = 0, rest[8] = {0};
    sscanf(uuid, "%8x-%4x-%4x-%2x%2x-%2x%2x%2x%2x%2x%2x", &a, &b, &c, rest, rest + 1, rest + 2,
           rest + 3, rest + 4, rest + 5, rest + 6, rest + 7);
    buffer_append_u32(out, a);
    buffer_append_u16(out, (uint16_t)b);
    buffer_append_u16(out, (uint16_t)c);
    for (int i = 0; i < 8; i++)
        buffer_append(out, &(uint8_t){(uint8_t)rest[i]}, 1);
}

uint32_t partition_number(sd_device *d)
{
    return d ? (uint32_t)read_device_number(d, "partition") : 0;
}

/* Appends the fields that CLUS_PARTITION_INFO_EX2 adds. */
static uint32_t put_partition(struct buffer *out, const struct volume *v)
{
    sd_device *d = v->device;
    const char *mapping = "";
    _cleanup_free_ char *name = strdup(device_property(d, "PARTNAME"));
    if (!name)
        return ERR_NOT_ENOUGH_MEMORY;
    put_guid(out, v->content.partition_uuid);
    if (!put_fixed_name(out, name, PATH_UNITS))
        return ERR_FILENAME_EXCED_RANGE;
    if (d)
        sd_device_get_sysattr_value(d, "dm/uuid", &mapping);
    buffer_append_u32(out, strncmp(mapping, "CRYPT-", 6) == 0 ? IS_ENCRYPTED : 0);
    return ERR_SUCCESS;
}

/* Appends a volume with 16-bit WCHARs. `syntax` is one of VALUE_PARTITION*. */
static uint32_t put_volume(struct buffer *out, struct volume *v, uint32_t syntax)
{
    uint32_t code = ERR_SUCCESS;
    _cleanup_(buffer_fini) struct buffer info = {0};
    const bool is_removable = v->device && read_device_number(whole_disk(v->device), "removable");
    buffer_append_u32(&info, IS_STICKY | IS_USABLE | (is_removable ? IS_REMOVABLE : 0));
    if (!put_fixed_name(&info, v->name, PATH_UNITS) ||
        !put_fixed_name(&info, v->content.label, PATH_UNITS))
        return ERR_FILENAME_EXCED_RANGE;
    buffer_append_u32(&info, v->serial);
    buffer_append_u32(&info, v->name_max);
    buffer_append_u32(&info, v->flags);
    if (!put_fixed_name(&info, v->type, TYPE_UNITS))
        return ERR_FILENAME_EXCED_RANGE;
    if (syntax != VALUE_PARTITION) {
        buffer_append_u64(&info, v->size);
        buffer_append_u64(&info, v->free);
        buffer_append_u32(&info, v->device ? kernel_number(whole_disk(v->device)) : 0);
        buffer_append_u32(&info, partition_number(v->device));
        put_guid(&info, v->content.uuid);
    }
    if (syntax == VALUE_PARTITION_EX2)
        code = put_partition(&info, v);
    if (code || buffer_failed(&info))
        return code ? code : ERR_NOT_ENOUGH_MEMORY;
    put_list_value(out, syntax, info.data, info.size);
    return ERR_SUCCESS;
}

static void put_disk_guid(struct buffer *out, const struct disk_id *id)
{
    char text[40];
    print_disk_id(id, text);
    buffer_append_u32(out, VALUE_DISK_GUID);
    buffer_append_u32(out, 2 * ((uint32_t)strlen(text) + 1));
    utf16_append(out, text, true);
    buffer_align(out, 4);
}

/* Appends the values of a disk. The list must begin with the disk's signature or GUID. */
static void put_disk(struct buffer *out, sd_device *d, uint32_t serial)
{
    sd_device *disk = d ? whole_disk(d) : NULL, *scsi = NULL;
    const struct disk_id id = disk ? read_disk_id(disk) : (struct disk_id){.table = TABLE_UNKNOWN};
    const char *address = "";
    unsigned host, channel, target, lun;
    if (id.table == TABLE_UNKNOWN)
        put_dword_value(out, VALUE_SIGNATURE, serial);
    else if (id.table == TABLE_GPT)
        put_disk_guid(out, &id);
    else
        put_list_value(out, VALUE_SIGNATURE, id.bytes, id.size);
    if (!disk)
        return;
    const uint64_t size = htole64(read_device_number(disk, "size") * 512);
    put_dword_value(out, VALUE_DISK_NUMBER, kernel_number(disk));
    put_list_value(out, VALUE_DISK_SIZE, &size, sizeof(size));
    if (sd_device_get_parent_with_subsystem_devtype(disk, "scsi", "scsi_device", &scsi) >= 0 &&
        sd_device_get_sysname(scsi, &address) >= 0 &&
        sscanf(address, "%u:%u:%u:%u", &host, &channel, &target, &lun) == 4)
        put_dword_value(out, VALUE_SCSI_ADDRESS,
                        (host & 0xff) | (channel & 0xff) << 8 | (target & 0xff) << 16 | lun << 24);
}

/* ---- a disk that is not mounted ---- */

static uint32_t put_unmounted_volume(struct block_device *b, uint32_t syntax, struct buffer *out)
{
    const char *path = "";
    sd_device_get_devname(b->device, &path);
    struct volume v = {.device = b->device,
                       .name = path,
                       .content = *block_device_content(b),
                       .size = read_device_number(b->device, "size") * 512};
    v.type = v.content.type;
    v.serial = file_system_number(&v.content);
    return put_volume(out, &v, syntax);
}

bool is_on_same_disk(sd_device *a, sd_device *b)
{
    return kernel_number(whole_disk(a)) == kernel_number(whole_disk(b));
}

/* Lists all devices, and finds the "Device" of the question's resource among them. */
static uint32_t find_unmounted(const struct node_question *q, struct block_devices *all,
                               struct block_device **ret)
{
    const struct property *name = property_find(&q->properties, "Device");
    if (!name || name->format != PROPERTY_SZ || name->size == 0)
        return ERR_RESOURCE_NOT_ONLINE;
    if (!is_device_tag(name->data) && device_number_of_name(name->data) == 0)
        return ERR_RESOURCE_NOT_ONLINE;
    if (block_devices_list(all) == -ENOMEM)
        return ERR_NOT_ENOUGH_MEMORY;
    block_devices_mark(all, name->data);
    BLOCK_DEVICE_FOREACH (b, all) {
        if (b->is_named && read_device_number(b->device, "size") > 0 &&
            block_device_content(b)->is_readable) {
            *ret = b;
            return ERR_SUCCESS;
        }
    }
    return ERR_RESOURCE_NOT_ONLINE;
}

/* Describes the resource's device, or its partitions if it has any. */
static uint32_t put_unmounted_disk(const struct node_question *q, uint32_t syntax,
                                   struct buffer *out)
{
    _cleanup_(block_devices_fini) struct block_devices all = {0};
    struct block_device *own = NULL;
    bool has_partitions = false;
    uint32_t code = find_unmounted(q, &all, &own);
    if (code)
        return code;
    put_disk(out, own->device, file_system_number(block_device_content(own)));
    BLOCK_DEVICE_FOREACH (b, &all) {
        if (!code && b != own &&
            kernel_number(whole_disk(b->device)) == kernel_number(own->device)) {
            has_partitions = true;
            code = put_unmounted_volume(b, syntax, out);
        }
    }
    if (!has_partitions)
        code = put_unmounted_volume(own, syntax, out);
    buffer_append_u32(out, 0);
    return code;
}

/* ---- a disk that is mounted ---- */

struct mounted_disk {
    int fd; /* the directory of the mount */
    struct mount mount;
    sd_device *device; /* NULL without a block device, as for NFS */
};

static void mounted_disk_fini(struct mounted_disk *m)
{
    if (m->fd >= 0)
        close(m->fd);
    mnt_unref_fs(m->mount.entry);
    sd_device_unref(m->device);
}

/* Finds a mount and its device. Only the mount names the disk: btrfs numbers its files as if they
 * were on devices of their own. */
static uint32_t find_mounted(uint64_t id, struct mounted_disk *ret)
{
    struct stat source;
    uint32_t code = find_mount(id, &ret->mount);
    if (!code && stat(ret->mount.source, &source) == 0 && S_ISBLK(source.st_mode))
        sd_device_new_from_devnum(&ret->device, 'b', source.st_rdev);
    return code;
}

/* Finds the mounted disk of the question's resource. The caller calls mounted_disk_fini() also
 * after a failure. */
static uint32_t find_disk(const struct node_question *q, struct mounted_disk *ret)
{
    uint64_t id = 0;
    *ret = (struct mounted_disk){.fd = -1};
    uint32_t code = open_disk(q, &ret->fd, &id);
    return code ? code : find_mounted(id, ret);
}

/* Opens nothing on the file system, which would get in the way of an unmount. */
dev_t device_mounted_at(const char *directory)
{
    _cleanup_(mounted_disk_fini) struct mounted_disk m = {.fd = -1};
    struct statx at;
    dev_t number = 0;
    if (statx(AT_FDCWD, directory, AT_STATX_DONT_SYNC, STATX_MNT_ID, &at) < 0 ||
        !(at.stx_attributes & STATX_ATTR_MOUNT_ROOT))
        return 0;
    if (at.stx_dev_major != 0)
        return makedev(at.stx_dev_major, at.stx_dev_minor);
    if (find_mounted(at.stx_mnt_id, &m) == ERR_SUCCESS && m.device)
        sd_device_get_devnum(m.device, &number);
    return number;
}

/* Works like find_disk(), but sets only the device if the disk is not mounted. */
static uint32_t find_device_of_disk(const struct node_question *q, struct mounted_disk *ret)
{
    _cleanup_(block_devices_fini) struct block_devices all = {0};
    struct block_device *own = NULL;
    uint32_t code = find_disk(q, ret);
    if (code != ERR_RESOURCE_NOT_ONLINE)
        return code;
    code = find_unmounted(q, &all, &own);
    if (!code)
        ret->device = sd_device_ref(own->device);
    return code;
}

static uint32_t put_mounted_disk(struct mounted_disk *m, uint32_t syntax, struct buffer *out)
{
    struct statvfs fs;
    if (fstatvfs(m->fd, &fs) < 0)
        return error_from_errno(errno);
    struct volume v = {.device = m->device,
                       .name = m->mount.directory,
                       .type = m->mount.type,
                       .serial = (uint32_t)(fs.f_fsid ^ (uint64_t)fs.f_fsid >> 32),
                       .name_max = (uint32_t)fs.f_namemax,
                       .flags = file_system_flags(&m->mount, &fs),
                       .size = (uint64_t)fs.f_blocks * fs.f_frsize,
                       .free = (uint64_t)fs.f_bavail * fs.f_frsize};
    disk_read_content(m->device, &v.content);
    if (v.content.is_readable || *v.content.uuid) /* f_fsid can differ from node to node */
        v.serial = file_system_number(&v.content);
    static_assert(sizeof(v.content.label) > FSLABEL_MAX, "the kernel's label must fit");
    ioctl(m->fd, FS_IOC_GETFSLABEL, v.content.label); /* the device may not have a new one yet */
    put_disk(out, m->device, v.serial);
    uint32_t code = put_volume(out, &v, syntax);
    buffer_append_u32(out, 0);
    return code;
}

static uint32_t answer_disk_info(const struct node_question *q, uint32_t syntax,
                                 struct buffer *answer)
{
    _cleanup_(mounted_disk_fini) struct mounted_disk m;
    uint32_t code = find_disk(q, &m);
    if (code == ERR_RESOURCE_NOT_ONLINE)
        return put_unmounted_disk(q, syntax, answer);
    return code ? code : put_mounted_disk(&m, syntax, answer);
}

uint32_t disk_info(const struct node_question *q, struct buffer *answer)
{
    return answer_disk_info(q, VALUE_PARTITION, answer);
}

uint32_t disk_info_ex(const struct node_question *q, struct buffer *answer)
{
    return answer_disk_info(q, VALUE_PARTITION_EX, answer);
}

uint32_t disk_info_ex2(const struct node_question *q, struct buffer *answer)
{
    return answer_disk_info(q, VALUE_PARTITION_EX2, answer);
}

uint32_t disk_number(const struct node_question *q, struct buffer *answer)
{
    _cleanup_(mounted_disk_fini) struct mounted_disk m;
    uint32_t code = find_device_of_disk(q, &m);
    if (code || !m.device)
        return code ? code : ERR_INVALID_FUNCTION;
    put_dword_value(answer, VALUE_DISK_NUMBER, kernel_number(whole_disk(m.device)));
    buffer_append_u32(answer, 0);
    return ERR_SUCCESS;
}

struct mount_points {
    const struct mount *of;
    struct buffer *answer;
};

static int put_same_mount(const struct mount *m, void *context)
{
    const struct mount_points *points = context;
    if (m->device != points->of->device || strcmp(m->root, points->of->root) != 0)
        return 0;
    _cleanup_free_ char *directory = strdup(m->directory);
    if (!directory)
        return -ENOMEM;
    text_make_utf8(directory);
    return utf16_append(points->answer, directory, true);
}

/* Answers with a text for each directory where the file system is mounted. */
uint32_t disk_mount_points(const struct node_question *q, struct buffer *answer)
{
    _cleanup_(mounted_disk_fini) struct mounted_disk m = {.fd = -1};
    uint32_t number;
    if (q->input_size < sizeof(number))
        return ERR_INVALID_PARAMETER;
    memcpy(&number, q->input, sizeof(number));
    uint32_t code = find_disk(q, &m);
    if (!code && le32toh(number) != partition_number(m.device))
        code = ERR_INVALID_PARAMETER;
    if (code)
        return code;
    const int r =
        mount_table_visit(OWN_MOUNTS, put_same_mount, &(struct mount_points){&m.mount, answer});
    buffer_append_u16(answer, 0);
    return r < 0 ? error_from_errno(-r) : ERR_SUCCESS;
}

static void put_disk_id(sd_device *d, struct buffer *answer)
{
    const struct disk_id id = read_disk_id(whole_disk(d));
    buffer_append_u32(answer, id.table);
    buffer_append(answer, id.bytes, id.size);
}

uint32_t disk_id(const struct node_question *q, struct buffer *answer)
{
    _cleanup_(mounted_disk_fini) struct mounted_disk m;
    uint32_t code = find_device_of_disk(q, &m);
    if (!code && !m.device)
        code = ERR_INVALID_FUNCTION;
    if (!code)
        put_disk_id(m.device, answer);
    return code;
}

/* ---- free disks ---- */

/* Marks the devices of resources, and other paths to the same file systems. */
static void mark_owned_devices(const struct node_question *q, struct block_devices *all)
{
    const struct property *names = property_find(&q->properties, DISKS_OF_RESOURCES);
    for (size_t at = 0; names && at < names->size; at += strlen((char *)names->data + at) + 1)
        block_devices_mark(all, (char *)names->data + at);
    BLOCK_DEVICE_FOREACH (owned, all) {
        BLOCK_DEVICE_FOREACH (b, all) {
            if (owned->is_named && is_same_file_system(block_device_content(owned)->identity,
                                                       block_device_content(b)->identity))
                b->is_named = true;
        }
    }
}

static bool is_on_owned_disk(const struct block_devices *all, sd_device *d)
{
    BLOCK_DEVICE_FOREACH (b, all) {
        if (b->is_named && is_on_same_disk(b->device, d))
            return true;
    }
    return false;
}

/* A member of LVM, RAID, DRBD or LUKS looks unused while its volume is active on another node. */
static bool is_volume_member(struct block_device *b)
{
    const char *usage = block_device_content(b)->usage;
    return strcmp(usage, "raid") == 0 || strcmp(usage, "crypto") == 0;
}

/* Returns whether a device is writable and unused. The kernel refuses O_EXCL for one that is
 * mounted, is swap space, or belongs to something in use, such as a disk with a mounted
 * partition. */
bool is_device_free(sd_device *d)
{
    const char *path = "";
    if (read_device_number(d, "size") == 0 || read_device_number(d, "ro") != 0 ||
        sd_device_get_devname(d, &path) < 0)
        return false;
    _cleanup_close_ int fd = open(path, O_RDONLY | O_EXCL | O_NONBLOCK | O_CLOEXEC);
    return fd >= 0;
}

/* Lists the free disks: all of them, or only that with the id `wanted`. */
static uint32_t list_free_disks(const struct node_question *q, uint32_t syntax,
                                const struct disk_id *wanted, struct buffer *answer)
{
    _cleanup_(block_devices_fini) struct block_devices all = {0};
    const int r = block_devices_list(&all);
    if (r < 0)
        return error_from_errno(r);
    block_devices_begin_reads(&all);
    mark_owned_devices(q, &all);
    BLOCK_DEVICE_FOREACH (b, &all) {
        if (block_device_content(b)->is_hung)
            continue;
        if (is_on_owned_disk(&all, b->device) || !is_device_free(b->device) || is_volume_member(b))
            continue;
        if (wanted && (partition_number(b->device) > 0 || !has_disk_id(b, wanted)))
            continue;
        put_disk(answer, b->device, file_system_number(block_device_content(b)));
        const uint32_t code = put_unmounted_volume(b, syntax, answer);
        if (code)
            return code;
    }
    buffer_append_u32(answer, 0);
    return ERR_SUCCESS;
}

uint32_t disks_free(const struct node_question *q, struct buffer *answer)
{
    return list_free_disks(q, VALUE_PARTITION, NULL, answer);
}

uint32_t disks_free_ex(const struct node_question *q, struct buffer *answer)
{
    return list_free_disks(q, VALUE_PARTITION_EX, NULL, answer);
}

uint32_t disk_is_free(const struct node_question *q, struct buffer *)
{
    _cleanup_(buffer_fini) struct buffer found = {0};
    struct reader r = reader_over(q->input, q->input_size);
    struct disk_id id = {.table = reader_u32(&r)};
    id.size = id.table == TABLE_GPT ? 16 : 4;
    const void *bytes = reader_bytes(&r, id.size);
    if (!bytes || (id.table != TABLE_GPT && id.table != TABLE_MBR))
        return ERR_INVALID_PARAMETER;
    memcpy(id.bytes, bytes, id.size);
    uint32_t code = list_free_disks(q, VALUE_PARTITION, &id, &found);
    return code || found.size > sizeof(uint32_t) ? code : ERR_FILE_NOT_FOUND;
}

/* ---- paths ---- */

/* Reads the question's input, which must be an absolute path. */
static uint32_t read_asked_path(const struct node_question *q, char **ret)
{
    const int r = utf16_to_utf8(q->input, q->input_size / 2, ret);
    if (r == -ENOMEM)
        return ERR_NOT_ENOUGH_MEMORY;
    return r < 0 || **ret != '/' ? ERR_BAD_PATHNAME : ERR_SUCCESS;
}

/* The kernel resolves the path, and lets neither ".." nor links leave the file system. */
uint32_t disk_has_path(const struct node_question *q, struct buffer *)
{
    const struct open_how how = {.flags = O_PATH | O_CLOEXEC,
                                 .resolve =
                                     RESOLVE_BENEATH | RESOLVE_NO_XDEV | RESOLVE_NO_MAGICLINKS};
    _cleanup_close_ int disk = -1;
    _cleanup_free_ char *path = NULL;
    uint64_t id;
    const int r = utf16_to_utf8(q->input, q->input_size / 2, &path);
    if (r < 0)
        return r == -ENOMEM ? ERR_NOT_ENOUGH_MEMORY : ERR_BAD_PATHNAME;
    uint32_t code = open_disk(q, &disk, &id);
    if (code)
        return code;
    const char *within = path_within(path, directory_of_disk(q));
    if (!within)
        return ERR_BAD_PATHNAME;
    _cleanup_close_ int fd = (int)syscall(__NR_openat2, disk, within, &how, sizeof(how));
    if (fd >= 0)
        return ERR_SUCCESS;
    switch (errno) {
    case ENOENT:
    case ENOTDIR:
        return ERR_PATH_NOT_FOUND;
    case EXDEV:
    case ELOOP:
    case ENAMETOOLONG:
        return ERR_BAD_PATHNAME;
    default:
        return error_from_errno(errno);
    }
}

static uint32_t stat_asked_path(const struct node_question *q, struct stat *ret)
{
    _cleanup_free_ char *path = NULL;
    uint32_t code = read_asked_path(q, &path);
    if (!code && stat(path, ret) < 0)
        code = errno == ENOENT || errno == ENOTDIR ? ERR_PATH_NOT_FOUND : error_from_errno(errno);
    return code;
}

uint32_t path_disk_id(const struct node_question *q, struct buffer *answer)
{
    _cleanup_(mounted_disk_fini) struct mounted_disk m = {.fd = -1};
    _cleanup_free_ char *path = NULL;
    struct stat st;
    struct statx at;
    uint32_t code = stat_asked_path(q, &st);
    if (!code)
        code = read_asked_path(q, &path);
    if (code)
        return code;
    if (S_ISBLK(st.st_mode))
        sd_device_new_from_devnum(&m.device, 'b', st.st_rdev);
    else if (statx(AT_FDCWD, path, 0, STATX_MNT_ID, &at) == 0)
        find_mounted(at.stx_mnt_id, &m);
    if (!m.device) /* the mount's source, such as /dev/root, may name no device */
        sd_device_new_from_devnum(&m.device, 'b', st.st_dev);
    if (!m.device)
        return ERR_INVALID_PARAMETER; /* the path is on no disk of this machine */
    put_disk_id(m.device, answer);
    return ERR_SUCCESS;
}

uint32_t path_is_program(const struct node_question *q, struct buffer *)
{
    struct stat st;
    uint32_t code = stat_asked_path(q, &st);
    if (code)
        return code;
    return !S_ISREG(st.st_mode)   ? ERR_PATH_NOT_FOUND
           : !(st.st_mode & 0111) ? ERR_ACCESS_DENIED
                                  : ERR_SUCCESS;
}

uint32_t path_is_directory(const struct node_question *q, struct buffer *)
{
    struct stat st;
    uint32_t code = stat_asked_path(q, &st);
    return code || S_ISDIR(st.st_mode) ? code : ERR_PATH_NOT_FOUND;
}
