/* SPDX-License-Identifier: MIT */
/* The functions that musl or an older glibc lacks behave the same with their substitutes in src/base. */
#include <fcntl.h>
#include <poll.h>
#include <sys/pidfd.h>
#include <sys/wait.h>

#include "base/child.h"
#include "base/macro.h"
#include "base/signals.h"
#include "support/test.h"

static pid_t spawn_shell(const char *script)
{
    char *argv[] = {"sh", "-c", (char *)script, NULL};
    pid_t pid;
    assert_int_equal(child_spawn(&(struct child_program){.path = "/bin/sh",
                                                         .argv = argv,
                                                         .envp = environ,
                                                         .standard = {-1, -1, -1}},
                                 &pid),
                     0);
    return pid;
}

static void test_child_inherits_only_standard_descriptors(void **)
{
    _cleanup_close_ int low = open("/dev/null", O_RDONLY);
    _cleanup_close_ int high = fcntl(low, F_DUPFD, 700);
    char script[128];
    siginfo_t end;

    assert_true(high >= 700);
    snprintf(script, sizeof(script), "cd /proc/$$/fd && [ -e 2 ] && [ ! -e %d ] && [ ! -e %d ]",
             low, high);
    child_reap(spawn_shell(script), &end);
    assert_int_equal(end.si_code, CLD_EXITED);
    assert_int_equal(end.si_status, 0);
    assert_int_equal(fcntl(high, F_GETFD), 0);
}

static void test_pidfd_reports_the_end_of_a_process(void **)
{
    pid_t pid = spawn_shell("exec sleep 600");
    _cleanup_close_ int fd = pidfd_open(pid, 0);
    struct pollfd ended = {.fd = fd, .events = POLLIN};
    siginfo_t end = {0};

    assert_true(fd >= 0);
    assert_int_equal(poll(&ended, 1, 0), 0);
    assert_int_equal(pidfd_send_signal(fd, SIGKILL, NULL, 0), 0);
    assert_int_equal(poll(&ended, 1, -1), 1);
    assert_int_equal(waitid(P_PIDFD, (id_t)fd, &end, WEXITED | WNOWAIT), 0);
    assert_int_equal(end.si_pid, pid);
    assert_int_equal(end.si_status, SIGKILL);
    child_reap(pid, NULL);
}

static void test_signals_have_names(void **)
{
    assert_int_equal(signal_from_name("INT"), SIGINT);
    assert_int_equal(signal_from_name("SIGUSR2"), SIGUSR2);
    assert_int_equal(signal_from_name("sigwinch"), SIGWINCH);
    assert_int_equal(signal_from_name("SIG"), 0);
    assert_int_equal(signal_from_name("15"), 0);
#ifdef __GLIBC__
#if __GLIBC_PREREQ(2, 32)
    for (int number = 1; number < NSIG; number++)
        if (sigabbrev_np(number))
            assert_int_equal(signal_from_name(sigabbrev_np(number)), number);
#endif
#endif
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_child_inherits_only_standard_descriptors),
        cmocka_unit_test(test_pidfd_reports_the_end_of_a_process),
        cmocka_unit_test(test_signals_have_names),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
