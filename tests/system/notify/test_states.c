/* SPDX-License-Identifier: MIT */
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "clusport.h"
#include "states.h"

/* The exact order of states, of real agents. */

struct fixture {
    struct test_cluster *c;
    HGROUP group;
    HCHANGE port;
};

static void test_online_and_offline(void **state)
{
    struct fixture *s = *state;
    HRESOURCE r = make_resource(s->group, L"r", L"Dummy");

    no_more_states(s->port);
    assert_int_equal(OnlineClusterResource(r), ERROR_IO_PENDING);
    resource_goes(s->port, L"r", ONLINE_PENDING);
    group_goes(s->port, L"g", ClusterGroupPending);
    resource_goes(s->port, L"r", ONLINE);
    group_goes(s->port, L"g", ClusterGroupOnline);
    assert_int_equal(OnlineClusterResource(r), ERROR_SUCCESS);
    no_more_states(s->port);
    assert_int_equal(DeleteClusterResource(r), ERROR_RESOURCE_ONLINE);
    assert_int_equal(OfflineClusterResource(r), ERROR_IO_PENDING);
    resource_goes(s->port, L"r", OFFLINE_PENDING);
    group_goes(s->port, L"g", ClusterGroupPending);
    resource_goes(s->port, L"r", OFFLINE);
    group_goes(s->port, L"g", ClusterGroupOffline);
    assert_int_equal(OfflineClusterResource(r), ERROR_SUCCESS);
    remove_resource(s->c, r);
    no_more_states(s->port);
}

/* Providers come first and go last; the group is Pending all the time. */
static void test_dependencies(void **state)
{
    struct fixture *s = *state;
    HRESOURCE disk = make_resource(s->group, L"disk", L"Dummy");
    HRESOURCE app = make_resource(s->group, L"app", L"Dummy");

    assert_int_equal(AddClusterResourceDependency(app, disk), ERROR_SUCCESS);
    assert_int_equal(OnlineClusterGroup(s->group, NULL), ERROR_IO_PENDING);
    resource_goes(s->port, L"disk", ONLINE_PENDING);
    group_goes(s->port, L"g", ClusterGroupPending);
    resource_goes(s->port, L"app", ONLINE_PENDING);
    resource_goes(s->port, L"disk", ONLINE);
    resource_goes(s->port, L"app", ONLINE);
    group_goes(s->port, L"g", ClusterGroupOnline);

    assert_int_equal(OfflineClusterResource(disk), ERROR_IO_PENDING);
    resource_goes(s->port, L"app", OFFLINE_PENDING);
    group_goes(s->port, L"g", ClusterGroupPending);
    resource_goes(s->port, L"disk", OFFLINE_PENDING);
    resource_goes(s->port, L"app", OFFLINE);
    resource_goes(s->port, L"disk", OFFLINE);
    group_goes(s->port, L"g", ClusterGroupOffline);

    /* The providers of a resource come online with it. */
    assert_int_equal(OnlineClusterResource(app), ERROR_IO_PENDING);
    resource_goes(s->port, L"disk", ONLINE_PENDING);
    group_goes(s->port, L"g", ClusterGroupPending);
    resource_goes(s->port, L"app", ONLINE_PENDING);
    resource_goes(s->port, L"disk", ONLINE);
    resource_goes(s->port, L"app", ONLINE);
    group_goes(s->port, L"g", ClusterGroupOnline);
    assert_int_equal(DeleteClusterResource(disk), ERROR_DEPENDENT_RESOURCE_EXISTS);

    /* Only resources without dependents determine the group's state. */
    assert_int_equal(OfflineClusterResource(app), ERROR_IO_PENDING);
    resource_goes(s->port, L"app", OFFLINE_PENDING);
    group_goes(s->port, L"g", ClusterGroupPending);
    resource_goes(s->port, L"app", OFFLINE);
    group_goes(s->port, L"g", ClusterGroupOffline);
    remove_resource(s->c, app);
    group_goes(s->port, L"g", ClusterGroupOnline); /* the disk is on top now */
    remove_resource(s->c, disk);
}

static void test_group_of_two(void **state)
{
    struct fixture *s = *state;
    HRESOURCE one = make_resource(s->group, L"one", L"Dummy");
    HRESOURCE two = make_resource(s->group, L"two", L"Dummy");

    assert_int_equal(OnlineClusterResource(one), ERROR_IO_PENDING);
    resource_goes(s->port, L"one", ONLINE_PENDING);
    group_goes(s->port, L"g", ClusterGroupPending);
    resource_goes(s->port, L"one", ONLINE);
    group_goes(s->port, L"g", ClusterGroupPartialOnline);
    assert_int_equal(OnlineClusterResource(two), ERROR_IO_PENDING);
    resource_goes(s->port, L"two", ONLINE_PENDING);
    group_goes(s->port, L"g", ClusterGroupPending);
    resource_goes(s->port, L"two", ONLINE);
    group_goes(s->port, L"g", ClusterGroupOnline);
    remove_resource(s->c, one);
    remove_resource(s->c, two);
}

static void goes_failed_and_back(HCHANGE port, LPCWSTR name)
{
    resource_goes(port, name, FAILED);
    group_goes(port, L"g", ClusterGroupFailed);
    resource_goes(port, name, ONLINE_PENDING);
    group_goes(port, L"g", ClusterGroupPending);
    resource_goes(port, name, ONLINE);
    group_goes(port, L"g", ClusterGroupOnline);
}

static void goes_online(HCHANGE port, HRESOURCE r, LPCWSTR name)
{
    assert_int_equal(OnlineClusterResource(r), ERROR_IO_PENDING);
    resource_goes(port, name, ONLINE_PENDING);
    group_goes(port, L"g", ClusterGroupPending);
    resource_goes(port, name, ONLINE);
    group_goes(port, L"g", ClusterGroupOnline);
}

static void test_fail_by_request(void **state)
{
    struct fixture *s = *state;
    HRESOURCE r = make_resource(s->group, L"r", L"Dummy");

    set_common(r, number(L"RestartDelay", 10));
    assert_int_equal(FailClusterResource(r), ERROR_INVALID_STATE);
    goes_online(s->port, r, L"r");
    assert_int_equal(FailClusterResource(r), ERROR_SUCCESS);
    goes_failed_and_back(s->port, L"r");

    /* RestartAction 0: it stays. */
    set_common(r, number(L"RestartAction", ClusterResourceDontRestart));
    assert_int_equal(FailClusterResource(r), ERROR_SUCCESS);
    resource_goes(s->port, L"r", FAILED);
    group_goes(s->port, L"g", ClusterGroupFailed);
    remove_resource(s->c, r);
}

/* A failed provider takes its dependents along, and brings them back. */
static void test_failed_provider(void **state)
{
    struct fixture *s = *state;
    HRESOURCE disk = make_resource(s->group, L"disk", L"Dummy");
    HRESOURCE app = make_resource(s->group, L"app", L"Dummy");

    set_common(disk, number(L"RestartDelay", 10));
    assert_int_equal(AddClusterResourceDependency(app, disk), ERROR_SUCCESS);
    online_and_wait(s->c, app);
    assert_true(CloseClusterNotifyPort(s->port));
    s->port = watch_states(s->c);
    assert_int_equal(FailClusterResource(disk), ERROR_SUCCESS);
    resource_goes(s->port, L"disk", FAILED);
    group_goes(s->port, L"g", ClusterGroupFailed);
    resource_goes(s->port, L"app", OFFLINE_PENDING);
    resource_goes(s->port, L"app", OFFLINE);
    resource_goes(s->port, L"disk", ONLINE_PENDING);
    group_goes(s->port, L"g", ClusterGroupPending);
    resource_goes(s->port, L"app", ONLINE_PENDING);
    resource_goes(s->port, L"disk", ONLINE);
    resource_goes(s->port, L"app", ONLINE);
    group_goes(s->port, L"g", ClusterGroupOnline);
    remove_resource(s->c, app);
    remove_resource(s->c, disk);
}

/* The application's process dies: it is restarted, until that was too often. */
static void test_killed_application(void **state)
{
    struct fixture *s = *state;
    char pid_file[128];

    snprintf(pid_file, sizeof pid_file, "%s/app.pid", service_folder(s->c->service));
    HRESOURCE app = make_application(s->group, L"app", pid_file);
    set_common(app, number(L"RestartThreshold", 1));
    goes_online(s->port, app, L"app");
    pid_t first = wait_pid(pid_file, 0);
    assert_int_equal(kill(first, SIGKILL), 0);
    goes_failed_and_back(s->port, L"app");
    pid_t second = wait_pid(pid_file, first);
    assert_int_equal(kill(second, SIGKILL), 0);
    resource_goes(s->port, L"app", FAILED);
    group_goes(s->port, L"g", ClusterGroupFailed);

    /* Another one, with the same delay, fails later and is back: this one stays. */
    HGROUP other = make_group(s->c, L"other");
    HRESOURCE clock = make_resource(other, L"clock", L"Dummy");
    set_common(clock, number(L"RestartDelay", 50));
    online_and_wait(s->c, clock);
    assert_int_equal(FailClusterResource(clock), ERROR_SUCCESS);
    wait_resource_state(s->c, clock, ClusterResourceOnline);
    assert_int_equal(GetClusterResourceState(app, NULL, NULL, NULL, NULL), ClusterResourceFailed);

    /* A person may try again. */
    online_and_wait(s->c, app);
    remove_resource(s->c, app);
    remove_resource(s->c, clock);
    remove_group(other);
}

/* Without waiting for the next check, which would be in an hour. */
static void test_death_is_noticed_at_once(void **state)
{
    struct fixture *s = *state;
    char pid_file[128];

    snprintf(pid_file, sizeof pid_file, "%s/app.pid", service_folder(s->c->service));
    HRESOURCE app = make_application(s->group, L"app", pid_file);
    set_common(app, number(L"LooksAlivePollInterval", 3600000));
    set_common(app, number(L"IsAlivePollInterval", 3600000));
    goes_online(s->port, app, L"app");
    pid_t first = wait_pid(pid_file, 0);
    assert_int_equal(kill(first, SIGKILL), 0);
    goes_failed_and_back(s->port, L"app");

    /* The same after the service was started again. */
    pid_t second = wait_pid(pid_file, first);
    service_restart(s->c->service);
    wait_resource_state(s->c, app, ClusterResourceOnline);
    assert_int_equal(kill(second, SIGKILL), 0);
    goes_failed_and_back(s->port, L"app");
    remove_resource(s->c, app);
}

/* A start that does not end in time is a failure; so is its stop, and a person has to look. */
static void test_pending_timeout(void **state)
{
    struct fixture *s = *state;
    HRESOURCE r = make_resource(s->group, L"r", L"Talker");
    char path[256];
    WCHAR act[300];

    snprintf(path, sizeof(path), "%s/repaired", service_folder(s->c->service));
    swprintf(act, 300, L"until:%s", path);

    set_common(r, number(L"PendingTimeout", 200));
    set_private(r, text(L"act", act));
    assert_int_equal(OnlineClusterResource(r), ERROR_IO_PENDING);
    resource_goes(s->port, L"r", ONLINE_PENDING);
    group_goes(s->port, L"g", ClusterGroupPending);
    resource_goes(s->port, L"r", FAILED);
    group_goes(s->port, L"g", ClusterGroupFailed);
    assert_int_equal(OfflineClusterResource(r), ERROR_IO_PENDING);
    resource_goes(s->port, L"r", OFFLINE_PENDING);
    group_goes(s->port, L"g", ClusterGroupPending);
    resource_goes(s->port, L"r", FAILED);
    group_goes(s->port, L"g", ClusterGroupFailed);
    fclose(fopen(path, "we"));
    assert_int_equal(OfflineClusterResource(r), ERROR_IO_PENDING);
    resource_goes(s->port, L"r", OFFLINE_PENDING);
    group_goes(s->port, L"g", ClusterGroupPending);
    resource_goes(s->port, L"r", OFFLINE);
    group_goes(s->port, L"g", ClusterGroupOffline);
    remove_resource(s->c, r);
}

/* A start that fails. */
static void test_failed_start(void **state)
{
    struct fixture *s = *state;
    HRESOURCE r = make_resource(s->group, L"r", L"Generic Application");

    set_common(r, number(L"RestartAction", ClusterResourceDontRestart));
    set_private(r, text(L"CommandLine", L"/nonexistent/program"));
    assert_int_equal(OnlineClusterResource(r), ERROR_IO_PENDING);
    resource_goes(s->port, L"r", ONLINE_PENDING);
    group_goes(s->port, L"g", ClusterGroupPending);
    resource_goes(s->port, L"r", FAILED);
    group_goes(s->port, L"g", ClusterGroupFailed);
    remove_resource(s->c, r);
}

/* Deleting a resource that failed leaves its group as it then is. */
static void test_deletion(void **state)
{
    struct fixture *s = *state;
    HCHANGE v1 = watch(s->c,
                       CLUSTER_CHANGE_RESOURCE_DELETED | CLUSTER_CHANGE_GROUP_DELETED |
                           CLUSTER_CHANGE_GROUP_STATE | CLUSTER_CHANGE_GROUP_PROPERTY,
                       1);
    HRESOURCE r = make_resource(s->group, L"r", L"Dummy");

    expect_event(v1, CLUSTER_CHANGE_GROUP_PROPERTY, 1, L"g");
    assert_int_equal(DeleteClusterGroup(s->group), ERROR_DIR_NOT_EMPTY);
    expect_nothing(v1);
    assert_int_equal(DeleteClusterResource(r), ERROR_SUCCESS);
    expect_event(v1, CLUSTER_CHANGE_RESOURCE_DELETED, 1, L"r");
    expect_event(v1, CLUSTER_CHANGE_GROUP_PROPERTY, 1, L"g");
    expect_nothing(v1);
    assert_null(OpenClusterResource(s->c->cluster, L"r"));
    assert_int_equal(GetLastError(), ERROR_RESOURCE_NOT_FOUND);
    assert_int_equal(OnlineClusterResource(r), ERROR_RESOURCE_NOT_AVAILABLE);
    assert_true(CloseClusterResource(r));
    assert_true(CloseClusterNotifyPort(v1));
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
    return ClusterResourceControl(disk, NULL, CLUSCTL_RESOURCE_STORAGE_GET_DISK_INFO, NULL, 0, out,
                                  size, ret_size);
}

static DWORD ask_for_path(HRESOURCE disk, const char *format, const char *folder)
{
    char path[256];
    snprintf(path, sizeof path, format, folder);
    LPCWSTR text = wide(path);
    return ClusterResourceControl(disk, NULL, CLUSCTL_RESOURCE_STORAGE_IS_PATH_VALID, (void *)text,
                                  (lstrlenW(text) + 1) * sizeof(WCHAR), NULL, 0, NULL);
}

static DWORD ask_type(const struct fixture *s, DWORD code, LPCWSTR path, void *out, DWORD size,
                      DWORD *ret_size)
{
    return ClusterResourceTypeControl(s->c->cluster, L"Physical Disk", NULL, code, (void *)path,
                                      path ? (lstrlenW(path) + 1) * sizeof(WCHAR) : 0, out, size,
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
static bool is_available(const struct fixture *s, const char *device)
{
    static _Alignas(8) char list[1 << 20];
    DWORD size = 0;
    LPCWSTR name = wide(device);
    assert_int_equal(ask_type(s, CLUSCTL_RESOURCE_TYPE_STORAGE_GET_AVAILABLE_DISKS_EX, NULL, list,
                              sizeof list, &size),
                     ERROR_SUCCESS);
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

static DWORD is_clusterable(const struct fixture *s, void *id, DWORD size)
{
    return ClusterResourceTypeControl(s->c->cluster, L"Physical Disk", NULL,
                                      CLUSCTL_RESOURCE_TYPE_STORAGE_IS_CLUSTERABLE, id, size, NULL,
                                      0, NULL);
}

static void check_partitioned_disk(const struct fixture *s, const char *folder)
{
    static const char start[1 << 20] = {0}, guid[] = "GUID of the disk";
    char path[256], device[64] = "";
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
    f = popen(path, "re");
    assert_non_null(f);
    assert_int_equal(fscanf(f, "%63s", device), 1);
    assert_int_equal(pclose(f), 0);
    assert_int_equal(
        ask_type(s, CLUSCTL_RESOURCE_TYPE_STORAGE_GET_DISKID, wide(device), &id, sizeof id, &size),
        ERROR_SUCCESS);
    assert_int_equal(is_clusterable(s, &id, sizeof id), ERROR_SUCCESS);
    assert_int_equal(is_clusterable(s, &id, 8), ERROR_INVALID_PARAMETER);
    shell("losetup -d %s", device);
    assert_int_equal(is_clusterable(s, &id, sizeof id), ERROR_FILE_NOT_FOUND);
    assert_int_equal(size, sizeof id);
    assert_int_equal(id.table, 2);
    assert_memory_equal(id.name, guid, sizeof id.name);
}

/* btrfs gives its files the number of no device. */
static void check_path_on_btrfs(const struct fixture *s, const char *folder)
{
    char path[256], id[20];
    DWORD size = 0;
    shell("truncate -s 110M %s/btrfs.img && mkfs.btrfs -q %s/btrfs.img && mkdir %s/btrfs && "
          "mount -o loop %s/btrfs.img %s/btrfs && mkdir %s/btrfs/within",
          folder, folder, folder, folder, folder, folder);
    snprintf(path, sizeof path, "%s/btrfs/within", folder);
    const DWORD code =
        ask_type(s, CLUSCTL_RESOURCE_TYPE_STORAGE_GET_DISKID, wide(path), id, sizeof id, &size);
    shell("umount %s/btrfs", folder);
    assert_int_equal(code, ERROR_SUCCESS);
}

static DWORD set_maintenance(HRESOURCE disk, BOOL on)
{
    CLUS_MAINTENANCE_MODE_INFO info = {.InMaintenance = on};
    DWORD size = 0;
    DWORD code = ClusterResourceControl(disk, NULL, CLUSCTL_RESOURCE_SET_MAINTENANCE_MODE, &info,
                                        sizeof info, NULL, 0, NULL);
    info.InMaintenance = !on;
    assert_int_equal(ClusterResourceControl(disk, NULL, CLUSCTL_RESOURCE_QUERY_MAINTENANCE_MODE,
                                            NULL, 0, &info, sizeof info, &size),
                     ERROR_SUCCESS);
    assert_int_equal(size, sizeof info);
    assert_int_equal(info.InMaintenance, on);
    return code;
}

static void check_disk(const struct fixture *s, HRESOURCE disk, const char *mount)
{
    _Alignas(8) char list[8192];
    DWORD size = 0, needed = 0;

    assert_int_equal(set_maintenance(disk, TRUE), ERROR_SUCCESS);
    assert_int_equal(set_maintenance(disk, FALSE), ERROR_SUCCESS);
    assert_int_equal(disk_info(disk, list, 16, &needed), ERROR_MORE_DATA);
    assert_int_equal(disk_info(disk, list, needed, &size), ERROR_SUCCESS);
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

    assert_int_equal(ClusterResourceControl(disk, NULL, CLUSCTL_RESOURCE_STORAGE_GET_DISK_INFO_EX,
                                            NULL, 0, list, sizeof list, &size),
                     ERROR_SUCCESS);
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
    assert_int_equal(ClusterResourceControl(disk, NULL, CLUSCTL_RESOURCE_STORAGE_GET_DISK_INFO_EX2,
                                            NULL, 0, list, sizeof list, &size),
                     ERROR_SUCCESS);
    const CLUSPROP_PARTITION_INFO_EX2 *ex2 =
        (void *)value_of(list, CLUSPROP_SYNTAX_PARTITION_INFO_EX2);
    assert_non_null(ex2);
    assert_int_equal(ex2->cbLength,
                     sizeof(CLUS_PARTITION_INFO_EX) + sizeof(CLUS_PARTITION_INFO_EX2));
    assert_int_equal(ex2->DeviceNumber, number);
    assert_int_equal(lstrcmpW(ex2->szPartitionName, L""), 0); /* the disk has none */
    assert_int_equal(ex2->EncryptionFlags, 0);
    assert_int_equal(ClusterResourceControl(disk, NULL,
                                            CLUSCTL_RESOURCE_STORAGE_GET_DISK_NUMBER_INFO, NULL, 0,
                                            list, sizeof list, &size),
                     ERROR_SUCCESS);
    assert_int_equal(size, sizeof(CLUSPROP_DISK_NUMBER) + sizeof(DWORD));
    assert_int_equal(((CLUSPROP_DISK_NUMBER *)list)->dw, number);
    DWORD partition = 0;
    assert_int_equal(ClusterResourceControl(disk, NULL, CLUSCTL_RESOURCE_STORAGE_GET_MOUNTPOINTS,
                                            &partition, 4, list, sizeof list, &size),
                     ERROR_SUCCESS);
    assert_int_equal(size, (strlen(mount) + 2) * sizeof(WCHAR));
    assert_int_equal(lstrcmpW((void *)list, wide(mount)), 0);
    partition = 7;
    assert_int_equal(ClusterResourceControl(disk, NULL, CLUSCTL_RESOURCE_STORAGE_GET_MOUNTPOINTS,
                                            &partition, 4, list, sizeof list, &size),
                     ERROR_INVALID_PARAMETER);

    char file[256];
    WCHAR id[64];
    snprintf(file, sizeof file, "%s/some/file", mount);
    assert_int_equal(
        ask_type(s, CLUSCTL_RESOURCE_TYPE_STORAGE_GET_RESOURCEID, wide(file), id, sizeof id, &size),
        ERROR_SUCCESS);
    HRESOURCE same = OpenClusterResource(s->c->cluster, id);
    assert_non_null(same);
    assert_true(CloseClusterResource(same));
    assert_int_equal(ask_type(s, CLUSCTL_RESOURCE_TYPE_STORAGE_GET_RESOURCEID, L"/elsewhere", id,
                              sizeof id, &size),
                     ERROR_RESOURCE_NOT_FOUND);

    shell("ln -s /etc %s/out", mount);
    assert_int_equal(ask_for_path(disk, "%s", mount), ERROR_SUCCESS);
    assert_int_equal(ask_for_path(disk, "%s/lost+found", mount), ERROR_SUCCESS);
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
static void check_disk_by_signature(const struct fixture *s, const char *folder, const char *mount)
{
    const uint32_t signature = 0x1a000000u + (uint32_t)getpid();
    char image[256], digits[16], list[4096], usual[64];
    DWORD size = 0;
    snprintf(image, sizeof image, "%s/disk.img", folder);
    snprintf(digits, sizeof digits, "%08x", signature);
    snprintf(usual, sizeof usual, "/mnt/disk-%s", digits);
    sign_disk(image, signature);
    char *device = attach_disk(folder);
    assert_non_null(device);

    HRESOURCE disk = make_resource(s->group, L"signed", L"Physical Disk");
    struct property p = number(L"Signature", signature + 1);
    assert_int_equal(ClusterResourceControl(disk, NULL, CLUSCTL_RESOURCE_SET_PRIVATE_PROPERTIES,
                                            p.data, p.size, NULL, 0, NULL),
                     ERROR_FILE_NOT_FOUND);
    assert_non_null(strstr(ClusportGetReason(), device));
    assert_non_null(strstr(ClusportGetReason(), digits));
    set_private(disk, number(L"Signature", signature));
    assert_int_equal(ClusterResourceControl(disk, NULL, CLUSCTL_RESOURCE_GET_PRIVATE_PROPERTIES,
                                            NULL, 0, list, sizeof list, &size),
                     ERROR_SUCCESS);
    assert_non_null(memmem(list, size, wide(usual), (strlen(usual) + 1) * sizeof(WCHAR)));
    set_private(disk, text(L"Directory", wide(mount)));
    goes_online(s->port, disk, L"signed");
    shell("test $(findmnt -no SOURCE %s) = %s", mount, device);
    assert_int_equal(OfflineClusterResource(disk), ERROR_IO_PENDING);
    resource_goes(s->port, L"signed", OFFLINE_PENDING);
    group_goes(s->port, L"g", ClusterGroupPending);
    resource_goes(s->port, L"signed", OFFLINE);
    group_goes(s->port, L"g", ClusterGroupOffline);
    remove_resource(s->c, disk);
    shell("losetup -d %s", device);
    free(device);
}

static void test_physical_disk(void **state)
{
    struct fixture *s = *state;
    const char *folder = service_folder(s->c->service);
    char mount[128];

    if (geteuid() != 0)
        skip();
    char *device = make_loop_device(folder);
    if (!device)
        skip();
    snprintf(mount, sizeof mount, "%s/mnt", folder);
    check_partitioned_disk(s, folder);
    check_path_on_btrfs(s, folder);
    assert_true(is_available(s, device));
    HRESOURCE disk = make_resource(s->group, L"disk", L"Physical Disk");
    set_private(disk, text(L"Device", wide(device)));
    set_private(disk, text(L"Directory", wide(mount)));
    set_private(disk, text(L"FSType", L"ext4"));
    assert_false(is_available(s, device)); /* it is the resource's */
    assert_int_equal(disk_info(disk, NULL, 0, NULL), ERROR_RESOURCE_NOT_ONLINE);
    goes_online(s->port, disk, L"disk");
    shell("mountpoint -q %s", mount);
    check_disk(s, disk, mount);
    assert_int_equal(OfflineClusterResource(disk), ERROR_IO_PENDING);
    resource_goes(s->port, L"disk", OFFLINE_PENDING);
    group_goes(s->port, L"g", ClusterGroupPending);
    resource_goes(s->port, L"disk", OFFLINE);
    group_goes(s->port, L"g", ClusterGroupOffline);
    shell("! mountpoint -q %s", mount);
    remove_resource(s->c, disk);
    shell("losetup -d %s", device);
    free(device);
    check_disk_by_signature(s, folder, mount);
}

/* ---- the fixture ---- */

static int fixture_setup(void **state)
{
    struct fixture *s = calloc(1, sizeof(*s));

    s->c = cluster_start(NULL);
    s->group = make_group(s->c, L"g");
    s->port = watch_states(s->c);
    *state = s;
    return 0;
}

static int fixture_teardown(void **state)
{
    struct fixture *s = *state;

    CloseClusterNotifyPort(s->port);
    DWORD error = DeleteClusterGroup(s->group);
    CloseClusterGroup(s->group);
    cluster_stop(s->c);
    assert_int_equal(error, ERROR_SUCCESS);
    free(s);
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
