/* SPDX-License-Identifier: MIT */
/* Definitions of resource types, the secrets that they mark, and the snapshot that shows all objects. */
#include "fixture.h"
#include "support/service.h"

#include <glob.h>

static uint32_t define(struct fixture *f, const char *members)
{
    _cleanup_free_ char *json = text_format("{\"name\":\"Dummy\"%s}", members);
    for (char *c = json; *c; c++)
        *c = *c == '\'' ? '"' : *c;
    return fixture_step(f, &(struct model_command){.kind = COMMAND_DEFINE_TYPE, DATA(json)});
}

static void test_wrong_definitions_are_refused(void **state)
{
    static const char *const wrong[] = {
        ",'subclass':4294967296",
        ",'subclass':'1'",
        ",'is_alive_ms':-1",
        ",'class':'odd'",
        ",'characteristics':'quorum'",
        ",'characteristics':['none']",
        ",'properties':{}",
        ",'properties':[{'format':'sz'}]",
        ",'properties':[{'name':'a','format':'blob'}]",
        ",'properties':[{'name':'a','format':'sz','default':5}]",
        ",'properties':[{'name':'','format':'sz'}]",
        ",'properties':[{'name':'a','format':'sz'},{'name':'A','format':'sz'}]",
        ",'properties':[{'name':'a','format':'dword','default':'1'}]",
        ",'properties':[{'name':'a','format':'dword','default':4294967296}]",
        ",'properties':[{'name':'a','format':'binary','default':''}]",
        ",'properties':[{'name':'a','format':'multi-sz','default':'a'}]",
    };
    static const char *const nameless[] = {"", "[]", "{}", "{\"name\":5}", "{\"name\":\"\"}"};
    struct fixture *f = *state;
    for (size_t i = 0; i < ARRAY_SIZE(nameless); i++)
        STEP(f, ERR_INVALID_DATA, DEFINE_TYPE, DATA(nameless[i]));
    for (size_t i = 0; i < ARRAY_SIZE(wrong); i++)
        if (define(f, wrong[i]) != ERR_INVALID_DATA)
            fail_msg("%s", wrong[i]);
    STEP(f, ERR_INVALID_DATA, DEFINE_TYPE);
    STEP(f, ERR_INVALID_NAME, DEFINE_TYPE, DATA("{\"name\":\"a\\tb\"}"));
}

static void test_a_new_definition_replaces_all_of_the_old(void **state)
{
    struct fixture *f = *state;
    const struct resource_type *t = model_resource_type(f->m, "Dummy");
    assert_int_equal(define(f, ",'display_name':'','subclass':4294967295"), 0);
    assert_true(t->class_ == 0 && t->subclass == UINT32_MAX && t->characteristics == 0);
    assert_true(t->looks_alive_ms == 5000 && t->is_alive_ms == 60000 &&
                t->pending_timeout_ms == 180000);
    assert_string_equal(t->display_name, "Dummy");

    assert_int_equal(
        define(f, ",'looks_alive_ms':11,'is_alive_ms':12,'properties':["
                  "{'name':'on','format':'dword','default':true,'required':true},"
                  "{'name':'most','format':'dword','default':4294967295},"
                  "{'name':'signed','format':'long','default':-2},"
                  "{'name':'texts','format':'multi-sz','default':['a','b']},"
                  "{'name':'none','format':'multi-sz'},{'name':'bytes','format':'binary'}]"),
        0);
    assert_int_equal(object_dword(&t->o, "LooksAlivePollInterval"), 11);
    assert_int_equal(object_dword(&t->o, "IsAlivePollInterval"), 12);
    assert_int_equal(t->schema.count, 6);
    assert_int_equal(t->required.count, 1);
    const struct property *p = t->schema.items;
    assert_true(p[0].number == 1 && p[1].number == UINT32_MAX && (int64_t)p[2].number == -2);
    assert_true(p[3].size == 4 && p[4].size == 0 && p[5].size == 0);

    assert_int_equal(
        define(f,
               ",'display_name':'Shown','agent':'systemd:x','pending_timeout_ms':3,"
               "'properties':[{'name':'P','format':'sz','at_once':true,'parameter':'password'}]"),
        0);
    assert_string_equal(t->display_name, "Shown");
    assert_string_equal(t->agent, "systemd:x");
    assert_non_null(strstr(t->definition, "Shown"));
    assert_true(t->pending_timeout_ms == 3 && t->schema.count == 1 && t->required.count == 0);
    assert_true(t->at_once.count == 1 && t->secret.count == 1);
}

/* The strict fixture compares each result with that of a follower and of a newly loaded model. */
static void test_each_change_decides_again_whether_a_restart_is_needed(void **state)
{
    struct fixture *f = *state;
    const struct resource *a = model_resource(f->m, "a");
    RECORD(f, model_record_may_run(f->m, a, true));
    RECORD(f, model_record_state(f->m, a, RESOURCE_ONLINE, "", REASON_REQUEST));
    assert_false(resource_needs_restart(a));
    SET(f, ERR_RESOURCE_PROPERTIES_STORED, SET_PRIVATE_PROPERTIES, RESOURCE, "a",
        TEXT_PROPERTY("State", "here"));
    assert_true(resource_needs_restart(a));
    SET(f, ERR_RESOURCE_PROPERTIES_STORED, SET_PRIVATE_PROPERTIES, RESOURCE, "a",
        DEFAULT_PROPERTY("State"));
    assert_false(resource_needs_restart(a));

#define WITH_STATE(members)                                                                        \
    ",'properties':[{'name':'Delay','format':'dword'},{'name':'State','format':'sz'," members "}]"
    assert_int_equal(define(f, WITH_STATE("'default':'new'")), 0);
    assert_true(resource_needs_restart(a));
    assert_int_equal(define(f, WITH_STATE("'default':'new','at_once':true")), 0);
    assert_false(resource_needs_restart(a));
    assert_int_equal(define(f, WITH_STATE("'default':'new'")), 0);
    RECORD(f, model_record_may_run(f->m, a, true));
    assert_false(resource_needs_restart(a));
    assert_int_equal(define(f, WITH_STATE("'required':true")), 0); /* "a" keeps the old default */
    assert_false(resource_needs_restart(a));
}

static void test_values_that_become_secret_leave_the_history(void **state)
{
    _cleanup_(buffer_fini) struct buffer history = {0};
    struct fixture *f = *state;
    const struct property list = {
        .name = "List", .format = PROPERTY_MULTI_SZ, .data = "first\0second", .size = 13};
    SET(f, 0, SET_PRIVATE_PROPERTIES, RESOURCE, "a", TEXT_PROPERTY("Open", "plain"),
        TEXT_PROPERTY("Word", "sesame"), list);
    buffer_append(&history, f->changes.data, f->changes.size);
    RECORD(f, model_record_state(f->m, model_resource(f->m, "a"), RESOURCE_FAILED,
                                 "plain sesame second.", REASON_ENGINE));
    buffer_append(&history, f->changes.data, f->changes.size);
    SET(f, 0, SET_PRIVATE_PROPERTIES, RESOURCE, "b", DWORD_PROPERTY("Number", 7));
    buffer_append(&history, f->changes.data, f->changes.size);
    SET(f, 0, SET_PRIVATE_PROPERTIES, RESOURCE, "b", DEFAULT_PROPERTY("Number"));
    buffer_append(&history, f->changes.data, f->changes.size);
    STEP(f, 0, DELETE_RESOURCE, .object_id = "b");

    assert_int_equal(define(f, ",'properties':[{'name':'Password','format':'sz','secret':true}]"),
                     0);
    assert_false(model_has_new_secrets(f->m));
    assert_int_equal(define(f, ",'properties':[{'name':'Word','format':'sz','secret':true},{'name':"
                               "'List','format':'multi-sz','secret':true},"
                               "{'name':'Number','format':'dword','secret':true},{'name':'Open','"
                               "format':'sz','parameter':'open'}]"),
                     0);
    assert_true(model_has_new_secrets(f->m));
    assert_int_equal(model_hide_in_changes(f->m, &history), 0);

    forget_log(f);
    log_changes(f, &history);
    EXPECT(f, "resource.private-property a >Open=plain,Word=,List=0 request",
           "resource.state a Offline>Failed engine", "group.state web Offline>Failed engine",
           "resource.private-property b >Number=0 request",
           "resource.private-property b Number=0> request");
    struct change c;
    assert_int_equal(change_decode(history.data + change_size(history.data), history.size, &c), 0);
    assert_int_equal(c.detail_size, strlen("plain *** ***."));
    assert_memory_equal(c.detail, "plain *** ***.", c.detail_size);
}

static void test_a_snapshot_has_all_objects_in_their_order(void **state)
{
    _cleanup_(buffer_fini) struct buffer records = {0};
    struct fixture *f = *state;
    size_t count = 0;
    STEP(f, 0, NETWORK_SEEN, .new_id = "N", .name = "lan", .number = NETWORK_UP);
    STEP(f, 0, NETINTERFACE_SEEN, .new_id = "I", .name = "link", .parent_id = "N");
    STEP(f, 0, CREATE_KEY, .object_id = "k\\sub");
    STEP(f, 0, SET_VALUE, .object_id = "k", .name = "Password", .number = 3, DATA("sesame"));
    RECORD(f, model_record_state(f->m, model_resource(f->m, "b"), RESOURCE_FAILED, "no disk",
                                 REASON_ENGINE));
    assert_int_equal(model_snapshot(f->m, &records, &count), 0);
    forget_log(f);
    log_changes(f, &records);
    EXPECT(f, "cluster.rename lab ->'lab' none", "node.added n1 ->Up none",
           "network.added lan ->Up none", "netinterface.added link ->Unavailable none",
           "resource-type.added Dummy ->- none", "group.added Cluster Group ->1 none",
           "group.added web ->2 none", "resource.added a ->Offline none",
           "resource.added b ->Failed none", "resource.added c ->Offline none",
           "registry.name  [] ->'' none", "registry.value  [ClusterInstanceID] ->#1:6 none",
           "registry.name k [] ->'k' none", "registry.value k [Password] ->#3:0 none",
           "registry.name k\\sub [] ->'sub' none");
    assert_int_equal(count, 15);
    for (size_t at = 0; at < records.size; at += change_size(records.data + at)) {
        struct change c;
        assert_int_equal(change_decode(records.data + at, records.size - at, &c), 0);
        assert_true(c.initial && c.revision == model_revision(f->m) && c.transaction == c.revision);
        assert_int_equal(c.detail_size, strcmp(c.name, "b") == 0 ? strlen("no disk") : 0);
        if (change_kind_info(c.kind)->object == OBJECT_REGISTRY)
            assert_string_equal(c.object_id, c.name);
    }
}

/* The numbers are those of CLUSTER_RESOURCE_CLASS, CLUS_CHARACTERISTICS and CLUSTER_PROPERTY_FORMAT. */
static void test_each_word_of_a_definition_has_its_number(void **state)
{
    static const struct {
        const char *class, *characteristic, *format;
        uint32_t numbers[3];
    } cases[] = {
        {"unknown", "quorum", "sz", {0, 1, 3}},
        {"storage", "delete-requires-all-nodes", "dword", {1, 2, 2}},
        {"network", "local-quorum", "multi-sz", {2, 4, 5}},
        {"user", "requires-state-change-reason", "binary", {32768, 0x10, 1}},
        {"user", "broadcast-delete", "expand-sz", {32768, 0x20, 4}},
        {"user", "single-cluster-instance", "long", {32768, 0x40, 7}},
        {"user", "single-group-instance','quorum", "ularge", {32768, 0x81, 6}},
    };
    struct fixture *f = *state;
    const struct resource_type *t = model_resource_type(f->m, "Dummy");

    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        _cleanup_free_ char *members =
            text_format(",'class':'%s','subclass':9,'characteristics':['%s'],'properties':[{'name':"
                        "'p','format':'%s'}]",
                        cases[i].class, cases[i].characteristic, cases[i].format);
        assert_int_equal(define(f, members), 0);
        const uint32_t numbers[] = {t->class_, t->characteristics, t->schema.items[0].format};
        assert_memory_equal(numbers, cases[i].numbers, sizeof(numbers));
    }
    for (size_t i = 0; i < 2; i++) {
        const struct object *o = i ? &t->o : &model_resource(f->m, "a")->o;
        assert_string_equal(property_text(f, o, PROPERTIES_COMMON_READ_ONLY, "Class"), "32768");
        assert_string_equal(property_text(f, o, PROPERTIES_COMMON_READ_ONLY, "Subclass"), "9");
        assert_string_equal(property_text(f, o, PROPERTIES_COMMON_READ_ONLY, "Characteristics"),
                            "129");
    }
}

static void test_a_property_is_as_secret_as_its_parameter(void **state)
{
    static const char members[] =
        ",'secrets':['pin'],'properties':[{'name':'Door','format':'sz','parameter':'pin'},"
        "{'name':'Open','format':'sz','parameter':'other'}]";
    struct fixture *f = *state;
    _cleanup_free_ char *again = text_format("%s,'subclass':1", members);

    assert_int_equal(define(f, members), 0);
    fixture_reload(f);
    assert_true(model_is_secret(&model_resource(f->m, "a")->o, "door"));
    assert_false(model_is_secret(&model_resource(f->m, "a")->o, "Open"));
    assert_int_equal(define(f, again), 0);
    assert_false(model_has_new_secrets(f->m));
    assert_int_equal(define(f, ",'secrets':['new']") | define(f, ""), 0);
    assert_true(model_has_new_secrets(f->m));
}

static void test_one_secret_with_a_value_is_enough_to_hide_a_change(void **state)
{
    _cleanup_(buffer_fini) struct buffer history = {0};
    _cleanup_(property_table_fini) struct property_table values = {0};
    struct fixture *f = *state;
    struct change c;
    const struct property first = {
        .name = "First", .format = PROPERTY_EXPAND_SZ, .data = "sesame", .size = 7};
    SET(f, 0, SET_PRIVATE_PROPERTIES, RESOURCE, "a", first, TEXT_PROPERTY("Last", ""));
    buffer_append(&history, f->changes.data, f->changes.size);
    assert_int_equal(define(f, ",'properties':[{'name':'First','format':'expand-sz','secret':true},"
                               "{'name':'Last','format':'sz','secret':true}]"),
                     0);
    assert_int_equal(model_hide_in_changes(f->m, &history), 0);

    assert_int_equal(change_decode(history.data, history.size, &c), 0);
    assert_int_equal(property_list_decode(c.new_value.data, c.new_value.size, &values), 0);
    assert_int_equal(values.count, 2);
    assert_int_equal(values.items[0].size, 1);
    assert_string_equal(values.items[0].data, "");
}

/* An older release has stored these changes, to which the name meant nothing. */
static void test_a_secret_name_is_hidden_in_stored_changes_of_all_objects(void **state)
{
    static const enum change_kind kinds[] = {
        CHANGE_RESOURCE_PRIVATE_PROPERTY, CHANGE_NODE_PRIVATE_PROPERTY,
        CHANGE_CLUSTER_PRIVATE_PROPERTY, CHANGE_REGISTRY_VALUE};
    static const char wide[] = "s\0e\0s\0a\0m\0e";
    _cleanup_(property_table_fini) struct property_table values = {0};
    _cleanup_(buffer_fini) struct buffer list = {0};
    struct fixture *f = *state;
    assert_int_equal(property_set_text(&values, "snmp_community", "sesame"), 0);
    assert_int_equal(property_list_encode(&values, &list), 0);
    for (size_t i = 0; i < ARRAY_SIZE(kinds); i++) {
        _cleanup_(buffer_fini) struct buffer history = {0};
        struct change c = {.kind = kinds[i], .object_id = "gone", .parent_id = "community"};
        c.old_value = c.new_value = (struct change_value){
            .kind = kinds[i] == CHANGE_REGISTRY_VALUE ? VALUE_REGISTRY : VALUE_PROPERTIES,
            .data = list.data,
            .size = list.size};
        assert_int_equal(change_encode(&c, &history), 0);
        assert_non_null(memmem(history.data, history.size, wide, sizeof(wide)));
        assert_int_equal(model_hide_in_changes(f->m, &history), 0);
        assert_null(memmem(history.data, history.size, wide, sizeof(wide)));
        assert_int_equal(change_decode(history.data, history.size, &c), 0);
    }
}

static void test_each_common_text_has_its_end(void **state)
{
    struct fixture *f = *state;
    const struct object *const objects[] = {&model_resource(f->m, "a")->o,
                                            &model_resource(f->m, "a")->group->o,
                                            &model_resource_type(f->m, "Dummy")->o};
    for (size_t i = 0; i < 2 * ARRAY_SIZE(objects); i++) {
        _cleanup_(property_table_fini) struct property_table all = {0};
        assert_int_equal(model_properties(f->m, objects[i / 2],
                                          i % 2 ? PROPERTIES_COMMON : PROPERTIES_COMMON_READ_ONLY,
                                          &all),
                         0);
        for (size_t k = 0; k < all.count; k++)
            if (all.items[k].format == PROPERTY_SZ)
                assert_int_equal(strnlen(all.items[k].data, all.items[k].size) + 1,
                                 all.items[k].size);
    }
}

static void test_shipped_types_are_understood(void **state)
{
    struct fixture *f = *state;
    _cleanup_(globfree) glob_t found = {0};
    assert_int_equal(glob(source_path("agents/types/*.json"), 0, NULL, &found), 0);
    for (size_t i = 0; i < found.gl_pathc; i++) {
        char json[16384];
        FILE *file = fopen(found.gl_pathv[i], "re");
        assert_non_null(file);
        const size_t size = fread(json, 1, sizeof(json), file);
        fclose(file);
        STEP(f, 0, DEFINE_TYPE, .data = json, .size = size);
    }
    assert_int_equal(map_count(model_objects(f->m, OBJECT_RESOURCE_TYPE)), found.gl_pathc + 1);
    const struct resource_type *disk = model_resource_type(f->m, "physical disk");
    assert_true(disk->class_ == 1 && disk->schema.count > 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        STRICT_TEST(test_wrong_definitions_are_refused),
        STRICT_TEST(test_a_new_definition_replaces_all_of_the_old),
        STRICT_TEST(test_each_change_decides_again_whether_a_restart_is_needed),
        STRICT_TEST(test_values_that_become_secret_leave_the_history),
        STRICT_TEST(test_a_snapshot_has_all_objects_in_their_order),
        STRICT_TEST(test_each_word_of_a_definition_has_its_number),
        STRICT_TEST(test_a_property_is_as_secret_as_its_parameter),
        STRICT_TEST(test_one_secret_with_a_value_is_enough_to_hide_a_change),
        STRICT_TEST(test_a_secret_name_is_hidden_in_stored_changes_of_all_objects),
        STRICT_TEST(test_each_common_text_has_its_end),
        STRICT_TEST(test_shipped_types_are_understood),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
