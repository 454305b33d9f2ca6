/* SPDX-License-Identifier: MIT */
#include <fcntl.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/stat.h>

#include "agent/scratch.h"
#include "base/disk.h"
#include "base/macro.h"
#include "base/text.h"
#include "fixture.h"
#include "support/log_record.h"
#include "support/test.h"
#include "support/threads.h"
#include "support/wrap.h"

#define EARLIER_BOOT "11111111-1111-1111-1111-111111111111"

static bool is_copy_on_write;

/* Replaces the function of src/base, so that the test needs no btrfs. */
WRAP(bool, disk_writes_in_place, const char *path)
{
    return !is_copy_on_write || strcmp(path, "/run") == 0;
}

static void make(const char *format, const char *state_dir)
{
    char path[256];

    snprintf(path, sizeof(path), format, state_dir);
    assert_return_code(mkdir(path, 0755), errno);
}

static void test_folder_is_beside_a_closed_state_folder(void **state)
{
    struct agent_fixture *f = *state;
    _cleanup_free_ char *scratch = NULL;
    struct stat st;

    assert_int_equal(scratch_prepare(f->state_dir, &scratch), 0);
    assert_memory_equal(scratch, f->state_dir, strlen(f->state_dir));
    assert_memory_equal(scratch + strlen(f->state_dir), ".agents/", 8);
    assert_return_code(stat(scratch, &st), errno);
    assert_int_equal(st.st_mode & 07777, 0755); /* a daemon's user reaches what an agent gave it */
}

static void test_folder_of_an_earlier_version_is_moved(void **state)
{
    struct agent_fixture *f = *state;
    char path[512], former[256], agents[256];
    _cleanup_free_ char *scratch = NULL, *again = NULL;

    assert_int_equal(scratch_prepare(f->state_dir, &scratch), 0);
    snprintf(path, sizeof(path), "%s/service.pid", scratch);
    close(open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600));
    snprintf(former, sizeof(former), "%s/agents", f->state_dir);
    snprintf(agents, sizeof(agents), "%s.agents", f->state_dir);
    assert_return_code(unlink(former), errno);
    assert_return_code(rename(agents, former), errno); /* as it was */
    assert_int_equal(scratch_prepare(f->state_dir, &again), 0);
    assert_string_equal(again, scratch);
    assert_int_equal(access(path, F_OK), 0);
    struct stat st;
    assert_return_code(lstat(former, &st), errno);
    assert_true(S_ISLNK(st.st_mode)); /* for people who look there */
}

static void test_earlier_boots_are_removed_and_links_not_followed(void **state)
{
    struct agent_fixture *f = *state;
    char path[256], outside[256], kept[256], boot[256];
    _cleanup_free_ char *scratch = NULL;

    make("%s/kept", f->folder);
    snprintf(kept, sizeof(kept), "%s/kept", f->folder);
    snprintf(outside, sizeof(outside), "%s/kept/file", f->folder);
    close(open(outside, O_WRONLY | O_CREAT | O_CLOEXEC, 0600));
    make("%s/boot", f->folder);
    make("%s/boot/given", f->folder);
    snprintf(path, sizeof(path), "%s/boot/given/link", f->folder);
    assert_return_code(symlink(kept, path), errno);
    assert_int_equal(access(path, F_OK), 0);
    /* At once: the fixture's runner, which made the parent, may still be removing such folders. */
    snprintf(boot, sizeof(boot), "%s/boot", f->folder);
    snprintf(path, sizeof(path), "%s.agents/" EARLIER_BOOT, f->state_dir);
    assert_return_code(rename(boot, path), errno);

    assert_int_equal(scratch_prepare(f->state_dir, &scratch), 0);
    WAIT_WHILE(access(path, F_OK) == 0);
    assert_int_equal(access(outside, F_OK), 0);
    assert_int_equal(access(scratch, W_OK), 0);
}

static void test_folders_of_the_user_stay(void **state)
{
    static const char *const kept[] = {"%s/home",
                                       "%s/home/agents",
                                       "%s/home/agents/acme",
                                       ("%s/home/agents/" EARLIER_BOOT),
                                       "%s/work",
                                       "%s/work.agents",
                                       "%s/work.agents/acme",
                                       ("%s/work.agents/" EARLIER_BOOT "-copy")};
    struct agent_fixture *f = *state;
    _cleanup_free_ char *home = text_format("%s/home", f->folder), *of_home = NULL;
    _cleanup_free_ char *work = text_format("%s/work", f->folder), *of_work = NULL;
    char path[256];

    for (size_t i = 0; i < ARRAY_SIZE(kept); i++)
        make(kept[i], f->folder);
    snprintf(path, sizeof(path), "%s/work.agents/" EARLIER_BOOT "-4711", f->folder);
    make("%s", path);
    assert_int_equal(scratch_prepare(home, &of_home), 0);
    assert_int_equal(scratch_prepare(work, &of_work), 0);
    WAIT_WHILE(access(path, F_OK) == 0);
    for (size_t i = 0; i < ARRAY_SIZE(kept); i++) {
        struct stat st;
        snprintf(path, sizeof(path), kept[i], f->folder);
        assert_return_code(lstat(path, &st), errno);
        assert_true(S_ISDIR(st.st_mode));
    }
}

static void test_folder_of_another_user_is_refused(void **state)
{
    struct agent_fixture *f = *state;
    _cleanup_free_ char *scratch = NULL;
    char agents[256];

    snprintf(agents, sizeof(agents), "%s.agents", f->state_dir);
    assert_return_code(chmod(agents, 0775), errno);
    assert_int_equal(scratch_prepare(f->state_dir, &scratch), -EPERM);
    assert_return_code(chmod(agents, 0757), errno);
    assert_int_equal(scratch_prepare(f->state_dir, &scratch), -EPERM);
    assert_non_null(strstr(log_take(), "state.agents\" error=\"it belongs to another user"));
    assert_return_code(chmod(agents, 0755), errno);
    if (geteuid() == 0) {
        assert_return_code(chown(agents, 65534, 65534), errno);
        assert_int_equal(scratch_prepare(f->state_dir, &scratch), -EPERM);
    }
    assert_null(scratch);
}

static void test_link_in_place_of_the_folder_is_refused(void **state)
{
    struct agent_fixture *f = *state;
    _cleanup_free_ char *scratch = NULL, *other = text_format("%s/other", f->folder),
                        *agents = text_format("%s.agents", other);

    assert_int_equal(scratch_prepare(other, &scratch), -ENOENT);
    make("%s", other);
    assert_return_code(symlink(f->state_dir, agents), errno);
    assert_int_equal(scratch_prepare(other, &scratch), -ENOTDIR);
    assert_non_null(strstr(log_take(), "error: agents_folder_unusable"));
}

static void test_service_notes_its_process(void **state)
{
    struct agent_fixture *f = *state;

    assert_int_equal(read_pid(f, "service"), getpid());
}

static void assert_in_memory(const char *state_dir, bool expected)
{
    _cleanup_free_ char *scratch = NULL, *real = NULL;

    assert_int_equal(scratch_prepare(state_dir, &scratch), 0);
    real = realpath(scratch, NULL);
    assert_non_null(real);
    assert_int_equal(strncmp(real, "/run/clusport-agents/", 21) == 0, expected);
    assert_true(!expected || (strstr(real, "-tmp-clusport=2Dagent=2D") && strstr(real, "-a=3Db")));
}

/* This case comes last, because the process keeps its own /run. */
static void test_folder_on_a_copy_on_write_disk_is_in_memory(void **state)
{
    struct agent_fixture *f = *state;
    char other[256];

    if (unshare(CLONE_NEWNS) < 0) {
        print_message("skipped: a mount namespace needs root\n");
        skip();
    }
    assert_return_code(mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL), errno);
    assert_return_code(mount("none", "/run", "tmpfs", 0, NULL), errno);
    is_copy_on_write = true;
    assert_in_memory(f->state_dir, false); /* its folder is in use already */
    snprintf(other, sizeof(other), "%s/a=b", f->folder);
    make("%s", other);
    assert_in_memory(other, true);
    assert_in_memory(other, true);
    assert_return_code(mount("none", "/run", "tmpfs", 0, NULL), errno);
    assert_in_memory(other, true); /* the link had lost its folder */

    /* The disk has no room for the link. */
    _cleanup_free_ char *full = text_format("%s/full", f->folder),
                        *on_it = text_format("%s/full/a=b", f->folder), *scratch = NULL;
    make("%s", full);
    assert_return_code(mount("none", full, "tmpfs", 0, "nr_inodes=3"), errno);
    make("%s", on_it);
    assert_in_memory(on_it, true);
    assert_return_code(umount2(full, MNT_DETACH), errno);

    /* The folder of an earlier version cannot leave a state folder that is a disk of its own. */
    scratch_path(f, "", other);
    other[strlen(other) - 1] = '\0';
    _cleanup_free_ char *former = text_format("%s/agents%s", full, strrchr(other, '/'));
    assert_return_code(mount("none", full, "tmpfs", 0, NULL), errno);
    make("%s/agents", full);
    make("%s", former);
    assert_int_equal(scratch_prepare(full, &scratch), 0);
    assert_string_equal(scratch, former);
    assert_return_code(umount2(full, MNT_DETACH), errno);

    /* Another user owns the place in memory. */
    assert_return_code(chown("/run/clusport-agents", 65534, 65534), errno);
    assert_in_memory(full, false);
}

#define TEST(name)                                                                                 \
    cmocka_unit_test_setup_teardown(name, agent_fixture_setup, agent_fixture_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_folder_is_beside_a_closed_state_folder),
        TEST(test_folder_of_an_earlier_version_is_moved),
        TEST(test_earlier_boots_are_removed_and_links_not_followed),
        TEST(test_folders_of_the_user_stay),
        TEST(test_folder_of_another_user_is_refused),
        TEST(test_link_in_place_of_the_folder_is_refused),
        TEST(test_service_notes_its_process),
        TEST(test_folder_on_a_copy_on_write_disk_is_in_memory),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
