/* SPDX-License-Identifier: MIT */
#ifndef TESTS_UNIT_ENGINE_MIRROR_FIXTURE_H
#define TESTS_UNIT_ENGINE_MIRROR_FIXTURE_H

#include <jansson.h>
#include <string.h>

#include "engine/pacemaker/mirror.h"
#include "engine/pacemaker/request.h"
#include "unit/model/fixture.h"

/* A model that follows reports of the Pacemaker adapter, and turns commands into lines for it. */

static inline void start(struct fixture *f)
{
    struct model_command form = {
        .kind = COMMAND_FORM_CLUSTER, .new_id = "c-1", .name = "prod", .number = 1};
    fixture_init(f);
    follow(f);
    model_report_group_states(f->m);
    assert_int_equal(fixture_step(f, &form), 0);
    forget_log(f);
}

/* In JSON with ' for ". */
static inline json_t *parse(const char *text)
{
    char *copy = strdup(text);
    for (char *c = copy; *c; c++)
        *c = *c == '\'' ? '"' : *c;
    json_error_t error;
    json_t *j = json_loads(copy, 0, &error);
    if (!j)
        fail_msg("%s in %s", error.text, copy);
    free(copy);
    return j;
}

static inline void show(struct fixture *f, const char *report)
{
    json_t *j = parse(report);
    fixture_begin(f, mirror_reason(j));
    mirror_apply(f->m, j);
    fixture_end(f, 0);
    follow_now(f);
    json_decref(j);
}

#define NODES "'nodes':[{'id':'1','name':'n1','state':'Up'},{'id':'2','name':'n2','state':'Up'}]"
#define GROUP(state, owner)                                                                        \
    "'groups':[{'id':'g','name':'web','state':'" state "','owner':'" owner "','wanted':true}]"
#define DISK(state, node)                                                                          \
    "{'id':'d','name':'disk','group':'g','agent':'ocf:heartbeat:Filesystem','state':'" state       \
    "','node':'" node "','parameters':{'device':'/dev/sdb'}}"
#define SITE(state, node)                                                                          \
    "{'id':'s','name':'site','group':'g','agent':'ocf:heartbeat:nginx','state':'" state            \
    "','node':'" node "','depends':['d']}"

static inline void show_cluster(struct fixture *f)
{
    show(f, "{'whole':true," NODES "," GROUP("Online", "1") ",'resources':[" DISK(
                "Online", "1") "," SITE("Online", "1") "]}");
}

#define ON(id, name, group, state, more)                                                           \
    "{'id':'" id "','name':'" name "','group':'" group "','agent':'a:b:c','state':'" state         \
    "'" more "}"
#define COMMAND(...)                                                                               \
    &(struct model_command)                                                                        \
    {                                                                                              \
        __VA_ARGS__                                                                                \
    }

/* Checks a request with the number 17. `expected` is NULL if there must be none. */
static inline void expect_line(const struct buffer *line, const char *expected)
{
    if (!expected) {
        assert_int_equal(line->size, 0);
        return;
    }
    if (line->size == 0 || line->data[line->size - 1] != '\n')
        fail_msg("no line instead of %s", expected);
    json_auto_t *is = json_loadb((char *)line->data, line->size, 0, NULL);
    json_auto_t *wanted = parse(expected);
    json_object_set_new(wanted, "request", json_integer(17));
    if (!json_equal(is, wanted))
        fail_msg("%.*s", (int)line->size, (char *)line->data);
}

/* Checks the line of a command, and returns its code. */
static inline uint32_t encode(struct fixture *f, const struct model_command *in,
                              const char *expected)
{
    _cleanup_(buffer_fini) struct buffer line = {0};
    _cleanup_(buffer_fini) struct buffer next = {0};
    const uint32_t code = request_encode(f->m, 17, in, &line, &next);
    expect_line(&line, expected);
    expect_line(&next, NULL);
    return code;
}

#endif
