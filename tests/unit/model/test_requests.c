/* SPDX-License-Identifier: MIT */
/* Requests for dependencies, the order of starts and properties, at both sides of each rule. */
#include "fixture.h"
#include "support/service.h"

#include <inttypes.h>

#define DEPEND(f, code, resource, text)                                                            \
    STEP(f, code, SET_DEPENDENCIES, .object_id = resource, DATA(text))
#define ORDER(f, code, later, earlier)                                                             \
    STEP(f, code, ADD_START_ORDER, .object_id = later, .parent_id = earlier)
#define JOIN(f, code, group, set)                                                                  \
    STEP(f, code, JOIN_GROUP_SET, .object_id = group, .parent_id = set)

static void expect_dependencies(const struct fixture *f, const char *resource, const char *expected)
{
    _cleanup_free_ char *text = dependency_expression(model_resource(f->m, resource));
    assert_string_equal(text, expected);
}

static void test_expressions(void **state)
{
    static const struct {
        const char *text, *result; /* the result is NULL if the text is malformed */
    } cases[] = {
        {"\t[a] or [b] OR [c] ", "([a] or [b] or [c])"},
        {" ", ""},
        {"([a] or [b]) or [c]", "([a] or [b] or [c])"},
        {"[a] and ([b] or [c])", "([a]) and ([b] or [c])"},
        {"(((((((((((((((([a]))))))))))))))))", "([a])"},
        {"((((((((((((((((([a])))))))))))))))))"},
        {"[a] or [b] and [c]"},
        {"[a] and [b] or [c]"},
        {"([a] and [b]) or [c]"},
        {"[c] or (([a] and [b]))"},
        {"[a] [b]"},
        {"x[a])"},
    };
    struct fixture *f = *state;
    assert_int_equal(create_resource(f, "web", "top"), 0);
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        DEPEND(f, cases[i].result ? 0 : ERR_INVALID_PARAMETER, "top", cases[i].text);
        if (cases[i].result)
            expect_dependencies(f, "top", cases[i].result);
    }
    /* The bytes behind the size are no part of the expression. */
    STEP(f, ERR_INVALID_PARAMETER, SET_DEPENDENCIES, .object_id = "top", .data = "([a])",
         .size = 4);
    STEP(f, 0, SET_DEPENDENCIES, .object_id = "top", .data = "[a]  and [b]", .size = 4);
    expect_dependencies(f, "top", "([a])");
    DEPEND(f, ERR_CIRCULAR_DEPENDENCY, "a", "[top] and [b]");
}

static void test_a_removed_provider_leaves_its_alternatives(void **state)
{
    static const char *const cases[][3] = {
        {"[a] and ([b] or [c])", "a", "([b] or [c])"},
        {"[a] and ([b] or [c])", "b", "([a] and [c])"},
        {"[a] and ([b] or [c])", "c", "([a] and [b])"},
        {"[a] or [b] or [c]", "b", "([a] or [c])"},
    };
    struct fixture *f = *state;
    assert_int_equal(create_resource(f, "web", "top"), 0);
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        DEPEND(f, 0, "top", cases[i][0]);
        STEP(f, 0, REMOVE_DEPENDENCY, .object_id = "top", .parent_id = cases[i][1]);
        expect_dependencies(f, "top", cases[i][2]);
    }
    record_state(f, "a", RESOURCE_ONLINE);
    record_state(f, "top", RESOURCE_ONLINE);
    STEP(f, ERR_RESOURCE_ONLINE, REMOVE_DEPENDENCY, .object_id = "top", .parent_id = "a");
    STEP(f, 0, REMOVE_DEPENDENCY, .object_id = "top", .parent_id = "c");
    STEP(f, ERR_CIRCULAR_DEPENDENCY, ADD_DEPENDENCY, .object_id = "top", .parent_id = "top");
}

static void test_dependencies_decide_which_resources_count_for_the_group(void **state)
{
    struct fixture *f = *state;
    STEP(f, 0, DELETE_RESOURCE, .object_id = "c");
    record_state(f, "a", RESOURCE_ONLINE);
    STEP(f, 0, ADD_DEPENDENCY, .object_id = "b", .parent_id = "a");
    assert_int_equal(group_state(f, "web"), GROUP_OFFLINE);
    STEP(f, 0, REMOVE_DEPENDENCY, .object_id = "b", .parent_id = "a");
    assert_int_equal(group_state(f, "web"), GROUP_PARTIAL_ONLINE);
    DEPEND(f, 0, "b", "[a]");
    assert_int_equal(group_state(f, "web"), GROUP_OFFLINE);
}

static void test_a_resource_that_moves_alone_loses_its_dependencies(void **state)
{
    struct fixture *f = *state;
    const struct resource *a = model_resource(f->m, "a"), *b = model_resource(f->m, "b");
    _cleanup_(dependencies_fini) struct dependencies d = {0};
    assert_int_equal(create_group(f, "other"), 0);
    DEPEND(f, 0, "b", "[a]");
    DEPEND(f, 0, "c", "[a] and [b]");
    _cleanup_(dependencies_fini) struct dependencies reported = {0};
    assert_int_equal(expression_parse(f->m, "[a]", 3, &reported), 0);
    RECORD(f, (model_record_group(f->m, b, model_group(f->m, "other")),
               model_record_dependencies(f->m, b, &reported)));
    expect_dependencies(f, "b", "");
    expect_dependencies(f, "c", "([a])");
    assert_int_equal(expression_parse(f->m, "[b]", 3, &d), 0);
    RECORD(f, model_record_dependencies(f->m, a, &d));
    expect_dependencies(f, "a", "");
}

static void test_limits_of_dependencies(void **state)
{
    _cleanup_(buffer_fini) struct buffer all = {0};
    struct fixture *f = *state;
    char name[16], before[16];
    f->is_strict = false;
    f->quiet = true;
    for (int i = 0; i < 201; i++) {
        snprintf(name, sizeof(name), "p%d", i);
        assert_int_equal(create_resource(f, "web", name), 0);
        buffer_printf(&all, "%s[%s]", i ? " and " : "", name);
        if (i >= 199)
            STEP(f, i < 200 ? 0 : ERR_DEPENDENCY_TREE_TOO_COMPLEX, SET_DEPENDENCIES,
                 .object_id = "a", .data = all.data, .size = all.size);
    }
    DEPEND(f, 0, "a", "");
    for (int i = 1; i <= 100; i++) { /* two chains, of 50 and of 51 resources */
        snprintf(before, sizeof(before), "p%d", i - 1);
        snprintf(name, sizeof(name), "p%d", i);
        if (i != 50)
            STEP(f, 0, ADD_DEPENDENCY, .object_id = name, .parent_id = before);
    }
    DEPEND(f, ERR_DEPENDENCY_TREE_TOO_COMPLEX, "p50", "[p49]");
    DEPEND(f, 0, "p50", "[p48]");
}

/* Creates sets "S1", "S2" and so on, each with one group "g1", "g2" and so on. */
static void create_sets(struct fixture *f, int count)
{
    for (int i = 1; i <= count; i++) {
        const char set[] = {'S', (char)('0' + i), 0}, id[] = {'#', set[1], 0},
                   group[] = {'g', set[1], 0};
        STEP(f, 0, CREATE_GROUP_SET, .new_id = id, .name = set);
        SET(f, 0, SET_GROUP_SET, NONE, set, DWORD_PROPERTY("IsGlobal", 0));
        assert_int_equal(create_group(f, group), 0);
        JOIN(f, 0, group, set);
    }
}

static void expect_earlier_groups(const struct fixture *f, const char *group, const char *expected)
{
    _cleanup_(start_order_fini) struct start_order order = {0};
    _cleanup_(buffer_fini) struct buffer names = {0};
    assert_int_equal(start_order_closure(f->m, model_group(f->m, group), &order), 0);
    for (size_t i = 0; i < order.groups.count; i++)
        buffer_printf(&names, "%s ", ((const struct object *)order.groups.items[i])->name);
    buffer_append_zero(&names, 1);
    assert_string_equal((char *)names.data, expected);
}

static void test_no_set_starts_after_itself(void **state)
{
    struct fixture *f = *state;
    assert_false(model_has_start_order(f->m));
    create_sets(f, 4);
    assert_true(model_has_start_order(f->m));
    JOIN(f, 0, "web", "S1");
    ORDER(f, 0, "S2", "S1");
    ORDER(f, 0, "S3", "S2");
    ORDER(f, ERR_CIRCULAR_DEPENDENCY, "S1", "S3");
    ORDER(f, ERR_CIRCULAR_DEPENDENCY, "S2", "S3");
    expect_earlier_groups(f, "g3", "g2 g1 web ");
    JOIN(f, 0, "web", NULL);
    ORDER(f, 0, "web", "g3");
    JOIN(f, ERR_CIRCULAR_DEPENDENCY, "web", "S1");
    STEP(f, ERR_GROUPSET_NOT_FOUND, SET_START_ORDER, .object_id = "S4", DATA("[g1]"));

    /* All other sets start after a global one. */
    SET(f, ERR_CIRCULAR_DEPENDENCY, SET_GROUP_SET, NONE, "S2", DWORD_PROPERTY("IsGlobal", 1));
    SET(f, 0, SET_GROUP_SET, NONE, "S4", DWORD_PROPERTY("IsGlobal", 1));
    expect_earlier_groups(f, "g1", "g4 ");
    expect_earlier_groups(f, "g4", "");
    SET(f, 0, SET_GROUP_SET, NONE, "S4", DWORD_PROPERTY("IsGlobal", 0));
    ORDER(f, 0, "g4", "web");
    SET(f, ERR_CIRCULAR_DEPENDENCY, SET_GROUP_SET, NONE, "S4", DWORD_PROPERTY("IsGlobal", 1));
    STEP(f, 0, DELETE_GROUP_SET, .object_id = "S2");
    assert_true(model_group_set(f->m, "S1") && model_group_set(f->m, "S3") &&
                model_group_set(f->m, "S4"));
    expect_earlier_groups(f, "g3", "");
}

static void test_settings_and_number_of_sets(void **state)
{
    struct fixture *f = *state;
    char name[16];
    STEP(f, ERR_INVALID_PARAMETER, CREATE_GROUP_SET, .name = "S");
    STEP(f, ERR_INVALID_PARAMETER, CREATE_GROUP_SET, .name = "S", .new_id = "");
    STEP(f, 0, CREATE_GROUP_SET, .name = "S", .new_id = "#");
    assert_true(model_has_start_order(f->m));
    STEP(f, ERR_OBJECT_ALREADY_EXISTS, CREATE_GROUP_SET, .name = "T", .new_id = "#");
    for (uint32_t n = 0; n <= 5; n++)
        SET(f, n >= 1 && n <= 4 ? 0 : ERR_INVALID_PARAMETER, SET_GROUP_SET, NONE, "S",
            DWORD_PROPERTY("StartupSetting", n));
    assert_int_equal(group_set_number(model_group_set(f->m, "S"), "StartupSetting"), 4);
    SET(f, 0, SET_GROUP_SET, NONE, "S", {.name = "StartupSetting", .format = PROPERTY_BINARY});
    assert_int_equal(group_set_number(model_group_set(f->m, "S"), "StartupSetting"), 1);
    SET(f, 0, SET_GROUP_SET, NONE, "S", DWORD_PROPERTY("StartupSetting", 4));
    SET(f, ERR_INVALID_PARAMETER, SET_GROUP_SET, NONE, "S", DWORD_PROPERTY("IsGlobal", 2));
    SET(f, ERR_INVALID_PARAMETER, SET_GROUP_SET, NONE, "S", TEXT_PROPERTY("StartupDelay", "1"));
    SET(f, ERR_INVALID_PARAMETER, SET_GROUP_SET, NONE, "S", DWORD_PROPERTY("Unknown", 1));
    SET(f, ERR_GROUPSET_NOT_FOUND, SET_GROUP_SET, NONE, "T", DWORD_PROPERTY("IsGlobal", 1));
    STEP(f, ERR_INSUFFICIENT_BUFFER, SET_GROUP_SET, .object_id = "S", DATA("ab"));
    STEP(f, ERR_INVALID_DATA, SET_GROUP_SET, .object_id = "S", DATA("no list"));

    fixture_begin(f, REASON_REQUEST); /* one transaction, because each would store all sets */
    f->is_strict = false;
    for (int i = 2; i <= 1001; i++) {
        snprintf(name, sizeof(name), "%d", i);
        assert_int_equal(model_apply(f->m, &(struct model_command){.kind = COMMAND_CREATE_GROUP_SET,
                                                                   .new_id = name,
                                                                   .name = name}),
                         i <= 1000 ? 0 : ERR_NOT_ENOUGH_QUOTA);
    }
    fixture_end(f, 0);
}

static void test_lists_of_ids_have_a_limit(void **state)
{
    static char id[37000]; /* as long as the ids of 1000 groups */
    struct fixture *f = *state;
    memset(id, 'x', sizeof(id) - 1);
    STEP(f, 0, CREATE_GROUP, .new_id = id, .name = "long");
    STEP(f, 0, CREATE_GROUP_SET, .new_id = "#", .name = "S");
    f->is_strict = false;
    JOIN(f, 0, "long", "S");
    JOIN(f, ERR_NOT_ENOUGH_QUOTA, "Cluster Group", "S");
    ORDER(f, 0, "web", "long");
    ORDER(f, ERR_DEPENDENCY_TREE_TOO_COMPLEX, "web", "Cluster Group");
    STEP(f, 0, SET_START_ORDER, .object_id = "web", DATA("[long]"));
    STEP(f, ERR_DEPENDENCY_TREE_TOO_COMPLEX, SET_START_ORDER, .object_id = "web",
         DATA("[long] and [Cluster Group]"));
}

static void test_names_and_ids_of_new_objects(void **state)
{
    struct fixture *f = *state;
    char name[258] = "";
    for (int is_resource = 0; is_resource <= 1; is_resource++) {
        const char *const ids[] = {NULL, "", "\xff", is_resource ? "r-2" : "g-1", "new"};
        for (size_t i = 0; i < ARRAY_SIZE(ids); i++) {
            const struct model_command in = {.kind = is_resource ? COMMAND_CREATE_RESOURCE
                                                                 : COMMAND_CREATE_GROUP,
                                             .new_id = ids[i],
                                             .name = "n",
                                             .parent_id = "web",
                                             .type_name = "Dummy",
                                             .number = 1};
            assert_int_equal(fixture_step(f, &in), i < 3    ? ERR_INVALID_PARAMETER
                                                   : i == 3 ? ERR_OBJECT_ALREADY_EXISTS
                                                            : 0);
        }
    }
    assert_int_equal(model_resource(f->m, "n")->flags, 1);
    assert_null(model_object(f->m, OBJECT_GROUP, "NEW"));
    memset(name, 'n', 257);
    STEP(f, ERR_FILENAME_EXCED_RANGE, RENAME_GROUP, .object_id = "web", .name = name);
    STEP(f, 0, RENAME_GROUP, .object_id = "web", .name = name + 1);
    STEP(f, ERR_INVALID_FUNCTION, ONLINE_RESOURCE, .object_id = "a"); /* only an engine decides */
    STEP(f, ERR_INVALID_FUNCTION, ONLINE_GROUP, .object_id = "g-1");
    STEP(f, ERR_INVALID_PARAMETER, NONE);
    STEP(f, ERR_INVALID_PARAMETER, KIND_COUNT);
    assert_string_equal(command_name(COMMAND_NONE), "unknown");
    assert_string_equal(command_name(COMMAND_KIND_COUNT), "unknown");
}

static void test_lists_keep_the_order_of_creation(void **state)
{
    struct fixture *f = *state;
    const struct group *g = model_group(f->m, "web");
    assert_int_equal(create_group(f, "other"), 0);
    STEP(f, 0, CHANGE_RESOURCE_GROUP, .object_id = "b", .parent_id = "other");
    STEP(f, 0, CHANGE_RESOURCE_GROUP, .object_id = "b", .parent_id = "web");
    for (size_t i = 0; i < 3; i++)
        assert_int_equal(((const struct object *)g->resources.items[i])->name[0], 'a' + i);
}

static void test_possible_owners(void **state)
{
    struct fixture *f = *state;
    STEP(f, 0, NODE_SEEN, .object_id = "2", .name = "n2");
    STEP(f, 0, NODE_SEEN, .object_id = "30", .name = "n3");
    forget_log(f);
    STEP(f, 0, REMOVE_POSSIBLE_OWNER, .object_id = "a", .parent_id = "30");
    STEP(f, 0, REMOVE_POSSIBLE_OWNER, .object_id = "a", .parent_id = "1");
    record_state(f, "a", RESOURCE_ONLINE);
    STEP(f, 0, ADD_POSSIBLE_OWNER, .object_id = "a", .parent_id = "1");
    EXPECT(f, "resource.possible-owners a 1,2,30>1,2 request",
           "resource.possible-owners a 1,2>2 request", "resource.state a Offline>Online engine",
           "group.state web Offline>PartialOnline engine",
           "resource.possible-owners a 2>1,2 request");
    STEP(f, ERR_RESOURCE_NOT_FOUND, ADD_POSSIBLE_OWNER, .object_id = "x", .parent_id = "1");
    STEP(f, ERR_CLUSTER_NODE_NOT_FOUND, ADD_POSSIBLE_OWNER, .object_id = "a", .parent_id = "4");
}

static void test_preferred_owners_are_one_list_of_a_group(void **state)
{
    const struct property owners = {
        .name = PREFERRED_OWNERS, .format = PROPERTY_MULTI_SZ, .data = "1", .size = 2};
    struct fixture *f = *state;
    const struct property two = {
        .name = PREFERRED_OWNERS, .format = PROPERTY_MULTI_SZ, .data = "2\0001", .size = 4};
    const struct property common = {
        .name = "AntiAffinityClassNames", .format = PROPERTY_MULTI_SZ, .data = "1", .size = 2};
    for (int again = 0; again < 2; again++)
        SET(f, 0, SET_LIST, GROUP, "web", two);
    SET(f, 0, SET_LIST, GROUP, "web", owners);
    EXPECT(f, "group.preferred-owners web ->2,1 request",
           "group.preferred-owners web 2,1>1 request");
    assert_null(
        property_text(f, &model_group(f->m, "web")->o, PROPERTIES_COMMON, PREFERRED_OWNERS));
    SET(f, ERR_INVALID_PARAMETER, SET_COMMON_PROPERTIES, GROUP, "web", owners);
    SET(f, ERR_INVALID_PARAMETER, SET_LIST, GROUP, "web", common);
    SET(f, ERR_GROUP_NOT_FOUND, SET_LIST, GROUP, "x", owners);
    SET(f, ERR_INVALID_PARAMETER, SET_LIST, RESOURCE, "a", owners);
    SET(f, ERR_INVALID_PARAMETER, SET_LIST, QUORUM, "a", owners);
    SET(f, ERR_INVALID_PARAMETER, SET_LIST, GROUP, "web", owners, DWORD_PROPERTY("More", 1));
    SET(f, ERR_INVALID_PARAMETER, SET_LIST, GROUP, "web", TEXT_PROPERTY(PREFERRED_OWNERS, "1"));
    STEP(f, ERR_INVALID_DATA, SET_LIST, .object_type = OBJECT_GROUP, .object_id = "web",
         DATA("no list"));
}

static void test_maintenance(void **state)
{
    static const char on[16] = {1, 0, 0, 0, 1}, off[16] = {0}, other_type[16] = {1, 0, 0, 0, 2};
    struct fixture *f = *state;
    const struct resource *a = model_resource(f->m, "a");
    STEP(f, ERR_INVALID_STATE, SET_MAINTENANCE, .object_id = "a", .data = on, .size = 4);
    record_state(f, "a", RESOURCE_ONLINE);
    model_record_verified(f->m, a, false);
    STEP(f, ERR_INVALID_STATE, SET_MAINTENANCE, .object_id = "a", .data = on, .size = 4);
    model_record_verified(f->m, a, true);
    STEP(f, ERR_CALL_NOT_IMPLEMENTED, SET_MAINTENANCE, .object_id = "a", .data = other_type,
         .size = 16);
    STEP(f, ERR_RESOURCE_NOT_FOUND, SET_MAINTENANCE, .object_id = "x", .data = on, .size = 4);
    for (size_t again = 0; again < 2; again++) {
        STEP(f, 0, SET_MAINTENANCE, .object_id = "a", .data = on, .size = 16);
        assert_int_equal(f->stored, !again);
        assert_string_equal(a->o.detail, "in maintenance: it is not checked");
    }
    STEP(f, 0, SET_MAINTENANCE, .object_id = "a", .data = on, .size = 4);
    STEP(f, 0, SET_MAINTENANCE, .object_id = "a", .data = off, .size = 16);
    assert_true(!a->in_maintenance && !a->o.detail);
    STEP(f, 0, SET_QUORUM_RESOURCE, .object_id = "a");
    STEP(f, ERR_CLUSTER_INVALID_REQUEST, SET_MAINTENANCE, .object_id = "a", .data = on, .size = 4);
}

static void test_common_properties_return_to_their_defaults(void **state)
{
    struct fixture *f = *state;
    const struct object *a = &model_resource(f->m, "a")->o;
    SET(f, 0, SET_COMMON_PROPERTIES, RESOURCE, "a", DWORD_PROPERTY("restartdelay", 7),
        TEXT_PROPERTY("Description", ""), TEXT_PROPERTY("Type", "DUMMY"),
        DEFAULT_PROPERTY("RestartPeriod"), DEFAULT_PROPERTY("MaximumMonitors"));
    SET(f, 0, SET_COMMON_PROPERTIES, RESOURCE, "a", DEFAULT_PROPERTY("RestartDelay"),
        DWORD_PROPERTY("PersistentState", 1));
    SET(f, 0, SET_COMMON_PROPERTIES, RESOURCE, "a", DWORD_PROPERTY("PersistentState", 0));
    EXPECT(f, "resource.common-property a RestartDelay=500>RestartDelay=7 request",
           "resource.common-property a "
           "RestartDelay=7,PersistentState=0>RestartDelay=500,PersistentState=1 request",
           "resource.common-property a PersistentState=1>PersistentState=0 request");
    assert_string_equal(property_text(f, a, PROPERTIES_COMMON, "Type"), "Dummy");
    assert_null(property_text(f, a, PROPERTIES_COMMON, "MonitorProcessId"));
    assert_null(property_text(f, a, PROPERTIES_COMMON, "MaximumMonitors"));
    SET(f, ERR_INVALID_PARAMETER, SET_COMMON_PROPERTIES, RESOURCE, "a",
        DWORD_PROPERTY("PendingTimeout", 9), DWORD_PROPERTY("RestartDelay", 1));
    SET(f, 0, SET_COMMON_PROPERTIES, RESOURCE, "a", DWORD_PROPERTY("PendingTimeout", 10));
    assert_int_equal(model_validate_properties(f->m, a, PROPERTIES_COMMON_READ_ONLY, "\0\0\0", 4),
                     ERR_INVALID_PARAMETER);
}

static void test_private_properties_of_a_running_resource(void **state)
{
    struct fixture *f = *state;
    STEP(f, 0, DEFINE_TYPE,
         DATA("{\"name\":\"Dummy\",\"properties\":[{\"name\":\"Now\",\"format\":\"dword\","
              "\"default\":5,\"at_once\":true},"
              "{\"name\":\"Path\",\"format\":\"expand-sz\"},{\"name\":\"Text\",\"format\":\"sz\"}]"
              "}"));
    record_state(f, "a", RESOURCE_ONLINE);
    forget_log(f);
    SET(f, 0, SET_PRIVATE_PROPERTIES, RESOURCE, "a", DWORD_PROPERTY("Now", 6));
    SET(f, 0, SET_PRIVATE_PROPERTIES, RESOURCE, "a", DWORD_PROPERTY("Now", 5));
    SET(f, 0, SET_PRIVATE_PROPERTIES, RESOURCE, "a", DEFAULT_PROPERTY("Now"),
        DEFAULT_PROPERTY("Other"));
    SET(f, ERR_RESOURCE_PROPERTIES_STORED, SET_PRIVATE_PROPERTIES, RESOURCE, "a",
        DWORD_PROPERTY("Other", 1));
    SET(f, ERR_RESOURCE_PROPERTIES_STORED, SET_PRIVATE_PROPERTIES, RESOURCE, "a",
        DEFAULT_PROPERTY("Other"));
    EXPECT(f, "resource.private-property a Now=5>Now=6 request",
           "resource.private-property a Now=6>Now=5 request",
           "resource.private-property a >Other=1 request",
           "resource.private-property a Other=1> request");
    record_state(f, "a", RESOURCE_FAILED);
    SET(f, 0, SET_PRIVATE_PROPERTIES, RESOURCE, "a", TEXT_PROPERTY("Path", "/"),
        {.name = "Text", .format = PROPERTY_EXPAND_SZ, .data = "x", .size = 2});
    SET(f, ERR_INVALID_DATA, SET_PRIVATE_PROPERTIES, RESOURCE, "a", DWORD_PROPERTY("Text", 1));
}

/* Returns the reason why this property is refused or causes a warning, or "". */
static const char *complaint(const struct fixture *f, const void *object, struct property p)
{
    static char text[256];
    const struct property_table t = {.items = &p, .count = 1};
    _cleanup_(buffer_fini) struct buffer list = {0};
    _cleanup_free_ char *reason = NULL;
    assert_int_equal(property_list_encode(&t, &list), 0);
    const uint32_t code = model_check_documented(
        f->m, object, p.format == PROPERTY_SZ ? PROPERTIES_PRIVATE : PROPERTIES_COMMON, list.data,
        list.size, &reason);
    assert_int_equal(code, reason && p.format == PROPERTY_SZ ? ERR_INVALID_PARAMETER : 0);
    snprintf(text, sizeof(text), "%s", reason ? reason : "");
    return text;
}

static void test_documented_values(void **state)
{
    static const struct {
        char *text;
        bool is_address, is_mask;
    } texts[] = {
        {"128", false, true},
        {"129", false, false},
        {"0024", false, false},
        {"255.255.0.0", true, true},
        {"255.0.255.0", true, false},
        {"255.255.255.000", false, true},
        {"255.255.255.0000", false, false},
        {"255.255.256.0", false, false},
        {"255.255.255", false, false},
        {"255.255.255.0.", false, false},
        {"192.0.2.1/24", true, false},
        {"192.0.2.1/", true, false},
        {"24 ", false, true},
        {"24 bits", false, false},
        {"", true, true},
        {"0000:0000:0000:0000:0000:ffff:255.255.255.255", true, false},
        {"0000:0000:0000:0000:0000:ffff:255.255.255.2555", false, false},
    };
    struct fixture *f = *state;
    const struct group *g = model_group(f->m, "web");
    const struct resource *a = model_resource(f->m, "a");
    STEP(f, 0, DEFINE_TYPE,
         DATA("{\"name\":\"Dummy\",\"properties\":[{\"name\":\"A\",\"format\":\"sz\",\"content\":"
              "\"address\"},"
              "{\"name\":\"M\",\"format\":\"sz\",\"content\":\"netmask\"}]}"));
    for (size_t i = 0; i < ARRAY_SIZE(texts); i++) {
        assert_int_equal(!*complaint(f, a, (struct property)TEXT_PROPERTY("A", texts[i].text)),
                         texts[i].is_address);
        assert_int_equal(!*complaint(f, a, (struct property)TEXT_PROPERTY("M", texts[i].text)),
                         texts[i].is_mask);
    }
    assert_string_equal(complaint(f, a, (struct property)TEXT_PROPERTY("A", "x")),
                        "A: 'x' is not an IP address");
    assert_string_equal(complaint(f, a, (struct property)TEXT_PROPERTY("M", "x")),
                        "M: 'x' is not a netmask, such as 24 or 255.255.255.0");
    assert_string_equal(complaint(f, g, (struct property)DWORD_PROPERTY("Priority", 3001)),
                        "Priority is 3001, but Windows accepts only 0 to 3000");
    assert_string_equal(complaint(f, a, (struct property)DEFAULT_PROPERTY("Priority")), "");
    assert_string_equal(complaint(f, a, (struct property)DWORD_PROPERTY("Priority", 3001)), "");
    SET(f, 0, SET_COMMON_PROPERTIES, GROUP, "web", DWORD_PROPERTY("Priority", 3001));
    assert_string_equal(complaint(f, g, (struct property)DWORD_PROPERTY("Priority", 3001)), "");
}

static const struct object *first_object(const struct fixture *f, const char *type_name)
{
    for (enum object_type type = OBJECT_GROUP; type <= OBJECT_NODE; type++)
        if (strcmp(object_type_name(type), type_name) == 0)
            return map_first(model_objects(f->m, type))->value;
    return &model_cluster(f->m)->o;
}

static bool is_accepted(const struct fixture *f, const struct object *o, struct property p)
{
    _cleanup_(buffer_fini) struct buffer list = {0};
    assert_int_equal(property_list_encode(&(struct property_table){.items = &p, .count = 1}, &list),
                     0);
    return model_validate_properties(f->m, o, PROPERTIES_COMMON, list.data, list.size) == 0;
}

/* Checks the default of a property, and the numbers at both sides of each limit. */
static void check_line_of_numbers(const struct fixture *f, const char *line)
{
    _cleanup_(property_table_fini) struct property_table all = {0};
    char type[32], name[64];
    uint64_t usual, limits[4] = {0, 0, 0, UINT64_MAX};
    const int count =
        sscanf(line, "%31s %63s %" SCNu64 " %" SCNu64 " %" SCNu64 " %" SCNu64 " %" SCNu64, type,
               name, &usual, &limits[0], &limits[1], &limits[2], &limits[3]) -
        3;
    const struct object *o = first_object(f, type);
    assert_true(count >= 2);
    assert_int_equal(model_properties(f->m, o, PROPERTIES_COMMON, &all), 0);
    assert_non_null(property_find(&all, name));
    struct property p = *property_find(&all, name);
    if (p.number != usual)
        fail_msg("the default is %" PRIu64 ": %s", p.number, line);
    for (int i = 0; i < 3 * count; i++) {
        p.number = (limits[i / 3] + (uint64_t)(i % 3) - 1) &
                   (p.format == PROPERTY_DWORD ? UINT32_MAX : UINT64_MAX);
        const bool is_switched_off = p.number == 0 && strstr(name, "PollInterval");
        const bool is_allowed =
            p.number == usual || (p.number >= limits[0] && p.number <= limits[1]);
        const bool is_documented = p.number == usual || is_switched_off ||
                                   (p.number >= limits[2] && p.number <= limits[3]);
        if (is_accepted(f, o, p) != is_allowed ||
            (p.number != UINT32_MAX && !*complaint(f, o, p) != is_documented))
            fail_msg("%" PRIu64 ": %s", p.number, line);
    }
}

static void test_defaults_and_limits_of_all_numbers(void **state)
{
    struct fixture *f = *state;
    FILE *file = fopen(source_path("tests/unit/model/numbers.txt"), "re");
    char line[256];
    assert_non_null(file);
    STEP(f, 0, NETWORK_SEEN, .new_id = "N", .name = "lan");
    STEP(f, 0, DEFINE_TYPE, DATA("{\"name\":\"Dummy\"}"));
    while (fgets(line, sizeof(line), file))
        if (line[0] != '#')
            check_line_of_numbers(f, line);
    fclose(file);
}

static void test_only_a_resource_that_is_down_can_lack_a_provider(void **state)
{
    static const struct {
        const char *text;
        bool is_enough; /* while only "a" is online */
    } cases[] = {
        {"[a]", true},
        {"[b]", false},
        {"[a] and [b]", false},
        {"[b] and [a]", false},
        {"[b] or [a]", true},
        {"[a] or [b] or [c]", true},
        {"[b] or [c]", false},
        {"([b] or [c]) and [a]", false},
        {"[a] and ([b] or [c])", false},
        {"", true},
    };
    static const enum resource_state states[] = {RESOURCE_ONLINE, RESOURCE_ONLINE_PENDING,
                                                 RESOURCE_FAILED};
    struct fixture *f = *state;

    f->is_strict = false;
    assert_int_equal(create_resource(f, "web", "top"), 0);
    record_state(f, "a", RESOURCE_ONLINE);
    record_state(f, "c", RESOURCE_ONLINE_PENDING);
    /* Those that it has are never refused, so two programs can make the same change. */
    DEPEND(f, 0, "top", "[c]");
    record_state(f, "top", RESOURCE_ONLINE_PENDING);
    DEPEND(f, 0, "top", "[c]");
    DEPEND(f, 0, "top", "");
    for (size_t k = 0; k < ARRAY_SIZE(states); k++) {
        const uint32_t refusal = states[k] == RESOURCE_FAILED ? 0 : ERR_RESOURCE_ONLINE;
        record_state(f, "top", states[k]);
        for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
            DEPEND(f, cases[i].is_enough ? 0 : refusal, "top", cases[i].text);
        STEP(f, 0, ADD_DEPENDENCY, .object_id = "top", .parent_id = "a");
        STEP(f, refusal, ADD_DEPENDENCY, .object_id = "top", .parent_id = "c");
        STEP(f, refusal, DELETE_RESOURCE, .object_id = "top");
    }
}

static void test_names_in_expressions(void **state)
{
    char longest[1 + 3 * 256 + 2] = "[";
    struct fixture *f = *state;

    assert_int_equal(create_resource(f, "web", "x] or [y"), 0);
    DEPEND(f, 0, "a", "[x] or [y] or [r-3]");
    expect_dependencies(f, "a", "([x] or [y] or [b])");
    DEPEND(f, ERR_DEPENDENCY_ALREADY_EXISTS, "a", "[b] or [r-3]");
    DEPEND(f, ERR_RESOURCE_NOT_FOUND, "a", "[]");
    DEPEND(f, ERR_RESOURCE_NOT_FOUND, "a", "[none] and [b]");
    DEPEND(f, ERR_INVALID_PARAMETER, "a", "[b] and [c");
    for (size_t i = 0; i < 256; i++)
        memcpy(longest + 1 + 3 * i, "\xe2\x82\xac", 4);
    STEP(f, 0, RENAME_RESOURCE, .object_id = "c", .name = longest + 1);
    longest[1 + 3 * 256] = ']';
    DEPEND(f, 0, "a", longest);
}

static void test_only_providers_that_come_or_go_have_an_event(void **state)
{
    struct fixture *f = *state;
    const struct resource *a = model_resource(f->m, "a"), *b = model_resource(f->m, "b");
    _cleanup_(dependencies_fini) struct dependencies d = {0};

    DEPEND(f, 0, "a", "[b]");
    forget_log(f);
    DEPEND(f, 0, "a", "[c]");
    DEPEND(f, 0, "a", "([c])");
    DEPEND(f, 0, "a", "[c] and [b]");
    DEPEND(f, 0, "a", "[c] or [b]");
    RECORD(f, model_record_independence(f->m, a, model_resource(f->m, "c")));
    assert_int_equal(expression_parse(f->m, "[a] or [c]", 10, &d), 0);
    RECORD(f, model_record_dependencies(f->m, b, &d)); /* "a" would close a circle */
    EXPECT(f, "resource.dependencies a '([b])'>'([c])' request",
           "resource.dependents b r-2> request", "resource.dependents c >r-2 request",
           "resource.dependencies a '([c])'>'([c] and [b])' request",
           "resource.dependents b >r-2 request",
           "resource.dependencies a '([c] and [b])'>'([c] or [b])' request",
           "resource.dependencies a '([c] or [b])'>'([b])' engine",
           "resource.dependents c r-2> engine", "resource.dependencies b ''>'([c])' engine",
           "resource.dependents c >r-3 engine");
    STEP(f, ERR_DEPENDENCY_NOT_ALLOWED, SET_QUORUM_RESOURCE, .object_id = "b");
    RECORD(f, model_record_group(f->m, a, a->group));
    assert_int_equal(f->stored, 0);
}

static void test_each_missing_object_has_its_code(void **state)
{
    static const struct {
        enum command_kind kind;
        const char *object, *parent;
        uint32_t code;
    } cases[] = {
        {COMMAND_SET_QUORUM_RESOURCE, "x", NULL, ERR_RESOURCE_NOT_FOUND},
        {COMMAND_DELETE_GROUP, "x", NULL, ERR_GROUP_NOT_FOUND},
        {COMMAND_RENAME_GROUP, "x", NULL, ERR_GROUP_NOT_FOUND},
        {COMMAND_DELETE_RESOURCE, "x", NULL, ERR_RESOURCE_NOT_FOUND},
        {COMMAND_RENAME_RESOURCE, "x", NULL, ERR_RESOURCE_NOT_FOUND},
        {COMMAND_ADD_DEPENDENCY, "x", "a", ERR_RESOURCE_NOT_FOUND},
        {COMMAND_ADD_DEPENDENCY, "a", "x", ERR_RESOURCE_NOT_FOUND},
        {COMMAND_REMOVE_DEPENDENCY, "x", "a", ERR_RESOURCE_NOT_FOUND},
        {COMMAND_REMOVE_DEPENDENCY, "a", "x", ERR_RESOURCE_NOT_FOUND},
        {COMMAND_SET_DEPENDENCIES, "x", NULL, ERR_RESOURCE_NOT_FOUND},
        {COMMAND_CHANGE_RESOURCE_GROUP, "x", "web", ERR_RESOURCE_NOT_FOUND},
        {COMMAND_CHANGE_RESOURCE_GROUP, "a", "x", ERR_GROUP_NOT_FOUND},
        {COMMAND_DELETE_GROUP_SET, "x", NULL, ERR_GROUPSET_NOT_FOUND},
        {COMMAND_JOIN_GROUP_SET, "x", NULL, ERR_GROUP_NOT_FOUND},
        {COMMAND_JOIN_GROUP_SET, "web", "x", ERR_GROUPSET_NOT_FOUND},
        {COMMAND_JOIN_GROUP_SET, "web", "", ERR_GROUPSET_NOT_FOUND},
        {COMMAND_ADD_START_ORDER, "x", "web", ERR_GROUPSET_NOT_FOUND},
        {COMMAND_ADD_START_ORDER, "web", "x", ERR_GROUPSET_NOT_FOUND},
        {COMMAND_SET_START_ORDER, "x", NULL, ERR_GROUPSET_NOT_FOUND},
        {COMMAND_PAUSE_NODE, "x", NULL, ERR_CLUSTER_NODE_NOT_FOUND},
        {COMMAND_RESUME_NODE, "x", NULL, ERR_CLUSTER_NODE_NOT_FOUND},
        {COMMAND_NODE_STOPPED, "x", NULL, ERR_CLUSTER_NODE_NOT_FOUND},
        {COMMAND_NODE_GONE, "x", NULL, ERR_CLUSTER_NODE_NOT_FOUND},
        {COMMAND_NETWORK_GONE, "x", NULL, ERR_CLUSTER_NETWORK_NOT_FOUND},
        {COMMAND_RENAME_NETWORK, "x", NULL, ERR_CLUSTER_NETWORK_NOT_FOUND},
        {COMMAND_NETINTERFACE_GONE, "x", NULL, ERR_CLUSTER_NETINTERFACE_NOT_FOUND},
        {COMMAND_SET_KEY_SECURITY, "x", NULL, ERR_FILE_NOT_FOUND},
    };

    for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
        if (request2(*state, cases[i].kind, cases[i].object, cases[i].parent) != cases[i].code)
            fail_msg("case %zu", i);
}

static void test_rules_of_the_start_order(void **state)
{
    struct fixture *f = *state;
    _cleanup_(property_table_fini) struct property_table t = {0};

    ORDER(f, 0, "web", "Cluster Group");
    assert_true(model_has_start_order(f->m));
    STEP(f, 0, REMOVE_START_ORDER, .object_id = "web", .parent_id = "Cluster Group");
    expect_earlier_groups(f, "web", "");
    create_sets(f, 3);
    assert_int_equal(group_set_properties(model_group_set(f->m, "s1"), &t), 0);
    assert_true(t.count == 4 && property_find(&t, "StartupCount")->number == UINT32_MAX &&
                property_find(&t, "StartupDelay")->number == 20 &&
                property_find(&t, "StartupSetting")->number == 1);
    ORDER(f, ERR_INVALID_PARAMETER, "S1", "web");
    ORDER(f, ERR_CIRCULAR_DEPENDENCY, "g1", "S1");
    JOIN(f, ERR_OBJECT_IN_LIST, "g1", "S1");
    STEP(f, ERR_INVALID_NAME, CREATE_GROUP_SET, .new_id = "#4", .name = "");
    STEP(f, 0, CREATE_GROUP_SET, .new_id = "#4", .name = "empty");
    ORDER(f, ERR_CIRCULAR_DEPENDENCY, "empty", "#4");
    STEP(f, ERR_CIRCULAR_DEPENDENCY, SET_START_ORDER, .object_id = "empty",
         DATA("[S1] and [empty]"));
    STEP(f, 0, SET_START_ORDER, .object_id = "S2", DATA("[S3] and [empty]"));
    STEP(f, 0, SET_START_ORDER, .object_id = "web", DATA("[g1] and [S2]"));
    STEP(f, ERR_INVALID_PARAMETER, SET_START_ORDER, .object_id = "web", DATA("[g1] and"));
    STEP(f, ERR_CIRCULAR_DEPENDENCY, SET_START_ORDER, .object_id = "g3", DATA("[web]"));
    expect_earlier_groups(f, "web", "g1 g2 g3 ");
    STEP(f, 0, DELETE_GROUP, .object_id = "g1");
    JOIN(f, 0, "g3", "");
    expect_earlier_groups(f, "web", "g2 ");
}

static void test_only_an_offline_resource_changes_to_a_group_on_another_node(void **state)
{
    struct fixture *f = *state;

    STEP(f, 0, NODE_SEEN, .object_id = "2", .name = "n2");
    STEP(f, 0, CREATE_GROUP, .new_id = "g", .name = "there", .actor.node = "n2");
    STEP(f, 0, CHANGE_RESOURCE_GROUP, .object_id = "a", .parent_id = "there");
    STEP(f, 0, CHANGE_RESOURCE_GROUP, .object_id = "a", .parent_id = "web");
    record_state(f, "a", RESOURCE_ONLINE_PENDING);
    STEP(f, ERR_HOST_NODE_NOT_GROUP_OWNER, CHANGE_RESOURCE_GROUP, .object_id = "a",
         .parent_id = "there");
    STEP(f, ERR_INVALID_STATE, REMOVE_POSSIBLE_OWNER, .object_id = "a", .parent_id = "1");
    STEP(f, 0, REMOVE_POSSIBLE_OWNER, .object_id = "a", .parent_id = "2");
    STEP(f, ERR_CLUSTER_NODE_NOT_FOUND, REMOVE_POSSIBLE_OWNER, .object_id = "a", .parent_id = "2");
    RECORD(f, model_record_excluded(f->m, model_resource(f->m, "a"), "2", 2));
    assert_int_equal(f->stored, 0);
    RECORD(f, model_record_excluded(f->m, model_resource(f->m, "b"), "", 0));
    assert_int_equal(f->stored, 0);
    record_state(f, "a", RESOURCE_ONLINE);
    STEP(f, ERR_INVALID_STATE, REMOVE_POSSIBLE_OWNER, .object_id = "a", .parent_id = "1");
    record_state(f, "a", RESOURCE_FAILED);
    STEP(f, 0, REMOVE_POSSIBLE_OWNER, .object_id = "a", .parent_id = "1");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        STRICT_TEST(test_expressions),
        STRICT_TEST(test_a_removed_provider_leaves_its_alternatives),
        STRICT_TEST(test_dependencies_decide_which_resources_count_for_the_group),
        STRICT_TEST(test_a_resource_that_moves_alone_loses_its_dependencies),
        STRICT_TEST(test_limits_of_dependencies),
        STRICT_TEST(test_no_set_starts_after_itself),
        STRICT_TEST(test_settings_and_number_of_sets),
        STRICT_TEST(test_lists_of_ids_have_a_limit),
        STRICT_TEST(test_names_and_ids_of_new_objects),
        STRICT_TEST(test_lists_keep_the_order_of_creation),
        STRICT_TEST(test_possible_owners),
        STRICT_TEST(test_preferred_owners_are_one_list_of_a_group),
        STRICT_TEST(test_maintenance),
        STRICT_TEST(test_common_properties_return_to_their_defaults),
        STRICT_TEST(test_private_properties_of_a_running_resource),
        STRICT_TEST(test_documented_values),
        STRICT_TEST(test_defaults_and_limits_of_all_numbers),
        STRICT_TEST(test_only_a_resource_that_is_down_can_lack_a_provider),
        STRICT_TEST(test_names_in_expressions),
        STRICT_TEST(test_only_providers_that_come_or_go_have_an_event),
        STRICT_TEST(test_each_missing_object_has_its_code),
        STRICT_TEST(test_rules_of_the_start_order),
        STRICT_TEST(test_only_an_offline_resource_changes_to_a_group_on_another_node),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
