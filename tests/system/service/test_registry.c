/* SPDX-License-Identifier: MIT */
#include "support/service_client.h"

#include "change/registry_batch.h"

#define REG_SZ 1u
#define REG_BINARY 3u

static struct rpc_context make_key(struct client *client, struct rpc_context parent, char *subkey,
                                   uint32_t disposition)
{
    struct cmrp_CreateKey a = REPLY_OF(client, CreateKey, .parent = parent, .subkey = subkey);
    assert_int_equal(a.status, 0);
    assert_int_equal(a.disposition, disposition);
    return a.key;
}

static void root_has_the_instance_id(void **state)
{
    struct cmrp_QueryValue a = {
        .key = root_key(*state), .value_name = "ClusterInstanceID", .data = {.capacity = 256}};
    CALL(*state, QueryValue, &a);
    assert_int_equal(a.result, 0);
    assert_int_equal(a.type, REG_SZ);
    assert_int_equal(a.required, 2 * 37);
}

static void security_is_kept_by_its_parts(void **state)
{
    struct rpc_context key = make_key(*state, root_key(*state), "Safe", 1);
    struct cmrp_GetKeySecurity get = {.key = key, .security_information = 7};
    CALL(*state, GetKeySecurity, &get);
    assert_int_equal(get.result, ERR_INSUFFICIENT_BUFFER);
    uint32_t whole = get.descriptor.size;
    assert_int_equal(get.descriptor.capacity, whole);
    get.descriptor = (struct rpc_bytes){.capacity = whole};
    CALL(*state, GetKeySecurity, &get);
    assert_int_equal(get.result, 0);
    assert_int_equal(get.descriptor.size, whole);
    /* Everyone (S-1-1-0) becomes the owner; group and DACL stay. */
    static const uint8_t owner[] = {1, 0, 0, 0x80, 20, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0,
                                    0, 0, 0, 0,    1,  1, 0, 0, 0, 0, 0, 1, 0, 0, 0, 0};
    struct cmrp_SetKeySecurity set = {
        .key = key,
        .security_information = 1,
        .descriptor = {.data = (void *)owner, .size = sizeof(owner), .capacity = sizeof(owner)}};
    CALL(*state, SetKeySecurity, &set);
    assert_int_equal(set.result, 0);
    get = (struct cmrp_GetKeySecurity){
        .key = key, .security_information = 1, .descriptor = {.capacity = 512}};
    CALL(*state, GetKeySecurity, &get);
    assert_int_equal(get.descriptor.size, sizeof(owner));
    assert_memory_equal((uint8_t *)get.descriptor.data + 20, owner + 20, 12);
    get.security_information = 7;
    get.descriptor = (struct rpc_bytes){.capacity = 512};
    CALL(*state, GetKeySecurity, &get);
    assert_int_equal(get.descriptor.size, whole - 4);
    assert_true(((uint8_t *)get.descriptor.data)[2] & 4); /* SE_DACL_PRESENT */
    static const uint8_t broken[20] = {1, 0, 0, 0x80, 200};
    set.descriptor =
        (struct rpc_bytes){.data = (void *)broken, .size = sizeof(broken), .capacity = 20};
    CALL(*state, SetKeySecurity, &set);
    assert_int_equal(set.result, ERR_INVALID_PARAMETER);
}

static void malformed_descriptors_are_refused(void **state)
{
    /* An owner at 20, and a DACL without entries at 32. */
    static const uint8_t valid[40] = {1,        0, 4,        0x80,     20, [16] = 32,
                                      [20] = 1, 1, [27] = 1, [32] = 2, 0,  8};
    static const struct {
        uint8_t at, value, size;
    } cases[] = {{0, 2, 40},  {3, 0, 40},  {4, 19, 40}, {4, 40, 40}, {4, 36, 40}, {20, 2, 40},
                 {21, 4, 40}, {34, 7, 40}, {34, 9, 40}, {35, 1, 40}, {0, 1, 39},  {0, 1, 19}};
    const struct rpc_context key = make_key(*state, root_key(*state), "Malformed", 1);
    uint8_t bytes[sizeof(valid)];
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        memcpy(bytes, valid, sizeof(valid));
        bytes[cases[i].at] = cases[i].value;
        assert_int_equal(RESULT_OF(*state, SetKeySecurity, .key = key, .security_information = 5,
                                   .descriptor = {bytes, cases[i].size, 40}),
                         ERR_INVALID_PARAMETER);
    }
    EXPECT_OK(*state, SetKeySecurity, .key = key, .security_information = 5,
              .descriptor = {(void *)valid, 40, 40});
    struct cmrp_GetKeySecurity get = {
        .key = key, .security_information = 5, .descriptor.capacity = 40};
    CALL(*state, GetKeySecurity, &get);
    assert_int_equal(get.descriptor.size, sizeof(valid));
    assert_memory_equal(get.descriptor.data, valid, sizeof(valid));
}

/* The keys of the cluster and of its objects are made from the model when they are read. */
static void keys_of_objects_keep_what_programs_store(void **state)
{
    static const uint8_t everyone_owns[32] = {1, 0, 0, 0x80, 20, [20] = 1, 1, [27] = 1};
    struct cmrp_GetGroupId id = {.group = create_group(*state, "with a key")};
    CALL(*state, GetGroupId, &id);
    char path[64];
    snprintf(path, sizeof(path), "Groups\\%s", id.id);
    const struct rpc_context keys[] = {root_key(*state),
                                       make_key(*state, root_key(*state), path, 2)};
    for (size_t i = 0; i < ARRAY_SIZE(keys); i++) {
        struct cmrp_QueryInfoKey before = {.key = keys[i]}, after = before;
        CALL(*state, QueryInfoKey, &before);
        EXPECT_OK(*state, SetKeySecurity, .key = keys[i], .security_information = 1,
                  .descriptor = {(void *)everyone_owns, 32, 32});
        make_key(*state, keys[i], "The longest name of a subkey here", 1);
        EXPECT_OK(*state, SetValue, .key = keys[i], .value_name = "Mine", .type = REG_BINARY,
                  .data = {(uint8_t[5000]){0}, 5000});
        struct cmrp_GetKeySecurity get = {
            .key = keys[i], .security_information = 1, .descriptor.capacity = 32};
        CALL(*state, GetKeySecurity, &get);
        assert_int_equal(get.result, 0);
        assert_memory_equal(get.descriptor.data, everyone_owns, 32);
        CALL(*state, QueryInfoKey, &after);
        assert_int_equal(after.subkeys, before.subkeys + 1);
        assert_int_equal(after.max_subkey_length, strlen("The longest name of a subkey here"));
        assert_int_equal(after.values, before.values + 1);
        assert_int_equal(after.max_value_length, 5000);
        assert_int_equal(after.security_descriptor_size, before.security_descriptor_size - 4);
        assert_true(after.last_write > before.last_write);
    }
    /* The folder exists in the registry since the group's key has values. */
    struct cmrp_QueryInfoKey folder = {.key = make_key(*state, keys[0], "Groups", 2)};
    CALL(*state, QueryInfoKey, &folder);
    assert_int_equal(folder.subkeys, 2);
    assert_true(folder.last_write > 116444736000000000u); /* 1970 */
}

static void a_read_batch_only_reads_and_has_a_limit(void **state)
{
    static uint8_t large[512 << 10];
    const struct rpc_context key = make_key(*state, root_key(*state), "Large", 1);
    EXPECT_OK(*state, SetValue, .key = key, .value_name = "v", .type = REG_BINARY,
              .data = {large, sizeof(large)});
    _cleanup_(buffer_fini) struct buffer list = {0};
    for (unsigned count = 1; count <= 32; count++) {
        registry_batch_append(&list,
                              &(struct registry_command){.kind = REGISTRY_READ_VALUE, .name = "v"});
        if (count == 1 || count == 32) /* the answers have 16 MiB and their heads */
            assert_int_equal(RESULT_OF(*state, ExecuteReadBatch, .key = key,
                                       .batch = {list.data, (uint32_t)list.size}),
                             count == 1 ? 0 : ERR_NOT_ENOUGH_QUOTA);
    }
    buffer_clear(&list);
    registry_batch_append(&list,
                          &(struct registry_command){.kind = REGISTRY_DELETE_VALUE, .name = "v"});
    assert_int_equal(
        RESULT_OF(*state, ExecuteReadBatch, .key = key, .batch = {list.data, (uint32_t)list.size}),
        ERR_INVALID_PARAMETER);
    assert_int_equal(RESULT_OF(*state, DeleteKey, .key = key, .subkey = ""), ERR_INVALID_PARAMETER);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(root_has_the_instance_id),
        cmocka_unit_test(security_is_kept_by_its_parts),
        cmocka_unit_test(malformed_descriptors_are_refused),
        cmocka_unit_test(keys_of_objects_keep_what_programs_store),
        cmocka_unit_test(a_read_batch_only_reads_and_has_a_limit),
    };
    return cmocka_run_group_tests(tests, client_setup, client_teardown);
}
