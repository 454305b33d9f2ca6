/* SPDX-License-Identifier: MIT */
#ifndef TESTS_UNIT_ENGINE_ADAPTER_FIXTURE_H
#define TESTS_UNIT_ENGINE_ADAPTER_FIXTURE_H

#include <fcntl.h>
#include <poll.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include "base/error.h"
#include "base/macro.h"
#include "base/text.h"
#include "engine_fixture.h"
#include "support/count.h"
#include "support/service.h"
#include "support/test.h"

/* The Pacemaker engine with an adapter that the test plays, through the script `adapter`. */

#define WHOLE                                                                                      \
    "{\"report\": \"state\", \"whole\": true, \"cluster\": \"prod\", \"cluster_id\": \"c-1\", "    \
    "\"quorate\": true, \"nodes\": [{\"id\": \"1\", \"name\": \"node1\", \"state\": \"Up\"}], "    \
    "\"groups\": [{\"id\": \"web\", \"name\": \"web\", \"state\": \"Offline\"}]}\n"
#define PART                                                                                       \
    "{\"report\": \"state\", \"groups\": [{\"id\": \"db\", \"name\": \"db\", \"state\": "          \
    "\"Offline\"}]}\n"

static int reports, commands; /* of the adapter */
static FILE *command_lines;
static unsigned ready_count, answer_count, quorum_count;
static uint32_t answer_code;
static uint64_t answer_number;
static char answer_reason[200];
static bool is_available, is_quorate;
static struct {
    uint32_t node;
    bool is_fenced;
    unsigned count;
} fenced;

static inline void on_ready(void *context)
{
    (void)context;
    ready_count++;
}

static inline void on_answer(void *context, uint64_t request, uint32_t code, const char *reason)
{
    (void)context;
    snprintf(answer_reason, sizeof(answer_reason), "%s", reason ? reason : "");
    answer_number = request;
    answer_code = code;
    answer_count++;
}

static inline void on_quorum(void *context, bool quorate)
{
    (void)context;
    is_quorate = quorate;
    quorum_count++;
}

static inline void on_available(void *context, bool available)
{
    (void)context;
    is_available = available;
}

static inline void on_fenced(void *context, uint32_t node, bool is_fenced)
{
    (void)context;
    fenced.node = node;
    fenced.is_fenced = is_fenced;
    fenced.count++;
}

static inline bool has_reached(struct engine_fixture *f, const void *counter)
{
    const unsigned *const *c = counter;
    (void)f;
    return *c[0] >= *c[1];
}

static inline void await_count(struct engine_fixture *f, const unsigned *counter, unsigned value)
{
    run_until(f, has_reached, (const unsigned *[]){counter, &value});
}

/* In `lines`, ' stands for ". */
static inline void report(const char *lines)
{
    _cleanup_free_ char *text = strdup(lines);
    for (char *at = text; (at = strchr(at, '\''));)
        *at = '"';
    assert_int_equal(write(reports, text, strlen(text)), (ssize_t)strlen(text));
}

/* All reports up to now have been handled: the engine says quorum even if it follows. */
static inline void report_and_wait(struct engine_fixture *f, const char *line)
{
    report(line);
    report("{\"report\": \"quorum\", \"quorate\": true}\n");
    unsigned before = quorum_count;
    await_count(f, &quorum_count, before + (strstr(line, "quorate") ? 2 : 1));
}

static inline void expect_command(const char *expected)
{
    char line[256];
    assert_non_null(fgets(line, sizeof(line), command_lines));
    line[strcspn(line, "\n")] = '\0';
    for (char *at = line; strchr(expected, '\'') && (at = strchr(at, '"'));)
        *at = '\'';
    assert_string_equal(line, expected);
}

/* Checks that the engine has sent nothing, by making it send a mark. */
static inline void expect_no_command(struct engine_fixture *f)
{
    char line[256];
    f->engine->methods->watch_node(f->engine, 99);
    assert_non_null(fgets(line, sizeof(line), command_lines));
    if (!strstr(line, "\"node\":\"99\""))
        fail_msg("the engine sent %s", line);
}

static inline void start(struct engine_fixture *f, bool follows)
{
    f->options.follows = follows;
    if (!f->options.adapter)
        f->options.adapter = source_path("tests/support/socket_adapter");
    f->options.host.ready = on_ready;
    f->options.host.answer = on_answer;
    f->options.host.quorum = on_quorum;
    f->options.host.available = on_available;
    f->options.host.fenced = on_fenced;
    assert_int_equal(engine_pacemaker_create(&f->engine), 0);
    assert_int_equal(f->engine->methods->start(f->engine, &f->options), 0);
}

#define ASK(f, ...) ask_engine(f, (struct model_command){__VA_ARGS__})
#define ANSWER(request, code) "{'report':'answer','request':" #request ",'code':" #code "}\n"
#define ORDER(orders) "{'command':'start-order','orders':[" orders "],'request':0}"
#define DB_THEN_WEB ORDER("{'first':['db'],'then':['web']}")
#define SITE                                                                                       \
    "{'report':'state','resources':[{'id':'site','name':'site','group':'web','agent':'a:b:c',"     \
    "'state':'Offline'}]}\n"

static inline void start_leading(struct engine_fixture *f)
{
    start(f, false);
    report_and_wait(f, WHOLE PART SITE);
    assert_int_equal(ready_count, 1);
    assert_string_equal(model_cluster(f->model)->o.name, "prod");
    assert_string_equal(model_cluster(f->model)->o.id, "c-1");
}

static inline void expect_answers(struct engine_fixture *f, const char *lines, unsigned count,
                                  uint32_t code)
{
    answer_count = 0;
    report_and_wait(f, lines);
    assert_int_equal(answer_count, count);
    if (count > 0)
        assert_int_equal(answer_code, code);
}

/* The adapter is another process, so the loop gets no event when it has passed a command on. */
static inline void await_command(struct engine_fixture *f)
{
    while (poll(&(struct pollfd){.fd = commands, .events = POLLIN}, 1, 0) == 0)
        assert_true(sd_event_run(f->loop, 1000) >= 0);
}

static inline int make_pipe(const struct engine_fixture *f, const char *name, const char *variable)
{
    char path[96];
    snprintf(path, sizeof(path), "%s/%s", f->folder, name);
    if (mkfifo(path, 0600) < 0 || setenv(variable, path, 1) < 0)
        return -1;
    return open(path, O_RDWR | O_CLOEXEC);
}

static size_t descriptors_before;

static inline int setup(void **state)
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

static inline int teardown(void **state)
{
    int r = engine_teardown(state);
    close(reports);
    fclose(command_lines);
    assert_int_equal(count_descriptors(), descriptors_before);
    assert_int_equal(waitpid(-1, NULL, WNOHANG), -1); /* no adapter is left */
    return r;
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

#endif
