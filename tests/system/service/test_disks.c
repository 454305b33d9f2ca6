/* SPDX-License-Identifier: MIT */
#include "support/service_client.h"

#include <fcntl.h>
#include <linux/blkpg.h>
#include <sched.h>
#include <sys/ioctl.h>
#include <sys/mount.h>
#include <sys/stat.h>

/* Disks with each kind of id, on loop devices. Their ids contain the process id, because other tests have disks too. */

#define GET_DISK_INFO 0x01000191u
#define GET_DISK_NUMBER 0x010001a1u
#define GET_DISK_ID 0x01000205u
#define GET_MOUNT_POINTS 0x01000211u
#define IS_PATH_VALID 0x01000199u
#define GET_AVAILABLE_DISKS 0x02000195u

/* Runs a script in the service's folder, and returns the first line that it prints, or NULL if it fails. */
static char *run_script(const struct client *client, const char *script)
{
    _cleanup_free_ char *line = text_format("cd %s && %s", service_folder(client->service), script),
                        *out = NULL, *error = NULL;
    if (run_program((const char *const[]){"/bin/sh", "-c", line, NULL}, &out, &error) != 0) {
        print_message("%s: %s", script, error);
        return NULL;
    }
    out[strcspn(out, "\n")] = '\0';
    return TAKE_PTR(out);
}

/* Attaches the file "image", which the script makes. The kernel detaches it when the returned descriptor is closed. */
static int attach_image(const struct client *client, const char *script, char **ret_device)
{
    _cleanup_free_ char *all = text_format(
        "rm -f image && truncate -s 4M image && %s && losetup -f -P --show image", script);
    *ret_device = run_script(client, all);
    if (!*ret_device) {
        print_message("skipped: there is no loop device\n");
        skip();
    }
    const int fd = open(*ret_device, O_RDONLY | O_CLOEXEC);
    _cleanup_free_ char *detach = text_format("losetup -d %s", *ret_device);
    assert_true(fd >= 0);
    free(run_script(client, detach));
    return fd;
}

static bool is_available(struct client *client, const char *device)
{
    _cleanup_(buffer_fini) struct buffer name = {0};
    struct cmrp_ResourceTypeControl a = {.cluster = open_cluster(client),
                                         .type_name = "Physical Disk",
                                         .code = GET_AVAILABLE_DISKS,
                                         .output.capacity = 1 << 20};
    CALL(client, ResourceTypeControl, &a);
    assert_int_equal(a.result, 0);
    utf16_append(&name, device, true);
    return memmem(a.output.data, a.output.size, name.data, name.size);
}

/* The GUID in the table is the text "abcdefgh" and the process id. The disk has sectors of 4096 bytes. */
static void a_disk_is_found_by_its_guid(void **state)
{
    _cleanup_free_ char
        *script = text_format(
            "printf '%%-4096s%%-56sabcdefgh%08d' '' 'EFI PART' | dd of=image conv=notrunc",
            (int)getpid()),
        *device = NULL;
    __attribute__((unused)) _cleanup_close_ int fd = attach_image(*state, script, &device);
    char d[16], guid[64];
    snprintf(d, sizeof(d), "%08d", (int)getpid());
    snprintf(guid, sizeof(guid), "{64636261-6665-6867-3%c3%c-3%c3%c3%c3%c3%c3%c}", d[0], d[1], d[2],
             d[3], d[4], d[5], d[6], d[7]);
    const struct rpc_context disk =
        create_resource(*state, create_group(*state, "guid"), "guid", "Physical Disk");
    assert_int_equal(
        set_private(*state, disk, "DiskIdGuid", "64636261-6665-6867-0000-000000000000", 0),
        ERR_FILE_NOT_FOUND);
    _cleanup_free_ char *listed = text_format("%s %.36s", device, guid + 1);
    assert_non_null(strstr(((struct client *)*state)->arena.reason, listed));
    assert_true(is_available(*state, device));
    assert_int_equal(set_private(*state, disk, "DiskIdGuid", guid, 0), 0);
    assert_private(*state, disk, "Device", device);
    assert_private(*state, disk, "Directory", "/mnt/disk-64636261");
    assert_false(is_available(*state, device));
    /* A resource that has a device keeps it. */
    assert_int_equal(set_private(*state, disk, "DiskSignature", NULL, 1), 0);
    assert_private(*state, disk, "Device", device);
    EXPECT_OK(*state, DeleteResource, .resource = disk);
}

static void a_disk_with_a_partition_is_mounted_by_that(void **state)
{
    char text[16], expected[32];
    snprintf(text, sizeof(text), "%04d", (int)getpid() % 10000); /* the signature's bytes */
    snprintf(expected, sizeof(expected), "PARTUUID=3%c3%c3%c3%c-01", text[3], text[2], text[1],
             text[0]);
    _cleanup_free_ char
        *script = text_format(
            "printf '%s\\0\\0\\0\\0\\0\\0\\203' | dd of=image bs=1 seek=440 conv=notrunc && "
            "printf '\\125\\252' | dd of=image bs=1 seek=510 conv=notrunc",
            text),
        *device = NULL;
    _cleanup_close_ int fd = attach_image(*state, script, &device);
    struct blkpg_partition partition = {.start = 1 << 20, .length = 1 << 20, .pno = 1};
    struct blkpg_ioctl_arg add = {
        .op = BLKPG_ADD_PARTITION, .datalen = sizeof(partition), .data = &partition};
    assert_return_code(ioctl(fd, BLKPG, &add), errno);
    const struct rpc_context disk =
        create_resource(*state, create_group(*state, "parted"), "parted", "Physical Disk");
    struct reader signature = reader_over(text, 4);
    assert_int_equal(set_private(*state, disk, "Signature", NULL, reader_u32(&signature)), 0);
    assert_private(*state, disk, "Device", expected);
}

/* Its signature is the four words of its UUID, combined by exclusive or. */
static void a_disk_without_a_table_is_found_by_its_file_system(void **state)
{
    _cleanup_free_ char *uuid =
        text_format("%08x-0100-0000-0002-000000000400", __builtin_bswap32((uint32_t)getpid() << 8));
    _cleanup_free_ char *script = text_format("mkfs.ext4 -q -O ^has_journal -U %s image", uuid),
                        *device = NULL;
    _cleanup_free_ char *name = text_format("UUID=%s", uuid);
    __attribute__((unused)) _cleanup_close_ int fd = attach_image(*state, script, &device);
    const struct rpc_context disk =
        create_resource(*state, create_group(*state, "plain"), "plain", "Physical Disk");
    assert_int_equal(
        set_private(*state, disk, "DiskSignature", NULL, (uint32_t)getpid() << 8 ^ 0x040201), 0);
    assert_private(*state, disk, "Device", name);
}

/* A file system in memory stands for NFS. The test mounts it, so the resource's agent can be one that does nothing. */
static void a_mount_without_a_device_has_no_number_and_no_id(void **state)
{
    _cleanup_free_ char *folder =
        text_format("%s/a mount", service_folder(((struct client *)*state)->service));
    _cleanup_free_ char *with_slash = text_format("%s/", folder);
    _cleanup_(buffer_fini) struct buffer path = {0};
    const struct rpc_context disk =
        create_resource(*state, create_group(*state, "memory"), "memory", DUMMY);
    struct rpc_bytes out;
    assert_int_equal(set_private(*state, disk, "Device", "none", 0), 0);
    assert_int_equal(set_private(*state, disk, "Directory", with_slash, 0), 0);
    start_and_wait(*state, disk, RESOURCE_ONLINE);
    assert_int_equal(resource_control(*state, disk, GET_DISK_INFO, NULL, 0, &out),
                     ERR_RESOURCE_NOT_ONLINE);
    assert_int_equal(mkdir(folder, 0700), 0);
    assert_int_equal(resource_control(*state, disk, GET_DISK_INFO, NULL, 0, &out),
                     ERR_RESOURCE_NOT_ONLINE);
    assert_int_equal(mount("none", folder, "tmpfs", 0, NULL), 0);
    utf16_append(&path, folder, true);
    assert_int_equal(resource_control(*state, disk, GET_DISK_INFO, NULL, 0, &out), 0);
    assert_non_null(memmem(out.data, out.size, path.data, path.size));
    assert_int_equal(resource_control(*state, disk, IS_PATH_VALID, path.data, path.size, &out), 0);
    assert_int_equal(resource_control(*state, disk, GET_DISK_NUMBER, NULL, 0, &out),
                     ERR_INVALID_FUNCTION);
    assert_int_equal(resource_control(*state, disk, GET_DISK_ID, NULL, 0, &out),
                     ERR_INVALID_FUNCTION);
    assert_int_equal(resource_control(*state, disk, GET_MOUNT_POINTS, "\0\0", 3, &out),
                     ERR_INVALID_PARAMETER);
    assert_int_equal(resource_control(*state, disk, GET_MOUNT_POINTS, "\0\0\0", 4, &out), 0);
    assert_int_equal(out.size, path.size + 2);
    assert_memory_equal(out.data, path.data, path.size);
    assert_int_equal(umount(folder), 0);
    stop_and_wait(*state, disk);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_disk_is_found_by_its_guid),
        cmocka_unit_test(a_disk_with_a_partition_is_mounted_by_that),
        cmocka_unit_test(a_disk_without_a_table_is_found_by_its_file_system),
        cmocka_unit_test(a_mount_without_a_device_has_no_number_and_no_id),
    };
    if (unshare(CLONE_NEWNS) < 0 || mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) < 0) {
        print_message("skipped: disks and mounts need root\n");
        return 77;
    }
    return cmocka_run_group_tests(tests, client_setup, client_teardown);
}
