/* SPDX-License-Identifier: MIT */
#include <fcntl.h>
#include <ftw.h>
#include <signal.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include "base/macro.h"
#include "base/text.h"
#include "shipped.h"
#include "support/test.h"

/* Checks the shipped type Generic Application, by its own definition file. */

static const char *type;
static char found_path[512];

static int note_pid_file(const char *path, const struct stat *, int flag, struct FTW *)
{
    if (flag != FTW_F || strlen(path) < 4 || strcmp(path + strlen(path) - 4, ".pid") != 0)
        return 0;
    snprintf(found_path, sizeof(found_path), "%s", path);
    return 1;
}

/* Path of the pid file in found_path. */
static pid_t application_pid(struct agent_fixture *f)
{
    assert_int_equal(nftw(f->folder, note_pid_file, 16, 0), 1);
    return read_pid_at(found_path);
}

static pid_t start_sleeping(struct agent_fixture *f)
{
    set(f, "CommandLine", "sleep 600");
    assert_int_equal(run(f, OPERATION_START, type), AGENT_OK);
    return application_pid(f);
}

/* A stop has a fixed share of its limit for the kill. Returns false if a busy machine has needed longer. */
static bool stop_in_time(struct agent_fixture *f, uint32_t limit_ms)
{
    assert_int_equal(begin(f, OPERATION_STOP, type, limit_ms), 0);
    await_result(f);
    if (f->exit_code == AGENT_TIMED_OUT || strstr(f->detail, "cannot be killed"))
        return false;
    assert_int_equal(f->exit_code, AGENT_OK);
    return true;
}

static void stop_patiently(struct agent_fixture *f)
{
    for (uint32_t limit_ms = 15000; !stop_in_time(f, limit_ms);)
        limit_ms *= 2;
}

static void test_application(void **state)
{
    struct agent_fixture *f = *state;
    char path[256], line[256], command[1024];
    pid_t pid;

    path_in(f, "said", path);
    snprintf(command, sizeof(command),
             "sh -c 'echo \"$A $PWD ${OCF_RESKEY_command_line-none} $(ps -o sid= -p $$)\" >%s.new; "
             "echo ready; mv %s.new %s; exec sleep 600'",
             path, path, path);
    set(f, "CommandLine", command);
    set(f, "CurrentDirectory", f->folder);
    property_set_multi(&f->properties, "Environment", "A=it's one\0B=two", 17);
    assert_int_equal(run(f, OPERATION_PROBE, type), AGENT_NOT_RUNNING);
    assert_int_equal(run(f, OPERATION_START, type), AGENT_OK);
    pid = application_pid(f);
    assert_true(read_file(path, line, sizeof(line)));
    snprintf(command, sizeof(command), "it's one %s none", f->folder);
    assert_memory_equal(line, command, strlen(command));
    assert_int_equal(strtol(strrchr(line, ' '), NULL, 10), pid);
    assert_int_equal(run(f, OPERATION_START, type), AGENT_OK);
    assert_int_equal(application_pid(f), pid);
    assert_int_equal(run(f, OPERATION_LOOKS_ALIVE, type), AGENT_OK);
    assert_int_equal(f->checks, 0);
    kill(pid, SIGKILL);
    await_check(f, 0);
    EXPECT_RUN(f, OPERATION_LOOKS_ALIVE, type, AGENT_NOT_RUNNING,
               "the application ended by signal 9 (Killed)");
    /* Its output is only for users who may read the cluster. */
    struct stat st;
    memcpy(strrchr(found_path, '.'), ".end", 5);
    assert_return_code(stat(found_path, &st), errno);
    assert_int_equal(st.st_mode & 0777, 0600);
    assert_int_equal(run(f, OPERATION_STOP, type), AGENT_OK);
    assert_int_equal(run(f, OPERATION_PROBE, type), AGENT_NOT_RUNNING);
}

/* The agent looks once whether the command lives; on a busy machine it may not have died by then.
 */
static int start_until_noticed(struct agent_fixture *f)
{
    int code = run(f, OPERATION_START, type);
    while (code == AGENT_OK)
        code = run(f, OPERATION_LOOKS_ALIVE, type) == AGENT_OK ? AGENT_OK
                                                               : run(f, OPERATION_START, type);
    return code;
}

/* It ends, and what it started in the background does not: that must not meet its successor. */
static void test_application_leaves_nothing_behind(void **state)
{
    struct agent_fixture *f = *state;
    char path[256], command[1024];

    path_in(f, "child", path);
    snprintf(command, sizeof(command),
             "sh -c 'setsid sleep 600 & echo $! >%s.new; mv %s.new %s; exit 5'", path, path, path);
    set(f, "CommandLine", command);
    assert_int_equal(start_until_noticed(f), AGENT_GENERIC);
    assert_string_equal(f->detail, "the command ended immediately with exit code 5");
    assert_true(is_gone(read_pid_at(path)));
}

/* A server's worker with a session of its own, whose parent has ended. */
static void test_application_takes_its_workers_along(void **state)
{
    struct agent_fixture *f = *state;
    char path[256], command[1024];

    path_in(f, "worker", path);
    snprintf(command, sizeof(command),
             "sh -c '(setsid sh -c \"trap : TERM; echo \\$\\$ >%s.new; mv %s.new %s; while :; do "
             "sleep 9; "
             "done\" &); exec sleep 600'",
             path, path, path);
    set(f, "CommandLine", command);
    assert_int_equal(run(f, OPERATION_START, type), AGENT_OK);
    const pid_t worker = read_pid_at(path);
    assert_int_equal(kill(worker, 0), 0);
    stop_patiently(f);
    assert_int_equal(kill(worker, 0), -1);
}

/* A start script that does not exec: the server behind it has its time too. */
static void test_application_behind_a_script(void **state)
{
    struct agent_fixture *f = *state;
    char path[256], saved[256], line[64], command[1024];

    path_in(f, "ready", path);
    path_in(f, "saved", saved);
    snprintf(
        command, sizeof(command),
        "bash -c 'bash -c \"trap \\\"sleep 0.5; echo yes >%s; exit\\\" INT; echo >%s; sleep 600 & "
        "wait\"; true'",
        saved, path);
    set(f, "CommandLine", command);
    set(f, "StopSignal", "SIGINT");
    assert_int_equal(run(f, OPERATION_START, type), AGENT_OK);
    assert_true(read_file(path, line, sizeof(line)));
    stop_patiently(f);
    assert_true(read_file(saved, line, sizeof(line)));
    assert_string_equal(line, "yes");
}

/* A process that it leaves behind prints endlessly. That delays neither the report of its end nor its stop. */
static void test_application_with_a_noisy_worker(void **state)
{
    struct agent_fixture *f = *state;
    char path[256], command[1024];

    path_in(f, "worker", path);
    snprintf(command, sizeof(command),
             "setsid sh -c 'trap : TERM; echo $$ >%s; while :; do echo y; done' & read "
             "x <%s.go; exit 3",
             path, path);
    set(f, "CommandLine", command);
    path_in(f, "worker.go", path);
    assert_return_code(mkfifo(path, 0600), errno);
    assert_int_equal(run(f, OPERATION_START, type), AGENT_OK);
    path_in(f, "worker", path);
    const pid_t worker = read_pid_at(path);
    path_in(f, "worker.go", path);
    close(open(path, O_WRONLY | O_CLOEXEC));
    await_check(f, 0);
    EXPECT_RUN(f, OPERATION_LOOKS_ALIVE, type, AGENT_NOT_RUNNING,
               "the application ended with exit code 3: y");
    stop_patiently(f);
    assert_int_equal(kill(worker, 0), -1);
}

static void test_application_of_a_user(void **state)
{
    struct agent_fixture *f = *state;

    set(f, "UserName", "daemon");
    set(f, "CommandLine", "echo \"$(id -un) $USER $HOME $A\"; exit 4");
    property_set_multi(&f->properties, "Environment", "A=two\nlines", 12);
    assert_int_equal(start_until_noticed(f), AGENT_GENERIC);
    assert_string_equal(f->detail, "the command ended immediately with exit code 4: lines");
    property_set_multi(&f->properties, "Environment", "A=1\0reboot", 11);
    assert_int_equal(start_until_noticed(f), AGENT_GENERIC);
    assert_non_null(strstr(f->detail, "is not NAME=value"));
    property_set_multi(&f->properties, "Environment", "A=1", 4);
    set(f, "StopSignal", "INTT");
    assert_int_equal(start_until_noticed(f), AGENT_GENERIC);
    assert_non_null(strstr(f->detail, "there is no signal INTT"));
    set(f, "StopSignal", "TERM");
    assert_int_equal(start_until_noticed(f), AGENT_GENERIC);
    assert_string_equal(
        f->detail, "the command ended immediately with exit code 4: daemon daemon /usr/sbin 1");
}

static void test_application_that_nothing_attends(void **state)
{
    struct agent_fixture *f = *state;
    char line[128];
    int attend;

    const pid_t pid = start_sleeping(f);
    assert_true(read_file(found_path, line, sizeof(line)));
    assert_int_equal(sscanf(line, "%*d %*d %d", &attend), 1);
    kill(attend, SIGKILL);
    assert_true(is_gone(attend));
    assert_int_equal(run(f, OPERATION_LOOKS_ALIVE, type), 190);
    assert_int_equal(run(f, OPERATION_STOP, type), AGENT_OK);
    assert_true(is_gone(pid));
}

/* A pid file whose number now belongs to another process. */
static void test_application_is_not_taken_for_another(void **state)
{
    struct agent_fixture *f = *state;
    _cleanup_free_ char *note = text_format("%d 1\n", getpid());

    const pid_t pid = start_sleeping(f);
    kill(pid, SIGKILL);
    assert_true(is_gone(pid));
    write_text(found_path, note);
    assert_int_equal(run(f, OPERATION_LOOKS_ALIVE, type), AGENT_NOT_RUNNING);
    assert_int_equal(run(f, OPERATION_STOP, type), AGENT_OK);
}

static void test_application_whose_pid_file_is_gone(void **state)
{
    struct agent_fixture *f = *state;

    const pid_t pid = start_sleeping(f);
    remove_notes(f);
    assert_int_equal(run(f, OPERATION_PROBE, type), AGENT_OK);
    assert_int_equal(application_pid(f), pid);
    remove_notes(f);
    assert_int_equal(run(f, OPERATION_START, type), AGENT_OK);
    assert_int_equal(application_pid(f), pid);
    remove_notes(f);
    assert_int_equal(run(f, OPERATION_STOP, type), AGENT_OK);
    assert_int_equal(kill(pid, 0), -1);
    assert_int_equal(run(f, OPERATION_PROBE, type), AGENT_NOT_RUNNING);
}

static void test_application_that_ignores_sigterm(void **state)
{
    struct agent_fixture *f = *state;
    char path[256], command[1024];
    bool is_stopped = false;

    path_in(f, "ready", path);
    snprintf(command, sizeof(command),
             "sh -c 'trap : TERM; echo $$ >%s; while :; do sleep 600; done'", path);
    set(f, "CommandLine", command);
    /* One stop must do it all, so each attempt has a new application. */
    for (uint32_t limit_ms = 10000; !is_stopped; limit_ms *= 2) {
        assert_int_equal(run(f, OPERATION_START, type), AGENT_OK);
        const pid_t pid = read_pid_at(path);
        assert_return_code(unlink(path), errno);
        is_stopped = stop_in_time(f, limit_ms);
        assert_true(is_gone(pid));
    }
    assert_non_null(strstr(f->detail, "did not exit in time after SIGTERM and was killed"));
}

static void test_application_that_cannot_run(void **state)
{
    struct agent_fixture *f = *state;

    EXPECT_RUN(f, OPERATION_START, type, AGENT_NOT_CONFIGURED, "no command line is set");
    set(f, "CommandLine", "/no/such/program");
    assert_int_equal(start_until_noticed(f), AGENT_GENERIC);
    assert_non_null(strstr(f->detail, "the command ended immediately with exit code 127: "));
    assert_non_null(strstr(f->detail, "/no/such/program: "));
    set(f, "CommandLine", "sh -c 'echo \"port 80 is in use\" >&2; exit 3'");
    assert_int_equal(start_until_noticed(f), AGENT_GENERIC);
    assert_string_equal(f->detail,
                        "the command ended immediately with exit code 3: port 80 is in use");
    set(f, "CurrentDirectory", "/no/such/folder");
    assert_int_equal(run(f, OPERATION_START, type), AGENT_NOT_INSTALLED);
    assert_int_equal(run(f, OPERATION_PROBE, type), AGENT_NOT_RUNNING);
}

int main(void)
{
#define CASE(f) cmocka_unit_test_setup_teardown(f, agent_fixture_setup, agent_fixture_teardown)
    const struct CMUnitTest tests[] = {
        CASE(test_application),
        CASE(test_application_leaves_nothing_behind),
        CASE(test_application_of_a_user),
        CASE(test_application_that_nothing_attends),
        CASE(test_application_is_not_taken_for_another),
        CASE(test_application_whose_pid_file_is_gone),
        CASE(test_application_that_cannot_run),
    };
    /* These wait until a stop has used most of its time, so each runs in a process of its own. */
    const struct CMUnitTest waiting[][1] = {
        {CASE(test_application_takes_its_workers_along)},
        {CASE(test_application_behind_a_script)},
        {CASE(test_application_with_a_noisy_worker)},
        {CASE(test_application_that_ignores_sigterm)},
    };
    pid_t children[ARRAY_SIZE(waiting)];

    type = shipped("generic-application");
    for (size_t i = 0; i < ARRAY_SIZE(waiting); i++)
        if ((children[i] = fork()) == 0)
            return cmocka_run_group_tests(waiting[i], NULL, NULL);
    int failed = cmocka_run_group_tests(tests, NULL, NULL);
    for (size_t i = 0; i < ARRAY_SIZE(waiting); i++) {
        int status;
        failed += children[i] < 0 || waitpid(children[i], &status, 0) < 0 || status != 0;
    }
    return failed;
}
