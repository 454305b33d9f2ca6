/* SPDX-License-Identifier: MIT */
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

int main(void)
{
    const struct CMUnitTest tests[] = {
        CLUSTER_TEST(test_keys),
        CLUSTER_TEST(test_values),
        CLUSTER_TEST(test_attributes),
        CLUSTER_TEST(test_single_flags),
    };
    return cmocka_run_group_tests(tests, cluster_setup, cluster_teardown);
}
