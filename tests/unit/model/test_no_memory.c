/* SPDX-License-Identifier: MIT */
/* Each allocation of a command fails in turn. Then the transaction fails, or the command is refused and has changed nothing, or
 * it has its usual result. */
#include "fixture.h"

#include "change/registry_batch.h"
#include "support/no_memory.h"

static void describe_rows(const struct fixture *f, const struct model *m, struct buffer *out)
{
    for (struct map_entry *e = map_first(f->rows); e; e = map_next(f->rows, e))
        assert_int_equal(
            model_row_encode(m, (enum object_type)atoi(e->key), strchr(e->key, ' ') + 1, out), 0);
}

static bool is_same(const struct buffer *a, const struct buffer *b)
{
    return a->size == b->size && (a->size == 0 || memcmp(a->data, b->data, a->size) == 0);
}

/* Applies a command to a copy of the model, while the n-th allocation fails. Appends the changes, the stored rows and the
 * content of the model. Returns the code of the command, or -ENOMEM if the transaction has failed. */
static int64_t apply_to_copy(const struct fixture *f, const struct model_command *in, unsigned n,
                             struct buffer *ret)
{
    struct model *m = fixture_load(f);
    struct model_output out = {0};
    const struct change_actor actor = {.reason = REASON_REQUEST};
    model_begin(m, f->now_ns, &actor, &out);
    fail_allocation(n);
    const uint32_t code = model_apply(m, in);
    const int r = model_end(m);
    allocation_has_failed();
    if (r == 0) {
        buffer_append(ret, out.changes.data, out.changes.size);
        for (size_t i = 0; i < out.stored_count; i++) {
            buffer_printf(ret, "%s", out.stored[i].key);
            assert_int_equal(model_row_encode(m, out.stored[i].type, out.stored[i].key, ret), 0);
        }
        describe_rows(f, m, ret);
    }
    model_output_fini(&out);
    model_destroy(m);
    return r < 0 ? (int64_t)r : code;
}

/* Takes the place of the fixture's own step. */
static uint32_t step_without_memory(struct fixture *f, const struct model_command *in)
{
    _cleanup_(buffer_fini) struct buffer usual = {0}, unchanged = {0};
    const int64_t usual_code = apply_to_copy(f, in, 0, &usual);
    describe_rows(f, f->m, &unchanged);
    for (unsigned n = 1; n == 1 || allocation_has_failed(); n++) {
        _cleanup_(buffer_fini) struct buffer got = {0};
        const int64_t code = apply_to_copy(f, in, n, &got);
        if (code != -ENOMEM &&
            !(code == ERR_NOT_ENOUGH_MEMORY ? is_same(&got, &unchanged)
                                            : code == usual_code && is_same(&got, &usual)))
            fail_msg("%s returns %d after allocation %u has failed", command_name(in->kind),
                     (int)code, n);
    }
    fixture_begin(f, reason_of(in->kind));
    const uint32_t code = model_apply(f->m, in);
    fixture_end(f, code);
    return code;
}

static void change_resources(struct fixture *f)
{
    const struct property owners = {
        .name = PREFERRED_OWNERS, .format = PROPERTY_MULTI_SZ, .data = "1", .size = 2};
    assert_int_equal(create_group(f, "web") | create_resource(f, "web", "a") |
                         create_resource(f, "web", "b"),
                     0);
    STEP(f, 0, CREATE_GROUP, .new_id = "G", .name = "other", .number = 100);
    STEP(f, 0, RENAME_GROUP, .object_id = "G", .name = "db");
    STEP(f, 0, RENAME_RESOURCE, .object_id = "a", .name = "A");
    STEP(f, 0, ADD_DEPENDENCY, .object_id = "b", .parent_id = "a");
    STEP(f, ERR_CIRCULAR_DEPENDENCY, ADD_DEPENDENCY, .object_id = "a", .parent_id = "b");
    STEP(f, 0, CHANGE_RESOURCE_GROUP, .object_id = "b", .parent_id = "db");
    STEP(f, 0, REMOVE_DEPENDENCY, .object_id = "b", .parent_id = "a");
    STEP(f, 0, SET_DEPENDENCIES, .object_id = "b", DATA("[a]"));
    STEP(f, 0, SET_QUORUM_RESOURCE, .object_id = "a");
    STEP(f, 0, REMOVE_POSSIBLE_OWNER, .object_id = "b", .parent_id = "1");
    SET(f, 0, SET_COMMON_PROPERTIES, RESOURCE, "b", TEXT_PROPERTY("Description", "text"));
    SET(f, 0, SET_PRIVATE_PROPERTIES, RESOURCE, "b", TEXT_PROPERTY("State", "here"),
        DWORD_PROPERTY("Password", 1));
    SET(f, 0, SET_LIST, GROUP, "db", owners);
    STEP(f, 0, SET_VALUE, .object_id = "Resources\\r-3", .name = "own");
    STEP(f, 0, DELETE_RESOURCE, .object_id = "b");
}

static void change_sets_and_readers(struct fixture *f)
{
    STEP(f, 0, CREATE_GROUP_SET, .new_id = "S", .name = "set");
    STEP(f, 0, JOIN_GROUP_SET, .object_id = "db", .parent_id = "S");
    SET(f, 0, SET_GROUP_SET, NONE, "S", DWORD_PROPERTY("StartupDelay", 1),
        DWORD_PROPERTY("IsGlobal", 1));
    STEP(f, 0, SET_START_ORDER, .object_id = "web", DATA("[set]"));
    STEP(f, ERR_CIRCULAR_DEPENDENCY, ADD_START_ORDER, .object_id = "db", .parent_id = "web");
    STEP(f, 0, DELETE_GROUP, .object_id = "web");
    STEP(f, 0, CLAIM_READER, .name = "reader", .object_id = "n/1/2");
    STEP(f, ERR_RESOURCE_PROPERTIES_STORED, SET_CLUSTER_NAME, .name = "other");
}

static void change_the_registry(struct fixture *f)
{
    _cleanup_(buffer_fini) struct buffer list = {0};
    registry_batch_append(&list, &(struct registry_command){REGISTRY_CREATE_KEY, 0, "n"});
    registry_batch_append(&list, &(struct registry_command){REGISTRY_SET_VALUE, 3, "v", "12", 2});
    registry_batch_append(&list, &(struct registry_command){REGISTRY_DELETE_KEY, 0, "sub"});
    STEP(f, 0, CREATE_KEY, .object_id = "k\\sub");
    STEP(f, 0, SET_VALUE, .object_id = "k", .name = "v", DATA("one"));
    STEP(f, 0, SET_VALUE, .object_id = "k", .name = "v", DATA("two"));
    STEP(f, 0, SET_KEY_SECURITY, .object_id = "k", DATA("sd"));
    STEP(f, 0, EXECUTE_BATCH, .object_id = "k", .data = list.data, .size = list.size);
    STEP(f, 0, DELETE_VALUE, .object_id = "k", .name = "v");
}

static void report_as_an_engine(struct fixture *f)
{
    STEP(f, 0, NODE_SEEN, .object_id = "2", .name = "n2", .detail = "why", .parent_id = "1");
    STEP(f, 0, NODE_STARTED, .object_id = "2", .name = "second", .new_id = "boot");
    SET(f, 0, DESCRIBE_NODE, NODE, "2", TEXT_PROPERTY("Model", "M"));
    STEP(f, 0, NETWORK_SEEN, .new_id = "N", .name = "lan", DATA("192.0.2.0/24"));
    STEP(f, 0, NETINTERFACE_SEEN, .new_id = "I", .name = "i", .parent_id = "N", .type_name = "eth0",
         DATA("192.0.2.7"));
    STEP(f, 0, NETINTERFACE_SEEN, .object_id = "I", .name = "link", .type_name = "eth1",
         DATA("192.0.2.8"));
    STEP(f, 0, NODE_GONE, .object_id = "2");
    STEP(f, 0, DEFINE_TYPE,
         DATA("{\"name\":\"T\",\"properties\":[{\"name\":\"P\",\"format\":\"sz\",\"secret\":true,"
              "\"required\":true}]}"));
}

static int read_everything(const struct model *m, struct buffer *out)
{
    int r = model_snapshot(m, out, &(size_t){0});
    for (enum object_type type = OBJECT_GROUP; type <= OBJECT_NODE && r == 0; type++) {
        const struct object *o = map_last(model_objects(m, type))->value;
        for (enum property_scope scope = PROPERTIES_COMMON_READ_ONLY;
             scope <= PROPERTIES_PRIVATE_READ_ONLY && r == 0; scope++) {
            _cleanup_(property_table_fini) struct property_table t = {0};
            r = model_properties(m, o, scope, &t);
            r = r < 0 ? r : property_list_encode(&t, out);
        }
        r = r < 0 ? r : model_object_encode(o, out);
    }
    return r;
}

static void test_each_allocation_may_fail(void **)
{
    _cleanup_(fixture_fini) struct fixture f;
    _cleanup_(buffer_fini) struct buffer usual = {0};
    fixture_init(&f);
    f.step = step_without_memory;
    fixture_form(&f);
    change_resources(&f);
    change_sets_and_readers(&f);
    change_the_registry(&f);
    report_as_an_engine(&f);

    assert_int_equal(read_everything(f.m, &usual), 0);
    for (unsigned n = 1; n == 1 || allocation_has_failed(); n++) {
        _cleanup_(buffer_fini) struct buffer got = {0};
        fail_allocation(n);
        const int r = read_everything(f.m, &got);
        allocation_has_failed();
        if (r == 0 ? !is_same(&got, &usual) : r != -ENOMEM)
            fail_msg("reading returns %d after allocation %u has failed", r, n);
    }
}

static void test_an_undocumented_value_is_never_refused(void **state)
{
    _cleanup_(buffer_fini) struct buffer list = {0};
    const struct fixture *f = *state;

    assert_int_equal(property_list_encode_one("Priority", PROPERTY_DWORD, "\0\x10\0", 4, &list), 0);
    for (unsigned n = 1; n == 1 || allocation_has_failed(); n++) {
        _cleanup_free_ char *reason = NULL;
        fail_allocation(n);
        const uint32_t code = model_check_documented(
            f->m, &model_group(f->m, "web")->o, PROPERTIES_COMMON, list.data, list.size, &reason);
        assert_true(code == ERR_SUCCESS ||
                    (code == ERR_NOT_ENOUGH_MEMORY && allocation_has_failed()));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_each_allocation_may_fail),
        STRICT_TEST(test_an_undocumented_value_is_never_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
