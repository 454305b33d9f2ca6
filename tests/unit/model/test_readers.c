/* SPDX-License-Identifier: MIT */
#include <stdio.h>

#include "fixture.h"

/* Readers that run once in the whole cluster. */

static uint32_t ask(struct fixture *f, enum command_kind kind, const char *name, const char *holder,
                    uint64_t revision)
{
    const struct model_command in = {
        .kind = kind, .name = name, .object_id = holder, .revision = revision};
    uint32_t code = fixture_step(f, &in);
    expect_nothing(f); /* they make no changes */
    follow_now(f);
    return code;
}

static uint32_t claim(struct fixture *f, const char *name, const char *holder)
{
    return ask(f, COMMAND_CLAIM_READER, name, holder, 0);
}

static uint32_t save(struct fixture *f, const char *name, const char *holder, uint64_t revision)
{
    return ask(f, COMMAND_SAVE_READER, name, holder, revision);
}

static uint32_t end(struct fixture *f, const char *name, const char *holder)
{
    return ask(f, COMMAND_END_READER, name, holder, 0);
}

static void start(struct fixture *f)
{
    fixture_start(f);
    follow(f);
}

static void one_at_a_time_reads(void **state)
{
    (void)state;
    struct fixture f;
    start(&f);
    assert_int_equal(ask(&f, COMMAND_CLAIM_READER, "mail", "n1/a/1", 2), 0);
    assert_int_equal(model_reader(f.m, "MAIL")->revision, 2);
    assert_int_equal(claim(&f, "Mail", "n2/b/1"), ERR_SHARING_VIOLATION);
    assert_int_equal(claim(&f, "mail", "n1/a/1"), 0); /* once more */
    assert_int_equal(save(&f, "mail", "n1/a/1", 3), 0);
    assert_int_equal(save(&f, "mail", "n2/b/1", 4), ERR_SHARING_VIOLATION);
    assert_int_equal(save(&f, "other", "n1/a/1", 4), ERR_SHARING_VIOLATION);

    assert_int_equal(end(&f, "mail", "n1/a/1"), 0);
    assert_int_equal(save(&f, "mail", "n1/a/1", 4), ERR_SHARING_VIOLATION); /* too late */
    assert_int_equal(save(&f, "mail", "", 4), ERR_SHARING_VIOLATION);
    assert_int_equal(claim(&f, "mail", "n2/b/1"), 0);
    assert_int_equal(model_reader(f.m, "mail")->revision, 3); /* continues at its position */
    fixture_reload(&f);
    assert_string_equal(model_reader(f.m, "mail")->holder, "n2/b/1");
    fixture_fini(&f);
}

static void a_node_loses_all_that_it_has(void **state)
{
    (void)state;
    struct fixture f;
    start(&f);
    assert_int_equal(claim(&f, "a", "n1/a/1"), 0);
    assert_int_equal(claim(&f, "b", "n1/a/2"), 0);
    assert_int_equal(claim(&f, "c", "n10/a/1"), 0);
    assert_int_equal(end(&f, NULL, "n1/a/1"), 0);
    assert_string_equal(model_reader(f.m, "a")->holder, "");
    assert_string_equal(model_reader(f.m, "b")->holder, "n1/a/2");
    assert_int_equal(end(&f, NULL, "n1"), 0);
    assert_string_equal(model_reader(f.m, "b")->holder, "");
    assert_string_equal(model_reader(f.m, "c")->holder, "n10/a/1");
    fixture_fini(&f);
}

/* A service that has started says so, maybe late. */
static void what_a_later_run_has_stays(void **state)
{
    (void)state;
    struct fixture f;
    const struct model_command in = {
        .kind = COMMAND_END_READER, .object_id = "n1", .new_id = "n1/b"};
    start(&f);
    assert_int_equal(claim(&f, "before", "n1/a/1"), 0);
    assert_int_equal(claim(&f, "now", "n1/b/1"), 0);
    assert_int_equal(fixture_step(&f, &in), 0);
    follow_now(&f);
    assert_string_equal(model_reader(f.m, "before")->holder, "");
    assert_string_equal(model_reader(f.m, "now")->holder, "n1/b/1");
    fixture_fini(&f);
}

static void a_reader_can_be_forgotten(void **state)
{
    (void)state;
    struct fixture f;
    struct model_command in = {.kind = COMMAND_END_READER, .number = 1};
    start(&f);
    assert_int_equal(claim(&f, "a", "n1/a/1"), 0);
    assert_int_equal(claim(&f, "b", "n1/a/1"), 0);
    assert_int_equal(fixture_step(&f, &in), ERR_INVALID_PARAMETER); /* not all at once */
    in.name = "a";
    in.object_id = "n2";
    assert_int_equal(fixture_step(&f, &in), 0); /* the reader of another program */
    assert_non_null(model_reader(f.m, "a"));
    in.object_id = NULL;
    assert_int_equal(fixture_step(&f, &in), 0);
    assert_null(model_reader(f.m, "a"));
    assert_non_null(model_reader(f.m, "b"));
    follow_now(&f);
    fixture_fini(&f);
}

static void readers_have_limits(void **state)
{
    (void)state;
    struct fixture f;
    char name[16];
    fixture_start(&f);
    struct model_command in = {.kind = COMMAND_CLAIM_READER, .name = name, .object_id = "n1/a/1"};
    for (int i = 0; i < 1000; i++) {
        snprintf(name, sizeof(name), "r%d", i);
        assert_int_equal(fixture_step(&f, &in), 0);
    }
    in.name = "more";
    assert_int_equal(fixture_step(&f, &in), ERR_NOT_ENOUGH_QUOTA);
    in.name = "";
    assert_int_equal(fixture_step(&f, &in), ERR_INVALID_NAME);
    in.name = "r1";
    in.object_id = "";
    assert_int_equal(fixture_step(&f, &in), ERR_INVALID_PARAMETER);
    in.object_id = "n1/a/1";
    in.revision = model_revision(f.m) + 1;
    assert_int_equal(fixture_step(&f, &in), ERR_INVALID_PARAMETER);
    in.kind = COMMAND_SAVE_READER;
    assert_int_equal(fixture_step(&f, &in), ERR_INVALID_PARAMETER);
    fixture_fini(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(one_at_a_time_reads),
        cmocka_unit_test(a_node_loses_all_that_it_has),
        cmocka_unit_test(what_a_later_run_has_stays),
        cmocka_unit_test(a_reader_can_be_forgotten),
        cmocka_unit_test(readers_have_limits),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
