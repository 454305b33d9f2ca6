/* SPDX-License-Identifier: MIT */
#include "support/service_client.h"
#include "support/threads.h"

#include <fcntl.h>
#include <sys/mount.h>
#include <sys/stat.h>

/* Whatever happens to the state folder, the service confirms only changes that it has stored, and loses none of them. */

static char *state_folder(const struct client *client)
{
    return text_format("%s/state", service_folder(client->service));
}

/* Waits until the service has noticed that the folder works again. Until then it refuses changes with the disk's error. */
static void wait_accepted(struct client *client, const char *name)
{
    uint32_t code;
    REPEAT_WHILE ((code = create_group_code(client, name)) != 0)
        assert_int_equal(code, ERR_IO_DEVICE);
}

static void folder_may_go_and_come_back(void **state)
{
    struct client client = client_of(service_start(NULL));
    _cleanup_free_ char *folder = state_folder(&client);
    _cleanup_free_ char *elsewhere = text_format("%s-elsewhere", folder);
    create_group(&client, "kept");
    assert_int_equal(rename(folder, elsewhere), 0);
    assert_int_equal(create_group_code(&client, "refused"), ERR_IO_DEVICE);
    assert_int_equal(group_code(&client, "refused"), ERR_GROUP_NOT_FOUND);
    assert_int_equal(group_code(&client, "kept"), 0);
    assert_int_equal(rename(elsewhere, folder), 0);
    wait_accepted(&client, "after");
    client_restart(&client);
    assert_int_equal(group_code(&client, "kept"), 0);
    assert_int_equal(group_code(&client, "after"), 0);
    assert_int_equal(group_code(&client, "refused"), ERR_GROUP_NOT_FOUND);
    client_stop(&client);
}

static void removed_folder_takes_no_change(void **state)
{
    struct client client = client_of(service_start(NULL));
    _cleanup_free_ char *folder = state_folder(&client);
    create_group(&client, "kept");
    remove_folder(folder);
    assert_int_equal(create_group_code(&client, "refused"), ERR_IO_DEVICE);
    assert_int_equal(group_code(&client, "kept"), 0);
    assert_int_equal(group_code(&client, "refused"), ERR_GROUP_NOT_FOUND);
    client_stop(&client);
}

static mode_t mode_of(const char *path)
{
    struct stat st;
    assert_return_code(stat(path, &st), errno);
    return st.st_mode & 07777;
}

static void folder_is_closed_to_others(void **state)
{
    struct client client =
        client_of(service_start((const char *const[]){"--read-group", "daemon", NULL}));
    _cleanup_free_ char *folder = state_folder(&client);
    assert_int_equal(mode_of(folder), 0700);
    assert_return_code(chmod(folder, 0755), errno); /* as earlier versions made it */
    service_restart(client.service);
    assert_int_equal(mode_of(folder), 0700);
    client_stop(&client);
}

static void folder_with_other_things_is_left_alone(void **state)
{
    char folder[] = "/tmp/clusport-state-XXXXXX", file[64], socket[64];
    assert_non_null(mkdtemp(folder));
    snprintf(file, sizeof(file), "%s/thesis.txt", folder);
    snprintf(socket, sizeof(socket), "%s.sock", folder);
    close(open(file, O_WRONLY | O_CREAT | O_CLOEXEC, 0644));
    assert_return_code(chmod(folder, 01777), errno);
    const char *const args[] = {"--state", folder, "--socket", socket, NULL};
    expect_refused_start(args, 1, "contains other files");
    assert_int_equal(mode_of(folder), 01777);
    unlink(file);
    assert_return_code(rmdir(folder), errno);
}

/* A folder that another user prepared would have its commands run as the service's user. */
static void folder_of_another_user_is_refused(void **state)
{
    skip_unless_root();
    struct client client = client_of(service_start(NULL));
    _cleanup_free_ char *folder = state_folder(&client);
    _cleanup_free_ char *socket = text_format("%s/other.sock", service_folder(client.service));
    const char *const args[] = {"--state", folder, "--socket", socket, NULL};
    service_halt(client.service);
    for (int i = 0; i < 2; i++) {
        assert_return_code(chown(folder, i == 0 ? 65534 : 0, 0), errno);
        assert_return_code(chmod(folder, i == 0 ? 0700 : 0777), errno);
        expect_refused_start(args, 1, "belongs to another user, or others can write to it");
    }
    assert_return_code(chmod(folder, 0700), errno);
    service_again(client.service);
    client_stop(&client);
}

/* The service does not start, or print the status; it says what is damaged and what to do. */
static void assert_refused(const char *folder, const char *option, const char *damaged)
{
    _cleanup_free_ char *socket = text_format("%s.sock", folder);
    const char *const args[] = {"--state", folder, "--socket", socket, option, NULL};
    expect_refused_start(args, 1, damaged);
    if (!option)
        expect_refused_start(args, 1, "clusportd --recover");
}

static void emptied_database_makes_no_new_cluster(void **state)
{
    struct client client = client_of(service_start(NULL));
    _cleanup_free_ char *folder = state_folder(&client);
    _cleanup_free_ char *database = text_format("%s/clusport.db", folder);
    _cleanup_free_ char *lock = text_format("%s-lock", database);
    create_group(&client, "old");
    service_halt(client.service);
    assert_int_equal(truncate(database, 0), 0);
    assert_refused(folder, NULL, "missing or empty");
    assert_refused(folder, "--print-status", "missing or empty");
    assert_int_equal(unlink(database), 0);
    assert_refused(folder, NULL, "missing or empty");
    assert_refused(folder, "--print-status", "missing or empty");
    assert_int_equal(unlink(lock), 0); /* as it says */
    service_again(client.service);
    client_connect(&client);
    assert_int_equal(group_code(&client, "old"), ERR_GROUP_NOT_FOUND);
    client_stop(&client);
}

static void disk_may_become_read_only(void **state)
{
    char mount_point[] = "/tmp/clusport-disk-XXXXXX";
    assert_non_null(mkdtemp(mount_point));
    if (mount("none", mount_point, "tmpfs", 0, "size=16m") < 0) {
        print_message("skipped: a file system cannot be mounted here\n");
        rmdir(mount_point);
        skip();
    }
    _cleanup_free_ char *folder = text_format("%s/state", mount_point);
    const char *const args[] = {"--state", folder, NULL};
    struct client client = client_of(service_start(args));
    create_group(&client, "kept");
    service_kill(client.service);
    assert_int_equal(mount("none", mount_point, NULL, MS_REMOUNT | MS_RDONLY, NULL), 0);
    const char *const status[] = {built_path("src/cli/clusport"), "status", "--state", folder,
                                  NULL};
    char *out;
    assert_int_equal(run_program(status, &out, NULL), 1);
    assert_non_null(strstr(out, "kept"));
    assert_non_null(strstr(out, "stale"));
    free(out);
    assert_int_equal(mount("none", mount_point, NULL, MS_REMOUNT, NULL), 0);
    service_again(client.service);
    client_connect(&client);
    assert_int_equal(group_code(&client, "kept"), 0);
    client_stop(&client);
    assert_int_equal(umount2(mount_point, MNT_DETACH), 0);
    assert_int_equal(rmdir(mount_point), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(folder_may_go_and_come_back),
        cmocka_unit_test(folder_is_closed_to_others),
        cmocka_unit_test(folder_with_other_things_is_left_alone),
        cmocka_unit_test(folder_of_another_user_is_refused),
        cmocka_unit_test(removed_folder_takes_no_change),
        cmocka_unit_test(emptied_database_makes_no_new_cluster),
        cmocka_unit_test(disk_may_become_read_only),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
