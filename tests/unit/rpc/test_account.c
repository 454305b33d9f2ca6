/* SPDX-License-Identifier: MIT */
#include "base/macro.h"
#include "rpc/server_account.h"
#include "support/test.h"

#define MS 1000000ull

static bool root_only(void *context, const struct principal *client)
{
    unsigned *asked = context;

    ++*asked;
    return client->privileged;
}

static struct account *process(struct account *whole, uint32_t uid, uint32_t pid, unsigned *asked)
{
    const struct principal client = {.user.bytes = {1, (uint8_t)uid},
                                     .process.bytes = {1, (uint8_t)pid},
                                     .privileged = uid == 0};
    struct account *a = account_of_process(whole, &client, root_only, asked);

    assert_non_null(a);
    return a;
}

static struct account *whole_of(uint64_t memory)
{
    const uint64_t max[RPC_LIMIT_COUNT] = {[RPC_MEMORY] = memory};
    struct account *whole = account_create(max);

    assert_non_null(whole);
    return whole;
}

static void shares(void **state)
{
    (void)state;
    unsigned asked = 0;
    struct account *whole = whole_of(80);
    struct account *a = process(whole, 7, 1, &asked), *b = process(whole, 7, 2, &asked),
                   *c = process(whole, 8, 3, &asked), *root = process(whole, 0, 4, &asked);

    assert_int_equal(asked, 3); /* once a user */
    assert_ptr_equal(a->parent, b->parent);
    assert_int_equal(a->of[RPC_MEMORY].max, 20);
    assert_int_equal(a->parent->of[RPC_MEMORY].max, 40);
    assert_int_equal(c->parent->parent->of[RPC_MEMORY].max, 70);
    assert_ptr_equal(root->parent->parent, whole);
    assert_int_equal(root->parent->of[RPC_MEMORY].max, 80);

    struct account *same = process(whole, 7, 1, &asked);
    assert_ptr_equal(same, a);
    account_unref(same);
    struct account *all[] = {a, b, c, root};
    for (size_t i = 0; i < ARRAY_SIZE(all); i++)
        account_unref(all[i]);
    assert_int_equal(whole->references, 1); /* accounts that nobody uses are freed */
    account_unref(whole);
}

static void the_trusted_come_first_then_those_who_took_least(void **state)
{
    (void)state;
    unsigned asked = 0;
    struct account *whole = whole_of(80);
    struct account *heavy = process(whole, 7, 1, &asked), *light = process(whole, 8, 2, &asked),
                   *root = process(whole, 0, 3, &asked), *second = process(whole, 0, 4, &asked);
    uint64_t now = 1000 * MS;

    assert_true(account_turn(heavy, now) == account_turn(light, now));
    account_add_time(heavy, now, now + 50 * MS);
    account_add_time(light, now, now + 2 * MS);
    account_add_time(root, now, now + 90 * MS);
    now += 90 * MS;
    assert_true(account_turn(light, now) < account_turn(heavy, now));
    assert_true(account_turn(root, now) < account_turn(light, now));
    assert_true(account_turn(second, now) < account_turn(root, now)); /* root's other program */
    now += 1000 * MS;                                                 /* a rest is enough */
    assert_true(account_turn(heavy, now) == account_turn(light, now));
    struct account *all[] = {heavy, light, root, second};
    for (size_t i = 0; i < ARRAY_SIZE(all); i++)
        account_unref(all[i]);
    account_unref(whole);
}

static void busy_time_halves_while_an_account_rests(void **state)
{
    (void)state;
    unsigned asked = 0;
    struct account *whole = whole_of(81);
    struct account *root = process(whole, 0, 1, &asked), *a = process(whole, 7, 2, &asked),
                   *b = process(whole, 7, 3, &asked);

    assert_int_equal(a->of[RPC_MEMORY].max, 21); /* a share is rounded up */
    account_add_time(root, 1000 * MS, 1040 * MS);
    account_add_time(root, 1099 * MS, 1139 * MS);
    assert_int_equal(account_turn(root, 999 * MS), 16); /* each step is 5 ms */
    assert_int_equal(account_turn(root, 1100 * MS - 1), 16);
    assert_int_equal(account_turn(root, 1100 * MS), 8);
    assert_int_equal(account_turn(root, 1200 * MS), 4);
    assert_int_equal(account_turn(root, 7400 * MS), 0);
    account_add_time(root, 1100 * MS, 1110 * MS);
    assert_int_equal(account_turn(root, 1199 * MS), 10);
    account_add_time(a, 1000 * MS, 1010 * MS); /* the processes of an untrusted user share a rank */
    assert_int_equal(account_turn(b, 1010 * MS), UINT32_MAX + 2ull);
    account_unref(root);
    account_unref(a);
    account_unref(b);
    account_unref(whole);
}

/* There are enough accounts to share buckets of the table. */
static void each_process_of_each_user_has_its_account(void **state)
{
    (void)state;
    static struct account *all[60][60];
    unsigned asked = 0;
    struct account *whole = whole_of(80);

    for (uint32_t i = 0; i < 60 * 60; i++) {
        all[i / 60][i % 60] = process(whole, i / 60, i % 60, &asked);
        assert_int_equal(all[i / 60][i % 60]->references, 1);
    }
    for (uint32_t i = 0; i < 60 * 60; i++) {
        struct account *again = process(whole, i / 60, i % 60, &asked);

        assert_ptr_equal(again, all[i / 60][i % 60]);
        account_unref(again);
        account_unref(again);
    }
    assert_int_equal(whole->references, 1);
    account_unref(whole);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(shares),
        cmocka_unit_test(the_trusted_come_first_then_those_who_took_least),
        cmocka_unit_test(busy_time_halves_while_an_account_rests),
        cmocka_unit_test(each_process_of_each_user_has_its_account),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
