/* SPDX-License-Identifier: MIT */
#include "base/macro.h"
#include "rpc/server_account.h"
#include "support/test.h"

#define MS 1000000ull

static struct account *whole;
static unsigned asked; /* number of calls of root_only() */

static bool root_only(void *, const struct principal *client)
{
    asked++;
    return client->privileged;
}

static struct account *process(uint32_t uid, uint32_t pid)
{
    const struct principal client = {.user.bytes = {1, (uint8_t)uid},
                                     .process.bytes = {1, (uint8_t)pid},
                                     .privileged = uid == 0};
    struct account *a = account_of_process(whole, &client, root_only, NULL);

    assert_non_null(a);
    return a;
}

static void create_whole(uint64_t memory)
{
    asked = 0;
    whole = account_create((uint64_t[RPC_LIMIT_COUNT]){[RPC_MEMORY] = memory});
    assert_non_null(whole);
}

/* Releases a list of accounts that ends with NULL, and then the whole. */
static void release_all(struct account *const *all)
{
    for (; *all; all++)
        account_unref(*all);
    assert_int_equal(whole->references, 1); /* unused accounts are freed */
    account_unref(whole);
}

static void shares(void **)
{
    create_whole(80);
    struct account *a = process(7, 1), *b = process(7, 2), *c = process(8, 3),
                   *root = process(0, 4);

    assert_int_equal(asked, 3); /* once a user */
    assert_ptr_equal(a->parent, b->parent);
    assert_int_equal(a->of[RPC_MEMORY].max, 20);
    assert_int_equal(a->parent->of[RPC_MEMORY].max, 40);
    assert_int_equal(c->parent->parent->of[RPC_MEMORY].max, 70);
    assert_ptr_equal(root->parent->parent, whole);
    assert_int_equal(root->parent->of[RPC_MEMORY].max, 80);

    struct account *same = process(7, 1);
    assert_ptr_equal(same, a);
    account_unref(same);
    release_all((struct account *[]){a, b, c, root, NULL});
}

static void the_trusted_come_first_then_those_who_took_least(void **)
{
    create_whole(80);
    struct account *heavy = process(7, 1), *light = process(8, 2), *root = process(0, 3),
                   *second = process(0, 4);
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
    release_all((struct account *[]){heavy, light, root, second, NULL});
}

static void busy_time_halves_while_an_account_rests(void **)
{
    create_whole(81);
    struct account *root = process(0, 1), *a = process(7, 2), *b = process(7, 3);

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
    release_all((struct account *[]){root, a, b, NULL});
}

/* There are enough accounts to share buckets of the table. */
static void each_process_of_each_user_has_its_account(void **)
{
    static struct account *all[60][60];
    create_whole(80);

    for (uint32_t i = 0; i < 60 * 60; i++) {
        all[i / 60][i % 60] = process(i / 60, i % 60);
        assert_int_equal(all[i / 60][i % 60]->references, 1);
    }
    for (uint32_t i = 0; i < 60 * 60; i++) {
        struct account *again = process(i / 60, i % 60);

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
