/* SPDX-License-Identifier: MIT */
#include "base/quota.h"
#include "support/test.h"

static void all_levels_are_charged_or_none(void **)
{
    struct quota whole = {.max = 10}, half = {.parent = &whole, .max = 5},
                 other = {.parent = &whole, .max = 8};
    assert_true(quota_take(&half, 5));
    assert_false(quota_take(&half, 1)); /* its own limit */
    assert_true(quota_take(&other, 5));
    assert_false(quota_take(&other, 1)); /* the root's limit */
    assert_int_equal(half.used, 5);
    assert_int_equal(other.used, 5);
    assert_int_equal(whole.used, 10);
    quota_give(&half, 2);
    assert_true(quota_take(&other, 2));
    assert_false(quota_take(&other, UINT64_MAX));
    assert_true(quota_take(&half, 0));
}

static void a_forced_charge_may_exceed_the_limit(void **)
{
    struct quota whole = {.max = 1}, part = {.parent = &whole, .max = 1};
    quota_take_anyway(&part, 3);
    assert_false(quota_take(&part, 0));
    assert_int_equal(whole.used, 3);
    quota_give(&part, 3);
    assert_true(quota_take(&part, 1));
}

static void no_quota_is_no_limit(void **)
{
    assert_true(quota_take(NULL, UINT64_MAX));
    quota_give(NULL, UINT64_MAX);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(all_levels_are_charged_or_none),
        cmocka_unit_test(a_forced_charge_may_exceed_the_limit),
        cmocka_unit_test(no_quota_is_no_limit),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
