/* SPDX-License-Identifier: MIT */
#include "change/property_list.h"
#include "history.h"
#include "port/filter.h"

/* ---- flags ---- */

static void happen_each_kind(void)
{
    for (unsigned kind = CHANGE_NONE + 1; kind < CHANGE_KIND_COUNT; kind++)
        happen(kind, "x");
}

static void each_v1_flag_brings_its_kinds_and_no_others(void **)
{
    for (unsigned bit = 0; bit < 32; bit++) {
        start_port(PORT_V1);
        add_v1((1u << bit) | SUBTREE, 7);
        happen_each_kind();
        for (unsigned kind = CHANGE_NONE + 1; kind < CHANGE_KIND_COUNT; kind++)
            if (change_kind_info(kind)->v1 == 1u << bit)
                expect(7, 1u << bit, "x");
        expect_nothing();
    }
}

static void all_flags_bring_each_change_once(void **)
{
    add_v1(ALL, 7);
    happen_each_kind();
    for (unsigned kind = CHANGE_NONE + 1; kind < CHANGE_KIND_COUNT; kind++)
        if (change_kind_info(kind)->v1)
            expect(7, change_kind_info(kind)->v1, "x");
    expect_nothing();
}

static void each_v2_flag_brings_its_kind_with_its_strings(void **)
{
    for (unsigned kind = CHANGE_NONE + 1; kind < CHANGE_KIND_COUNT; kind++) {
        const struct change_kind_info *info = change_kind_info(kind);
        if (!info->v2_flag)
            continue; /* Windows has nothing like it */
        start_port(PORT_V2);
        int64_t flags = info->v2_flag;
        if (info->v2_type == OBJECT_REGISTRY)
            flags |= V2_REGISTRY_SUBTREE;
        add_v2(info->v2_type, flags, 9);
        happen_each_kind();

        const struct port_notification n = peek();
        assert_int_equal(n.change.kind, kind);
        assert_int_equal(n.v2_type, info->v2_type);
        assert_int_equal(n.v2_flag, info->v2_flag);
        assert_string_equal(n.name, info->name == FIELD_EMPTY ? "" : "x");
        const char *fields[] = {"", "id-x", "P", "N", "x", "T"};
        assert_string_equal(n.object_id, fields[info->id]);
        assert_string_equal(n.parent_id, fields[info->parent]);
        assert_string_equal(n.type_name, fields[info->type]);
        port_consume(port);
        expect_nothing();
    }
}

static void flags_must_go_together_and_with_the_handle(void **)
{
    assert_int_equal(try_v1(RESOURCE_STATE | GROUP_STATE, OBJECT_GROUP, "g", 1), -EINVAL);
    assert_int_equal(try_v1(RESOURCE_STATE, OBJECT_GROUP, "g", 1), -EBADF);
    assert_int_equal(try_v1(GROUP_STATE, OBJECT_CLUSTER, "c", 1), -EBADF);
    assert_int_equal(port->registration_count, 0);
    assert_int_equal(try_v1(0x400, OBJECT_RESOURCE, "r", 1), 0);
    assert_int_equal(try_v1(HANDLE_CLOSE, OBJECT_NETWORK, "n", 1), 0);
    assert_int_equal(try_v1(CLUSTER_STATE | 0x40000000u | HANDLE_CLOSE, OBJECT_CLUSTER, "c", 1), 0);
    add_v1(0, 1);

    start_port(PORT_V2);
    assert_int_equal(try_v2(99, 1, OBJECT_CLUSTER, NULL, 1), -EINVAL);
    assert_int_equal(try_v2(OBJECT_NONE, 0, OBJECT_CLUSTER, NULL, 1), -EINVAL);
    assert_int_equal(try_v2(OBJECT_GROUP, 0x400, OBJECT_GROUP, "g", 1), -EINVAL);
    assert_int_equal(try_v2(OBJECT_GROUP, 8, OBJECT_RESOURCE, "g", 1), -EBADF);
    assert_int_equal(try_v2(OBJECT_GROUP, 8, OBJECT_GROUP, "g", 1), 0);
    assert_int_equal(port->registration_count, 1);
}

/* ---- objects ---- */

static void a_registration_on_one_object_follows_its_id(void **)
{
    assert_int_equal(try_v1(0xf00, OBJECT_RESOURCE, "ID-R1", 1), 0);
    happen(CHANGE_RESOURCE_ADDED, "r0");
    happen(CHANGE_RESOURCE_STATE, "r2");
    happen(CHANGE_RESOURCE_STATE, "r1");
    happen(CHANGE_GROUP_STATE, "r1");
    happen_as((struct change){
        .kind = CHANGE_RESOURCE_COMMON_PROPERTY, .object_id = "id-r1", .name = "new"});
    happen(CHANGE_RESOURCE_DELETED, "r1");
    expect(1, RESOURCE_STATE, "r1");
    expect(1, 0x800, "new");
    expect(1, 0x200, "r1");
    expect_nothing();
}

static void version_2_compares_the_field_of_the_table(void **)
{
    start_port(PORT_V2);
    /* A resource made in group P is the group's event, an interface on node N the node's. */
    assert_int_equal(try_v2(OBJECT_GROUP, 0x40, OBJECT_GROUP, "p", 1), 0);
    assert_int_equal(try_v2(OBJECT_GROUP, 0x40, OBJECT_GROUP, "other", 2), 0);
    assert_int_equal(try_v2(OBJECT_NODE, 0x1, OBJECT_NODE, "n", 3), 0);
    assert_int_equal(try_v2(OBJECT_NODE, 0x1, OBJECT_NODE, "m", 4), 0);
    assert_int_equal(try_v2(OBJECT_RESOURCE_TYPE, 0x1, OBJECT_CLUSTER, "type", 5), 0);
    happen(CHANGE_RESOURCE_ADDED, "r");
    happen(CHANGE_NETINTERFACE_ADDED, "i");
    happen(CHANGE_RESOURCE_TYPE_DELETED, "Type");
    happen(CHANGE_RESOURCE_TYPE_DELETED, "other");
    expect_v2(1, OBJECT_GROUP, 0x40, "r");
    expect_v2(3, OBJECT_NODE, 0x1, "i");
    expect_v2(5, OBJECT_RESOURCE_TYPE, 0x1, "Type");
    expect_nothing();
}

static void keys_are_watched_alone_or_with_what_is_below(void **)
{
    add_v1(0x40, 1);
    add_v1(0x40 | SUBTREE, 2);
    assert_int_equal(try_v1(0x40, OBJECT_REGISTRY, "App", 3), 0);
    assert_int_equal(try_v1(0x40 | SUBTREE, OBJECT_REGISTRY, "App", 4), 0);
    happen(CHANGE_REGISTRY_VALUE, "");
    happen(CHANGE_REGISTRY_VALUE, "app");
    happen(CHANGE_REGISTRY_VALUE, "App\\Sub");
    happen(CHANGE_REGISTRY_VALUE, "Apple");
    happen(CHANGE_REGISTRY_NAME, "App");
    expect(1, 0x40, "");
    expect(2, 0x40, "");
    expect(2, 0x40, "app");
    expect(3, 0x40, "app");
    expect(4, 0x40, "app");
    expect(2, 0x40, "App\\Sub");
    expect(4, 0x40, "App\\Sub");
    expect(2, 0x40, "Apple");
    expect_nothing();

    start_port(PORT_V2);
    assert_int_equal(try_v2(OBJECT_REGISTRY, 0x8, OBJECT_REGISTRY, "App", 5), 0);
    assert_int_equal(try_v2(OBJECT_REGISTRY, 0xc, OBJECT_REGISTRY, "App", 6), 0);
    happen(CHANGE_REGISTRY_VALUE, "App\\Sub");
    happen(CHANGE_REGISTRY_VALUE, "App");
    expect_v2(6, OBJECT_REGISTRY, 8, "App\\Sub");
    expect_v2(5, OBJECT_REGISTRY, 8, "App");
    expect_v2(6, OBJECT_REGISTRY, 8, "App");
    expect_nothing();
}

static void change_two_parameters(enum change_kind kind)
{
    _cleanup_(property_table_fini) struct property_table t = {0};
    _cleanup_(buffer_fini) struct buffer list = {0};
    assert_int_equal(property_set_dword(&t, "a", 1), 0);
    assert_int_equal(property_set_text(&t, "b", "text"), 0);
    assert_int_equal(property_list_encode(&t, &list), 0);
    happen_as((struct change){
        .kind = kind,
        .object_id = "1",
        .new_value = {.kind = VALUE_PROPERTIES, .data = list.data, .size = list.size}});
}

static void private_properties_of_each_object_are_values(void **)
{
    static const char *const keys[] = {
        "Nodes\\1\\Parameters",     "Groups\\1\\Parameters",
        "Resources\\1\\Parameters", "ResourceTypes\\1\\Parameters",
        "Networks\\1\\Parameters",  "NetworkInterfaces\\1\\Parameters"};
    add_v1(0x40 | SUBTREE, 1);
    for (unsigned kind = CHANGE_NONE + 1; kind < CHANGE_KIND_COUNT; kind++)
        if (kind != CHANGE_REGISTRY_VALUE)
            change_two_parameters(kind);
    for (size_t i = 0; i < 2 * ARRAY_SIZE(keys); i++)
        expect(1, 0x40, keys[i / 2]);
    expect_nothing();
}

static void a_change_is_pending_until_its_last_value(void **)
{
    const char *key = "Nodes\\1\\Parameters";
    uint64_t position;
    assert_int_equal(try_v1(0x40 | HANDLE_CLOSE, OBJECT_REGISTRY, key, 1), 0);
    change_two_parameters(CHANGE_NODE_PRIVATE_PROPERTY);
    assert_string_equal(peek().change.parent_id, "a");
    expect(1, 0x40, key);
    assert_true(port_position(port, &position));
    assert_int_equal(position, 0);
    port_handle_closed(port, 1001, 1);
    assert_string_equal(peek().change.parent_id, "b");
    expect(1, 0x40, key);
    expect(1, HANDLE_CLOSE, "owner");
    expect_nothing();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        PORT_TEST(each_v1_flag_brings_its_kinds_and_no_others),
        PORT_TEST(all_flags_bring_each_change_once),
        PORT_TEST(each_v2_flag_brings_its_kind_with_its_strings),
        PORT_TEST(flags_must_go_together_and_with_the_handle),
        PORT_TEST(a_registration_on_one_object_follows_its_id),
        PORT_TEST(version_2_compares_the_field_of_the_table),
        PORT_TEST(private_properties_of_each_object_are_values),
        PORT_TEST(a_change_is_pending_until_its_last_value),
        PORT_TEST(keys_are_watched_alone_or_with_what_is_below),
    };
    return cmocka_run_group_tests_name("port-flags", tests, NULL, NULL);
}
