/* SPDX-License-Identifier: MIT */
#include <signal.h>
#include <sqlite3.h>
#include <sys/mount.h>

#include "base/disk.h"
#include "states.h"
#include "support/local_files.h"
#include "support/threads.h"

/* While programs' changes are refused for lack of room, applications are monitored and restarted. */

static char disk[] = "/tmp/clusport-disk-XXXXXX", state_dir[64], filler[64];

static void fill_disk(void)
{
    fill_disk_with(filler);
}

static DWORD write_value(HKEY key, DWORD number)
{
    static BYTE data[60000];
    WCHAR name[16];
    swprintf(name, 16, L"v%u", number % 4);
    memcpy(data, &number, sizeof number);
    return ClusterRegSetValue(key, name, REG_BINARY, data, sizeof data);
}

static void no_room_stops_programs_only(void (*take_room)(void), void (*give_room)(void))
{
    cluster_start((const char *[]){"--state", state_dir, NULL});
    DWORD error = ERROR_SUCCESS, written = 0;
    HGROUP group = make_group(L"g");
    HRESOURCE app = make_application(group, L"app");
    set_common(app, dword_property(L"RestartThreshold", 100));
    online_and_wait(app);
    HKEY key = open_root_key();

    take_room();
    while (written < 1500 && (error = write_value(key, written)) == ERROR_SUCCESS)
        written++;
    assert_int_equal(error, ERROR_DISK_FULL);
    wait_for_state(app, ClusterResourceOnline);
    HCHANGE port = watch_states();
    pid_t pid = 0;
    for (int i = 0; i < 3; i++) {
        pid = wait_pid(pid);
        assert_int_equal(kill(pid, SIGKILL), 0);
        expect_restart(port, L"app");
        assert_int_equal(write_value(key, written), ERROR_DISK_FULL);
    }

    give_room();
    REPEAT_WHILE ((error = write_value(key, written)) != ERROR_SUCCESS)
        assert_int_equal(error, ERROR_DISK_FULL);
    ClusterRegCloseKey(key);
    CloseClusterNotifyPort(port);
    remove_resource(app);
    remove_group(group);
    cluster_stop();
}

static void remove_filler(void)
{
    assert_int_equal(unlink(filler), 0);
}

static void test_full_disk(void **state)
{
    if (mount("none", disk, "tmpfs", 0, "size=16m") < 0) {
        print_message("skipped: a small disk cannot be mounted here: %s\n", strerror(errno));
        skip();
    }
    no_room_stops_programs_only(fill_disk, remove_filler);
    assert_int_equal(umount2(disk, MNT_DETACH), 0);
}

/* A backup that hangs. */
static sqlite3 *reader;

static void begin_reading(void)
{
    char path[128];
    snprintf(path, sizeof path, "%s/clusport.db", state_dir);
    assert_int_equal(sqlite3_open_v2(path, &reader, SQLITE_OPEN_READONLY, NULL), SQLITE_OK);
    assert_int_equal(sqlite3_exec(reader, "BEGIN; SELECT count(*) FROM object", NULL, NULL, NULL),
                     SQLITE_OK);
}

static void end_reading(void)
{
    assert_int_equal(sqlite3_close(reader), SQLITE_OK);
}

static void test_long_read_transaction(void **state)
{
    if (!disk_writes_in_place(disk)) {
        print_message("skipped: where /tmp is, only clusportd itself reads the journal of a "
                      "running service\n");
        skip();
    }
    no_room_stops_programs_only(begin_reading, end_reading);
}

static int make_disk(void **state)
{
    if (!mkdtemp(disk))
        return -1;
    snprintf(state_dir, sizeof state_dir, "%s/state", disk);
    snprintf(filler, sizeof filler, "%s/filler", disk);
    return 0;
}

static int remove_disk(void **state)
{
    umount2(disk, MNT_DETACH); /* still mounted if the test failed */
    remove_folder(disk);
    return 0;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_full_disk),
        cmocka_unit_test(test_long_read_transaction),
    };
    return cmocka_run_group_tests(tests, make_disk, remove_disk);
}
