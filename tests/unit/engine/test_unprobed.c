/* SPDX-License-Identifier: MIT */
#include "mirror_fixture.h"

/* Tests the states that the model keeps while Pacemaker has yet to probe them. */

#define UNPROBED_ON(node) ",'unprobed_on':{'" node "':1}"
#define WEB(state, more)                                                                           \
    "'groups':[{'id':'g','name':'web','wanted':true,'state':'" state "'" more "}]"
#define MEMBER(id, name, state, more) ON(id, name, "g", state, more)
#define WHOLE(group, resources) "{'whole':true," NODES "," group ",'resources':[" resources "]}"
#define A(state, more) MEMBER("a", "a", state, more)
#define MARKED(name)                                                                               \
    "resource.common-property " name " ResourceSpecificStatus=>ResourceSpecificStatus="            \
    "last known state: Pacemaker has yet to probe it engine"
#define B(state, more) MEMBER("b", "b", state, more)

static void show_both_online(struct fixture *f)
{
    show(f, WHOLE(WEB("Online", ",'owner':'1'"),
                  A("Online", ",'node':'1'") "," B("Online", ",'node':'1'")));
    forget_log(f);
}

static void only_the_node_where_it_ran_counts(void **state)
{
    struct fixture *f = *state;
    show_both_online(f);
    show(f, WHOLE(WEB("Offline", UNPROBED_ON("1")),
                  A("Offline", UNPROBED_ON("1")) "," B("Offline", UNPROBED_ON("1"))));
    EXPECT(f, MARKED("a"), MARKED("b"));
    assert_true(model_resource(f->m, "a")->is_unprobed);
    fixture_reload(f); /* the next leader knows no more */
    model_report_group_states(f->m);
    show(f, WHOLE(WEB("Offline", UNPROBED_ON("1")),
                  A("Offline", UNPROBED_ON("1")) "," B("Offline", UNPROBED_ON("1"))));
    expect_nothing(f);
    show(f, WHOLE(WEB("Offline", UNPROBED_ON("2")),
                  A("Offline", UNPROBED_ON("2")) "," B("Offline", UNPROBED_ON("2"))));
    EXPECT(f, "resource.state a Online>Offline engine", "resource.state b Online>Offline engine",
           "group.state web Online>Offline engine");
    assert_false(model_resource(f->m, "a")->is_unprobed);
}

static void a_group_with_an_unprobed_member_is_never_offline(void **state)
{
    struct fixture *f = *state;
    show_both_online(f);
    show(f, WHOLE(WEB("Offline", UNPROBED_ON("1")),
                  A("Offline", "") "," B("Offline", UNPROBED_ON("1"))));
    EXPECT(f, "resource.state a Online>Offline engine", MARKED("b"),
           "group.state web Online>PartialOnline engine");
    show(f, "{" WEB("Pending", UNPROBED_ON("1")) ",'resources':[" A("OnlinePending", "") "]}");
    EXPECT(f, "resource.state a Offline>OnlinePending engine",
           "group.state web PartialOnline>Pending engine");
    show(f, "{" WEB("PartialOnline", UNPROBED_ON("1")) ",'resources':[" A("Online", "") "]}");
    EXPECT(f, "resource.state a OnlinePending>Online engine",
           "group.state web Pending>Online engine");
}

#define INSTANCE ",'instance':true,'promotable':true"

static void a_primary_stays_until_its_node_answers(void **state)
{
    struct fixture *f = *state;
    show(f, WHOLE(WEB("Online", ",'owner':'1'"),
                  A("Online", INSTANCE ",'promoted':true,'node':'1'") "," B("Online", INSTANCE
                                                                            ",'node':'2'")));
    forget_log(f);
    show(f, WHOLE(WEB("PartialOnline", ",'owner':'2'" UNPROBED_ON("1")),
                  B("Online", INSTANCE ",'node':'2'")));
    EXPECT(f, MARKED("a"));
    assert_true(model_resource(f->m, "a")->is_promoted);
    show(f,
         WHOLE(WEB("Online", ",'owner':'2'"), B("Online", INSTANCE ",'promoted':true,'node':'2'")));
    assert_null(model_resource(f->m, "a"));
    assert_string_equal(model_group(f->m, "web")->owner->o.id, "2");
}

static void a_replica_does_not_hide_that_the_primary_is_gone(void **state)
{
    struct fixture *f = *state;
    show(f, WHOLE(WEB("Online", ",'owner':'1'"),
                  A("Online", INSTANCE ",'promoted':true,'node':'1'") "," B("Online", INSTANCE
                                                                            ",'node':'2'")));
    json_auto_t *unprobed = parse(WHOLE(WEB("Offline", UNPROBED_ON("2")), ""));
    json_auto_t *stopped = parse(WHOLE(WEB("Offline", ""), ""));
    /* The fixture's check at the end of a transaction knows no roles. */
    fixture_begin(f, REASON_ENGINE);
    mirror_apply(f->m, unprobed);
    assert_null(model_resource(f->m, "a"));
    assert_int_equal(model_resource(f->m, "b")->o.state, RESOURCE_ONLINE);
    assert_int_equal(model_group(f->m, "web")->o.state, GROUP_PARTIAL_ONLINE);
    mirror_apply(f->m, stopped);
    fixture_end(f, 0);
    assert_null(model_resource(f->m, "b"));
}

#define FAR(state, more) "{'nodes':[{'id':'far','name':'far','state':'" state "'" more "}]}"

static void a_remote_node_stays_up_until_its_connection_is_probed(void **state)
{
    struct fixture *f = *state;
    show(f, FAR("Up", ""));
    show(f, FAR("Down", ",'unprobed':true"));
    assert_int_equal(model_node(f->m, "far")->o.state, NODE_UP);
    assert_non_null(strstr(model_node(f->m, "far")->o.detail, "last known state"));
    show(f, FAR("Down", ""));
    assert_int_equal(model_node(f->m, "far")->o.state, NODE_DOWN);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        MIRROR_TEST(only_the_node_where_it_ran_counts),
        MIRROR_TEST(a_group_with_an_unprobed_member_is_never_offline),
        MIRROR_TEST(a_primary_stays_until_its_node_answers),
        MIRROR_TEST(a_replica_does_not_hide_that_the_primary_is_gone),
        MIRROR_TEST(a_remote_node_stays_up_until_its_connection_is_probed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
