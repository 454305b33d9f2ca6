/* SPDX-License-Identifier: MIT */
#include "adapter_fixture.h"

#include <poll.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include "base/fd_limit.h"
#include "engine/pacemaker/adapter.h"
#include "support/frozen_clock.h"
#include "support/log_record.h"
#include "support/no_memory.h"

/* Tests the Pacemaker engine in trouble: its adapter ends, is slow or misbehaves, or memory is short. */

/* Waits until the adapter has ended, and lets the delay before the next one pass. */
static void restart_after(struct engine_fixture *f, uint64_t ms)
{
    clock_await_timer(f->loop, ms);
    clock_run_ms(ms);
}

/* The model would lack what the line said, and the next adapter reports everything. */
static void an_adapter_that_is_not_understood_is_replaced(void **state)
{
    struct engine_fixture *f = *state;
    start_leading(f);
    assert_int_equal(ASK(f, .kind = COMMAND_DELETE_GROUP, .object_id = "db"), ENGINE_ANSWERS_LATER);
    report("{'report':'state','gone':[\n");
    await_count(f, &answer_count, 1);
    assert_int_equal(answer_code, ERR_RPC_S_SERVER_UNAVAILABLE);
    restart_after(f, 100);
    report_and_wait(f, WHOLE);
    assert_null(model_group(f->model, "db"));

    /* The numbers of an ended adapter's descriptors belong to others by now. */
    assert_int_equal(ASK(f, .kind = COMMAND_RENAME_GROUP, .object_id = "web", .name = "shop"),
                     ENGINE_ANSWERS_LATER);
    report("exit\n");
    await_count(f, &answer_count, 2);
    int others[8];
    for (size_t i = 0; i < ARRAY_SIZE(others); i++)
        others[i] = dup(STDERR_FILENO);
    f->engine->methods->stop(f->engine);
    for (size_t i = 0; i < ARRAY_SIZE(others); i++)
        assert_int_equal(close(others[i]), 0);
}

/* During an upgrade the program may be missing for a moment. */
static void a_missing_adapter_is_tried_again(void **state)
{
    struct engine_fixture *f = *state;
    _cleanup_free_ char *path = text_format("%s/adapter", f->folder);
    assert_int_equal(symlink(source_path("tests/support/socket_adapter"), path), 0);
    f->options.adapter = path;
    start_leading(f);
    assert_int_equal(ASK(f, .kind = COMMAND_DELETE_GROUP, .object_id = "db"), ENGINE_ANSWERS_LATER);
    assert_int_equal(unlink(path), 0);
    report("exit\n");
    await_count(f, &answer_count, 1);
    restart_after(f, 100);
    assert_int_equal(symlink(source_path("tests/support/socket_adapter"), path), 0);
    restart_after(f, 200);
    report_and_wait(f, WHOLE);
    assert_null(model_group(f->model, "db"));
}

static void a_long_report_arrives_in_parts(void **state)
{
    struct engine_fixture *f = *state;
    _cleanup_free_ char *line = text_format("{'report':'state',%70000s'gone':['db']}\n", "");
    start_leading(f);
    report(line);
    while (model_group(f->model, "db"))
        assert_true(sd_event_run(f->loop, UINT64_MAX) >= 0);
    report_and_wait(f, PART);
    assert_non_null(model_group(f->model, "db"));
}

static void requests_wait_while_the_adapter_is_slow(void **state)
{
    enum { COUNT = 4000 }; /* more than the socket and the pipe hold */
    struct engine_fixture *f = *state;
    struct model_command in = {.kind = COMMAND_CANCEL_MOVE};
    char name[200] = "", part[4096];
    start_leading(f);
    in.object_id = memset(name, 'x', sizeof(name) - 1);
    for (uint64_t i = 1; i <= COUNT; i++)
        assert_int_equal(f->engine->methods->request(f->engine, i, &in), ENGINE_ANSWERS_LATER);
    for (unsigned lines = 0; lines < COUNT;) {
        await_command(f);
        for (ssize_t n = read(commands, part, sizeof(part)); n > 0; n--)
            lines += part[n - 1] == '\n';
    }
    expect_no_command(f);
}

struct script {
    struct adapter_process *process;
    json_t *lines;
    unsigned line_count, end_count;
    bool lags;
};

static void on_script_line(void *context, const json_t *line)
{
    struct script *s = context;
    s->line_count++;
    json_array_append(s->lines, (json_t *)line);
}

static void on_script_end(void *context)
{
    ((struct script *)context)->end_count++;
}

static void on_script_lag(void *context, bool lags)
{
    ((struct script *)context)->lags = lags;
}

/* Runs a shell script as the adapter. In it $run counts its starts from 1. */
static void start_script(struct engine_fixture *f, struct script *s, const char *text)
{
    _cleanup_free_ char *path = text_format("%s/script", f->types_path);
    _cleanup_free_ char *whole = text_format("#!/bin/sh\nrun=0\n[ ! -e $0.runs ] || read run "
                                             "<$0.runs\nrun=$((run + 1))\necho $run >$0.runs\n%s\n",
                                             text);
    const struct adapter_events events = {
        .line = on_script_line, .ended = on_script_end, .lags = on_script_lag, .context = s};
    write_type(f, "script", whole);
    assert_int_equal(chmod(path, 0700), 0);
    *s = (struct script){.lines = json_array()};
    assert_int_equal(adapter_create(f->loop, path, &events, &s->process), 0);
}

static void end_script(struct script *s, const char *expected)
{
    _cleanup_free_ char *lines = json_dumps(s->lines, JSON_COMPACT);
    adapter_destroy(s->process);
    json_decref(s->lines);
    assert_string_equal(lines, expected);
}

static int send_to_script(struct script *s, const char *text)
{
    return adapter_send(s->process,
                        &(struct buffer){.data = (uint8_t *)text, .size = strlen(text)});
}

static void restarts_slow_down_until_an_adapter_reports(void **state)
{
    static const uint64_t delays_ms[] = {100, 200, 400, 800, 1600, 3200, 6400, 10000, 10000};
    struct script s;
    start_script(*state, &s, "[ $run = 10 ] && echo [10] && read line");
    for (size_t i = 0; i < ARRAY_SIZE(delays_ms); i++)
        restart_after(*state, delays_ms[i]);
    await_count(*state, &s.line_count, 1);
    assert_int_equal(send_to_script(&s, "end\n"), 0);
    restart_after(*state, 100);
    restart_after(*state, 200);
    end_script(&s, "[[10]]");
}

/* The first adapter leaves half a line and unread requests behind, and the second one only closes its socket. */
static void a_new_adapter_inherits_nothing(void **state)
{
    _cleanup_free_ char *flood = text_format("%1000000s[0]\n", "");
    struct script s;
    start_script(*state, &s,
                 "case $run in\n1) printf '[1]\\n[1,'; read line;;\n2) exec sleep 600 <&- >&-;;\n"
                 "*) echo [3]; exec cat;;\nesac");
    await_count(*state, &s.line_count, 1);
    assert_int_equal(send_to_script(&s, "end\n") | send_to_script(&s, flood), 0);
    await_count(*state, &s.end_count, 1);
    assert_int_equal(send_to_script(&s, "[0]\n"), -ENOTCONN);
    restart_after(*state, 100);
    restart_after(*state, 200);
    await_count(*state, &s.line_count, 2);
    assert_int_equal(send_to_script(&s, "[4]\n[5]\n"), 0);
    await_count(*state, &s.line_count, 4);
    assert_int_equal(sd_event_run(((struct engine_fixture *)*state)->loop, 0),
                     0); /* the loop rests */
    end_script(&s, "[[1],[3],[4],[5]]");
}

static void a_line_without_end_ends_the_adapter(void **state)
{
    struct engine_fixture *f = *state;
    struct script s;
    log_take();
    start_script(f, &s,
                 "case $run in\n1) printf '%4000000s[1]\\n' ''; exec cat /dev/zero;;\n2) exit "
                 "3;;\n*) exec cat;;\nesac");
    restart_after(f, 100);
    await_count(f, &s.end_count, 2);
    const char *text = log_take();
    assert_non_null(strstr(text, "adapter_not_understood reason=\"the line is too long\""));
    assert_non_null(strstr(text, "adapter_ended signal=9 "));
    assert_non_null(strstr(text, "adapter_ended exit_code=3 "));
    end_script(&s, "[[1]]");
}

/* The adapter may clean up after the end of its input, but it cannot keep the service from ending. */
static void an_adapter_that_does_not_end_is_killed(void **state)
{
    struct engine_fixture *f = *state;
    struct script s;
    start_script(f, &s,
                 "trap '' TERM; echo [1]; read line; echo ended >$TEST_COMMANDS; exec sleep 600");
    await_count(f, &s.line_count, 1);
    end_script(&s, "[[1]]");
    assert_int_equal(poll(&(struct pollfd){.fd = commands, .events = POLLIN}, 1, 0), 1);
}

/* Pacemaker's libraries use select(). */
static void the_adapter_has_the_usual_limit_of_files(void **state)
{
    struct rlimit limit;
    struct script s;
    assert_int_equal(getrlimit(RLIMIT_NOFILE, &limit), 0);
    limit.rlim_cur = 300;
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &limit), 0);
    fd_limit_raise();
    start_script(*state, &s, "read line; echo [$(ulimit -n)]; read line");
    assert_int_equal(send_to_script(&s, "now\n"), 0);
    await_count(*state, &s.line_count, 1);
    end_script(&s, "[[300]]");
}

static unsigned failure_count;

static void on_engine_failed(void *)
{
    failure_count++;
}

/* The fixture's own function would allocate. */
static void drop_output(void *, struct model_output *out, struct engine_action *)
{
    assert_int_equal(failure_count, 0);
    model_output_fini(out);
}

static void fail_next_allocation(void *context, bool quorate)
{
    on_quorum(context, quorate);
    if (!quorate)
        fail_allocation(1);
}

/* After a transaction without memory the model is half changed, and the service replaces the engine. */
static void a_broken_model_is_left_alone(void **state)
{
    struct engine_fixture *f = *state;
    f->options.host.store = drop_output;
    f->options.host.fail = on_engine_failed;
    start_leading(f);
    f->options.host.quorum = fail_next_allocation;
    f->engine->methods->lead(f->engine, false);
    f->engine->methods->lead(f->engine, true);
    report("{'report':'state','whole':true,'quorate':false,'groups':[{'id':'x','name':'x'}]}\n");
    await_count(f, &failure_count, 1);
    assert_true(allocation_has_failed());
    assert_int_equal(ready_count, 1);
    assert_int_equal(ASK(f, .kind = COMMAND_CREATE_KEY, .object_id = "A"), ERR_NOT_ENOUGH_MEMORY);
    assert_null(model_key(f->model, "A"));
    const unsigned before = quorum_count;
    report(WHOLE "no JSON\n");
    clock_await_timer(f->loop, 100);
    assert_int_equal(quorum_count, before);
    assert_int_equal(failure_count, 1);
}

/* A request that is refused for lack of memory was not sent, and gets no second answer. */
static void a_request_without_memory_is_forgotten(void **state)
{
    const struct model_command in = {.kind = COMMAND_DELETE_GROUP, .object_id = "db"};
    struct engine_fixture *f = *state;
    start_leading(f);
    for (unsigned n = 1;; n++) {
        fail_allocation(n);
        const uint32_t code = f->engine->methods->request(f->engine, 1, &in);
        if (!allocation_has_failed()) {
            assert_int_equal(code, ENGINE_ANSWERS_LATER);
            break;
        }
        assert_true(code == ERR_NOT_ENOUGH_MEMORY || code == ERR_CLUSTER_NODE_NOT_READY);
        expect_answers(f, ANSWER(1, 0), 0, 0);
    }
    expect_command("{'command':'delete','object':'db','request':1}");
    expect_no_command(f);
}

#define HEARTBEAT(lags) "echo '{\"report\":\"heartbeat\",\"lags\":" #lags "}'; read answer; "
#define HANG "echo [$$]; kill -STOP $$; "

static pid_t await_hang(struct engine_fixture *f, struct script *s, unsigned line_count)
{
    siginfo_t info;
    await_count(f, &s->line_count, line_count);
    const pid_t pid = (pid_t)json_integer_value(json_array_get(json_array_get(s->lines, 0), 0));
    json_array_clear(s->lines);
    assert_return_code(waitid(P_PID, (id_t)pid, &info, WSTOPPED), errno);
    return pid;
}

static void pass_seconds(unsigned count)
{
    for (; count > 0; count--)
        clock_run_ms(1000);
}

static void a_hung_adapter_is_killed_but_not_a_paused_one(void **state)
{
    struct script s;
    start_script(*state, &s, HEARTBEAT(true) HANG HEARTBEAT(false) HANG);
    const pid_t pid = await_hang(*state, &s, 1);
    assert_true(s.lags);
    pass_seconds(10);
    assert_return_code(kill(pid, SIGCONT), errno);
    assert_int_equal(await_hang(*state, &s, 2), pid);
    assert_false(s.lags);
    pass_seconds(2);
    assert_true(s.lags);
    for (unsigned i = 0; i < 30 && s.end_count == 0; i++)
        pass_seconds(1);
    await_count(*state, &s.end_count, 1);
    json_array_clear(s.lines); /* the next adapter may have started */
    end_script(&s, "[]");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(an_adapter_that_is_not_understood_is_replaced),
        TEST(a_long_report_arrives_in_parts),
        TEST(a_missing_adapter_is_tried_again),
        TEST(requests_wait_while_the_adapter_is_slow),
        TEST(restarts_slow_down_until_an_adapter_reports),
        TEST(a_hung_adapter_is_killed_but_not_a_paused_one),
        TEST(a_new_adapter_inherits_nothing),
        TEST(a_line_without_end_ends_the_adapter),
        TEST(an_adapter_that_does_not_end_is_killed),
        TEST(the_adapter_has_the_usual_limit_of_files),
        TEST(a_request_without_memory_is_forgotten),
        TEST(a_broken_model_is_left_alone),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
