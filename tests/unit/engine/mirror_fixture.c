/* SPDX-License-Identifier: MIT */
#include "mirror_fixture.h"

int mirror_set_up(void **state)
{
    static struct fixture f;
    fixture_init(&f);
    follow(&f);
    model_report_group_states(f.m);
    STEP(&f, 0, FORM_CLUSTER, .new_id = "c-1", .name = "prod", .number = 1);
    forget_log(&f);
    *state = &f;
    return 0;
}

int mirror_tear_down(void **state)
{
    fixture_fini(*state);
    return 0;
}

json_t *parse(const char *text)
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

void show(struct fixture *f, const char *report)
{
    json_t *j = parse(report);
    fixture_begin(f, mirror_reason(j));
    mirror_apply(f->m, j);
    fixture_end(f, 0);
    follow_now(f);
    json_decref(j);
}

void show_cluster(struct fixture *f)
{
    show(f, "{'whole':true," NODES "," GROUP("Online", "1") ",'resources':[" DISK(
                "Online", "1") "," SITE("Online", "1") "]}");
}

void expect_line(const struct buffer *line, const char *expected)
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

uint32_t encode(struct fixture *f, const struct model_command *in, const char *expected)
{
    _cleanup_(buffer_fini) struct buffer line = {0};
    _cleanup_(buffer_fini) struct buffer next = {0};
    const uint32_t code = request_encode(f->m, 17, in, &line, &next);
    expect_line(&line, expected);
    expect_line(&next, NULL);
    return code;
}
