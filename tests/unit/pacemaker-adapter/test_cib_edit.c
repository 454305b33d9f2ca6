/* SPDX-License-Identifier: MIT */
#include "requests_fixture.h"

/* Tests that a request changes only what it names, and that names and values come back as they were set. */

static const char configuration[] =
    "<resources><template id='careful' " DUMMY_AGENT "><instance_attributes id='t' score='5'>"
    "<nvpair id='t-fake' name='fake' value='template'/></instance_attributes>"
    "<meta_attributes id='tm'><nvpair id='tm-m' name='maintenance' value='true'/>"
    "<nvpair id='tm-c' name='critical' value='false'/></meta_attributes><operations>"
    "<op id='t-monitor' name='monitor' interval='3s' timeout='300s' on-fail='block'>"
    "<instance_attributes id='depth'><nvpair id='level' name='OCF_CHECK_LEVEL' value='10'/>"
    "</instance_attributes></op></operations></template>"
    "<primitive id='db' template='careful'/><primitive id='db2' template='careful'/>"
    "<primitive id='lender' " DUMMY_AGENT "><instance_attributes id='lent'>"
    "<nvpair id='lent-fake' name='fake' value='lent'/></instance_attributes>"
    "<operations id='ops'><op id='op' name='monitor' interval='5s'/></operations></primitive>"
    "<primitive id='borrower' " DUMMY_AGENT "><instance_attributes id-ref='lent'/>"
    "<operations id-ref='ops'/></primitive>"
    "<primitive id='one' " DUMMY_AGENT "><instance_attributes id='one-set'>"
    "<nvpair id='one-fake' name='fake' value='one'/></instance_attributes>"
    "<operations><op id='one-monitor' name='monitor' interval='7s'/></operations></primitive>"
    "<primitive id='other' " DUMMY_AGENT "><instance_attributes id='other-set'>"
    "<nvpair id-ref='one-fake'/></instance_attributes></primitive>"
    "<primitive id='ruled' " DUMMY_AGENT
    "><instance_attributes id='future'><rule id='later' score='0'>"
    "<date_expression id='date' operation='gt' start='2900-01-01'/></rule>"
    "<nvpair id='future-fake' name='fake' value='ruled'/></instance_attributes></primitive>"
    "</resources><constraints/><op_defaults><meta_attributes id='seven'><rule id='r' score='0'>"
    "<op_expression id='e' name='monitor' interval='7s'/></rule>"
    "<nvpair id='seven-timeout' name='timeout' value='99s'/></meta_attributes></op_defaults>";

/* Asks Pacemaker which value a resource gets. */
static void expect_parameter(const char *resource, const char *wanted)
{
    g_autofree char *command =
        g_strdup_printf("crm_resource --resource %s --get-parameter fake", resource);
    g_autofree char *value = NULL;
    assert_true(g_spawn_command_line_sync(command, &value, NULL, NULL, NULL));
    assert_string_equal(g_strchomp(value), wanted);
}

static void an_operation_keeps_what_its_template_gave(void **state)
{
    struct cluster *c = *state;
    cluster_start(c, configuration);
    EXPECT(ERR_SUCCESS, c, "'command':'set','object':'db','operations':{'monitor-interval':5000}");
    const xmlNode *op = cluster_xml(c, "db-monitor");
    assert_string_equal(cib_attribute(op, "interval"), "5s");
    assert_string_equal(cib_attribute(op, "timeout"), "300s");
    assert_string_equal(cib_attribute(op, "on-fail"), "block");
    assert_string_equal(cib_option_xml(op, PARAMETERS, "OCF_CHECK_LEVEL"), "10");
    assert_string_equal(cib_attribute(cluster_xml(c, "t-monitor"), "interval"), "3s");
}

static void an_option_changes_for_one_resource(void **state)
{
    static const char *const cases[][3] = {
        /* the resource, another one, and the value that both had */
        {"db", "db2", "template"},
        {"lender", "borrower", "lent"},
        {"borrower", "lender", "lent"},
        {"one", "other", "one"},
        {"other", "one", "one"}};
    struct cluster *c = *state;
    cluster_start(c, configuration);
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        EXPECT(ERR_SUCCESS, c, "'command':'set','object':'%s','parameters':{'fake':'new'}",
               cases[i][0]);
        expect_parameter(cases[i][0], "new");
        expect_parameter(cases[i][1], cases[i][2]);
        EXPECT(ERR_SUCCESS, c, "'command':'set','object':'%s','parameters':{'fake':null}",
               cases[i][0]);
        expect_parameter(cases[i][0], cases[i][2]);
    }
    EXPECT(ERR_SUCCESS, c, "'command':'set','object':'db','meta':{'critical':null}");
    assert_string_equal(cib_option_xml(cluster_xml(c, "db"), META, "critical"), "true");
    assert_string_equal(cib_option_xml(cluster_xml(c, "db2"), META, "critical"), "false");
}

static void a_rule_still_decides_at_its_time(void **state)
{
    struct cluster *c = *state;
    cluster_start(c, configuration);
    EXPECT(ERR_SUCCESS, c, "'command':'set','object':'ruled','parameters':{'fake':'new'}");
    expect_parameter("ruled", "new");
    cluster_edit(c, "//*[@id='date']", "start", "2000-01-01");
    expect_parameter("ruled", "ruled");
    EXPECT(ERR_NOT_SUPPORTED, c, "'command':'set','object':'ruled','parameters':{'fake':'x'}");
}

static void a_rule_still_decides_on_its_nodes(void **state)
{
    struct cluster *c = *state;
    cluster_start(c, "<resources><primitive id='a' " DUMMY_AGENT
                     "><instance_attributes id='east' score='2'>"
                     "<rule id='r' score='0'><expression id='e' attribute='site' operation='eq' "
                     "value='east'/></rule>"
                     "<nvpair id='p' name='fake' "
                     "value='east'/></instance_attributes></primitive></resources><constraints/>");
    EXPECT(ERR_SUCCESS, c, "'command':'set','object':'a','parameters':{'fake':'elsewhere'}");
    cluster_run(c, "crm_attribute --node %s --name site --update east", cluster_node_of(c, "a"));
    EXPECT(ERR_NOT_SUPPORTED, c, "'command':'set','object':'a','parameters':{'fake':'x'}");
}

#define SET(object, fields) "'command':'set','object':'" object "'," fields

static void what_cannot_be_kept_is_refused(void **state)
{
    static const char *const cases[][2] = {
        {SET("lender", "'operations':{'start':1000}"), "shares its operations"},
        {SET("borrower", "'operations':{'monitor-interval':1000}"), "shares its operations"},
        {SET("one", "'operations':{'monitor-interval':1000}"), "would no longer apply"},
        {SET("db", "'parameters':{'fake':null}"), "db has fake from a template"},
        {SET("lender", "'parameters':{'fake':null}"), "shared set"},
        {SET("db", "'maintenance':false"), "db has maintenance from"},
        {"'command':'delete','object':'lender'", "borrower uses lent of lender"},
        {"'command':'delete','object':'one'", "uses one-fake of one"},
        {SET("one", "'parameters':{'Admin User':'x'}"), "its name may have only"},
        {SET("one", "'parameters':{'a:b':'x'}"), "its name may have only"},
        {SET("one", "'parameters':{'CRM_meta_timeout':'1'}"), "uses this name itself"},
        {SET("one", "'parameters':{'a':'#Default'}"), "#default"},
        {SET("one", "'parameters':{'a':'\\u0001'}"), "control character"},
        {SET("one", "'parameters':{'a':'\\uffff'}"), "U+FFFF"},
        {SET("one", "'parameters':{'a':'1\\n2'}"), "the parameter a has a line break"},
        {SET("one", "'parameters':{'a':'value+=2'}"), "into a number"},
        {SET("one", "'settings':{'a':'\\u00e4 & b'}"), "not ASCII"},
        {SET("one", "'settings':{'clusapi-id':'x'}"), "its own data"},
        {"'command':'rename','object':'one','name':'value++'", "the name has value++"},
        {"'command':'create-group','id':'new','name':'a\\tb'", "the name has a line break"},
    };
    struct cluster *c = *state;
    cluster_start(c, configuration);
    cluster_edit(c, "/cib", "crm_feature_set", "3.16.2");
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
        if (!cluster_request(c, "%s", cases[i][0]) || !strstr(c->reason, cases[i][1]) || c->writes)
            fail_msg("%s: answer %u: %s", cases[i][0], c->code, c->reason);
}

static void stored_properties_come_back(void **state)
{
    static const char *const texts[] = {"a\\nb\\tc\\r",          "value++",
                                        "\\u0001\\u007f\\uffff", "\\u00fc & \\\"<",
                                        "clusapi-encoded:%41",   "100%41 \\\\n"};
    struct cluster *c = *state;
    cluster_start(c, configuration);
    for (size_t i = 0; i < ARRAY_SIZE(texts); i++) {
        g_autofree char *json = g_strdup_printf("{\"%s\":\"%s\"}", texts[i], texts[i]);
        json_auto_t *wanted = json_loads(json, 0, NULL);
        json_auto_t *report = json_object();
        EXPECT(ERR_SUCCESS, c, SET("one", "'private':%s"), json);
        properties_report(report, cluster_xml(c, "one"), 0);
        if (!json_equal(json_object_get(report, "private"), wanted))
            fail_msg("%s came back as %s", json, json_dumps(report, 0));
        EXPECT(ERR_SUCCESS, c, SET("one", "'private':{'%s':null}"), texts[i]);
    }
}

/* The role of a member overrides that of its group. */
static void an_inherited_role_is_overridden(void **state)
{
    struct cluster *c = *state;
    cluster_start(
        c, "<resources><template id='off' " DUMMY_AGENT "><meta_attributes id='m'>"
           "<nvpair id='role' name='target-role' value='Stopped'/></meta_attributes></template>"
           "<group id='g'><primitive id='a' template='off'/></group>"
           "<primitive id='b' template='off'/></resources><constraints/>");
    EXPECT(ERR_IO_PENDING, c, "'command':'online','objects':['a'],'groups':['group:g']");
    cluster_work(c);
    assert_string_not_equal(cluster_node_of(c, "a"), "");
    assert_string_equal(cluster_node_of(c, "b"), "");
    EXPECT(ERR_IO_PENDING, c, "'command':'offline','objects':['a'],'groups':['group:g']");
    cluster_work(c);
    assert_string_equal(cluster_node_of(c, "a"), "");
}

#define UNPROMOTED "<nvpair id='role' name='target-role' value='Unpromoted'/>"
#define PROMOTABLE(outer, inner)                                                                   \
    "<resources><clone id='pc'><meta_attributes id='m'><nvpair id='p' name='promotable' "          \
    "value='true'/>" outer "</meta_attributes><primitive id='st' " DUMMY_AGENT                     \
    "><meta_attributes id='n'>" inner                                                              \
    "</meta_attributes></primitive></clone></resources><constraints/>"

static void switching_a_clone_does_not_promote_it(void **state)
{
    static const char *const cases[][2] = {{"pc", PROMOTABLE(UNPROMOTED, "")},
                                           {"st", PROMOTABLE("", UNPROMOTED)}};
    static const char *const commands[] = {"online", "offline", "offline", "online"};
    struct cluster *c = *state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        cluster_start(c, cases[i][1]);
        for (size_t k = 0; k < ARRAY_SIZE(commands); k++) {
            cluster_request(c, "'command':'%s','objects':[],'groups':['group:pc']", commands[k]);
            assert_string_equal(c->reason, "");
            assert_string_equal(cib_option_xml(cluster_xml(c, cases[i][0]), META, "target-role"),
                                strcmp(commands[k], "online") == 0 ? "Unpromoted" : "Stopped");
        }
        assert_null(cib_option_xml(cluster_xml(c, cases[i][0]), META, META_ROLE));
    }
}

static void monitors_for_other_roles_stay(void **state)
{
    json_auto_t *report = json_object();
    struct cluster *c = *state;
    cluster_start(
        c, "<resources><template id='t' " DUMMY_AGENT "><operations><op id='usual' name='monitor' "
           "interval='10s' timeout='99s'/></operations></template><primitive id='a' template='t'>"
           "<operations><op id='off' name='monitor' interval='60s' role='Stopped'/>"
           "<op id='top' name='monitor' interval='5s' role='Master'/>"
           "</operations></primitive></resources><constraints/>");
    properties_report_limits(report, c->snapshot.tree, &c->snapshot.state->resources[0]);
    assert_string_equal(json_text_field(json_object_get(report, "common"), "IsAlivePollInterval"),
                        "10000");
    EXPECT(ERR_INVALID_PARAMETER, c, SET("a", "'operations':{'monitor-interval':5000}"));
    EXPECT(ERR_SUCCESS, c, SET("a", "'operations':{'monitor-interval':3000}"));
    assert_string_equal(cib_attribute(cluster_xml(c, "a-monitor"), "interval"), "3s");
    assert_string_equal(cib_attribute(cluster_xml(c, "a-monitor"), "timeout"), "99s");
    assert_string_equal(cib_attribute(cluster_xml(c, "off"), "interval"), "60s");
    assert_string_equal(cib_attribute(cluster_xml(c, "top"), "interval"), "5s");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        CLUSTER_TEST(an_operation_keeps_what_its_template_gave),
        CLUSTER_TEST(an_option_changes_for_one_resource),
        CLUSTER_TEST(a_rule_still_decides_at_its_time),
        CLUSTER_TEST(a_rule_still_decides_on_its_nodes),
        CLUSTER_TEST(what_cannot_be_kept_is_refused),
        CLUSTER_TEST(stored_properties_come_back),
        CLUSTER_TEST(an_inherited_role_is_overridden),
        CLUSTER_TEST(switching_a_clone_does_not_promote_it),
        CLUSTER_TEST(monitors_for_other_roles_stay),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
