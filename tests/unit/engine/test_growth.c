/* SPDX-License-Identifier: MIT */
#include "failover_fixture.h"

#include <stdio.h>

#include "support/wrap.h"

/* Checks that the manager's work for one resource does not depend on the number of the others. The
 * work is counted as the steps through maps and the searches in them. */

#define NAME_SIZE 32

static struct {
    bool is_in_manager;
    size_t work;
} the;

WRAP(struct map_entry *, map_next, const struct map *m, const struct map_entry *e)
{
    the.work += the.is_in_manager;
    return __real_map_next(m, e);
}

WRAP(void *, map_get_number, const struct map *m, uint64_t key)
{
    the.work += the.is_in_manager;
    return __real_map_get_number(m, key);
}

WRAP(uint32_t, failover_apply, struct failover *f, const struct model_command *in)
{
    the.is_in_manager = true;
    const uint32_t code = __real_failover_apply(f, in);
    the.is_in_manager = false;
    return code;
}

WRAP(void, failover_operation_done, struct failover *f, uint64_t operation, int exit_code,
     const char *detail, struct failure failure)
{
    the.is_in_manager = true;
    __real_failover_operation_done(f, operation, exit_code, detail, failure);
    the.is_in_manager = false;
}

/* Adds three resources that are online, of which "app N" needs "a N" or "b N". */
static void add_application(struct fixture *f, const char *group, unsigned number)
{
    char a[NAME_SIZE], b[NAME_SIZE], app[NAME_SIZE], expression[3 * NAME_SIZE];
    snprintf(a, sizeof(a), "a %u", number);
    snprintf(b, sizeof(b), "b %u", number);
    snprintf(app, sizeof(app), "app %u", number);
    snprintf(expression, sizeof(expression), "[%s] or [%s]", a, b);
    assert_int_equal(create_resource(f, group, a), 0);
    assert_int_equal(create_resource(f, group, b), 0);
    assert_int_equal(create_resource(f, group, app), 0);
    STEP(f, 0, SET_DEPENDENCIES, .object_id = app, DATA(expression));
    assert_int_equal(request(f, COMMAND_ONLINE_GROUP, group), ERR_IO_PENDING);
    finish_all(f);
}

static size_t count_work_for_first_application(struct fixture *f)
{
    the.work = 0;
    assert_int_equal(set_dword(f, OBJECT_RESOURCE, "b 0", "IsAlivePollInterval", 70000), 0);
    assert_int_equal(request(f, COMMAND_FAIL_RESOURCE, "a 0"), 0);
    finish_all(f);
    assert_int_equal(request(f, COMMAND_ONLINE_RESOURCE, "a 0"), ERR_IO_PENDING);
    finish(f, "a 0", OPERATION_START, 1);
    finish_all(f);
    assert_int_equal(request(f, COMMAND_OFFLINE_RESOURCE, "app 0"), ERR_IO_PENDING);
    finish_all(f);
    assert_int_equal(request(f, COMMAND_ONLINE_RESOURCE, "a 0"), ERR_IO_PENDING);
    assert_int_equal(request(f, COMMAND_ONLINE_RESOURCE, "app 0"), ERR_IO_PENDING);
    finish_all(f);
    assert_int_equal(group_state(f, "g 0"), GROUP_ONLINE);
    return the.work;
}

static void expect_constant_work(struct fixture *f, bool has_one_group)
{
    char group[NAME_SIZE];
    size_t alone = 0;
    f->quiet = true;
    for (unsigned i = 0; i < 50; i++) {
        snprintf(group, sizeof(group), "g %u", has_one_group ? 0 : i);
        if (i == 0 || !has_one_group)
            assert_int_equal(create_group(f, group), 0);
        add_application(f, group, i);
        if (i == 0)
            alone = count_work_for_first_application(f);
    }
    assert_in_range(count_work_for_first_application(f), 1, alone);
}

static void other_groups_add_no_work(void **state)
{
    expect_constant_work(*state, false);
}

static void other_members_of_the_group_add_no_work(void **state)
{
    expect_constant_work(*state, true);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        FAILOVER_TEST(other_groups_add_no_work),
        FAILOVER_TEST(other_members_of_the_group_add_no_work),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
