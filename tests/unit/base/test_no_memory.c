/* SPDX-License-Identifier: MIT */
/* Each allocation of a function fails in turn. The function must then return -ENOMEM, or its usual result. */

#include "base/base64.h"
#include "base/handle.h"
#include "base/json_write.h"
#include "base/macro.h"
#include "base/map.h"
#include "base/safe_path.h"
#include "base/shell_words.h"
#include "base/text.h"
#include "change/change.h"
#include "change/property_list.h"
#include "change/registry_batch.h"
#include "journal/journal.h"
#include "port/port.h"
#include "support/no_memory.h"
#include "support/test.h"
#include "windows/wide.h"

/* A text that makes a buffer grow several times. */
static char long_text[700];

static int check_a_link(struct buffer *out)
{
    _cleanup_free_ char *why = NULL;
    const int r = safe_path_check("/proc/self/root/none", &why);
    return r == -ENOENT ? buffer_printf(out, "missing") : r;
}

static int fill_a_map(struct buffer *out)
{
    _cleanup_(map_destroyp) struct map *m = map_create();
    int r = m ? 0 : -ENOMEM;
    for (uint64_t i = 0; i < 40 && r == 0; i++)
        r = map_put_number(m, i, long_text + i);
    for (uint64_t i = 0; i < 40 && r == 0; i++)
        r = buffer_append_u32(out, map_get_number(m, i) == long_text + i);
    return r;
}

static void keep_object(struct handle_object *)
{
}

static int fill_a_handle_table(struct buffer *out)
{
    struct handle_object objects[20];
    struct handle_table *t = handle_table_create(ARRAY_SIZE(objects));
    int r = t ? 0 : -ENOMEM;
    for (size_t i = 0; i < ARRAY_SIZE(objects) && r == 0; i++) {
        handle_t h = 0;
        r = handle_insert(t, &objects[i], 1, keep_object, &h);
        r = r < 0 ? r : buffer_append_u64(out, h);
    }
    handle_table_destroy(t);
    return r;
}

static int convert_texts(struct buffer *out)
{
    _cleanup_(buffer_fini) struct buffer wide = {0}, digits = {0};
    _cleanup_free_ char *text = NULL;
    _cleanup_free_ uint8_t *bytes = NULL;
    size_t size = 0;
    int r = utf16_append(&wide, long_text, true);
    r = r < 0 ? r : base64_append(&digits, wide.data, wide.size);
    r = r < 0 ? r : buffer_append_zero(&digits, 1);
    r = r < 0 ? r : base64_decode((char *)digits.data, &bytes, &size);
    r = r < 0 ? r : utf16_to_utf8(bytes, size / 2, &text);
    r = r < 0 ? r : shell_words_split(text, out);
    return r < 0 ? r : shell_words_append(out, long_text);
}

static int write_json(struct buffer *out)
{
    json_put_text(out, long_text);
    json_put_base64(out, long_text, sizeof(long_text));
    return buffer_failed(out) ? -ENOMEM : 0;
}

static int encode_properties(struct buffer *out)
{
    _cleanup_(property_table_fini) struct property_table t = {0}, again = {0};
    _cleanup_(buffer_fini) struct buffer list = {0};
    int r = property_set_multi(&t, "texts", long_text, sizeof(long_text));
    for (size_t i = 0; i < 9 && r == 0; i++)
        r = property_set_text(&t, long_text + 600 + i, "text");
    r = r < 0 ? r : property_list_encode(&t, &list);
    r = r < 0 ? r : property_list_decode(list.data, list.size, &again);
    r = r < 0 ? r
              : property_list_encode_one("one", PROPERTY_BINARY, long_text, sizeof(long_text), out);
    r = r < 0 ? r : property_names_encode(&again, out);
    r = r < 0 ? r : property_formats_encode(&again, out);
    return r < 0 ? r : property_list_encode(&again, out);
}

static int encode_changes(struct buffer *out)
{
    const struct change c = {.kind = CHANGE_RESOURCE_DEPENDENTS,
                             .new_value = {VALUE_TEXT_LIST, 0, long_text, sizeof(long_text)}};
    _cleanup_(buffer_fini) struct buffer list = {0};
    _cleanup_(registry_batch_fini) struct registry_batch b = {0};
    int r = change_encode(&c, out);
    r = r < 0 ? r : change_v2_buffer(&c, out);
    r = r < 0 ? r
              : registry_batch_append(
                    &list, &(struct registry_command){1, 1, "v", long_text, sizeof(long_text)});
    r = r < 0 ? r : registry_batch_decode(list.data, list.size, &b);
    return r < 0 ? r : buffer_printf(out, "%zu %s", b.count, b.commands[0].name);
}

static int convert_wide_texts(struct buffer *out)
{
    _cleanup_(buffer_fini) struct buffer wide = {0};
    _cleanup_free_ char *text = NULL;
    int r = wide_append(&wide, long_text, true);
    r = r < 0 ? r : wide_to_utf8((const WCHAR *)(const void *)wide.data, &text);
    return r < 0
               ? r
               : utf8_append_wide(out, (const WCHAR *)(const void *)wide.data, strlen(text), false);
}

static int encode_a_batch(struct buffer *out)
{
    _cleanup_(journal_batch_fini) struct journal_batch b = {.first_revision = 1,
                                                            .last_revision = 1},
                                                       again = {0};
    _cleanup_(buffer_fini) struct buffer encoded = {0};
    int r = change_encode(&(struct change){.kind = CHANGE_GROUP_ADDED, .revision = 1}, &b.changes);
    r = r < 0 ? r : journal_batch_put(&b, OBJECT_GROUP, "key", long_text, strlen(long_text));
    r = r < 0 ? r : journal_batch_put(&b, OBJECT_GROUP, "gone", NULL, 0);
    r = r < 0 ? r : journal_batch_encode(&b, &encoded);
    r = r < 0 ? r : journal_batch_decode(encoded.data, encoded.size, &again);
    return r < 0 ? r : journal_batch_encode(&again, out);
}

static int register_for_events(struct buffer *out)
{
    const struct port_registration r = {
        .v1_flags = 0x100, .object_id = "id", .owner_name = "name", .from = 1};
    struct port *p = port_create(PORT_V1, "cluster", 1);
    int result = p ? port_add(p, (struct port_registration[]){r, r}, 2) : -ENOMEM;
    assert_true(!p || p->registration_count == (result < 0 ? 0 : 2));
    result = result < 0 ? result : buffer_printf(out, "%s", p->cluster_name);
    port_destroy(p);
    return result;
}

static void test_each_allocation_may_fail(void **)
{
    static int (*const functions[])(struct buffer *out) = {
        check_a_link,   fill_a_map,         fill_a_handle_table, convert_texts,
        write_json,     encode_properties,  encode_changes,      convert_wide_texts,
        encode_a_batch, register_for_events};
    memset(long_text, 'x', sizeof(long_text) - 1);
    long_text[300] = ' ';
    for (size_t i = 0; i < ARRAY_SIZE(functions); i++) {
        _cleanup_(buffer_fini) struct buffer expected = {0};
        assert_int_equal(functions[i](&expected), 0);
        bool has_failed = true;
        for (unsigned n = 1; has_failed; n++) {
            _cleanup_(buffer_fini) struct buffer out = {0};
            fail_allocation(n);
            const int r = functions[i](&out);
            has_failed = allocation_has_failed();
            assert_true(has_failed || n > 1);
            if (r == 0 ? out.size != expected.size || memcmp(out.data, expected.data, out.size) != 0
                       : r != -ENOMEM)
                fail_msg("function %zu returns %d and %zu bytes after allocation %u has failed", i,
                         r, out.size, n);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_each_allocation_may_fail)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
