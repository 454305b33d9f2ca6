/* SPDX-License-Identifier: MIT */
#include "base/text.h"
#include "change/control_translate.h"
#include "change/property_list.h"
#include "clusapi.h"
#include "support/test.h"

/* U+1F600 is two units on the wire and one or two WCHARs. */
static const uint8_t wire_text[] = {'a', 0, 0xe4, 0, 0x3d, 0xd8, 0x00, 0xde, 0, 0};
static const WCHAR wide_text[] = L"a\u00e4\U0001f600";

static void check(int (*translate)(enum shape, const void *, size_t, struct buffer *),
                  enum shape shape, const void *in, size_t in_size, const void *out,
                  size_t out_size)
{
    _cleanup_(buffer_fini) struct buffer b = {0};
    assert_int_equal(translate(shape, in, in_size, &b), 0);
    assert_int_equal(b.size, out_size);
    if (out_size > 0)
        assert_memory_equal(b.data, out, out_size);
}

#if __SIZEOF_WCHAR_T__ == 4
static int result(int (*translate)(enum shape, const void *, size_t, struct buffer *),
                  enum shape shape, const void *in, size_t in_size)
{
    _cleanup_(buffer_fini) struct buffer b = {0};
    return translate(shape, in, in_size, &b);
}
#endif

static void check_both_ways(enum shape shape, const void *wire, size_t wire_size,
                            const void *native, size_t native_size)
{
    check(translate_from_wire, shape, wire, wire_size, native, native_size);
    check(translate_to_wire, shape, native, native_size, wire, wire_size);
}

static void texts_and_bytes(void **)
{
    static const uint8_t wire_multi[] = {'x', 0, 0, 0, 'y', 0, 0, 0, 0, 0};
    static const WCHAR wide_multi[] = L"x\0y\0";
    check_both_ways(SHAPE_TEXT, wire_text, sizeof(wire_text), wide_text, sizeof(wide_text));
    check_both_ways(SHAPE_TEXT, wire_multi, sizeof(wire_multi), wide_multi, sizeof(wide_multi));
    check_both_ways(SHAPE_BYTES, wire_text, 3, wire_text, 3);
    check(translate_from_wire, SHAPE_TEXT, NULL, 0, NULL, 0);
}

#if __SIZEOF_WCHAR_T__ == 4
static void bad_texts(void **)
{
    static const WCHAR beyond[] = {0x110000, 0}, surrogate[] = {0xd800, 0};
    assert_int_equal(result(translate_to_wire, SHAPE_TEXT, beyond, sizeof(beyond)), -EBADMSG);
    assert_int_equal(result(translate_to_wire, SHAPE_TEXT, surrogate, sizeof(surrogate)), -EBADMSG);
    assert_int_equal(result(translate_to_wire, SHAPE_TEXT, wide_text, 5), -EBADMSG);
    static const uint8_t odd[] = {'a', 0, 0xff};
    static const uint32_t odd_wide[] = {'a', 0xff};
    check(translate_from_wire, SHAPE_TEXT, odd, sizeof(odd), odd_wide, sizeof(odd_wide));
    static const uint8_t half[] = {0x3d, 0xd8, 'a', 0};
    static const WCHAR replaced[] = {0xfffd, 'a'};
    check(translate_from_wire, SHAPE_TEXT, half, sizeof(half), replaced, sizeof(replaced));
}
#endif

static void make_list(struct buffer *out)
{
    _cleanup_(property_table_fini) struct property_table t = {0};
    assert_int_equal(property_set_text(&t, "Description", "a\xc3\xa4\xf0\x9f\x98\x80"), 0);
    assert_int_equal(property_set_dword(&t, "RestartDelay", 500), 0);
    assert_int_equal(property_set_multi(&t, "Owners", "one\0two\0", 8), 0);
    struct property p = {
        .name = (char *)"Odd", .format = PROPERTY_BINARY, .data = (void *)"\1\2\3", .size = 3};
    assert_int_equal(property_set(&t, &p), 0);
    p = (struct property){
        .name = (char *)"Path", .format = PROPERTY_EXPAND_SZ, .data = (void *)"%TEMP%", .size = 7};
    assert_int_equal(property_set(&t, &p), 0);
    assert_int_equal(property_list_encode(&t, out), 0);
}

/* An entry of the caller's form, as a program walks it. */
static const uint8_t *entry(const uint8_t **at, uint32_t syntax, uint32_t *ret_size)
{
    const CLUSPROP_VALUE *v = (const void *)*at;
    assert_int_equal(v->Syntax.dw, syntax);
    *ret_size = v->cbLength;
    const uint8_t *data = *at + sizeof(*v);
    *at = data + ALIGN_UP(v->cbLength, 4u);
    return data;
}

static void expect_entry(const uint8_t **at, uint32_t syntax, const void *data, size_t size)
{
    uint32_t found_size;
    assert_memory_equal(entry(at, syntax, &found_size), data, size);
    assert_int_equal(found_size, size);
}

#define expect_string_entry(at, syntax, string) expect_entry(at, syntax, string, sizeof(string))

static void property_lists(void **)
{
    _cleanup_(buffer_fini) struct buffer wire = {0}, api = {0};
    make_list(&wire);
    assert_int_equal(translate_from_wire(SHAPE_PROPERTIES, wire.data, wire.size, &api), 0);

    const uint8_t *at = api.data;
    assert_int_equal(*(const uint32_t *)(const void *)at, 5);
    at += 4;
    expect_string_entry(&at, CLUSPROP_SYNTAX_NAME, L"Description");
    expect_string_entry(&at, CLUSPROP_SYNTAX_LIST_VALUE_SZ, wide_text);
    at += 4;
    expect_string_entry(&at, CLUSPROP_SYNTAX_NAME, L"RestartDelay");
    expect_entry(&at, CLUSPROP_SYNTAX_LIST_VALUE_DWORD, &(uint32_t){500}, 4);
    at += 4;
    expect_string_entry(&at, CLUSPROP_SYNTAX_NAME, L"Owners");
    expect_string_entry(&at, CLUSPROP_SYNTAX_LIST_VALUE_MULTI_SZ, L"one\0two\0");
    at += 4;
    expect_string_entry(&at, CLUSPROP_SYNTAX_NAME, L"Odd");
    expect_entry(&at, CLUSPROP_SYNTAX_LIST_VALUE_BINARY, "\1\2\3", 3);
    at += 4;
    expect_string_entry(&at, CLUSPROP_SYNTAX_NAME, L"Path");
    expect_string_entry(&at, CLUSPROP_SYNTAX_LIST_VALUE_EXPAND_SZ, L"%TEMP%");
    expect_string_entry(&at, CLUSPROP_SYNTAX_LIST_VALUE_EXPANDED_SZ, L"%TEMP%");
    assert_ptr_equal(at + 8, api.data + api.size); /* two end marks: the property's, the list's */

    check(translate_to_wire, SHAPE_PROPERTIES, api.data, api.size, wire.data, wire.size);
}

static void formats_and_values(void **)
{
    _cleanup_(property_table_fini) struct property_table t = {0};
    _cleanup_(buffer_fini) struct buffer wire = {0}, api = {0};
    assert_int_equal(property_set_dword(&t, "RestartDelay", 500), 0);
    assert_int_equal(property_formats_encode(&t, &wire), 0);
    assert_int_equal(translate_from_wire(SHAPE_PROPERTIES, wire.data, wire.size, &api), 0);
    const uint8_t *at = api.data + 4;
    expect_string_entry(&at, CLUSPROP_SYNTAX_NAME, L"RestartDelay");
    expect_entry(&at, 0x0001000b, &(uint16_t){CLUSPROP_FORMAT_DWORD}, 2);

    /* A value list has neither count nor names. The bytes after its end mark do not belong to it. */
    static const uint8_t wire_values[] = {3, 0, 4, 0, 4, 0, 0, 0, 'n', 0, 0, 0, 0, 0, 0, 0, 9};
    buffer_clear(&api);
    assert_int_equal(translate_from_wire(SHAPE_VALUES, wire_values, sizeof(wire_values), &api), 0);
    at = api.data;
    expect_string_entry(&at, CLUSPROP_SYNTAX_NAME, L"n");
#if __SIZEOF_WCHAR_T__ == 4
    assert_int_equal(api.size, 8 + sizeof(L"n") + 4);
#endif
}

#if __SIZEOF_WCHAR_T__ == 4
/* Cut anywhere before its last end mark, a list is refused and nothing beyond it is read. */
static void cut_lists(void **)
{
    _cleanup_(buffer_fini) struct buffer wire = {0}, api = {0};
    make_list(&wire);
    assert_int_equal(translate_from_wire(SHAPE_PROPERTIES, wire.data, wire.size, &api), 0);
    for (size_t size = 1; size < api.size - 4; size++) {
        _cleanup_free_ uint8_t *copy = malloc(size);
        memcpy(copy, api.data, size);
        assert_int_equal(result(translate_to_wire, SHAPE_PROPERTIES, copy, size), -ENOBUFS);
    }
    static const uint32_t endless[] = {0xffffffff, CLUSPROP_SYNTAX_NAME, 0xfffffff0, 0};
    assert_int_equal(result(translate_to_wire, SHAPE_PROPERTIES, endless, sizeof(endless)),
                     -ENOBUFS);
}
#endif

static void test_the_ends_of_the_surrogates(void **)
{
    static const uint16_t wire[] = {0xd7ff, 0xe000, 0xffff, 0xd800, 0xdc00, 0xdbff, 0xdfff};
    static const WCHAR native[] = L"\ud7ff\ue000\uffff\U00010000\U0010ffff";
    static const uint16_t lone[][2] = {
        {0xd800, 0xdbff}, {0xd800, 0xe000}, {0xd7ff, 0xdfff}, {0xdc00, 0xdc00}};
    _cleanup_(buffer_fini) struct buffer out = {0};
    check_both_ways(SHAPE_TEXT, wire, sizeof(wire), native, sizeof(native) - sizeof(WCHAR));
    for (size_t i = 0; i < ARRAY_SIZE(lone); i++) {
        buffer_clear(&out);
        assert_int_equal(translate_from_wire(SHAPE_TEXT, lone[i], sizeof(lone[i]), &out), 0);
        assert_int_equal(out.size, 2 * sizeof(WCHAR));
        for (size_t k = 0; k < 2; k++) {
            const bool is_replaced =
                sizeof(WCHAR) == 4 && lone[i][k] >= 0xd800 && lone[i][k] <= 0xdfff;
            assert_int_equal(((const WCHAR *)(const void *)out.data)[k],
                             is_replaced ? 0xfffd : lone[i][k]);
        }
    }
    buffer_clear(&out);
    assert_int_equal(translate_from_wire(SHAPE_TEXT, wire + 3, 2, &out),
                     0); /* the pair ends behind the size */
    assert_int_equal(*(const WCHAR *)(const void *)out.data, sizeof(WCHAR) == 4 ? 0xfffd : 0xd800);
}

static void test_each_code_with_text_has_its_shape(void **)
{
    static const struct {
        enum shape in, out;
        uint32_t codes[24];
    } shapes[] = {
        {SHAPE_BYTES,
         SHAPE_TEXT,
         {CLCTL_GET_NAME,
          CLCTL_GET_ID,
          CLCTL_GET_RESOURCE_TYPE,
          CLCTL_GET_NODE,
          CLCTL_GET_NETWORK,
          CLCTL_GET_FQDN,
          CLCTL_GET_CLUSTER_SERVICE_ACCOUNT_NAME,
          CLCTL_ENUM_COMMON_PROPERTIES,
          CLCTL_ENUM_PRIVATE_PROPERTIES,
          CLCTL_GET_REGISTRY_CHECKPOINTS,
          CLCTL_GET_CRYPTO_CHECKPOINTS,
          CLCTL_GET_LOADBAL_PROCESS_LIST,
          CLCTL_GET_NETWORK_NAME,
          CLCTL_GET_DNS_NAME,
          CLCTL_GROUPSET_GET_GROUPS,
          CLCTL_GROUPSET_GET_PROVIDER_GROUPS,
          CLCTL_GROUPSET_GET_PROVIDER_GROUPSETS,
          CLCTL_GROUP_GET_PROVIDER_GROUPS,
          CLCTL_GROUP_GET_PROVIDER_GROUPSETS,
          CLCTL_STORAGE_GET_MOUNTPOINTS}},
        {SHAPE_TEXT,
         SHAPE_BYTES,
         {CLCTL_ADD_REGISTRY_CHECKPOINT, CLCTL_ADD_REGISTRY_CHECKPOINT_64BIT,
          CLCTL_ADD_REGISTRY_CHECKPOINT_32BIT, CLCTL_DELETE_REGISTRY_CHECKPOINT,
          CLCTL_ADD_CRYPTO_CHECKPOINT, CLCTL_DELETE_CRYPTO_CHECKPOINT, CLCTL_RESOURCE_UPGRADE_DLL,
          CLCTL_STORAGE_IS_PATH_VALID, CLCTL_STORAGE_IS_CSV_FILE, CLCTL_GET_SHARED_VOLUME_ID,
          CLCTL_STORAGE_GET_DISKID, CLCTL_CHECK_VOTER_EVICT, CLCTL_CHECK_VOTER_DOWN,
          CLCTL_VALIDATE_PATH, CLCTL_VALIDATE_NETNAME, CLCTL_VALIDATE_DIRECTORY}},
        {SHAPE_TEXT, SHAPE_TEXT, {CLCTL_STORAGE_GET_RESOURCEID}},
        {SHAPE_BYTES,
         SHAPE_PROPERTIES,
         {CLCTL_GET_COMMON_PROPERTIES, CLCTL_GET_RO_COMMON_PROPERTIES,
          CLCTL_GET_COMMON_PROPERTY_FMTS, CLCTL_GET_COMMON_RESOURCE_PROPERTY_FMTS,
          CLCTL_GET_RO_PRIVATE_PROPERTIES, CLCTL_GET_PRIVATE_PROPERTIES,
          CLCTL_GET_PRIVATE_PROPERTY_FMTS, CLCTL_GET_PRIVATE_RESOURCE_PROPERTY_FMTS}},
        {SHAPE_PROPERTIES,
         SHAPE_BYTES,
         {CLCTL_SET_COMMON_PROPERTIES, CLCTL_VALIDATE_COMMON_PROPERTIES,
          CLCTL_SET_PRIVATE_PROPERTIES, CLCTL_VALIDATE_PRIVATE_PROPERTIES}},
        {SHAPE_BYTES,
         SHAPE_VALUES,
         {CLCTL_STORAGE_GET_DISK_INFO, CLCTL_STORAGE_GET_AVAILABLE_DISKS,
          CLCTL_STORAGE_GET_ALL_AVAILABLE_DISKS, CLCTL_STORAGE_GET_DISK_INFO_EX,
          CLCTL_STORAGE_GET_AVAILABLE_DISKS_EX, CLCTL_STORAGE_GET_DISK_INFO_EX2,
          CLCTL_GET_REQUIRED_DEPENDENCIES}},
        {SHAPE_BYTES, SHAPE_BYTES, {CLCTL_GET_CHARACTERISTICS, 0x234567}},
    };

    for (size_t i = 0; i < ARRAY_SIZE(shapes); i++)
        for (const uint32_t *code = shapes[i].codes; *code; code++)
            if (control_in_shape(*code | 1u << 24) != shapes[i].in ||
                control_out_shape(*code | 7u << 24) != shapes[i].out)
                fail_msg("code %#x", *code);
    assert_int_equal(registry_shape(REG_EXPAND_SZ), SHAPE_TEXT);
    assert_int_equal(registry_shape(REG_MULTI_SZ), SHAPE_TEXT);
    assert_int_equal(registry_shape(REG_QWORD), SHAPE_BYTES);
}

static void append_array(struct buffer *wire, const char *text, size_t units)
{
    const size_t end = wire->size + 2 * units;

    utf16_append(wire, text, true);
    buffer_append_zero(wire, end - wire->size);
}

static void test_each_field_of_a_partition(void **)
{
    static const DWORD syntaxes[] = {CLUSPROP_SYNTAX_PARTITION_INFO,
                                     CLUSPROP_SYNTAX_PARTITION_INFO_EX,
                                     CLUSPROP_SYNTAX_PARTITION_INFO_EX2};
    static const size_t sizes[] = {sizeof(CLUS_PARTITION_INFO), sizeof(CLUS_PARTITION_INFO_EX),
                                   sizeof(CLUS_PARTITION_INFO_EX) +
                                       sizeof(CLUS_PARTITION_INFO_EX2)};

    for (size_t i = 0; i < ARRAY_SIZE(syntaxes); i++) {
        _cleanup_(buffer_fini) struct buffer wire = {0}, api = {0};
        CLUSPROP_PARTITION_INFO_EX2 p = {0};
        uint32_t size;

        buffer_append(&wire, (DWORD[]){syntaxes[i], 0, 1}, 12);
        append_array(&wire, "\xf0\x9f\x98\x80", MAX_PATH);
        append_array(&wire, "label", MAX_PATH);
        buffer_append(&wire, (DWORD[]){2, 3, 4}, 12);
        append_array(&wire, "xfs", 32);
        buffer_append(&wire, (DWORD[14]){5, 0, 6, 0, 7, 8, [10] = 9},
                      i == 0   ? 0
                      : i == 1 ? 40
                               : 56);
        if (i == 2) {
            append_array(&wire, "name", MAX_PATH);
            buffer_append_u32(&wire, 10);
        }
        buffer_put_u32(&wire, 4, (uint32_t)wire.size - 8);
        buffer_append_u32(&wire, CLUSPROP_SYNTAX_ENDMARK);
        assert_int_equal(translate_from_wire(SHAPE_VALUES, wire.data, wire.size, &api), 0);
        const uint8_t *at = api.data;
        entry(&at, syntaxes[i], &size);
        assert_int_equal(size, sizes[i]);
        memcpy(&p, api.data, sizeof(CLUSPROP_VALUE) + size);
        assert_true(p.dwFlags == 1 && p.dwSerialNumber == 2 && p.rgdwMaximumComponentLength == 3 &&
                    p.dwFileSystemFlags == 4);
        assert_memory_equal(p.szDeviceName, L"\U0001f600", sizeof(L"\U0001f600"));
        assert_memory_equal(p.szVolumeLabel, L"label", sizeof(L"label"));
        assert_memory_equal(p.szFileSystem, L"xfs", sizeof(L"xfs"));
        assert_true(i == 0 || (p.TotalSizeInBytes.QuadPart == 5 &&
                               p.FreeSizeInBytes.QuadPart == 6 && p.PartitionNumber == 8));
        assert_true(i < 2 || (p.GptPartitionId.Data1 == 9 && p.szPartitionName[1] == 'a' &&
                              p.EncryptionFlags == 10));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(texts_and_bytes),
        cmocka_unit_test(property_lists),
        cmocka_unit_test(formats_and_values),
        cmocka_unit_test(test_the_ends_of_the_surrogates),
#if __SIZEOF_WCHAR_T__ == 4
        cmocka_unit_test(bad_texts),
        cmocka_unit_test(cut_lists),
#endif
        cmocka_unit_test(test_each_code_with_text_has_its_shape),
        cmocka_unit_test(test_each_field_of_a_partition),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
