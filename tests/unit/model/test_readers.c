/* SPDX-License-Identifier: MIT */
/* Readers that run once in the whole cluster. */
#include <inttypes.h>

#include "fixture.h"
#include "model/reader.h"

static void expect_holder(const struct fixture *f, const char *name, const char *holder)
{
    assert_string_equal(model_reader(f->m, name)->holder, holder);
}

static void one_at_a_time_reads(void **state)
{
    struct fixture *f = *state;
    STEP(f, 0, CLAIM_READER, .name = "mail", .object_id = "n1/a/1", .revision = 2);
    assert_int_equal(model_reader(f->m, "MAIL")->revision, 2);
    STEP(f, ERR_SHARING_VIOLATION, CLAIM_READER, .name = "Mail", .object_id = "n2/b/1");
    STEP(f, 0, CLAIM_READER, .name = "mail", .object_id = "n1/a/1"); /* once more */
    STEP(f, 0, SAVE_READER, .name = "mail", .object_id = "n1/a/1",
         .revision = model_revision(f->m));
    STEP(f, ERR_SHARING_VIOLATION, SAVE_READER, .name = "mail", .object_id = "n2/b/1");
    STEP(f, ERR_SHARING_VIOLATION, SAVE_READER, .name = "other", .object_id = "n1/a/1");

    STEP(f, 0, END_READER, .name = "mail", .object_id = "n1/a/1");
    STEP(f, ERR_SHARING_VIOLATION, SAVE_READER, .name = "mail", .object_id = "n1/a/1");
    STEP(f, ERR_SHARING_VIOLATION, SAVE_READER, .name = "mail", .object_id = "");
    STEP(f, 0, CLAIM_READER, .name = "mail",
         .object_id = "n2/b/1"); /* it continues at the position */
    assert_int_equal(model_reader(f->m, "mail")->revision, model_revision(f->m));
    expect_holder(f, "mail", "n2/b/1");
    expect_nothing(f);
}

static void a_node_loses_all_that_it_has(void **state)
{
    struct fixture *f = *state;
    STEP(f, 0, CLAIM_READER, .name = "a", .object_id = "n1/a/1");
    STEP(f, 0, CLAIM_READER, .name = "b", .object_id = "n1/a/2");
    STEP(f, 0, CLAIM_READER, .name = "later run", .object_id = "n1/b/1");
    STEP(f, 0, CLAIM_READER, .name = "other node", .object_id = "n10/a/1");
    STEP(f, 0, END_READER, .object_id = "m/");
    assert_int_equal(f->stored, 0);
    STEP(f, 0, END_READER, .object_id = "n1/a/1");
    expect_holder(f, "a", "");
    expect_holder(f, "b", "n1/a/2");
    /* A service that has started says so, maybe late. */
    STEP(f, 0, END_READER, .object_id = "n1", .new_id = "n1/b");
    expect_holder(f, "b", "");
    expect_holder(f, "later run", "n1/b/1");
    STEP(f, 0, END_READER, .object_id = "n1");
    expect_holder(f, "later run", "");
    expect_holder(f, "other node", "n10/a/1");
}

static void a_reader_can_be_forgotten(void **state)
{
    struct fixture *f = *state;
    STEP(f, 0, CLAIM_READER, .name = "a", .object_id = "n1/a/1");
    STEP(f, 0, CLAIM_READER, .name = "b", .object_id = "n1/a/1");
    STEP(f, ERR_INVALID_PARAMETER, END_READER, .number = 1);             /* not all at once */
    STEP(f, 0, END_READER, .number = 1, .name = "a", .object_id = "n2"); /* of another program */
    assert_non_null(model_reader(f->m, "a"));
    STEP(f, 0, END_READER, .number = 1, .name = "a");
    assert_true(!model_reader(f->m, "a") && model_reader(f->m, "b"));
    STEP(f, 0, END_READER, .number = 1, .name = "b", .object_id = "n1/a/1");
    assert_int_equal(model_cluster(f->m)->reader_count, 0);
}

/* Returns the reader's turn as a port names it, until the next call. */
static const char *turn_of_reader(const struct fixture *f)
{
    static char text[32];
    snprintf(text, sizeof(text), "%" PRIu64, model_reader(f->m, "r")->turn);
    return text;
}

static void a_reader_is_reserved_for_a_port_that_may_work(void **state)
{
    struct fixture *f = *state;
    STEP(f, 0, CLAIM_READER, .name = "r", .object_id = "n1/a/1/p", .parent_id = "p", .number = 9,
         .type_name = "n1/7/8");
    const uint64_t turn = model_reader(f->m, "r")->turn;
    assert_int_equal(turn, model_time(f->m) / MS);
    STEP(f, ERR_SHARING_VIOLATION, CLAIM_READER, .name = "r", .object_id = "n1/a/1/q",
         .parent_id = "q");
    STEP(f, 0, END_READER, .object_id = "n1");
    assert_true(reader_is_reserved(model_reader(f->m, "r")));
    STEP(f, ERR_SHARING_VIOLATION, CLAIM_READER, .name = "r", .object_id = "n2/b/1");
    STEP(f, 0, END_READER, .object_id = "n2/b/1/q", .parent_id = "q");
    STEP(f, ERR_SHARING_VIOLATION, CLAIM_READER, .name = "r", .object_id = "n2/b/1/q",
         .parent_id = "q");

    /* Its acknowledgement continues the turn through any node. */
    STEP(f, 0, SAVE_READER, .name = "r", .object_id = "n3/c/1/p", .parent_id = "p", .number = 5,
         .new_id = turn_of_reader(f), .revision = 2);
    const struct cluster_reader *r = model_reader(f->m, "r");
    assert_true(r->turn == turn && r->revision == 2 && r->wait_ms == 5 && !r->local);
    expect_holder(f, "r", "n3/c/1/p");

    STEP(f, 0, END_READER, .parent_id = "p");
    f->now_ns = 0; /* the clock is set back */
    STEP(f, 0, CLAIM_READER, .name = "r", .object_id = "n2/b/1/q", .parent_id = "q");
    assert_int_equal(model_reader(f->m, "r")->turn, turn + 1);
    STEP(f, 0, END_READER, .object_id = "n2"); /* an idle port needs no wait */
    STEP(f, ERR_SHARING_VIOLATION, SAVE_READER, .name = "r", .object_id = "n3/c/1/p",
         .parent_id = "p", .new_id = turn_of_reader(f));
    STEP(f, 0, CLAIM_READER, .name = "r", .object_id = "n1/a/2");
    STEP(f, 0, END_READER, .object_id = "n1");
    STEP(f, 0, CLAIM_READER, .name = "r", .object_id = "n2/b/2/q", .parent_id = "q",
         .new_id = turn_of_reader(f));
    assert_int_equal(model_reader(f->m, "r")->turn, turn + 2); /* another program came between */
    expect_nothing(f);
}

static void readers_have_limits(void **state)
{
    struct fixture *f = *state;
    const uint64_t future = model_revision(f->m) + 1;
    char name[16], holder[1026] = "";
    memset(holder, 'h', 1025);
    STEP(f, ERR_INVALID_PARAMETER, CLAIM_READER, .name = "r0", .object_id = holder);
    for (int i = 0; i < 1000; i++) {
        snprintf(name, sizeof(name), "r%d", i);
        STEP(f, 0, CLAIM_READER, .name = name, .object_id = i ? "n" : holder + 1);
    }
    STEP(f, ERR_NOT_ENOUGH_QUOTA, CLAIM_READER, .name = "more", .object_id = "n");
    STEP(f, ERR_INVALID_PARAMETER, CLAIM_READER, .name = "r1", .object_id = "n",
         .parent_id = holder);
    STEP(f, ERR_INVALID_NAME, CLAIM_READER, .name = "", .object_id = "n");
    STEP(f, ERR_INVALID_PARAMETER, CLAIM_READER, .name = "r1", .object_id = "");
    STEP(f, ERR_INVALID_PARAMETER, CLAIM_READER, .name = "r1", .object_id = "n",
         .revision = future);
    STEP(f, ERR_INVALID_PARAMETER, SAVE_READER, .name = "r1", .object_id = "n", .revision = future);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        STRICT_TEST(one_at_a_time_reads),
        STRICT_TEST(a_node_loses_all_that_it_has),
        STRICT_TEST(a_reader_can_be_forgotten),
        STRICT_TEST(a_reader_is_reserved_for_a_port_that_may_work),
        LARGE_MODEL_TEST(readers_have_limits),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
