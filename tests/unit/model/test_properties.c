/* SPDX-License-Identifier: MIT */
#include "fixture.h"

#include <inttypes.h>

/* These tests check the properties of each kind of object, and the status texts of a resource. */

static void print_table(const struct property_table *t, struct buffer *out)
{
    for (size_t i = 0; i < t->count; i++) {
        const struct property *p = &t->items[i];
        const bool is_text = p->format == PROPERTY_SZ || p->format == PROPERTY_EXPAND_SZ;
        buffer_printf(out, "%s:%d=", p->name, p->format);
        for (size_t at = 0; p->format == PROPERTY_MULTI_SZ && at < p->size;
             at += strlen((const char *)p->data + at) + 1)
            buffer_printf(out, "%s,", (const char *)p->data + at);
        if (is_text)
            buffer_printf(out, "%s", (const char *)p->data);
        else if (p->format != PROPERTY_MULTI_SZ)
            buffer_printf(out, "%" PRIu64, p->number);
        buffer_printf(out, "\n");
    }
    buffer_append_zero(out, 1);
}

static void expect_properties(const struct fixture *f, const struct object *o,
                              enum property_scope scope, const char *wanted)
{
    _cleanup_(property_table_fini) struct property_table t = {0};
    _cleanup_(buffer_fini) struct buffer out = {0};
    assert_non_null(o);
    assert_int_equal(model_properties(f->m, o, scope, &t), 0);
    print_table(&t, &out);
    assert_string_equal((const char *)out.data, wanted);
}

static void add_network(struct fixture *f, const char *id, const char *subnet, const char *address)
{
    _cleanup_free_ char *link = text_format("%s-i", id);
    STEP(f, 0, NETWORK_SEEN, .new_id = id, .name = id, .number = NETWORK_UP, DATA(subnet));
    STEP(f, 0, NETINTERFACE_SEEN, .actor.node = "n1", .new_id = link, .name = link, .parent_id = id,
         .type_name = "eth0", .number = NETINTERFACE_UP, DATA(address));
}

static void read_only_properties(void **state)
{
    struct fixture *f = *state;
    add_network(f, "lan", "192.0.2.0/24", "192.0.2.7");
    add_network(f, "lan6", "2001:db8::/64", "2001:db8::7");
    const enum property_scope scope = PROPERTIES_COMMON_READ_ONLY;
    expect_properties(f, &model_cluster(f->m)->o, scope,
                      "Name:3=lab\n"
                      "AdminAccessPoint:2=0\n"
                      "ClusSvcRegroupOpeningTimeout:2=5\n"
                      "ClusSvcRegroupPruningTimeout:2=5\n"
                      "ClusSvcRegroupStageTimeout:2=5\n"
                      "ClusSvcRegroupTickInMilliseconds:2=300\n"
                      "DetectedCloudPlatform:2=0\n"
                      "FixQuorum:2=0\n"
                      "GracePeriodEnabled:2=0\n"
                      "GracePeriodTimeout:2=0\n"
                      "PreventQuorum:2=0\n"
                      "QuorumLogFileSize:2=0\n"
                      "QuorumTypeValue:2=1\n"
                      "ClusterFunctionalLevel:2=11\n"
                      "ClusterUpgradeVersion:2=4\n"
                      "MaxNumberOfNodes:2=1\n"
                      "StatusDescription:3=\n");
    expect_properties(f, &model_node(f->m, "n1")->o, scope,
                      "NodeName:3=n1\n"
                      "Manufacturer:3=\n"
                      "Model:3=\n"
                      "SerialNumber:3=\n"
                      "DetectedCloudPlatform:2=0\n"
                      "DynamicWeight:2=1\n"
                      "NeedsPreventQuorum:2=0\n"
                      "NodeDrainStatus:2=0\n"
                      "NodeDrainTarget:2=4294967295\n"
                      "StatusInformation:2=0\n"
                      "NodeInstanceID:3=1\n"
                      "MajorVersion:2=10\n"
                      "MinorVersion:2=0\n"
                      "BuildNumber:2=20348\n"
                      "CSDVersion:3=\n"
                      "NodeHighestVersion:2=720900\n"
                      "NodeLowestVersion:2=720900\n"
                      "StatusDescription:3=\n");
    expect_properties(f, &model_group(f->m, "web")->o, scope,
                      "Name:3=web\n"
                      "GroupType:2=9999\n"
                      "StatusInformation:6=0\n"
                      "StatusDescription:3=\n");
    expect_properties(f, &model_resource(f->m, "a")->o, scope,
                      "Name:3=a\n"
                      "LastOperationStatusCode:6=0\n"
                      "MonitorProcessId:2=0\n"
                      "ResourceSpecificData1:6=0\n"
                      "ResourceSpecificData2:6=0\n"
                      "Class:2=1\n"
                      "Subclass:2=0\n"
                      "Characteristics:2=1\n"
                      "Flags:2=0\n"
                      "CoreResource:2=0\n"
                      "StatusInformation:6=0\n"
                      "ResourceSpecificStatus:3=\n");
    expect_properties(f, &model_resource_type(f->m, "dummy")->o, scope,
                      "Name:3=A dummy\n"
                      "Class:2=1\n"
                      "Subclass:2=0\n"
                      "Characteristics:2=1\n"
                      "DllName:3=ocf:heartbeat:Dummy\n");
    expect_properties(f, &model_network(f->m, "lan")->o, scope,
                      "Name:3=lan\n"
                      "Address:3=192.0.2.0\n"
                      "AddressMask:3=255.255.255.0\n"
                      "IPv4Addresses:5=192.0.2.0,\n"
                      "IPv4PrefixLengths:5=24,\n"
                      "IPv6Addresses:5=\n"
                      "IPv6PrefixLengths:5=\n");
    expect_properties(f, &model_network(f->m, "lan6")->o, scope,
                      "Name:3=lan6\n"
                      "Address:3=2001:db8::\n"
                      "AddressMask:3=\n"
                      "IPv4Addresses:5=\n"
                      "IPv4PrefixLengths:5=\n"
                      "IPv6Addresses:5=2001:db8::,\n"
                      "IPv6PrefixLengths:5=64,\n");
    expect_properties(f, &model_netinterface(f->m, "lan-i")->o, scope,
                      "Name:3=lan-i\n"
                      "DhcpEnabled:2=0\n"
                      "Node:3=n1\n"
                      "Network:3=lan\n"
                      "Adapter:3=eth0\n"
                      "AdapterId:3=eth0\n"
                      "Address:3=192.0.2.7\n"
                      "IPv4Addresses:5=192.0.2.7,\n"
                      "IPv6Addresses:5=\n");
    expect_properties(f, &model_netinterface(f->m, "lan6-i")->o, scope,
                      "Name:3=lan6-i\n"
                      "DhcpEnabled:2=0\n"
                      "Node:3=n1\n"
                      "Network:3=lan6\n"
                      "Adapter:3=eth0\n"
                      "AdapterId:3=eth0\n"
                      "Address:3=2001:db8::7\n"
                      "IPv4Addresses:5=\n"
                      "IPv6Addresses:5=2001:db8::7,\n");
}

static void expect_status(const struct fixture *f, const char *resource, const char *wanted)
{
    const struct object *o = &model_resource(f->m, resource)->o;
    assert_string_equal(property_text(f, o, PROPERTIES_COMMON_READ_ONLY, "ResourceSpecificStatus"),
                        wanted);
}

/* Says for what a resource waits, and why it failed last. */
static void a_resource_that_waits_says_for_what(void **state)
{
    struct fixture *f = *state;
    assert_int_equal(request2(f, COMMAND_ADD_DEPENDENCY, "b", "a"), 0);
    expect_status(f, "b", "");
    fixture_begin(f, REASON_ENGINE);
    model_record_wanted(f->m, &model_group(f->m, "web")->o, true);
    model_record_wanted(f->m, &model_resource(f->m, "a")->o, true);
    model_record_wanted(f->m, &model_resource(f->m, "b")->o, true);
    fixture_end(f, 0);
    expect_status(f, "a", "waiting to start");
    expect_status(f, "b", "waits until 'a' is online");
    record_state(f, "a", RESOURCE_ONLINE_PENDING);
    record_state(f, "b", RESOURCE_ONLINE_PENDING);
    expect_status(f, "a", "its start has not ended yet");
    expect_status(f, "b", "waits until 'a' is online");
    model_record_progress(model_resource(f->m, "a"), "checks the file system");
    expect_status(f, "a", "its start has not ended yet: checks the file system");
    record_state(f, "a", RESOURCE_ONLINE);
    expect_status(f, "a", "");
    expect_status(f, "b", "its start has not ended yet");
    record_state(f, "a", RESOURCE_OFFLINE_PENDING);
    record_state(f, "b", RESOURCE_OFFLINE_PENDING);
    expect_status(f, "a", "waits until 'b' is offline");
    expect_status(f, "b", "its agent is still running");
    record_state(f, "b", RESOURCE_FAILED);
    expect_status(f, "a", "its agent is still running");
    record_state(f, "b", RESOURCE_OFFLINE);
    expect_status(f, "a", "its agent is still running");
    RECORD(f, model_record_failure(f->m, model_resource(f->m, "a"), "it is broken", 1000 * MS));
    expect_status(
        f, "a",
        "its agent is still running; last failure at 1970-01-01 00:00:01 UTC: it is broken");
}

/* The values that a type has marked as secret, whatever their format. */
static void secrets_are_blank(void **)
{
    const struct object node = {.type = OBJECT_NODE};
    _cleanup_(property_table_fini) struct property_table t = {0};
    _cleanup_(buffer_fini) struct buffer out = {0};
    assert_int_equal(property_set_text(&t, "Password", "4711"), 0);
    assert_int_equal(property_set_dword(&t, "pin_password", 4711), 0);
    assert_int_equal(property_set_multi(&t, "old_password", "a\0b", 4), 0);
    assert_int_equal(property_set_text(&t, "Model", "M1"), 0);
    model_blank_secrets(&node, &t);
    print_table(&t, &out);
    assert_string_equal((const char *)out.data,
                        "Password:3=\npin_password:2=0\nold_password:5=\nModel:3=M1\n");
}

static void test_each_type_has_its_events_its_code_and_its_key(void **state)
{
    static const struct {
        enum object_type type;
        const char *id, *key;
        uint32_t missing;
    } cases[] = {
        {OBJECT_CLUSTER, "c0", NULL, 0},
        {OBJECT_GROUP, "g-1", "Groups\\g-1", ERR_GROUP_NOT_FOUND},
        {OBJECT_RESOURCE, "r-2", "Resources\\r-2", ERR_RESOURCE_NOT_FOUND},
        {OBJECT_RESOURCE_TYPE, "Dummy", "ResourceTypes\\Dummy",
         ERR_CLUSTER_RESOURCE_TYPE_NOT_FOUND},
        {OBJECT_NETWORK_INTERFACE, "lan-i", "NetworkInterfaces\\lan-i",
         ERR_CLUSTER_NETINTERFACE_NOT_FOUND},
        {OBJECT_NETWORK, "lan", "Networks\\lan", ERR_CLUSTER_NETWORK_NOT_FOUND},
        {OBJECT_NODE, "1", "Nodes\\1", ERR_CLUSTER_NODE_NOT_FOUND},
    };
    const struct property p = TEXT_PROPERTY("Description", "x");
    struct fixture *f = *state;

    add_network(f, "lan", "192.0.2.0/24", "");
    for (size_t i = 0; i < 2 * ARRAY_SIZE(cases); i++) {
        struct model_command in = {.kind = i % 2 ? COMMAND_SET_PRIVATE_PROPERTIES
                                                 : COMMAND_SET_COMMON_PROPERTIES,
                                   .object_type = cases[i / 2].type,
                                   .object_id = cases[i / 2].id};
        _cleanup_free_ char *kind = text_format("%s.%s-property", object_type_name(in.object_type),
                                                i % 2 ? "private" : "common");
        assert_int_equal(step_with_list(f, in, &p, 1), 0);
        assert_string_equal(change_kind_info(last_change(f, 0).kind)->json, kind);
        assert_string_equal(last_change(f, 0).object_id, in.object_id);
        if (cases[i / 2].key)
            assert_ptr_equal(model_key_place(f->m, cases[i / 2].key).object,
                             model_object(f->m, in.object_type, in.object_id));
        in.object_id = "none";
        assert_int_equal(step_with_list(f, in, &p, 1), cases[i / 2].missing);
    }
}

static void test_each_format_is_stored(void **state)
{
    static const struct property all[] = {
        {.name = "a", .format = PROPERTY_WORD, .number = UINT16_MAX},
        {.name = "b", .format = PROPERTY_DWORD, .number = UINT32_MAX},
        {.name = "c", .format = PROPERTY_LONG, .number = -2ULL},
        {.name = "d", .format = PROPERTY_ULARGE_INTEGER, .number = UINT64_MAX},
        {.name = "e", .format = PROPERTY_LARGE_INTEGER, .number = -3ULL},
        {.name = "f", .format = PROPERTY_FILETIME, .number = 1ULL << 60},
        {.name = "g", .format = PROPERTY_SZ, .data = "", .size = 1},
        {.name = "h", .format = PROPERTY_EXPAND_SZ, .data = "%A%", .size = 4},
        {.name = "i", .format = PROPERTY_MULTI_SZ, .data = "a\0bc", .size = 5},
        {.name = "j", .format = PROPERTY_MULTI_SZ, .data = ""},
        {.name = "k", .format = PROPERTY_BINARY, .data = "\0\xff", .size = 2},
        {.name = "l", .format = PROPERTY_SECURITY_DESCRIPTOR, .data = "\1\0", .size = 2},
    };
    const struct model_command in = {.kind = COMMAND_SET_PRIVATE_PROPERTIES,
                                     .object_type = OBJECT_CLUSTER};
    struct fixture *f = *state;

    assert_int_equal(step_with_list(f, in, all, ARRAY_SIZE(all)), 0);
    fixture_reload(f);
    const struct property_table *loaded = &model_cluster(f->m)->o.private_;
    assert_int_equal(loaded->count, ARRAY_SIZE(all));
    for (size_t i = 0; i < ARRAY_SIZE(all); i++)
        if (!property_equal(&loaded->items[i], &all[i]))
            fail_msg("%s", all[i].name);
    SET(f, 0, SET_PRIVATE_PROPERTIES, CLUSTER, NULL, {.name = "h", .format = PROPERTY_EXPAND_SZ});
    assert_null(property_find(loaded, "h"));
}

static void test_a_list_is_filled_to_the_last_byte(void **state)
{
    static char data[1u << 20];
    struct fixture *f = *state;
    const struct object *o = &model_group(f->m, "web")->o;

    for (size_t more = 0; more <= 1; more++) {
        _cleanup_(buffer_fini) struct buffer list = {0};
        /* 32 bytes are the count, the name, the head of the value and two end marks. */
        assert_int_equal(
            property_list_encode_one("a", PROPERTY_BINARY, data, sizeof(data) - 32 + more, &list),
            0);
        assert_int_equal(
            model_validate_properties(f->m, o, PROPERTIES_PRIVATE, list.data, list.size),
            more ? ERR_NOT_ENOUGH_QUOTA : 0);
        STEP(f, more ? ERR_NOT_ENOUGH_QUOTA : ERR_INVALID_PARAMETER, SET_LIST,
             .object_type = OBJECT_GROUP, .object_id = "web", .data = list.data, .size = list.size);
    }
    assert_int_equal(model_validate_properties(f->m, o, PROPERTIES_PRIVATE, data, 3),
                     ERR_INSUFFICIENT_BUFFER);
}

static void test_the_key_of_a_group_lists_its_resources(void **state)
{
    struct fixture *f = *state;
    _cleanup_(property_table_fini) struct property_table t = {0};

    assert_int_equal(model_key_properties(f->m, &model_group(f->m, "web")->o, &t), 0);
    assert_true(property_equal(
        property_find(&t, "Contains"),
        &(struct property){.format = PROPERTY_MULTI_SZ, .data = "r-2\0r-3\0r-4", .size = 12}));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        STRICT_TEST(read_only_properties),
        STRICT_TEST(a_resource_that_waits_says_for_what),
        cmocka_unit_test(secrets_are_blank),
        STRICT_TEST(test_each_type_has_its_events_its_code_and_its_key),
        STRICT_TEST(test_each_format_is_stored),
        STRICT_TEST(test_a_list_is_filled_to_the_last_byte),
        STRICT_TEST(test_the_key_of_a_group_lists_its_resources),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
