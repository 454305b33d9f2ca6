/* SPDX-License-Identifier: MIT */
#include <signal.h>
#include <sys/wait.h>

#include "base/child.h"
#include "base/macro.h"
#include "base/text.h"
#include "fixture.h"
#include "support/no_memory.h"
#include "support/test.h"

/* Checks what a child inherits, and that the service reaps the daemons that agents leave, and never takes the exit status of an agent. */

/* Starts a shell. If ret_printed is not NULL, reads a number that it prints. */
static pid_t spawn_script(const char *script, pid_t *ret_printed)
{
    int out[2];
    char line[32] = "";
    pid_t pid;
    assert_return_code(pipe(out), errno);
    assert_int_equal(
        child_spawn(&(struct child_program){.path = "/bin/sh",
                                            .argv = (char *[]){"sh", "-c", (char *)script, NULL},
                                            .envp = environ,
                                            .standard = {-1, out[1], -1}},
                    &pid),
        0);
    close(out[1]);
    if (ret_printed) {
        assert_true(read(out[0], line, sizeof(line) - 1) > 0);
        *ret_printed = atoi(line);
    }
    close(out[0]);
    return pid;
}

static void assert_exit_code(pid_t pid, int expected)
{
    siginfo_t info;
    child_reap(pid, &info);
    assert_true(info.si_pid == pid && info.si_code == CLD_EXITED && info.si_status == expected);
    assert_int_equal(kill(pid, 0), -1);
}

static void test_a_child_inherits_only_what_it_is_given(void **)
{
    sigset_t blocked, before;
    int ends[2];

    assert_return_code(chdir("/dev") | pipe(ends), errno);
    _cleanup_free_ char *script = text_format(
        "echo $WORD $(pwd); for n in 0 2; do [ /proc/$$/fd/$n -ef /dev/null ] || exit; done;"
        "for n in 3 %d; do [ -e /proc/$$/fd/$n ] && exit; done; kill -USR1 $$",
        ends[1]);
    sigemptyset(&blocked);
    sigaddset(&blocked, SIGUSR1);
    sigprocmask(SIG_BLOCK, &blocked, &before);
    signal(SIGUSR1, SIG_IGN);
    for (int is_detached = 0; is_detached <= 1; is_detached++) {
        char said[32] = "";
        const struct child_program program = {.path = "/bin/sh",
                                              .argv = (char *[]){"sh", "-c", script, NULL},
                                              .envp = (char *[]){"WORD=given", NULL},
                                              .standard = {-1, ends[1], -1},
                                              .is_detached = is_detached};
        siginfo_t info;
        pid_t pid;
        assert_int_equal(child_spawn(&program, &pid), 0);
        assert_int_equal(getsid(pid), is_detached ? pid : getsid(0));
        child_reap(pid, &info);
        assert_true(info.si_code == CLD_KILLED && info.si_status == SIGUSR1);
        assert_true(read(ends[0], said, sizeof(said) - 1) > 0);
        assert_string_equal(said, is_detached ? "given /\n" : "given /dev\n");
    }
    signal(SIGUSR1, SIG_DFL);
    sigprocmask(SIG_SETMASK, &before, NULL);
    close(ends[0]);
    close(ends[1]);
    const struct child_program missing = {.path = "/proc/none",
                                          .argv = (char *[]){"none", NULL},
                                          .envp = (char *[]){NULL},
                                          .standard = {-1, -1, -1}};
    assert_int_equal(child_spawn(&missing, &(pid_t){0}), -ENOENT);
}

/* The number of a reaped child may later be that of an orphan. */
static void test_reaped_children_are_forgotten(void **)
{
    assert_exit_code(spawn_script("exit 0", NULL), 0);
    fail_allocation(1);
    for (int i = 0; i < 20; i++)
        assert_exit_code(spawn_script("exit 1", NULL), 1);
    assert_false(allocation_has_failed());
}

static void test_other_children_are_left_alone_without_adoption(void **)
{
    const pid_t other = fork();
    if (other == 0)
        _exit(0);
    assert_true(is_gone(other));
    child_reap_orphans();
    assert_int_equal(waitpid(other, NULL, 0), other);
}

static pid_t leave_ended_orphan(void)
{
    pid_t orphan;
    assert_exit_code(spawn_script("sleep 600 & echo $!", &orphan), 0);
    assert_int_equal(kill(orphan, SIGKILL), 0);
    assert_int_equal(waitid(P_PID, (id_t)orphan, &(siginfo_t){0}, WEXITED | WNOWAIT), 0);
    return orphan;
}

static void test_orphans_are_reaped(void **)
{
    pid_t agents[20];
    child_adopt_orphans();
    pid_t orphan = leave_ended_orphan();
    child_reap_orphans();
    assert_int_equal(kill(orphan, 0), -1);

    /* The kernel reports the ended agents first. */
    for (int i = 0; i < 20; i++)
        assert_true(is_gone(agents[i] = spawn_script("exit 3", NULL)));
    orphan = leave_ended_orphan();
    const pid_t second = leave_ended_orphan();
    for (int i = 0; i < 20; i++) {
        child_reap_orphans();
        assert_exit_code(agents[i * 7 % 20], 3);
    }
    assert_true(kill(orphan, 0) == -1 && kill(second, 0) == -1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_child_inherits_only_what_it_is_given),
        cmocka_unit_test(test_reaped_children_are_forgotten),
        cmocka_unit_test(test_other_children_are_left_alone_without_adoption),
        cmocka_unit_test(test_orphans_are_reaped),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
