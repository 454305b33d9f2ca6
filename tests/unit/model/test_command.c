/* SPDX-License-Identifier: MIT */
#include "fixture.h"

#include <errno.h>

/* Commands on their way to another node. */

static const struct model_command full = {
    .kind = COMMAND_SET_VALUE,
    .actor = {.node = "n1", .program = "test", .uid = 7, .pid = 8, .reason = REASON_REQUEST},
    .object_type = OBJECT_REGISTRY,
    .object_id = "Software\\A",
    .parent_id = "p",
    .new_id = "",
    .name = "caf\xc3\xa9",
    .type_name = NULL,
    .detail = "why",
    .number = UINT32_MAX,
    .revision = UINT64_MAX,
    .data = "a\0b",
    .size = 4,
};

static void assert_text(const char *a, const char *b)
{
    assert_int_equal(a == NULL, b == NULL);
    if (a)
        assert_string_equal(a, b);
}

static void a_command_comes_back_as_it_was(void **)
{
    for (enum command_kind kind = COMMAND_NONE + 1; kind < COMMAND_KIND_COUNT; kind++) {
        _cleanup_(buffer_fini) struct buffer b = {0};
        struct model_command in = full, out;
        in.kind = kind;
        assert_int_equal(model_command_encode(&in, &b), 0);
        assert_int_equal(model_command_decode(b.data, b.size, &out), 0);
        assert_int_equal(out.kind, kind);
        assert_int_equal(out.object_type, in.object_type);
        assert_int_equal(out.number, in.number);
        assert_true(out.revision == in.revision);
        assert_int_equal(out.actor.uid, in.actor.uid);
        assert_int_equal(out.actor.pid, in.actor.pid);
        assert_int_equal(out.actor.reason, in.actor.reason);
        assert_text(out.actor.node, in.actor.node);
        assert_text(out.actor.program, in.actor.program);
        assert_text(out.object_id, in.object_id);
        assert_text(out.parent_id, in.parent_id);
        assert_text(out.new_id, in.new_id);
        assert_text(out.name, in.name);
        assert_text(out.type_name, in.type_name);
        assert_text(out.detail, in.detail);
        assert_int_equal(out.size, in.size);
        assert_memory_equal(out.data, in.data, in.size);
    }
}

/* Older leaders know only the second name, and ignore the data of that command. */
static void a_resource_with_properties_has_its_own_command(void **)
{
    _cleanup_(buffer_fini) struct buffer b = {0};
    struct model_command in = {.kind = COMMAND_CREATE_RESOURCE, .data = "list", .size = 4};
    assert_int_equal(model_command_encode(&in, &b), 0);
    assert_string_equal((char *)b.data + 4, "create_resource_with_properties");
    b.size = in.size = 0;
    assert_int_equal(model_command_encode(&in, &b), 0);
    assert_string_equal((char *)b.data + 4, "create_resource");
}

/* The texts of a command, one after the other, with another byte in one of them. */
static void expect_refused(const struct buffer *b, const char *text, size_t at, char byte)
{
    struct model_command out;
    uint8_t *found = memmem(b->data, b->size, text, strlen(text));
    assert_non_null(found);
    uint8_t old = found[at];
    found[at] = (uint8_t)byte;
    assert_int_equal(model_command_decode(b->data, b->size, &out), -EBADMSG);
    found[at] = old;
    assert_int_equal(model_command_decode(b->data, b->size, &out), 0);
}

static void what_is_no_command_is_refused(void **)
{
    _cleanup_(buffer_fini) struct buffer b = {0};
    struct model_command out;
    assert_int_equal(model_command_encode(&full, &b), 0);
    for (size_t size = 0; size < b.size; size++)
        assert_int_equal(model_command_decode(b.data, size, &out), -EBADMSG);
    expect_refused(&b, "set_value", 0, 'g');      /* of a later version */
    expect_refused(&b, "Software", 3, '\0');      /* ends too early */
    expect_refused(&b, "Software\\A", 10, 'B');   /* does not end */
    expect_refused(&b, "caf\xc3\xa9", 3, '\xff'); /* no UTF-8 */
    assert_int_equal(buffer_append_zero(&b, 1), 0);
    assert_int_equal(model_command_decode(b.data, b.size, &out), -EBADMSG);
}

static void a_command_has_a_largest_size(void **)
{
    _cleanup_(buffer_fini) struct buffer b = {0}, data = {0};
    struct model_command in = full;
    assert_int_equal(buffer_append_zero(&data, CHANGE_MAX_SIZE), 0);
    in.data = data.data;
    in.size = data.size;
    assert_int_equal(model_command_encode(&in, &b), -EMSGSIZE);
    assert_int_equal(b.size, 0);
}

static void test_a_command_has_a_known_type_and_reason(void **)
{
    for (unsigned wrong = 0; wrong < 3; wrong++) {
        struct model_command in = {.kind = COMMAND_DELETE_GROUP,
                                   .object_type = OBJECT_QUORUM + (wrong == 1),
                                   .actor.reason = REASON_COUNT - (wrong != 2)};
        struct buffer out = {0};
        assert_int_equal(model_command_encode(&in, &out), 0);
        assert_int_equal(model_command_decode(out.data, out.size, &in), wrong ? -EBADMSG : 0);
        assert_null(in.data);
        buffer_fini(&out);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_command_comes_back_as_it_was),
        cmocka_unit_test(a_resource_with_properties_has_its_own_command),
        cmocka_unit_test(what_is_no_command_is_refused),
        cmocka_unit_test(a_command_has_a_largest_size),
        cmocka_unit_test(test_a_command_has_a_known_type_and_reason),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
