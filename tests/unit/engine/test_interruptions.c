/* SPDX-License-Identifier: MIT */
#include "mirror_fixture.h"

/* Tests the interruptions that are found afterwards, by the operation that a state stands for. */

#define AFTER(operation, call, time, digests)                                                      \
    ",'activation':{'operation':'" operation "','call':" #call ",'time':" #time digests "}"
#define DIGESTS(all, restart) ",'digest':" #all ",'restart_digest':" #restart
#define STARTED(call, time) AFTER("start", call, time, DIGESTS(1, 1))
#define CRASHED(time) ",'failure':'monitor on n1 failed: not running','failure_time':" #time
#define A(node, more) ON("a", "a", "g", "Online", ",'wanted':true,'node':'" node "'" more)
#define B(node, more)                                                                              \
    ON("b", "b", "g", "Online", ",'wanted':true,'depends':['a'],'node':'" node "'" more)
#define WHOLE(owner, resources)                                                                    \
    "{'whole':true," NODES "," GROUP("Online", owner) ",'resources':[" resources "]}"
#define REPLICA ",'instance':true,'promotable':true"
#define PRIMARY(call, time) REPLICA ",'promoted':true" AFTER("promote", call, time, "")

#define A_RESTARTED                                                                                \
    "resource.state a Online>Offline engine belated",                                              \
        "group.state web Online>Offline engine belated", "resource.state a Offline>Online engine", \
        "group.state web Offline>Online engine"
#define A_CRASHED                                                                                  \
    "resource.state a Online>Failed failure belated",                                              \
        "group.state web Online>Failed failure belated", "resource.state a Failed>Online engine",  \
        "group.state web Failed>Online engine"

/* The next leader has only the stored rows. */
static void begin_gap_after(struct fixture *f, const char *report)
{
    show(f, report);
    fixture_reload(f);
    model_report_group_states(f->m);
    forget_log(f);
}

static void a_crash_is_published_once(void **state)
{
    struct fixture *f = *state;
    begin_gap_after(f, WHOLE("1", A("1", STARTED(5, 100)) "," B("1", STARTED(7, 100))));
    const char *report =
        WHOLE("1", A("1", STARTED(11, 201) CRASHED(200)) "," B("1", STARTED(13, 202)));
    show(f, report);
    EXPECT(f, "resource.state a Online>Failed failure belated",
           "resource.state b Online>Offline engine belated",
           "group.state web Online>Failed failure belated", "resource.state a Failed>Online engine",
           "resource.state b Offline>Online engine", "group.state web Failed>Online engine");
    assert_string_equal(model_resource(f->m, "a")->failure, "monitor on n1 failed: not running");
    fixture_reload(f);
    model_report_group_states(f->m);
    show(f, report);
    expect_nothing(f);
}

static void dependents_stop_first_and_start_last(void **state)
{
    struct fixture *f = *state;
    begin_gap_after(f, WHOLE("1", A("1", STARTED(5, 100)) "," B("1", STARTED(7, 100))));
    show(f, "{'resources':[" A("1", STARTED(11, 100)) "," B("1", STARTED(13, 100)) "]}");
    EXPECT(f, "resource.state b Online>Offline engine belated",
           "resource.state a Online>Offline engine belated",
           "group.state web Online>Offline engine belated",
           "resource.state a Offline>Online engine", "resource.state b Offline>Online engine",
           "group.state web Offline>Online engine");
}

static void a_known_failure_is_not_repeated(void **state)
{
    struct fixture *f = *state;
    begin_gap_after(f, WHOLE("1", A("1", STARTED(5, 100) CRASHED(100))));
    show(f, WHOLE("1", A("1", STARTED(9, 200) CRASHED(100))));
    EXPECT(f, A_RESTARTED);
    show(f, WHOLE("1", A("1", STARTED(12, 300) CRASHED(50)))); /* an older one has come up again */
    EXPECT(f, "resource.state a Online>Offline engine belated",
           "group.state web Online>Offline engine belated",
           "resource.state a Offline>Online failure", "group.state web Offline>Online engine");
}

static void a_move_is_a_stop_and_a_start(void **state)
{
    struct fixture *f = *state;
    begin_gap_after(f, WHOLE("1", A("1", STARTED(5, 100))));
    show(f, WHOLE("2", A("2", STARTED(5, 100))));
    EXPECT(f, "resource.state a Online>Offline engine belated",
           "group.state web Online>Offline engine belated",
           "resource.state a Offline>Online engine", "node.group-lost n1 ->'g' engine",
           "group.owner-node web '1'>'2' engine", "node.group-gained n2 ->'g' engine",
           "group.state web Offline>Online engine");
}

static void a_reboot_or_a_clock_hides_nothing(void **state)
{
    struct fixture *f = *state;
    begin_gap_after(f, WHOLE("1", A("1", STARTED(50, 100))));
    show(f, WHOLE("1", A("1", STARTED(5, 200))));
    EXPECT(f, A_RESTARTED);
    show(f, WHOLE("1", A("1", STARTED(9, 20))));
    EXPECT(f, A_RESTARTED);
}

static void nothing_is_invented(void **state)
{
    struct fixture *f = *state;
    begin_gap_after(f, WHOLE("1", A("1", STARTED(5, 100))));
    show(f, WHOLE("1", A("1", STARTED(3, 90)))); /* this leader's CIB is behind */
    show(f, WHOLE("1", A("1", STARTED(5, 100))));
    show(f, WHOLE("1", A("1", AFTER("monitor", 8, 110, DIGESTS(1, 1)))));
    show(f, WHOLE("1", A("1", ",'activation':null"))); /* a reload is under way */
    show(f, WHOLE("1", A("1", AFTER("start", 10, 120, DIGESTS(2, 1)))));
    show(f, WHOLE("1", A("1", AFTER("migrate_from", 15, 130, DIGESTS(2, 1)))));
    show(f, WHOLE("1", A("1", AFTER("migrate_from", 15, 130, DIGESTS(2, 1)) CRASHED(140))));
    expect_nothing(f);
    show(f, WHOLE("1", A("1", AFTER("start", 20, 150, DIGESTS(3, 4)) CRASHED(140))));
    EXPECT(f, A_RESTARTED);
    show(f, WHOLE("1", A("1", AFTER("start", 25, 160, DIGESTS(5, 0)) CRASHED(140))));
    EXPECT(f, A_RESTARTED);
}

static void a_restart_that_was_seen_is_not_repeated(void **state)
{
    struct fixture *f = *state;
    begin_gap_after(f, WHOLE("1", A("1", STARTED(5, 100))));
    show(f, "{" GROUP("Offline", "1") ",'resources':[" ON("a", "a", "g", "Offline",
                                                          ",'wanted':true") "]}");
    show(f, WHOLE("1", A("1", STARTED(9, 200))));
    EXPECT(f, "resource.state a Online>Offline engine", "group.state web Online>Offline engine",
           "resource.state a Offline>Online engine", "group.state web Offline>Online engine");
}

/* A leader of release 1.9 stores no operation. */
static void without_a_stored_operation_only_a_new_failure_counts(void **state)
{
    struct fixture *f = *state;
    begin_gap_after(f, WHOLE("1", A("1", "") "," B("1", "")));
    show(f, WHOLE("1",
                  A("1", STARTED(9, 4000000001) CRASHED(4000000000)) "," B("1", STARTED(7, 100))));
    EXPECT(f, A_CRASHED);
}

static void a_switch_of_roles_and_back_is_a_demotion(void **state)
{
    struct fixture *f = *state;
    begin_gap_after(f, WHOLE("1", A("1", PRIMARY(5, 100))));
    show(f, WHOLE("1", A("1", PRIMARY(9, 200))));
    EXPECT(f, "resource.role a 'Promoted'>'Unpromoted' engine belated",
           "group.state web Online>PartialOnline engine belated",
           "resource.role a 'Unpromoted'>'Promoted' engine",
           "group.state web PartialOnline>Online engine");
    show(f, WHOLE("1", A("1", PRIMARY(15, 301) CRASHED(300))));
    EXPECT(f, "resource.role a 'Promoted'>'Unpromoted' failure belated",
           "resource.state a Online>Failed failure belated",
           "group.state web Online>Failed failure belated", "resource.state a Failed>Online engine",
           "resource.role a 'Unpromoted'>'Promoted' engine",
           "group.state web Failed>Online engine");
}

static void a_primary_that_is_reloaded_is_not_interrupted(void **state)
{
    struct fixture *f = *state;
    begin_gap_after(
        f, WHOLE("1", A("1", REPLICA ",'promoted':true" AFTER("promote", 5, 100, DIGESTS(1, 1)))));
    show(f, WHOLE("1", A("1", REPLICA ",'promoted':true" AFTER("promote", 9, 200, DIGESTS(2, 1)))));
    expect_nothing(f);
}

static void a_first_promotion_interrupts_nothing(void **state)
{
    struct fixture *f = *state;
    begin_gap_after(f, WHOLE("1", A("1", REPLICA STARTED(5, 100))));
    show(f, WHOLE("1", A("1", PRIMARY(9, 200))));
    EXPECT(f, "resource.role a 'Unpromoted'>'Promoted' engine");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        MIRROR_TEST(a_crash_is_published_once),
        MIRROR_TEST(dependents_stop_first_and_start_last),
        MIRROR_TEST(a_known_failure_is_not_repeated),
        MIRROR_TEST(a_move_is_a_stop_and_a_start),
        MIRROR_TEST(a_reboot_or_a_clock_hides_nothing),
        MIRROR_TEST(nothing_is_invented),
        MIRROR_TEST(a_restart_that_was_seen_is_not_repeated),
        MIRROR_TEST(without_a_stored_operation_only_a_new_failure_counts),
        MIRROR_TEST(a_switch_of_roles_and_back_is_a_demotion),
        MIRROR_TEST(a_primary_that_is_reloaded_is_not_interrupted),
        MIRROR_TEST(a_first_promotion_interrupts_nothing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
