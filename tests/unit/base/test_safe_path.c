/* SPDX-License-Identifier: MIT */
#include <fcntl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <sys/xattr.h>

#include "base/macro.h"
#include "base/safe_path.h"
#include "base/text.h"
#include "support/test.h"

#define STRANGER 54321
#define DISTRUSTS 3 /* an exit code */

/* Checks that the path is refused with a reason that contains `said`, or is trusted if that is "". */
static void expect(const char *path, const char *said)
{
    _cleanup_free_ char *why = NULL;
    int r = safe_path_check(path, &why);
    assert_int_equal(r, said[0] ? -EPERM : 0);
    if (said[0] && !strstr(why, said))
        fail_msg("%s", why);
}

/* Runs a copy of this program, with that owner and mode, which checks a file with another owner and mode. */
static bool copy_trusts(const char *program_owner, const char *program_mode, const char *owner,
                        const char *mode)
{
    _cleanup_free_ char *command =
        text_format("cp /proc/%d/exe copy && : >file && chown %s copy && chmod %s copy && chown %s "
                    "file && chmod %s file && "
                    "./copy file; code=$?; rm copy file; exit $code",
                    (int)getpid(), program_owner, program_mode, owner, mode);
    const int status = system(command);
    assert_true(WIFEXITED(status) &&
                (WEXITSTATUS(status) == 0 || WEXITSTATUS(status) == DISTRUSTS));
    return WEXITSTATUS(status) == 0;
}

/* Users who can replace the program itself gain nothing by replacing a file that it runs. */
static void check_writers_of_the_program(void)
{
    assert_true(copy_trusts("54321:0", "755", "54321:0", "644"));
    assert_false(copy_trusts("54321:0", "755", "54322:0", "644"));
    assert_true(copy_trusts("0:54321", "775", "0:54321", "664"));
    assert_false(copy_trusts("0:54321", "775", "0:54322", "664"));
    assert_false(copy_trusts("0:54321", "755", "0:54321", "664"));
    assert_true(copy_trusts("0:0", "757", "0:54321", "666"));
}

static void who_may_replace_a_file(void **)
{
    char folder[] = "/tmp/trust-XXXXXX";
    assert_non_null(mkdtemp(folder));
    if (chown(folder, 0, 0) < 0) {
        print_message("only root can give files away\n");
        rmdir(folder);
        skip();
    }
    assert_int_equal(chdir(folder), 0);
    assert_int_equal(mkdir("agents", 0755), 0);
    close(open("agents/mine", O_CREAT | O_CLOEXEC, 0755));
    close(open("agents/his", O_CREAT | O_CLOEXEC, 0755));
    assert_int_equal(chown("agents/his", STRANGER, STRANGER), 0);
    assert_int_equal(symlink("agents/mine", "link"), 0);

    expect("/proc/self/exe", "");
    assert_int_equal(symlink("loop", "loop"), 0);
    assert_int_equal(safe_path_check("loop", &(char *){NULL}), -ELOOP);
    assert_int_equal(unlink("loop"), 0);
    expect("agents/mine", "");
    expect("link", "");
    expect("agents/../agents/his", "/agents/his belongs to uid 54321");
    expect("agents/his", "agents/his belongs to uid 54321, who could change it");
    assert_int_equal(lchown("link", STRANGER, STRANGER), 0);
    expect("link", "link belongs to uid 54321");

    assert_int_equal(chmod("agents", 0777), 0);
    expect("agents/mine", "every user can change ");
    assert_int_equal(chmod("agents", 01777), 0); /* as /tmp */
    expect("agents/mine", "");
    expect("agents/his", "belongs to uid 54321");
    _cleanup_free_ char *who = NULL;
    assert_int_equal(safe_path_check("agents", &who), 0);
    assert_int_equal(safe_path_check_directory("agents", &who),
                     -EPERM); /* anybody can add a file */
    assert_non_null(strstr(who, "every user can change agents"));
    assert_int_equal(chmod("agents", 0775), 0);
    expect("agents/mine", "");
    assert_int_equal(chown("agents", 0, STRANGER), 0);
    expect("agents/mine", "gid 54321 can change ");
    assert_int_equal(chown("agents", STRANGER, 0), 0);
    expect("agents/mine", "/agents belongs to uid 54321");
    assert_int_equal(chown("agents", 0, 0), 0);
    assert_int_equal(chmod("agents/mine", 0757), 0);
    expect("agents/mine", "every user can change ");

    /* Another user can change a link on the way. */
    assert_int_equal(chmod("agents/mine", 0755), 0);
    assert_int_equal(mkdir("home", 0755), 0);
    assert_int_equal(symlink("../agents/mine", "home/between"), 0);
    assert_int_equal(symlink("home/between", "first"), 0);
    expect("first", "");
    assert_int_equal(lchown("home/between", STRANGER, STRANGER), 0);
    expect("first", "home/between belongs to uid 54321");
    assert_int_equal(lchown("home/between", 0, 0), 0);
    assert_int_equal(chown("home", STRANGER, STRANGER), 0);
    expect("first", "/home belongs to uid 54321");
    assert_int_equal(chmod("agents/mine", 01757), 0); /* only a folder is protected by that bit */
    expect("agents/mine", "every user can change ");
    assert_int_equal(chmod("agents/mine", 0755), 0);
    assert_int_equal(chown("agents/mine", 0, STRANGER), 0);
    expect("agents/mine", "");
    check_writers_of_the_program();

    /* user::rwx, user:54321:rwx, group::r-x, mask::rwx, other::r-x */
    static const uint16_t list[] = {2,        0,      1,    7, 0xffff, 0xffff, 2,    7,
                                    STRANGER, 0,      4,    5, 0xffff, 0xffff, 0x10, 7,
                                    0xffff,   0xffff, 0x20, 5, 0xffff, 0xffff};
    if (setxattr("agents/mine", "system.posix_acl_access", list, sizeof(list), 0) == 0)
        expect("agents/mine", "agents/mine by its access control list");
    else
        print_message("no access control lists in /tmp: %s\n", strerror(errno));
    unlink("first");
    unlink("home/between");
    rmdir("home");

    char *why = NULL;
    assert_int_equal(safe_path_check("agents/none", &why), -ENOENT);
    assert_null(why);
    unlink("link");
    unlink("agents/mine");
    unlink("agents/his");
    rmdir("agents");
    rmdir(folder);
}

int main(int argc, char **argv)
{
    _cleanup_free_ char *why = NULL;
    if (argc > 1) /* see copy_trusts() */
        return safe_path_check(argv[1], &why) == 0 ? 0 : DISTRUSTS;
    const struct CMUnitTest tests[] = {cmocka_unit_test(who_may_replace_a_file)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
