/* SPDX-License-Identifier: MIT */
#include <fcntl.h>
#include <signal.h>
#include <sys/statvfs.h>

#include "states.h"

/* The exact order of states, of real agents. */

static HGROUP group;
static HCHANGE port;

static void test_online_and_offline(void **state)
{
    HRESOURCE r = make_resource(group, L"r", L"Dummy");

    expect_no_v2(port);
    assert_int_equal(OnlineClusterResource(r), ERROR_IO_PENDING);
    expect_start(port, L"r");
    assert_ok(OnlineClusterResource(r));
    expect_no_v2(port);
    assert_int_equal(DeleteClusterResource(r), ERROR_RESOURCE_ONLINE);
    assert_int_equal(OfflineClusterResource(r), ERROR_IO_PENDING);
    expect_stop(port, L"r");
    assert_ok(OfflineClusterResource(r));
    remove_resource(r);
    expect_no_v2(port);
}

/* Providers come first and go last; the group is Pending all the time. */
static void test_dependencies(void **state)
{
    HRESOURCE disk = make_resource(group, L"disk", L"Dummy");
    HRESOURCE app = make_resource(group, L"app", L"Dummy");

    assert_ok(AddClusterResourceDependency(app, disk));
    assert_int_equal(OnlineClusterGroup(group, NULL), ERROR_IO_PENDING);
    resource_goes(port, L"disk", ONLINE_PENDING);
    group_goes(port, L"g", ClusterGroupPending);
    resource_goes(port, L"app", ONLINE_PENDING);
    resource_goes(port, L"disk", ONLINE);
    resource_goes(port, L"app", ONLINE);
    group_goes(port, L"g", ClusterGroupOnline);

    assert_int_equal(OfflineClusterResource(disk), ERROR_IO_PENDING);
    resource_goes(port, L"app", OFFLINE_PENDING);
    group_goes(port, L"g", ClusterGroupPending);
    resource_goes(port, L"disk", OFFLINE_PENDING);
    resource_goes(port, L"app", OFFLINE);
    resource_goes(port, L"disk", OFFLINE);
    group_goes(port, L"g", ClusterGroupOffline);

    /* The providers of a resource come online with it. */
    assert_int_equal(OnlineClusterResource(app), ERROR_IO_PENDING);
    resource_goes(port, L"disk", ONLINE_PENDING);
    group_goes(port, L"g", ClusterGroupPending);
    resource_goes(port, L"app", ONLINE_PENDING);
    resource_goes(port, L"disk", ONLINE);
    resource_goes(port, L"app", ONLINE);
    group_goes(port, L"g", ClusterGroupOnline);
    assert_int_equal(DeleteClusterResource(disk), ERROR_DEPENDENT_RESOURCE_EXISTS);

    /* Only resources without dependents determine the group's state. */
    assert_int_equal(OfflineClusterResource(app), ERROR_IO_PENDING);
    expect_stop(port, L"app");
    remove_resource(app);
    group_goes(port, L"g", ClusterGroupOnline); /* the disk is on top now */
    remove_resource(disk);
}

static void test_group_of_two(void **state)
{
    HRESOURCE one = make_resource(group, L"one", L"Dummy");
    HRESOURCE two = make_resource(group, L"two", L"Dummy");

    assert_int_equal(OnlineClusterResource(one), ERROR_IO_PENDING);
    resource_goes(port, L"one", ONLINE_PENDING);
    group_goes(port, L"g", ClusterGroupPending);
    resource_goes(port, L"one", ONLINE);
    group_goes(port, L"g", ClusterGroupPartialOnline);
    assert_int_equal(OnlineClusterResource(two), ERROR_IO_PENDING);
    expect_start(port, L"two");
    remove_resource(one);
    remove_resource(two);
}

static void goes_online(HRESOURCE r, LPCWSTR name)
{
    assert_int_equal(OnlineClusterResource(r), ERROR_IO_PENDING);
    expect_start(port, name);
}

static void test_fail_by_request(void **state)
{
    HRESOURCE r = make_resource(group, L"r", L"Dummy");

    set_common(r, dword_property(L"RestartDelay", 10));
    assert_int_equal(FailClusterResource(r), ERROR_INVALID_STATE);
    goes_online(r, L"r");
    assert_ok(FailClusterResource(r));
    expect_restart(port, L"r");

    /* RestartAction 0: it stays. */
    set_common(r, dword_property(L"RestartAction", ClusterResourceDontRestart));
    assert_ok(FailClusterResource(r));
    expect_failure(port, L"r");
    remove_resource(r);
}

/* A failed provider takes its dependents along, and brings them back. */
static void test_failed_provider(void **state)
{
    HRESOURCE disk = make_resource(group, L"disk", L"Dummy");
    HRESOURCE app = make_resource(group, L"app", L"Dummy");

    set_common(disk, dword_property(L"RestartDelay", 10));
    assert_ok(AddClusterResourceDependency(app, disk));
    online_and_wait(app);
    assert_true(CloseClusterNotifyPort(port));
    port = watch_states();
    assert_ok(FailClusterResource(disk));
    expect_failure(port, L"disk");
    resource_goes(port, L"app", OFFLINE_PENDING);
    resource_goes(port, L"app", OFFLINE);
    resource_goes(port, L"disk", ONLINE_PENDING);
    group_goes(port, L"g", ClusterGroupPending);
    resource_goes(port, L"app", ONLINE_PENDING);
    resource_goes(port, L"disk", ONLINE);
    resource_goes(port, L"app", ONLINE);
    group_goes(port, L"g", ClusterGroupOnline);
    remove_resource(app);
    remove_resource(disk);
}

/* The application's process dies: it is restarted, until that was too often. */
static void test_killed_application(void **state)
{
    HRESOURCE app = make_application(group, L"app");
    set_common(app, dword_property(L"RestartThreshold", 1));
    goes_online(app, L"app");
    pid_t first = wait_pid(0);
    assert_int_equal(kill(first, SIGKILL), 0);
    expect_restart(port, L"app");
    pid_t second = wait_pid(first);
    assert_int_equal(kill(second, SIGKILL), 0);
    expect_failure(port, L"app");

    /* Another one, with the same delay, fails later and is back: this one stays. */
    HGROUP other = make_group(L"other");
    HRESOURCE clock = make_resource(other, L"clock", L"Dummy");
    set_common(clock, dword_property(L"RestartDelay", 50));
    online_and_wait(clock);
    assert_ok(FailClusterResource(clock));
    wait_for_state(clock, ClusterResourceOnline);
    assert_int_equal(GetClusterResourceState(app, NULL, NULL, NULL, NULL), ClusterResourceFailed);

    /* A person may try again. */
    online_and_wait(app);
    remove_resource(app);
    remove_resource(clock);
    remove_group(other);
}

/* Without waiting for the next check, which would be in an hour. */
static void test_death_is_noticed_at_once(void **state)
{
    HRESOURCE app = make_application(group, L"app");
    set_common(app, dword_property(L"LooksAlivePollInterval", 3600000));
    set_common(app, dword_property(L"IsAlivePollInterval", 3600000));
    goes_online(app, L"app");
    pid_t first = wait_pid(0);
    assert_int_equal(kill(first, SIGKILL), 0);
    expect_restart(port, L"app");

    /* The same after the service was started again. */
    pid_t second = wait_pid(first);
    service_restart(service);
    wait_for_state(app, ClusterResourceOnline);
    assert_int_equal(kill(second, SIGKILL), 0);
    expect_restart(port, L"app");
    remove_resource(app);
}

/* A start that does not end in time is a failure; so is its stop, and a person has to look. */
static void test_pending_timeout(void **state)
{
    HRESOURCE r = make_resource(group, L"r", L"Talker");
    char path[256];
    WCHAR act[300];

    snprintf(path, sizeof(path), "%s/repaired", service_folder(service));
    swprintf(act, 300, L"until:%s", path);

    set_common(r, dword_property(L"PendingTimeout", 200));
    set_private(r, text_property(L"act", act));
    assert_int_equal(OnlineClusterResource(r), ERROR_IO_PENDING);
    resource_goes(port, L"r", ONLINE_PENDING);
    group_goes(port, L"g", ClusterGroupPending);
    expect_failure(port, L"r");
    assert_int_equal(OfflineClusterResource(r), ERROR_IO_PENDING);
    resource_goes(port, L"r", OFFLINE_PENDING);
    group_goes(port, L"g", ClusterGroupPending);
    expect_failure(port, L"r");
    fclose(fopen(path, "we"));
    assert_int_equal(OfflineClusterResource(r), ERROR_IO_PENDING);
    expect_stop(port, L"r");
    remove_resource(r);
}

/* A start that fails. */
static void test_failed_start(void **state)
{
    HRESOURCE r = make_resource(group, L"r", L"Generic Application");

    set_common(r, dword_property(L"RestartAction", ClusterResourceDontRestart));
    set_private(r, text_property(L"CommandLine", L"/nonexistent/program"));
    assert_int_equal(OnlineClusterResource(r), ERROR_IO_PENDING);
    resource_goes(port, L"r", ONLINE_PENDING);
    group_goes(port, L"g", ClusterGroupPending);
    expect_failure(port, L"r");
    remove_resource(r);
}

/* Deleting a resource that failed leaves its group as it then is. */
static void test_deletion(void **state)
{
    HCHANGE v1 = watch(CLUSTER_CHANGE_RESOURCE_DELETED | CLUSTER_CHANGE_GROUP_DELETED |
                           CLUSTER_CHANGE_GROUP_STATE | CLUSTER_CHANGE_GROUP_PROPERTY,
                       1);
    HRESOURCE r = make_resource(group, L"r", L"Dummy");

    expect_event(v1, CLUSTER_CHANGE_GROUP_PROPERTY, 1, L"g");
    assert_int_equal(DeleteClusterGroup(group), ERROR_DIR_NOT_EMPTY);
    expect_nothing(v1);
    assert_ok(DeleteClusterResource(r));
    expect_event(v1, CLUSTER_CHANGE_RESOURCE_DELETED, 1, L"r");
    expect_event(v1, CLUSTER_CHANGE_GROUP_PROPERTY, 1, L"g");
    expect_nothing(v1);
    assert_fails(OpenClusterResource(cluster, L"r"), ERROR_RESOURCE_NOT_FOUND);
    assert_int_equal(OnlineClusterResource(r), ERROR_RESOURCE_NOT_AVAILABLE);
}

/* ---- a file system on a loop device ---- */

/* Runs a command that prints the name of a device; malloc'ed. NULL: it failed. */
static char *device_of(const char *command)
{
    char device[64] = "";
    FILE *f = popen(command, "re");
    assert_non_null(f);
    int n = fscanf(f, "%63s", device);
    return pclose(f) != 0 || n != 1 ? NULL : strdup(device);
}

static char *attach_disk(const char *folder)
{
    char command[256];
    snprintf(command, sizeof command, "losetup -f --show %s/disk.img", folder);
    return device_of(command);
}

static char *make_loop_device(const char *folder)
{
    char command[512];
    snprintf(command, sizeof command,
             "truncate -s 16M %s/disk.img && mkfs.ext4 -q -L data %s/disk.img && mkdir %s/mnt && "
             "losetup -f --show %s/disk.img",
             folder, folder, folder, folder);
    return device_of(command);
}

static DWORD disk_info(HRESOURCE disk, void *out, DWORD size, DWORD *ret_size)
{
    return control(disk, CLUSCTL_RESOURCE_STORAGE_GET_DISK_INFO, NULL, 0, out, size, ret_size);
}

static DWORD ask_for_path(HRESOURCE disk, const char *format, const char *folder)
{
    char path[256];
    snprintf(path, sizeof path, format, folder);
    LPCWSTR text = wide(path);
    return control(disk, CLUSCTL_RESOURCE_STORAGE_IS_PATH_VALID, (void *)text, size_of_string(text),
                   NULL, 0, NULL);
}

static DWORD ask_type(DWORD code, LPCWSTR path, void *out, DWORD size, DWORD *ret_size)
{
    return control(L"Physical Disk", code, (void *)path, path ? size_of_string(path) : 0, out, size,
                   ret_size);
}

/* The value of that syntax; NULL: the list does not have it. */
static const CLUSPROP_VALUE *value_of(const void *list, DWORD syntax)
{
    const CLUSPROP_VALUE *v = list;
    while (v->Syntax.dw != syntax && v->Syntax.dw != CLUSPROP_SYNTAX_ENDMARK)
        v = (const void *)((const char *)(v + 1) + (v->cbLength + 3) / 4 * 4);
    return v->Syntax.dw == syntax ? v : NULL;
}

/* Whether the device is among those that a resource could have. */
static bool is_available(const char *device)
{
    static alignas(8) char list[1 << 20];
    DWORD size = 0;
    LPCWSTR name = wide(device);
    assert_ok(ask_type(CLUSCTL_RESOURCE_TYPE_STORAGE_GET_AVAILABLE_DISKS_EX, NULL, list,
                       sizeof list, &size));
    const CLUSPROP_VALUE *v = (void *)list;
    while (v->Syntax.dw != CLUSPROP_SYNTAX_ENDMARK) {
        const CLUSPROP_PARTITION_INFO_EX *p = (const void *)v;
        if (v->Syntax.dw == CLUSPROP_SYNTAX_PARTITION_INFO_EX &&
            lstrcmpW(p->szDeviceName, name) == 0) {
            assert_int_equal(p->TotalSizeInBytes.QuadPart, 16 << 20);
            return true;
        }
        v = (const void *)((const char *)(v + 1) + (v->cbLength + 3) / 4 * 4);
    }
    return false;
}

static DWORD is_clusterable(void *id, DWORD size)
{
    return control(L"Physical Disk", CLUSCTL_RESOURCE_TYPE_STORAGE_IS_CLUSTERABLE, id, size, NULL,
                   0, NULL);
}

static void check_partitioned_disk(const char *folder)
{
    static const char start[1 << 20] = {0}, guid[] = "GUID of the disk";
    char path[256];
    struct {
        DWORD table;
        char name[16];
    } id;
    DWORD size = 0;
    snprintf(path, sizeof path, "%s/table.img", folder);
    FILE *f = fopen(path, "we");
    assert_non_null(f);
    assert_int_equal(fwrite(start, 1, sizeof start, f), sizeof start);
    assert_int_equal(fseek(f, 512, SEEK_SET), 0); /* the header of a GPT */
    assert_int_equal(fprintf(f, "%-56s%s", "EFI PART", guid), 72);
    assert_int_equal(fclose(f), 0);
    snprintf(path, sizeof path, "losetup -f --show %s/table.img", folder);
    char *device = device_of(path);
    assert_non_null(device);
    assert_ok(
        ask_type(CLUSCTL_RESOURCE_TYPE_STORAGE_GET_DISKID, wide(device), &id, sizeof id, &size));
    assert_ok(is_clusterable(&id, sizeof id));
    assert_int_equal(is_clusterable(&id, 8), ERROR_INVALID_PARAMETER);
    shell("losetup -d %s", device);
    free(device);
    assert_int_equal(is_clusterable(&id, sizeof id), ERROR_FILE_NOT_FOUND);
    assert_int_equal(size, sizeof id);
    assert_int_equal(id.table, 2);
    assert_memory_equal(id.name, guid, sizeof id.name);
}

/* btrfs gives its files the number of no device. */
static void check_path_on_btrfs(const char *folder)
{
    char path[256], id[20];
    DWORD size = 0;
    shell("truncate -s 110M %s/btrfs.img && mkfs.btrfs -q %s/btrfs.img && mkdir %s/btrfs && "
          "mount -o loop %s/btrfs.img %s/btrfs && mkdir %s/btrfs/within",
          folder, folder, folder, folder, folder, folder);
    snprintf(path, sizeof path, "%s/btrfs/within", folder);
    const DWORD code =
        ask_type(CLUSCTL_RESOURCE_TYPE_STORAGE_GET_DISKID, wide(path), id, sizeof id, &size);
    shell("umount %s/btrfs", folder);
    assert_ok(code);
}

static DWORD set_maintenance(HRESOURCE disk, BOOL on)
{
    CLUS_MAINTENANCE_MODE_INFO info = {.InMaintenance = on};
    DWORD code =
        control(disk, CLUSCTL_RESOURCE_SET_MAINTENANCE_MODE, &info, sizeof info, NULL, 0, NULL);
    info.InMaintenance = !on;
    DWORD size = control_get(disk, CLUSCTL_RESOURCE_QUERY_MAINTENANCE_MODE, &info, sizeof info);
    assert_int_equal(size, sizeof info);
    assert_int_equal(info.InMaintenance, on);
    return code;
}

static void check_disk(HRESOURCE disk, const char *mount)
{
    alignas(8) char list[8192];
    DWORD size = 0, needed = 0;

    assert_ok(set_maintenance(disk, TRUE));
    assert_ok(set_maintenance(disk, FALSE));
    assert_int_equal(disk_info(disk, list, 16, &needed), ERROR_MORE_DATA);
    assert_ok(disk_info(disk, list, needed, &size));
    assert_int_equal(size, needed);
    assert_int_equal(((CLUSPROP_VALUE *)list)->Syntax.dw, CLUSPROP_SYNTAX_DISK_SIGNATURE);
    assert_non_null(value_of(list, CLUSPROP_SYNTAX_DISK_NUMBER));
    const CLUSPROP_ULARGE_INTEGER *bytes = (void *)value_of(list, CLUSPROP_SYNTAX_DISK_SIZE);
    assert_non_null(bytes);
    assert_memory_equal(&bytes->li, &(uint64_t){16 << 20}, 8);
    const CLUSPROP_PARTITION_INFO *p = (void *)value_of(list, CLUSPROP_SYNTAX_PARTITION_INFO);
    assert_non_null(p);
    assert_int_equal(p->cbLength, sizeof(CLUS_PARTITION_INFO));
    assert_int_equal(p->dwFlags, CLUSPROP_PIFLAG_STICKY | CLUSPROP_PIFLAG_USABLE);
    assert_int_equal(lstrcmpi(p->szDeviceName, wide(mount)), 0);
    assert_int_equal(lstrcmpi(p->szVolumeLabel, L"data"), 0);
    assert_int_equal(lstrcmpi(p->szFileSystem, L"ext4"), 0);
    assert_int_equal(p->rgdwMaximumComponentLength, 255);

    size = control_get(disk, CLUSCTL_RESOURCE_STORAGE_GET_DISK_INFO_EX, list, sizeof list);
    const CLUSPROP_PARTITION_INFO_EX *ex =
        (void *)value_of(list, CLUSPROP_SYNTAX_PARTITION_INFO_EX);
    assert_non_null(ex);
    assert_int_equal(ex->cbLength, sizeof(CLUS_PARTITION_INFO_EX));
    assert_int_equal(lstrcmpi(ex->szFileSystem, L"ext4"), 0);
    assert_in_range(ex->TotalSizeInBytes.QuadPart, 8 << 20, 16 << 20);
    struct statvfs fs;
    assert_int_equal(statvfs(mount, &fs), 0);
    assert_true(fs.f_bavail > 0 && fs.f_bavail < fs.f_blocks);
    assert_int_equal(ex->TotalSizeInBytes.QuadPart, fs.f_blocks * fs.f_frsize);
    assert_int_equal(ex->FreeSizeInBytes.QuadPart, fs.f_bavail * fs.f_frsize);
    const DWORD number = ex->DeviceNumber;
    size = control_get(disk, CLUSCTL_RESOURCE_STORAGE_GET_DISK_INFO_EX2, list, sizeof list);
    const CLUSPROP_PARTITION_INFO_EX2 *ex2 =
        (void *)value_of(list, CLUSPROP_SYNTAX_PARTITION_INFO_EX2);
    assert_non_null(ex2);
    assert_int_equal(ex2->cbLength,
                     sizeof(CLUS_PARTITION_INFO_EX) + sizeof(CLUS_PARTITION_INFO_EX2));
    assert_int_equal(ex2->DeviceNumber, number);
    assert_wide_equal(ex2->szPartitionName, L""); /* the disk has none */
    assert_int_equal(ex2->EncryptionFlags, 0);
    size = control_get(disk, CLUSCTL_RESOURCE_STORAGE_GET_DISK_NUMBER_INFO, list, sizeof list);
    assert_int_equal(size, sizeof(CLUSPROP_DISK_NUMBER) + sizeof(DWORD));
    assert_int_equal(((CLUSPROP_DISK_NUMBER *)list)->dw, number);
    DWORD partition = 0;
    assert_ok(control(disk, CLUSCTL_RESOURCE_STORAGE_GET_MOUNTPOINTS, &partition, 4, list,
                      sizeof list, &size));
    assert_int_equal(size, (strlen(mount) + 2) * sizeof(WCHAR));
    assert_wide_equal((void *)list, wide(mount));
    partition = 7;
    assert_int_equal(control(disk, CLUSCTL_RESOURCE_STORAGE_GET_MOUNTPOINTS, &partition, 4, list,
                             sizeof list, &size),
                     ERROR_INVALID_PARAMETER);

    char file[256];
    WCHAR id[64];
    snprintf(file, sizeof file, "%s/some/file", mount);
    assert_ok(
        ask_type(CLUSCTL_RESOURCE_TYPE_STORAGE_GET_RESOURCEID, wide(file), id, sizeof id, &size));
    HRESOURCE same = OpenClusterResource(cluster, id);
    assert_non_null(same);
    assert_true(CloseClusterResource(same));
    assert_int_equal(
        ask_type(CLUSCTL_RESOURCE_TYPE_STORAGE_GET_RESOURCEID, L"/elsewhere", id, sizeof id, &size),
        ERROR_RESOURCE_NOT_FOUND);

    shell("ln -s /etc %s/out", mount);
    assert_ok(ask_for_path(disk, "%s", mount));
    assert_ok(ask_for_path(disk, "%s/lost+found", mount));
    assert_int_equal(ask_for_path(disk, "%s/nothing", mount), ERROR_PATH_NOT_FOUND);
    assert_int_equal(ask_for_path(disk, "%s/../disk.img", mount), ERROR_BAD_PATHNAME);
    assert_int_equal(ask_for_path(disk, "%s/out/passwd", mount), ERROR_BAD_PATHNAME);
    assert_int_equal(ask_for_path(disk, "%sx", mount), ERROR_BAD_PATHNAME);
    assert_int_equal(ask_for_path(disk, "/etc", mount), ERROR_BAD_PATHNAME);
}

static void sign_disk(const char *image, uint32_t signature)
{
    const uint8_t table[] = {0, 0, 0, 0, 0x83}; /* a partition of Linux */
    int fd = open(image, O_RDWR | O_CLOEXEC);
    assert_true(fd >= 0);
    assert_int_equal(pwrite(fd, &signature, 4, 440), 4);
    assert_int_equal(pwrite(fd, table, sizeof table, 446), sizeof table);
    assert_int_equal(pwrite(fd, "\x55\xaa", 2, 510), 2);
    assert_int_equal(close(fd), 0);
}

/* Creates a disk as the manual does, by its signature alone. Each run has another signature, because a test that was
 * killed leaves its disk behind. */
static void check_disk_by_signature(const char *folder, const char *mount)
{
    const uint32_t signature = 0x1a000000u + (uint32_t)getpid();
    char image[256], digits[16], list[4096], usual[64];
    snprintf(image, sizeof image, "%s/disk.img", folder);
    snprintf(digits, sizeof digits, "%08x", signature);
    snprintf(usual, sizeof usual, "/mnt/disk-%s", digits);
    sign_disk(image, signature);
    char *device = attach_disk(folder);
    assert_non_null(device);

    HRESOURCE disk = make_resource(group, L"signed", L"Physical Disk");
    assert_int_equal(control_set(disk, CLUSCTL_RESOURCE_SET_PRIVATE_PROPERTIES,
                                 dword_property(L"Signature", signature + 1)),
                     ERROR_FILE_NOT_FOUND);
    assert_non_null(strstr(ClusportGetReason(), device));
    assert_non_null(strstr(ClusportGetReason(), digits));
    set_private(disk, dword_property(L"Signature", signature));
    DWORD size = control_get(disk, CLUSCTL_RESOURCE_GET_PRIVATE_PROPERTIES, list, sizeof list);
    assert_non_null(memmem(list, size, wide(usual), (strlen(usual) + 1) * sizeof(WCHAR)));
    set_private(disk, text_property(L"Directory", wide(mount)));
    goes_online(disk, L"signed");
    shell("test $(findmnt -no SOURCE %s) = %s", mount, device);
    assert_int_equal(OfflineClusterResource(disk), ERROR_IO_PENDING);
    expect_stop(port, L"signed");
    remove_resource(disk);
    shell("losetup -d %s", device);
    free(device);
}

static void test_physical_disk(void **state)
{
    const char *folder = service_folder(service);
    char mount[128];

    skip_unless_root();
    char *device = make_loop_device(folder);
    if (!device) {
        print_message("skipped: there is no loop device\n");
        skip();
    }
    snprintf(mount, sizeof mount, "%s/mnt", folder);
    check_partitioned_disk(folder);
    check_path_on_btrfs(folder);
    assert_true(is_available(device));
    HRESOURCE disk = make_resource(group, L"disk", L"Physical Disk");
    set_private(disk, text_property(L"Device", wide(device)));
    set_private(disk, text_property(L"Directory", wide(mount)));
    set_private(disk, text_property(L"FSType", L"ext4"));
    assert_false(is_available(device)); /* it is the resource's */
    DWORD offline[2048], online[2048];
    assert_ok(disk_info(disk, offline, sizeof offline, NULL));
    goes_online(disk, L"disk");
    shell("mountpoint -q %s", mount);
    assert_ok(disk_info(disk, online, sizeof online, NULL));
    assert_memory_equal(offline, online, sizeof(CLUSPROP_DISK_SIGNATURE));
    check_disk(disk, mount);
    assert_int_equal(OfflineClusterResource(disk), ERROR_IO_PENDING);
    expect_stop(port, L"disk");
    shell("! mountpoint -q %s", mount);
    remove_resource(disk);
    shell("losetup -d %s", device);
    free(device);
    check_disk_by_signature(folder, mount);
}

/* ---- the fixture ---- */

static int fixture_setup(void **state)
{
    cluster_start(NULL);
    group = make_group(L"g");
    port = watch_states();
    return 0;
}

static int fixture_teardown(void **state)
{
    const DWORD error = DeleteClusterGroup(group);
    cluster_stop();
    assert_ok(error);
    return 0;
}

#define CASE(test) cmocka_unit_test_setup_teardown(test, fixture_setup, fixture_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(test_online_and_offline),
        CASE(test_dependencies),
        CASE(test_group_of_two),
        CASE(test_fail_by_request),
        CASE(test_failed_provider),
        CASE(test_killed_application),
        CASE(test_death_is_noticed_at_once),
        CASE(test_pending_timeout),
        CASE(test_failed_start),
        CASE(test_deletion),
        CASE(test_physical_disk),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
