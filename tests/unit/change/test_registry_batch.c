/* SPDX-License-Identifier: MIT */
#include "base/macro.h"
#include "change/registry_batch.h"
#include "support/test.h"

/* The list of [MS-CMRP] 2.2.3.17: the version, a value "a" with three bytes, and the deletion of the key "". */
static const uint8_t list[] = {
    1, 0, 0, 0,                                                            /* version */
    1, 0, 0, 0, 3, 0, 0, 0, 4, 0, 0, 0, 'a', 0, 0, 0, 3, 0, 0, 0, 7, 8, 9, /* first command */
    0,                                                                     /* padding */
    3, 0, 0, 0, 0, 0, 0, 0, 2, 0, 0, 0, 0,   0, 0, 0, 0, 0,                /* second command */
};

static void test_commands_are_written_and_read(void **)
{
    const struct registry_command commands[] = {{REGISTRY_SET_VALUE, 3, "a", "\7\10\11", 3},
                                                {REGISTRY_DELETE_KEY, 0, "", "", 0}};
    const struct registry_command malformed = {REGISTRY_DELETE_KEY, 0, "\xFF", "", 0};
    _cleanup_(buffer_fini) struct buffer b = {0};
    _cleanup_(registry_batch_fini) struct registry_batch batch = {0};
    for (size_t i = 0; i < ARRAY_SIZE(commands); i++) {
        assert_int_equal(registry_batch_append(&b, &malformed), -EILSEQ);
        assert_int_equal(registry_batch_append(&b, &commands[i]), 0);
    }
    assert_int_equal(b.size, sizeof(list));
    assert_memory_equal(b.data, list, sizeof(list));

    assert_int_equal(registry_batch_decode(list, sizeof(list), &batch), 0);
    assert_int_equal(batch.count, ARRAY_SIZE(commands));
    for (size_t i = 0; i < ARRAY_SIZE(commands); i++) {
        assert_int_equal(batch.commands[i].kind, commands[i].kind);
        assert_int_equal(batch.commands[i].type, commands[i].type);
        assert_string_equal(batch.commands[i].name, commands[i].name);
        assert_int_equal(batch.commands[i].size, commands[i].size);
        assert_memory_equal(batch.commands[i].data, commands[i].data, commands[i].size);
    }
}

static void test_a_list_ends_only_after_a_command(void **)
{
    for (size_t size = 0; size < sizeof(list); size++) {
        _cleanup_(registry_batch_fini) struct registry_batch batch = {0};
        const bool has_one = size == 27 || size == 28; /* the last padding may be missing */
        assert_int_equal(registry_batch_decode(list, size, &batch),
                         has_one || size == 4 ? 0 : -EBADMSG);
        assert_int_equal(batch.count, has_one);
    }
}

static void test_damaged_lists_are_refused(void **)
{
    static const struct {
        size_t at;
        uint8_t byte;
    } damages[] = {
        {0, 2},     /* another version */
        {17, 0xD8}, /* a lone surrogate */
        {18, 'b'},  /* no NUL */
        {19, 1},    /* no NUL */
        {36, 0},    /* a name without even a NUL */
    };
    static const uint8_t odd_name[] = {1, 0, 0, 0, 3, 0, 0, 0, 0, 0, 0, 0,
                                       3, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0};
    struct registry_batch batch = {0};
    for (size_t i = 0; i < ARRAY_SIZE(damages); i++) {
        uint8_t copy[sizeof(list)];
        memcpy(copy, list, sizeof(list));
        copy[damages[i].at] = damages[i].byte;
        assert_int_equal(registry_batch_decode(copy, sizeof(copy), &batch), -EBADMSG);
    }
    assert_int_equal(registry_batch_decode(odd_name, sizeof(odd_name), &batch), -EBADMSG);
    assert_null(batch.commands);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_commands_are_written_and_read),
        cmocka_unit_test(test_a_list_ends_only_after_a_command),
        cmocka_unit_test(test_damaged_lists_are_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
