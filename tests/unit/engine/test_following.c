/* SPDX-License-Identifier: MIT */
#include "adapter_fixture.h"
#include "engine/unused_state.h"

#include "base/clock.h"

/* The Pacemaker engine with an adapter that the test plays. Several nodes share one model: one leads, the others follow. */

static void one_that_follows_writes_nothing(void **state)
{
    struct engine_fixture *f = *state;
    start(f, true);
    report_and_wait(f, WHOLE PART);
    assert_null(model_cluster(f->model));
    assert_int_equal(f->changes.size, 0);
    assert_int_equal(ready_count, 0);
    assert_true(is_available);
    assert_int_equal(ASK(f, .kind = COMMAND_CREATE_GROUP, .new_id = "x", .name = "x"),
                     ERR_CLUSTER_NODE_NOT_READY);
    report_and_wait(f, "{'report':'unavailable','detail':'gone'}\n");
    assert_false(is_available);
}

static void one_that_begins_to_lead_asks_for_everything(void **state)
{
    struct engine_fixture *f = *state;
    start(f, true);
    report_and_wait(f, WHOLE);
    f->engine->methods->lead(f->engine, true);
    expect_command("{'command':'report'}");
    report_and_wait(f, PART); /* was under way */
    assert_null(model_cluster(f->model));
    report(WHOLE);
    await_count(f, &ready_count, 1);
    assert_non_null(model_group(f->model, "web"));
    report_and_wait(f, PART);
    assert_non_null(model_group(f->model, "db"));

    /* Another node leads for a while, and its model comes here. */
    f->engine->methods->lead(f->engine, false);
    report_and_wait(f, "{'report':'state','gone':['db']}\n");
    assert_non_null(model_group(f->model, "db"));
    model_destroy(f->model);
    f->options.model = f->model = model_create();
    assert_non_null(f->model);
    f->engine->methods->lead(f->engine, true);
    expect_command("{'command':'report'}");
    report(WHOLE);
    await_count(f, &ready_count, 2);
    report_and_wait(
        f, "{'report':'state','groups':[{'id':'web','name':'web','state':'Pending'}]}\n" SITE);
    assert_int_equal(model_group(f->model, "web")->o.state, GROUP_PENDING); /* as Pacemaker says */
    assert_null(model_group(f->model, "db"));
}

static void requests_end_with_the_lead(void **state)
{
    struct engine_fixture *f = *state;
    start_leading(f);
    assert_int_equal(ASK(f, .kind = COMMAND_DELETE_GROUP, .object_id = "db"), ENGINE_ANSWERS_LATER);
    expect_command_with("delete");
    f->engine->methods->lead(f->engine, false);
    expect_answers(f, ANSWER(1, 0), 0, 0);
}

static void only_the_latest_watch_counts(void **state)
{
    struct engine_fixture *f = *state;
    start(f, true);
    report_and_wait(f, WHOLE);
    f->engine->methods->watch_node(f->engine, 2);
    expect_command("{'command':'mark','node':'2','mark':1}");
    f->engine->methods->watch_node(f->engine, 2);
    expect_command("{'command':'mark','node':'2','mark':2}");
    report_and_wait(f, "{'report':'fencing','mark':1,'fenced':true}\n");
    assert_int_equal(fenced.count, 0);
    report("{'report':'fencing','mark':2,'fenced':true}\n");
    await_count(f, &fenced.count, 1);
    assert_int_equal(fenced.node, 2);
    assert_true(fenced.is_fenced);

    /* The node has joined again, and its next loss needs a proof of its own. */
    f->engine->methods->watch_node(f->engine, 2);
    expect_command("{'command':'mark','node':'2','mark':3}");
    report_and_wait(f, "{'report':'fencing','mark':2,'fenced':true}\n");
    assert_int_equal(fenced.count, 1);
    report_and_wait(f,
                    "{'report':'fencing','mark':3,'fenced':true}\n{'report':'fencing','mark':3}\n");
    assert_int_equal(fenced.count, 3);
    assert_false(fenced.is_fenced);
}

static void the_start_order_is_written_after_each_change(void **state)
{
    const struct model_command add = {
        .kind = COMMAND_ADD_START_ORDER, .object_id = "web", .parent_id = "db"};
    const struct model_command remove = {
        .kind = COMMAND_REMOVE_START_ORDER, .object_id = "web", .parent_id = "db"};
    const struct model_command change = {
        .kind = COMMAND_CHANGE_RESOURCE_GROUP, .object_id = "site", .parent_id = "db"};
    struct engine_fixture *f = *state;
    start_leading(f);
    assert_int_equal(ask_engine(f, change), ENGINE_ANSWERS_LATER);
    expect_command("{'command':'change-group','object':'site','group':'db','request':1}");
    expect_answers(f, ANSWER(1, 0), 1, ERR_SUCCESS); /* there is no order yet */
    assert_int_equal(ask_engine(f, remove), ERR_DEPENDENCY_NOT_FOUND);
    expect_no_command(f);

    /* A change during a write is written afterwards, and both requests wait for that. */
    assert_int_equal(ask_engine(f, add), ENGINE_ANSWERS_LATER);
    expect_command(DB_THEN_WEB);
    struct model_command second = remove;
    second.actor = (struct change_actor){.node = "node1", .reason = REASON_REQUEST};
    assert_int_equal(f->engine->methods->request(f->engine, 2, &second), ENGINE_ANSWERS_LATER);
    expect_no_command(f);
    expect_answers(f, ANSWER(0, 0), 0, 0);
    expect_command(ORDER(""));
    expect_answers(f, ANSWER(0, 0), 2, ERR_SUCCESS);

    /* The model has the change, so the program must not simply repeat the request. */
    assert_int_equal(ask_engine(f, add), ENGINE_ANSWERS_LATER);
    expect_command(DB_THEN_WEB);
    expect_answers(f, ANSWER(0, 8), 1, ERR_RPC_S_CALL_FAILED);

    assert_int_equal(ask_engine(f, change), ENGINE_ANSWERS_LATER);
    expect_command("{'command':'change-group','object':'site','group':'db','request':1}");
    expect_answers(f, ANSWER(1, 0), 0, 0);
    expect_command(DB_THEN_WEB);
    expect_answers(f, ANSWER(0, 0), 1, ERR_SUCCESS);
    assert_int_equal(ask_engine(f, change), ENGINE_ANSWERS_LATER);
    expect_command("{'command':'change-group','object':'site','group':'db','request':1}");
    expect_answers(f, ANSWER(1, 5), 1, ERR_ACCESS_DENIED);
    assert_int_equal(ASK(f, .kind = COMMAND_DELETE_RESOURCE, .object_id = "site"),
                     ENGINE_ANSWERS_LATER);
    expect_command("{'command':'delete','object':'site','request':1}");
    expect_answers(f, PART ANSWER(1, 0) ANSWER(1, 0), 1, ERR_SUCCESS);
    expect_no_command(f);

    assert_int_equal(ASK(f, .kind = COMMAND_CREATE_RESOURCE, .new_id = "n", .name = "new",
                         .parent_id = "db", .type_name = "ocf:clusport:generic-application"),
                     ENGINE_ANSWERS_LATER);
    await_command(f); /* the engine first asks the agent for its time limits */
    expect_command_with("create-resource");
    expect_answers(f, ANSWER(1, 0), 0, 0);
    expect_command(DB_THEN_WEB);

    /* The next adapter gets the order with its first report. */
    report("{'report':'fencing','mark':3,'fenced':true}\nexit\n");
    await_count(f, &fenced.count, 2); /* the proof ends with the adapter */
    report_and_wait(f, "{'report':'state','whole':true,'groups':[{'id':'web','name':'web'},"
                       "{'id':'db','name':'db'}]}\n");
    expect_command_with("mark");
    expect_command(DB_THEN_WEB);
    expect_answers(f, ANSWER(0, 0), 1, ERR_SUCCESS);
}

static uint32_t ask_as(struct engine_fixture *f, uint64_t number, struct model_command in)
{
    in.actor = (struct change_actor){.node = "node1", .program = "shop", .reason = REASON_REQUEST};
    return f->engine->methods->request(f->engine, number, &in);
}

static void expect_answer(struct engine_fixture *f, const char *line, uint64_t number,
                          uint32_t code, const char *reason)
{
    expect_answers(f, line, 1, code);
    assert_int_equal(answer_number, number);
    assert_string_equal(answer_reason, reason);
}

static void each_answer_finds_its_request(void **state)
{
    const struct model_command delete = {.kind = COMMAND_DESTROY_GROUP, .object_id = "db"};
    struct engine_fixture *f = *state;
    start_leading(f);
    assert_int_equal(ask_as(f, 5, delete), ENGINE_ANSWERS_LATER);
    assert_int_equal(ask_as(f, UINT64_C(1) << 40, delete), ENGINE_ANSWERS_LATER);
    assert_int_equal(ask_as(f, 7,
                            (struct model_command){.kind = COMMAND_ADD_START_ORDER,
                                                   .object_id = "web",
                                                   .parent_id = "db"}),
                     ENGINE_ANSWERS_LATER);
    assert_int_equal(ask_as(f, 8, delete), ENGINE_ANSWERS_LATER);
    expect_answer(f, "{'report':'answer','request':0,'code':5,'reason':'no order'}\n", 7,
                  ERR_RPC_S_CALL_FAILED, "no order");
    expect_answer(f, "{'report':'answer','request':1099511627776,'code':5,'reason':'no'}\n",
                  UINT64_C(1) << 40, ERR_ACCESS_DENIED, "no");
    expect_answer(f, ANSWER(5, 997), 5, ERR_IO_PENDING, "");
    assert_int_equal(ASK(f, .kind = COMMAND_CREATE_RESOURCE, .new_id = "n", .name = "new",
                         .parent_id = "db", .type_name = "ocf:clusport:none"),
                     ERR_CLUSTER_RESOURCE_TYPE_NOT_FOUND);
    report("exit\n");
    await_count(f, &answer_count, 2);
    assert_int_equal(answer_number, 8);
}

/* Commands for group sets change the start order. The others need no Pacemaker at all. */
static void some_commands_are_the_models(void **state)
{
    _cleanup_(buffer_fini) struct buffer list = {0};
    assert_int_equal(property_list_encode(&(struct property_table){0}, &list), 0);
    const struct model_command of_order[] = {
        {.kind = COMMAND_CREATE_GROUP_SET, .new_id = "s", .name = "set"},
        {.kind = COMMAND_JOIN_GROUP_SET, .object_id = "db", .parent_id = "s"},
        {.kind = COMMAND_SET_GROUP_SET, .object_id = "s", .data = list.data, .size = list.size},
        {.kind = COMMAND_DELETE_GROUP_SET, .object_id = "s"},
        {.kind = COMMAND_SET_START_ORDER, .object_id = "web", .data = "[db]", .size = 4}};
    const struct model_command of_model[] = {
        {.kind = COMMAND_RENAME_NETWORK, .object_id = "l", .name = "heartbeat"},
        {.kind = COMMAND_CLAIM_READER, .name = "reader", .object_id = "1/2/3"},
        {.kind = COMMAND_SAVE_READER, .name = "reader", .object_id = "1/2/3", .revision = 1},
        {.kind = COMMAND_END_READER, .object_id = "1/2/3"},
        {.kind = COMMAND_DESCRIBE_NODE, .object_id = "1", .data = list.data, .size = list.size}};
    struct engine_fixture *f = *state;
    start_leading(f);
    for (size_t i = 0; i < ARRAY_SIZE(of_order); i++) {
        assert_int_equal(ask_engine(f, of_order[i]), ENGINE_ANSWERS_LATER);
        expect_command(i + 1 < ARRAY_SIZE(of_order) ? ORDER("") : DB_THEN_WEB);
        expect_answers(f, ANSWER(0, 0), 1, ERR_SUCCESS);
    }
    report_and_wait(f, "{'report':'state','networks':[{'id':'l','name':'link','state':'Up'}]}\n{'"
                       "report':'unavailable'}\n");
    for (size_t i = 0; i < ARRAY_SIZE(of_model); i++)
        assert_int_equal(ask_engine(f, of_model[i]), ERR_SUCCESS);
    expect_no_command(f);
}

static void a_cluster_without_a_name_gets_the_configured_one(void **state)
{
    struct engine_fixture *f = *state;
    start(f, false);
    report_and_wait(f, "{'report':'state','whole':true}\n{'report':'unavailable'}\n");
    assert_int_equal(quorum_count, 1); /* that state says nothing of the quorum */
    assert_string_equal(model_cluster(f->model)->o.name, "testcluster");
    assert_int_equal(strlen(model_cluster(f->model)->o.id), 36);
    f->engine->methods->free(f->engine);
    start(f, false); /* the next service accepts this state */
}

static void nothing_is_asked_of_a_pacemaker_that_does_not_answer(void **state)
{
    struct engine_fixture *f = *state;
    start(f, false);
    report_and_wait(f, "{'report':'unavailable','detail':'not yet'}\n");
    assert_int_equal(ready_count, 0);
    report_and_wait(f,
                    WHOLE PART "{'report':'new kind'}\n{'report':'unavailable','detail':'gone'}\n");
    assert_false(is_available);
    assert_int_equal(model_node(f->model, "node1")->o.state, NODE_DOWN);
    assert_string_equal(model_node(f->model, "node1")->o.detail, "gone");
    assert_int_equal(ASK(f, .kind = COMMAND_DELETE_GROUP, .object_id = "web"),
                     ERR_CLUSTER_NODE_NOT_READY);
    assert_int_equal(ASK(f, .kind = COMMAND_ADD_START_ORDER, .object_id = "web", .parent_id = "db"),
                     ERR_CLUSTER_NODE_NOT_READY);
    assert_false(model_has_start_order(f->model));
    expect_no_command(f);
    report_and_wait(f, WHOLE);
    assert_true(is_available);
    assert_int_equal(ready_count, 1);
    assert_int_equal(ASK(f, .kind = COMMAND_DELETE_GROUP, .object_id = "x"), ERR_GROUP_NOT_FOUND);
    assert_int_equal(ASK(f, .kind = COMMAND_RENAME_GROUP, .object_id = "web", .name = "shop"),
                     ENGINE_ANSWERS_LATER);
    report("{'report':'quorum','quorate':false}\n");
    await_count(f, &quorum_count, quorum_count + 1);
    assert_false(is_quorate);

    /* A service that begins to lead without Pacemaker serves what is known. */
    f->engine->methods->lead(f->engine, false);
    report_and_wait(f, "{'report':'unavailable','detail':'for a follower'}\n");
    assert_int_equal(model_node(f->model, "node1")->o.state, NODE_UP);
    write_type(f, "late.json", "{\"name\": \"Late\", \"agent\": \"ocf:test:none\"}");
    f->engine->methods->reload(f->engine);
    assert_null(model_resource_type(f->model, "Late"));
    f->engine->methods->lead(f->engine, true);
    assert_non_null(model_resource_type(f->model, "Late"));
    report_and_wait(f, "{'report':'unavailable','detail':'gone'}\n");
    assert_int_equal(ready_count, 2);
}

static struct change last_change(const struct engine_fixture *f)
{
    struct change c = {0};
    for (size_t at = 0; at < f->changes.size; at += change_size(f->changes.data + at))
        assert_int_equal(change_decode(f->changes.data + at, f->changes.size - at, &c), 0);
    return c;
}

static void events_name_the_author_of_a_change(void **state)
{
    struct engine_fixture *f = *state;
    write_type(f, "own.json", "{\"name\": \"Own\", \"agent\": \"ocf:test:none\"}");
    start_leading(f);
    assert_non_null(model_resource_type(f->model, "Own"));
    assert_string_equal(last_change(f).actor.node, "node1");
    assert_int_equal(last_change(f).actor.reason, REASON_ENGINE);
    assert_string_equal(last_change(f).actor.program, "clusportd");
    assert_int_equal(last_change(f).actor.pid, getpid());
    assert_int_equal(last_change(f).actor.uid, getuid());
    const int64_t before_ns = clock_now_ns(CLOCK_REALTIME);
    assert_int_equal(
        ask_as(f, 1, (struct model_command){.kind = COMMAND_CREATE_KEY, .object_id = "A"}), 0);
    assert_in_range(last_change(f).time_ns, before_ns, clock_now_ns(CLOCK_REALTIME));
    assert_string_equal(last_change(f).actor.program, "shop");
    assert_int_equal(ask_as(f, 1,
                            (struct model_command){
                                .kind = COMMAND_CREATE_GROUP_SET, .new_id = "s", .name = "set"}),
                     ENGINE_ANSWERS_LATER);
    assert_string_equal(last_change(f).actor.program, "shop");
    report_and_wait(f,
                    "{'report':'state','reason':'admin','actor':{'node':'node2','program':'pcs'},"
                    "'gone':['db']}\n");
    assert_string_equal(last_change(f).actor.node, "node2");
    assert_string_equal(last_change(f).actor.program, "pcs");
    assert_int_equal(last_change(f).actor.pid, 0);
    assert_int_equal(last_change(f).actor.reason, REASON_ADMIN);
}

#define WEB_ON(owner, failed)                                                                      \
    "{'report':'state','groups':[{'id':'web','name':'web','state':'Offline','owner':'" owner       \
    "','common':{'FailoverThreshold':'1'},'failed':{" failed "}}]}\n"

static void a_request_lets_a_group_fail_over_again(void **state)
{
    static const struct {
        struct model_command in;
        unsigned failovers;
    } cases[] = {{{.kind = COMMAND_OFFLINE_GROUP, .object_id = "web"}, 1},
                 {{.kind = COMMAND_OFFLINE_RESOURCE, .object_id = "site"}, 1},
                 {{.kind = COMMAND_ONLINE_GROUP, .object_id = "db"}, 1},
                 {{.kind = COMMAND_ONLINE_GROUP, .object_id = "web"}, 0},
                 {{.kind = COMMAND_MOVE_GROUP, .object_id = "web"}, 0},
                 {{.kind = COMMAND_ONLINE_RESOURCE, .object_id = "site"}, 0}};
    struct engine_fixture *f = *state;
    start_leading(f);
    report_and_wait(f, "{'report':'state','nodes':[{'id':'2','name':'node2','state':'Up'}]}\n");
    const struct group *web = model_group(f->model, "web");
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        if (web->failover_count == 0) {
            report_and_wait(f, WEB_ON("1", "") WEB_ON("2", "'1':true"));
            expect_command("{'command':'hold','group':'web','node':'2','request':-1}");
            expect_answers(f, ANSWER(-1, 0) ANSWER(-1, 5), 0, 0);
        }
        assert_int_equal(ask_engine(f, cases[i].in), ENGINE_ANSWERS_LATER);
        expect_command_with("\"request\":1");
        expect_answers(f, ANSWER(1, 0), 1, ERR_SUCCESS);
        assert_int_equal(web->failover_count, cases[i].failovers);
    }
}

/* A proof of fencing ends with its adapter, because the next one has missed what happened in between. */
static void a_new_adapter_gets_the_same_marks(void **state)
{
    struct engine_fixture *f = *state;
    start(f, true);
    f->engine->methods->watch_node(f->engine, 2);
    f->engine->methods->watch_node(f->engine, 3);
    f->engine->methods->lead(f->engine, true);
    for (int round = 0; round < 2; round++) {
        report_and_wait(f, WHOLE);
        expect_command("{'command':'mark','node':'3','mark':2}");
        expect_command("{'command':'mark','node':'2','mark':1}");
        f->engine->methods->lead(f->engine, true);
        fenced.count = 0;
        report_and_wait(f, "{'report':'fencing','mark':2,'fenced':false}\n"
                           "{'report':'fencing','mark':2,'fenced':true}\n"
                           "{'report':'fencing','mark':2,'fenced':true}\n");
        assert_int_equal(fenced.count, 1);
        assert_int_equal(fenced.node, 3);
        if (round == 1)
            break;
        report("exit\n");
        await_count(f, &fenced.count, 2);
        assert_false(fenced.is_fenced);
        assert_int_equal(fenced.node, 3);
    }
    expect_no_command(f);
}

static void types_with_unreadable_names_are_skipped(void **state)
{
    static const char *const names[] = {"", "a\\u001f", "a\\u007f", "Käse mit ~"};
    struct engine_fixture *f = *state;
    start_leading(f);
    const size_t before = map_count(model_objects(f->model, OBJECT_RESOURCE_TYPE));
    for (size_t i = 0; i < ARRAY_SIZE(names); i++) {
        _cleanup_free_ char *text = text_format(
            "{\"name\":\"%s\",\"agent\":\"systemd:a\",\"mistakes\":[\"forged\"]}", names[i]);
        write_type(f, "a.json", text);
        f->engine->methods->reload(f->engine);
        assert_int_equal(map_count(model_objects(f->model, OBJECT_RESOURCE_TYPE)) - before, i == 3);
    }
    assert_null(strstr(model_resource_type(f->model, names[3])->definition, "forged"));
}

static void the_engine_does_not_start_in_the_wrong_place(void **state)
{
    struct engine_fixture *f = *state;
    struct engine *other;
    f->options.adapter = "/nonexistent/adapter";
    assert_int_equal(engine_pacemaker_create(&other), 0);
    assert_int_equal(other->methods->start(other, &f->options), -ENOENT);
    other->methods->free(other);
    engine_start(f);
    assert_int_equal(engine_pacemaker_create(&other), 0);
    assert_int_equal(other->methods->start(other, &f->options), ENGINE_UNUSED_STATE);
    other->methods->free(other);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(one_that_follows_writes_nothing),
        TEST(one_that_begins_to_lead_asks_for_everything),
        TEST(requests_end_with_the_lead),
        TEST(only_the_latest_watch_counts),
        TEST(the_start_order_is_written_after_each_change),
        TEST(nothing_is_asked_of_a_pacemaker_that_does_not_answer),
        TEST(each_answer_finds_its_request),
        TEST(some_commands_are_the_models),
        TEST(a_cluster_without_a_name_gets_the_configured_one),
        TEST(types_with_unreadable_names_are_skipped),
        TEST(events_name_the_author_of_a_change),
        TEST(a_request_lets_a_group_fail_over_again),
        TEST(a_new_adapter_gets_the_same_marks),
        TEST(the_engine_does_not_start_in_the_wrong_place),
    };
    return cmocka_run_group_tests_name("following", tests, NULL, NULL);
}
