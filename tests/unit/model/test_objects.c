/* SPDX-License-Identifier: MIT */
/* The events of the usual requests. test_requests.c has the limits of their rules. */
#include "fixture.h"

static void test_the_cluster_is_renamed_and_keeps_its_group(void **state)
{
    struct fixture *f = *state;
    STEP(f, ERR_ALREADY_EXISTS, FORM_CLUSTER, .new_id = "c0", .name = "lab");
    STEP(f, ERR_CORE_RESOURCE, DELETE_GROUP, .object_id = "Cluster Group");
    STEP(f, ERR_RESOURCE_PROPERTIES_STORED, SET_CLUSTER_NAME, .name = "lab");
    STEP(f, ERR_RESOURCE_PROPERTIES_STORED, SET_CLUSTER_NAME, .name = "Werkstatt");
    EXPECT(f, "cluster.rename Werkstatt 'lab'>'Werkstatt' request");
}

static void test_names_are_unique_among_names_and_ids(void **state)
{
    struct fixture *f = *state;
    assert_int_equal(create_group(f, "WEB"), ERR_OBJECT_ALREADY_EXISTS);
    assert_int_equal(create_group(f, "G-1"), ERR_OBJECT_ALREADY_EXISTS);
    assert_int_equal(create_group(f, ""), ERR_INVALID_NAME);
    assert_int_equal(create_group(f, "a\nb"), ERR_INVALID_NAME);
    assert_int_equal(create_group(f, "\xff"), ERR_INVALID_NAME);
    assert_int_equal(create_resource(f, "web", "r-3"), ERR_OBJECT_ALREADY_EXISTS);
    assert_int_equal(create_resource(f, "nowhere", "X"), ERR_GROUP_NOT_FOUND);
    STEP(f, ERR_CLUSTER_RESOURCE_TYPE_NOT_FOUND, CREATE_RESOURCE, .new_id = "x", .name = "X",
         .parent_id = "web", .type_name = "no such");
    STEP(f, ERR_INVALID_PARAMETER, CREATE_RESOURCE, .new_id = "x", .name = "X", .parent_id = "web",
         .type_name = "Dummy", .number = 8);
    STEP(f, ERR_OBJECT_ALREADY_EXISTS, RENAME_RESOURCE, .object_id = "a", .name = "B");
    STEP(f, 0, RENAME_RESOURCE, .object_id = "a", .name = "a");
    STEP(f, 0, RENAME_GROUP, .object_id = "web", .name = "web");
    STEP(f, 0, RENAME_RESOURCE, .object_id = "a", .name = "A");
    STEP(f, 0, RENAME_RESOURCE, .object_id = "a", .name = "Alpha");
    STEP(f, 0, RENAME_GROUP, .object_id = "web", .name = "Gamma");
    EXPECT(f, "resource.common-property A Name=a>Name=A request",
           "resource.common-property Alpha Name=A>Name=Alpha request",
           "group.common-property Gamma Name=web>Name=Gamma request");
    assert_null(model_resource(f->m, "a"));
    assert_string_equal(model_resource(f->m, "ALPHA")->o.id, "r-2");
}

static void test_dependencies_come_and_go(void **state)
{
    struct fixture *f = *state;
    assert_int_equal(create_resource(f, "Cluster Group", "z"), 0);
    forget_log(f);
    STEP(f, ERR_INVALID_PARAMETER, ADD_DEPENDENCY, .object_id = "a", .parent_id = "z");
    STEP(f, ERR_DEPENDENCY_NOT_FOUND, REMOVE_DEPENDENCY, .object_id = "a", .parent_id = "b");
    STEP(f, 0, ADD_DEPENDENCY, .object_id = "a", .parent_id = "b");
    STEP(f, 0, ADD_DEPENDENCY, .object_id = "b", .parent_id = "c");
    STEP(f, 0, ADD_DEPENDENCY, .object_id = "a", .parent_id = "c");
    STEP(f, ERR_DEPENDENCY_ALREADY_EXISTS, ADD_DEPENDENCY, .object_id = "a", .parent_id = "b");
    STEP(f, ERR_CIRCULAR_DEPENDENCY, ADD_DEPENDENCY, .object_id = "c", .parent_id = "a");
    STEP(f, ERR_DEPENDENT_RESOURCE_EXISTS, DELETE_RESOURCE, .object_id = "c");
    STEP(f, 0, REMOVE_DEPENDENCY, .object_id = "a", .parent_id = "b");
    EXPECT(f, "resource.dependencies a ''>'([b])' request", "resource.dependents b >r-2 request",
           "resource.dependencies b ''>'([c])' request", "resource.dependents c >r-3 request",
           "resource.dependencies a '([b])'>'([b] and [c])' request",
           "resource.dependents c r-3>r-2,r-3 request",
           "resource.dependencies a '([b] and [c])'>'([c])' request",
           "resource.dependents b r-2> request");
    STEP(f, 0, DELETE_RESOURCE, .object_id = "a");
    EXPECT(f, "resource.dependencies a '([c])'>'' request",
           "resource.dependents c r-2,r-3>r-3 request", "resource.deleted a Offline>- request",
           "group.resource-lost web ->'r-2' request");
}

static void test_a_tree_has_a_depth_that_can_be_walked(void **state)
{
    struct fixture *f = *state;
    char names[240][8];
    uint32_t code = 0;
    int made = 0;
    for (; made < 240 && code == 0; made++) {
        snprintf(names[made], sizeof(names[made]), "R%d", made);
        assert_int_equal(create_resource(f, "Cluster Group", names[made]), 0);
        /* Two by two, each on both of the layer below: as many ways as there can be. */
        for (int p = made / 2 * 2 - 2; p >= 0 && p < made / 2 * 2 && code == 0; p++)
            code = request2(f, COMMAND_ADD_DEPENDENCY, names[made], names[p]);
    }
    assert_int_equal(code, ERR_DEPENDENCY_TREE_TOO_COMPLEX);
    assert_true(made > 180);
    fixture_reload(f);
}

static void test_a_tree_moves_to_another_group(void **state)
{
    struct fixture *f = *state;
    assert_int_equal(create_group(f, "H"), 0);
    STEP(f, 0, ADD_DEPENDENCY, .object_id = "a", .parent_id = "b");
    record_state(f, "b", RESOURCE_ONLINE);
    record_state(f, "a", RESOURCE_ONLINE);
    forget_log(f);
    STEP(f, 0, CHANGE_RESOURCE_GROUP, .object_id = "b", .parent_id = "H");
    EXPECT(f, "resource.owner-group b 'g-1'>'g-5' request",
           "group.resource-lost web ->'r-3' request", "group.resource-gained H ->'r-3' request",
           "resource.owner-group a 'g-1'>'g-5' request", "group.resource-lost web ->'r-2' request",
           "group.resource-gained H ->'r-2' request",
           "group.state web PartialOnline>Offline request", "group.state H Offline>Online request");
    STEP(f, ERR_ALREADY_EXISTS, CHANGE_RESOURCE_GROUP, .object_id = "b", .parent_id = "H");
}

/* The strict fixture finds a reference that is left behind, and a wrong state of the group. */
static void test_only_an_empty_group_is_deleted(void **state)
{
    struct fixture *f = *state;
    record_state(f, "a", RESOURCE_ONLINE);
    STEP(f, 0, DELETE_RESOURCE, .object_id = "b");
    STEP(f, 0, DELETE_RESOURCE, .object_id = "c");
    record_state(f, "a", RESOURCE_OFFLINE);
    STEP(f, ERR_DIR_NOT_EMPTY, DELETE_GROUP, .object_id = "web");
    STEP(f, 0, DELETE_RESOURCE, .object_id = "a");
    STEP(f, 0, DELETE_GROUP, .object_id = "web");
}

static void test_private_properties_follow_the_type(void **state)
{
    struct fixture *f = *state;
    SET(f, 0, SET_PRIVATE_PROPERTIES, RESOURCE, "a",
        TEXT_PROPERTY("STATE", "there")); /* its default */
    for (int again = 0; again < 2; again++)
        SET(f, 0, SET_PRIVATE_PROPERTIES, RESOURCE, "a", TEXT_PROPERTY("State", "here"));
    SET(f, ERR_INVALID_DATA, SET_PRIVATE_PROPERTIES, RESOURCE, "a", TEXT_PROPERTY("Delay", "soon"));
    SET(f, 0, SET_PRIVATE_PROPERTIES, RESOURCE, "a", TEXT_PROPERTY("Unheard of", "x"));
    _cleanup_(property_table_fini) struct property_table t = {0};
    assert_int_equal(model_properties(f->m, &model_resource(f->m, "a")->o, PROPERTIES_PRIVATE, &t),
                     0);
    assert_int_equal(t.count, 3);
    assert_string_equal(t.items[0].data, "here");
    SET(f, 0, SET_PRIVATE_PROPERTIES, RESOURCE, "a", {.name = "State", .format = PROPERTY_SZ});
    EXPECT(f, "resource.private-property a State=there>State=here request",
           "resource.private-property a >Unheard of=x request",
           "resource.private-property a State=here>State=there request");
}

static void test_a_resource_inherits_common_properties_from_its_type(void **state)
{
    struct fixture *f = *state;
    assert_int_equal(set_dword(f, OBJECT_RESOURCE, "a", "Class", 3),
                     ERR_RESOURCE_PROPERTY_UNCHANGEABLE);
    assert_int_equal(set_dword(f, OBJECT_RESOURCE, "a", "Description", 3), ERR_INVALID_DATA);
    assert_int_equal(set_dword(f, OBJECT_RESOURCE, "a", "Unheard of", 3), ERR_INVALID_PARAMETER);
    assert_int_equal(set_dword(f, OBJECT_RESOURCE, "a", "PendingTimeout", 20000),
                     0); /* the type's default */
    assert_int_equal(set_dword(f, OBJECT_RESOURCE, "a", "PendingTimeout", 30000), 0);
    assert_int_equal(set_dword(f, OBJECT_RESOURCE_TYPE, "Dummy", "PendingTimeout", 40000), 0);
    EXPECT(f, "resource.common-property a PendingTimeout=20000>PendingTimeout=30000 request",
           "resource-type.common-property Dummy PendingTimeout=20000>PendingTimeout=40000 request");
    const struct resource *a = model_resource(f->m, "a"), *b = model_resource(f->m, "b");
    assert_string_equal(property_text(f, &a->o, PROPERTIES_COMMON, "PendingTimeout"), "30000");
    assert_string_equal(property_text(f, &b->o, PROPERTIES_COMMON, "PendingTimeout"), "40000");
    STEP(f, ERR_INSUFFICIENT_BUFFER, SET_COMMON_PROPERTIES, .object_type = OBJECT_GROUP,
         .object_id = "web", DATA("ab"));
}

static void test_the_registry_keeps_keys_and_values(void **state)
{
    struct fixture *f = *state;
    STEP(f, 0, CREATE_KEY, .object_id = "Soft\\Ware");
    STEP(f, 0, CREATE_KEY, .object_id = "SOFT\\ware");
    STEP(f, ERR_INVALID_NAME, CREATE_KEY, .object_id = "a\\\\b");
    STEP(f, 0, SET_VALUE, .object_id = "soft\\WARE", .name = "v", .number = 3, DATA("abc"));
    STEP(f, 0, SET_VALUE, .object_id = "Soft\\Ware", .name = "V", .number = 3, DATA("abc"));
    STEP(f, 0, SET_VALUE, .object_id = "Soft\\Ware", .name = "V", .number = 4, DATA("abcd"));
    STEP(f, ERR_FILE_NOT_FOUND, SET_VALUE, .object_id = "Soft\\None", .name = "V");
    STEP(f, ERR_DIR_NOT_EMPTY, DELETE_KEY, .object_id = "Soft");
    STEP(f, ERR_ACCESS_DENIED, DELETE_KEY, .object_id = "");
    STEP(f, ERR_FILE_NOT_FOUND, DELETE_VALUE, .object_id = "Soft\\Ware", .name = "nix");
    for (int again = 0; again < 2; again++)
        STEP(f, 0, SET_KEY_SECURITY, .object_id = "Soft", DATA("sd"));
    const struct registry_value *v = map_get(model_key(f->m, "SOFT\\WARE")->values, "V");
    assert_memory_equal(v->data, "abcd", 4);
    STEP(f, 0, DELETE_VALUE, .object_id = "Soft\\Ware", .name = "V");
    STEP(f, 0, DELETE_KEY, .object_id = "Soft\\Ware");
    STEP(f, ERR_FILE_NOT_FOUND, DELETE_KEY, .object_id = "Soft\\Ware");
    STEP(f, 0, DELETE_KEY, .object_id = "Soft");
    EXPECT(
        f, "registry.name Soft [] ->'Soft' request", "registry.name Soft\\Ware [] ->'Ware' request",
        "registry.value Soft\\Ware [v] ->#3:3 request",
        "registry.value Soft\\Ware [v] #3:3>#4:4 request",
        "registry.attributes Soft [] ->- request", "registry.value Soft\\Ware [v] #4:4>- request",
        "registry.name Soft\\Ware [] 'Ware'>- request", "registry.name Soft [] 'Soft'>- request");
}

static void test_types_are_defined_and_removed(void **state)
{
    struct fixture *f = *state;
    for (int again = 0; again < 2; again++)
        STEP(f, 0, DEFINE_TYPE, DATA("{\"name\": \"T\", \"agent\": \"systemd:x\"}"));
    STEP(f, 0, DEFINE_TYPE, DATA("{\"name\": \"T\", \"agent\": \"systemd:y\"}"));
    assert_int_equal(create_group(f, "G") | create_resource(f, "G", "R"), 0);
    STEP(f, ERR_DIR_NOT_EMPTY, REMOVE_TYPE, .name = "dummy");
    STEP(f, 0, REMOVE_TYPE, .name = "t");
    STEP(f, ERR_CLUSTER_RESOURCE_TYPE_NOT_FOUND, REMOVE_TYPE, .name = "t");
    EXPECT(f, "resource-type.added T ->- engine", "resource-type.agent-upgraded T ->- engine",
           "group.added G ->9999 request", "resource.added R ->Offline request",
           "group.resource-gained G ->'r-6' request", "resource-type.deleted T ->- engine");
}

static void test_the_quorum_resource_is_followed(void **state)
{
    struct fixture *f = *state;
    STEP(f, 0, DEFINE_TYPE, DATA("{\"name\": \"T\"}"));
    STEP(f, 0, CREATE_RESOURCE, .new_id = "x", .name = "X", .parent_id = "web", .type_name = "T");
    STEP(f, ERR_NOT_QUORUM_CAPABLE, SET_QUORUM_RESOURCE, .object_id = "X");
    forget_log(f);
    STEP(f, 0, SET_QUORUM_RESOURCE, .object_id = "a");
    STEP(f, ERR_QUORUM_RESOURCE, DELETE_RESOURCE, .object_id = "a");
    STEP(f, ERR_DEPENDENCY_NOT_ALLOWED, ADD_DEPENDENCY, .object_id = "a", .parent_id = "b");
    record_state(f, "a", RESOURCE_ONLINE_PENDING);
    EXPECT(f, "cluster.common-property lab QuorumResource=>QuorumResource=a request",
           "quorum.state a ->Offline request", "resource.state a Offline>OnlinePending engine",
           "group.state web Offline>Pending engine", "quorum.state a Offline>OnlinePending engine");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        STRICT_TEST(test_the_cluster_is_renamed_and_keeps_its_group),
        STRICT_TEST(test_names_are_unique_among_names_and_ids),
        STRICT_TEST(test_dependencies_come_and_go),
        LARGE_MODEL_TEST(test_a_tree_has_a_depth_that_can_be_walked),
        STRICT_TEST(test_a_tree_moves_to_another_group),
        STRICT_TEST(test_only_an_empty_group_is_deleted),
        STRICT_TEST(test_private_properties_follow_the_type),
        STRICT_TEST(test_a_resource_inherits_common_properties_from_its_type),
        STRICT_TEST(test_the_registry_keeps_keys_and_values),
        STRICT_TEST(test_types_are_defined_and_removed),
        STRICT_TEST(test_the_quorum_resource_is_followed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
