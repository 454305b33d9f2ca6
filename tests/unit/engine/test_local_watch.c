/* SPDX-License-Identifier: MIT */
#include "adapter_fixture.h"

#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>

#include "base/clock.h"

/* The Pacemaker engine watches a real process for an adapter that the test plays, and its crash becomes a note. */

#define ONLINE(more)                                                                               \
    "{'report':'state','resources':[{'id':'site','name':'site','group':'web','agent':'a:b:c',"     \
    "'state':'Online','node':'1'" more "}]}\n"
#define LOSS "{'report':'loss','instance':'r','what':'it is gone'}\n"
#define NOTE "it is gone, and Pacemaker has not checked it yet"
#define NOT_SELECTED "a crash is only reported: the cluster's WatchResources does not select it"

static pid_t program;
static unsigned commands_to_lose;

static void on_tell_leader(void *fixture, const struct model_command *in)
{
    struct engine_fixture *f = fixture;
    if (commands_to_lose > 0)
        commands_to_lose--;
    else
        assert_int_equal(f->engine->methods->request(f->engine, 0, in), ERR_SUCCESS);
}

static const char *pid_file_of(const struct engine_fixture *f)
{
    static char path[128];
    snprintf(path, sizeof(path), "%s/site.pid", f->folder);
    return path;
}

static void start_watched_program(const struct engine_fixture *f)
{
    program = fork();
    if (program == 0) {
        prctl(PR_SET_PDEATHSIG, SIGKILL);
        execlp("sleep", "sleep", "600", NULL);
        _exit(1);
    }
    FILE *file = fopen(pid_file_of(f), "we");
    assert_true(fprintf(file, "%d\n", program) > 0);
    assert_int_equal(fclose(file), 0);
}

/* It stays a zombie, so that any kernel tells how it has ended. */
static void kill_watched_program(void)
{
    siginfo_t info;
    assert_true(kill(program, SIGKILL) == 0 &&
                waitid(P_PID, (id_t)program, &info, WEXITED | WNOWAIT) == 0);
}

static void report_as_running(struct engine_fixture *f, bool is_checked)
{
    _cleanup_free_ char *running =
        text_format("{'report':'running','resource':'site','instance':'r','agent':'ocf:test:none',"
                    "'stay':4,'checked':%s,'parameters':{'number':5,'pidfile':'%s'}}\n",
                    is_checked ? "true" : "false", pid_file_of(f));
    report_and_wait(f, running);
}

/* The search for the process runs in another thread. */
static bool is_site_watched(struct engine_fixture *f, const void *)
{
    _cleanup_free_ char *text = f->engine->methods->describe_watch(f->engine, "site");
    return text && strncmp(text, "process", 7) == 0;
}

static bool has_site_detail(struct engine_fixture *f, const void *expected)
{
    const char *detail = model_resource(f->model, "site")->o.detail;
    return strcmp(detail ? detail : "", expected) == 0;
}

static void begin_with_program(struct engine_fixture *f)
{
    commands_to_lose = 0;
    f->options.host.tell_leader = on_tell_leader;
    start_leading(f);
    report_and_wait(f, ONLINE(""));
    start_watched_program(f);
    report_as_running(f, false);
    run_until(f, is_site_watched, NULL);
}

static void expect_outcome(const struct engine_fixture *f, const char *outcome)
{
    _cleanup_free_ char *text = f->engine->methods->describe_watch(f->engine, "site");
    _cleanup_free_ char *expected = text_format("process %d (%s)", program, outcome);
    assert_string_equal(text, expected);
}

static void expect_lost_as(struct engine_fixture *f, const char *how, bool recovers)
{
    _cleanup_free_ char *brief = text_format("'brief':'process %d is gone',", program);
    _cleanup_free_ char *expected = text_format(
        "{'command':'lost','instance':'r','stay':4,'what':'process %d is gone%s',%s'recover':%s}",
        program, how, *how ? brief : "", recovers ? "true" : "false");
    await_command(f);
    expect_command(expected);
}

static void expect_lost(struct engine_fixture *f, bool recovers)
{
    expect_lost_as(f, " (killed by SIGKILL)", recovers);
    assert_int_equal(waitpid(program, NULL, 0), program);
}

static void bring_program_back(struct engine_fixture *f)
{
    start_watched_program(f);
    await_command(f);
    expect_command("{'command':'back','instance':'r'}");
}

static void only_selected_resources_are_recovered(void **state)
{
    static const struct {
        const char *names;
        bool is_own, recovers;
    } cases[] = {{"", false, false},  {"", true, true},         {"ALL", false, true},
                 {"db", true, false}, {"all db", false, false}, {"db web", false, true}};
    struct engine_fixture *f = *state;
    begin_with_program(f);
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        set_watched_resources(f, cases[i].names);
        report_and_wait(f, cases[i].is_own ? "{'report':'recovery','instance':'r','own':true}\n"
                                           : "{'report':'recovery','instance':'r','own':false}\n");
        expect_outcome(f, cases[i].recovers ? "recovered at once" : NOT_SELECTED);
        kill_watched_program();
        expect_lost(f, cases[i].recovers);
        bring_program_back(f);
    }
    report_and_wait(f, "{'report':'recovery','instance':'r','obstacle':'it is odd'}\n");
    expect_outcome(f, "a crash is only reported: it is odd");
    assert_int_equal(unlink(pid_file_of(f)), 0); /* an orderly end */
    kill_watched_program();
    expect_lost(f, false);
}

static void the_note_goes_when_the_process_is_back(void **state)
{
    struct engine_fixture *f = *state;
    begin_with_program(f);
    kill_watched_program();
    expect_lost(f, false);
    report(LOSS);
    run_until(f, has_site_detail, NOTE);
    report_as_running(f, false); /* a new monitor says nothing about the time since the loss */
    report_and_wait(f, ONLINE(",'detail':'unmanaged'"));
    assert_true(has_site_detail(f, "unmanaged; " NOTE));
    bring_program_back(f);
    report_and_wait(f, LOSS); /* it has crossed the command */
    run_until(f, has_site_detail, "unmanaged");
    kill_watched_program();
    assert_int_equal(waitpid(program, NULL, 0), program);
}

static void the_note_has_no_secret(void **state)
{
    struct engine_fixture *f = *state;
    begin_with_program(f);
    report_and_wait(f, ONLINE(",'parameters':{'password':'sesame'}"));
    kill_watched_program();
    expect_lost(f, false);
    report("{'report':'loss','instance':'r','what':'sesame is gone'}\n");
    run_until(f, has_site_detail, "*** is gone, and Pacemaker has not checked it yet");
    assert_string_equal(model_resource(f->model, "site")->loss, "*** is gone");
}

#define REFUSED ",'failure':'no sesame','detail':'no sesame','failure_time':5"

static void a_failure_stays_masked_when_the_password_changes(void **state)
{
    struct engine_fixture *f = *state;
    start_leading(f);
    report_and_wait(f, ONLINE(REFUSED ",'parameters':{'password':'sesame'}"));
    report_and_wait(f, ONLINE(REFUSED ",'parameters':{'password':'barley'}"));
    assert_string_equal(model_resource(f->model, "site")->failure, "no ***");
    assert_true(has_site_detail(f, "no ***"));
}

static void the_note_goes_when_the_agent_has_refuted_it(void **state)
{
    struct engine_fixture *f = *state;
    begin_with_program(f);
    kill_watched_program();
    expect_lost(f, false);
    commands_to_lose = 1;
    report(LOSS);
    run_until(f, has_site_detail, NOTE);
    commands_to_lose = 1;
    report_as_running(f, true);
    run_until(f, has_site_detail, "");
    expect_no_command(f);
}

static void the_note_goes_with_the_watch(void **state)
{
    struct engine_fixture *f = *state;
    begin_with_program(f);
    kill_watched_program();
    expect_lost(f, false);
    report(LOSS);
    run_until(f, has_site_detail, NOTE);
    set_watched_resources(f, "none");
    run_until(f, has_site_detail, "");
    set_watched_resources(f, "");
    run_until(f, has_site_detail, NOTE);
    _cleanup_free_ char *outcome = f->engine->methods->describe_watch(f->engine, "site");
    assert_string_equal(outcome, "nothing now (" NOT_SELECTED ")");
    report("exit\n");
    run_until(f, has_site_detail, "");
    set_watched_resources(f, "all");
    report_as_running(f, false); /* the next watch finds the pid file, but has not seen the crash */
    expect_lost_as(f, "", false);
    bring_program_back(f);
    report_and_wait(f, "{'report':'ended','instance':'r'}\n");
    assert_false(is_site_watched(f, NULL));
    kill_watched_program();
    assert_int_equal(waitpid(program, NULL, 0), program);
}

static void the_note_awaits_the_result_of_the_monitor(void **state)
{
    struct engine_fixture *f = *state;
    begin_with_program(f);
    kill_watched_program();
    expect_lost(f, false);
    report(LOSS);
    run_until(f, has_site_detail, NOTE);
    const int64_t ended_ms = clock_now_ms(CLOCK_MONOTONIC);
    report_and_wait(f, "{'report':'ended','instance':'r'}\n");
    run_until(f, has_site_detail, "");
    assert_true(clock_now_ms(CLOCK_MONOTONIC) - ended_ms > 2000);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(only_selected_resources_are_recovered),
        TEST(the_note_goes_when_the_process_is_back),
        TEST(the_note_has_no_secret),
        TEST(a_failure_stays_masked_when_the_password_changes),
        TEST(the_note_goes_when_the_agent_has_refuted_it),
        TEST(the_note_goes_with_the_watch),
        TEST(the_note_awaits_the_result_of_the_monitor),
    };
    return cmocka_run_group_tests_name("local_watch", tests, NULL, NULL);
}
