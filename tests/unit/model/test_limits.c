/* SPDX-License-Identifier: MIT */
#include "fixture.h"
#include "model/internal.h" /* the registry's size */

#include "rpc/ndr.h"

/* The model accepts only what can be delivered: each change fits a record, the whole state a snapshot's reply, and
 * each text the wire. It refuses all else, and continues. */

#define LONGEST_NAME 256

static const char megabyte[1u << 20];

/* By itself the fixture looks at the whole model after each step, which is too slow for thousands.
 */
static uint32_t step(struct fixture *f, const struct model_command *in)
{
    const struct change_actor actor = {.node = "n1", .program = "test", .reason = REASON_REQUEST};
    struct model_output out = {0};
    model_begin(f->m, f->now_ns, &actor, &out);
    uint32_t code = model_apply(f->m, in);
    assert_int_equal(model_end(f->m), 0);
    f->expected_revision += out.change_count;
    model_output_fini(&out);
    return code;
}

/* So many units, the first of them a number; three bytes each in UTF-8. */
static const char *long_name(unsigned number, size_t units)
{
    static char name[3 * LONGEST_NAME + 1];
    size_t at = (size_t)snprintf(name, sizeof(name), "%u", number);
    for (size_t i = at; i < units; i++, at += 3)
        memcpy(name + at, "\xe2\x82\xac", 3);
    name[at] = '\0';
    return name;
}

static uint32_t make_group(struct fixture *f, unsigned number)
{
    char id[16];
    snprintf(id, sizeof(id), "G-%u", number);
    struct model_command in = {
        .kind = COMMAND_CREATE_GROUP, .new_id = id, .name = long_name(number, LONGEST_NAME)};
    return step(f, &in);
}

static uint32_t make_type(struct fixture *f, unsigned number)
{
    _cleanup_free_ char *json =
        text_format("{\"name\":\"%s\",\"agent\":\"ocf:x:y\"}", long_name(number, LONGEST_NAME));
    struct model_command in = {.kind = COMMAND_DEFINE_TYPE, .data = json, .size = strlen(json)};
    return step(f, &in);
}

static uint32_t make_resource(struct fixture *f, unsigned number)
{
    char id[16], group[16];
    _cleanup_free_ char *type = strdup(long_name(number, LONGEST_NAME));
    snprintf(id, sizeof(id), "R-%u", number);
    snprintf(group, sizeof(group), "G-%u", number);
    struct model_command in = {.kind = COMMAND_CREATE_RESOURCE,
                               .new_id = id,
                               .name = long_name(number, LONGEST_NAME),
                               .parent_id = group,
                               .type_name = type};
    return step(f, &in);
}

static uint32_t make_key(struct fixture *f, const char *path)
{
    return step(f, &(struct model_command){.kind = COMMAND_CREATE_KEY, .object_id = path});
}

/* Sets a value, or the key's security descriptor, to this many zeroes. */
static uint32_t fill_key(struct fixture *f, enum command_kind kind, const char *path, unsigned name,
                         size_t size)
{
    char text[16];
    snprintf(text, sizeof(text), "%u", name);
    const struct model_command in = {
        .kind = kind, .object_id = path, .name = text, .data = megabyte, .size = size};

    return step(f, &in);
}

/* The deepest and longest key that there may be, with as many small values as it takes. */
static void fill_registry(struct fixture *f)
{
    struct buffer path = {0};
    for (unsigned i = 0; i < 128; i++)
        buffer_printf(&path, "%s%s", i ? "\\" : "", long_name(i, 254));
    buffer_append_zero(&path, 1);
    assert_false(buffer_failed(&path));
    uint32_t code = make_key(f, (const char *)path.data);
    assert_int_equal(code, ERR_SUCCESS);
    unsigned made = 0;
    for (; code == ERR_SUCCESS; made++)
        code = fill_key(f, COMMAND_SET_VALUE, (const char *)path.data, made, 1);
    assert_int_equal(code, ERR_NOT_ENOUGH_QUOTA);
    assert_true(made > 10);
    buffer_fini(&path);
    for (code = ERR_SUCCESS, made = 0; code == ERR_SUCCESS; made++) {
        char name[16];
        snprintf(name, sizeof(name), "%u", made);
        code = make_key(f, name);
    }
    assert_int_equal(code, ERR_NOT_ENOUGH_QUOTA);
}

static void the_largest_cluster_has_a_snapshot(void **state)
{
    struct fixture *f = *state;
    uint32_t code = ERR_SUCCESS;
    for (unsigned i = 0; code == ERR_SUCCESS; i++) {
        code = make_type(f, i);
        if (code == ERR_SUCCESS)
            code = make_group(f, i);
        if (code == ERR_SUCCESS)
            code = make_resource(f, i);
        assert_true(i < 20000);
    }
    assert_int_equal(code, ERR_NOT_ENOUGH_QUOTA);
    assert_int_equal(make_group(f, 99999), ERR_NOT_ENOUGH_QUOTA);
    fill_registry(f);

    struct buffer snapshot = {0};
    size_t count = 0;
    assert_int_equal(model_snapshot(f->m, &snapshot, &count), 0);
    assert_true(count > 16384);
    assert_true(snapshot.size < RPC_MAX_BYTES);
    buffer_fini(&snapshot);

    /* Where something went something may come. */
    struct model_command in = {.kind = COMMAND_DELETE_RESOURCE, .object_id = "R-1"};
    assert_int_equal(step(f, &in), ERR_SUCCESS);
    assert_int_equal(make_group(f, 99999), ERR_SUCCESS);
    assert_int_equal(make_group(f, 99998), ERR_NOT_ENOUGH_QUOTA);
}

/* One call makes all that is missing above a key: it is counted as a whole. */
static void a_deep_key_is_counted_whole(void **state)
{
    struct fixture *f = *state;
    assert_int_equal(make_key(f, "K"), ERR_SUCCESS);
    for (unsigned i = 0; i < 31; i++)
        assert_int_equal(fill_key(f, COMMAND_SET_VALUE, "K", i, sizeof(megabyte)), ERR_SUCCESS);
    struct buffer path = {0};
    for (unsigned i = 0; i < 512; i++)
        buffer_printf(&path, "%s%063u", i ? "\\" : "", i);
    buffer_append(&path, "x", 2);
    assert_int_equal(make_key(f, (const char *)path.data), ERR_INVALID_NAME);
    path.data[32767] = '\0'; /* the longest there may be */
    assert_int_equal(make_key(f, (const char *)path.data), ERR_NOT_ENOUGH_QUOTA);
    path.data[63] = '\0';
    assert_null(model_key(f->m, (const char *)path.data)); /* nor any of it */
    buffer_fini(&path);
    assert_int_equal(make_key(f, "K\\small"), ERR_SUCCESS);
}

/* ---- properties ---- */

static uint32_t set_bytes(struct fixture *f, enum command_kind kind, const char *name,
                          enum property_format format, size_t size)
{
    _cleanup_free_ char *data = calloc(1, size + 1);
    memset(data, 'x', size > 0 && format == PROPERTY_SZ ? size - 1 : size);
    const struct property p = {.name = (char *)name, .format = format, .data = data, .size = size};
    const struct model_command in = {
        .kind = kind, .object_type = OBJECT_RESOURCE, .object_id = "A"};
    return step_with_list(f, in, &p, 1);
}

/* The keys that have room, each with a megabyte in it. */
static unsigned fill_keys(struct fixture *f, enum command_kind kind)
{
    char path[16];
    for (unsigned i = 0; i < 40; i++) {
        snprintf(path, sizeof(path), "K%u", i);
        assert_int_equal(make_key(f, path), ERR_SUCCESS);
        if (fill_key(f, kind, path, 0, sizeof(megabyte)) != ERR_SUCCESS)
            return i;
    }
    return 40;
}

/* Deleting a key, a value or a descriptor frees its part of the registry's size. */
static void the_registry_has_its_room_again(void **state)
{
    struct fixture *f = *state;
    f->step = step;
    const size_t empty = f->m->registry_size;
    for (int round = 0; round < 2; round++) {
        for (int security = 0; security < 2; security++) {
            char path[16];
            assert_int_equal(fill_keys(f, security ? COMMAND_SET_KEY_SECURITY : COMMAND_SET_VALUE),
                             31);
            for (unsigned i = 0; i <= 31; i++) {
                snprintf(path, sizeof(path), "K%u", i);
                if (!security && round && i < 31)
                    STEP(f, 0, DELETE_VALUE, .object_id = path, .name = "0");
                assert_int_equal(request(f, COMMAND_DELETE_KEY, path), ERR_SUCCESS);
            }
            assert_int_equal(f->m->registry_size, empty);
        }
    }
}

static uint32_t set_private(struct fixture *f, const char *name, size_t size)
{
    return set_bytes(f, COMMAND_SET_PRIVATE_PROPERTIES, name, PROPERTY_BINARY, size);
}

static size_t list_size(const struct fixture *f)
{
    _cleanup_(property_table_fini) struct property_table t = {0};
    _cleanup_(buffer_fini) struct buffer list = {0};
    assert_int_equal(model_properties(f->m, &model_resource(f->m, "A")->o, PROPERTIES_PRIVATE, &t),
                     0);
    assert_int_equal(property_list_encode(&t, &list), 0);
    return list.size;
}

static void one_resource(struct fixture *f)
{
    assert_int_equal(create_group(f, "G"), 0);
    assert_int_equal(create_resource(f, "G", "A"), 0);
}

static void properties_have_an_end(void **state)
{
    struct fixture *f = *state;
    one_resource(f);
    assert_int_equal(set_private(f, "a", 3u << 20), ERR_NOT_ENOUGH_QUOTA);
    assert_int_equal(set_private(f, "a", 600u << 10), ERR_SUCCESS);
    assert_int_equal(set_private(f, "b", 600u << 10), ERR_NOT_ENOUGH_QUOTA);
    assert_int_equal(set_private(f, "a", 1000u << 10), ERR_SUCCESS); /* in the old one's place */
    assert_int_equal(set_private(f, "a", 999u << 10), ERR_SUCCESS);
    assert_true(list_size(f) <= 1u << 20);
    fixture_reload(f);
    assert_int_equal(set_private(f, "b", 600u << 10), ERR_NOT_ENOUGH_QUOTA);
    assert_int_equal(set_private(f, "a", 0), ERR_SUCCESS); /* the default: it is gone */
    assert_int_equal(set_private(f, "b", 600u << 10), ERR_SUCCESS);
    for (size_t size = (400u << 10) - 200; size < 425u << 10; size += 4001) {
        uint32_t code = set_private(f, "c", size);
        assert_true(code == ERR_SUCCESS || code == ERR_NOT_ENOUGH_QUOTA);
        assert_true(list_size(f) <= 1u << 20);
    }
    assert_int_equal(
        set_bytes(f, COMMAND_SET_COMMON_PROPERTIES, "Description", PROPERTY_SZ, 2u << 20),
        ERR_NOT_ENOUGH_QUOTA);
    assert_int_equal(
        set_bytes(f, COMMAND_SET_COMMON_PROPERTIES, "Description", PROPERTY_SZ, 400u << 10),
        ERR_SUCCESS);
}

static void properties_are_as_many_as_a_list_may_hold(void **state)
{
    struct fixture *f = *state;
    one_resource(f);
    for (unsigned round = 0; round < 2; round++) {
        _cleanup_(property_table_fini) struct property_table t = {0};
        _cleanup_(buffer_fini) struct buffer list = {0};
        for (unsigned i = 0; i < PROPERTY_LIST_MAX / 2 + 1; i++) {
            char name[16];
            snprintf(name, sizeof(name), "%u.%u", round, i);
            assert_int_equal(property_set_dword(&t, name, i), 0);
        }
        assert_int_equal(property_list_encode(&t, &list), 0);
        const struct object *o = &model_resource(f->m, "A")->o;
        uint32_t wanted = round == 0 ? ERR_SUCCESS : ERR_NOT_ENOUGH_QUOTA;
        assert_int_equal(
            model_validate_properties(f->m, o, PROPERTIES_PRIVATE, list.data, list.size), wanted);
        STEP(f, wanted, SET_PRIVATE_PROPERTIES, .object_type = OBJECT_RESOURCE, .object_id = "A",
             .data = list.data, .size = list.size);
    }
}

static void dependencies_have_an_end(void **state)
{
    struct fixture *f = *state;
    one_resource(f);
    uint32_t code = ERR_SUCCESS;
    unsigned made = 0;
    f->step = step;
    for (; code == ERR_SUCCESS && made < 300; made++) {
        char id[16];
        snprintf(id, sizeof(id), "P-%u", made);
        STEP(f, 0, CREATE_RESOURCE, .new_id = id, .name = long_name(made, LONGEST_NAME),
             .parent_id = "G", .type_name = "Dummy");
        code = request2(f, COMMAND_ADD_DEPENDENCY, "A", id);
    }
    assert_int_equal(code, ERR_DEPENDENCY_TREE_TOO_COMPLEX);
    assert_int_equal(made, 201);
    size_t units = 0;
    const struct resource *a = model_resource(f->m, "A");
    for (size_t i = 0; i < a->providers.count; i++)
        units += utf16_length(((const struct resource *)a->providers.items[i])->o.name) +
                 strlen("[] and ");
    assert_true(units < RPC_MAX_STRING_UNITS);
}

/* Whether a circle would come of it is found out in a moment, also for thousands of groups. */
static void sets_of_many_groups_are_ordered(void **state)
{
    struct fixture *f = *state;
    f->step = step;
    STEP(f, 0, CREATE_GROUP_SET, .new_id = "S0", .name = "S0");
    STEP(f, 0, CREATE_GROUP_SET, .new_id = "S1", .name = "S1");
    STEP(f, ERR_OBJECT_ALREADY_EXISTS, CREATE_GROUP_SET, .new_id = "S1", .name = "S1");
    for (unsigned i = 0; i < 2000; i++) {
        char id[16];
        snprintf(id, sizeof(id), "G-%u", i);
        STEP(f, 0, CREATE_GROUP, .new_id = id, .name = id);
        STEP(f, 0, JOIN_GROUP_SET, .object_id = id, .parent_id = i % 2 ? "S1" : "S0");
    }
    STEP(f, 0, ADD_START_ORDER, .object_id = "S0", .parent_id = "S1");
    STEP(f, ERR_CIRCULAR_DEPENDENCY, ADD_START_ORDER, .object_id = "S1", .parent_id = "S0");
    STEP(f, ERR_CIRCULAR_DEPENDENCY, ADD_START_ORDER, .object_id = "G-1", .parent_id = "G-0");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        LARGE_MODEL_TEST(the_largest_cluster_has_a_snapshot),
        LARGE_MODEL_TEST(a_deep_key_is_counted_whole),
        LARGE_MODEL_TEST(the_registry_has_its_room_again),
        LARGE_MODEL_TEST(properties_have_an_end),
        LARGE_MODEL_TEST(properties_are_as_many_as_a_list_may_hold),
        LARGE_MODEL_TEST(dependencies_have_an_end),
        LARGE_MODEL_TEST(sets_of_many_groups_are_ordered),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
