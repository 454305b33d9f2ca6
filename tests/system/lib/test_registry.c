/* SPDX-License-Identifier: MIT */
#include "support/cluster.h"

static HKEY root;

static int open_root(void **state)
{
    cluster_setup_with_network(state);
    root = open_root_key();
    return 0;
}

static HKEY new_key(LPCWSTR path)
{
    HKEY key = NULL;
    DWORD disposition = 0;
    assert_ok(ClusterRegCreateKey(root, path, REG_OPTION_NON_VOLATILE, KEY_ALL_ACCESS, NULL, &key,
                                  &disposition));
    assert_int_equal(disposition, REG_CREATED_NEW_KEY);
    return key;
}

static void keys(void **state)
{
    HKEY key = new_key(L"Keys\\Deep"), same = NULL, parent = NULL;
    DWORD disposition = 0;
    SECURITY_ATTRIBUTES unused = {sizeof(unused), root, FALSE};
    assert_ok(ClusterRegCreateKey(root, L"keys\\deep", 0, KEY_READ, &unused, &same, &disposition));
    assert_int_equal(disposition, REG_OPENED_EXISTING_KEY);
    assert_ok(ClusterRegCloseKey(same));
    assert_int_equal(ClusterRegCloseKey(same), ERROR_INVALID_HANDLE);

    assert_ok(ClusterRegOpenKey(root, L"Keys", KEY_READ, &parent));
    assert_ok(ClusterRegOpenKey(parent, L"Deep", KEY_READ, &same));
    ClusterRegCloseKey(same);
    assert_ok(ClusterRegOpenKey(parent, L"", KEY_READ, &same));
    ClusterRegCloseKey(same);
    assert_int_equal(ClusterRegOpenKey(parent, L"None", KEY_READ, &same), ERROR_FILE_NOT_FOUND);
    assert_int_equal(ClusterRegOpenKey(parent, NULL, KEY_READ, &same), ERROR_INVALID_PARAMETER);
    assert_int_equal(ClusterRegOpenKey(parent, L"Deep", KEY_READ, NULL), ERROR_INVALID_PARAMETER);
    assert_int_equal(
        ClusterRegCreateKey(root, L"v", REG_OPTION_VOLATILE, KEY_READ, NULL, &same, NULL),
        ERROR_INVALID_PARAMETER);

    assert_int_equal(ClusterRegDeleteKey(root, L"Keys"), ERROR_ACCESS_DENIED);
    assert_ok(ClusterRegDeleteKey(parent, L"Deep"));
    assert_int_equal(ClusterRegDeleteKey(parent, L"Deep"), ERROR_FILE_NOT_FOUND);
    assert_int_equal(ClusterRegSetValue(key, L"v", REG_DWORD, (const BYTE *)"1234", 4),
                     ERROR_KEY_DELETED);
    assert_int_equal(ClusterRegOpenKey(key, L"x", KEY_READ, &same), ERROR_KEY_DELETED);
    ClusterRegCloseKey(key);
    ClusterRegCloseKey(parent);
    assert_ok(ClusterRegDeleteKey(root, L"Keys"));
    assert_fails(GetClusterKey(NULL, KEY_READ), ERROR_INVALID_HANDLE);
}

static DWORD first_key(void *context, LPWSTR buffer, LPDWORD cch)
{
    FILETIME written = {0};
    DWORD error = (DWORD)ClusterRegEnumKey(context, 0, buffer, cch, &written);
    if (error == ERROR_SUCCESS)
        assert_int_not_equal(written.dwHighDateTime, 0);
    return error;
}

static void enumerating_keys(void **state)
{
    HKEY key = new_key(L"Enum");
    new_key(L"Enum\\W\u00f6rter\U0001f600");
    check_text(first_key, key, L"W\u00f6rter\U0001f600");
    WCHAR name[64];
    DWORD cch = 64;
    assert_int_equal(ClusterRegEnumKey(key, 1, name, &cch, NULL), ERROR_NO_MORE_ITEMS);
    WCHAR first[64];
    DWORD first_cch = 64;
    assert_ok(ClusterRegEnumKey(root, 0, first, &first_cch, NULL));
    assert_ok(ClusterRegEnumKey(NULL, 0, name, &cch, NULL));
    assert_wide_equal(name, first);
}

/* Sizes are those of the program's own form, whatever the width of its texts. */
static void check_value(HKEY key, LPCWSTR name, DWORD type, const void *data, DWORD size)
{
    BYTE buffer[8192];
    DWORD got_type = 99, got = sizeof(buffer);
    assert_ok(ClusterRegSetValue(key, name, type, data, size));
    assert_ok(ClusterRegQueryValue(key, name, &got_type, buffer, &got));
    assert_int_equal(got_type, type);
    assert_int_equal(got, size);
    if (size > 0)
        assert_memory_equal(buffer, data, size);

    got = 0;
    assert_ok(ClusterRegQueryValue(key, name, NULL, NULL, &got));
    assert_int_equal(got, size);
    if (size > 0) {
        got = size - 1;
        assert_int_equal(ClusterRegQueryValue(key, name, NULL, buffer, &got), ERROR_MORE_DATA);
        assert_int_equal(got, size);
        assert_ok(ClusterRegQueryValue(key, name, NULL, buffer, &got));
    }
    assert_ok(ClusterRegQueryValue(key, name, &got_type, NULL, NULL));
    assert_int_equal(ClusterRegQueryValue(key, name, NULL, buffer, NULL), ERROR_INVALID_PARAMETER);
}

static void values(void **state)
{
    HKEY key = new_key(L"Values");
    static const WCHAR text[] = L"a\u00e4\U0001f600", multi[] = L"one\0two\0";
    const DWORD number = 0x12345678;
    check_value(key, L"text", REG_SZ, text, sizeof(text));
    check_value(key, L"expand", REG_EXPAND_SZ, text, sizeof(text));
    check_value(key, L"multi", REG_MULTI_SZ, multi, sizeof(multi));
    check_value(key, L"number", REG_DWORD, &number, sizeof(number));
    check_value(key, L"odd", REG_BINARY, "abc", 3);
    check_value(key, L"empty", REG_BINARY, NULL, 0);
    check_value(key, L"", REG_SZ, text, sizeof(text));

    BYTE data[64];
    DWORD size = sizeof(data);
    assert_int_equal(ClusterRegQueryValue(key, L"none", NULL, data, &size), ERROR_FILE_NOT_FOUND);
    assert_ok(ClusterRegDeleteValue(key, L"odd"));
    assert_int_equal(ClusterRegDeleteValue(key, L"odd"), ERROR_FILE_NOT_FOUND);
    assert_int_equal(ClusterRegDeleteValue(key, NULL), ERROR_INVALID_PARAMETER);
    assert_int_equal(ClusterRegSetValue(key, NULL, REG_SZ, NULL, 0), ERROR_INVALID_PARAMETER);
    assert_int_equal(ClusterRegSetValue(key, L"x", REG_BINARY, NULL, 4), ERROR_INVALID_PARAMETER);
    if (sizeof(WCHAR) == 4)
        assert_int_equal(ClusterRegSetValue(key, L"x", REG_SZ, data, 3), ERROR_INVALID_PARAMETER);
    assert_int_equal(ClusterRegQueryValue(NULL, L"x", NULL, data, &size), ERROR_INVALID_HANDLE);
}

static void a_large_value(void **state)
{
    HKEY key = new_key(L"Large");
    const DWORD count = 50000, bytes = count * sizeof(WCHAR);
    WCHAR *text = calloc(count, sizeof(WCHAR)), *got = calloc(count, sizeof(WCHAR));
    for (DWORD i = 0; i < count - 1; i++)
        text[i] = (WCHAR)(L'a' + i % 26);
    assert_ok(ClusterRegSetValue(key, L"v", REG_SZ, (const BYTE *)text, bytes));
    DWORD size = bytes - 1, cch = 8, type = 0;
    WCHAR name[8];
    assert_int_equal(ClusterRegQueryValue(key, L"v", NULL, (BYTE *)got, &size), ERROR_MORE_DATA);
    assert_int_equal(size, bytes);
    assert_ok(ClusterRegQueryValue(key, L"v", NULL, (BYTE *)got, &size));
    assert_memory_equal(got, text, bytes);
    size = bytes;
    memset(got, 0, bytes);
    assert_ok(ClusterRegEnumValue(key, 0, name, &cch, &type, (BYTE *)got, &size));
    assert_memory_equal(got, text, bytes);
    free(text);
    free(got);
}

static DWORD first_value(void *context, LPWSTR buffer, LPDWORD cch)
{
    DWORD type = 0;
    return ClusterRegEnumValue(context, 0, buffer, cch, &type, NULL, NULL);
}

static void enumerating_values(void **state)
{
    HKEY key = new_key(L"EnumValues");
    static const WCHAR text[] = L"text";
    ClusterRegSetValue(key, L"first", REG_SZ, (const BYTE *)text, sizeof(text));
    ClusterRegSetValue(key, L"second", REG_BINARY, (const BYTE *)"xyz", 3);
    check_text(first_value, key, L"first");

    WCHAR name[16], data[16];
    DWORD cch = 16, type = 0, size = sizeof(data);
    assert_ok(ClusterRegEnumValue(key, 0, name, &cch, &type, (BYTE *)data, &size));
    assert_int_equal(type, REG_SZ);
    assert_int_equal(size, sizeof(text));
    assert_wide_equal(data, text);
    cch = 16;
    size = 1;
    assert_int_equal(ClusterRegEnumValue(key, 0, name, &cch, &type, (BYTE *)data, &size),
                     ERROR_MORE_DATA);
    assert_int_equal(size, sizeof(text));
    cch = 16;
    assert_int_equal(ClusterRegEnumValue(key, 2, name, &cch, &type, NULL, NULL),
                     ERROR_NO_MORE_ITEMS);
    assert_int_equal(ClusterRegEnumValue(key, 0, name, &cch, &type, (BYTE *)data, NULL),
                     ERROR_INVALID_PARAMETER);
}

static void information(void **state)
{
    HKEY key = new_key(L"Info");
    new_key(L"Info\\Longer");
    static const WCHAR text[] = L"four";
    ClusterRegSetValue(key, L"name", REG_SZ, (const BYTE *)text, sizeof(text));
    ClusterRegSetValue(key, L"n", REG_BINARY, (const BYTE *)"abc", 3);
    DWORD subkeys = 0, subkey_length = 0, values = 0, name_length = 0, largest = 0, security = 0;
    FILETIME written = {0};
    assert_ok(ClusterRegQueryInfoKey(key, &subkeys, &subkey_length, &values, &name_length, &largest,
                                     &security, &written));
    assert_int_equal(subkeys, 1);
    assert_int_equal(subkey_length, 6);
    assert_int_equal(values, 2);
    assert_int_equal(name_length, 4);
    assert_int_equal(largest, sizeof(text));
    assert_true(security > 20);
    assert_int_not_equal(written.dwHighDateTime, 0);
    assert_ok(ClusterRegQueryInfoKey(key, NULL, NULL, NULL, NULL, NULL, NULL, NULL));
}

static void security(void **state)
{
    HKEY key = new_key(L"Secure");
    const SECURITY_INFORMATION parts =
        OWNER_SECURITY_INFORMATION | GROUP_SECURITY_INFORMATION | DACL_SECURITY_INFORMATION;
    DWORD size = 0;
    assert_int_equal(ClusterRegGetKeySecurity(key, parts, NULL, &size), ERROR_INSUFFICIENT_BUFFER);
    assert_true(size > 20);
    BYTE *descriptor = calloc(1, size), *again = calloc(1, size);
    DWORD capacity = size - 1;
    assert_int_equal(ClusterRegGetKeySecurity(key, parts, descriptor, &capacity),
                     ERROR_INSUFFICIENT_BUFFER);
    assert_int_equal(capacity, size);
    assert_ok(ClusterRegGetKeySecurity(key, parts, descriptor, &capacity));
    assert_ok(ClusterRegSetKeySecurity(key, parts, descriptor));
    assert_ok(ClusterRegGetKeySecurity(key, parts, again, &capacity));
    assert_memory_equal(again, descriptor, size);
    descriptor[0] = 9;
    assert_int_equal(ClusterRegSetKeySecurity(key, parts, descriptor), ERROR_INVALID_PARAMETER);
    assert_int_equal(ClusterRegSetKeySecurity(key, parts, NULL), ERROR_INVALID_PARAMETER);
    assert_int_equal(ClusterRegGetKeySecurity(key, parts, descriptor, NULL),
                     ERROR_INVALID_PARAMETER);
    free(descriptor);
    free(again);
}

static void expect_text(HKEY key, LPCWSTR name, LPCWSTR wanted)
{
    WCHAR text[128];
    DWORD type = 0, size = sizeof(text);
    assert_ok(ClusterRegQueryValue(key, name, &type, (BYTE *)text, &size));
    assert_int_equal(type, REG_SZ);
    assert_wide_equal(text, wanted);
}

static HKEY open_key(HKEY parent, LPCWSTR name)
{
    HKEY key = NULL;
    assert_ok(ClusterRegOpenKey(parent, name, KEY_READ, &key));
    return key;
}

/* Programs look up groups and resources where Windows keeps them. */
static void the_clusters_own_keys(void **state)
{
    HGROUP group;
    HRESOURCE resource = make_with_group(L"kept", DUMMY, &group);
    WCHAR id[64], name[64];
    DWORD index = 0, cch = 64;
    DWORD size = control_get(resource, CLUSCTL_RESOURCE_GET_ID, id, sizeof(id));
    expect_text(root, L"ClusterName", L"testcluster");

    HKEY resources = open_key(root, L"Resources"), one = open_key(resources, id);
    assert_ok(ClusterRegEnumKey(resources, 0, name, &cch, NULL));
    assert_wide_equal(name, id);
    expect_text(one, L"Name", L"kept");
    expect_text(one, L"Type", DUMMY);
    ClusterRegCloseKey(open_key(one, L"Parameters"));
    HKEY groups = open_key(root, L"groups");
    bool found = false;
    for (cch = 64; ClusterRegEnumKey(groups, index, name, &cch, NULL) == ERROR_SUCCESS; cch = 64) {
        HKEY key = open_key(groups, name);
        WCHAR contents[128] = L"";
        size = sizeof(contents);
        assert_ok(ClusterRegQueryValue(key, L"Contains", NULL, (BYTE *)contents, &size));
        found = found || lstrcmpW(contents, id) == 0;
        ClusterRegCloseKey(key);
        index++;
    }
    assert_int_equal(index, 2);
    assert_true(found);

    /* Programs cannot write there. */
    HKEY made = NULL;
    assert_int_equal(ClusterRegCreateKey(resources, L"x", 0, KEY_READ, NULL, &made, NULL),
                     ERROR_ACCESS_DENIED);
    assert_int_equal(ClusterRegSetValue(one, L"Name", REG_SZ, NULL, 0), ERROR_ACCESS_DENIED);
    assert_int_equal(ClusterRegDeleteValue(root, L"ClusterName"), ERROR_ACCESS_DENIED);
    assert_int_equal(ClusterRegDeleteKey(root, L"Resources"), ERROR_ACCESS_DENIED);
    remove_with_group(resource, group);
    size = sizeof(name);
    assert_int_equal(ClusterRegQueryValue(one, L"Name", NULL, (BYTE *)name, &size),
                     ERROR_KEY_DELETED);
}

/* The keys that programs get by an object's handle. They add values and subkeys, which go with the object. */
static void keys_of_objects(void **state)
{
    HGROUP group;
    HRESOURCE resource = make_with_group(L"kept", DUMMY, &group);
    HNODE node = OpenClusterNode(cluster, NULL);
    static const WCHAR text[] = L"mine";
    HKEY keys[] = {
        GetClusterGroupKey(group, KEY_ALL_ACCESS), GetClusterResourceKey(resource, KEY_ALL_ACCESS),
        GetClusterNodeKey(node, KEY_READ), GetClusterResourceTypeKey(cluster, DUMMY, KEY_READ)};
    expect_text(keys[0], L"Name", L"kept");
    expect_text(keys[1], L"Name", L"kept");
    expect_text(keys[2], L"NodeName", L"node1");
    ClusterRegCloseKey(open_key(keys[1], L"Parameters"));
    for (size_t i = 0; i < 4; i++) {
        HKEY own = NULL;
        assert_ok(ClusterRegSetValue(keys[i], L"Own", REG_SZ, (const BYTE *)text, sizeof(text)));
        expect_text(keys[i], L"Own", text);
        assert_ok(ClusterRegCreateKey(keys[i], L"Own\\Deep", 0, KEY_READ, NULL, &own, NULL));
        ClusterRegCloseKey(own);
    }
    assert_int_equal(ClusterRegDeleteKey(keys[0], L"Own"), ERROR_ACCESS_DENIED);
    assert_ok(ClusterRegDeleteValue(keys[0], L"Own"));
    assert_ok(ClusterRegSyncDatabase(cluster, 0));

    HKEY deep = open_key(keys[1], L"Own\\Deep");
    remove_with_group(resource, group);
    assert_int_equal(ClusterRegSetValue(deep, L"v", REG_BINARY, NULL, 0), ERROR_KEY_DELETED);
    assert_int_equal(ClusterRegSetValue(keys[1], L"v", REG_BINARY, NULL, 0), ERROR_KEY_DELETED);
    ClusterRegCloseKey(deep);
    for (size_t i = 0; i < 4; i++)
        ClusterRegCloseKey(keys[i]);
    CloseClusterNode(node);
    assert_fails(GetClusterResourceTypeKey(cluster, L"none", KEY_READ),
                 ERROR_CLUSTER_RESOURCE_TYPE_NOT_FOUND);
}

static HREGBATCH begin_batch(HKEY key)
{
    HREGBATCH batch = NULL;
    assert_ok(ClusterRegCreateBatch(key, &batch));
    return batch;
}

static void add(HREGBATCH batch, CLUSTER_REG_COMMAND command, LPCWSTR name, DWORD number)
{
    assert_ok(ClusterRegBatchAddCommand(batch, command, name, REG_DWORD, &number, sizeof(number)));
}

static void commit(HREGBATCH batch, LONG error, INT failed)
{
    INT number = 99;
    assert_int_equal(ClusterRegCloseBatch(batch, TRUE, &number), error);
    assert_int_equal(number, failed);
    assert_int_equal(ClusterRegCloseBatch(batch, TRUE, &number), ERROR_INVALID_HANDLE);
}

static DWORD number_of(HKEY key, LPCWSTR name)
{
    DWORD number = 0, size = sizeof(number);
    LONG error = ClusterRegQueryValue(key, name, NULL, (BYTE *)&number, &size);
    return error == ERROR_SUCCESS ? number : 0;
}

/* The flags say whether the batch is carried out. */
static void ends_of_batches(void **state)
{
    for (DWORD flags = 0; flags < 2; flags++) {
        HREGBATCH batch;
        INT failed = 99;
        assert_ok(ClusterRegCreateBatch(root, &batch));
        add(batch, CLUSREG_SET_VALUE, L"flags", 7);
        assert_ok(ClusterRegCloseBatchEx(batch, flags, &failed));
        assert_int_equal(failed, -1);
        assert_int_equal(number_of(root, L"flags"), flags ? 7 : 0);
    }
    assert_ok(ClusterRegDeleteValue(root, L"flags"));
}

/* All of its commands or none. */
static void batches(void **state)
{
    HKEY key = new_key(L"Batch"), old = new_key(L"Batch\\Old\\Deep"), deep = NULL;
    HREGBATCH batch = begin_batch(key);
    add(batch, CLUSREG_SET_VALUE, L"here", 1);
    add(batch, CLUSREG_CREATE_KEY, L"New\\Deep", 0);
    add(batch, CLUSREG_SET_VALUE, L"there", 2);
    add(batch, CLUSREG_SET_VALUE, NULL, 3);
    add(batch, CLUSREG_DELETE_VALUE, L"missing", 0);
    add(batch, CLUSREG_DELETE_KEY, L"Old", 0);
    add(batch, CLUSREG_DELETE_KEY, L"missing", 0);
    assert_int_equal(number_of(key, L"here"), 0);
    commit(batch, ERROR_SUCCESS, -1);
    assert_int_equal(number_of(key, L"here"), 1);
    deep = open_key(key, L"New\\Deep");
    assert_int_equal(number_of(deep, L"there"), 2);
    assert_int_equal(number_of(deep, L""), 3);
    assert_int_equal(ClusterRegOpenKey(key, L"Old", KEY_READ, &old), ERROR_FILE_NOT_FOUND);

    batch = begin_batch(key); /* a value belongs to no key after a deletion */
    add(batch, CLUSREG_SET_VALUE, L"here", 4);
    add(batch, CLUSREG_DELETE_KEY, L"New", 0);
    add(batch, CLUSREG_SET_VALUE, L"there", 5);
    commit(batch, ERROR_INVALID_PARAMETER, 2);
    assert_int_equal(number_of(key, L"here"), 1);
    assert_int_equal(number_of(deep, L"there"), 2);

    batch = begin_batch(key);
    add(batch, CLUSREG_SET_VALUE, L"here", 4);
    assert_ok(ClusterRegCloseBatch(batch, FALSE, NULL));
    assert_int_equal(number_of(key, L"here"), 1);

    batch = begin_batch(root); /* a key that is not for programs to write */
    add(batch, CLUSREG_SET_VALUE, L"own", 1);
    add(batch, CLUSREG_CREATE_KEY, L"Groups\\none", 0);
    commit(batch, ERROR_ACCESS_DENIED, 1);
    assert_int_equal(number_of(root, L"own"), 0);

    batch = begin_batch(key);
    assert_int_equal(ClusterRegBatchAddCommand(batch, CLUSREG_VALUE_DELETED, L"v", 0, NULL, 0),
                     ERROR_INVALID_PARAMETER);
    commit(batch, ERROR_SUCCESS, -1);
    assert_int_equal(ClusterRegCreateBatch(NULL, &batch), ERROR_INVALID_PARAMETER);
}

/* Each as the registry was before the batch. */
static void conditions_of_batches(void **state)
{
    static const struct {
        CLUSTER_REG_COMMAND command;
        LPCWSTR name;
        DWORD number;
        bool holds;
    } conditions[] = {{CLUSREG_CONDITION_EXISTS, L"five", 0, true},
                      {CLUSREG_CONDITION_EXISTS, L"none", 0, false},
                      {CLUSREG_CONDITION_NOT_EXISTS, L"none", 0, true},
                      {CLUSREG_CONDITION_NOT_EXISTS, L"five", 0, false},
                      {CLUSREG_CONDITION_IS_EQUAL, L"five", 5, true},
                      {CLUSREG_CONDITION_IS_EQUAL, L"five", 6, false},
                      {CLUSREG_CONDITION_IS_NOT_EQUAL, L"five", 6, true},
                      {CLUSREG_CONDITION_IS_NOT_EQUAL, L"five", 5, false},
                      {CLUSREG_CONDITION_IS_GREATER_THAN, L"five", 4, true},
                      {CLUSREG_CONDITION_IS_GREATER_THAN, L"five", 0x100, false},
                      {CLUSREG_CONDITION_IS_LESS_THAN, L"five", 0x100, true},
                      {CLUSREG_CONDITION_IS_LESS_THAN, L"five", 5, false},
                      {CLUSREG_CONDITION_KEY_EXISTS, L"Sub", 0, true},
                      {CLUSREG_CONDITION_KEY_EXISTS, L"None", 0, false},
                      {CLUSREG_CONDITION_KEY_NOT_EXISTS, L"None", 0, true},
                      {CLUSREG_CONDITION_KEY_NOT_EXISTS, L"Sub", 0, false}};
    const DWORD five = 5;
    HKEY key = new_key(L"Conditions");
    ClusterRegCloseKey(new_key(L"Conditions\\Sub"));
    set_dword(key, L"five", five);
    for (DWORD i = 0; i < ARRAY_SIZE(conditions); i++) {
        HREGBATCH batch = begin_batch(key);
        add(batch, CLUSREG_SET_VALUE, L"last", i + 1);
        add(batch, conditions[i].command, conditions[i].name, conditions[i].number);
        commit(batch, conditions[i].holds ? ERROR_SUCCESS : ERROR_INVALID_DATA,
               conditions[i].holds ? -1 : 1);
        assert_int_equal(number_of(key, L"last") == i + 1, conditions[i].holds);
    }
}

static void expect_read(HREGREADBATCHREPLY reply, LPCWSTR subkey, LPCWSTR name, DWORD type,
                        LPCWSTR text)
{
    CLUSTER_READ_BATCH_COMMAND c = {0};
    assert_ok(ClusterRegReadBatchReplyNextCommand(reply, &c));
    assert_int_equal(c.Command, text ? CLUSREG_READ_VALUE : CLUSREG_READ_ERROR);
    assert_int_equal(c.dwOptions, type);
    assert_wide_equal(c.wzSubkeyName, subkey);
    assert_wide_equal(c.wzValueName, name);
    assert_int_equal(c.cbData, text ? size_of_string(text) : 0);
    if (text)
        assert_wide_equal((LPCWSTR)(const void *)c.lpData, text);
}

static void read_batches(void **state)
{
    HGROUP group;
    HRESOURCE resource = make_with_group(L"read", DUMMY, &group);
    HKEY key = new_key(L"Reads"), own = GetClusterResourceKey(resource, KEY_ALL_ACCESS);
    static const WCHAR text[] = L"a\u00e4\U0001f600";
    HREGREADBATCH batch = NULL;
    HREGREADBATCHREPLY reply = NULL;
    ClusterRegCloseKey(new_key(L"Reads\\Sub"));
    assert_int_equal(ClusterRegSetValue(key, NULL, REG_SZ, NULL, 0), ERROR_INVALID_PARAMETER);
    assert_ok(ClusterRegSetValue(key, L"", REG_SZ, (const BYTE *)text, sizeof(text)));
    assert_ok(ClusterRegSetValue(own, L"own", REG_SZ, (const BYTE *)text, sizeof(text)));

    assert_ok(ClusterRegCreateReadBatch(key, &batch));
    assert_ok(ClusterRegReadBatchAddCommand(batch, NULL, NULL));
    assert_ok(ClusterRegReadBatchAddCommand(batch, L"Sub", L"none"));
    assert_ok(ClusterRegReadBatchAddCommand(batch, L"None", L"none"));
    assert_ok(ClusterRegReadBatchAddCommand(batch, NULL, NULL));
    assert_ok(ClusterRegCloseReadBatch(batch, &reply));
    expect_read(reply, L"", L"", REG_SZ, text);
    expect_read(reply, L"Sub", L"none", ERROR_FILE_NOT_FOUND, NULL);
    expect_read(reply, L"None", L"none", ERROR_FILE_NOT_FOUND, NULL);
    expect_read(reply, L"", L"", REG_SZ, text);
    CLUSTER_READ_BATCH_COMMAND c;
    assert_int_equal(ClusterRegReadBatchReplyNextCommand(reply, &c), ERROR_NO_MORE_ITEMS);
    assert_ok(ClusterRegCloseReadBatchReply(reply));
    assert_int_equal(ClusterRegCloseReadBatchReply(reply), ERROR_INVALID_HANDLE);

    /* An object's properties, and what programs keep beside them. */
    assert_ok(ClusterRegCreateReadBatch(own, &batch));
    assert_ok(ClusterRegReadBatchAddCommand(batch, NULL, L"Name"));
    assert_ok(ClusterRegReadBatchAddCommand(batch, NULL, L"own"));
    assert_ok(ClusterRegCloseReadBatchEx(batch, 2, &reply));
    expect_read(reply, L"", L"Name", REG_SZ, L"read");
    expect_read(reply, L"", L"own", REG_SZ, text);
    ClusterRegCloseReadBatchReply(reply);
    remove_with_group(resource, group);
}

static void expect_command(HREGBATCHNOTIFICATION n, CLUSTER_REG_COMMAND command, LPCWSTR name,
                           DWORD number)
{
    CLUSTER_BATCH_COMMAND c = {0};
    assert_ok(ClusterRegBatchReadCommand(n, &c));
    assert_int_equal(c.Command, command);
    assert_wide_equal(c.wzName, name);
    assert_int_equal(c.cbData, number ? sizeof(number) : 0);
    assert_int_equal(c.dwOptions, number ? REG_DWORD : 0);
    if (number)
        assert_memory_equal(c.lpData, &number, sizeof(number));
}

static void expect_end(HREGBATCHNOTIFICATION n)
{
    CLUSTER_BATCH_COMMAND c;
    assert_int_equal(ClusterRegBatchReadCommand(n, &c), ERROR_NO_MORE_ITEMS);
    assert_ok(ClusterRegBatchCloseNotification(n));
    assert_int_equal(ClusterRegBatchCloseNotification(n), ERROR_INVALID_HANDLE);
}

static DWORD WINAPI wait_for_batch(LPVOID port)
{
    HREGBATCHNOTIFICATION n = NULL;
    return (DWORD)ClusterRegGetBatchNotification(port, &n);
}

static void batch_ports(void **state)
{
    HKEY key = new_key(L"Ports"), other = new_key(L"Ports2"), same = open_key(root, L"pORTS");
    HREGBATCHPORT port = NULL;
    HREGBATCHNOTIFICATION n = NULL;
    const DWORD one = 1;
    set_dword(key, L"old", one);
    assert_ok(ClusterRegCreateBatchNotifyPort(same, &port));
    ClusterRegCloseKey(same);

    /* Neither what is no batch, nor a batch elsewhere, nor one that changes nothing. */
    set_dword(key, L"single", one);
    HREGBATCH batch = begin_batch(other);
    add(batch, CLUSREG_SET_VALUE, L"v", 1);
    commit(batch, ERROR_SUCCESS, -1);
    batch = begin_batch(key);
    add(batch, CLUSREG_SET_VALUE, L"old", 1);
    add(batch, CLUSREG_DELETE_VALUE, L"missing", 1);
    commit(batch, ERROR_SUCCESS, -1);

    batch = begin_batch(root);
    add(batch, CLUSREG_SET_VALUE, L"not there", 1);
    add(batch, CLUSREG_CREATE_KEY, L"Ports", 0);
    add(batch, CLUSREG_SET_VALUE, L"old", 2);
    add(batch, CLUSREG_SET_VALUE, L"new", 3);
    add(batch, CLUSREG_CREATE_KEY, L"Ports\\A\\B", 0);
    add(batch, CLUSREG_SET_VALUE, L"deep", 4);
    add(batch, CLUSREG_DELETE_VALUE, L"deep", 0);
    commit(batch, ERROR_SUCCESS, -1);
    batch = begin_batch(key);
    add(batch, CLUSREG_DELETE_KEY, L"A", 0);
    commit(batch, ERROR_SUCCESS, -1);

    assert_ok(ClusterRegGetBatchNotification(port, &n));
    expect_command(n, CLUSREG_VALUE_DELETED, L"old", 1);
    expect_command(n, CLUSREG_SET_VALUE, L"old", 2);
    expect_command(n, CLUSREG_SET_VALUE, L"new", 3);
    expect_command(n, CLUSREG_CREATE_KEY, L"A", 0);
    expect_command(n, CLUSREG_CREATE_KEY, L"A\\B", 0);
    expect_command(n, CLUSREG_SET_VALUE, L"deep", 4);
    expect_command(n, CLUSREG_VALUE_DELETED, L"deep", 4);
    expect_command(n, CLUSREG_DELETE_VALUE, L"deep", 4);
    expect_end(n);
    assert_ok(ClusterRegGetBatchNotification(port, &n));
    expect_command(n, CLUSREG_DELETE_KEY, L"A\\B", 0);
    expect_command(n, CLUSREG_DELETE_KEY, L"A", 0);
    expect_end(n);

    DWORD result = 0;
    HANDLE thread = start_thread(wait_for_batch, port);
    assert_ok(ClusterRegCloseBatchNotifyPort(port));
    assert_int_equal(WaitForSingleObject(thread, INFINITE), WAIT_OBJECT_0);
    assert_true(GetExitCodeThread(thread, &result)); /* it may be late, and find no port */
    assert_true(result == ERROR_NO_MORE_ITEMS || result == ERROR_INVALID_HANDLE);
    CloseHandle(thread);
    assert_int_equal(ClusterRegCloseBatchNotifyPort(port), ERROR_INVALID_HANDLE);
}

static LONG set_text(HKEY key, LPCWSTR name, LPCWSTR text)
{
    return (LONG)ClusterRegSetValue(key, name, REG_SZ, (const BYTE *)text, size_of_string(text));
}

/* A program's key keeps its values when an object gets the same path. */
static void a_key_becomes_that_of_an_object(void **state)
{
    HKEY key = new_key(L"ResourceTypes\\Later");
    assert_ok(set_text(key, L"Name", L"hidden"));
    assert_ok(set_text(key, L"own", L"text"));
    assert_ok(CreateClusterResourceType(cluster, L"Later", NULL, DUMMY, 0, 0));
    expect_text(key, L"Name", L"Later");
    expect_text(key, L"own", L"text");
    expect_text(key, L"Name (program)", L"hidden");

    HREGREADBATCH batch = NULL;
    HREGREADBATCHREPLY reply = NULL;
    assert_ok(ClusterRegCreateReadBatch(key, &batch));
    for (LPCWSTR const *name = (LPCWSTR[]){L"Name", L"own", L"Name (program)", NULL}; *name; name++)
        assert_ok(ClusterRegReadBatchAddCommand(batch, NULL, *name));
    assert_ok(ClusterRegCloseReadBatch(batch, &reply));
    expect_read(reply, L"", L"Name", REG_SZ, L"Later");
    expect_read(reply, L"", L"own", REG_SZ, L"text");
    expect_read(reply, L"", L"Name (program)", REG_SZ, L"hidden");
    assert_ok(ClusterRegCloseReadBatchReply(reply));
    assert_ok(DeleteClusterResourceType(cluster, L"Later"));
}

/* Older programs set properties that way. */
static void properties_by_the_registry(void **state)
{
    HGROUP group;
    HRESOURCE resource = make_with_group(L"old", DUMMY, &group);
    HKEY own = GetClusterResourceKey(resource, KEY_ALL_ACCESS),
         private_ = open_key(own, L"Parameters");
    HKEY of_group = GetClusterGroupKey(group, KEY_ALL_ACCESS);
    const DWORD minute = 60000;
    set_dword(own, L"PendingTimeout", minute);
    assert_int_equal(number_of(own, L"PendingTimeout"), minute);
    assert_int_equal(set_text(own, L"PendingTimeout", L"a minute"), ERROR_INVALID_DATA);
    assert_ok(ClusterRegDeleteValue(own, L"PendingTimeout"));
    assert_int_not_equal(number_of(own, L"PendingTimeout"), minute);
    assert_int_equal(set_text(own, L"Name", L"new"), ERROR_ACCESS_DENIED);

    assert_ok(set_text(private_, L"fake", L"text"));
    expect_text(private_, L"fake", L"text");
    assert_int_equal(ClusterRegDeleteValue(private_, L"none"), ERROR_FILE_NOT_FOUND);
    assert_ok(set_text(of_group, L"Description", L"of the group"));
    expect_text(of_group, L"Description", L"of the group");
    ClusterRegCloseKey(open_key(of_group, L"Parameters"));
    remove_with_group(resource, group);
}

static void add_text(HREGBATCH batch, LPCWSTR name, LPCWSTR text)
{
    assert_ok(ClusterRegBatchAddCommand(batch, CLUSREG_SET_VALUE, name, REG_SZ, text,
                                        size_of_string(text)));
}

/* All of one object, or none. */
static void properties_by_a_batch(void **state)
{
    HGROUP group;
    HRESOURCE resource = make_with_group(L"of a batch", DUMMY, &group);
    HKEY own = GetClusterResourceKey(resource, KEY_ALL_ACCESS),
         private_ = open_key(own, L"Parameters");
    HREGBATCH batch = begin_batch(own);
    add_text(batch, L"Description", L"first");
    add(batch, CLUSREG_SET_VALUE, L"PendingTimeout", 60000);
    commit(batch, ERROR_SUCCESS, -1);
    expect_text(own, L"Description", L"first");
    assert_int_equal(number_of(own, L"PendingTimeout"), 60000);

    batch = begin_batch(own);
    add_text(batch, L"Description", L"second");
    add_text(batch, L"PendingTimeout", L"a minute");
    commit(batch, ERROR_INVALID_DATA, -1);
    batch = begin_batch(own); /* and what is no property */
    add_text(batch, L"Description", L"second");
    add_text(batch, L"own", L"text");
    commit(batch, ERROR_ACCESS_DENIED, 0);
    expect_text(own, L"Description", L"first");

    batch = begin_batch(own);
    add(batch, CLUSREG_CREATE_KEY, L"Parameters", 0);
    add_text(batch, L"fake", L"text");
    add_text(batch, L"new", L"text");
    commit(batch, ERROR_SUCCESS, -1);
    expect_text(private_, L"fake", L"text");
    batch = begin_batch(private_);
    add(batch, CLUSREG_DELETE_VALUE, L"new", 0);
    add(batch, CLUSREG_DELETE_VALUE, L"missing", 0);
    commit(batch, ERROR_SUCCESS, -1);
    assert_int_equal(ClusterRegDeleteValue(private_, L"new"), ERROR_FILE_NOT_FOUND);
    remove_with_group(resource, group);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(keys),
        cmocka_unit_test(enumerating_keys),
        cmocka_unit_test(values),
        cmocka_unit_test(a_large_value),
        cmocka_unit_test(enumerating_values),
        cmocka_unit_test(information),
        cmocka_unit_test(security),
        cmocka_unit_test(the_clusters_own_keys),
        cmocka_unit_test(keys_of_objects),
        cmocka_unit_test(properties_by_the_registry),
        cmocka_unit_test(ends_of_batches),
        cmocka_unit_test(batches),
        cmocka_unit_test(conditions_of_batches),
        cmocka_unit_test(properties_by_a_batch),
        cmocka_unit_test(a_key_becomes_that_of_an_object),
        cmocka_unit_test(read_batches),
        cmocka_unit_test(batch_ports),
    };
    return cmocka_run_group_tests(tests, open_root, cluster_teardown);
}
