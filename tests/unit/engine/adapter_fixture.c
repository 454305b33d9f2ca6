/* SPDX-License-Identifier: MIT */
#include "adapter_fixture.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include "support/count.h"
#include "support/threads.h"

int commands;
unsigned ready_count, answer_count, quorum_count;
uint32_t answer_code;
uint64_t answer_number;
char answer_reason[200];
bool is_available, is_quorate;
struct fencing fenced;

static int reports;
static FILE *command_lines;
static size_t descriptors_before;

static void on_ready(void *)
{
    ready_count++;
}

static void on_answer(void *, uint64_t request, uint32_t code, const char *reason)
{
    snprintf(answer_reason, sizeof(answer_reason), "%s", reason ? reason : "");
    answer_number = request;
    answer_code = code;
    answer_count++;
}

static void on_execute(void *fixture, uint64_t request, const struct model_command *in)
{
    struct engine *e = ((struct engine_fixture *)fixture)->engine;
    const uint32_t code = e->methods->request(e, request, in);
    if (code != ENGINE_ANSWERS_LATER)
        on_answer(fixture, request, code, NULL);
}

/* A test chooses the number of an adopted request by its id. */
static uint64_t on_adopt(void *, const char *request_id)
{
    return strtoull(request_id, NULL, 10);
}

void on_quorum(void *, bool quorate)
{
    is_quorate = quorate;
    quorum_count++;
}

static void on_available(void *, bool available)
{
    is_available = available;
}

static void on_fenced(void *, uint32_t node, bool is_fenced)
{
    fenced.node = node;
    fenced.is_fenced = is_fenced;
    fenced.count++;
}

static bool has_reached(struct engine_fixture *, const void *counter)
{
    const unsigned *const *c = counter;
    return *c[0] >= *c[1];
}

void await_count(struct engine_fixture *f, const unsigned *counter, unsigned value)
{
    run_until(f, has_reached, (const unsigned *[]){counter, &value});
}

void report(const char *lines)
{
    _cleanup_free_ char *text = strdup(lines);
    for (char *at = text; (at = strchr(at, '\''));)
        *at = '"';
    assert_int_equal(write(reports, text, strlen(text)), (ssize_t)strlen(text));
}

void report_and_wait(struct engine_fixture *f, const char *line)
{
    report(line);
    report("{'report':'quorum','quorate':true}\n");
    unsigned before = quorum_count;
    await_count(f, &quorum_count, before + (strstr(line, "quorate") ? 2 : 1));
}

/* Skips the commands for incidents, which the scenarios in ../incident check, and handovers without requests. */
static void read_command(char *line, int size)
{
    do
        assert_non_null(fgets(line, size, command_lines));
    while (strstr(line, "\"command\":\"lead\"") || strstr(line, "\"command\":\"why\"") ||
           strstr(line, "\"requests\":[]"));
}

void expect_command(const char *expected)
{
    char line[256];
    read_command(line, sizeof(line));
    line[strcspn(line, "\n")] = '\0';
    for (char *at = line; (at = strchr(at, '"'));)
        *at = '\'';
    assert_string_equal(line, expected);
}

void expect_command_with(const char *part)
{
    char line[2048];
    read_command(line, sizeof(line));
    if (!strstr(line, part))
        fail_msg("the engine sent %s instead of %s", line, part);
}

void expect_no_command(struct engine_fixture *f)
{
    f->engine->methods->watch_node(f->engine, 99);
    expect_command_with("\"node\":\"99\"");
}

void start(struct engine_fixture *f, bool follows)
{
    f->options.follows = follows;
    if (!f->options.adapter)
        f->options.adapter = source_path("tests/support/socket_adapter");
    f->options.host.ready = on_ready;
    f->options.host.answer = on_answer;
    f->options.host.execute = on_execute;
    f->options.host.adopt = on_adopt;
    f->options.host.quorum = on_quorum;
    f->options.host.available = on_available;
    f->options.host.fenced = on_fenced;
    assert_int_equal(engine_pacemaker_create(&f->engine), 0);
    assert_int_equal(f->engine->methods->start(f->engine, &f->options), 0);
}

static void expect_lead(void)
{
    char line[64];
    assert_non_null(fgets(line, sizeof(line), command_lines));
    assert_string_equal(line, "{\"command\":\"lead\",\"leads\":true}\n");
    assert_non_null(fgets(line, sizeof(line), command_lines));
    assert_string_equal(line, "{\"command\":\"take-over\",\"requests\":[]}\n");
}

void start_leading(struct engine_fixture *f)
{
    start(f, false);
    report_and_wait(f, WHOLE PART SITE);
    assert_int_equal(ready_count, 1);
    expect_lead();
    assert_string_equal(model_cluster(f->model)->o.name, "prod");
    assert_string_equal(model_cluster(f->model)->o.id, "c-1");
}

void expect_answers(struct engine_fixture *f, const char *lines, unsigned count, uint32_t code)
{
    answer_count = 0;
    report_and_wait(f, lines);
    assert_int_equal(answer_count, count);
    if (count > 0)
        assert_int_equal(answer_code, code);
}

void await_command(struct engine_fixture *f)
{
    REPEAT_WHILE (poll(&(struct pollfd){.fd = commands, .events = POLLIN}, 1, 0) == 0)
        assert_true(sd_event_run(f->loop, 1000) >= 0);
}

static int make_pipe(const struct engine_fixture *f, const char *name, const char *variable)
{
    char path[96];
    snprintf(path, sizeof(path), "%s/%s", f->folder, name);
    if (mkfifo(path, 0600) < 0 || setenv(variable, path, 1) < 0)
        return -1;
    return open(path, O_RDWR | O_CLOEXEC);
}

int setup(void **state)
{
    descriptors_before = count_descriptors();
    ready_count = answer_count = quorum_count = fenced.count = 0;
    if (engine_setup(state) < 0)
        return -1;
    reports = make_pipe(*state, "reports", "TEST_REPORTS");
    commands = make_pipe(*state, "commands", "TEST_COMMANDS");
    command_lines = commands < 0 ? NULL : fdopen(commands, "r");
    return reports >= 0 && command_lines ? 0 : -1;
}

int teardown(void **state)
{
    int r = engine_teardown(state);
    close(reports);
    fclose(command_lines);
    assert_int_equal(count_descriptors(), descriptors_before);
    assert_int_equal(waitpid(-1, NULL, WNOHANG), -1); /* no adapter is left */
    return r;
}
