/* SPDX-License-Identifier: MIT */
#include <stdio.h>

#include "base/map.h"
#include "event/event.h"
#include "support/test.h"

/* These tests check how events are written as JSON and as text, and the names in them. */

#define PAIRS "g2\0db\0n1\0node1\0g1\0web"
static struct event_names names;
static const uint64_t all_ones = UINT64_MAX;

static struct port_notification event_of(enum change_kind kind)
{
    return (struct port_notification){
        .v1_flag = kind ? change_kind_info(kind)->v1 : V1_CLUSTER_RECONNECT,
        .change = {.kind = kind,
                   .name = "x",
                   .object_id = "",
                   .parent_id = "",
                   .node_id = "",
                   .type_name = "",
                   .actor = {.node = "here", .program = "", .reason = REASON_ENGINE}}};
}

static struct change_value value_of(enum value_kind kind, uint32_t number, const void *data,
                                    size_t size)
{
    return (struct change_value){kind, number, data, size};
}

/* In the expected JSON, single quotes stand for double ones. */
static void assert_written(const struct port_notification *n, bool is_json, const char *expected)
{
    _cleanup_(buffer_fini) struct buffer b = {0};
    const struct event e = {n, &names, n->new_history ? "0123" : "",
                            n->change.actor.pid ? "u" : ""};
    if (is_json)
        event_put_json(&b, &e);
    else
        event_append_text(&b, &e, true);
    assert_int_equal(buffer_append(&b, "", 1), 0);
    for (char *at = (char *)b.data; is_json && (at = strchr(at, '"'));)
        *at = '\'';
    assert_string_equal((char *)b.data, expected);
}
#define assert_json(n, expected) assert_written(n, true, expected)
#define assert_text(n, expected) assert_written(n, false, expected)

static void test_events_as_json(void **)
{
    struct port_notification n = event_of(CHANGE_NONE);
    struct change *c = &n.change;
    n.lost_first = 3, n.lost_last = 9;
    assert_json(&n, "{'kind':'port.lost','initial':false,'v1':'CLUSTER_RECONNECT','name':'x',"
                    "'lost':{'first':3,'last':9,'count':7}}");
    assert_text(&n, "7 changes could not be kept: 3 to 9");
    n.new_history = true;
    assert_json(&n, "{'kind':'port.lost','initial':false,'v1':'CLUSTER_RECONNECT','name':'x',"
                    "'history':'0123'}");

    n = event_of(CHANGE_RESOURCE_STATE);
    c->revision = 8, c->transaction = 6, c->time_ns = 1798034400000000042;
    c->old_value = value_of(VALUE_NUMBER, 2, NULL, 0);
    c->new_value = value_of(VALUE_NUMBER, 4, NULL, 0);
    c->object_id = "r", c->parent_id = "g1", c->node_id = "n1", c->type_name = "t";
    c->detail = "a\n\x1b, but not this", c->detail_size = 3;
    c->actor.program = "p", c->actor.pid = 11, c->actor.uid = 12;
    c->failure = (struct change_failure){.facts = {.outcome = FAILURE_FAILED, .has_result = true},
                                         .is_on_own_node = true};
    assert_json(
        &n, "{'revision':8,'transaction':6,'last':false,'time':'2026-12-23T14:00:00.000000042Z',"
            "'kind':'resource.state','initial':false,'v1':'RESOURCE_STATE','name':'x','id':'r',"
            "'parent':'g1','node':'n1','group':'web','owner':'node1','type':'t','old':'Online',"
            "'new':'Failed','detail':'a\\n\\u001B',"
            "'failure':{'outcome':'failed','node':'node1','result':0},"
            "'actor':{'node':'here','reason':'engine','program':'p','pid':11,'uid':12,"
            "'user':'u'}}");
    assert_text(&n, "Online → Failed: a\n\x1b");

    n = event_of(CHANGE_RESOURCE_ROLE);
    c->belated = true;
    c->old_value = value_of(VALUE_TEXT, 0, "Promoted", 8);
    c->new_value = value_of(VALUE_TEXT, 0, "Unpromoted", 10);
    assert_json(&n, "{'kind':'resource.role','initial':false,'v1':null,'name':'x','old':'Promoted',"
                    "'new':'Unpromoted','belated':true}");
    assert_text(&n, "Promoted → Unpromoted: found afterwards");

    n = event_of(CHANGE_NETINTERFACE_STATE);
    c->revision = 8, c->initial = c->last = true, c->parent_id = "g1", c->node_id = "n1";
    c->new_value = value_of(VALUE_NUMBER, 3, NULL, 0);
    assert_json(&n,
                "{'revision':8,'transaction':0,'last':true,'time':null,'kind':'netinterface.state',"
                "'initial':true,'v1':null,'name':'x','parent':'g1','node':'n1','new':'Up'}");
}

static void test_values_of_the_registry(void **)
{
    struct port_notification n = event_of(CHANGE_REGISTRY_VALUE);
    struct change *c = &n.change;
    c->parent_id = "v";
    c->old_value = value_of(VALUE_REGISTRY, 11, &all_ones, 8);
    c->new_value = value_of(VALUE_BYTES, 4, "abcd", 4);
    assert_json(&n, "{'kind':'registry.value','initial':false,'v1':'REGISTRY_VALUE','name':'x',"
                    "'value_name':'v','old':-1,'old_digits':'18446744073709551615',"
                    "'new':'61626364'}");
    assert_text(&n, "18446744073709551615 → 61626364");

    c->old_value = value_of(VALUE_REGISTRY, 3, "aaaaaaaaaaaaaaaa", 16);
    c->new_value = value_of(VALUE_REGISTRY, 3, "bbbbbbbbbbbbbbbbbb", 18);
    assert_text(&n, "61616161616161616161616161616161 → 62626262626262626262626262626262...");
    /* These have a lone surrogate, a pair, an odd last byte, and texts after the end. */
    c->old_value = value_of(VALUE_REGISTRY, 1, "\x00\xd8\x3d\xd8\x00\xde!", 7);
    c->new_value = value_of(VALUE_REGISTRY, 7, "a\0\0\0b\0\0\0\0\0c\0", 12);
    assert_text(&n, "\xef\xbf\xbd\xf0\x9f\x98\x80! → [\"a\",\"b\"]");
    c->old_value = value_of(VALUE_REGISTRY, 1, "1", 2);
    c->new_value = value_of(VALUE_REGISTRY, 4, "\1\0\0", 4);
    assert_text(&n, "1 → 1");
}

static void test_values_of_events(void **)
{
    static const enum change_kind with_ids[] = {
        CHANGE_NODE_GROUP_GAINED,       CHANGE_NODE_GROUP_LOST,
        CHANGE_GROUP_OWNER_NODE,        CHANGE_GROUP_PREFERRED_OWNERS,
        CHANGE_GROUP_RESOURCE_GAINED,   CHANGE_GROUP_RESOURCE_LOST,
        CHANGE_RESOURCE_OWNER_GROUP,    CHANGE_RESOURCE_DEPENDENTS,
        CHANGE_RESOURCE_POSSIBLE_OWNERS};
    struct port_notification n = event_of(CHANGE_GROUP_STATE);
    struct change *c = &n.change;
    c->old_value = c->new_value = value_of(VALUE_NUMBER, 0, NULL, 0);
    c->node_id = "n1";
    assert_text(&n, "Online on node1");
    n = event_of(CHANGE_NODE_DELETED);
    assert_text(&n, "");
    c->old_value = value_of(VALUE_NUMBER, 2, NULL, 0);
    assert_text(&n, "was Paused");
    c->new_value = value_of(VALUE_NUMBER, 77, NULL, 0);
    assert_text(&n, "Paused → 77");
    c->kind = CHANGE_GROUP_DELETED;
    assert_text(&n, "was Failed");
    c->old_value = c->new_value = value_of(VALUE_TEXT, 0, "g1", 2);
    assert_text(&n, "g1 (secret)");
    c->new_value = value_of(VALUE_TEXT_LIST, 0, "g2\0gone\0n1\0cut", 11);
    assert_text(&n, "g1 → [\"g2\",\"gone\",\"n1\"]");
    for (size_t i = 0; i < ARRAY_SIZE(with_ids); i++) {
        c->kind = with_ids[i];
        assert_text(&n, "web → db, gone, node1");
    }
    c->kind = CHANGE_RESOURCE_DEPENDENTS;
    c->old_value = value_of(VALUE_TEXT_LIST, 0, "a\0b\0c\0d\0e\0f\0g\0h\0i\0j", 16);
    c->new_value = value_of(VALUE_TEXT_LIST, 0, c->old_value.data, 20);
    assert_text(&n, "a, b, c, d, e, f, g, h → j, i, a, b, c, d, e, f and 2 more");
}

static struct change_value take_properties(struct property_table *t, struct buffer *list)
{
    assert_int_equal(property_list_encode(t, list), 0);
    property_table_fini(t);
    return value_of(VALUE_PROPERTIES, 0, list->data, list->size);
}

static void test_changed_properties(void **)
{
    _cleanup_(buffer_fini) struct buffer from = {0}, to = {0};
    struct property_table t = {0};
    struct port_notification n = event_of(CHANGE_RESOURCE_PRIVATE_PROPERTY);
    property_set_dword(&t, "RestartDelay", 1);
    property_set_text(&t, "Gone", "a");
    property_set_text(&t, "ResourceSpecificStatus", "b");
    property_set_text(&t, "Password", "");
    n.change.old_value = take_properties(&t, &from);
    property_set_text(&t, "Password", "");
    property_set_dword(&t, "RestartDelay", 2);
    property_set(&t, &(struct property){"New", PROPERTY_ULARGE_INTEGER, all_ones});
    property_set_text(&t, "ResourceSpecificStatus", "c");
    n.change.new_value = take_properties(&t, &to);
    assert_text(&n, "RestartDelay: 1 → 2; Gone: a → \"\"; ResourceSpecificStatus: c; "
                    "Password: (secret); New: 18446744073709551615");
    n.change.kind = CHANGE_RESOURCE_COMMON_PROPERTY;
    n.change.old_value = (struct change_value){0};
    n.change.initial = true;
    assert_text(&n, "Password: ; RestartDelay: 2 ms; New: 18446744073709551615; "
                    "ResourceSpecificStatus: c");
    assert_json(&n, "{'kind':'resource.common-property','initial':true,'v1':null,'name':'x',"
                    "'new':{'Password':'','RestartDelay':2,'New':-1,'ResourceSpecificStatus':'c'},"
                    "'new_digits':{'New':'18446744073709551615'}}");
}

static void test_reports(void **)
{
    _cleanup_(buffer_fini) struct buffer list = {0};
    struct property_table t = {0};
    struct port_notification n = event_of(CHANGE_INCIDENT_BEGAN);
    property_set(&t, &(struct property){"id", PROPERTY_ULARGE_INTEGER, 7});
    property_set_dword(&t, "planned", 1);
    property_set_dword(&t, "supersedes", 0);
    n.change.new_value = take_properties(&t, &list);
    n.change.detail = "moved", n.change.detail_size = 5;
    assert_json(&n, "{'kind':'incident.began','initial':false,'v1':null,'name':'x',"
                    "'new':{'id':7,'planned':true},'detail':'moved'}");
    assert_text(&n, "moved [incident 7]");
}

static void test_names_follow_changes(void **)
{
    static const struct {
        uint64_t transaction;
        enum change_kind kind;
        const char *id, *name;
        const char *known; /* the names of g, g1, n and r */
    } steps[] = {{1, CHANGE_GROUP_ADDED, "g", "a", "a web - -"},
                 {2, CHANGE_GROUP_COMMON_PROPERTY, "g", "b", "b web - -"},
                 {2, CHANGE_GROUP_COMMON_PROPERTY, "g1", "c", "b c - -"},
                 {3, CHANGE_NETWORK_ADDED, "n", "lan", "b c - -"},
                 {4, CHANGE_GROUP_DELETED, "g", "b", "b c - -"},
                 {4, CHANGE_NODE_GROUP_LOST, "n", "one", "b c one -"},
                 {5, CHANGE_RESOURCE_ADDED, "r", "ip", "- c one -"},
                 {6, CHANGE_INCIDENT_ENDED, "g", "b", "- c one -"}};
    struct event_names t = {.types = 1 << OBJECT_NODE | 1 << OBJECT_GROUP,
                            .read = name_list_ref(names.read)};
    for (size_t i = 0; i < ARRAY_SIZE(steps); i++) {
        const struct change c = {.kind = steps[i].kind,
                                 .transaction = steps[i].transaction,
                                 .object_id = steps[i].id,
                                 .name = steps[i].name};
        char known[64];
        assert_int_equal(event_names_learn(&t, &c), 0);
#define NAME(id) (event_names_find(&t, id) ?: "-")
        snprintf(known, sizeof(known), "%s %s %s %s", NAME("g"), NAME("g1"), NAME("n"), NAME("r"));
        assert_string_equal(known, steps[i].known);
    }
    assert_int_equal(map_count(t.learned), 2);
    assert_string_equal(event_names_find(&names, "g1"), "web");
    event_names_fini(&t);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_events_as_json),   cmocka_unit_test(test_values_of_the_registry),
        cmocka_unit_test(test_values_of_events), cmocka_unit_test(test_changed_properties),
        cmocka_unit_test(test_reports),          cmocka_unit_test(test_names_follow_changes),
    };
    names.read = name_list_create(PAIRS, sizeof(PAIRS), 3);
    const int failed = cmocka_run_group_tests(tests, NULL, NULL);
    event_names_fini(&names);
    return failed;
}
