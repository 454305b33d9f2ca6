/* SPDX-License-Identifier: MIT */
#include "adapter_fixture.h"

#include "base/map.h"
#include "model/health.h"
#include "support/frozen_clock.h"

/* Requests to Pacemaker outlast their adapter and their leader. */

#define INTENT(request) "{'report':'intent','request':" #request ",'intent':{'step':'s'}}\n"
#define PROCEED "{'command':'proceed','step':'s'}"
#define TAKE_OVER(request)                                                                         \
    "{'command':'take-over','requests':[{'request':" #request ",'intent':{'step':'s'}}]}"

static bool has_note(const struct engine_fixture *f)
{
    return map_get(model_notes(f->model), "request 7") != NULL;
}

static void begin_deletion(struct engine_fixture *f)
{
    start_leading(f);
    assert_int_equal(ASK(f, .kind = COMMAND_DELETE_GROUP, .object_id = "db", .request_id = "7"),
                     ENGINE_ANSWERS_LATER);
    expect_command_with("delete");
    report(INTENT(1));
    while (!has_note(f))
        assert_true(sd_event_run(f->loop, UINT64_MAX) >= 0);
    expect_no_command(f); /* the note is not durable yet */
    report_and_wait(f, "");
    expect_command(PROCEED);
}

static void elect_again(struct engine_fixture *f)
{
    f->engine->methods->lead(f->engine, false);
    f->engine->methods->lead(f->engine, true);
    expect_command("{'command':'report'}");
}

static void the_next_leader_continues_a_request(void **state)
{
    struct engine_fixture *f = *state;
    begin_deletion(f);
    elect_again(f);
    expect_answers(f, INTENT(1) ANSWER(1, 0), 0, 0); /* these were under way */
    assert_int_equal(ASK(f, .kind = COMMAND_OFFLINE_GROUP, .object_id = "web"),
                     ENGINE_ANSWERS_LATER);
    expect_no_command(f);
    report_and_wait(f, WHOLE);
    expect_command(TAKE_OVER(7));
    expect_command_with("offline");
    expect_answers(f, ANSWER(7, 0), 1, ERR_SUCCESS);
    assert_int_equal(answer_number, 7);
    assert_false(has_note(f));
}

static void a_request_waits_for_the_cib_of_the_cluster(void **state)
{
    struct engine_fixture *f = *state;
    begin_deletion(f);
    elect_again(f);
    report_and_wait(f,
                    "{'report':'unavailable'}\n{'report':'state','whole':true,'joining':true}\n");
    expect_no_command(f);
    assert_false(is_available); /* another node may lead */
    report_and_wait(f, PART);
    expect_command(TAKE_OVER(7));
    assert_true(is_available);
}

#define SITE_IS(state)                                                                             \
    "'groups':[{'id':'web','name':'web','state':'" state "'}],'resources':[{'id':'site',"          \
    "'name':'site','group':'web','agent':'a:b:c','state':'" state "'"

static enum group_health health_of_web(const struct engine_fixture *f)
{
    return health_if_certain(f->model, model_group(f->model, "web"), (struct health_facts){0},
                             true);
}

static void a_leader_keeps_the_last_states_until_its_pacemaker_knows_them(void **state)
{
    struct engine_fixture *f = *state;
    start_leading(f);
    report_and_wait(f, "{'report':'state'," SITE_IS("Online") "}]}\n");
    const size_t events = count_changes(f, CHANGE_RESOURCE_STATE);
    report_and_wait(f, "{'report':'unavailable'}\n");
    assert_int_equal(health_of_web(f), HEALTH_UNKNOWN);
    report_and_wait(f, "{'report':'state','whole':true,'quorate':true," SITE_IS("Online") "}]}\n");
    assert_int_equal(health_of_web(f), HEALTH_WHOLE);
    report_and_wait(f, "{'report':'unavailable'}\n"
                       "{'report':'state','whole':true,'quorate':true,'probing':true," SITE_IS(
                           "Offline") "}]}\n"
                                      "{'report':'state'," SITE_IS("Offline") "}]}\n");
    assert_int_equal(health_of_web(f), HEALTH_UNKNOWN);
    assert_false(is_available); /* a node that knows better may lead */
    report_and_wait(f, "{'report':'state','whole':true,'quorate':true," SITE_IS("Online") "}]}\n");
    assert_int_equal(health_of_web(f), HEALTH_WHOLE);
    assert_true(is_available);
    report_and_wait(f, "{'report':'state'," SITE_IS("Online") ",'unprobed':true}]}\n");
    assert_int_equal(health_of_web(f), HEALTH_UNKNOWN);
    assert_int_equal(count_changes(f, CHANGE_RESOURCE_STATE), events);
}

static void the_stop_of_an_unprobed_resource_is_pending(void **state)
{
    struct engine_fixture *f = *state;
    start_leading(f);
    report_and_wait(
        f, "{'report':'state'," SITE_IS("Online") ",'node':'1'}]}\n"
                                                  "{'report':'state'," SITE_IS(
                                                      "Offline") ",'unprobed_on':{'1':1}}]}\n");
    assert_int_equal(ASK(f, .kind = COMMAND_OFFLINE_GROUP, .object_id = "web"),
                     ENGINE_ANSWERS_LATER);
    expect_command_with("offline");
    expect_answers(f, ANSWER(1, 0), 1, ERR_IO_PENDING);
}

static void the_next_adapter_continues_a_request(void **state)
{
    struct engine_fixture *f = *state;
    begin_deletion(f);
    report("exit\n");
    clock_await_timer(f->loop, 100);
    clock_run_ms(100);
    report_and_wait(f, WHOLE);
    expect_command_with("mark");
    expect_command(TAKE_OVER(1));
    assert_int_equal(answer_count, 0);
    expect_answers(f, ANSWER(1, 0), 1, ERR_SUCCESS);
}

static void a_lost_write_is_handed_back_after_a_second(void **state)
{
    struct engine_fixture *f = *state;
    begin_deletion(f);
    expect_answers(f, "{'report':'interrupted','request':1}\n", 0, 0);
    expect_no_command(f);
    clock_run_ms(1000);
    expect_command(TAKE_OVER(1));
}

static void a_request_is_finished_after_its_caller_has_gone(void **state)
{
    struct engine_fixture *f = *state;
    begin_deletion(f);
    report_and_wait(f, "{'report':'interrupted','request':1}\n{'report':'unavailable'}\n");
    for (int seconds = 0; seconds < 10; seconds++) {
        expect_answers(f, "", 0, 0);
        clock_run_ms(1000);
        assert_int_equal(answer_count, seconds == 9);
    }
    assert_int_equal(answer_code, ERR_RPC_S_CALL_FAILED);
    report_and_wait(f, WHOLE);
    expect_command(TAKE_OVER(1));
    expect_answers(f, ANSWER(1, 0), 0, 0);
    assert_false(has_note(f));
}

static void a_change_of_the_order_is_not_made_twice(void **state)
{
    struct engine_fixture *f = *state;
    start_leading(f);
    assert_int_equal(
        ASK(f, .kind = COMMAND_CREATE_GROUP_SET, .new_id = "s", .name = "set", .request_id = "7"),
        ENGINE_ANSWERS_LATER);
    expect_command(ORDER(""));
    elect_again(f);
    report_and_wait(f, WHOLE);
    expect_command(ORDER(""));
    report_and_wait(f, INTENT(0));
    expect_command(PROCEED);
    expect_answers(f, ANSWER(0, 0), 1, ERR_SUCCESS);
    assert_int_equal(answer_number, 7);
    assert_false(has_note(f));
}

static void only_one_of_two_callers_gets_a_name(void **state)
{
    const struct model_command second = {
        .kind = COMMAND_CREATE_GROUP, .new_id = "b", .name = "mail"};
    struct engine_fixture *f = *state;
    start_leading(f);
    assert_int_equal(ASK(f, .kind = COMMAND_CREATE_GROUP, .new_id = "a", .name = "mail"),
                     ENGINE_ANSWERS_LATER);
    assert_int_equal(f->engine->methods->request(f->engine, 2, &second), ENGINE_ANSWERS_LATER);
    expect_command_with("\"a\"");
    expect_answers(f, "{'report':'state','groups':[{'id':'a','name':'mail'}]}\n" ANSWER(1, 0), 2,
                   ERR_OBJECT_ALREADY_EXISTS);
    expect_no_command(f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(the_next_leader_continues_a_request),
        TEST(a_request_waits_for_the_cib_of_the_cluster),
        TEST(a_leader_keeps_the_last_states_until_its_pacemaker_knows_them),
        TEST(the_stop_of_an_unprobed_resource_is_pending),
        TEST(the_next_adapter_continues_a_request),
        TEST(a_lost_write_is_handed_back_after_a_second),
        TEST(a_request_is_finished_after_its_caller_has_gone),
        TEST(a_change_of_the_order_is_not_made_twice),
        TEST(only_one_of_two_callers_gets_a_name),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
