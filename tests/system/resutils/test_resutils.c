/* SPDX-License-Identifier: MIT */
#include "support/cluster.h"
#include "support/threads.h"

#include <malloc.h>

#include <windows.h>

#include <resapi.h>

/* "database" depends on "address", that on "disk"; "database" and "disk" are of one type. */
static HGROUP group;
static HRESOURCE database, address, disk;

static int make_resources(void **state)
{
    cluster_setup_with_network(state);
    group = make_group(L"stage");
    database = make_resource(group, L"database", DUMMY);
    address = make_resource(group, L"address", L"IP Address");
    disk = make_resource(group, L"disk", DUMMY);
    assert_true(database && address && disk);
    assert_ok(AddClusterResourceDependency(database, address));
    assert_ok(AddClusterResourceDependency(address, disk));
    return 0;
}

static WCHAR name_buffer[64];

static LPCWSTR name_of(HRESOURCE resource)
{
    DWORD cch = 64;
    assert_ok(ResUtilGetResourceName(resource, name_buffer, &cch));
    return name_buffer;
}

static void test_comparing(void **state)
{
    HRESOURCE again = OpenClusterResource(cluster, L"DATABASE");
    CLUS_RESOURCE_CLASS_INFO storage = {0};
    WCHAR small[4];
    DWORD cch = 4;

    storage.rc = CLUS_RESCLASS_STORAGE;
    assert_true(ResUtilResourcesEqual(database, again));
    assert_false(ResUtilResourcesEqual(database, disk));
    assert_true(ResUtilResourcesEqual(NULL, NULL));
    assert_false(ResUtilResourcesEqual(database, NULL));
    assert_true(ResUtilResourceTypesEqual(L"ip address", address));
    assert_fails(ResUtilResourceTypesEqual(L"IP Address", disk), ERROR_SUCCESS);
    assert_fails(ResUtilResourceTypesEqual(L"IP Address", NULL), ERROR_INVALID_HANDLE);
    assert_fails(ResUtilIsResourceClassEqual(&storage, address), ERROR_SUCCESS);
    assert_int_equal(ResUtilGetResourceName(address, small, &cch), ERROR_MORE_DATA);
    assert_int_equal(cch, 7);
}

struct seen {
    WCHAR names[4][64];
    DWORD count, stop_after, error;
};

static DWORD note_resource(HRESOURCE self, HRESOURCE resource, PVOID parameter)
{
    struct seen *s = parameter;

    assert_ptr_equal(self, database);
    lstrcpyn(s->names[s->count++], name_of(resource), 64);
    return s->count == s->stop_after ? s->error : ERROR_SUCCESS;
}

static DWORD try_to_change(HCLUSTER, HRESOURCE, HRESOURCE resource, PVOID)
{
    return OnlineClusterResource(resource);
}

static void test_enumeration(void **state)
{
    struct seen all = {0}, disks = {0}, one = {.stop_after = 1, .error = ERROR_NO_MORE_ITEMS},
                failed = {.stop_after = 1, .error = ERROR_INVALID_DATA};

    assert_ok(ResUtilEnumResources(database, NULL, note_resource, &all));
    assert_int_equal(all.count, 2);
    assert_ok(ResUtilEnumResources(database, DUMMY, note_resource, &disks));
    assert_int_equal(disks.count, 1);
    assert_wide_equal(disks.names[0], L"disk");
    assert_ok(ResUtilEnumResources(database, NULL, note_resource, &one));
    assert_int_equal(one.count, 1);
    assert_int_equal(ResUtilEnumResources(database, NULL, note_resource, &failed),
                     ERROR_INVALID_DATA);
    assert_int_equal(ResUtilEnumResources(NULL, NULL, NULL, NULL), ERROR_INVALID_PARAMETER);
    assert_int_equal(
        ResUtilEnumResourcesEx2(cluster, NULL, NULL, try_to_change, NULL, GENERIC_READ),
        ERROR_ACCESS_DENIED);
}

static void assert_can_only_be_read(HRESOURCE found, LPCWSTR name)
{
    assert_wide_equal(name_of(found), name);
    assert_int_equal(OnlineClusterResource(found), ERROR_ACCESS_DENIED);
    CloseClusterResource(found);
}

static void test_dependencies(void **state)
{
    WCHAR ip[64], mask[64], network[64];
    DWORD ip_size = 64, mask_size = 64, network_size = 64;
    CLUS_RESOURCE_CLASS_INFO class_info;
    HRESOURCE found = ResUtilGetResourceDependency(database, L"IP Address");

    assert_wide_equal(name_of(found), L"address");
    CloseClusterResource(found);
    assert_fails(ResUtilGetResourceDependency(database, DUMMY), ERROR_RESOURCE_NOT_FOUND);
    found = ResUtilGetResourceDependencyByName(cluster, database, DUMMY, TRUE);
    assert_wide_equal(name_of(found), L"disk");
    CloseClusterResource(found);
    found = ResUtilGetResourceNameDependency(L"address", DUMMY);
    assert_wide_equal(name_of(found), L"disk");
    CloseClusterResource(found);
    assert_fails(ResUtilGetResourceNameDependency(L"nothing", DUMMY), ERROR_RESOURCE_NOT_FOUND);
    assert_can_only_be_read(ResUtilGetResourceDependencyEx(address, DUMMY, GENERIC_READ), L"disk");
    assert_can_only_be_read(ResUtilGetResourceNameDependencyEx(L"address", DUMMY, GENERIC_READ),
                            L"disk");
    assert_can_only_be_read(
        ResUtilGetResourceDependencyByNameEx(cluster, database, DUMMY, TRUE, GENERIC_READ),
        L"disk");
    class_info.rc = CLUS_RESCLASS_NETWORK;
    class_info.SubClass = CLUS_RESSUBCLASS_NETWORK_INTERNET_PROTOCOL;
    assert_can_only_be_read(
        ResUtilGetResourceDependencyByClassEx(cluster, database, &class_info, FALSE, GENERIC_READ),
        L"address");
    assert_int_equal(ResUtilGetResourceDependentIPAddressProps(disk, ip, &ip_size, mask, &mask_size,
                                                               network, &network_size),
                     ERROR_NO_MORE_ITEMS);
}

#define LEVELS 24

/* Each of two resources depends on both of the next level: there are 2^24 ways to the last. */
static void test_many_ways(void **state)
{
    HRESOURCE level[2] = {NULL, NULL}, all[LEVELS][2];
    HGROUP own = make_group(L"ways");

    for (int i = 0; i < LEVELS; i++)
        for (int k = 0; k < 2; k++) {
            const WCHAR name[] = {(WCHAR)('a' + i), (WCHAR)('0' + k), 0};
            all[i][k] = make_resource(own, name, DUMMY);
            for (int before = 0; i > 0 && before < 2; before++)
                assert_ok(AddClusterResourceDependency(all[i][k], level[before]));
            if (k == 1)
                memcpy(level, all[i], sizeof(level));
        }
    assert_fails(ResUtilGetResourceDependencyByName(cluster, level[0], L"IP Address", TRUE),
                 ERROR_RESOURCE_NOT_FOUND);
    for (int i = LEVELS - 1; i >= 0; i--)
        for (int k = 0; k < 2; k++)
            remove_resource(all[i][k]);
    remove_group(own);
}

/* ---- property lists ---- */

static void test_lists(void **state)
{
    BYTE list[4096];
    DWORD number = 0, value;
    LPWSTR text = NULL;

    DWORD size = control_get(database, CLUSCTL_RESOURCE_GET_COMMON_PROPERTIES, list, sizeof list);
    assert_ok(ResUtilFindSzProperty(list, size, L"TYPE", &text));
    assert_wide_equal(text, DUMMY);
    LocalFree(text);
    assert_ok(ResUtilFindSzProperty(list, size, L"Type", NULL));
    assert_int_equal(ResUtilFindDwordProperty(list, size, L"Type", &number), ERROR_INVALID_DATA);
    assert_int_equal(ResUtilFindDwordProperty(list, size, L"Nothing", &number),
                     ERROR_FILE_NOT_FOUND);
    assert_ok(ResUtilFindDwordProperty(list, size, L"RestartAction", &number));
    assert_int_equal(number, 2);
    assert_ok(ResUtilVerifyPrivatePropertyList(list, size));
    for (DWORD cut = 0; cut < size - sizeof(DWORD);
         cut++) {                     /* behind the last is one more end mark */
        BYTE *part = malloc(cut + 1); /* so that a checker sees what is read behind it */
        memcpy(part, list, cut);
        assert_int_equal(ResUtilVerifyPrivatePropertyList(part, cut), ERROR_INVALID_DATA);
        free(part);
    }
    memcpy(&value, list, sizeof value); /* one property more than there is */
    value++;
    memcpy(list, &value, sizeof value);
    assert_int_equal(ResUtilVerifyPrivatePropertyList(list, size), ERROR_INVALID_DATA);
}

/* ---- registry, property tables ---- */

struct block {
    LPWSTR path;
    DWORD port;
    LPBYTE key;
    DWORD key_size;
    LPWSTR hosts;
    DWORD hosts_size;
    ULONGLONG limit;
};

static RESUTIL_ULARGEINT_DATA limit_data = {
    {.QuadPart = 7}, {.QuadPart = 0}, {.QuadPart = 1ULL << 40}};
static const RESUTIL_PROPERTY_ITEM table[] = {
    {.Name = (LPWSTR)L"Path",
     .Format = CLUSPROP_FORMAT_SZ,
     .lpDefault = (LPVOID)L"/srv",
     .Flags = RESUTIL_PROPITEM_REQUIRED,
     .Offset = offsetof(struct block, path)},
    {.Name = (LPWSTR)L"Port",
     .KeyName = (LPWSTR)L"Net",
     .Format = CLUSPROP_FORMAT_DWORD,
     .Default = 5432,
     .Minimum = 1024,
     .Maximum = 65535,
     .Offset = offsetof(struct block, port)},
    {.Name = (LPWSTR)L"Key",
     .Format = CLUSPROP_FORMAT_BINARY,
     .Offset = offsetof(struct block, key)},
    {.Name = (LPWSTR)L"Hosts",
     .Format = CLUSPROP_FORMAT_MULTI_SZ,
     .Offset = offsetof(struct block, hosts)},
    {.Name = (LPWSTR)L"Limit",
     .Format = CLUSPROP_FORMAT_ULARGE_INTEGER,
     .ULargeIntData = &limit_data,
     .Offset = offsetof(struct block, limit)},
    {0},
};

static size_t bytes_in_use(void)
{
    struct mallinfo2 m = mallinfo2();
    return m.uordblks + m.hblkhd;
}

/* The program's copy is replaced: the old one is given back. */
static void test_copies_do_not_pile_up(void **state)
{
    HKEY key = make_key(open_root_key(), L"copies");
    LPBYTE copy = NULL;
    static BYTE data[100000];
    size_t before = 0;

    for (int i = 0; i < 50; i++) {
        assert_ok(ResUtilSetBinaryValue(key, L"data", data, sizeof(data), &copy, NULL));
        if (i == 0)
            before = bytes_in_use();
    }
    assert_true(bytes_in_use() < before + 10 * sizeof(data));
    LocalFree(copy);
}

static void test_values(void **state)
{
    HKEY key = make_key(open_root_key(), L"values");
    LPWSTR text = ResUtilDupString(L"old");
    DWORD number = 0, size = 0;
    ULONGLONG large = 0;
    LPBYTE data = NULL;

    assert_ok(ResUtilSetSzValue(key, L"text", L"new", &text));
    assert_wide_equal(text, L"new");
    LocalFree(text);
    text = ResUtilGetSzValue(key, L"text");
    assert_wide_equal(text, L"new");
    LocalFree(text);
    assert_fails(ResUtilGetSzValue(key, L"nothing"), ERROR_FILE_NOT_FOUND);
    assert_ok(ResUtilGetDwordValue(key, L"number", &number, 8));
    assert_int_equal(number, 8);
    assert_ok(ResUtilSetDwordValue(key, L"number", 9, &number));
    assert_ok(ResUtilGetDwordValue(key, L"number", &number, 8));
    assert_int_equal(number, 9);
    assert_int_equal(ResUtilGetDwordValue(key, L"text", &number, 8), ERROR_INVALID_PARAMETER);
    assert_ok(ClusterRegSetValue(key, L"four", REG_BINARY, (const BYTE *)&number, sizeof(number)));
    assert_int_equal(ResUtilGetDwordValue(key, L"four", &number, 8), ERROR_INVALID_PARAMETER);
    assert_fails(ResUtilGetSzValue(key, L"number"), ERROR_INVALID_PARAMETER);
    assert_ok(ResUtilGetQwordValue(key, L"large", &large, 1ULL << 40));
    assert_true(large == 1ULL << 40);
    assert_ok(ResUtilSetQwordValue(key, L"large", 3ULL << 40, NULL));
    assert_ok(ResUtilGetQwordValue(key, L"large", &large, 0));
    assert_true(large == 3ULL << 40);
    assert_ok(ResUtilSetMultiSzValue(key, L"hosts", L"a\0b\0", sizeof(L"a0b0"), NULL, &size));
    assert_int_equal(size, sizeof(L"a0b0"));
    assert_ok(ResUtilSetExpandSzValue(key, L"path", L"%HOME%", NULL));
    text = ResUtilGetSzValue(key, L"path");
    assert_wide_equal(text, L"%HOME%");
    LocalFree(text);
    assert_ok(ResUtilSetBinaryValue(key, L"data", (BYTE[1000]){1, 2}, 1000, NULL, NULL));
    assert_ok(ResUtilGetBinaryValue(key, L"data", &data, &size));
    assert_int_equal(size, 1000);
    assert_int_equal(data[1], 2);
    LocalFree(data);
}

static void test_tables(void **state)
{
    HKEY key = make_key(open_root_key(), L"tables"), other = make_key(open_root_key(), L"other");
    struct block b = {0}, copy = {0}, back = {0};
    WCHAR names[64];
    BYTE list[1024];
    DWORD size = sizeof list, used = 0, needed = 0;
    LPWSTR wrong = NULL;

    assert_ok(ResUtilEnumProperties(table, names, sizeof names, &used, &needed));
    assert_wide_equal(names, L"Path");
    assert_int_equal(used, sizeof(L"Path0Port0Key0Hosts0Limit0"));
    assert_int_equal(ResUtilEnumProperties(table, names, 8, &used, &needed), ERROR_MORE_DATA);
    assert_int_equal(needed, sizeof(L"Path0Port0Key0Hosts0Limit0"));

    /* Nothing is there yet. */
    assert_int_equal(ResUtilGetPropertiesToParameterBlock(key, table, (LPBYTE)&b, TRUE, &wrong),
                     ERROR_FILE_NOT_FOUND);
    assert_wide_equal(wrong, L"Path");
    assert_ok(ResUtilGetPropertiesToParameterBlock(key, table, (LPBYTE)&b, FALSE, NULL));
    assert_wide_equal(b.path, L"/srv");
    assert_int_equal(b.port, 5432);
    assert_true(b.limit == 7);
    assert_null(b.key);

    /* The block as a list, the list into the registry, and back. */
    b.port = 8080;
    b.hosts = LocalAlloc(LPTR, b.hosts_size = sizeof(L"a0b0"));
    memcpy(b.hosts, L"a\0b\0", b.hosts_size);
    assert_ok(ResUtilDupParameterBlock((LPBYTE)&copy, (LPBYTE)&b, table));
    assert_ptr_not_equal(copy.path, b.path);
    assert_ok(
        ResUtilPropertyListFromParameterBlock(table, list, &size, (LPBYTE)&copy, &used, &needed));
    assert_ok(ResUtilVerifyPrivatePropertyList(list, used));
    assert_ok(ResUtilSetPropertyTable(key, table, NULL, FALSE, list, used, NULL));
    assert_ok(ResUtilGetPropertiesToParameterBlock(key, table, (LPBYTE)&back, TRUE, NULL));
    assert_int_equal(back.port, 8080);
    assert_int_equal(back.hosts_size, b.hosts_size);
    assert_memory_equal(back.hosts, b.hosts, b.hosts_size);
    assert_int_equal(ResUtilGetProperties(key, table, list, 8, &used, &needed), ERROR_MORE_DATA);
    assert_ok(ResUtilGetProperties(key, table, list, needed, &used, NULL));
    assert_int_equal(used, needed);

    /* A value outside its limits changes nothing, not even the property before it. */
    copy.port = 80;
    size = sizeof list;
    assert_ok(
        ResUtilPropertyListFromParameterBlock(table, list, &size, (LPBYTE)&copy, &used, NULL));
    assert_int_equal(ResUtilSetPropertyTable(other, table, NULL, FALSE, list, used, (LPBYTE)&back),
                     ERROR_INVALID_PARAMETER);
    assert_int_equal(back.port, 8080);
    assert_fails(ResUtilGetSzValue(other, L"Path"), ERROR_FILE_NOT_FOUND);
    assert_int_equal(ResUtilVerifyPropertyTable(table + 2, NULL, FALSE, list, used, NULL),
                     ERROR_INVALID_PARAMETER);
    assert_ok(ResUtilVerifyPropertyTable(table + 2, NULL, TRUE, list, used, NULL));
    for (DWORD cut = 0; cut < used; cut++) /* the size says less than the list has */
        assert_int_equal(ResUtilVerifyPropertyTable(table + 2, NULL, TRUE, list, cut, NULL),
                         ERROR_INSUFFICIENT_BUFFER);
    assert_int_equal(ResUtilVerifyPropertyTable(table, NULL, TRUE, NULL, used, NULL),
                     ERROR_INVALID_DATA);
    assert_int_equal(ResUtilGetPropertiesToParameterBlock(key, NULL, (LPBYTE)&back, TRUE, NULL),
                     ERROR_BAD_ARGUMENTS);
    assert_int_equal(ResUtilGetProperties(key, NULL, list, size, &used, NULL), ERROR_BAD_ARGUMENTS);

    ResUtilFreeParameterBlock((LPBYTE)&b, NULL, table);
    ResUtilFreeParameterBlock((LPBYTE)&copy, NULL, table);
    ResUtilFreeParameterBlock((LPBYTE)&back, NULL, table);
}

/* ---- worker threads ---- */

static DWORD WINAPI work(PCLUS_WORKER worker, LPVOID parameter)
{
    SetEvent(parameter);
    WAIT_WHILE(!ClusWorkerCheckTerminate(worker));
    return 5;
}

static void test_worker(void **state)
{
    HANDLE started = CreateEvent(NULL, TRUE, FALSE, NULL);
    CLUS_WORKER worker;

    assert_ok(ClusWorkerCreate(&worker, work, started));
    assert_int_equal(WaitForSingleObject(started, INFINITE), WAIT_OBJECT_0);
    assert_false(ClusWorkerCheckTerminate(&worker));
    ClusWorkerTerminate(&worker);
    assert_true(ClusWorkerCheckTerminate(&worker));
    ClusWorkerTerminate(&worker);
    CloseHandle(started);
    assert_int_equal(ClusWorkerCreate(&worker, NULL, NULL), ERROR_INVALID_PARAMETER);
}

/* A name that is there twice is found in a moment, also in the longest lists. */
static void test_long_list(void **state)
{
    enum { COUNT = 25000 };
    struct {
        DWORD syntax, size;
        WCHAR name[4];
        DWORD value[4];
    } *items;
    DWORD *list = calloc(1, sizeof(*list) + COUNT * sizeof(*items));
    const DWORD size = (DWORD)(sizeof(*list) + COUNT * sizeof(*items));

    assert_non_null(list);
    *list = COUNT;
    items = (void *)(list + 1);
    for (int i = 0; i < COUNT; i++) {
        const WCHAR name[] = {(WCHAR)(0x4e00 + i % 200), (WCHAR)(0x4e00 + i / 200), 'x', 0};
        const DWORD value[] = {CLUSPROP_SYNTAX_LIST_VALUE_DWORD, sizeof(DWORD), 1, 0};
        items[i].syntax = CLUSPROP_SYNTAX_NAME;
        items[i].size = sizeof(name);
        memcpy(items[i].name, name, sizeof(name));
        memcpy(items[i].value, value, sizeof(value));
    }
    assert_ok(ResUtilVerifyPrivatePropertyList(list, size));
    memcpy(items[COUNT - 1].name, items[0].name, sizeof(items[0].name));
    items[0].name[2] = 'X';
    assert_int_equal(ResUtilVerifyPrivatePropertyList(list, size), ERROR_INVALID_DATA);
    free(list);
}

static void test_the_address_of_a_provider(void **state)
{
    static const LPCWSTR values[] = {L"192.0.2.7", L"24", L"front"};
    WCHAR texts[3][16];

    set_private(address, text_property(L"Address", values[0]));
    set_private(address, text_property(L"SubnetMask", values[1]));
    set_private(address, text_property(L"Network", values[2]));
    for (int small = 0; small <= 3; small++) { /* in the last round all buffers are large enough */
        DWORD sizes[3];
        for (int i = 0; i < 3; i++)
            sizes[i] = (DWORD)lstrlenW(values[i]) + (i != small);
        memset(texts, 0, sizeof(texts));
        assert_int_equal(ResUtilGetResourceDependentIPAddressProps(database, texts[0], &sizes[0],
                                                                   texts[1], &sizes[1], texts[2],
                                                                   &sizes[2]),
                         small < 3 ? ERROR_MORE_DATA : ERROR_SUCCESS);
        for (int i = 0; i < 3; i++) {
            assert_int_equal(sizes[i], lstrlenW(values[i]) + 1);
            assert_wide_equal(texts[i], i == small ? L"" : values[i]);
        }
    }
    DWORD one_size = 2;
    for (int call = 0; call < 2; call++) {
        assert_int_equal(ResUtilGetResourceDependentIPAddressProps(database, texts[0], &one_size,
                                                                   texts[1], &one_size, texts[2],
                                                                   &one_size),
                         call == 0 ? ERROR_MORE_DATA : ERROR_SUCCESS);
        assert_int_equal(one_size, lstrlenW(values[0]) + 1);
    }
    for (int missing = 0; missing <= 6; missing++) {
        DWORD size = 16;
        void *a[] = {texts[0], &size, texts[1], &size, texts[2], &size, database};
        a[missing] = NULL;
        assert_int_equal(
            ResUtilGetResourceDependentIPAddressProps(a[6], a[0], a[1], a[2], a[3], a[4], a[5]),
            missing < 6 ? ERROR_INVALID_PARAMETER : ERROR_INVALID_HANDLE);
    }
}

static void test_the_first_provider_that_matches_is_found(void **state)
{
    WCHAR name[201] = {0}, found_name[201] = {0};
    DWORD length = 200;

    for (int i = 0; i < 200; i++)
        name[i] = 'n';
    HRESOURCE top = make_resource(group, L"top", DUMMY), first = make_resource(group, name, DUMMY);
    assert_ok(AddClusterResourceDependency(top, first));
    assert_ok(AddClusterResourceDependency(top, disk));
    HRESOURCE found = ResUtilGetResourceDependency(top, DUMMY);
    assert_int_equal(ResUtilGetResourceName(found, found_name, &length), ERROR_MORE_DATA);
    assert_wide_equal(found_name, L"");
    length++;
    assert_ok(ResUtilGetResourceName(found, found_name, &length));
    assert_wide_equal(found_name, name);
    CloseClusterResource(found);

    /* The search meets `disk` a second time before it comes to `address`. */
    assert_ok(AddClusterResourceDependency(first, disk));
    assert_ok(AddClusterResourceDependency(top, address));
    assert_can_only_be_read(
        ResUtilGetResourceDependencyByNameEx(cluster, top, L"IP Address", TRUE, GENERIC_READ),
        L"address");
    assert_ok(DeleteClusterResource(top));
    assert_ok(DeleteClusterResource(first));
}

static void test_classes_and_wrong_arguments(void **state)
{
    CLUS_RESOURCE_CLASS_INFO network = {0};

    network.rc = CLUS_RESCLASS_NETWORK;
    assert_true(ResUtilIsResourceClassEqual(&network, address));
    network.SubClass = 1;
    SetLastError(ERROR_INVALID_DATA);
    assert_false(ResUtilIsResourceClassEqual(&network, address));
    assert_ok(GetLastError());
    SetLastError(ERROR_INVALID_DATA);
    assert_false(ResUtilResourceTypesEqual(DUMMY, address));
    assert_ok(GetLastError());
    assert_fails(ResUtilIsResourceClassEqual(&network, NULL), ERROR_INVALID_HANDLE);
    assert_fails(ResUtilIsResourceClassEqual(NULL, address), ERROR_INVALID_PARAMETER);
    assert_fails(ResUtilResourcesEqual((HRESOURCE)group, address), ERROR_INVALID_HANDLE);
    assert_fails(ResUtilGetResourceDependency(database, NULL), ERROR_INVALID_PARAMETER);
    assert_fails(ResUtilGetResourceDependency(NULL, DUMMY), ERROR_INVALID_HANDLE);
    assert_int_equal(ResUtilGetResourceName(disk, NULL, &(DWORD){64}), ERROR_INVALID_PARAMETER);
    assert_int_equal(ResUtilGetResourceName(disk, name_buffer, NULL), ERROR_INVALID_PARAMETER);
    assert_int_equal(ResUtilGetResourceName(NULL, name_buffer, &(DWORD){64}), ERROR_INVALID_HANDLE);
    assert_int_equal(ResUtilEnumResourcesEx(cluster, NULL, NULL, NULL, NULL),
                     ERROR_INVALID_PARAMETER);
    assert_int_equal(ResUtilEnumResourcesEx(NULL, NULL, NULL, try_to_change, NULL),
                     ERROR_INVALID_HANDLE);
    assert_int_equal(ClusWorkerCreate(NULL, work, NULL), ERROR_INVALID_PARAMETER);
    ClusWorkerTerminate(NULL);
}

/* Deletes a resource that the enumeration has not reached yet. */
static DWORD delete_later_resource(HRESOURCE, HRESOURCE resource, PVOID later)
{
    DeleteClusterResource(later);
    return ResUtilResourcesEqual(resource, later) ? ERROR_INVALID_DATA : ERROR_SUCCESS;
}

static void test_a_resource_that_is_deleted_meanwhile_is_skipped(void **state)
{
    HRESOURCE later = make_resource(group, L"later", DUMMY);

    assert_ok(ResUtilEnumResources(NULL, NULL, delete_later_resource, later));
}

static DWORD WINAPI note_end(PCLUS_WORKER worker, LPVOID has_ended)
{
    WAIT_WHILE(!ClusWorkerCheckTerminate(worker));
    *(bool *)has_ended = true;
    return 0;
}

static void use_helpers_with_handles(HKEY key)
{
    struct seen seen = {0};
    struct block b = {0};
    const struct property port = dword_property(L"Port", 2000);
    WCHAR text[32];
    CLUS_RESOURCE_CLASS_INFO network = {0};
    CLUS_WORKER worker;
    bool has_ended = false;

    network.rc = CLUS_RESCLASS_NETWORK;
    network.SubClass = CLUS_RESSUBCLASS_NETWORK_INTERNET_PROTOCOL;
    assert_ok(ResUtilEnumResources(database, NULL, note_resource, &seen));
    assert_true(
        CloseClusterResource(ResUtilGetResourceDependencyByName(cluster, database, DUMMY, TRUE)));
    assert_true(CloseClusterResource(ResUtilGetResourceNameDependency(L"address", DUMMY)));
    assert_true(CloseClusterResource(
        ResUtilGetResourceDependencyByClass(cluster, database, &network, FALSE)));
    assert_ok(ResUtilGetResourceDependentIPAddressProps(database, text, &(DWORD){32}, text,
                                                        &(DWORD){32}, text, &(DWORD){32}));
    assert_ok(ResUtilSetPropertyTable(key, table, NULL, FALSE, port.data, port.size, NULL));
    assert_ok(ResUtilGetPropertiesToParameterBlock(key, table, (LPBYTE)&b, FALSE, NULL));
    ResUtilFreeParameterBlock((LPBYTE)&b, NULL, table);
    assert_ok(ClusWorkerCreate(&worker, note_end, &has_ended));
    const HANDLE thread = worker.hThread;
    ClusWorkerTerminate(&worker);
    assert_true(has_ended);
    assert_null(worker.hThread);
    assert_fails(CloseHandle(thread), ERROR_INVALID_HANDLE);
}

/* A sanitizer does not see a handle that stays open, because the table of handles still points to its object. */
static void test_no_handle_stays_open(void **state)
{
    enum { ROUNDS = 100, SMALLEST_OBJECT = 64 };
    HKEY key = make_key(open_root_key(), L"handles");
    size_t before = 0;

    for (int i = -10; i < ROUNDS; i++) {
        before = i == 0 ? bytes_in_use() : before;
        use_helpers_with_handles(key);
    }
    assert_in_range(bytes_in_use(), 0, before + ROUNDS * SMALLEST_OBJECT);
}

static void test_a_search_by_class_goes_deeper_only_on_request(void **state)
{
    CLUS_RESOURCE_CLASS_INFO network = {0};
    HRESOURCE top = make_resource(group, L"above", DUMMY);

    network.rc = CLUS_RESCLASS_NETWORK;
    assert_ok(AddClusterResourceDependency(top, database));
    assert_fails(ResUtilGetResourceDependencyByClass(cluster, top, &network, FALSE),
                 ERROR_RESOURCE_NOT_FOUND);
    assert_fails(ResUtilGetResourceDependencyByName(cluster, top, L"IP Address", FALSE),
                 ERROR_RESOURCE_NOT_FOUND);
    assert_fails(ResUtilGetResourceNameDependency(L"above", L"IP Address"),
                 ERROR_RESOURCE_NOT_FOUND);
    const HRESOURCE found[] = {
        ResUtilGetResourceDependencyByClass(cluster, top, &network, TRUE),
        ResUtilGetResourceDependencyByName(cluster, top, L"IP Address", TRUE),
        ResUtilGetResourceDependency(database, L"IP Address"),
        ResUtilGetResourceNameDependency(L"database", L"IP Address")};
    for (size_t i = 0; i < ARRAY_SIZE(found); i++) {
        assert_wide_equal(name_of(found[i]), L"address");
        assert_ok(SetClusterResourceName(found[i], L"address")); /* the handle may change it */
        assert_true(CloseClusterResource(found[i]));
    }
    remove_resource(top);
}

static DWORD keep_handle(HCLUSTER from, HRESOURCE self, HRESOURCE resource, PVOID kept)
{
    assert_ptr_equal(from, cluster);
    assert_null(self);
    if (*(HRESOURCE *)kept)
        assert_fails(CloseClusterResource(*(HRESOURCE *)kept), ERROR_INVALID_HANDLE);
    *(HRESOURCE *)kept = resource;
    return ERROR_SUCCESS;
}

static void test_an_enumerated_handle_ends_with_its_callback(void **state)
{
    HRESOURCE kept = NULL;

    assert_ok(ResUtilEnumResourcesEx(cluster, NULL, NULL, keep_handle, &kept));
    assert_non_null(kept);
    assert_fails(CloseClusterResource(kept), ERROR_INVALID_HANDLE);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_comparing),
        cmocka_unit_test(test_enumeration),
        cmocka_unit_test(test_dependencies),
        cmocka_unit_test(test_many_ways),
        cmocka_unit_test(test_lists),
        cmocka_unit_test(test_values),
        cmocka_unit_test(test_copies_do_not_pile_up),
        cmocka_unit_test(test_tables),
        cmocka_unit_test(test_worker),
        cmocka_unit_test(test_long_list),
        cmocka_unit_test(test_the_address_of_a_provider),
        cmocka_unit_test(test_the_first_provider_that_matches_is_found),
        cmocka_unit_test(test_classes_and_wrong_arguments),
        cmocka_unit_test(test_a_resource_that_is_deleted_meanwhile_is_skipped),
        cmocka_unit_test(test_no_handle_stays_open),
        cmocka_unit_test(test_an_enumerated_handle_ends_with_its_callback),
        cmocka_unit_test(test_a_search_by_class_goes_deeper_only_on_request),
    };
    /* The library keeps a cluster handle of its own. */
    return cmocka_run_group_tests(tests, make_resources, cluster_teardown_in_use);
}
