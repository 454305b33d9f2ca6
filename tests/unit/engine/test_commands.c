/* SPDX-License-Identifier: MIT */
#include "mirror_fixture.h"

#include "support/no_memory.h"

/* Tests how the Pacemaker engine turns commands into lines for its adapter, also when memory is short. */

static bool are_same_lines(const struct buffer *a, const struct buffer *b)
{
    return a->size == b->size && (a->size == 0 || memcmp(a->data, b->data, a->size) == 0);
}

/* Returns the code and the two lines of a command. Before that each of its allocations fails in turn: the command is then
 * refused, or has the same result. */
static uint32_t encode_whatever_fails(struct fixture *f, const struct model_command *in,
                                      struct buffer ret[2])
{
    const uint32_t usual = request_encode(f->m, 17, in, &ret[0], &ret[1]);
    for (unsigned n = 1; n == 1 || allocation_has_failed(); n++) {
        _cleanup_(buffer_fini) struct buffer line = {0};
        _cleanup_(buffer_fini) struct buffer next = {0};
        struct model *m = fixture_load(f); /* a model remembers that memory was short */
        fail_allocation(n);
        const uint32_t code = request_encode(m, 17, in, &line, &next);
        allocation_has_failed();
        model_destroy(m);
        if (code != ERR_NOT_ENOUGH_MEMORY &&
            (code != usual || !are_same_lines(&line, &ret[0]) || !are_same_lines(&next, &ret[1])))
            fail_msg("%s gives %u and %.*s after allocation %u has failed", command_name(in->kind),
                     code, (int)line.size, (char *)line.data, n);
    }
    return usual;
}

static uint32_t encode_both(struct fixture *f, const struct model_command *in, const char *first,
                            const char *next)
{
    struct buffer lines[2] = {0};
    const uint32_t code = encode_whatever_fails(f, in, lines);
    expect_line(&lines[0], first);
    expect_line(&lines[1], next);
    buffer_fini(&lines[0]);
    buffer_fini(&lines[1]);
    return code;
}

static void only_what_is_online_is_restarted(void **state)
{
    static const struct {
        const char *report, *line;
        uint32_t code;
    } cases[] = {{"{}", "{'command':'restart','objects':['s']}"},
                 {"{" GROUP("Offline", "1") ",'resources':[" SITE("Offline", "") "]}"},
                 {"{" GROUP("Failed", "1") ",'resources':[" SITE("Failed", "") "]}"},
                 {"{" GROUP("Pending", "1") ",'resources':[" SITE("OnlinePending", "1") "]}", NULL,
                  ERR_IO_PENDING}};
    const struct model_command restart = {.kind = COMMAND_RESTART_RESOURCE, .object_id = "s"};
    struct fixture *f = *state;
    show_cluster(f);
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        show(f, cases[i].report);
        assert_int_equal(encode(f, &restart, cases[i].line), cases[i].code);
    }
}

/* The line for all of it; and to start a group starts what comes before it. */
static void groups_start_in_order(void **state)
{
    struct fixture *f = *state;
    _cleanup_(buffer_fini) struct buffer line = {0};
    show(f, "{" NODES ",'groups':[{'id':'a','name':'db','owner':'1'},{'id':'b','name':'web'},"
            "{'id':'c','name':'shop'}],'resources':[{'id':'d','name':'data','group':'a','agent':"
            "'ocf:heartbeat:Dummy','state':'Offline'}]}");
    STEP(f, 0, CREATE_GROUP_SET, .new_id = "s", .name = "pages");
    STEP(f, 0, JOIN_GROUP_SET, .object_id = "b", .parent_id = "s");
    STEP(f, 0, JOIN_GROUP_SET, .object_id = "c", .parent_id = "s");
    STEP(f, 0, CREATE_GROUP_SET, .new_id = "t", .name = "data");
    STEP(f, 0, JOIN_GROUP_SET, .object_id = "a", .parent_id = "t");
    STEP(f, 0, ADD_START_ORDER, .object_id = "s", .parent_id = "t");
    assert_int_equal(encode(f, COMMAND(.kind = COMMAND_ONLINE_GROUP, .object_id = "b"),
                            "{'command':'online','objects':['d'],'groups':['b','a']}"),
                     0);

    /* Only groups with the same predecessors share a constraint, and it names each group once. */
    show(f, "{'groups':[{'id':'m','name':'mail'},{'id':'n','name':'news'},{'id':'p','name':'print'"
            "},{'id':'q','name':'queue'}],'resources':[" ON(
                "r", "relay", "m", "Offline", "") "," ON("e", "extra", "a", "Offline", "") "]}");
    STEP(f, 0, SET_START_ORDER, .object_id = "m", DATA("[db] and [data] and [print]"));
    STEP(f, 0, ADD_START_ORDER, .object_id = "n", .parent_id = "s");
    STEP(f, 0, ADD_START_ORDER, .object_id = "q", .parent_id = "p");
    for (unsigned n = 1; n == 1 || allocation_has_failed(); n++) {
        buffer_fini(&line);
        fail_allocation(n);
        const uint32_t code = request_start_order(f->m, 17, &line);
        if (!allocation_has_failed() || code != ERR_NOT_ENOUGH_MEMORY)
            expect_line(&line, "{'command':'start-order','orders':[{'first':['a'],'then':['b','c']}"
                               ",{'first':['a','p'],'then':['m']},"
                               "{'first':['b','c'],'then':['n']},{'first':['p'],'then':['q']}]}");
    }
    assert_int_equal(encode_both(f, COMMAND(.kind = COMMAND_ONLINE_RESOURCE, .object_id = "r"),
                                 "{'command':'online','objects':['r','d','e'],'groups':['a','p']}",
                                 NULL),
                     0);
}

#define FOR(command_kind, id, other)                                                               \
    {.kind = COMMAND_##command_kind, .object_id = id, .parent_id = other}

/* Each command with its line or its error. "web" runs on n1, "db" is on the paused n3, and n4 is down. */
static void every_command_has_its_line(void **state)
{
    const struct {
        struct model_command in;
        const char *line;
        uint32_t code;
        const char *next;
    } cases[] = {
        {{.kind = COMMAND_CREATE_GROUP, .new_id = "n", .name = "new"},
         "{'command':'create-group','id':'n','name':'new'}"},
        {FOR(DELETE_GROUP, "empty", NULL), "{'command':'delete','object':'e'}"},
        {FOR(DELETE_RESOURCE, "idle", NULL), "{'command':'delete','object':'i'}"},
        {FOR(DELETE_RESOURCE, "u", NULL), NULL, ERR_RESOURCE_ONLINE},
        {FOR(DESTROY_GROUP, "web", NULL),
         "{'command':'destroy','objects':['d','s','u','i','f'],'group':'g'}"},
        {FOR(DESTROY_GROUP, "x", NULL), NULL, ERR_GROUP_NOT_FOUND},
        {{.kind = COMMAND_RENAME_RESOURCE, .object_id = "s", .name = "page"},
         "{'command':'rename','object':'s','name':'page'}"},
        {FOR(ONLINE_RESOURCE, "x", NULL), NULL, ERR_RESOURCE_NOT_FOUND},
        {FOR(ONLINE_RESOURCE, "t", NULL), NULL, ERR_SHARING_PAUSED},
        {FOR(OFFLINE_RESOURCE, "t", NULL), "{'command':'offline','objects':['t']}"},
        {FOR(OFFLINE_RESOURCE, "d", NULL), "{'command':'offline','objects':['d','s','u']}"},
        {FOR(ONLINE_GROUP, "x", NULL), NULL, ERR_GROUP_NOT_FOUND},
        {FOR(ONLINE_GROUP, "e", NULL), "{'command':'online','objects':[],'groups':['e']}"},
        {FOR(ONLINE_GROUP, "h", ""), NULL, ERR_SHARING_PAUSED},
        {FOR(ONLINE_GROUP, "h", "2"), "{'command':'move','group':'h','node':'2'}", 0,
         "{'command':'online','objects':['t'],'groups':['h']}"},
        {FOR(ONLINE_GROUP, "g", "3"), NULL, ERR_SHARING_PAUSED},
        {FOR(ONLINE_RESOURCE, "u", NULL), "{'command':'online','objects':['u','s','d']}"},
        {FOR(OFFLINE_RESOURCE, "s", NULL), "{'command':'offline','objects':['s','u']}"},
        {FOR(DESTROY_GROUP, "db", NULL), "{'command':'destroy','objects':['t'],'group':'h'}"},
        {{.kind = COMMAND_SET_MAINTENANCE, .object_id = "s", .data = "\1\0\0", .size = 4},
         "{'command':'set','object':'s','maintenance':true}"},
        {FOR(SET_MAINTENANCE, "i", NULL), NULL, ERR_INVALID_PARAMETER},
        {{.kind = COMMAND_RENAME_GROUP, .object_id = "g", .name = "db"},
         NULL,
         ERR_OBJECT_ALREADY_EXISTS},
        {{.kind = COMMAND_SET_DEPENDENCIES, .object_id = "i", .data = ""},
         "{'command':'depend-only','object':'i','on':[]}"},
        {{.kind = COMMAND_SET_DEPENDENCIES,
          .object_id = "idle",
          DATA("([disk] or [site]) and ([user] or [bad])")},
         "{'command':'depend-only','object':'i','on':[['d','s'],['u','f']]}"},
        {FOR(ONLINE_GROUP, "g", "1"),
         "{'command':'online','objects':['d','s','u','i','f'],'groups':['g']}"},
        {FOR(OFFLINE_GROUP, "h", NULL), "{'command':'offline','objects':['t'],'groups':['h']}"},
        {FOR(MOVE_GROUP, "g", NULL), "{'command':'move','group':'g','node':''}"},
        {FOR(MOVE_GROUP, "g", "1")},
        {FOR(MOVE_GROUP, "g", "2"), "{'command':'move','group':'g','node':'2'}"},
        {FOR(MOVE_GROUP, "e", NULL), "{'command':'move','group':'e','node':''}"},
        {FOR(MOVE_GROUP, "g", "3"), NULL, ERR_SHARING_PAUSED},
        {FOR(MOVE_GROUP, "g", "4"), NULL, ERR_HOST_NODE_NOT_AVAILABLE},
        {FOR(MOVE_GROUP, "g", "9"), NULL, ERR_CLUSTER_NODE_NOT_FOUND},
        {FOR(CANCEL_MOVE, "g", NULL), "{'command':'cancel','group':'g'}"},
        {FOR(FAIL_RESOURCE, "s", NULL), "{'command':'fail','object':'s'}"},
        {FOR(FAIL_RESOURCE, "i", NULL), NULL, ERR_INVALID_STATE},
        {FOR(FAIL_RESOURCE, "f", NULL), NULL, ERR_INVALID_STATE},
        {FOR(FAIL_RESOURCE, "x", NULL), NULL, ERR_RESOURCE_NOT_FOUND},
        {FOR(RESTART_RESOURCE, "x", NULL), NULL, ERR_RESOURCE_NOT_FOUND},
        {FOR(ADD_POSSIBLE_OWNER, "i", "2"), "{'command':'allow','object':'i','node':'2'}"},
        {FOR(ADD_POSSIBLE_OWNER, "s", "2"), NULL, ERR_OBJECT_IN_LIST},
        {FOR(REMOVE_POSSIBLE_OWNER, "s", "2"), "{'command':'exclude','object':'s','node':'2'}"},
        {FOR(ADD_DEPENDENCY, "i", "d"), "{'command':'depend','object':'i','on':'d'}"},
        {FOR(REMOVE_DEPENDENCY, "s", "d"), "{'command':'undepend','object':'s','on':'d'}"},
        {{.kind = COMMAND_SET_DEPENDENCIES,
          .object_id = "i",
          DATA("([disk] or [site]) and [user]")},
         "{'command':'depend-only','object':'i','on':[['d','s'],'u']}"},
        {{.kind = COMMAND_SET_DEPENDENCIES,
          .object_id = "i",
          DATA("[user] and ([disk] or [site] or [bad])")},
         "{'command':'depend-only','object':'i','on':['u',['d','s','f']]}"},
        {{.kind = COMMAND_PAUSE_NODE, .object_id = "1", .parent_id = "4", .number = NODE_DRAIN_ALL},
         NULL,
         ERR_HOST_NODE_NOT_AVAILABLE},
        {{.kind = COMMAND_PAUSE_NODE, .object_id = "1", .number = NODE_DRAIN_NONE},
         "{'command':'pause','node':'1','drain':false}"},
        {{.kind = COMMAND_PAUSE_NODE, .object_id = "1", .parent_id = "2", .number = NODE_DRAIN_ALL},
         "{'command':'pause','node':'1','drain':true,'to':'2'}"},
        {FOR(EVICT_NODE, "2", NULL), "{'command':'evict','node':'2'}"},
        {FOR(EVICT_NODE, "9", NULL), NULL, ERR_CLUSTER_NODE_NOT_FOUND},
        {{.kind = COMMAND_SET_CLUSTER_NAME, .name = "k"}, NULL, ERR_CALL_NOT_IMPLEMENTED},
        {FOR(RESUME_NODE, "n3", NULL), "{'command':'resume','node':'3'}"},
    };
    struct fixture *f = *state;
    show(f, "{'nodes':[{'id':'1','name':'n1','state':'Up'}]}");
    assert_int_equal(encode(f, COMMAND(.kind = COMMAND_EVICT_NODE, .object_id = "1"), NULL),
                     ERR_CANT_EVICT_ACTIVE_NODE);
    show(f, "{'nodes':[{'id':'2','name':'n2','state':'Up'},{'id':'3','name':'n3','state':'Paused'}"
            ",{'id':'4','name':'n4','state':'Down'}],'groups':[{'id':'h','name':'db','owner':'3','"
            "state':'Offline'},{'id':'e','name':'empty','state':'Offline'}]}");
    static const char *const resources[] = {ON("d", "disk", "g", "Online", ""),
                                            ON("s", "site", "g", "Online", ",'depends':['d']"),
                                            ON("u", "user", "g", "Online", ",'depends':['s','d']"),
                                            ON("i", "idle", "g", "Offline", ",'excluded':['2']"),
                                            ON("f", "bad", "g", "Failed", ""),
                                            ON("t", "table", "h", "Offline", "")};
    _cleanup_(buffer_fini) struct buffer report = {0};
    buffer_printf(&report,
                  "{'groups':[{'id':'g','name':'web','owner':'1','state':'Failed'}],'resources':[");
    for (size_t i = 0; i < ARRAY_SIZE(resources); i++)
        buffer_printf(&report, "%s%s", resources[i], i + 1 < ARRAY_SIZE(resources) ? "," : "]}");
    assert_int_equal(buffer_append(&report, "", 1), 0);
    show(f, (char *)report.data);
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
        if (encode_both(f, &cases[i].in, cases[i].line, cases[i].next) != cases[i].code)
            fail_msg("case %zu has another error", i);

    _cleanup_(property_table_fini) struct property_table t = {0};
    _cleanup_(buffer_fini) struct buffer list = {0};
    assert_int_equal(property_set_multi(&t, PREFERRED_OWNERS, "2\0001", 4), 0);
    assert_int_equal(property_list_encode(&t, &list), 0);
    assert_int_equal(encode_both(f,
                                 COMMAND(.kind = COMMAND_SET_LIST, .object_type = OBJECT_GROUP,
                                         .object_id = "web", .data = list.data, .size = list.size),
                                 "{'command':'prefer','object':'g','nodes':['2','1']}", NULL),
                     0);
}

/* Returns the code of a command that sets one property, and checks its line. */
static uint32_t encode_property(struct fixture *f, struct model_command in, struct property p,
                                const char *expected)
{
    _cleanup_(buffer_fini) struct buffer list = {0};
    struct buffer lines[2] = {0};
    assert_int_equal(property_list_encode(&(struct property_table){.items = &p, .count = 1}, &list),
                     0);
    in.data = list.data;
    in.size = list.size;
    const uint32_t code = encode_whatever_fails(f, &in, lines);
    if (lines[0].size > 0 && !memmem(lines[0].data, lines[0].size, expected, strlen(expected)))
        fail_msg("%.*s", (int)lines[0].size, (char *)lines[0].data);
    assert_int_equal(lines[0].size > 0, *expected != '\0');
    buffer_fini(&lines[0]);
    return code;
}

static void properties_and_new_resources_become_lines(void **state)
{
    static const char type[] =
        "{\"name\":\"Own\",\"agent\":\"ocf:a:b\",\"parameters\":{\"fixed\":\"1\"}}";
    const struct model_command of_disk = {.kind = COMMAND_SET_PRIVATE_PROPERTIES,
                                          .object_type = OBJECT_RESOURCE,
                                          .object_id = "disk"};
    const struct model_command of_web = {
        .kind = COMMAND_SET_PRIVATE_PROPERTIES, .object_type = OBJECT_GROUP, .object_id = "web"};
    const struct model_command common = {
        .kind = COMMAND_SET_COMMON_PROPERTIES, .object_type = OBJECT_GROUP, .object_id = "web"};
    const struct property list = {
        .name = "List", .format = PROPERTY_MULTI_SZ, .data = "a\0b", .size = 4};
    const struct property names = {
        .name = "AntiAffinityClassNames", .format = PROPERTY_MULTI_SZ, .data = "a", .size = 2};
    struct buffer lines[2] = {0};
    struct fixture *f = *state;
    show_cluster(f);
    assert_int_equal(
        encode_property(f, of_disk, (struct property)TEXT_PROPERTY("fstype", "xfs"),
                        "\"object\":\"d\",\"parameters\":{\"fstype\":\"xfs\"},") |
            encode_property(f, of_disk, (struct property)TEXT_PROPERTY("device", "/dev/sdb"), "") |
            encode_property(f, of_disk, (struct property)TEXT_PROPERTY("Pacemaker.a", "1"),
                            "\"settings\":{\"a\":\"1\"}") |
            encode_property(f, of_disk, list, "\"private\":{\"List\":\"5:a\\nb\"}") |
            encode_property(
                f, of_web,
                (struct property){
                    .name = "Key", .format = PROPERTY_BINARY, .data = "\1\2", .size = 2},
                "\"object\":\"g\",\"private\":{\"Key\":\"1:AQI=\"},") |
            encode_property(f, common, names,
                            "\"common\":{\"AntiAffinityClassNames\":\"a\"},\"apart\":[]"),
        0);
    STEP(f, 0, DEFINE_TYPE, DATA(type));
    STEP(f, 0, DEFINE_TYPE, DATA("{\"name\":\"Agentless\"}"));
    struct model_command in = {.kind = COMMAND_CREATE_RESOURCE,
                               .new_id = "n",
                               .name = "new",
                               .parent_id = "web",
                               .type_name = "own"};
    assert_int_equal(encode_whatever_fails(f, &in, lines), 0);
    json_auto_t *request = json_loadb((char *)lines[0].data, lines[0].size, 0, NULL);
    json_auto_t *expected =
        parse("{'command':'create-resource','id':'n','name':'new','group':'g','agent':'ocf:a:b','"
              "type':'Own','parameters':{'fixed':'1'},'request':17}");
    assert_int_equal(json_object_del(request, "after"), 0);
    assert_true(json_equal(request, expected));
    buffer_fini(&lines[0]);
    _cleanup_(buffer_fini) struct buffer lists = {0};
    buffer_append_u32(&lists, 0);
    assert_int_equal(property_list_encode_one("Pacemaker.priority", PROPERTY_SZ, u"5", 4, &lists),
                     0);
    in.data = lists.data;
    in.size = lists.size;
    assert_int_equal(encode_whatever_fails(f, &in, lines), 0);
    assert_non_null(memmem(lines[0].data, lines[0].size, "priority", strlen("priority")));
    buffer_fini(&lines[0]);
    in.size = 3;
    assert_int_equal(encode_both(f, &in, NULL, NULL), ERR_INVALID_DATA);
    in.size = 0;
    in.type_name = "Agentless";
    assert_int_equal(encode_both(f, &in, NULL, NULL), ERR_CLUSTER_RESTYPE_NOT_SUPPORTED);
}

/* Checks the lines that the engine sends after a report; "" means none. */
static void expect_hold(struct fixture *f, const char *report, const char *expected)
{
    _cleanup_(buffer_fini) struct buffer lines = {0};
    json_t *j = parse(report);
    show(f, report);
    assert_int_equal(request_hold(f->m, 17, j, &lines), 0);
    json_decref(j);
    assert_int_equal(buffer_append(&lines, "", 1), 0);
    assert_string_equal((char *)lines.data, expected);
}

#define HELD(owner, failed, held)                                                                  \
    "{'groups':[{'id':'g','name':'web','state':'Offline','owner':'" owner "','failed':{" failed    \
    "},'common':{'FailoverThreshold':'1'}" held "}]}"
#define HOLD(node) "{\"command\":\"hold\",\"group\":\"g\",\"node\":\"" node "\",\"request\":17}\n"

static void a_group_fails_over_only_so_often(void **state)
{
    struct fixture *f = *state;
    show(f, "{" NODES "}");
    expect_hold(f, HELD("1", "", ""), "");
    expect_hold(f, HELD("2", "", ""), ""); /* a program moved it */
    show(f, "{'nodes':[{'id':'2','name':'n2','state':'Down'}]}");
    expect_hold(f, HELD("1", "'2':true", ""), ""); /* its node was lost */
    show(f, "{" NODES "}");
    expect_hold(f, HELD("2", "", ""), "");
    expect_hold(f, HELD("1", "'2':true", ""), HOLD("1"));
    const struct group *g = model_group(f->m, "web");
    assert_int_equal(model_failovers(f->m, g, model_time(f->m)).left, 0);
    fixture_reload(f);
    g = model_group(f->m, "web");
    assert_int_equal(g->failover_count, 1);
    expect_hold(f, HELD("1", "'1':true,'2':true", ",'held':'1'"), "");
    /* A program brings the group online. Once its failures are cleaned up, new ones may move it again. */
    fixture_begin(f, REASON_REQUEST);
    model_forget_failovers(f->m, g);
    fixture_end(f, 0);
    expect_hold(f, HELD("1", "'1':true", ",'held':'1'"), "");
    expect_hold(f, HELD("1", "", ",'held':'1'"), HOLD(""));
    expect_hold(f, HELD("2", "'1':true", ""), HOLD("2"));
    /* Its node was lost, and where it came to it cannot run. */
    expect_hold(f, HELD("2", "'2':true", ",'held':'1'"), HOLD(""));
    f->now_ns += 6 * 3600 * 1000000000ll;
    expect_hold(f, HELD("2", "", ",'held':'2'"), HOLD(""));
    assert_int_equal(model_failovers(f->m, g, model_time(f->m)).left, 1);
    expect_hold(f, HELD("2", "'2':true", ",'held':'2'"), HOLD(""));
    /* Neither a failure in place nor the move of a held group is a failover. */
    expect_hold(f, HELD("2", "'2':true", ""), "");
    expect_hold(f, HELD("1", "'2':true", ",'held':'2'"), HOLD(""));
    /* Without a FailoverThreshold a group moves as often as Pacemaker wants. */
    for (int i = 0; i < 3; i++) {
        expect_hold(f, "{'groups':[{'id':'g','name':'web','owner':'2','failed':{'1':true}}]}", "");
        expect_hold(f, "{'groups':[{'id':'g','name':'web','owner':'1','failed':{'2':true}}]}", "");
    }
    expect_hold(f, "{'groups':[{'id':'x','name':'x'},{'id':'g','name':'web','held':'1'}]}",
                HOLD(""));
}

/* Appends the changes of a report on a copy of the model, while the n-th allocation fails. Returns false if the transaction fails. */
static bool show_on_copy(const struct fixture *f, const json_t *report, unsigned n,
                         struct buffer *ret)
{
    struct model *m = fixture_load(f);
    struct model_output out = {0};
    model_begin(m, f->now_ns, &(struct change_actor){.reason = REASON_ADMIN}, &out);
    fail_allocation(n);
    mirror_apply(m, report);
    const bool is_done = model_end(m) == 0;
    allocation_has_failed();
    assert_int_equal(buffer_append(ret, out.changes.data, out.changes.size), 0);
    model_output_fini(&out);
    model_destroy(m);
    return is_done;
}

/* The adapter reports each difference only once, so a model that lacks a part must not be stored. */
static void a_report_is_shown_whole_or_not_at_all(void **state)
{
    json_auto_t *report =
        parse("{'whole':true,'reason':'admin'," NODES
              ",'groups':[{'id':'g','name':'shop','state':'Offline','owner':'2','preferred':['2'],"
              "'common':{'Description':'d'}}],'resources':[" DISK("Online", "1") "," ON(
                  "n", "new", "g", "Offline",
                  ",'depends':[['d','u']],'excluded':['1'],'settings':{'a':'b'},'private':{'Key':'"
                  "1:AQI=','List':'5:a'}") "," ON("u", "user", "g", "Offline", "") "]}");
    _cleanup_(buffer_fini) struct buffer usual = {0};
    struct fixture *f = *state;
    show_cluster(f);
    assert_true(show_on_copy(f, report, 0, &usual));
    for (unsigned n = 1; n == 1 || allocation_has_failed(); n++) {
        _cleanup_(buffer_fini) struct buffer changes = {0};
        if (show_on_copy(f, report, n, &changes) && !are_same_lines(&changes, &usual))
            fail_msg("a part is missing after allocation %u has failed", n);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        MIRROR_TEST(only_what_is_online_is_restarted),
        MIRROR_TEST(groups_start_in_order),
        MIRROR_TEST(every_command_has_its_line),
        MIRROR_TEST(properties_and_new_resources_become_lines),
        MIRROR_TEST(a_group_fails_over_only_so_often),
        MIRROR_TEST(a_report_is_shown_whole_or_not_at_all),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
