/* SPDX-License-Identifier: MIT */
#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>

#include "base/macro.h"
#include "base/proc.h"
#include "support/test.h"

#define ODD_NAME "a) Z 1 (b"

static bool is_listed(pid_t wanted)
{
    _cleanup_(proc_list_close) struct proc_list all = {0};
    pid_t pid;
    assert_int_equal(proc_list_open(&all), 0);
    while ((pid = proc_list_next(&all)) && pid != wanted)
        assert_true(pid > 0);
    return pid == wanted;
}

static void test_life_of_a_child(_unused_ void **state)
{
    struct proc_stat own, child;
    char name[PROC_NAME_SIZE];
    siginfo_t info;
    assert_return_code(prctl(PR_SET_NAME, ODD_NAME), errno);
    const pid_t pid = fork();
    if (pid == 0) {
        setsid();
        raise(SIGSTOP);
        _exit(0);
    }
    assert_return_code(waitid(P_PID, pid, &info, WSTOPPED), errno);
    const bool is_read = proc_read_stat(pid, &child);
    kill(pid, SIGKILL);
    assert_true(is_read && proc_read_stat(getpid(), &own) && is_listed(pid));
    assert_string_equal(child.name, ODD_NAME);
    assert_int_equal(child.parent, getpid());
    assert_in_range(child.start_ticks, own.start_ticks, own.start_ticks + 60000);
    assert_false(child.is_zombie || child.has_terminal);

    assert_return_code(waitid(P_PID, pid, &info, WEXITED | WNOWAIT), errno);
    assert_true(proc_read_stat(pid, &child) && child.is_zombie);
    proc_read_name(pid, name);
    assert_string_equal(name, ODD_NAME);

    assert_int_equal(waitpid(pid, NULL, 0), pid);
    assert_false(proc_read_stat(pid, &child) || is_listed(pid));
    proc_read_name(pid, name);
    assert_string_equal(name, "");
    assert_int_equal(proc_read_file(pid, "environ", &(struct buffer){0}), -ENOENT);
}

static void test_variables(_unused_ void **state)
{
    _cleanup_(buffer_fini) struct buffer environment = {0};
    assert_int_equal(proc_read_file(getpid(), "environ", &environment), 0);
    assert_string_equal(proc_find_variable(&environment, "PATH"), getenv("PATH"));
    assert_null(proc_find_variable(&environment, "PAT"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_life_of_a_child),
        cmocka_unit_test(test_variables),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
