/* SPDX-License-Identifier: MIT */
/* Property lists and property tables with each format, at both sides of their limits. */
#include "support/cluster.h"

#include <windows.h>

#include <resapi.h>

struct list {
    DWORD size;
    BYTE bytes[1024];
};

static void put_entry(struct list *l, DWORD syntax, const void *data, DWORD size)
{
    const DWORD head[] = {syntax, size};
    memcpy(l->bytes + l->size, head, sizeof(head));
    memcpy(l->bytes + l->size + sizeof(head), data, size);
    l->size += (DWORD)sizeof(head) + ALIGN_CLUSPROP(size);
}

static void put_name(struct list *l, LPCWSTR name)
{
    l->size = MAX(l->size, 4);
    l->bytes[0]++;
    put_entry(l, CLUSPROP_SYNTAX_NAME, name, size_of_string(name));
}

static void put_property(struct list *l, LPCWSTR name, DWORD format, const void *data, DWORD size)
{
    put_name(l, name);
    put_entry(l, CLUSPROP_SYNTAX_VALUE(CLUSPROP_TYPE_LIST_VALUE, format), data, size);
    l->size += 4; /* the end mark */
}

static void test_each_format_is_found(void **state)
{
    struct list l = {0};
    LPWSTR text = NULL;
    LPBYTE data = NULL;
    DWORD size = 0;
    LONG negative = 0;
    ULONGLONG large = 0;
    FILETIME time = {0};

    put_property(&l, L"bytes", CLUSPROP_FORMAT_BINARY, "abc", 3);
    put_property(&l, L"texts", CLUSPROP_FORMAT_MULTI_SZ, L"a\0b\0", sizeof(L"a0b0"));
    put_property(&l, L"long", CLUSPROP_FORMAT_LONG, &(LONG){-2}, 4);
    put_property(&l, L"large", CLUSPROP_FORMAT_ULARGE_INTEGER, &(ULONGLONG){3ULL << 40}, 8);
    put_property(&l, L"time", CLUSPROP_FORMAT_FILETIME, &(FILETIME){4, 5}, 8);
    put_property(&l, L"short", CLUSPROP_FORMAT_DWORD, "ab", 2);
    put_name(&l, L"path");
    put_entry(&l, CLUSPROP_SYNTAX_LIST_VALUE_EXPAND_SZ, L"%A%", sizeof(L"%A%"));
    put_entry(&l, CLUSPROP_SYNTAX_LIST_VALUE_EXPANDED_SZ, L"/a", sizeof(L"/a"));
    put_entry(&l, CLUSPROP_SYNTAX_LIST_VALUE_SZ, L"other", sizeof(L"other"));
    l.size += 4;

    assert_ok(ResUtilFindBinaryProperty(l.bytes, l.size, L"bytes", &data, &size));
    assert_int_equal(size, 3);
    assert_memory_equal(data, "abc", 3);
    LocalFree(data);
    assert_ok(ResUtilFindMultiSzProperty(l.bytes, l.size, L"texts", &text, &size));
    assert_int_equal(size, sizeof(L"a0b0"));
    assert_memory_equal(text, L"a\0b\0", size);
    LocalFree(text);
    assert_ok(ResUtilFindExpandSzProperty(l.bytes, l.size, L"path", &text));
    assert_wide_equal(text, L"%A%");
    LocalFree(text);
    assert_ok(ResUtilFindExpandedSzProperty(l.bytes, l.size, L"path", &text));
    assert_wide_equal(text, L"/a");
    LocalFree(text);
    assert_ok(ResUtilFindLongProperty(l.bytes, l.size, L"long", NULL));
    assert_ok(ResUtilFindLongProperty(l.bytes, l.size, L"long", &negative));
    assert_true(negative == -2);
    assert_ok(ResUtilFindULargeIntegerProperty(l.bytes, l.size, L"large", &large));
    assert_true(large == 3ULL << 40);
    assert_ok(ResUtilFindFileTimeProperty(l.bytes, l.size, L"time", &time));
    assert_memory_equal(&time, (&(FILETIME){4, 5}), sizeof(time));

    assert_int_equal(ResUtilFindDwordProperty(l.bytes, l.size, L"long", &size), ERROR_INVALID_DATA);
    assert_int_equal(ResUtilFindDwordProperty(l.bytes, l.size, L"short", &size),
                     ERROR_INVALID_DATA);
    assert_int_equal(ResUtilFindExpandedSzProperty(l.bytes, l.size, L"texts", &text),
                     ERROR_INVALID_DATA);
    assert_int_equal(ResUtilFindSzProperty(l.bytes, l.size, L"none", &text), ERROR_FILE_NOT_FOUND);
    assert_int_equal(ResUtilFindSzProperty(l.bytes, l.size - 1, L"none", &text),
                     ERROR_INVALID_DATA);
    assert_int_equal(ResUtilFindSzProperty(l.bytes, l.size, NULL, &text), ERROR_INVALID_PARAMETER);
}

static void test_a_property_has_a_name_and_a_value(void **state)
{
    static const struct {
        DWORD syntax, size, values, result;
    } cases[] = {
        {CLUSPROP_SYNTAX_NAME, sizeof(L"a"), 1, ERROR_SUCCESS},
        {CLUSPROP_SYNTAX_NAME, sizeof(L"a"), 0, ERROR_INVALID_DATA},
        {CLUSPROP_SYNTAX_LIST_VALUE_SZ, sizeof(L"a"), 1, ERROR_INVALID_DATA},
        {CLUSPROP_SYNTAX_NAME, sizeof(WCHAR), 1, ERROR_INVALID_DATA},
        {CLUSPROP_SYNTAX_NAME, sizeof(L"a") + 1, 1, ERROR_INVALID_DATA},
        {CLUSPROP_SYNTAX_NAME, 0, 1, ERROR_INVALID_DATA},
    };

    assert_ok(ResUtilVerifyPrivatePropertyList(&(DWORD){0}, 4));
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct list l = {.size = 4, .bytes = {1}};
        put_entry(&l, cases[i].syntax, L"a\0", cases[i].size);
        if (cases[i].values > 0)
            put_entry(&l, CLUSPROP_SYNTAX_LIST_VALUE_BINARY, "", 0);
        assert_int_equal(ResUtilVerifyPrivatePropertyList(l.bytes, l.size + 4), cases[i].result);
    }
}

struct block {
    DWORD count;
    LONG offset, delta;
    LPWSTR path;
    DWORD fixed;
    ULONGLONG large;
    LONGLONG balance;
    ULONGLONG any;
    LPBYTE key;
    DWORD key_size;
};

#define ITEM(field, format, ...)                                                                   \
    {.Name = (LPWSTR)L"" #field,                                                                   \
     .Format = CLUSPROP_FORMAT_##format,                                                           \
     .Offset = offsetof(struct block, field),                                                      \
     __VA_ARGS__}

static RESUTIL_ULARGEINT_DATA large_limits = {
    {.QuadPart = 7}, {.QuadPart = 5}, {.QuadPart = 1ULL << 63}};
static RESUTIL_LARGEINT_DATA balance_limits = {{.QuadPart = -1}, {.QuadPart = -9}, {.QuadPart = 9}};
static const RESUTIL_PROPERTY_ITEM table[] = {
    ITEM(count, DWORD, .Default = 3, .Minimum = 2, .Maximum = 0x80000000,
         .KeyName = (LPWSTR)L"below"),
    ITEM(offset, LONG, .Minimum = (DWORD)-4, .Maximum = 4),
    ITEM(delta, DWORD, .Minimum = (DWORD)-4, .Maximum = 4, .Flags = RESUTIL_PROPITEM_SIGNED),
    ITEM(path, EXPAND_SZ),
    ITEM(fixed, DWORD, .Flags = RESUTIL_PROPITEM_READ_ONLY),
    ITEM(large, ULARGE_INTEGER, .ULargeIntData = &large_limits),
    ITEM(balance, LARGE_INTEGER, .LargeIntData = &balance_limits),
    ITEM(any, ULARGE_INTEGER),
    ITEM(key, BINARY, .lpDefault = "abc", .Minimum = 3), /* Minimum is the size of the default */
    {0},
};

static DWORD verify_number(const RESUTIL_PROPERTY_ITEM *item, DWORD format, LONGLONG number,
                           DWORD size)
{
    struct list l = {0};
    const LONG small = (LONG)number;
    put_property(&l, item->Name, format, size == 4 ? (const void *)&small : &number, size);
    return ResUtilVerifyPropertyTable(table, NULL, FALSE, l.bytes, l.size, NULL);
}

static void test_limits_include_their_ends(void **state)
{
    static const struct {
        size_t item;
        DWORD size;
        ULONGLONG least, most;
    } cases[] = {{0, 4, 2, 0x80000000},
                 {1, 4, -4ULL, 4},
                 {2, 4, -4ULL, 4},
                 {5, 8, 5, 1ULL << 63},
                 {6, 8, -9ULL, 9}};

    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        const RESUTIL_PROPERTY_ITEM *item = &table[cases[i].item];
        const ULONGLONG numbers[] = {cases[i].least, cases[i].most, cases[i].least - 1,
                                     cases[i].most + 1};
        for (size_t k = 0; k < ARRAY_SIZE(numbers); k++)
            assert_int_equal(verify_number(item, item->Format, (LONGLONG)numbers[k], cases[i].size),
                             k < 2 ? ERROR_SUCCESS : ERROR_INVALID_PARAMETER);
    }
    assert_int_equal(verify_number(&table[7], CLUSPROP_FORMAT_ULARGE_INTEGER, -1, 8), 0);
    assert_int_equal(verify_number(&table[4], CLUSPROP_FORMAT_DWORD, 0, 4),
                     ERROR_RESOURCE_PROPERTY_UNCHANGEABLE);
    assert_int_equal(verify_number(&table[0], CLUSPROP_FORMAT_LONG, 3, 4), ERROR_INVALID_DATA);
    assert_int_equal(verify_number(&table[0], CLUSPROP_FORMAT_DWORD, 3, 8), ERROR_INVALID_DATA);
}

static void expect_stored(HKEY key, LPCWSTR name, DWORD type, DWORD size)
{
    DWORD found_type = 0, found_size = 0;
    assert_ok(ClusterRegQueryValue(key, name, &found_type, NULL, &found_size));
    assert_int_equal(found_type, type);
    assert_int_equal(found_size, size);
}

static void test_an_empty_key_has_the_defaults(void **state)
{
    HKEY key = make_key(open_root_key(), L"defaults"), below;
    struct block b = {.any = 1, .fixed = 1};
    LPWSTR wrong = NULL;

    assert_ok(ResUtilGetPropertiesToParameterBlock(key, table, (LPBYTE)&b, TRUE, NULL));
    assert_true(b.count == 3 && !b.path && b.fixed == 0 && b.large == 7 && b.balance == -1 &&
                b.any == 0);
    assert_int_equal(b.key_size, 3);
    assert_memory_equal(b.key, "abc", 3);
    assert_int_equal(ClusterRegOpenKey(key, L"below", KEY_READ, &below), ERROR_FILE_NOT_FOUND);

    assert_ok(ClusterRegSetValue(key, L"delta", REG_BINARY, (const BYTE *)"abcd", 4));
    assert_int_equal(ResUtilGetPropertiesToParameterBlock(key, table, (LPBYTE)&b, TRUE, &wrong),
                     ERROR_INVALID_DATA);
    assert_wide_equal(wrong, L"delta");
    assert_int_equal(ResUtilGetProperties(key, table, NULL, 0, NULL, NULL), ERROR_INVALID_DATA);
    ResUtilFreeParameterBlock((LPBYTE)&b, NULL, table);
}

static void test_a_list_goes_to_the_registry_and_the_block(void **state)
{
    HKEY key = make_key(open_root_key(), L"stored");
    struct block b = {.fixed = 6}, copy;
    struct list l = {0};

    put_property(&l, L"unknown", CLUSPROP_FORMAT_DWORD, &(DWORD){1}, 4);
    put_property(&l, L"offset", CLUSPROP_FORMAT_LONG, &(LONG){-3}, 4);
    put_property(&l, L"path", CLUSPROP_FORMAT_EXPAND_SZ, L"%A%", sizeof(L"%A%"));
    put_property(&l, L"large", CLUSPROP_FORMAT_ULARGE_INTEGER, &(ULONGLONG){8}, 8);
    put_property(&l, L"key", CLUSPROP_FORMAT_BINARY, "12345", 5);
    assert_int_equal(ResUtilSetPropertyTable(NULL, table, NULL, TRUE, l.bytes, l.size, NULL),
                     ERROR_INVALID_HANDLE);
    assert_ok(ResUtilSetPropertyTable(key, table, NULL, TRUE, l.bytes, l.size, (LPBYTE)&b));
    assert_true(b.offset == -3 && b.fixed == 6 && b.large == 8 && b.key_size == 5);
    expect_stored(key, L"offset", REG_DWORD, 4);
    expect_stored(key, L"path", REG_EXPAND_SZ, sizeof(L"%A%"));
    expect_stored(key, L"large", REG_QWORD, 8);
    expect_stored(key, L"key", REG_BINARY, 5);

    memset(&copy, 0xff, sizeof(copy));
    assert_ok(ResUtilDupParameterBlock((LPBYTE)&copy, (LPBYTE)&b, table));
    assert_true(copy.count == 0 && copy.offset == -3 && copy.fixed == 6 && copy.key_size == 5);
    assert_wide_equal(copy.path, L"%A%");
    assert_memory_equal(copy.key, "12345", 5);
    LocalFree(copy.path);
    copy.path = b.path; /* a text that both blocks have is not freed */
    ResUtilFreeParameterBlock((LPBYTE)&copy, (LPBYTE)&b, table);
    assert_true(!copy.path && !copy.key && copy.offset == -3);
    assert_wide_equal(b.path, L"%A%");
    ResUtilFreeParameterBlock((LPBYTE)&b, NULL, table);
    assert_ok(ResUtilDupParameterBlock((LPBYTE)&copy, (LPBYTE)&b, table));
    assert_true(!copy.path && !copy.key);
}

static void test_a_list_is_written_only_into_its_buffer(void **state)
{
    static const RESUTIL_PROPERTY_ITEM two[] = {ITEM(key, BINARY), ITEM(path, EXPAND_SZ), {0}};
    const struct block b = {.key = (LPBYTE) "12345", .key_size = 5};
    struct list expected = {0};
    BYTE out[sizeof(expected.bytes)];
    DWORD written, needed = 0;

    put_property(&expected, L"key", CLUSPROP_FORMAT_BINARY, "12345", 5);
    put_property(&expected, L"path", CLUSPROP_FORMAT_EXPAND_SZ, L"", sizeof(L""));
    for (DWORD size = 0; size <= expected.size; size++) {
        memset(out, 0xff, sizeof(out));
        assert_int_equal(
            ResUtilPropertyListFromParameterBlock(two, out, &size, (LPBYTE)&b, &written, &needed),
            size < expected.size ? ERROR_MORE_DATA : ERROR_SUCCESS);
        assert_int_equal(written, size < expected.size ? 0 : size);
        assert_int_equal(needed, expected.size);
        assert_int_equal(out[size], 0xff);
    }
    assert_memory_equal(out, expected.bytes, expected.size);
    assert_int_equal(
        ResUtilPropertyListFromParameterBlock(two, NULL, &needed, (LPBYTE)&b, NULL, NULL),
        ERROR_MORE_DATA);
    assert_int_equal(ResUtilEnumProperties(two, NULL, 1000, NULL, NULL), ERROR_MORE_DATA);
}

static void test_a_copy_changes_only_with_the_registry(void **state)
{
    HKEY key = make_key(open_root_key(), L"copies");
    LPWSTR text = ResUtilDupString(L"old");
    DWORD number = 1, size = 1;
    ULONGLONG large = 1;
    LPBYTE data = NULL;

    assert_int_equal(ResUtilSetSzValue(NULL, L"text", L"new", &text), ERROR_INVALID_HANDLE);
    assert_int_equal(ResUtilSetDwordValue(NULL, L"number", 2, &number), ERROR_INVALID_HANDLE);
    assert_int_equal(ResUtilSetQwordValue(NULL, L"large", 2, &large), ERROR_INVALID_HANDLE);
    assert_int_equal(ResUtilSetBinaryValue(NULL, L"data", (LPBYTE) "ab", 2, &data, &size),
                     ERROR_INVALID_HANDLE);
    assert_int_equal(ResUtilGetBinaryValue(key, L"data", &data, &size), ERROR_FILE_NOT_FOUND);
    assert_int_equal(ResUtilGetDwordValue(NULL, L"number", &number, 2), ERROR_INVALID_HANDLE);
    assert_wide_equal(text, L"old");
    assert_true(number == 1 && large == 1 && size == 1 && !data);

    assert_ok(ResUtilSetSzValue(key, L"text", L"new", NULL));
    expect_stored(key, L"text", REG_SZ, sizeof(L"new"));
    assert_ok(ResUtilSetDwordValue(key, L"number", 3, NULL));
    assert_ok(ResUtilSetDwordValue(key, L"number", 2, &number));
    assert_ok(ResUtilSetQwordValue(key, L"large", 2, &large));
    assert_ok(ResUtilSetBinaryValue(key, L"data", NULL, 0, NULL, &size));
    assert_true(number == 2 && large == 2 && size == 0);
    assert_ok(ResUtilSetMultiSzValue(key, L"texts", L"a\0b\0", sizeof(L"a0b0"), NULL, NULL));
    LocalFree(text);
    text = ResUtilGetSzValue(key, L"texts");
    assert_memory_equal(text, L"a\0b\0", sizeof(L"a0b0"));
    LocalFree(text);
}

static void test_missing_arguments_are_refused(void **state)
{
    HKEY key = make_key(open_root_key(), L"missing");
    BYTE block[sizeof(struct block)] = {0};
    DWORD size = 0;
    const DWORD results[] = {
        ResUtilDupParameterBlock(NULL, block, table),
        ResUtilDupParameterBlock(block, NULL, table),
        ResUtilDupParameterBlock(block, block, NULL),
        ResUtilVerifyPropertyTable(NULL, NULL, TRUE, &size, 4, NULL),
        ResUtilVerifyPropertyTable(table, block, TRUE, &size, 4, NULL),
        ResUtilEnumProperties(NULL, NULL, 0, NULL, NULL),
        ResUtilPropertyListFromParameterBlock(NULL, NULL, &size, block, NULL, NULL),
        ResUtilPropertyListFromParameterBlock(table, NULL, NULL, block, NULL, NULL),
        ResUtilPropertyListFromParameterBlock(table, NULL, &size, NULL, NULL, NULL),
        ResUtilGetDwordValue(key, L"a", NULL, 0),
        ResUtilGetBinaryValue(key, L"a", NULL, &size),
        ResUtilGetBinaryValue(key, L"a", &(LPBYTE){NULL}, NULL),
        ResUtilSetSzValue(key, L"a", NULL, NULL),
        ResUtilSetBinaryValue(key, L"a", NULL, 1, NULL, NULL),
    };

    for (size_t i = 0; i < ARRAY_SIZE(results); i++)
        if (results[i] != ERROR_INVALID_PARAMETER)
            fail_msg("call %zu returns %u", i, results[i]);
    assert_int_equal(ResUtilGetPropertiesToParameterBlock(key, table, NULL, TRUE, NULL),
                     ERROR_BAD_ARGUMENTS);
    assert_fails(ResUtilDupString(NULL), ERROR_INVALID_PARAMETER);
    ResUtilFreeParameterBlock(NULL, NULL, table);
    ResUtilFreeParameterBlock(block, NULL, NULL);
}

static void test_paths_are_absolute_and_short(void **state)
{
    static WCHAR path[4097];

    assert_false(ResUtilIsPathValid(NULL));
    assert_false(ResUtilIsPathValid(L"srv/data"));
    for (size_t i = 0; i < 4095; i++)
        path[i] = '/';
    assert_true(ResUtilIsPathValid(path));
    path[4095] = 'a';
    assert_false(ResUtilIsPathValid(path));
}

static void test_each_format_has_its_type_in_the_registry(void **state)
{
    static const struct {
        DWORD format, size, type;
    } cases[] = {
        {CLUSPROP_FORMAT_SZ, sizeof(L"a"), REG_SZ},
        {CLUSPROP_FORMAT_MULTI_SZ, sizeof(L"a0"), REG_MULTI_SZ},
        {CLUSPROP_FORMAT_LARGE_INTEGER, 8, REG_QWORD},
        {CLUSPROP_FORMAT_FILETIME, 8, REG_QWORD},
    };
    static const WCHAR data[4] = L"a";
    HKEY key = make_key(open_root_key(), L"types");

    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        const RESUTIL_PROPERTY_ITEM one[] = {{.Name = (LPWSTR)L"v", .Format = cases[i].format},
                                             {0}};
        struct list l = {0}, back = {0};
        put_property(&l, L"v", cases[i].format, data, cases[i].size);
        assert_ok(ResUtilSetPropertyTable(key, one, NULL, FALSE, l.bytes, l.size, NULL));
        expect_stored(key, L"v", cases[i].type, cases[i].size);
        assert_ok(ResUtilGetProperties(key, one, back.bytes, l.size, &back.size, NULL));
        assert_memory_equal(&back, &l, sizeof(l));
    }
    assert_ok(ResUtilSetExpandSzValue(key, L"v", L"a", NULL));
    expect_stored(key, L"v", REG_EXPAND_SZ, sizeof(L"a"));
    assert_ok(ResUtilSetMultiSzValue(key, L"v", data, sizeof(L"a0"), NULL, NULL));
    expect_stored(key, L"v", REG_MULTI_SZ, sizeof(L"a0"));
    assert_ok(ResUtilSetBinaryValue(key, L"v", (LPBYTE) "abc", 3, NULL, NULL));
    expect_stored(key, L"v", REG_BINARY, 3);

    const RESUTIL_PROPERTY_ITEM required[] = {
        ITEM(count, DWORD, .Flags = RESUTIL_PROPITEM_REQUIRED), {0}};
    assert_int_equal(ResUtilGetProperties(key, required, NULL, 0, NULL, NULL),
                     ERROR_FILE_NOT_FOUND);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_each_format_is_found),
        cmocka_unit_test(test_a_property_has_a_name_and_a_value),
        cmocka_unit_test(test_limits_include_their_ends),
        cmocka_unit_test(test_an_empty_key_has_the_defaults),
        cmocka_unit_test(test_a_list_goes_to_the_registry_and_the_block),
        cmocka_unit_test(test_each_format_has_its_type_in_the_registry),
        cmocka_unit_test(test_a_list_is_written_only_into_its_buffer),
        cmocka_unit_test(test_a_copy_changes_only_with_the_registry),
        cmocka_unit_test(test_missing_arguments_are_refused),
        cmocka_unit_test(test_paths_are_absolute_and_short),
    };
    return cmocka_run_group_tests(tests, cluster_setup_with_network, cluster_teardown);
}
