/* SPDX-License-Identifier: MIT */
#include "support/service_client.h"

/* Sets of groups by the operations of MS-CMRP, which clients of other vendors use. */

#define SET_GET_GROUPS 0x08002d71u
#define SET_GET_PROVIDER_SETS 0x08002d79u
#define GROUP_GET_PROVIDER_GROUPS 0x03002d7du
#define GROUP_GET_PROVIDER_SETS 0x03002d81u

/* Checks that a control code answers with one name, or with none for "". */
#define EXPECT_NAME(name, op, ...)                                                                 \
    do {                                                                                           \
        struct cmrp_##op a_ = {__VA_ARGS__, .output.capacity = 1000};                              \
        _cleanup_free_ char *first = NULL;                                                         \
        CALL(*state, op, &a_);                                                                     \
        assert_int_equal(a_.result, 0);                                                            \
        assert_int_equal(a_.output.size, *(name) ? 2 * strlen(name) + 4 : 2);                      \
        assert_int_equal(utf16_to_utf8(a_.output.data, a_.output.size / 2, &first), 0);            \
        assert_string_equal(first, name);                                                          \
    } while (0)

static struct rpc_context create_set(struct client *client, char *name)
{
    struct cmrp_CreateGroupSet a = REPLY_OF(client, CreateGroupSet, .name = name);
    assert_int_equal(a.status, 0);
    return a.set;
}

static void sets_are_created_listed_and_deleted(void **state)
{
    const struct rpc_context set = create_set(*state, "stage");
    assert_int_equal(REPLY_OF(*state, CreateGroupSet, .name = "STAGE").status,
                     ERR_OBJECT_ALREADY_EXISTS);
    struct cmrp_CreateGroupSetEnum all = {.cluster = open_cluster(*state)};
    CALL(*state, CreateGroupSetEnum, &all);
    assert_int_equal(all.list.count, 1);
    assert_string_equal(all.list.entries[0].name, "stage");
    struct cmrp_OpenGroupSet open = REPLY_OF(*state, OpenGroupSet, .name = "stage");
    EXPECT_OK(*state, DeleteGroupSet, .set = open.set);
    EXPECT_OK(*state, CloseGroupSet, .set = open.set);
    CALL(*state, OpenGroupSet, &open);
    assert_int_equal(open.status, ERR_GROUPSET_NOT_FOUND);
    create_set(*state, "stage"); /* the old handle is not this set's */
    assert_int_equal(RESULT_OF(*state, DeleteGroupSet, .set = set), ERR_GROUPSET_NOT_FOUND);
    assert_int_equal(RESULT_OF(*state, GroupSetControl, .set = set, .code = SET_GET_GROUPS),
                     ERR_GROUPSET_NOT_FOUND);
}

static void a_group_is_in_one_set(void **state)
{
    const struct rpc_context one = create_set(*state, "one"), two = create_set(*state, "two"),
                             gone = create_set(*state, "gone"), web = create_group(*state, "web");
    const struct rpc_context node = open_node(*state);
    EXPECT_OK(*state, MoveGroupToGroupSet, .set = one, .group = web);
    EXPECT_NAME("web", GroupSetControl, .set = one, .code = SET_GET_GROUPS);
    assert_int_equal(RESULT_OF(*state, AddGroupToGroupSet, .set = two, .group = web),
                     ERR_ALREADY_EXISTS);
    EXPECT_OK(*state, MoveGroupToGroupSet, .set = two, .group = web);
    EXPECT_NAME("", GroupSetControl, .set = one, .code = SET_GET_GROUPS);
    EXPECT_OK(*state, DeleteGroupSet, .set = gone);
    assert_int_equal(RESULT_OF(*state, MoveGroupToGroupSet, .set = gone, .group = web),
                     ERR_GROUPSET_NOT_FOUND);
    EXPECT_NAME("web", NodeGroupSetControl, .set = two, .host_node = node, .code = SET_GET_GROUPS);
    EXPECT_OK(*state, RemoveGroupFromGroupSet, .group = web);
    assert_int_equal(
        RESULT_OF(*state, AddGroupToGroupSetEx, .set = one, .group = web, .use_domains = 1),
        ERR_NOT_SUPPORTED);
    assert_non_null(strstr(((struct client *)*state)->arena.reason, "no fault domains"));
    EXPECT_OK(*state, AddGroupToGroupSetEx, .set = one, .group = web);
    EXPECT_NAME("web", GroupSetControl, .set = one, .code = SET_GET_GROUPS);
    EXPECT_OK(*state, DeleteGroup, .group = web);
    assert_int_equal(RESULT_OF(*state, MoveGroupToGroupSet, .set = one, .group = web),
                     ERR_GROUP_NOT_AVAILABLE);
}

static void sets_start_after_sets(void **state)
{
    const struct rpc_context early = create_set(*state, "early"), late = create_set(*state, "late");
    EXPECT_OK(*state, AddGroupSetDependency, .dependent = late, .provider = early);
    EXPECT_NAME("early", GroupSetControl, .set = late, .code = SET_GET_PROVIDER_SETS);
    EXPECT_OK(*state, RemoveGroupSetDependency, .dependent = late, .provider = early);
    EXPECT_NAME("", GroupSetControl, .set = late, .code = SET_GET_PROVIDER_SETS);
    EXPECT_OK(*state, SetGroupSetDependencyExpression, .dependent = early, .expression = "[late]");
    EXPECT_NAME("late", GroupSetControl, .set = early, .code = SET_GET_PROVIDER_SETS);
    static const struct {
        char *expression;
        uint32_t result;
        const char *provider;
    } cases[] = {{" \t", 0, ""},
                 {" ( [late] ) \t", 0, "late"},
                 {"[late] x", ERR_INVALID_PARAMETER, "late"},
                 {"", 0, ""}};
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        assert_int_equal(RESULT_OF(*state, SetGroupSetDependencyExpression, .dependent = early,
                                   .expression = cases[i].expression),
                         cases[i].result);
        EXPECT_NAME(cases[i].provider, GroupSetControl, .set = early,
                    .code = SET_GET_PROVIDER_SETS);
    }
}

static void groups_start_after_groups_and_sets(void **state)
{
    const struct rpc_context base = create_set(*state, "base"), db = create_group(*state, "db"),
                             shop = create_group(*state, "shop");
    EXPECT_OK(*state, SetGroupDependencyExpression, .dependent = shop, .expression = "[db]");
    EXPECT_OK(*state, AddGroupToGroupSetDependency, .dependent = shop, .provider = base);
    EXPECT_NAME("db", GroupControl, .group = shop, .code = GROUP_GET_PROVIDER_GROUPS);
    EXPECT_NAME("base", GroupControl, .group = shop, .code = GROUP_GET_PROVIDER_SETS);
    EXPECT_OK(*state, RemoveClusterGroupDependency, .dependent = shop, .provider = db);
    EXPECT_OK(*state, RemoveClusterGroupToGroupSetDependency, .dependent = shop, .provider = base);
    EXPECT_NAME("", GroupControl, .group = shop, .code = GROUP_GET_PROVIDER_GROUPS);
    EXPECT_NAME("", GroupControl, .group = shop, .code = GROUP_GET_PROVIDER_SETS);
    EXPECT_OK(*state, DeleteGroup, .group = db);
    assert_int_equal(
        RESULT_OF(*state, RemoveClusterGroupDependency, .dependent = shop, .provider = db),
        ERR_GROUP_NOT_AVAILABLE);
    assert_int_equal(
        RESULT_OF(*state, AddGroupToGroupSetDependency, .dependent = db, .provider = base),
        ERR_GROUP_NOT_AVAILABLE);
    assert_int_equal(
        RESULT_OF(*state, SetGroupDependencyExpression, .dependent = db, .expression = ""),
        ERR_GROUP_NOT_AVAILABLE);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(sets_are_created_listed_and_deleted),
        cmocka_unit_test(a_group_is_in_one_set),
        cmocka_unit_test(sets_start_after_sets),
        cmocka_unit_test(groups_start_after_groups_and_sets),
    };
    return cmocka_run_group_tests(tests, client_setup, client_teardown);
}
