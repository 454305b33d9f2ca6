/* SPDX-License-Identifier: MIT */
#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>

#include "base/macro.h"
#include "base/proc.h"
#include "base/silence.h"
#include "support/test.h"
#include "support/threads.h"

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

static void test_life_of_a_child(void **)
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

static void test_variables(void **)
{
    _cleanup_(buffer_fini) struct buffer environment = {0};
    assert_int_equal(proc_read_file(getpid(), "environ", &environment), 0);
    assert_string_equal(proc_find_variable(&environment, "PATH"), getenv("PATH"));
    assert_null(proc_find_variable(&environment, "PAT"));
}

static unsigned count_ticks_until_hung(pid_t pid)
{
    struct silence s = {0};
    unsigned count = 0;
    REPEAT_WHILE (!silence_tick(&s, pid))
        count++;
    return count;
}

static void test_busy_process_has_more_time_than_hung_one(void **)
{
    siginfo_t info;
    const pid_t pid = fork();
    assert_return_code(pid, errno);
    if (pid == 0)
        _exit(raise(SIGSTOP));
    assert_return_code(waitid(P_PID, pid, &info, WSTOPPED), errno);
    const unsigned ticks = count_ticks_until_hung(pid);
    kill(pid, SIGKILL);
    assert_int_equal(waitpid(pid, NULL, 0), pid);
    /* The kernel may still account for the child's last CPU time. */
    assert_in_range(ticks, SILENCE_IDLE_TICKS, 3 * SILENCE_IDLE_TICKS);
    assert_int_equal(count_ticks_until_hung(getpid()), SILENCE_BUSY_TICKS);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_life_of_a_child),
        cmocka_unit_test(test_variables),
        cmocka_unit_test(test_busy_process_has_more_time_than_hung_one),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
