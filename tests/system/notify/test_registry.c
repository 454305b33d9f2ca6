/* SPDX-License-Identifier: MIT */
#include <stdio.h>

#include "support/events.h"

/* REGISTRY_NAME, _VALUE and _ATTRIBUTES, with and without REGISTRY_SUBTREE. The name in the event is the
 * key's path from the root of the cluster's registry. */

#define ALL_OF_A_KEY                                                                               \
    (CLUSTER_CHANGE_REGISTRY_NAME | CLUSTER_CHANGE_REGISTRY_VALUE |                                \
     CLUSTER_CHANGE_REGISTRY_ATTRIBUTES)
#define WITH_SUBTREE (ALL_OF_A_KEY | CLUSTER_CHANGE_REGISTRY_SUBTREE)

/* An empty list of rights: access only for root and the owner. */
static void set_security(HKEY key)
{
    static const struct {
        SECURITY_DESCRIPTOR_RELATIVE head;
        BYTE acl[8];
    } none = {{.Revision = 1, .Control = 0x8004, .Dacl = sizeof(SECURITY_DESCRIPTOR_RELATIVE)},
              {2, 0, 8, 0, 0, 0, 0, 0}};

    assert_ok(ClusterRegSetKeySecurity(key, DACL_SECURITY_INFORMATION, (void *)(DWORD_PTR)&none));
}

struct ports {
    HCHANGE root, tree; /* cluster-wide: the root key, and all */
    HCHANGE key, below; /* Software, and all below it too */
};

static struct ports watch_keys(HKEY key)
{
    struct ports p = {
        .root = watch(ALL_OF_A_KEY, 1),
        .tree = watch(WITH_SUBTREE, 2),
        .key = watch(0, 0),
        .below = watch(0, 0),
    };

    watch_too(p.key, ALL_OF_A_KEY, key, 3);
    watch_too(p.below, WITH_SUBTREE, key, 4);
    return p;
}

static void nothing_more(const struct ports *p)
{
    expect_nothing(p->root);
    expect_nothing(p->tree);
    expect_nothing(p->key);
    expect_nothing(p->below);
}

static void test_keys(void **state)
{
    HKEY root = open_root_key();
    HKEY software = make_key(root, L"Software");
    struct ports p = watch_keys(software);

    make_key(software, L"Demo");
    expect_event(p.tree, CLUSTER_CHANGE_REGISTRY_NAME, 2, L"Software\\Demo");
    expect_event(p.below, CLUSTER_CHANGE_REGISTRY_NAME, 4, L"Software\\Demo");
    nothing_more(&p);

    /* The keys above are made too, each a change of its own. */
    make_key(software, L"One\\Two");
    expect_event(p.tree, CLUSTER_CHANGE_REGISTRY_NAME, 2, L"Software\\One");
    expect_event(p.tree, CLUSTER_CHANGE_REGISTRY_NAME, 2, L"Software\\One\\Two");
    expect_event(p.below, CLUSTER_CHANGE_REGISTRY_NAME, 4, L"Software\\One");
    expect_event(p.below, CLUSTER_CHANGE_REGISTRY_NAME, 4, L"Software\\One\\Two");
    nothing_more(&p);

    /* A neighbour whose name begins alike is not below. */
    make_key(root, L"Software2");
    expect_event(p.tree, CLUSTER_CHANGE_REGISTRY_NAME, 2, L"Software2");
    nothing_more(&p);

    assert_ok(ClusterRegDeleteKey(software, L"demo"));
    expect_event(p.tree, CLUSTER_CHANGE_REGISTRY_NAME, 2, L"Software\\Demo");
    expect_event(p.below, CLUSTER_CHANGE_REGISTRY_NAME, 4, L"Software\\Demo");
    assert_int_equal(ClusterRegDeleteKey(software, L"One"), ERROR_ACCESS_DENIED);
    assert_ok(ClusterRegDeleteKey(software, L"One\\Two"));
    assert_ok(ClusterRegDeleteKey(software, L"One"));
    expect_event(p.tree, CLUSTER_CHANGE_REGISTRY_NAME, 2, L"Software\\One\\Two");
    expect_event(p.tree, CLUSTER_CHANGE_REGISTRY_NAME, 2, L"Software\\One");
    expect_event(p.below, CLUSTER_CHANGE_REGISTRY_NAME, 4, L"Software\\One\\Two");
    expect_event(p.below, CLUSTER_CHANGE_REGISTRY_NAME, 4, L"Software\\One");
    nothing_more(&p);

    /* The watched key's own end. */
    assert_ok(ClusterRegDeleteKey(root, L"Software"));
    expect_event(p.tree, CLUSTER_CHANGE_REGISTRY_NAME, 2, L"Software");
    expect_event(p.key, CLUSTER_CHANGE_REGISTRY_NAME, 3, L"Software");
    expect_event(p.below, CLUSTER_CHANGE_REGISTRY_NAME, 4, L"Software");
    nothing_more(&p);
}

static void test_values(void **state)
{
    HKEY root = open_root_key();
    HKEY key = make_key(root, L"Values");
    HKEY sub = make_key(key, L"Sub");
    struct ports p = watch_keys(key);

    set_dword(root, L"at the root", 1);
    expect_event(p.root, CLUSTER_CHANGE_REGISTRY_VALUE, 1, L"");
    expect_event(p.tree, CLUSTER_CHANGE_REGISTRY_VALUE, 2, L"");
    nothing_more(&p);

    set_dword(key, L"number", 1);
    set_dword(key, L"number", 1); /* is so already: no change */
    set_dword(key, L"number", 2);
    assert_ok(ClusterRegDeleteValue(key, L"number"));
    for (int i = 0; i < 3; i++) {
        expect_event(p.tree, CLUSTER_CHANGE_REGISTRY_VALUE, 2, L"Values");
        expect_event(p.key, CLUSTER_CHANGE_REGISTRY_VALUE, 3, L"Values");
        expect_event(p.below, CLUSTER_CHANGE_REGISTRY_VALUE, 4, L"Values");
    }
    nothing_more(&p);

    set_dword(sub, L"deeper", 3);
    expect_event(p.tree, CLUSTER_CHANGE_REGISTRY_VALUE, 2, L"Values\\Sub");
    expect_event(p.below, CLUSTER_CHANGE_REGISTRY_VALUE, 4, L"Values\\Sub");
    nothing_more(&p);
}

static void test_attributes(void **state)
{
    HKEY key = make_key(open_root_key(), L"Secured");
    HKEY sub = make_key(key, L"Sub");
    struct ports p = watch_keys(key);

    set_security(key);
    expect_event(p.tree, CLUSTER_CHANGE_REGISTRY_ATTRIBUTES, 2, L"Secured");
    expect_event(p.key, CLUSTER_CHANGE_REGISTRY_ATTRIBUTES, 3, L"Secured");
    expect_event(p.below, CLUSTER_CHANGE_REGISTRY_ATTRIBUTES, 4, L"Secured");
    set_security(sub);
    expect_event(p.tree, CLUSTER_CHANGE_REGISTRY_ATTRIBUTES, 2, L"Secured\\Sub");
    expect_event(p.below, CLUSTER_CHANGE_REGISTRY_ATTRIBUTES, 4, L"Secured\\Sub");
    nothing_more(&p);
}

/* Each flag for itself: the others' events do not come. */
static void test_single_flags(void **state)
{
    HCHANGE name = watch(CLUSTER_CHANGE_REGISTRY_NAME | CLUSTER_CHANGE_REGISTRY_SUBTREE, 1);
    HCHANGE value = watch(CLUSTER_CHANGE_REGISTRY_VALUE | CLUSTER_CHANGE_REGISTRY_SUBTREE, 2);
    HCHANGE security =
        watch(CLUSTER_CHANGE_REGISTRY_ATTRIBUTES | CLUSTER_CHANGE_REGISTRY_SUBTREE, 3);
    HCHANGE overlap = watch(CLUSTER_CHANGE_REGISTRY_VALUE | CLUSTER_CHANGE_REGISTRY_SUBTREE, 4);

    HKEY key = make_key(open_root_key(), L"Single");
    watch_too(overlap, CLUSTER_CHANGE_REGISTRY_VALUE, key, 5);
    set_dword(key, L"number", 1);
    set_security(key);
    expect_event(name, CLUSTER_CHANGE_REGISTRY_NAME, 1, L"Single");
    expect_event(value, CLUSTER_CHANGE_REGISTRY_VALUE, 2, L"Single");
    expect_event(security, CLUSTER_CHANGE_REGISTRY_ATTRIBUTES, 3, L"Single");
    expect_event(overlap, CLUSTER_CHANGE_REGISTRY_VALUE, 4, L"Single");
    expect_event(overlap, CLUSTER_CHANGE_REGISTRY_VALUE, 5, L"Single");
    HCHANGE ports[] = {name, value, security, overlap};
    for (size_t i = 0; i < 4; i++)
        expect_nothing(ports[i]);
}

/* ---- private properties, which are the values of an object's key Parameters ---- */

#define VALUES_BELOW (CLUSTER_CHANGE_REGISTRY_VALUE | CLUSTER_CHANGE_REGISTRY_SUBTREE)

static LPCWSTR path_in_resource(HRESOURCE resource, const char *rest, WCHAR path[NAME_ROOM])
{
    char text[NAME_ROOM];
    snprintf(text, sizeof(text), "Resources\\%s%s", narrow(id_of_resource(resource)), rest);
    return lstrcpyW(path, wide(text));
}

static void test_parameters(void **state)
{
    WCHAR path[NAME_ROOM];
    HGROUP group;
    HRESOURCE resource = make_with_group(L"server", DUMMY, &group);
    HRESOURCE other = make_resource(group, L"other", DUMMY);
    HKEY own = make_key(open_root_key(), path_in_resource(resource, "", path));
    HKEY key = make_key(open_root_key(), path_in_resource(resource, "\\Parameters", path));
    HCHANGE v1 = watch(0, 0), v2 = watch_v2(CLUSTER_OBJECT_TYPE_REGISTRY, 0);
    watch_too(v1, CLUSTER_CHANGE_REGISTRY_VALUE, own, 1); /* gets nothing without the subtree */
    watch_too(v1, VALUES_BELOW, own, 2);
    watch_too(v1, CLUSTER_CHANGE_RESOURCE_PROPERTY, resource, 3);
    watch_too(v1, CLUSTER_CHANGE_REGISTRY_VALUE, key, 4);
    assert_ok(RegisterClusterNotifyV2(v2, (NOTIFY_FILTER_AND_TYPE){ALL(REGISTRY)}, key, V2_KEY));

    set_dword(key, L"Port", 80);
    set_dword(key, L"Port", 80); /* changes nothing */
    set_private(other, dword_property(L"Port", 81));
    set_private(resource, dword_property(L"Port", 82));
    assert_ok(ClusterRegDeleteValue(key, L"Port"));
    for (int i = 0; i < 3; i++) {
        expect_event(v1, CLUSTER_CHANGE_REGISTRY_VALUE, 2, path);
        expect_event(v1, CLUSTER_CHANGE_RESOURCE_PROPERTY, 3, L"server");
        expect_event(v1, CLUSTER_CHANGE_REGISTRY_VALUE, 4, path);
        expect_v2(v2, REGISTRY, REGISTRY_VALUE, L"Port", NULL, path, NULL);
    }
    expect_nothing(v1);

    HREGBATCH batch;
    set_dword(key, L"Old", 1);
    assert_ok(ClusterRegCreateBatch(key, &batch));
    assert_ok(
        ClusterRegBatchAddCommand(batch, CLUSREG_SET_VALUE, L"New", REG_DWORD, &(DWORD){1}, 4));
    assert_ok(ClusterRegBatchAddCommand(batch, CLUSREG_DELETE_VALUE, L"Old", 0, NULL, 0));
    assert_ok(ClusterRegCloseBatch(batch, TRUE, NULL));
    expect_v2(v2, REGISTRY, REGISTRY_VALUE, L"Old", NULL, path, NULL);
    expect_v2(v2, REGISTRY, REGISTRY_VALUE, L"New", NULL, path, NULL);
    expect_v2(v2, REGISTRY, REGISTRY_VALUE, L"Old", NULL, path, NULL);
    expect_no_v2(v2);
    remove_resource(other);
    remove_with_group(resource, group);
}

/* A program that watches the whole cluster gets each change in one form. */
static void test_parameters_are_not_doubled(void **state)
{
    NOTIFY_FILTER_AND_TYPE filters[] = {{ALL(REGISTRY)}, {ALL(RESOURCE_TYPE)}};
    HKEY key = make_key(open_root_key(), L"ResourceTypes\\Generic Application\\Parameters");
    HCHANGE values = watch(VALUES_BELOW, 1), all = watch(CLUSTER_CHANGE_ALL, 2);
    HCHANGE v2 = close_after_test(
        CreateClusterNotifyPortV2(INVALID_HANDLE_VALUE, cluster, filters, 2, V2_KEY));
    HCHANGE log = watch_kinds("*", NULL, NULL);

    set_dword(key, L"Limit", 1);
    expect_event(values, CLUSTER_CHANGE_REGISTRY_VALUE, 1,
                 L"ResourceTypes\\Generic Application\\Parameters");
    expect_nothing(values);
    expect_event(all, CLUSTER_CHANGE_RESOURCE_TYPE_PROPERTY, 2, L"Generic Application");
    expect_nothing(all);
    expect_v2(v2, RESOURCE_TYPE, RESOURCE_TYPE_PRIVATE_PROPERTY, NULL, NULL, L"Generic Application",
              NULL);
    expect_no_v2(v2);
    expect_kind(log, "resource-type.private-property", L"Generic Application");
    expect_no_notification(log);
}

static void test_parameters_have_values_but_no_secrets(void **state)
{
    WCHAR path[NAME_ROOM];
    HGROUP group;
    HRESOURCE resource = make_with_group(L"server", DUMMY, &group);
    HKEY key = make_key(open_root_key(), path_in_resource(resource, "\\Parameters", path));
    HCHANGE port = watch_kinds("*", key, NULL);

    set_dword(key, L"Port", 80);
    const CLUSPORT_NOTIFICATION *n = expect_kind(port, "registry.value", path);
    assert_wide_equal(n->pszParentId, L"Port");
    assert_int_equal(n->ullRevision, last_revision());
    assert_true(n->fLast);
    assert_int_equal(n->OldValue.dwKind, ClusportValueNone);
    assert_int_equal(n->NewValue.dwNumber, REG_DWORD);
    assert_int_equal(*(const DWORD *)n->NewValue.pData, 80);

    /* The second change is an event too, although both of its values look the same. */
    set_private(resource, text_property(L"Password", L"first"));
    set_private(resource, text_property(L"Password", L"second"));
    for (int i = 0; i < 2; i++) {
        n = expect_kind(port, "registry.value", path);
        assert_wide_equal(n->pszParentId, L"Password");
        assert_in_range(n->OldValue.cbData, 0, sizeof(WCHAR));
        assert_in_range(n->NewValue.cbData, 0, sizeof(WCHAR));
    }
    expect_no_notification(port);
    remove_with_group(resource, group);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        CLUSTER_TEST(test_keys),
        CLUSTER_TEST(test_values),
        CLUSTER_TEST(test_attributes),
        CLUSTER_TEST(test_single_flags),
        CLUSTER_TEST(test_parameters),
        CLUSTER_TEST(test_parameters_are_not_doubled),
        CLUSTER_TEST(test_parameters_have_values_but_no_secrets),
    };
    return cmocka_run_group_tests(tests, cluster_setup, cluster_teardown);
}
