/* SPDX-License-Identifier: MIT */
#include "fixture.h"

#include "model/objects.h"
#include "support/rounds.h"

/* A key of the registry with many values has several rows, so that a change of one value costs the same in each key. */

#define NAMES 1500
#define STEPS 9000

/* The expected content of the key: the names in their order, and the last value of each. */
struct expected {
    unsigned order[NAMES], count;
    uint32_t data[NAMES];
};

static void set(struct fixture *f, struct expected *e, unsigned name, uint32_t data)
{
    char text[16];
    unsigned i = 0;
    snprintf(text, sizeof(text), "v%u", name);
    STEP(f, 0, SET_VALUE, .object_id = "Large", .name = text, .number = 4, .data = &data,
         .size = 4);
    while (i < e->count && e->order[i] != name)
        i++;
    if (i == e->count)
        e->order[e->count++] = name;
    e->data[name] = data;
}

static void unset(struct fixture *f, struct expected *e, unsigned at)
{
    char text[16];
    snprintf(text, sizeof(text), "v%u", e->order[at]);
    assert_int_equal(rename_object(f, COMMAND_DELETE_VALUE, "Large", text), 0);
    memmove(e->order + at, e->order + at + 1, (--e->count - at) * sizeof(*e->order));
}

static void check(const struct fixture *f, const struct expected *e)
{
    const struct registry_key *k = model_key(f->m, "Large");
    unsigned i = 0;
    assert_non_null(k);
    for (const struct map_entry *v = map_first(k->values); v; v = map_next(k->values, v), i++) {
        char text[16];
        assert_true(i < e->count);
        snprintf(text, sizeof(text), "v%u", e->order[i]);
        assert_string_equal(v->key, text);
        assert_memory_equal(((const struct registry_value *)v->value)->data, &e->data[e->order[i]],
                            4);
    }
    assert_int_equal(i, e->count);
}

static size_t largest_row(const struct fixture *f)
{
    size_t largest = 0;
    for (struct map_entry *e = map_first(f->rows); e; e = map_next(f->rows, e))
        largest = MAX(largest, strlen(e->value));
    return largest;
}

static void test_values_come_and_go(void **state)
{
    struct fixture *f = *state;
    struct expected e = {0};
    unsigned random = 1;
    assert_int_equal(request(f, COMMAND_CREATE_KEY, "Large"), 0);
    for (unsigned step = 0; step < STEPS; step++) {
        random = random * 1103515245u + 12345u;
        const unsigned dice = random >> 16;
        /* More come than go, then more go than come. */
        if (e.count > 0 && dice % 10 < (step < STEPS / 2 ? 3u : 6u))
            unset(f, &e, dice / 10 % e.count);
        else
            set(f, &e, dice / 10 % NAMES, step);
        if (step % 500 == 499) {
            check(f, &e);
            fixture_reload(f);
            check(f, &e);
            assert_true(largest_row(f) < 30000);
        }
    }
    for (unsigned i = 0; i < NAMES; i++)
        set(f, &e, i, i);
    const size_t rows = map_count(f->rows);
    assert_int_equal(request(f, COMMAND_DELETE_KEY, "Large"), 0);
    assert_true(map_count(f->rows) < rows - 1); /* those of all parts */
    assert_int_equal(request(f, COMMAND_CREATE_KEY, "Large"), 0);
    fixture_reload(f);
    e.count = 0;
    check(f, &e);
}

static void test_rows_are_joined_after_deletions(void **state)
{
    struct fixture *f = *state;
    struct expected e = {0};

    assert_int_equal(request(f, COMMAND_CREATE_KEY, "Large"), 0);
    const size_t rows = map_count(f->rows);
    for (unsigned i = 0; i < 20 * 128; i++) { /* one value of each part stays */
        set(f, &e, i % 128 ? 1000 : i / 128, i);
        if (i % 128)
            unset(f, &e, e.count - 1);
    }
    assert_in_range(map_count(f->rows), rows, rows + 4);
    for (unsigned i = 20; i < 300; i++)
        set(f, &e, i, i);
    assert_true(map_count(f->rows) >= rows + 2);
    fixture_reload(f);
    check(f, &e);
}

static void set_zeroes(struct fixture *f, unsigned name, size_t size)
{
    static const char zeroes[200000];
    char text[16];
    snprintf(text, sizeof(text), "v%u", name);
    STEP(f, 0, SET_VALUE, .object_id = "Large", .name = text, .number = 3, .data = zeroes,
         .size = size);
}

/* Values 0 and 3 are large from the start, and 1 and 5 grow. */
static void test_small_values_share_no_row_with_large_ones(void **state)
{
    static const size_t sizes[] = {200000, 1, 1, 200000, 1, 1, 1};
    struct fixture *f = *state;
    assert_int_equal(request(f, COMMAND_CREATE_KEY, "Large"), 0);
    for (unsigned i = 0; i < ARRAY_SIZE(sizes); i++)
        set_zeroes(f, i, sizes[i]);
    for (int round = 0; round < 2; round++) {
        fixture_reload(f);
        const struct registry_key *k = model_key(f->m, "Large");
        const struct registry_value *before = &(struct registry_value){0};
        unsigned i = 0;
        for (const struct map_entry *e = map_first(k->values); e; e = map_next(k->values, e), i++) {
            const struct registry_value *v = e->value;
            assert_int_equal(v->name[1] - '0', i);
            assert_true(v->part > before->part || (v->size <= 1 && before->size <= 1));
            before = v;
        }
        assert_int_equal(i, ARRAY_SIZE(sizes));
        set_zeroes(f, 1, 200000);
        set_zeroes(f, 5, 200000);
    }
}

static void assert_same_values(const struct model *a, const struct model *b)
{
    const struct map *x = model_key(a, "Large")->values, *y = model_key(b, "Large")->values;
    assert_int_equal(map_count(x), map_count(y));
    for (const struct map_entry *e = map_first(x), *g = map_first(y); e;
         e = map_next(x, e), g = map_next(y, g)) {
        const struct registry_value *v = e->value, *w = g->value;
        assert_string_equal(v->name, w->name);
        assert_true(v->part == w->part && v->size == w->size);
    }
}

/* Values come, go and grow, and the follower takes the lead. */
static void test_a_follower_keeps_the_values_in_order(void **state)
{
    struct fixture *f = *state;
    struct test_random random = random_of(1);
    fixture_fini(f);
    fixture_init(f);
    STEP(f, 0, FORM_CLUSTER, .new_id = "c0", .name = "lab", .number = 1);
    assert_int_equal(request(f, COMMAND_CREATE_KEY, "Large"), 0);
    follow(f);
    for (unsigned step = 0; step < 1500; step++) {
        const unsigned name = random_below(&random, 40);
        char text[16];
        snprintf(text, sizeof(text), "v%u", name);
        if (random_below(&random, 3) == 0)
            rename_object(f, COMMAND_DELETE_VALUE, "Large", text);
        else
            set_zeroes(f, name, random_below(&random, random_below(&random, 30) ? 9000 : 140000));
        if (random_below(&random, 4) > 0) /* a batch has several transactions */
            continue;
        follow_now(f);
        assert_same_values(f->m, follower_model(f));
        if (random_below(&random, 10) == 0)
            follower_take_lead(f);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        LARGE_MODEL_TEST(test_values_come_and_go),
        LARGE_MODEL_TEST(test_a_follower_keeps_the_values_in_order),
        LARGE_MODEL_TEST(test_small_values_share_no_row_with_large_ones),
        LARGE_MODEL_TEST(test_rows_are_joined_after_deletions),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
