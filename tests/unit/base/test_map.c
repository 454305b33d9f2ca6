/* SPDX-License-Identifier: MIT */
#include "base/map.h"
#include "support/test.h"

static void test_keys_without_regard_to_case(void **)
{
    int a, b;
    _cleanup_(map_destroyp) struct map *m = map_create();
    assert_non_null(m);
    assert_int_equal(map_put(m, "Élan", &a), 0);
    assert_int_equal(map_put(m, "éLAN", &b), -EEXIST);
    assert_ptr_equal(map_get(m, "ÉLAN"), &a);
    assert_string_equal(map_first(m)->key, "Élan");
    assert_null(map_get(m, "Elan"));
    assert_null(map_remove(m, "Elan"));
    assert_ptr_equal(map_remove(m, "éLAN"), &a);
    assert_null(map_get(m, "Élan"));
    assert_null(map_first(m));
    assert_int_equal(map_count(m), 0);
    assert_int_equal(map_put(m, "", &b), 0);
    assert_ptr_equal(map_get(m, ""), &b);
}

static void test_the_map_keeps_its_own_key(void **)
{
    char key[] = "name";
    _cleanup_(map_destroyp) struct map *m = map_create();
    assert_int_equal(map_put(m, key, key), 0);
    key[0] = 'X';
    assert_ptr_equal(map_get(m, "NAME"), key);
}

static void test_numbers_as_keys(void **)
{
    static const uint64_t keys[] = {0, 1, UINT64_MAX, 1ull << 32, (1ull << 32) + 1, 16, 32, 48};
    _cleanup_(map_destroyp) struct map *m = map_create();
    for (size_t i = 0; i < ARRAY_SIZE(keys); i++)
        assert_int_equal(map_put_number(m, keys[i], (void *)&keys[i]), 0);
    assert_int_equal(map_put_number(m, 16, m), -EEXIST);
    for (size_t i = 0; i < ARRAY_SIZE(keys); i++)
        assert_ptr_equal(map_get_number(m, keys[i]), &keys[i]);
    assert_null(map_get_number(m, 2));
    assert_ptr_equal(map_remove_number(m, 0), &keys[0]);
    assert_null(map_get_number(m, 0));
    assert_ptr_equal(map_first(m)->value, &keys[1]);
}

static void test_entries_have_numbers(void **)
{
    struct map *m = map_create();
    char keys[100][8];
    assert_non_null(m);
    assert_null(map_last(m));
    assert_null(map_at(m, 0));
    for (int i = 0; i < 100; i++) {
        snprintf(keys[i], sizeof(keys[i]), "%d", i);
        assert_int_equal(map_put(m, keys[i], keys[i]), 0);
        assert_ptr_equal(map_at(m, (size_t)i)->value, keys[i]);
    }
    assert_ptr_equal(map_last(m)->value, keys[99]);
    assert_null(map_at(m, 100));
    assert_ptr_equal(map_at(m, 50)->value, keys[50]);
    map_remove(m, keys[50]);
    map_remove(m, keys[0]);
    assert_ptr_equal(map_at(m, 49)->value, keys[51]);
    assert_ptr_equal(map_at(m, 0)->value, keys[1]);
    assert_null(map_at(m, 98));
    map_destroy(m);
}

static void test_order_is_insertion_order(void **)
{
    enum { COUNT = 5000 };
    static int values[COUNT];
    char key[16];
    _cleanup_(map_destroyp) struct map *m = map_create();

    for (int i = 0; i < COUNT; i++) {
        snprintf(key, sizeof(key), "k%d", i * 7919 % COUNT);
        assert_int_equal(map_put(m, key, &values[i]), 0);
    }
    /* the entry at hand may go, all but every third do */
    struct map_entry *next;
    int at = 0;
    for (struct map_entry *e = map_first(m); e; e = next, at++) {
        next = map_next(m, e);
        assert_ptr_equal(e->value, &values[at]);
        if (at % 3 != 0)
            assert_ptr_equal(map_remove(m, e->key), &values[at]);
    }
    assert_int_equal(at, COUNT);
    assert_int_equal(map_count(m), (COUNT + 2) / 3);
    snprintf(key, sizeof(key), "K%d", 1 * 7919 % COUNT);
    assert_int_equal(map_put(m, key, &values[1]), 0);

    at = 0;
    for (struct map_entry *e = map_first(m); e; e = map_next(m, e), at += 3) {
        assert_ptr_equal(e->value, at < COUNT ? &values[at] : &values[1]);
        assert_ptr_equal(map_get(m, e->key), e->value);
    }
}

/* The map grows and shrinks in turns, so that its order gets gaps everywhere, and closes them. */
static void test_any_changes_keep_the_order_of_a_plain_array(void **)
{
    static char values[20000];
    _cleanup_(map_destroyp) struct map *m = map_create();
    size_t keys[ARRAY_SIZE(values)], count = 0;
    unsigned seed = 1;
    for (size_t step = 0; step < ARRAY_SIZE(values); step++) {
        if (count == 0 || rand_r(&seed) % 4 < (step / 100 % 2 ? 1 : 3)) {
            assert_int_equal(map_put_number(m, keys[count++] = step, &values[step]), 0);
        } else {
            const size_t i = (size_t)rand_r(&seed) % count--;
            assert_ptr_equal(map_remove_number(m, keys[i]), &values[keys[i]]);
            memmove(keys + i, keys + i + 1, (count - i) * sizeof(*keys));
        }
        struct map_entry *e = map_first(m), *last = NULL;
        for (size_t i = 0; i < count; i++, last = e, e = map_next(m, e)) {
            assert_ptr_equal(e->value, &values[keys[i]]);
            if (step % 97 == 0)
                assert_ptr_equal(map_at(m, i), e);
        }
        assert_null(e);
        assert_ptr_equal(map_last(m), last);
    }
}

static void test_keys_with_the_same_hash_differ(void **)
{
    char a[2000] = "", b[2000] = "";
    struct map *m = map_create();
    memset(a, 'x', sizeof(a) - 1);
    memset(b, 'x', sizeof(b) - 2);
    assert_int_equal(map_put(m, a, a), 0);
    assert_null(map_get(m, b));
    assert_int_equal(map_put(m, b, b), 0);
    assert_ptr_equal(map_remove(m, a), a);
    assert_ptr_equal(map_get(m, b), b);
    map_destroy(m);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_keys_without_regard_to_case),
        cmocka_unit_test(test_any_changes_keep_the_order_of_a_plain_array),
        cmocka_unit_test(test_the_map_keeps_its_own_key),
        cmocka_unit_test(test_numbers_as_keys),
        cmocka_unit_test(test_entries_have_numbers),
        cmocka_unit_test(test_order_is_insertion_order),
        cmocka_unit_test(test_keys_with_the_same_hash_differ),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
