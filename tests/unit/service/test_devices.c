/* SPDX-License-Identifier: MIT */
/* The answers about disks and about the machine, field by field. The disks are files, and this test plays sd-device for them,
 * because a loop device is never removable, encrypted or on SCSI. test_disks.c uses the real one. */
#include <fcntl.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/sysmacros.h>

#include "base/text.h"
#include "service/node/disk.h"
#include "service/node/disk_internal.h"
#include "service/service.h"
#include "support/no_memory.h"
#include "support/test.h"

#define MAJOR 240 /* is for local use; no device is opened */
#define PART_UUID "01020304-0506-0708-090a-0b0c0d0e0f10"
#define FS_UUID "11121314-1516-1718-191a-1b1c1d1e1f20"

/* ---- sd-device ---- */

struct sd_device {
    const char *name; /* of the file with its content */
    struct sd_device *parent;
    const char *values[16]; /* attributes and properties, as "NAME=VALUE" */
    int references;
};

static sd_device scsi = {"1:2:3:260"};
static sd_device devices[] = {
    {"mbr", &scsi, {"size=100", "removable=1"}},
    {"mbr1", devices, {"size=10", "partition=1", "ID_FS_LABEL=first"}},
    {"mbr2",
     devices,
     {"size=20", "partition=18", "ID_FS_TYPE=xfs", "ID_FS_LABEL=data", "ID_FS_UUID=" FS_UUID,
      "PARTNAME=second", "ID_PART_ENTRY_UUID=" PART_UUID, "dm/uuid=CRYPT-1"}},
    {"mbr3", devices, {"size=30", "partition=3", "ro=1", "ID_FS_TYPE=swap", "ID_FS_USAGE=other"}},
    {"gpt", NULL, {"size=200", "dm/uuid=LVM-1"}},
    {"gpt1", devices + 4, {"partition=1", "ID_PART_ENTRY_UUID=" PART_UUID}},
    {"xfs", NULL, {"size=300", "ID_FS_UUID=01000050-0211-0000-0400-220008000003"}},
    {"btrfs", NULL, {"ID_FS_UUID=07000000-0000-0000-0000-000000000000"}},
    {"boot", NULL, {"size=500", "ID_FS_TYPE=LVM2_member", "ID_FS_USAGE=raid"}},
    {"missing", NULL, {"size=400"}},
};

static int find_value(sd_device *d, const char *name, const char **ret)
{
    for (size_t i = 0; d->values[i]; i++) {
        if (strncmp(d->values[i], name, strlen(name)) == 0 && d->values[i][strlen(name)] == '=') {
            *ret = d->values[i] + strlen(name) + 1;
            return 0;
        }
    }
    return -ENOENT;
}

int sd_device_get_sysattr_value(sd_device *d, const char *name, const char **ret)
{
    return find_value(d, name, ret);
}

int sd_device_get_property_value(sd_device *d, const char *name, const char **ret)
{
    return find_value(d, name, ret);
}

int sd_device_get_devname(sd_device *d, const char **ret)
{
    *ret = d->name;
    return 0;
}

int sd_device_get_sysname(sd_device *d, const char **ret)
{
    return sd_device_get_devname(d, ret);
}

int sd_device_get_devnum(sd_device *d, dev_t *ret)
{
    *ret = makedev(MAJOR, 0x10000 + (unsigned)(d - devices));
    return 0;
}

int sd_device_get_parent_with_subsystem_devtype(sd_device *d, const char *subsystem, const char *,
                                                sd_device **ret)
{
    if (!d->parent || (d->parent == &scsi) != (strcmp(subsystem, "scsi") == 0))
        return -ENOENT;
    *ret = d->parent;
    return 0;
}

sd_device *sd_device_ref(sd_device *d)
{
    d->references++;
    return d;
}

sd_device *sd_device_unref(sd_device *d)
{
    if (d)
        d->references--;
    return NULL;
}

int sd_device_new_from_devnum(sd_device **ret, char type, dev_t number)
{
    if (type != 'b' || major(number) != MAJOR)
        return -ENODEV;
    *ret = sd_device_ref(&devices[minor(number) - 0x10000]);
    return 0;
}

static struct sd_device_enumerator {
    size_t next;
    bool is_open, has_block, has_uninitialized;
    int error;
} all;

int sd_device_enumerator_new(sd_device_enumerator **ret)
{
    all = (sd_device_enumerator){.is_open = true, .error = all.error};
    *ret = &all;
    return 0;
}

int sd_device_enumerator_add_match_subsystem(sd_device_enumerator *e, const char *name, int match)
{
    e->has_block = match && strcmp(name, "block") == 0;
    return e->error;
}

int sd_device_enumerator_allow_uninitialized(sd_device_enumerator *e)
{
    return e->has_uninitialized = true;
}

sd_device *sd_device_enumerator_get_device_next(sd_device_enumerator *e)
{
    return e->next < ARRAY_SIZE(devices) ? &devices[e->next++] : NULL;
}

sd_device *sd_device_enumerator_get_device_first(sd_device_enumerator *e)
{
    assert_true(e->has_block && e->has_uninitialized);
    return sd_device_enumerator_get_device_next(e);
}

sd_device_enumerator *sd_device_enumerator_unref(sd_device_enumerator *e)
{
    e->is_open = false;
    return NULL;
}

/* ---- the disks ---- */

static void write_at(const char *name, off_t at, const char *bytes, size_t size)
{
    _cleanup_close_ int fd = open(name, O_WRONLY | O_CREAT, 0600);
    assert_int_equal(pwrite(fd, bytes, size, at), size);
}

#define WRITE(name, at, bytes) write_at(name, at, bytes, sizeof(bytes) - 1)
#define ID_BYTES "\xa0\xa1\xa2\xa3\xa4\xa5\xa6\xa7\xa8\xa9\xaa\xab\xac\xad\xae\xaf"

/* Makes the files in a file system that covers /tmp for this process alone. */
static int make_disks(void **)
{
    assert_int_equal(mount("none", "/tmp", "tmpfs", 0, NULL) | chdir("/tmp"), 0);
    for (size_t i = 0; i < ARRAY_SIZE(devices) - 1; i++)
        WRITE(devices[i].name, 0x20000, "end");
    WRITE("mbr", 440, "\x01\x02\x03\x04");
    WRITE("mbr", 494, "\x80\0\0\0\x83");
    WRITE("mbr", 510, "\x55\xaa");
    WRITE("gpt", 512, "EFI PART");
    WRITE("gpt", 512 + 56, ID_BYTES);
    assert_int_equal(mknod("node", S_IFBLK, makedev(MAJOR, 0x10002)) |
                         mknod("gpt-node", S_IFBLK, makedev(MAJOR, 0x10004)) |
                         mknod("terminal", S_IFCHR, makedev(MAJOR, 0x10000)),
                     0);
    assert_int_equal(mkdir("my disk", 0700) | mkdir("again", 0700) | mkdir("part", 0700) |
                         mount("/tmp/node", "my disk", "tmpfs", 0, "size=1m") |
                         mkdir("my disk/below", 0700) | mkdir("my disk/other", 0700) |
                         mount("none", "my disk/other", "tmpfs", MS_RDONLY, "size=1m") |
                         symlink("/tmp", "my disk/out") | symlink("loop", "my disk/loop") |
                         mount("my disk", "again", NULL, MS_BIND, NULL) |
                         mount("my disk/below", "part", NULL, MS_BIND, NULL),
                     0);
    WRITE("my disk/file", 0, "x");
    return 0;
}

/* ---- answers ---- */

static void describe_name(struct reader *r, size_t units, struct buffer *out)
{
    _cleanup_free_ char *text = NULL;
    assert_int_equal(utf16_to_utf8(reader_bytes(r, 2 * units), units, &text), 0);
    buffer_printf(out, " '%s'", text);
}

static void describe_bytes(struct reader *r, size_t size, struct buffer *out)
{
    for (size_t i = 0; i < size; i++)
        buffer_printf(out, "%s%02x", i ? "" : " ", reader_u8(r));
}

static void describe_numbers(struct reader *r, size_t count, struct buffer *out)
{
    while (count-- > 0)
        buffer_printf(out, " %x", reader_u32(r));
}

/* Describes a CLUS_PARTITION_INFO, with what _EX and _EX2 add. */
static void describe_partition(struct reader *r, struct buffer *out)
{
    describe_numbers(r, 1, out);
    describe_name(r, 260, out);
    describe_name(r, 260, out);
    describe_numbers(r, 3, out);
    describe_name(r, 32, out);
    if (reader_left(r) == 0)
        return;
    buffer_printf(out, " %u", (unsigned)reader_u64(r));
    buffer_printf(out, " %u", (unsigned)reader_u64(r));
    describe_numbers(r, 2, out);
    describe_bytes(r, 16, out);
    if (reader_left(r) == 0)
        return;
    describe_bytes(r, 16, out);
    describe_name(r, 260, out);
    describe_numbers(r, 1, out);
}

static void describe_value_list(struct reader *r, struct buffer *out)
{
    for (uint32_t syntax; (syntax = reader_u32(r)) != 0;) {
        const uint32_t size = reader_u32(r);
        struct reader value = reader_over(reader_bytes(r, size), size);
        buffer_printf(out, " %x:", syntax);
        reader_align(r, 4);
        if (syntax == 0xb0003)
            describe_name(&value, size / 2, out);
        else if (size > 16)
            describe_partition(&value, out);
        else
            describe_bytes(&value, size, out);
        assert_true(!value.failed && reader_left(&value) == 0);
    }
}

static void describe_texts(struct reader *r, struct buffer *out)
{
    while (reader_left(r) > 0) {
        const uint16_t unit = reader_u16(r);
        buffer_printf(out, "%c", unit ? unit : '|');
    }
}

static void describe_properties(struct reader *r, struct buffer *out)
{
    _cleanup_(property_table_fini) struct property_table t = {0};
    assert_int_equal(property_list_decode(reader_bytes(r, r->size), r->size, &t), 0);
    for (size_t i = 0; i < t.count; i++)
        buffer_printf(out, " %s=%s", t.items[i].name, (char *)t.items[i].data);
}

static struct node_question question;

/* Compares the code of an answer, and its description. */
static void expect(node_work work, const char *expected)
{
    _cleanup_(buffer_fini) struct buffer answer = {0}, text = {0};
    const int free_fd = dup(0);
    close(free_fd);
    const uint32_t code = work(&question, &answer);
    struct reader r = reader_over(answer.data, code ? 0 : answer.size);
    buffer_printf(&text, "%u", code);
    if (r.size > 0 && (work == disk_id || work == path_disk_id))
        describe_bytes(&r, r.size, &text);
    else if (r.size > 0)
        (work == disk_mount_points   ? describe_texts
         : work == disk_by_signature ? describe_properties
                                     : describe_value_list)(&r, &text);
    assert_true(!r.failed && reader_left(&r) == 0);
    buffer_append_zero(&text, 1);
    assert_string_equal((char *)text.data, expected);
    for (size_t i = 0; i < ARRAY_SIZE(devices); i++)
        assert_int_equal(devices[i].references, 0);
    assert_false(all.is_open);
    for (int fd = free_fd; fd < free_fd + 3; fd++)
        assert_int_equal(fcntl(fd, F_GETFD), -1);
}

static void expect_with(node_work work, const char *input, size_t size, const char *expected)
{
    question.input = input;
    question.input_size = size;
    expect(work, expected);
}

static void expect_for_path(node_work work, const char *path, const char *expected)
{
    _cleanup_(buffer_fini) struct buffer b = {0};
    utf16_append(&b, path, true);
    expect_with(work, (char *)b.data, b.size, expected);
}

static void set_property(const char *name, const char *text)
{
    assert_int_equal(property_set_text(&question.properties, name, text), 0);
}

static int forget_question(void **)
{
    property_table_fini(&question.properties);
    return 0;
}

static uint32_t serial_of(const char *path)
{
    struct statvfs fs;
    assert_int_equal(statvfs(path, &fs), 0);
    return (uint32_t)(fs.f_fsid ^ (uint64_t)fs.f_fsid >> 32);
}

#define MBR_DISK " 50002: 01020304 70002: 0000010f c0006: 00c8000000000000 60002: 01020304"
#define GPT_DISK                                                                                   \
    " b0003: 'a3a2a1a0-a5a4-a7a6-a8a9-aaabacadaeaf' 70002: 0400010f c0006: 0090010000000000"
#define NO_GUID " 00000000000000000000000000000000"
#define FS_GUID " 1413121116151817191a1b1c1d1e1f20"

static void a_mounted_disk_is_described(void **)
{
    const uint32_t serial = 0x30000000 /* from FS_UUID */, other = serial_of("my disk/other");
    char common[200], extended[300], text[500];
    set_property("Directory", "/tmp/my disk");
    sprintf(common, "7 '/tmp/my disk' 'data' %x ff 7 'tmpfs'", serial);
    sprintf(extended, "%s 1048576 %d f010000 12" FS_GUID, common, 1048576 - getpagesize());
    sprintf(text, "0" MBR_DISK " 80001: %s", common);
    expect(disk_info, text);
    sprintf(text, "0" MBR_DISK " d0001: %s", extended);
    expect(disk_info_ex, text);
    sprintf(text, "0" MBR_DISK " e0001: %s 0403020106050807090a0b0c0d0e0f10 'second' 9", extended);
    expect(disk_info_ex2, text);
    expect(disk_number, "0 70002: 0000010f");
    expect(disk_id, "0 0100000001020304");
    expect_with(disk_mount_points, "\x12\0\0", 4, "0/tmp/my disk|/tmp/again||");
    expect_with(disk_mount_points, "\x01\0\0", 4, "87");
    expect_with(disk_mount_points, "\x12\0\0", 3, "87");

    set_property("Directory", "/tmp/my disk/other");
    sprintf(text,
            "0 50002: %08x e0001: 5 '/tmp/my disk/other' '' %x ff 80007 'tmpfs' 1048576 "
            "1048576 0 0" NO_GUID NO_GUID " '' 0",
            __builtin_bswap32(other), other);
    expect(disk_info_ex2, text);
    static const char *const unmounted[] = {"/tmp/my disk/below", "/tmp/my disk/file", "/tmp/none"};
    for (size_t i = 0; i < ARRAY_SIZE(unmounted); i++) {
        set_property("Directory", unmounted[i]);
        expect(disk_number, "5004");
        expect(disk_id, "5004");
        expect_with(disk_mount_points, "\0\0\0", 4, "5004");
        expect_for_path(disk_has_path, "/tmp", "5004");
    }
}

static void a_disk_is_the_same_without_its_mount(void **)
{
    static const char *const names[] = {"/tmp/node", "LABEL='data'", "--uuid " FS_UUID,
                                        "PARTUUID=" PART_UUID};
    for (size_t i = 0; i < ARRAY_SIZE(names); i++) {
        set_property("Device", names[i]);
        expect(disk_info, "0" MBR_DISK " 80001: 7 'mbr2' 'data' 30000000 0 0 'xfs'");
        expect(disk_number, "0 70002: 0000010f");
        expect(disk_id, "0 0100000001020304");
    }
    set_property("Device", "/tmp/gpt-node");
    expect(disk_info, "0" GPT_DISK " 80001: 5 'gpt1' '' 0 0 0 ''");
    set_property("Device", "LABEL=");
    expect(disk_info, "5004");
}

static void a_copy_is_another_file_system(void **)
{
    static const struct {
        const char *a, *b, *type;
        bool is_same;
    } cases[] = {{"device/wwid=naa.1", "device/wwid=naa.1", NULL, true},
                 {"device/wwid=naa.1", "device/wwid=naa.2", NULL, false},
                 {"device/wwid=naa.1", "device/wwid=naa.2", "ID_FS_TYPE=btrfs", true},
                 {"device/wwid=naa.1", "dm/uuid=mpath-31", NULL, true},
                 {"device/wwid=t10.1", "device/wwid=t10.2", NULL, true},
                 {"wwid=eui.1", "wwid=eui.2", NULL, false},
                 {"dm/uuid=LVM-1", "dm/uuid=LVM-2", NULL, false}};
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct disk_content a, b;
        disk_read_content(&(sd_device){"a", NULL, {"ID_FS_UUID=1", cases[i].a, cases[i].type}}, &a);
        disk_read_content(&(sd_device){"b", NULL, {"ID_FS_UUID=1", cases[i].b, cases[i].type}}, &b);
        assert_int_equal(is_same_file_system(a.identity, b.identity), cases[i].is_same);
        assert_int_equal(is_same_file_system(b.identity, a.identity), cases[i].is_same);
    }
    assert_false(is_same_file_system("", ""));
    assert_false(is_same_file_system("1", "12"));
}

/* A name has at most 259 characters. */
static void a_long_name_is_not_cut(void **)
{
    char path[300] = "/tmp/";
    for (size_t length = 259; length <= 260; length++) {
        _cleanup_(buffer_fini) struct buffer answer = {0};
        memset(path + 5, 'x', length - 5);
        assert_int_equal(mkdir(path, 0700) | mount("none", path, "tmpfs", 0, NULL), 0);
        set_property("Directory", path);
        assert_int_equal(disk_info(&question, &answer), length == 259 ? 0 : 206);
    }
}

static void paths_are_checked(void **)
{
    static const char *const on_disk[][2] = {
        {"/tmp/my disk", "0"},         {"/tmp/my disk//below/../file", "0"},
        {"/tmp/my disk/none", "3"},    {"/tmp/my disk/file/none", "3"},
        {"/tmp/my disk/..", "161"},    {"/tmp/my disk/out", "161"},
        {"/tmp/my disk/other", "161"}, {"/tmp/my disk/loop", "161"},
        {"/tmp/my diskette", "161"},   {"/tmp", "161"}};
    set_property("Directory", "/tmp/my disk//");
    for (size_t i = 0; i < ARRAY_SIZE(on_disk); i++)
        expect_for_path(disk_has_path, on_disk[i][0], on_disk[i][1]);
    expect_with(disk_has_path, "\0\xd8\0", 4, "161");
    expect_for_path(path_disk_id, "/tmp/my disk/file", "0 0100000001020304");
    expect_for_path(path_disk_id, "/tmp/gpt-node", "0 02000000a0a1a2a3a4a5a6a7a8a9aaabacadaeaf");
    expect_for_path(path_disk_id, "/tmp/terminal", "87");
    expect_for_path(path_disk_id, "/tmp/none", "3");
    expect_for_path(path_disk_id, "node", "161");
    for (mode_t mode = 1; mode <= 0100; mode <<= 3) {
        assert_int_equal(chmod("boot", mode | 0600), 0);
        expect_for_path(path_is_program, "/tmp/boot", "0");
    }
}

static void free_disks_are_listed(void **)
{
    static const char used[] = "/tmp/terminal\0LABEL=none\0/tmp/gpt-node\0UUID=" FS_UUID;
    expect(
        disks_free_ex,
        "0" MBR_DISK " d0001: 7 'mbr' '' 0 0 0 '' 51200 0 f010000 0" NO_GUID MBR_DISK
        " d0001: 7 'mbr1' 'first' 0 0 0 '' 5120 0 f010000 1" NO_GUID MBR_DISK
        " d0001: 7 'mbr2' 'data' 30000000 0 0 'xfs' 10240 0 f010000 12" FS_GUID GPT_DISK
        " d0001: 5 'gpt' '' 0 0 0 '' 102400 0 f010004 0" NO_GUID
        " 50002: 0f112253 70002: 0600010f c0006: 0058020000000000"
        " d0001: 5 'xfs' '' 5322110f 0 0 '' 153600 0 f010006 0 50000001110200000400220008000003");
    expect_with(disk_is_free, "\2\0\0\0" ID_BYTES, 20, "0");
    expect_with(disk_is_free, "\2\0\0\0" ID_BYTES, 19, "87");
    expect_with(disk_is_free, "\1\0\0\0" ID_BYTES, 8, "2");
    expect_with(disk_is_free, "\3\0\0\0\1\2\3\4", 8, "87");
    expect_with(disk_is_free, "\1\0\0\0\1\2\3\4", 8, "0");
    property_set_multi(&question.properties, DISKS_OF_RESOURCES, used, sizeof(used));
    expect(disks_free, "0 50002: 0f112253 70002: 0600010f c0006: 0058020000000000"
                       " 80001: 5 'xfs' '' 5322110f 0 0 ''");
    expect_with(disk_is_free, "\2\0\0\0" ID_BYTES, 20, "2");
    expect_with(disk_is_free, "\1\0\0\0\1\2\3\4", 8, "2");
    expect_with(disk_is_free, "\1\0\0\0\x0f\x11\x22\x53", 8, "0");
    expect_with(disk_is_free, "\1\0\0\0\1\2\3\5", 8, "2");
    all.error = -ENOMEM;
    expect(disks_free, "8");
    expect(disk_by_signature, "8");
    all.error = 0;
}

static void a_disk_is_found_by_its_id(void **)
{
    set_property("DiskIdGuid", "{a3a2a1a0-a5a4-a7a6-a8a9-aaabacadaeaf}");
    expect(disk_by_signature, "0 Device=PARTUUID=" PART_UUID " Directory=/mnt/disk-a3a2a1a0");
    devices[5].values[1] = NULL;
    expect(disk_by_signature, "0 Device=gpt1 Directory=/mnt/disk-a3a2a1a0");
    property_set_dword(&question.properties, "Signature", 0x04030201);
    expect(disk_by_signature,
           "0 Device=PARTUUID=04030201-12 Directory=/mnt/disk-04030201 FSType=xfs");
    property_set_dword(&question.properties, "DiskSignature", 0x5322110f);
    expect(disk_by_signature,
           "0 Device=UUID=01000050-0211-0000-0400-220008000003 Directory=/mnt/disk-5322110f");
    property_set_dword(&question.properties, "DiskSignature", 0xa3a2a1a0);
    expect(disk_by_signature, "0 Disks=mbr 04030201, gpt a3a2a1a0-a5a4-a7a6-a8a9-aaabacadaeaf, "
                              "xfs 5322110f, btrfs 00000007");
}

#define AMBIGUOUS                                                                                  \
    "Disks=PARTUUID=04030201-01 (mbr1), PARTUUID=04030201-12 (mbr2), "                             \
    "PARTUUID=04030201-03 (mbr3) Ambiguous=true"

/* A file system counts more than a partition, and none of several equal partitions is taken. */
static void the_best_device_of_a_disk_is_taken(void **)
{
    static const char *const cases[][2] = {
        {"----", AMBIGUOUS},
        {"--x-", "Device=PARTUUID=04030201-12 Directory=/mnt/disk-04030201 FSType=x"},
        {"---x", "Device=PARTUUID=04030201-03 Directory=/mnt/disk-04030201 FSType=x"},
        {"xx--", "Device=PARTUUID=04030201-01 Directory=/mnt/disk-04030201 FSType=x"},
        {"xx-x", AMBIGUOUS},
        {"x---", "Device=mbr Directory=/mnt/disk-04030201 FSType=x"}};
    sd_device usual[4];
    char text[256];
    memcpy(usual, devices, sizeof(usual));
    property_set_dword(&question.properties, "Signature", 0x04030201);
    set_property("DiskSignature", "is no number");
    devices[2].values[0] = "ro=1"; /* only the partition without a file system is available */
    expect(disk_by_signature, "0 " AMBIGUOUS);
    devices[3].values[4] = NULL;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        for (size_t k = 0; k < ARRAY_SIZE(usual); k++)
            devices[k].values[0] = cases[i][0][k] == 'x' ? "ID_FS_TYPE=x" : "ID_FS_TYPE=";
        snprintf(text, sizeof(text), "0 %s", cases[i][1]);
        expect(disk_by_signature, text);
    }
    memcpy(devices, usual, sizeof(usual));
}

static void other_kinds_of_disks_have_ids_too(void **)
{
    sd_device d = {"other"};
    WRITE("other", 4096, "EFI PART");
    WRITE("other", 4096 + 56, ID_BYTES);
    assert_int_equal(read_disk_id(&d).table, TABLE_UNKNOWN); /* the sector is incomplete */
    WRITE("other", 4096 + 511, "x");
    const struct disk_id id = read_disk_id(&d);
    assert_true(id.table == TABLE_GPT && id.size == 16);
    assert_memory_equal(id.bytes, ID_BYTES, 16);
    assert_int_equal(file_system_number(&(struct disk_content){.uuid = ""}), 0);
    assert_int_equal(file_system_number(&(struct disk_content){.uuid = "01A2-0304"}), 0x0403a201);
}

/* An answer is complete, or the lack of memory shows in its code or its buffer. */
static void expect_lack_of_memory_reported(node_work work)
{
    _cleanup_(buffer_fini) struct buffer usual = {0};
    assert_int_equal(work(&question, &usual), 0);
    for (unsigned n = 1, has_failed = true; has_failed; n++) {
        _cleanup_(buffer_fini) struct buffer answer = {0};
        fail_allocation(n);
        const uint32_t code = work(&question, &answer);
        has_failed = allocation_has_failed();
        assert_true(code == 0 || code == ERR_NOT_ENOUGH_MEMORY);
        if (code == 0 && !buffer_failed(&answer)) {
            assert_int_equal(answer.size, usual.size);
            assert_true(usual.size == 0 || memcmp(answer.data, usual.data, usual.size) == 0);
        }
        for (size_t i = 0; i < ARRAY_SIZE(devices); i++)
            assert_int_equal(devices[i].references, 0);
    }
}

static void memory_may_run_out(void **)
{
    static const node_work works[] = {disk_info_ex2, disks_free_ex, disk_by_signature,
                                      disk_has_path, path_disk_id,  path_is_directory};
    _cleanup_(buffer_fini) struct buffer path = {0};
    utf16_append(&path, "/tmp/my disk", true);
    question.input = path.data;
    question.input_size = path.size;
    set_property("Directory", "/tmp/my disk");
    property_set_dword(&question.properties, "Signature", 0x04030201);
    for (size_t i = 0; i < ARRAY_SIZE(works); i++)
        expect_lack_of_memory_reported(works[i]);
    property_set_dword(&question.properties, "Signature", 1);
    expect_lack_of_memory_reported(disk_by_signature);
}

static void other_boot_sectors_are_no_partition_tables(void **)
{
    static const struct {
        off_t at;
        char byte, valid;
    } faults[] = {{510, 0, 0x55}, {511, 0, (char)0xaa}, {450, 0, 7}, {494, 1, 0}, {462, 0x40, 0}};
    sd_device *d = &devices[8];
    for (size_t i = 0; i < ARRAY_SIZE(faults); i++)
        write_at(d->name, faults[i].at, &faults[i].valid, 1);
    for (size_t i = 0; i < ARRAY_SIZE(faults); i++) {
        assert_int_equal(read_disk_id(d).table, TABLE_MBR);
        write_at(d->name, faults[i].at, &faults[i].byte, 1);
        assert_int_equal(read_disk_id(d).table, 5000);
        write_at(d->name, faults[i].at, &faults[i].valid, 1);
    }
}

/* ---- the machine ---- */

static struct buffer described;

void own_request(struct service *s, struct model_command *command)
{
    struct reader r = reader_over(command->data, command->size);
    assert_true(command->kind == COMMAND_DESCRIBE_NODE &&
                command->object_id == s->options->node_name);
    describe_properties(&r, &described);
}

static void the_firmware_describes_the_machine(void **)
{
    assert_int_equal(mount("none", "/sys/class", "tmpfs", 0, NULL) | mkdir("/sys/class/dmi", 0700) |
                         mkdir("/sys/class/dmi/id", 0700),
                     0);
    WRITE("/sys/class/dmi/id/product_name", 0, "Box \xff\nmore\n");
    WRITE("/sys/class/dmi/id/product_serial", 0, "12");
    for (int round = 0; round < 2; round++) {
        hardware_describe(&(struct service){.options = &(struct options){.node_name = "n1"}});
        WRITE("/sys/class/dmi/id/sys_vendor", 0, "Maker\n");
    }
    buffer_append_zero(&described, 1);
    assert_string_equal((char *)described.data, " Manufacturer= Model=Box ? SerialNumber=12"
                                                " Manufacturer=Maker Model=Box ? SerialNumber=12");
    buffer_fini(&described);
}

#define CASE(f) cmocka_unit_test_teardown(f, forget_question)

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(a_mounted_disk_is_described),
        CASE(a_disk_is_the_same_without_its_mount),
        CASE(a_copy_is_another_file_system),
        CASE(a_long_name_is_not_cut),
        CASE(paths_are_checked),
        CASE(free_disks_are_listed),
        CASE(a_disk_is_found_by_its_id),
        CASE(the_best_device_of_a_disk_is_taken),
        CASE(other_kinds_of_disks_have_ids_too),
        CASE(memory_may_run_out),
        CASE(other_boot_sectors_are_no_partition_tables),
        CASE(the_firmware_describes_the_machine),
    };
    if (unshare(CLONE_NEWNS) < 0 || mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) < 0) {
        print_message("skipped: mounts need root\n");
        return 77;
    }
    for (int fd = 3; fd < 20; fd++) /* expect() looks for descriptors that stay open */
        close(fd);
    return cmocka_run_group_tests(tests, make_disks, NULL);
}
