/* SPDX-License-Identifier: MIT */
#include "support/cluster.h"

/* ClusportReadObjects() on one machine. */

#define GROUPS CLUSPORT_TYPE_BIT(CLUSTER_OBJECT_TYPE_GROUP)
#define RESOURCES CLUSPORT_TYPE_BIT(CLUSTER_OBJECT_TYPE_RESOURCE)
#define REGISTRY CLUSPORT_TYPE_BIT(CLUSTER_OBJECT_TYPE_REGISTRY)
#define PARTS(...)                                                                                 \
    .pdwParts = (const DWORD[]){__VA_ARGS__}, .cParts = ARRAY_SIZE(((const DWORD[]){__VA_ARGS__}))
#define QUERY(...) ((CLUSPORT_QUERY){sizeof(CLUSPORT_QUERY), __VA_ARGS__})
#define LIST(...) ((const char *const[]){__VA_ARGS__, NULL})
#define SELECTION(...) (&(CLUSPORT_SELECTION){sizeof(CLUSPORT_SELECTION), __VA_ARGS__})

static CLUSPORT_OBJECTS *read_objects(CLUSPORT_QUERY query)
{
    CLUSPORT_OBJECTS *objects = NULL;
    assert_ok(ClusportReadObjects(cluster, &query, &objects));
    assert_true(objects->fQuorate);
    assert_int_equal(objects->ullRevision, last_revision());
    return objects;
}

/* `expected` has "|" for each NUL. */
static void assert_read(CLUSPORT_QUERY query, const char *expected)
{
    CLUSPORT_OBJECTS *objects = read_objects(query);
    char texts[512] = "";
    assert_true(objects->cbTexts < sizeof(texts));
    for (size_t i = 0; i < objects->cbTexts; i++)
        texts[i] = objects->pTexts[i] ? objects->pTexts[i] : '|';
    assert_string_equal(texts, expected);
    LocalFree(objects);
}

static void objects_have_the_named_parts(void **state)
{
    HGROUP web = make_group(L"web");
    HRESOURCE a = make_resource(web, L"a", DUMMY), b = make_resource(web, L"K\u00e4se", DUMMY);
    HRESOURCE c = make_resource(web, L"c", DUMMY);
    assert_ok(SetClusterResourceDependencyExpression(c, L"[a] or [K\u00e4se]"));
    assert_ok(AddClusterResourceDependency(b, a));
    set_private(a, text_property(L"fake", L"x=\ny"));
    set_common(a, dword_property(L"RestartDelay", 7));
    set_common(a, dword_property(L"RestartThreshold", 3)); /* the default */
    online_and_wait(a);

    assert_read(QUERY(RESOURCES, PARTS(ClusportPartState, ClusportPartName, ClusportPartOwner,
                                       ClusportPartGroup, ClusportPartPersistentState)),
                "Online|a|node1|web|1|Offline|K\xc3\xa4se|node1|web|0|Offline|c|node1|web|0|");
    assert_read(QUERY(RESOURCES, PARTS(ClusportPartProviders, ClusportPartExpression)),
                "||a|||a|K\xc3\xa4se||([a] or [K\xc3\xa4se])|");
    assert_read(QUERY(RESOURCES, "A",
                      PARTS(ClusportPartPrivate, ClusportPartSettings, ClusportPartRealType,
                            ClusportPartStatusInformation, ClusportPartResources)),
                "3:fake|=x=\ny||2:RestartDelay|=7||ocf:heartbeat:Dummy|0||");
    assert_read(QUERY(GROUPS, "web", PARTS(ClusportPartResources, ClusportPartType)),
                "a|K\xc3\xa4se|c|||");

    CLUSPORT_OBJECTS *all =
        read_objects(QUERY(RESOURCES | GROUPS | CLUSPORT_TYPE_BIT(CLUSTER_OBJECT_TYPE_CLUSTER),
                           PARTS(ClusportPartCommon, ClusportPartReadOnly, ClusportPartId)));
    assert_int_equal(all->cObjects, 6);
    assert_int_equal(all->cOfType[CLUSTER_OBJECT_TYPE_GROUP], 2);
    assert_string_equal(all->ppszParts[2 * 3 + 2], narrow(id_of_group(web)));
    assert_string_equal(all->ppszParts[5 * 3 + 2], narrow(id_of_resource(c)));
    assert_string_equal(all->ppszParts[5 * 3 + 1], "3:Name");
    LocalFree(all);
}

static void owners_are_listed_only_while_they_are_set(void **state)
{
    HGROUP web = make_group(L"web");
    HRESOURCE a = make_resource(web, L"a", DUMMY);
    HNODE node = OpenClusterNode(cluster, NULL);
    const CLUSPORT_QUERY query =
        QUERY(GROUPS | RESOURCES, NULL, SELECTION(.ppszGroups = LIST("web")),
              PARTS(ClusportPartName, ClusportPartPreferredOwners, ClusportPartExcludedNodes));
    assert_read(query, "web|||a|||");
    assert_ok(SetClusterGroupNodeList(web, 1, &node));
    assert_ok(RemoveClusterResourceNode(a, node));
    assert_read(query, "web|node1|||a||node1||");
    assert_ok(SetClusterGroupNodeList(web, 0, NULL));
    assert_ok(AddClusterResourceNode(a, node));
    assert_read(query, "web|||a|||");
    assert_true(CloseClusterNode(node));
}

static void a_name_is_no_pattern_unlike_a_selection(void **state)
{
    HGROUP web = make_group(L"web"), db = make_group(L"db");
    HRESOURCE one = make_resource(web, L"web-1", DUMMY);
    make_resource(db, L"web-*", DUMMY);
    make_resource(db, L"db", DUMMY);
    const struct {
        const char *name;
        const CLUSPORT_SELECTION *selection;
        const char *expected;
    } cases[] = {
        {"web-*", NULL, "web-*|"},
        {narrow(id_of_resource(one)), NULL, "web-1|"},
        {"DB", NULL, "db|db|"},
        {"none", NULL, ""},
        {"", NULL, ""},
        {NULL, SELECTION(LIST("resource/web-*")), "web-1|web-*|"},
        {NULL, SELECTION(.ppszGroups = LIST("db")), "db|web-*|db|"},
        {"web-1", SELECTION(.ppszGroups = LIST("db")), ""},
    };
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
        assert_read(
            QUERY(GROUPS | RESOURCES, cases[i].name, cases[i].selection, PARTS(ClusportPartName)),
            cases[i].expected);
}

static void a_key_has_subkeys_and_values(void **state)
{
    static const WCHAR texts[] = L"a\0\u00e4\0";
    HKEY key = make_key(open_root_key(), L"Shop");
    make_key(key, L"Below");
    set_dword(key, L"", 7);
    assert_ok(ClusterRegSetValue(key, L"m", REG_MULTI_SZ, (const BYTE *)texts, sizeof(texts)));
    assert_ok(ClusterRegSetValue(key, L"s", REG_SZ, NULL, 0));
    assert_ok(ClusterRegSetValue(key, L"short", REG_DWORD, (const BYTE *)"\1\xff", 2));
    assert_read(
        QUERY(REGISTRY, "shop", PARTS(ClusportPartName, ClusportPartType, ClusportPartValue)),
        "Below||||4|2:|=7||m|7|5:|=a|=\xc3\xa4||s|1|3:|=||short|4|1:|=01ff||");
}

/* The values take twice their size, and so more than a page. */
static void a_large_answer_comes_in_pages(void **state)
{
    enum { COUNT = 20, SIZE = 1000 * 1000 };
    static BYTE data[SIZE];
    HKEY key = make_key(open_root_key(), L"Large");
    for (int i = 0; i < COUNT; i++)
        assert_ok(ClusterRegSetValue(key, (WCHAR[]){L'a' + i, 0}, REG_BINARY, data, SIZE));
    CLUSPORT_OBJECTS *all =
        read_objects(QUERY(REGISTRY, "Large", PARTS(ClusportPartValue, ClusportPartName)));
    assert_int_equal(all->cObjects, COUNT);
    assert_int_equal(all->cbTexts, COUNT * (2 * SIZE + sizeof("1:|=||a")));
    for (int i = 0; i < COUNT; i++)
        assert_int_equal(*all->ppszParts[2 * i + 1], 'a' + i);
    LocalFree(all);
}

static void a_wrong_query_is_refused(void **state)
{
    const CLUSPORT_QUERY good = QUERY(GROUPS, PARTS(ClusportPartName));
    const CLUSPORT_QUERY wrong[] = {
        {sizeof(good) - 1, GROUPS, PARTS(ClusportPartName)},
        QUERY(GROUPS, .cParts = 1),
        QUERY(GROUPS, .pdwParts = good.pdwParts),
        QUERY(GROUPS, PARTS(0)),
        QUERY(GROUPS, PARTS(256 + ClusportPartName)),
        QUERY(GROUPS, PARTS(ClusportPartExcludedNodes + 1)),
        QUERY(GROUPS, PARTS(ClusportPartId, ClusportPartId)),
        QUERY(GROUPS, "\xff", PARTS(ClusportPartName)),
        QUERY(GROUPS, NULL, SELECTION(LIST("nothing")), PARTS(ClusportPartName)),
        QUERY(CLUSPORT_TYPE_BIT(CLUSTER_OBJECT_TYPE_QUORUM), PARTS(ClusportPartName)),
        QUERY(GROUPS | REGISTRY, PARTS(ClusportPartName)),
    };
    CLUSPORT_OBJECTS *objects = NULL;
    for (size_t i = 0; i < ARRAY_SIZE(wrong); i++)
        assert_int_equal(ClusportReadObjects(cluster, &wrong[i], &objects),
                         ERROR_INVALID_PARAMETER);
    assert_int_equal(ClusportReadObjects(NULL, &good, &objects), ERROR_INVALID_HANDLE);
    assert_int_equal(ClusportReadObjects(cluster, NULL, &objects), ERROR_INVALID_PARAMETER);
    assert_int_equal(ClusportReadObjects(cluster, &good, NULL), ERROR_INVALID_PARAMETER);
    assert_int_equal(
        ClusportReadObjects(cluster, &QUERY(REGISTRY, "none", PARTS(ClusportPartName)), &objects),
        ERROR_FILE_NOT_FOUND);
    assert_null(objects);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        OWN_CLUSTER_TEST(objects_have_the_named_parts, cluster_setup),
        OWN_CLUSTER_TEST(owners_are_listed_only_while_they_are_set, cluster_setup),
        OWN_CLUSTER_TEST(a_name_is_no_pattern_unlike_a_selection, cluster_setup),
        OWN_CLUSTER_TEST(a_key_has_subkeys_and_values, cluster_setup),
        OWN_CLUSTER_TEST(a_large_answer_comes_in_pages, cluster_setup),
        OWN_CLUSTER_TEST(a_wrong_query_is_refused, cluster_setup),
    };
    return cmocka_run_group_tests_name("read", tests, NULL, NULL);
}
