/* SPDX-License-Identifier: MIT */
#include "support/service_client.h"

#include <fcntl.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/stat.h>

#include "service/retry.h"
#include "support/threads.h"

#define FILLER "/filler"

static char folder[32]; /* mount point of the small disk */

static uint32_t set_big_value(struct client *client, struct rpc_context key, const char *name)
{
    static uint8_t data[60000];
    static unsigned count; /* each value is new: an existing one needs no room */
    memcpy(data, &(unsigned){++count}, sizeof(count));
    return set_binary(client, key, name, data, sizeof(data));
}

static uint32_t value_code(struct client *client, struct rpc_context key, const char *name)
{
    return RESULT_OF(client, QueryValue, .key = key, .value_name = (char *)name,
                     .data = {.capacity = 60000});
}

static void nothing_is_acknowledged_that_is_not_kept(void **state)
{
    if (!*state) {
        puts("skipped: btrfs-progs, loop devices or btrfs itself are missing here");
        skip();
    }
    _cleanup_free_ char *state_dir = text_format("%s/state", folder);
    _cleanup_free_ char *filler = text_format("%s" FILLER, folder);
    const char *const args[] = {"--state", state_dir, NULL};
    struct client client = client_of(service_start(args));
    struct rpc_context key = root_key(&client);
    assert_int_equal(set_big_value(&client, key, "kept"), 0);
    fill_disk_with(filler);
    uint32_t code;
    char name[32];
    unsigned kept = 0; /* number of values that fitted into the existing files */
    for (;; kept++) {
        snprintf(name, sizeof(name), "v%u", kept);
        code = set_big_value(&client, key, name);
        if (code)
            break;
    }
    assert_int_equal(code, ERR_DISK_FULL);
    assert_int_equal(value_code(&client, key, name), ERR_FILE_NOT_FOUND);
    assert_int_equal(value_code(&client, key, "kept"), 0);
    client_restart(&client); /* a full disk does not keep programs from reading */
    key = root_key(&client);
    assert_int_equal(value_code(&client, key, "kept"), 0);
    assert_int_equal(set_big_value(&client, key, name), ERR_DISK_FULL);
    assert_int_equal(unlink(filler), 0);
    REPEAT_WHILE ((code = set_big_value(&client, key, "after")) != 0)
        assert_int_equal(code, ERR_DISK_FULL);
    client_restart(&client);
    key = root_key(&client);
    assert_int_equal(value_code(&client, key, "kept"), 0);
    assert_int_equal(value_code(&client, key, "after"), 0);
    assert_int_equal(value_code(&client, key, name), ERR_FILE_NOT_FOUND);
    for (unsigned i = 0; i < kept; i++) {
        snprintf(name, sizeof(name), "v%u", i);
        assert_int_equal(value_code(&client, key, name), 0);
    }
    client_stop(&client);
}

/* The service looks for room less and less often, and begins again with the next full disk. If it did not, the last of these
 * would take 16 seconds instead of a quarter. */
static void each_refusal_is_as_short_as_the_first(void **state)
{
    enum { FULL_DISKS = 7, LONGEST_MS = 8000 };
    _cleanup_free_ char *state_dir = text_format("%s/state", folder);
    _cleanup_free_ char *filler = text_format("%s" FILLER, folder);
    const char *const args[] = {"--state", state_dir, NULL};
    struct client client = client_of(service_start(args));
    struct rpc_context key = root_key(&client);
    int64_t freed_ms = 0;
    for (unsigned i = 0; i < FULL_DISKS; i++) {
        fill_disk_with(filler);
        WAIT_WHILE(set_big_value(&client, key, "refused") == 0);
        assert_int_equal(unlink(filler), 0);
        freed_ms = clock_now_ms(CLOCK_MONOTONIC);
        WAIT_WHILE(set_big_value(&client, key, "accepted") != 0);
    }
    assert_true(clock_now_ms(CLOCK_MONOTONIC) - freed_ms < LONGEST_MS);
    client_stop(&client);
}

/* However long a disk was full, changes are accepted at most 16 seconds after there is room again. */
static void the_service_looks_for_room_in_time(void **state)
{
    static const uint64_t delays_ms[] = {250, 500, 1000, 2000, 4000, 8000, 16000, 16000, 16000};
    uint64_t delay = 0;
    for (size_t i = 0; i < ARRAY_SIZE(delays_ms); i++) {
        delay = retry_delay_after(delay);
        assert_int_equal(delay, delays_ms[i] * 1000);
    }
}

static int mount_small_disk(void **state)
{
    strcpy(folder, "/tmp/clusport-disk-XXXXXX");
    *state = folder;
    return mkdtemp(folder) && mount("none", folder, "tmpfs", 0, "size=16m") == 0 ? 0 : -1;
}

/* Each overwritten block needs a new one there. */
static int mount_btrfs(void **state)
{
    strcpy(folder, "/tmp/clusport-disk-XXXXXX");
    _cleanup_free_ char *make =
        text_format("mount -t tmpfs none %s && truncate -s 160M %s/disk && "
                    "mkfs.btrfs -q %s/disk >/dev/null 2>&1 && mount -o loop %s/disk %s",
                    mkdtemp(folder), folder, folder, folder, folder);
    *state = system(make) == 0 ? folder : NULL;
    return 0;
}

static int unmount_disk(void **state)
{
    while (umount2(folder, MNT_DETACH) == 0)
        ;
    return rmdir(folder);
}

int main(void)
{
    if (unshare(CLONE_NEWNS) < 0) {
        printf("skipped: a small disk cannot be mounted here: %s\n", strerror(errno));
        return 77;
    }
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(nothing_is_acknowledged_that_is_not_kept, mount_small_disk,
                                        unmount_disk),
        cmocka_unit_test_setup_teardown(each_refusal_is_as_short_as_the_first, mount_small_disk,
                                        unmount_disk),
        cmocka_unit_test(the_service_looks_for_room_in_time),
        {"nothing_is_lost_on_btrfs", nothing_is_acknowledged_that_is_not_kept, mount_btrfs,
         unmount_disk, NULL},
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
