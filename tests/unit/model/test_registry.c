/* SPDX-License-Identifier: MIT */
/* The registry of the model: times, sizes, limits, the keys of objects, and the conditions of batches. */
#include "fixture.h"

#include "change/registry_batch.h"
#include "model/internal.h" /* the registry's size */

enum { BINARY = 3, DWORD = 4, QWORD = 11 };
#define MEGABYTE (1u << 20)
#define CAPACITY (32 * MEGABYTE)
#define RECORD_SIZE(path) (256 + 2 * strlen(path))

static char zeroes[MEGABYTE + 1];

static uint32_t execute(struct fixture *f, const char *base,
                        const struct registry_command *commands, size_t count, size_t *ret_refused)
{
    _cleanup_(buffer_fini) struct buffer list = {0};
    for (size_t i = 0; i < count; i++)
        assert_int_equal(registry_batch_append(&list, &commands[i]), 0);
    const struct model_command in = {
        .kind = COMMAND_EXECUTE_BATCH, .object_id = base, .data = list.data, .size = list.size};
    *ret_refused = model_refused_command(f->m, &in);
    return fixture_step(f, &in);
}

/* Carries out a batch. `refused` is the number of the command that fails, from 1. */
#define BATCH(f, code, refused, base, ...)                                                         \
    do {                                                                                           \
        const struct registry_command commands_[] = {__VA_ARGS__};                                 \
        size_t refused_;                                                                           \
        assert_int_equal(execute(f, base, commands_, ARRAY_SIZE(commands_), &refused_), code);     \
        assert_int_equal(refused_, refused);                                                       \
    } while (0)

static void expect_written(struct fixture *f, const char *path)
{
    assert_int_equal(model_key(f->m, path)->written_ns, f->now_ns);
    f->now_ns++;
}

static void test_each_write_is_stored_with_its_time(void **state)
{
    struct fixture *f = *state;
    const int64_t created_ns = ++f->now_ns;
    STEP(f, 0, CREATE_KEY, .object_id = "k\\sub");
    assert_string_equal(last_change(f, 1).object_id, "k\\sub");
    assert_int_equal(model_key(f->m, "k\\sub")->written_ns, f->now_ns);
    expect_written(f, "");
    STEP(f, 0, SET_VALUE, .object_id = "k", .name = "v", .number = BINARY, DATA("1234"));
    expect_written(f, "k");
    STEP(f, 0, SET_VALUE, .object_id = "k", .name = "v", .number = DWORD, DATA("1234"));
    expect_written(f, "k");
    STEP(f, 0, SET_VALUE, .object_id = "k", .name = "v", .number = DWORD);
    expect_written(f, "k");
    STEP(f, 0, SET_VALUE, .object_id = "k", .name = "v", .number = DWORD);
    assert_int_equal(f->stored, 0);
    STEP(f, 0, DELETE_VALUE, .object_id = "k", .name = "v");
    expect_written(f, "k");
    STEP(f, 0, DELETE_KEY, .object_id = "k\\sub");
    expect_written(f, "k");
    STEP(f, 0, CREATE_KEY, .object_id = "k");
    assert_int_equal(model_key(f->m, "k")->written_ns, f->now_ns - 1);
    /* As on Windows, a key is written when its values or its subkeys change, not when those below them do. */
    assert_int_equal(model_key(f->m, "")->written_ns, created_ns);
    for (const char *descriptor = "one\0two\0tw\0"; *descriptor;
         descriptor += strlen(descriptor) + 1) {
        STEP(f, 0, SET_KEY_SECURITY, .object_id = "k", DATA(descriptor));
        assert_memory_equal(model_key(f->m, "k")->security, descriptor, strlen(descriptor));
        assert_int_equal(model_key(f->m, "k")->security_size, strlen(descriptor));
    }
    forget_log(f);
    STEP(f, 0, SET_VALUE, .object_id = "k", .name = "Password", .number = BINARY, DATA("old"));
    STEP(f, 0, SET_VALUE, .object_id = "k", .name = "Password", .number = BINARY, DATA("new"));
    assert_int_equal(last_change(f, 0).old_value.size + last_change(f, 0).new_value.size, 0);
}

/* A command must be refused with one byte less of room than `cost`, and accepted with that much. */
static void expect_cost(struct fixture *f, size_t cost, struct model_command in)
{
    const size_t others = CAPACITY - f->m->registry_size - cost; /* size of imagined other keys */
    f->is_strict = false;
    f->m->registry_size += others + 1;
    if (cost > 0)
        assert_int_equal(fixture_step(f, &in), ERR_NOT_ENOUGH_QUOTA);
    f->m->registry_size -= cost > 0;
    assert_int_equal(fixture_step(f, &in), 0);
    f->m->registry_size -= others + (cost == 0);
    follow_now(f);
}

static void test_the_registry_is_filled_to_the_last_byte(void **state)
{
    struct fixture *f = *state;
    const size_t before = f->m->registry_size;
    struct model_command value = {
        .kind = COMMAND_SET_VALUE, .object_id = "key", .name = "value", .data = zeroes, .size = 10};
    expect_cost(f, RECORD_SIZE("key") + 3,
                (struct model_command){.kind = COMMAND_CREATE_KEY, .object_id = "key"});
    expect_cost(f, 0, (struct model_command){.kind = COMMAND_CREATE_KEY, .object_id = "key"});
    expect_cost(f, RECORD_SIZE("key\\b") + 1,
                (struct model_command){.kind = COMMAND_CREATE_KEY, .object_id = "key\\b"});
    expect_cost(f, RECORD_SIZE("key") + 5 + 10, value);
    value.size = 14;
    expect_cost(f, RECORD_SIZE("key") + 5 + 4, value);
    value.size = 9;
    expect_cost(f, 0, value); /* a value can always become smaller */
    expect_cost(
        f, 2,
        (struct model_command){.kind = COMMAND_SET_KEY_SECURITY, .object_id = "key", DATA("sd")});
    assert_int_equal(f->m->registry_size - before,
                     2 * RECORD_SIZE("key") + 3 + 2 + 5 + 9 + RECORD_SIZE("key\\b") + 1);

    value.object_id = "Nodes\\1"; /* the first value creates the key of an object, and its folder */
    expect_cost(f, RECORD_SIZE("Nodes\\") + 5 + 2 * RECORD_SIZE("Nodes\\1") + 1 + 5 + 9, value);

    _cleanup_(buffer_fini) struct buffer list = {0};
    registry_batch_append(&list, &(struct registry_command){REGISTRY_CREATE_KEY, 0, "n"});
    registry_batch_append(&list,
                          &(struct registry_command){REGISTRY_SET_VALUE, BINARY, "v", "12", 2});
    expect_cost(f, 2 * RECORD_SIZE("n") + 1 + 1 + 2,
                (struct model_command){
                    .kind = COMMAND_EXECUTE_BATCH, .data = list.data, .size = list.size});
}

static void test_limits_of_paths_and_data(void **state)
{
    static char path[2 * 513 + 1];
    struct fixture *f = *state;
    f->is_strict = false;
    f->quiet = true;
    for (size_t i = 0; i < 2 * 513 - 1; i++)
        path[i] = i % 2 ? '\\' : 'k';
    STEP(f, ERR_INVALID_NAME, CREATE_KEY, .object_id = path);
    assert_int_equal(model_check(f->m, &(struct model_command){.kind = COMMAND_CREATE_KEY,
                                                               .object_id = path + 2}),
                     0);
    STEP(f, ERR_INVALID_NAME, CREATE_KEY, .object_id = "k\\");
    STEP(f, ERR_INVALID_PARAMETER, CREATE_KEY, .object_id = "\xff");
    STEP(f, 0, CREATE_KEY, .object_id = "k");
    assert_null(model_key(f->m, "k\\\\"));
    assert_ptr_equal(model_key(f->m, NULL), model_key(f->m, ""));
    STEP(f, ERR_INVALID_NAME, SET_VALUE, .object_id = "k", .name = "\xff");
    STEP(f, ERR_INVALID_PARAMETER, SET_VALUE, .object_id = "k", .name = "v", .size = 1);
    STEP(f, ERR_INVALID_PARAMETER, SET_KEY_SECURITY, .object_id = "k", .size = 1);
    STEP(f, ERR_INVALID_PARAMETER, SET_KEY_SECURITY, .object_id = "k", DATA(""));
    STEP(f, ERR_INVALID_PARAMETER, SET_KEY_SECURITY, .object_id = "k", .data = zeroes,
         .size = MEGABYTE + 1);
    STEP(f, 0, SET_KEY_SECURITY, .object_id = "k", .data = zeroes, .size = MEGABYTE);
}

static void test_programs_write_beside_the_properties_of_objects(void **state)
{
    struct fixture *f = *state;
    assert_true(model_key_exists(f->m, "Groups"));
    assert_int_equal(model_key_place(f->m, "Group\\g-1").folder, OBJECT_NONE);
    STEP(f, 0, CREATE_KEY, .object_id = "Groups\\g-1");
    assert_int_equal(f->stored, 0);
    STEP(f, ERR_ACCESS_DENIED, SET_KEY_SECURITY, .object_id = "Groups", DATA("sd"));
    STEP(f, 0, SET_KEY_SECURITY, .object_id = "Resources\\r-2", DATA("sd"));
    STEP(f, ERR_ACCESS_DENIED, SET_VALUE, .object_id = "Resources\\r-2\\Parameters", .name = "v");
    STEP(f, ERR_ACCESS_DENIED, CREATE_KEY, .object_id = "Resources\\r-2\\Parameters\\sub");
    STEP(f, 0, SET_VALUE, .object_id = "Nodes", .name = "v");
    BATCH(f, ERR_ACCESS_DENIED, 1, "", {REGISTRY_DELETE_KEY, 0, "Nodes"});
    STEP(f, 0, DELETE_RESOURCE, .object_id = "a");
    assert_null(model_key(f->m, "Resources\\r-2"));
}

static void test_a_key_that_is_older_than_its_object_stays_writable(void **state)
{
    struct fixture *f = *state;
    STEP(f, 0, CREATE_KEY, .object_id = "Nodes\\2\\Parameters\\old");
    STEP(f, 0, SET_VALUE, .object_id = "Nodes\\2\\Parameters", .name = "old");
    STEP(f, 0, NODE_SEEN, .object_id = "2", .name = "n2");
    STEP(f, 0, SET_VALUE, .object_id = "Nodes\\2\\Parameters", .name = "old", DATA("x"));
    STEP(f, ERR_ACCESS_DENIED, SET_VALUE, .object_id = "Nodes\\2\\Parameters", .name = "new");
    STEP(f, 0, SET_VALUE, .object_id = "Nodes\\2\\Parameters\\old", .name = "new");
    STEP(f, 0, CREATE_KEY, .object_id = "Nodes\\2\\Parameters\\old\\new");
    BATCH(f, 0, 0, "Nodes\\2", {REGISTRY_DELETE_KEY, 0, "Parameters"});
    assert_null(model_key(f->m, "Nodes\\2\\Parameters"));
}

static void test_conditions_compare_numbers_by_value_and_the_rest_by_bytes(void **state)
{
    static const struct {
        uint32_t type;
        const char *stored, *given;
        int order;
    } cases[] = {
        {DWORD, "2111", "1211", -1}, {DWORD, "1112", "1112", 0},
        {DWORD, "1112", "9991", 1},  {QWORD, "21111111", "11111112", -1},
        {DWORD, "2111", "12111", 1}, {DWORD, "21111", "1211", 1},
        {BINARY, "2111", "1211", 1}, {BINARY, "21111111", "11111112", 1},
        {BINARY, "1", "22", -1},     {BINARY, "2", "11", 1},
        {BINARY, "11", "1", 1},      {BINARY, "", "1", -1},
        {BINARY, "", "", 0},
    };
    static const uint32_t kinds[] = {REGISTRY_IF_LESS, REGISTRY_IF_EQUAL, REGISTRY_IF_GREATER,
                                     REGISTRY_IF_NOT_EQUAL};
    struct fixture *f = *state;
    f->is_strict = false;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        STEP(f, 0, SET_VALUE, .name = "v", .number = cases[i].type, DATA(cases[i].stored));
        for (int k = 0; k < 4; k++) {
            const bool holds = k < 3 ? cases[i].order == k - 1 : cases[i].order != 0;
            const size_t size = strlen(cases[i].given);
            BATCH(f, holds ? 0 : ERR_INVALID_DATA, !holds, "",
                  {kinds[k], cases[i].type, "v", cases[i].given, size});
            /* A value of another type, or a missing one, is only "not equal". */
            BATCH(f, k < 3 ? ERR_INVALID_DATA : 0, k < 3, "",
                  {kinds[k], 1, "v", cases[i].given, size});
            BATCH(f, k < 3 ? ERR_INVALID_DATA : 0, k < 3, "",
                  {kinds[k], cases[i].type, "w", cases[i].given, size});
        }
    }
    BATCH(f, ERR_ACCESS_DENIED, 1, "Groups\\g-1", {REGISTRY_IF_EXISTS, 0, "Name"});
    BATCH(f, 0, 0, "Groups", {REGISTRY_IF_KEY_EXISTS, 0, "g-1"});
}

static void test_a_batch_is_marked_and_needs_its_key(void **state)
{
    struct fixture *f = *state;
    BATCH(f, 0, 0, "", {REGISTRY_CREATE_KEY, 0, "k"});
    assert_string_equal(last_change(f, 0).type_name, REGISTRY_BATCH_TYPE);
    BATCH(f, 0, 0, "k", {REGISTRY_CREATE_KEY, 0, ""}, {REGISTRY_SET_VALUE, BINARY, "v"},
          {REGISTRY_DELETE_VALUE, 0, "none"});
    STEP(f, 0, DELETE_VALUE, .object_id = "k", .name = "v");
    assert_string_equal(last_change(f, 0).type_name, "");
    BATCH(f, ERR_INVALID_PARAMETER, 1, "k", {REGISTRY_DELETE_KEY, 0, ""});
    BATCH(f, ERR_KEY_DELETED, 0, "none", {REGISTRY_CREATE_KEY, 0, "k"});
    STEP(f, ERR_INVALID_PARAMETER, EXECUTE_BATCH, DATA("no list"));
}

static void test_limits_of_a_batch(void **state)
{
    static struct registry_command many[REGISTRY_BATCH_MAX + 1];
    struct fixture *f = *state;
    size_t refused;
    f->is_strict = false;
    for (size_t i = 0; i < ARRAY_SIZE(many); i++)
        many[i] = (struct registry_command){REGISTRY_IF_NOT_EXISTS, 0, "v"};
    assert_int_equal(execute(f, "Nodes", many, REGISTRY_BATCH_MAX, &refused), 0);
    assert_int_equal(execute(f, "Nodes", many, REGISTRY_BATCH_MAX + 1, &refused),
                     ERR_NOT_ENOUGH_QUOTA);

    /* Each command counts the old data of its value, and the new data. */
    STEP(f, 0, SET_VALUE, .object_id = "Nodes", .name = "v", .data = zeroes, .size = 8192);
    const size_t most = 4 * MEGABYTE / 8192;
    for (size_t i = 0; i < most; i++)
        many[i] = (struct registry_command){REGISTRY_DELETE_VALUE, 0, "v"};
    many[most] = (struct registry_command){REGISTRY_SET_VALUE, BINARY, "w", "x", 1};
    assert_int_equal(execute(f, "Nodes", many, most + 1, &refused), ERR_NOT_ENOUGH_QUOTA);
    assert_int_equal(refused, most + 1);
    assert_int_equal(execute(f, "Nodes", many, most, &refused), 0);
}

static void test_the_key_of_an_object_shows_all_its_common_properties(void **state)
{
    struct fixture *f = *state;
    const struct object *o = model_key_place(f->m, "Resources\\r-2").object;
    _cleanup_(property_table_fini) struct property_table shown = {0};
    assert_int_equal(model_key_properties(f->m, o, &shown), 0);
    assert_non_null(property_find(&shown, "Name"));
    assert_non_null(property_find(&shown, "RestartThreshold"));
    STEP(f, ERR_ACCESS_DENIED, SET_VALUE, .object_id = "Resources\\r-2", .name = "Name");
    STEP(f, ERR_ACCESS_DENIED, SET_VALUE, .object_id = "Resources\\r-2",
         .name = "RestartThreshold");
    STEP(f, 0, SET_VALUE, .object_id = "Resources\\r-2", .name = "Other");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        STRICT_TEST(test_each_write_is_stored_with_its_time),
        STRICT_TEST(test_the_registry_is_filled_to_the_last_byte),
        STRICT_TEST(test_limits_of_paths_and_data),
        STRICT_TEST(test_programs_write_beside_the_properties_of_objects),
        STRICT_TEST(test_a_key_that_is_older_than_its_object_stays_writable),
        STRICT_TEST(test_conditions_compare_numbers_by_value_and_the_rest_by_bytes),
        STRICT_TEST(test_a_batch_is_marked_and_needs_its_key),
        STRICT_TEST(test_limits_of_a_batch),
        STRICT_TEST(test_the_key_of_an_object_shows_all_its_common_properties),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
