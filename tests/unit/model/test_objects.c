/* SPDX-License-Identifier: MIT */
#include "fixture.h"

#include <errno.h>
#include <glob.h>
#include <stdio.h>
#include <string.h>

static void ring(struct fixture *f)
{
    fixture_start(f);
    assert_int_equal(create_group(f, "G"), 0);
    assert_int_equal(create_group(f, "H"), 0);
    assert_int_equal(create_resource(f, "G", "A"), 0); /* r-3 */
    assert_int_equal(create_resource(f, "G", "B"), 0);
    assert_int_equal(create_resource(f, "G", "C"), 0);
    forget_log(f);
}

static void a_cluster_is_formed(void **state)
{
    (void)state;
    struct fixture f;
    fixture_init(&f);
    struct model_command in = {.kind = COMMAND_CREATE_GROUP, .new_id = "g", .name = "G"};
    assert_int_equal(fixture_step(&f, &in), ERR_CLUSTER_NODE_NOT_READY);
    assert_null(model_cluster(f.m));
    in = (struct model_command){.kind = COMMAND_FORM_CLUSTER, .new_id = "c0", .name = "lab"};
    assert_int_equal(fixture_step(&f, &in), 0);
    assert_int_equal(fixture_step(&f, &in), ERR_ALREADY_EXISTS);
    in = (struct model_command){.kind = COMMAND_NODE_STARTED, .object_id = "1", .name = "n1"};
    assert_int_equal(fixture_step(&f, &in), 0);
    assert_int_equal(fixture_step(&f, &in), 0);
    EXPECT(&f, "cluster.rename lab ->'lab' engine", "registry.name  [] ->'' engine",
           "registry.value  [ClusterInstanceID] ->#1:6 engine",
           "group.added Cluster Group ->9999 engine", "node.added n1 ->Up engine",
           "group.owner-node Cluster Group ''>'1' engine", "node.group-gained n1 ->'c1' engine");
    assert_int_equal(request(&f, COMMAND_DELETE_GROUP, "Cluster Group"), ERR_CORE_RESOURCE);
    assert_int_equal(rename_object(&f, COMMAND_SET_CLUSTER_NAME, NULL, "lab"),
                     ERR_RESOURCE_PROPERTIES_STORED);
    expect_nothing(&f);
    assert_int_equal(rename_object(&f, COMMAND_SET_CLUSTER_NAME, NULL, "Werkstatt"),
                     ERR_RESOURCE_PROPERTIES_STORED);
    EXPECT(&f, "cluster.rename Werkstatt 'lab'>'Werkstatt' request");
    fixture_fini(&f);
}

static void names_are_unique_among_names_and_ids(void **state)
{
    (void)state;
    struct fixture f;
    ring(&f);
    assert_int_equal(create_group(&f, "g"), ERR_OBJECT_ALREADY_EXISTS);
    assert_int_equal(create_group(&f, "G-1"), ERR_OBJECT_ALREADY_EXISTS);
    assert_int_equal(create_group(&f, ""), ERR_INVALID_NAME);
    assert_int_equal(create_group(&f, "a\nb"), ERR_INVALID_NAME);
    assert_int_equal(create_group(&f, "\xff"), ERR_INVALID_NAME);
    char name[258];
    memset(name, 'x', sizeof(name) - 1);
    name[257] = 0;
    assert_int_equal(create_group(&f, name), ERR_FILENAME_EXCED_RANGE);
    assert_int_equal(create_resource(&f, "G", "r-3"), ERR_OBJECT_ALREADY_EXISTS);
    assert_int_equal(create_resource(&f, "nowhere", "X"), ERR_GROUP_NOT_FOUND);
    struct model_command in = {.kind = COMMAND_CREATE_RESOURCE,
                               .new_id = "x",
                               .name = "X",
                               .parent_id = "G",
                               .type_name = "no such"};
    assert_int_equal(fixture_step(&f, &in), ERR_CLUSTER_RESOURCE_TYPE_NOT_FOUND);
    in.type_name = "Dummy";
    in.number = 8;
    assert_int_equal(fixture_step(&f, &in), ERR_INVALID_PARAMETER);
    assert_int_equal(rename_object(&f, COMMAND_RENAME_RESOURCE, "A", "b"),
                     ERR_OBJECT_ALREADY_EXISTS);
    assert_int_equal(rename_object(&f, COMMAND_RENAME_GROUP, "nix", "N"), ERR_GROUP_NOT_FOUND);
    expect_nothing(&f);
    assert_int_equal(rename_object(&f, COMMAND_RENAME_RESOURCE, "A", "A"), 0);
    assert_int_equal(rename_object(&f, COMMAND_RENAME_GROUP, "G", "G"), 0);
    expect_nothing(&f);
    assert_int_equal(rename_object(&f, COMMAND_RENAME_RESOURCE, "A", "a"), 0);
    assert_int_equal(rename_object(&f, COMMAND_RENAME_RESOURCE, "a", "Alpha"), 0);
    assert_int_equal(rename_object(&f, COMMAND_RENAME_GROUP, "G", "Gamma"), 0);
    EXPECT(&f, "resource.common-property a Name=A>Name=a request",
           "resource.common-property Alpha Name=a>Name=Alpha request",
           "group.common-property Gamma Name=G>Name=Gamma request");
    assert_null(model_resource(f.m, "A"));
    assert_string_equal(model_resource(f.m, "ALPHA")->o.id, "r-3");
    fixture_fini(&f);
}

static void dependencies_are_checked(void **state)
{
    (void)state;
    struct fixture f;
    ring(&f);
    assert_int_equal(create_resource(&f, "H", "Z"), 0);
    forget_log(&f);
    assert_int_equal(request2(&f, COMMAND_ADD_DEPENDENCY, "A", "A"), ERR_CIRCULAR_DEPENDENCY);
    assert_int_equal(request2(&f, COMMAND_ADD_DEPENDENCY, "A", "Z"), ERR_INVALID_PARAMETER);
    assert_int_equal(request2(&f, COMMAND_ADD_DEPENDENCY, "A", "Q"), ERR_RESOURCE_NOT_FOUND);
    assert_int_equal(request2(&f, COMMAND_REMOVE_DEPENDENCY, "A", "B"), ERR_DEPENDENCY_NOT_FOUND);
    assert_int_equal(request2(&f, COMMAND_ADD_DEPENDENCY, "A", "B"), 0);
    assert_int_equal(request2(&f, COMMAND_ADD_DEPENDENCY, "B", "C"), 0);
    assert_int_equal(request2(&f, COMMAND_ADD_DEPENDENCY, "A", "C"), 0);
    assert_int_equal(request2(&f, COMMAND_ADD_DEPENDENCY, "A", "B"), ERR_DEPENDENCY_ALREADY_EXISTS);
    assert_int_equal(request2(&f, COMMAND_ADD_DEPENDENCY, "C", "A"), ERR_CIRCULAR_DEPENDENCY);
    assert_int_equal(request(&f, COMMAND_DELETE_RESOURCE, "C"), ERR_DEPENDENT_RESOURCE_EXISTS);
    assert_int_equal(request2(&f, COMMAND_REMOVE_DEPENDENCY, "A", "B"), 0);
    EXPECT(&f, "resource.dependencies A ''>'([B])' request", "resource.dependents B >r-3 request",
           "resource.dependencies B ''>'([C])' request", "resource.dependents C >r-4 request",
           "resource.dependencies A '([B])'>'([B] and [C])' request",
           "resource.dependents C r-4>r-3,r-4 request",
           "resource.dependencies A '([B] and [C])'>'([C])' request",
           "resource.dependents B r-3> request");
    assert_int_equal(request(&f, COMMAND_DELETE_RESOURCE, "A"), 0);
    EXPECT(&f, "resource.dependencies A '([C])'>'' request",
           "resource.dependents C r-3,r-4>r-4 request", "resource.deleted A Offline>- request",
           "group.resource-lost G ->'r-3' request");
    record_state(&f, "C", RESOURCE_ONLINE);
    record_state(&f, "B", RESOURCE_ONLINE);
    assert_int_equal(create_resource(&f, "G", "N"), 0);
    assert_int_equal(request2(&f, COMMAND_ADD_DEPENDENCY, "B", "N"), ERR_RESOURCE_ONLINE);
    fixture_fini(&f);
}

static void a_tree_has_a_depth_that_can_be_walked(void **state)
{
    (void)state;
    struct fixture f;
    fixture_start(&f);
    assert_int_equal(create_group(&f, "G"), 0);
    f.quiet = true;
    char names[240][8];
    uint32_t code = 0;
    int made = 0;
    for (; made < 240 && code == 0; made++) {
        snprintf(names[made], sizeof(names[made]), "R%d", made);
        assert_int_equal(create_resource(&f, "G", names[made]), 0);
        /* Two by two, each on both of the layer below: as many ways as there can be. */
        for (int p = made / 2 * 2 - 2; p >= 0 && p < made / 2 * 2 && code == 0; p++)
            code = request2(&f, COMMAND_ADD_DEPENDENCY, names[made], names[p]);
    }
    assert_int_equal(code, ERR_DEPENDENCY_TREE_TOO_COMPLEX);
    assert_true(made > 180);
    fixture_reload(&f);
    fixture_fini(&f);
}

static void a_tree_moves_to_another_group(void **state)
{
    (void)state;
    struct fixture f;
    ring(&f);
    assert_int_equal(request2(&f, COMMAND_ADD_DEPENDENCY, "A", "B"), 0);
    record_state(&f, "B", RESOURCE_ONLINE);
    record_state(&f, "A", RESOURCE_ONLINE);
    forget_log(&f);
    assert_int_equal(request2(&f, COMMAND_CHANGE_RESOURCE_GROUP, "B", "H"), 0);
    EXPECT(&f, "resource.owner-group B 'g-1'>'g-2' request",
           "group.resource-lost G ->'r-4' request", "group.resource-gained H ->'r-4' request",
           "resource.owner-group A 'g-1'>'g-2' request", "group.resource-lost G ->'r-3' request",
           "group.resource-gained H ->'r-3' request", "group.state G PartialOnline>Offline request",
           "group.state H Offline>Online request");
    assert_int_equal(request2(&f, COMMAND_CHANGE_RESOURCE_GROUP, "B", "H"), ERR_ALREADY_EXISTS);
    expect_nothing(&f);
    fixture_fini(&f);
}

static uint32_t set_list(struct fixture *f, enum command_kind kind, const char *object,
                         const struct property_table *t)
{
    _cleanup_(buffer_fini) struct buffer list = {0};
    assert_int_equal(property_list_encode(t, &list), 0);
    struct model_command in = {.kind = kind,
                               .object_type = OBJECT_RESOURCE,
                               .object_id = object,
                               .data = list.data,
                               .size = list.size};
    return fixture_step(f, &in);
}

static uint32_t set_private_text(struct fixture *f, const char *name, const char *value)
{
    _cleanup_(property_table_fini) struct property_table t = {0};
    assert_int_equal(property_set_text(&t, name, value), 0);
    return set_list(f, COMMAND_SET_PRIVATE_PROPERTIES, "A", &t);
}

static void private_properties_follow_the_type(void **state)
{
    (void)state;
    struct fixture f;
    ring(&f);
    assert_int_equal(set_private_text(&f, "STATE", "there"), 0); /* its default already */
    expect_nothing(&f);
    assert_int_equal(set_private_text(&f, "State", "here"), 0);
    assert_int_equal(set_private_text(&f, "State", "here"), 0);
    assert_int_equal(set_private_text(&f, "Delay", "soon"), ERR_INVALID_DATA);
    assert_int_equal(set_private_text(&f, "Unheard of", "x"), 0);
    EXPECT(&f, "resource.private-property A State=there>State=here request",
           "resource.private-property A >Unheard of=x request");
    _cleanup_(property_table_fini) struct property_table t = {0};
    assert_int_equal(model_properties(f.m, &model_resource(f.m, "A")->o, PROPERTIES_PRIVATE, &t),
                     0);
    assert_int_equal(t.count, 3);
    assert_string_equal(t.items[0].data, "here");
    record_state(&f, "A", RESOURCE_ONLINE);
    forget_log(&f);
    assert_int_equal(set_private_text(&f, "State", "away"), ERR_RESOURCE_PROPERTIES_STORED);
    struct property nothing = {.name = "State", .format = PROPERTY_SZ, .data = "", .size = 0};
    _cleanup_(property_table_fini) struct property_table reset = {0};
    assert_int_equal(property_set(&reset, &nothing), 0);
    assert_int_equal(set_list(&f, COMMAND_SET_PRIVATE_PROPERTIES, "A", &reset),
                     ERR_RESOURCE_PROPERTIES_STORED);
    EXPECT(&f, "resource.private-property A State=here>State=away request",
           "resource.private-property A State=away>State=there request");
    fixture_fini(&f);
}

static void common_properties_are_checked_and_kept(void **state)
{
    (void)state;
    struct fixture f;
    ring(&f);
    assert_int_equal(set_dword(&f, OBJECT_RESOURCE, "A", "RestartAction", 3),
                     ERR_INVALID_PARAMETER);
    assert_int_equal(set_dword(&f, OBJECT_RESOURCE, "A", "Class", 3),
                     ERR_RESOURCE_PROPERTY_UNCHANGEABLE);
    assert_int_equal(set_dword(&f, OBJECT_RESOURCE, "A", "Description", 3), ERR_INVALID_DATA);
    assert_int_equal(set_dword(&f, OBJECT_RESOURCE, "A", "Unheard of", 3), ERR_INVALID_PARAMETER);
    assert_int_equal(set_dword(&f, OBJECT_GROUP, "Q", "Priority", 3), ERR_GROUP_NOT_FOUND);
    assert_int_equal(set_dword(&f, OBJECT_RESOURCE, "A", "PendingTimeout", 20000), 0);
    expect_nothing(&f); /* the type's default */
    assert_int_equal(set_dword(&f, OBJECT_RESOURCE, "A", "PendingTimeout", 30000), 0);
    assert_int_equal(set_dword(&f, OBJECT_GROUP, "G", "Priority", 1000), 0);
    assert_int_equal(set_dword(&f, OBJECT_CLUSTER, "", "ClusterLogLevel", 5), 0);
    assert_int_equal(set_dword(&f, OBJECT_NODE, "n1", "NodeWeight", 0), 0);
    assert_int_equal(set_dword(&f, OBJECT_RESOURCE_TYPE, "Dummy", "PendingTimeout", 40000), 0);
    assert_int_equal(set_dword(&f, OBJECT_RESOURCE, "A", "PersistentState", 1), 0);
    EXPECT(&f, "resource.common-property A PendingTimeout=20000>PendingTimeout=30000 request",
           "group.common-property G Priority=2000>Priority=1000 request",
           "cluster.common-property lab ClusterLogLevel=3>ClusterLogLevel=5 request",
           "node.common-property n1 NodeWeight=1>NodeWeight=0 request",
           "resource-type.common-property Dummy PendingTimeout=20000>PendingTimeout=40000 request",
           "resource.common-property A PersistentState=0>PersistentState=1 request");
    fixture_reload(&f);
    _cleanup_(property_table_fini) struct property_table t = {0};
    assert_int_equal(model_properties(f.m, &model_resource(f.m, "A")->o, PROPERTIES_COMMON, &t), 0);
    assert_int_equal(property_find(&t, "PendingTimeout")->number, 30000);
    assert_int_equal(property_find(&t, "PersistentState")->number, 1);
    _cleanup_(property_table_fini) struct property_table b = {0};
    assert_int_equal(model_properties(f.m, &model_resource(f.m, "B")->o, PROPERTIES_COMMON, &b), 0);
    assert_int_equal(property_find(&b, "PendingTimeout")->number, 40000);
    struct model_command in = {.kind = COMMAND_SET_COMMON_PROPERTIES,
                               .object_type = OBJECT_GROUP,
                               .object_id = "G",
                               .data = "\1\0\0",
                               .size = 3};
    uint32_t code = fixture_step(&f, &in);
    assert_true(code == ERR_INVALID_DATA || code == ERR_INSUFFICIENT_BUFFER);
    fixture_fini(&f);
}

static uint32_t set_value(struct fixture *f, const char *path, const char *name, uint32_t type,
                          const char *data)
{
    struct model_command in = {.kind = COMMAND_SET_VALUE,
                               .object_id = path,
                               .name = name,
                               .number = type,
                               .data = data,
                               .size = strlen(data)};
    return fixture_step(f, &in);
}

static void the_registry_keeps_keys_and_values(void **state)
{
    (void)state;
    struct fixture f;
    fixture_start(&f);
    assert_int_equal(request(&f, COMMAND_CREATE_KEY, "Soft\\Ware"), 0);
    assert_int_equal(request(&f, COMMAND_CREATE_KEY, "SOFT\\ware"), 0);
    assert_int_equal(request(&f, COMMAND_CREATE_KEY, "a\\\\b"), ERR_INVALID_NAME);
    assert_int_equal(set_value(&f, "soft\\WARE", "v", 3, "abc"), 0);
    assert_int_equal(set_value(&f, "Soft\\Ware", "V", 3, "abc"), 0);
    assert_int_equal(set_value(&f, "Soft\\Ware", "V", 4, "abcd"), 0);
    assert_int_equal(set_value(&f, "Soft\\None", "V", 4, "abcd"), ERR_FILE_NOT_FOUND);
    assert_int_equal(request(&f, COMMAND_DELETE_KEY, "Soft"), ERR_DIR_NOT_EMPTY);
    assert_int_equal(request(&f, COMMAND_DELETE_KEY, ""), ERR_ACCESS_DENIED);
    assert_int_equal(rename_object(&f, COMMAND_DELETE_VALUE, "Soft\\Ware", "nix"),
                     ERR_FILE_NOT_FOUND);
    EXPECT(&f, "registry.name Soft [] ->'Soft' request",
           "registry.name Soft\\Ware [] ->'Ware' request",
           "registry.value Soft\\Ware [v] ->#3:3 request",
           "registry.value Soft\\Ware [v] #3:3>#4:4 request");
    struct model_command in = {
        .kind = COMMAND_SET_KEY_SECURITY, .object_id = "Soft", .data = "sd", .size = 2};
    assert_int_equal(fixture_step(&f, &in), 0);
    assert_int_equal(fixture_step(&f, &in), 0);
    fixture_reload(&f);
    const struct registry_key *k = model_key(f.m, "SOFT\\WARE");
    assert_non_null(k);
    assert_string_equal(k->o.id, "Soft\\Ware");
    const struct registry_value *v = map_get(k->values, "V");
    assert_string_equal(v->name, "v");
    assert_memory_equal(v->data, "abcd", 4);
    assert_int_equal(model_key(f.m, "Soft")->security_size, 2);
    assert_int_equal(rename_object(&f, COMMAND_DELETE_VALUE, "Soft\\Ware", "V"), 0);
    assert_int_equal(request(&f, COMMAND_DELETE_KEY, "Soft\\Ware"), 0);
    assert_int_equal(request(&f, COMMAND_DELETE_KEY, "Soft\\Ware"), ERR_FILE_NOT_FOUND);
    assert_int_equal(request(&f, COMMAND_DELETE_KEY, "Soft"), 0);
    EXPECT(&f, "registry.attributes Soft [] ->- request",
           "registry.value Soft\\Ware [v] #4:4>- request",
           "registry.name Soft\\Ware [] 'Ware'>- request",
           "registry.name Soft [] 'Soft'>- request");
    fixture_reload(&f);
    assert_null(model_key(f.m, "Soft"));
    fixture_fini(&f);
}

static uint32_t set_large(struct fixture *f, const char *key, const char *name, const void *data,
                          size_t size)
{
    struct model_command in = {.kind = COMMAND_SET_VALUE,
                               .object_id = key,
                               .name = name,
                               .number = 3,
                               .data = data,
                               .size = size};
    return fixture_step(f, &in);
}

static void the_registry_has_an_end(void **state)
{
    (void)state;
    struct fixture f;
    fixture_start(&f);
    static const uint8_t large[1u << 20];
    char key[16] = "";
    unsigned made = 0;
    uint32_t code = 0;
    for (; code == 0 && made < 64; made++) {
        snprintf(key, sizeof(key), "K%u", made);
        assert_int_equal(request(&f, COMMAND_CREATE_KEY, key), 0);
        code = set_large(&f, key, "v", large, sizeof(large));
    }
    assert_int_equal(code, ERR_NOT_ENOUGH_QUOTA);
    assert_int_equal(made, 32);
    for (int twice = 0; twice < 2;
         twice++) { /* what is counted is what is there, after a load too */
        assert_int_equal(set_large(&f, key, "v", large, sizeof(large)), ERR_NOT_ENOUGH_QUOTA);
        assert_int_equal(set_large(&f, "K0", "v", large, twice ? 2 : 1), 0);
        assert_int_equal(set_large(&f, key, "v", large, sizeof(large)), 0);
        assert_int_equal(set_large(&f, "K0", "v", large, sizeof(large)), ERR_NOT_ENOUGH_QUOTA);
        struct model_command gone = {.kind = COMMAND_DELETE_VALUE, .object_id = key, .name = "v"};
        assert_int_equal(fixture_step(&f, &gone), 0);
        assert_int_equal(set_large(&f, "K0", "v", large, sizeof(large)), 0);
        fixture_reload(&f);
    }
    struct model_command gone = {.kind = COMMAND_DELETE_VALUE, .object_id = "K0", .name = "v"};
    assert_int_equal(fixture_step(&f, &gone), 0);
    assert_int_equal(request(&f, COMMAND_DELETE_KEY, "K0"), 0);
    assert_int_equal(set_large(&f, key, "v", large, sizeof(large)), 0);
    fixture_fini(&f);
}

static void networks_come_change_and_go(void **state)
{
    (void)state;
    struct fixture f;
    fixture_start(&f);
    struct model_command net = {
        .kind = COMMAND_NETWORK_SEEN, .new_id = "n-1", .name = "Lan", .number = NETWORK_UP};
    struct model_command link = {.kind = COMMAND_NETINTERFACE_SEEN,
                                 .new_id = "i-1",
                                 .name = "n1 - eth0",
                                 .parent_id = "n-1",
                                 .type_name = "eth0",
                                 .data = "10.0.0.1",
                                 .size = 8,
                                 .number = NETINTERFACE_UP};
    assert_int_equal(fixture_step(&f, &link), ERR_CLUSTER_NETWORK_NOT_FOUND);
    for (int twice = 0; twice < 2; twice++) {
        assert_int_equal(fixture_step(&f, &net), 0);
        assert_int_equal(fixture_step(&f, &link), 0);
    }
    link.data = "10.0.0.2";
    link.number = NETINTERFACE_FAILED;
    assert_int_equal(fixture_step(&f, &link), 0);
    net.number = NETWORK_DOWN;
    assert_int_equal(fixture_step(&f, &net), 0);
    net.number = 9;
    assert_int_equal(fixture_step(&f, &net), ERR_INVALID_PARAMETER);
    fixture_reload(&f);
    assert_string_equal(model_netinterface(f.m, "I-1")->address, "10.0.0.2");
    assert_int_equal(rename_object(&f, COMMAND_RENAME_NETWORK, "n-1", "Backbone"), 0);
    assert_int_equal(rename_object(&f, COMMAND_RENAME_NETWORK, "n-1", ""), ERR_INVALID_NAME);
    assert_int_equal(rename_object(&f, COMMAND_RENAME_NETWORK, "no", "x"),
                     ERR_CLUSTER_NETWORK_NOT_FOUND);
    assert_int_equal(request(&f, COMMAND_NETWORK_GONE, "n-1"), 0);
    assert_int_equal(request(&f, COMMAND_NETINTERFACE_GONE, "i-1"),
                     ERR_CLUSTER_NETINTERFACE_NOT_FOUND);
    EXPECT(&f, "network.added Lan ->Up engine", "netinterface.added n1 - eth0 ->Up engine",
           "netinterface.common-property n1 - eth0 Address=10.0.0.1>Address=10.0.0.2 engine",
           "netinterface.state n1 - eth0 Up>Failed engine", "network.state Lan Up>Down engine",
           "network.common-property Backbone Name=Lan>Name=Backbone request",
           "netinterface.deleted n1 - eth0 Failed>- engine",
           "network.deleted Backbone Down>- engine");
    fixture_fini(&f);
}

static uint32_t define(struct fixture *f, const char *json)
{
    struct model_command in = {.kind = COMMAND_DEFINE_TYPE, .data = json, .size = strlen(json)};
    return fixture_step(f, &in);
}

static void types_are_defined_and_removed(void **state)
{
    (void)state;
    struct fixture f;
    fixture_start(&f);
    static const char *const malformed[] = {
        "",
        "[]",
        "{}",
        "{\"name\": 5}",
        "{\"name\": \"T\", \"class\": \"odd\"}",
        "{\"name\": \"T\", \"properties\": {}}",
        "{\"name\": \"T\", \"is_alive_ms\": -1}",
        "{\"name\": \"T\", \"properties\": [{\"name\": \"P\", \"format\": \"blob\"}]}",
        "{\"name\":\"T\",\"properties\":[{\"name\":\"P\",\"format\":\"sz\",\"default\":5}]}"};
    for (size_t i = 0; i < ARRAY_SIZE(malformed); i++)
        assert_int_equal(define(&f, malformed[i]), ERR_INVALID_DATA);
    expect_nothing(&f);
    assert_int_equal(define(&f, "{\"name\": \"T\", \"agent\": \"systemd:x\"}"), 0);
    assert_int_equal(define(&f, "{\"name\": \"T\", \"agent\": \"systemd:x\"}"), 0);
    assert_int_equal(define(&f, "{\"name\": \"T\", \"agent\": \"systemd:y\"}"), 0);
    assert_int_equal(create_group(&f, "G"), 0);
    assert_int_equal(create_resource(&f, "G", "R"), 0);
    assert_int_equal(rename_object(&f, COMMAND_REMOVE_TYPE, NULL, "dummy"), ERR_DIR_NOT_EMPTY);
    assert_int_equal(rename_object(&f, COMMAND_REMOVE_TYPE, NULL, "t"), 0);
    assert_int_equal(rename_object(&f, COMMAND_REMOVE_TYPE, NULL, "t"),
                     ERR_CLUSTER_RESOURCE_TYPE_NOT_FOUND);
    EXPECT(&f, "resource-type.added T ->- engine", "resource-type.agent-upgraded T ->- engine",
           "group.added G ->9999 request", "resource.added R ->Offline request",
           "group.resource-gained G ->'r-2' request", "resource-type.deleted T ->- engine");
    fixture_fini(&f);
}

static bool has_same_properties(const struct property_table *a, const struct property_table *b)
{
    _cleanup_(buffer_fini) struct buffer first = {0}, second = {0};
    assert_int_equal(property_list_encode(a, &first), 0);
    assert_int_equal(property_list_encode(b, &second), 0);
    return first.size == second.size && memcmp(first.data, second.data, first.size) == 0;
}

/* A type that is defined again has all that its new definition says, as if it were new. */
static void a_type_changes_with_its_definition(void **state)
{
    static const char rest[] =
        "\"display_name\": \"Shown\", \"agent\": \"systemd:x\", \"class\": \"storage\", "
        "\"looks_alive_ms\": 1, \"is_alive_ms\": 2, \"pending_timeout_ms\": 3, \"properties\": "
        "[{\"name\": \"P\", \"format\": \"sz\", \"required\": true, \"at_once\": true, "
        "\"parameter\": \"password\"}]}";
    char first[500], second[500];
    (void)state;
    struct fixture f;
    fixture_start(&f);
    snprintf(first, sizeof(first), "{\"name\": \"Old\", %s", rest);
    snprintf(second, sizeof(second), "{\"name\": \"New\", %s", rest);
    assert_int_equal(define(&f, "{\"name\": \"Old\"}"), 0);
    assert_int_equal(define(&f, first), 0);
    assert_int_equal(define(&f, second), 0);
    const struct resource_type *a = model_resource_type(f.m, "Old"),
                               *b = model_resource_type(f.m, "New");
    assert_string_equal(a->definition, first);
    assert_string_equal(a->display_name, b->display_name);
    assert_string_equal(a->agent, b->agent);
    assert_int_equal(a->class_, b->class_);
    assert_int_equal(a->subclass, b->subclass);
    assert_int_equal(a->characteristics, b->characteristics);
    assert_int_equal(a->looks_alive_ms, 1);
    assert_int_equal(a->is_alive_ms, 2);
    assert_int_equal(a->pending_timeout_ms, 3);
    assert_int_equal(a->required.count, 1);
    assert_int_equal(a->at_once.count, 1);
    assert_int_equal(a->secret.count, 1);
    assert_true(has_same_properties(&a->schema, &b->schema));
    assert_true(has_same_properties(&a->required, &b->required));
    assert_true(has_same_properties(&a->at_once, &b->at_once));
    assert_true(has_same_properties(&a->secret, &b->secret));
    fixture_fini(&f);
}

static void shipped_types_are_understood(void **state)
{
    (void)state;
    struct fixture f;
    fixture_start(&f);
    _cleanup_(globfree) glob_t found = {0};
    assert_int_equal(glob(TYPES_DIR "/*.json", 0, NULL, &found), 0);
    for (size_t i = 0; i < found.gl_pathc; i++) {
        char json[16384];
        FILE *file = fopen(found.gl_pathv[i], "re");
        assert_non_null(file);
        size_t size = fread(json, 1, sizeof(json) - 1, file);
        fclose(file);
        json[size] = 0;
        assert_int_equal(define(&f, json), 0);
    }
    assert_int_equal(map_count(model_objects(f.m, OBJECT_RESOURCE_TYPE)), found.gl_pathc + 1);
    assert_int_equal(model_resource_type(f.m, "physical disk")->class_, 1);
    fixture_reload(&f);
    assert_true(model_resource_type(f.m, "Physical Disk")->schema.count > 0);
    fixture_fini(&f);
}

static void the_quorum_resource_is_followed(void **state)
{
    (void)state;
    struct fixture f;
    ring(&f);
    assert_int_equal(define(&f, "{\"name\": \"T\"}"), 0);
    struct model_command in = {.kind = COMMAND_CREATE_RESOURCE,
                               .new_id = "x",
                               .name = "X",
                               .parent_id = "G",
                               .type_name = "T"};
    assert_int_equal(fixture_step(&f, &in), 0);
    assert_int_equal(request(&f, COMMAND_SET_QUORUM_RESOURCE, "X"), ERR_NOT_QUORUM_CAPABLE);
    forget_log(&f);
    assert_int_equal(request(&f, COMMAND_SET_QUORUM_RESOURCE, "A"), 0);
    assert_int_equal(request(&f, COMMAND_SET_QUORUM_RESOURCE, "A"), 0);
    assert_int_equal(request(&f, COMMAND_DELETE_RESOURCE, "A"), ERR_QUORUM_RESOURCE);
    assert_int_equal(request2(&f, COMMAND_ADD_DEPENDENCY, "A", "B"), ERR_DEPENDENCY_NOT_ALLOWED);
    record_state(&f, "A", RESOURCE_ONLINE_PENDING);
    EXPECT(&f, "cluster.common-property lab QuorumResource=>QuorumResource=A request",
           "quorum.state A ->Offline request", "resource.state A Offline>OnlinePending engine",
           "group.state G Offline>Pending engine", "quorum.state A Offline>OnlinePending engine");
    fixture_fini(&f);
}

static void rows_of_the_first_version_are_loaded(void **state)
{
    (void)state;
    static const struct {
        enum object_type type;
        const char *key, *json;
    } rows[] = {
        {OBJECT_CLUSTER, "c",
         "{\"id\":\"c\",\"name\":\"lab\",\"state\":4294967295,\"created\":1,\"common\":[],"
         "\"private\":[],\"quorum_resource\":\"\",\"lives\":7}"},
        {OBJECT_REGISTRY, "",
         "{\"id\":\"\",\"name\":\"\",\"state\":4294967295,\"created\":2,\"common\":[],"
         "\"private\":[],\"values\":[],\"security\":null,\"written_ns\":0}"},
        {OBJECT_GROUP, "g",
         "{\"id\":\"g\",\"name\":\"G\",\"state\":0,\"created\":3,\"common\":[],\"private\":[],"
         "\"owner\":\"\",\"want_online\":true,\"core\":false}"},
        {OBJECT_RESOURCE_TYPE, "T",
         "{\"id\":\"T\",\"name\":\"T\",\"state\":4294967295,\"created\":4,\"common\":[],"
         "\"private\":[],\"definition\":\"{\\\"name\\\": \\\"T\\\"}\"}"},
        {OBJECT_RESOURCE, "r",
         "{\"id\":\"r\",\"name\":\"R\",\"state\":2,\"created\":5,\"common\":[],\"private\":[],"
         "\"group\":\"g\",\"resource_type\":\"T\",\"flags\":0,\"want_online\":true,"
         "\"providers\":[]}"},
    };
    struct model *m = model_create();
    assert_non_null(m);
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++)
        assert_int_equal(
            model_load_object(m, rows[i].type, rows[i].key, rows[i].json, strlen(rows[i].json)), 0);
    assert_int_equal(model_load_done(m, 5, 1), 0);
    assert_int_equal(model_cluster(m)->incarnations, 7);
    assert_int_equal(model_resource(m, "R")->o.state, RESOURCE_ONLINE);
    assert_null(model_resource(m, "R")->failure);
    model_destroy(m);
}

static void what_cannot_be_loaded_is_refused(void **state)
{
    (void)state;
    static const struct {
        enum object_type type;
        const char *key, *json;
    } rows[] = {
        {OBJECT_GROUP, "g", "no json"},
        {OBJECT_GROUP, "g", "{\"id\": \"h\", \"name\": \"n\", \"created\": 1}"},
        {OBJECT_GROUP, "g", "{\"id\": \"g\", \"name\": \"n\", \"created\": 1}"},
        {OBJECT_RESOURCE, "r",
         "{\"id\": \"r\", \"name\": \"n\", \"created\": 1, \"state\": 3, \"common\": [],"
         "\"private\": [], \"group\": \"none\", \"resource_type\": \"none\"}"},
        {OBJECT_REGISTRY, "a",
         "{\"id\": \"a\", \"name\": \"a\", \"created\": 1, \"state\": 0, \"common\": [],"
         "\"private\": [], \"values\": [], \"written_ns\": 1}"},
        {OBJECT_QUORUM, "q", "{}"},
    };
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        struct model *m = model_create();
        assert_non_null(m);
        int r = model_load_object(m, rows[i].type, rows[i].key, rows[i].json, strlen(rows[i].json));
        if (r == 0)
            r = model_load_done(m, 1, 1);
        assert_int_equal(r, -EBADMSG);
        model_destroy(m);
    }
}

static int64_t written(const struct fixture *f, const char *path)
{
    return model_key(f->m, path)->written_ns;
}

/* As on Windows: a key is written when its values or its subkeys change, not when those below them do. */
static void a_key_shows_when_it_was_written(void **state)
{
    (void)state;
    static const struct model_command steps[] = {
        {.kind = COMMAND_CREATE_KEY, .object_id = "A\\B\\C"},
        {.kind = COMMAND_SET_VALUE, .object_id = "A\\B", .name = "v", .data = "x", .size = 1},
        {.kind = COMMAND_SET_VALUE, .object_id = "A\\B", .name = "v", .data = "y", .size = 1},
        {.kind = COMMAND_DELETE_VALUE, .object_id = "A\\B", .name = "v"},
        {.kind = COMMAND_DELETE_KEY, .object_id = "A\\B\\C"}};
    struct fixture f;
    fixture_start(&f);
    f.quiet = true;
    for (size_t i = 0; i < ARRAY_SIZE(steps); i++) {
        const int64_t before = i > 0 ? written(&f, "A") : 0;
        f.now_ns += 1000 * MS;
        assert_int_equal(fixture_step(&f, &steps[i]), ERR_SUCCESS);
        assert_int_equal(written(&f, "A\\B"), model_time(f.m));
        if (i > 0)
            assert_int_equal(written(&f, "A"), before);
        const struct model_command nothing_new = {.kind = COMMAND_CREATE_KEY, .object_id = "A\\B"};
        const int64_t last = written(&f, "A\\B");
        f.now_ns += 1000 * MS;
        assert_int_equal(fixture_step(&f, &nothing_new), ERR_SUCCESS);
        assert_int_equal(written(&f, "A\\B"), last);
    }
    fixture_fini(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_cluster_is_formed),
        cmocka_unit_test(names_are_unique_among_names_and_ids),
        cmocka_unit_test(dependencies_are_checked),
        cmocka_unit_test(a_tree_has_a_depth_that_can_be_walked),
        cmocka_unit_test(a_tree_moves_to_another_group),
        cmocka_unit_test(private_properties_follow_the_type),
        cmocka_unit_test(common_properties_are_checked_and_kept),
        cmocka_unit_test(the_registry_keeps_keys_and_values),
        cmocka_unit_test(the_registry_has_an_end),
        cmocka_unit_test(networks_come_change_and_go),
        cmocka_unit_test(types_are_defined_and_removed),
        cmocka_unit_test(a_type_changes_with_its_definition),
        cmocka_unit_test(shipped_types_are_understood),
        cmocka_unit_test(the_quorum_resource_is_followed),
        cmocka_unit_test(rows_of_the_first_version_are_loaded),
        cmocka_unit_test(a_key_shows_when_it_was_written),
        cmocka_unit_test(what_cannot_be_loaded_is_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
