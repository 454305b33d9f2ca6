/* SPDX-License-Identifier: MIT */
#include "service/old_library.h"

#include "support/test.h"

/* The library of 2026-11-30 asks five times a second; a later one accepts another history within 60 s. */
#define STEP_MS 200
#define LATER_LIBRARY_MS 60000
#define PATIENCE_MS (LATER_LIBRARY_MS + 10000)

static const struct principal one = {.process = {{1}}}, other = {.process = {{2}}};

/* Asks from `from` on. Returns the time when the service takes the library for an old one, or 0 if it never does. */
static int64_t ask(struct old_libraries *l, const struct principal *client, int64_t from,
                   int64_t until, unsigned *ret_told)
{
    int64_t found = 0;
    for (int64_t now = from; now < until; now += STEP_MS) {
        bool is_new;
        if (old_library_asks(l, client, now, &is_new) && found == 0)
            found = now;
        *ret_told += is_new;
    }
    return found;
}

static void an_old_library_is_found_once(void **state)
{
    (void)state;
    struct old_libraries l = {0};
    unsigned told = 0;
    const int64_t found = ask(&l, &one, 1000, 200000, &told);
    assert_int_equal(found, 1000 + PATIENCE_MS + STEP_MS);
    assert_int_equal(told, 1);
    old_library_accepts(&l, &one); /* and it keeps its name for the cluster when it comes back */
    assert_int_equal(ask(&l, &one, 300000, 300001, &told), 300000);
    assert_int_equal(told, 1);
    assert_int_equal(ask(&l, &other, 300000, 300000 + LATER_LIBRARY_MS, &told), 0);
}

static void a_later_library_is_not(void **state)
{
    (void)state;
    struct old_libraries l = {0};
    unsigned told = 0;
    for (int64_t from = 1000; from < 1000000; from += LATER_LIBRARY_MS + STEP_MS) {
        assert_int_equal(ask(&l, &one, from, from + LATER_LIBRARY_MS, &told), 0);
        old_library_accepts(&l, &one);
    }
    assert_int_equal(ask(&l, &one, 2000000, 2000000 + LATER_LIBRARY_MS, &told),
                     0); /* it was away */
    assert_int_equal(ask(&l, &one, 3000000, 3000000 + LATER_LIBRARY_MS, &told), 0);
}

static void many_programs_ask(void **state)
{
    (void)state;
    struct old_libraries l = {0};
    unsigned told = 0;
    for (int64_t now = 1000; now < 200000; now += STEP_MS) {
        struct principal short_lived = {.process = {{3}}};
        bool is_new;
        short_lived.process.bytes[1] = (uint8_t)(now / STEP_MS);
        short_lived.process.bytes[2] = (uint8_t)(now / STEP_MS >> 8);
        old_library_asks(&l, &short_lived, now, &is_new);
        told += is_new;
        old_library_accepts(&l, &short_lived);
        old_library_asks(&l, &one, now, &is_new);
        told += is_new;
    }
    assert_int_equal(told, 1);
}

/* After an upgrade all programs of a node ask at the same time. */
static void each_of_several_old_libraries_is_found(void **state)
{
    (void)state;
    struct old_libraries l = {0};
    unsigned told[OLD_LIBRARY_PROGRAMS] = {0};
    for (int64_t now = 1000; now < 100000; now += STEP_MS)
        for (uint8_t i = 0; i < OLD_LIBRARY_PROGRAMS; i++)
            ask(&l, &(struct principal){.process = {{1, i}}}, now, now + 1, &told[i]);
    for (size_t i = 0; i < OLD_LIBRARY_PROGRAMS; i++)
        assert_int_equal(told[i], 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_old_library_is_found_once),
        cmocka_unit_test(a_later_library_is_not),
        cmocka_unit_test(many_programs_ask),
        cmocka_unit_test(each_of_several_old_libraries_is_found),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
