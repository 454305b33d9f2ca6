/* SPDX-License-Identifier: MIT */
#include <string.h>

#include "base/macro.h"
#include "cli/problems/problems.h"
#include "cli/text/text.h"
#include "cli/text/times.h"
#include "support/test.h"

/* A case is one object, with ' for ", that serves as status, forecast and history at once. */

#define NODES(second, third)                                                                       \
    "'nodes':[{'name':'n1','state':'Up'},{'name':'n2','state':'" second                            \
    "'},{'name':'n3','state':'" third "'}],"
#define LOST NODES("Down", "Up") "'outages':[{'node':'n2','affected':[1]}],"
#define PENDING(name) "{'name':'" name "','state':'Pending','health':'down'}"
#define STUCK(name, reasons)                                                                       \
    "{'name':'" name "','health':'down','down':'x','reasons':[" reasons "]}"
#define AT_RISK(reasons)                                                                           \
    "'groups':[{'name':'db','health':'whole','at_risk':true,'reasons':[" reasons "]}]"
#define REASON(kind, node) "{'kind':'" kind "','node':'" node "'}"
#define CAUSE(group, first, more)                                                                  \
    "'incidents':[{'group':'" group "'," more "}],'causes':{'" group "':{'id':1,'group':'" first   \
    "'," more "}},"
#define FAILED(group)                                                                              \
    "'resources':[{'name':'r','group':'" group "','state':'Failed','owner':'n1'}],"
#define LINKS(first, second)                                                                       \
    "'interfaces':[{'node':'n2','network':'link 0','state':'" first                                \
    "'},{'node':'n2','network':'link 1','state':'" second "'}]"

static void add_sketched_rows(struct status_rows *rows, const json_t *all, const char *key)
{
    JSON_FOREACH (o, json_object_get(all, key)) {
        const json_t *properties =
            json_object_get(json_object_get(all, "properties"), json_text_field(o, "id"));
        *status_add_row(rows) = (struct status_row){
            .name = json_text_field(o, "name"),
            .state = json_text_field(o, "state"),
            .detail = json_text_field(o, "detail"),
            .owner = json_text_field(o, json_object_get(o, "node") ? "node" : "owner"),
            .parent = json_text_field(o, json_object_get(o, "network") ? "network" : "group"),
            .type = json_text_field(o, "type"),
            .status_information = (uint64_t)json_number_field(properties, "StatusInformation"),
            .is_wanted = known_as(json_number_field(properties, "PersistentState")),
            .is_stopping = json_is_set(o, "stopping"),
            .is_stopped_by_design = json_is_set(o, "stopped_by_design"),
            .is_at_risk = known_as(json_is_set(o, "at_risk")),
            .health = json_text_field(o, "health"),
            .awaited_node = json_text_or_null(o, "waits_for_node"),
            .down = json_text_or_null(o, "down"),
            .outlook = o,
        };
    }
}

static struct cluster_status *make_sketched_status(json_t *all)
{
    struct cluster_status *s = status_create();
    add_sketched_rows(&s->nodes, all, "nodes");
    add_sketched_rows(&s->interfaces, all, "interfaces");
    add_sketched_rows(&s->groups, all, "groups");
    add_sketched_rows(&s->resources, all, "resources");
    status_link_members(s);
    s->warning = json_text_field(all, "warning");
    s->is_stale = json_is_set(all, "stale");
    s->is_in_maintenance = known_as(json_is_set(all, "maintenance"));
    s->journals = json_incref(json_object_get(all, "journals"));
    s->forecast = json_incref(all);
    s->has_forecast = true;
    return s;
}

static json_t *derive_sketch(const char *sketch)
{
    _cleanup_free_ char *text =
        formatted_text("{'state':'current','properties':{'':{'PersistentState':1}},%s}", sketch);
    for (char *quote; (quote = strchr(text, '\''));)
        *quote = '"';
    json_auto_t *all = json_loads(text, 0, NULL);
    assert_non_null(all);
    _cleanup_status_ struct cluster_status *s = make_sketched_status(all);
    struct problem_facts facts = {.status = s,
                                  .history = all,
                                  .causes = json_object_get(all, "causes"),
                                  .is_from_files = json_is_set(all, "from_files"),
                                  .warnings = json_object_get(s->journals, "warnings")};
    assert_true(parse_json_time("2026-01-01T00:01:00.000Z", &facts.now_ms));
    return problems_derive(&facts);
}

static void expect_field(const char *sketch, const char *field, const char *expected)
{
    json_auto_t *problems = derive_sketch(sketch);
    assert_int_equal(json_array_size(problems), 1);
    assert_string_equal(json_text_field(json_array_get(problems, 0), field), expected);
}

/* `expected` has for each problem its key, severity/lasting, "!" if it is urgent, its groups, and its advice. */
static void expect_problems(const char *sketch, const char *expected)
{
    _cleanup_free_ char *got = strdup("");
    json_auto_t *problems = derive_sketch(sketch);
    JSON_FOREACH (p, problems) {
        append_piece(&got, "; ", json_text_field(p, "key"));
        append_piece(&got, " ", json_text_field(p, "severity"));
        append_piece(&got, "/", json_text_field(p, "lasting"));
        append_piece(&got, "",
                     json_is_set(p, "urgent")      ? "!"
                     : json_is_set(p, "risk_only") ? " (risk)"
                                                   : "");
        JSON_FOREACH (each, json_object_get(p, "affects")) {
            if (json_has_text(each, "type", "group"))
                append_piece(&got, " ", json_text_field(each, "name"));
        }
        if (json_object_get(p, "fencing"))
            append_piece(&got, " fencing ", json_text_field(p, "fencing"));
        if (strstr(sketch, "remedy") && *json_text_field(p, "advice"))
            append_piece(&got, " -> ", json_text_field(p, "advice"));
    }
    assert_string_equal(got, expected);
}

static void test_a_failover_keeps_its_key(void **)
{
    expect_problems(LOST "'resources':[{'group':'db','owner':'n2'}],'groups':[" PENDING("db") "]",
                    "node:n2 critical/critical! db");
    expect_problems(LOST CAUSE("db", "db", "'cause':'unknown'") "'groups':[" PENDING("db") "]",
                    "node:n2 critical/critical! db");
    expect_problems(LOST LINKS("Unavailable", "Unavailable") "," AT_RISK(
                        REASON("quorum", "") "," REASON("down", "n2")),
                    "node:n2 warning/warning! db");
    expect_problems(LOST "'resources':[{'name':'pg@n2','group':'db','owner':'n1'}],'groups':[{'"
                         "name':'db','health':'degraded'}]",
                    "node:n2 warning/warning! db");
    expect_problems(
        CAUSE("db", "db", "'cause':'node-lost','from':'n2'") "'groups':[" PENDING("db") "]",
        "node:n2 critical/critical! db");
    /* The first incident of a guest node is that of its machine, on the host. */
    expect_problems(LOST "'incidents':[{'id':1,'group':'db'}],'causes':{'db':{'id':7,'group':'vm',"
                         "'cause':'node-lost','from':'n1'}},'groups':[" PENDING("db") "]",
                    "node:n2 critical/critical! db");
}

#define CRASH_LOOP "'conditions':[{'kind':'crash-loop','group':'db','text':'loop','incident':1}],"

static void test_a_crash_loop_keeps_its_key(void **)
{
    expect_problems(CRASH_LOOP "'groups':[{'name':'db','state':'Online','health':'whole'}]",
                    "group:db warning/warning");
    const char *down = CRASH_LOOP CAUSE(
        "db", "db", "'id':1,'cause':'resource-failed'") "'groups':[" PENDING("db") "]";
    expect_problems(down, "group:db critical/critical! db");
    expect_field(down, "why", "");
}

static void test_a_cause_of_a_later_release_is_not_unknown(void **)
{
    expect_problems(CAUSE("a", "disk", "'cause':'meteor'") "'groups':[" STUCK("a", "") "]",
                    "group:disk critical/critical! a");
    expect_problems(CAUSE("a", "disk", "'cause':'unknown'") "'groups':[" STUCK("a", "") "]",
                    "group:a critical/critical! a");
}

static void test_a_second_fault_is_a_second_problem(void **)
{
    expect_problems(LOST FAILED("db")
                        CAUSE("db", "db", "'cause':'node-lost'") "'groups':[" PENDING("db") "]",
                    "group:db critical/critical! db; node:n2 warning/warning!");
    expect_problems(NODES("Up", "Down") LINKS("Up", "Unreachable"),
                    "node:n3 warning/warning; link:1 warning/warning");
    expect_problems(NODES("Up", "Up") LINKS("Up", "Unavailable"), "");
    expect_problems(NODES("Up", "Up") LINKS("Unreachable", "Unreachable"),
                    "link:0 warning/warning; link:1 warning/warning");
}

#define UNFENCED(outage)                                                                           \
    "'remedy':1,'nodes':[{'state':'Up'},{'name':'n2','state':'Down'}],'outages':[{'node':'n2'"     \
    "," outage "}]"

static void test_a_lost_node_has_the_state_of_its_fencing(void **)
{
    expect_problems(UNFENCED("'fencing':'failed'"),
                    "node:n2 critical/critical! fencing failed -> Repair the fencing device and "
                    "run 'stonith_admin --reboot n2'. Or "
                    "switch n2 off, and only then run 'stonith_admin --confirm n2'.");
    expect_problems(UNFENCED("'fencing':'pending'"), "node:n2 warning/warning! fencing pending");
    expect_problems(UNFENCED("'fencing':'pending','cause':'fenced'"),
                    "node:n2 warning/warning! fencing ordered");
    expect_problems(UNFENCED("'fencing':'none'"), "node:n2 warning/warning!");
    expect_field(UNFENCED("'fencing':'none','cause':'fenced'"), "cause", "n2 was fenced");
}

static void test_a_stopped_device_is_named(void **)
{
    expect_field("'properties':{},'groups':[{'name':'ipmi','health':'down'}],"
                 "'resources':[{'group':'ipmi','type':'stonith:x'}]",
                 "summary", "ipmi is not online: nothing is starting it");
}

static void test_maintenance_ends_no_outage(void **)
{
    expect_problems(
        CAUSE("a", "a",
              "'cause':'resource-failed'") "'groups':[{'name':'a','health':'offline','down':'x'}]",
        "group:a critical/critical! a");
}

static void assert_advice_lacks(const char *sketch, const char *command)
{
    json_auto_t *problems = derive_sketch(sketch);
    assert_int_equal(json_array_size(problems), 2);
    JSON_FOREACH (p, problems)
        assert_null(strstr(json_text_field(p, "advice"), command));
}

#define NO_QUORUM "'stale':true,'journals':{},"

static void test_advice_omits_what_would_fence_or_be_refused(void **)
{
#define CLEANUP "'groups':[" STUCK("db", "{'kind':'failures','remedy':'cleanup db'}") "]"
    expect_field(NODES("Up", "Up") "'maintenance':true", "advice",
                 "clusport cluster maintenance off");
    assert_advice_lacks(NODES("Up", "Down") "'maintenance':true", "maintenance off");
    assert_advice_lacks(NODES("Up", "Joining") "'maintenance':true", "maintenance off");
    assert_advice_lacks(NO_QUORUM "'maintenance':true", "maintenance off");
    expect_field(NODES("Up", "Up") "'maintenance':true,'from_files':true", "advice",
                 "End the maintenance only while Pacemaker runs on all nodes that have resources.");
    expect_field("'nodes':[{'name':'n1','state':'Up','stopping':true}],'maintenance':true",
                 "advice",
                 "End the maintenance only while Pacemaker runs on all nodes that have resources.");
    expect_field(CLEANUP, "advice",
                 "Repair the cause of the failure before the cleanup.\ncleanup db");
    assert_advice_lacks(NO_QUORUM CLEANUP, "cleanup db");
}

static void test_advice_covers_each_replica(void **)
{
#define CURED_BY(remedy) "{'kind':'failures','remedy':'" remedy "'}"
    expect_field("'groups':[" STUCK("db", CURED_BY("a1") "," CURED_BY("a2") "," CURED_BY(
                                              "b1") "," CURED_BY("b2")) "]",
                 "advice", "Repair the cause of the failure before the cleanup.\na1\na2\nb1\nb2");
}

static void test_a_node_that_would_be_lost_too_is_no_problem(void **)
{
    expect_problems(NODES("Up", "Up") AT_RISK(REASON("lost-too", "n2")),
                    "group:db warning/warning (risk) db");
    expect_problems(NODES("Up", "Paused")
                        AT_RISK(REASON("lost-too", "n2") "," REASON("standby", "n3")),
                    "node:n3 warning/warning (risk) db");
}

static void test_a_lone_node_without_pacemaker_is_a_warning(void **)
{
#define LONE "'nodes':[{'name':'n1','state':'Down'}],'outages':[{'node':'n1'}]"
    expect_problems(LONE ",'groups':[{'name':'a','health':'whole'}],"
                         "'resources':[{'group':'a','owner':'n1','state':'Online'}]",
                    "node:n1 warning/warning");
    expect_problems(LONE, "node:n1 info/warning");
}

#define BY_HAND CAUSE("a", "a", "'cause':'resource-failed','planned':true")
#define UNMANAGED "'groups':[{'name':'a','health':'whole','down':'x','stopped_by_design':true}]"

static void test_a_stop_by_hand_is_a_warning(void **)
{
    expect_problems(BY_HAND "'groups':[{'name':'a','health':'down'}]",
                    "group:a warning/critical a");
    expect_problems(BY_HAND UNMANAGED, "group:a warning/warning a");
    expect_problems(BY_HAND UNMANAGED ",'state':'outdated'", "group:a warning/warning a");
    /* It is managed again, and stays down. */
    expect_problems(BY_HAND "'groups':[" STUCK("a", "") "]", "group:a critical/critical a");
    expect_problems(BY_HAND FAILED("a") "'groups':[" STUCK("a", "") "]",
                    "group:a critical/critical! a");
}

static void test_dependents_belong_to_their_root(void **)
{
    expect_problems("'incidents':[{'group':'db','cause':'rebalance','cause_id':1}],"
                    "'causes':{'a':{'id':1,'cause':'dependency'}},'groups':[" PENDING("a") "]",
                    "group:db info/critical a");
    expect_problems(FAILED("disk") "'groups':[" STUCK(
                        "a", "{'kind':'failures','group':'disk'}") "," STUCK("disk", "") "]",
                    "group:disk critical/critical! disk a");
    expect_problems(CAUSE("a", "disk", "'cause':'resource-failed'") "'groups':[" PENDING("a") "]",
                    "group:disk critical/critical! a");
}

static void test_a_paused_node_has_only_its_own_risks(void **)
{
    expect_problems(NODES("Up", "Paused")
                        AT_RISK(REASON("constraint", "n2") "," REASON("standby", "n3")),
                    "node:n3 warning/warning (risk) db");
    expect_problems(NODES("Up", "Paused")
                        AT_RISK(REASON("promotion", "n2") "," REASON("standby", "n3")),
                    "group:db warning/warning (risk) db; node:n3 info/info");
    expect_problems(NODES("Up", "Paused")
                        AT_RISK(REASON("standby", "n3") "," REASON("constraint", "n3")),
                    "group:db warning/warning (risk) db; node:n3 info/info");
}

#define RESUME "{'kind':'standby','node':'n3','remedy':'resume'}"

static void test_ticket_is_lost_during_its_standby(void **)
{
#define PLANNED CAUSE("a", "a", "'cause':'attribute','planned':true")
    expect_problems(PLANNED "'groups':[" STUCK("a", "{'kind':'ticket','remedy':'activate'}") "]",
                    "group:a critical/critical a -> activate");
    expect_problems(PLANNED "'groups':[" STUCK("a", "{'kind':'ticket'}") "]",
                    "group:a critical/critical! a");
}

static void test_only_the_root_gives_advice(void **)
{
    expect_problems("'groups':[" STUCK("a", RESUME ",{'kind':'ticket','remedy':'grant'}") "]",
                    "cluster:ticket critical/critical! a -> grant");
    expect_problems(AT_RISK(REASON("promotion", "n2") "," RESUME),
                    "group:db warning/warning (risk) db");
    expect_problems(AT_RISK(RESUME), "node:n3 warning/warning (risk) db -> resume");
}

#define BY_DESIGN "'groups':[{'name':'a','health':'offline','stopped_by_design':true}]"

static void test_the_dependents_of_an_offline_group_are_named(void **)
{
    expect_problems(CAUSE("a", "disk", "'cause':'resource-failed'") BY_DESIGN,
                    "cluster:stopped info/info a");
    expect_problems(CAUSE("a", "a", "'cause':'dependency'") BY_DESIGN,
                    "cluster:stopped info/info a");
    expect_problems(CAUSE("a", "disk", "'cause':'time'") BY_DESIGN, "");
    expect_problems(BY_DESIGN, "");
}

static void test_planned_work_is_not_urgent(void **)
{
    expect_problems("'groups':[" PENDING("a") "," PENDING("b") "]",
                    "cluster:pending info/critical a b");
    expect_problems("'groups':[{'name':'a','state':'Offline','health':'down'}]",
                    "cluster:pending warning/critical a");
    expect_problems(CAUSE("a", "a", "'cause':'dependency'") "'groups':[" PENDING("a") "]",
                    "cluster:pending info/critical a");
    expect_problems(CAUSE("a", "a", "'cause':'time'") "'groups':[" PENDING("a") "]",
                    "group:a info/critical a");
    expect_problems(CAUSE("a", "a", "'cause':'time'") "'groups':[{'name':'a','health':'offline'}]",
                    "");
    expect_problems(
        CAUSE("a", "a", "'cause':'standby','planned':true,'from':'n2'") "'groups':[" STUCK("a",
                                                                                           "") "]",
        "node:n2 critical/critical a");
    expect_problems(
        "'groups':[{'id':'unwanted','name':'a','state':'Offline','health':'down','down':'x'}]",
        "group:a info/info a");
}

static void test_the_quorum_device_has_its_risks(void **)
{
    expect_problems("'warnings':[{'kind':'quorum-device'},{'kind':'fencing','hint':true}]," AT_RISK(
                        REASON("quorum", "")),
                    "cluster:quorum-device warning/warning db");
}

#define LEADERLESS(ms)                                                                             \
    "'stale':true,'journals':{'lacks_only_leader':true,'timing':{'membership_ms':" ms              \
    "}},'gaps':[{'began':'2026-01-01T00:00:00.000Z'}]"

static void test_a_stale_list_begins_with_the_reason(void **)
{
    expect_problems(LOST "'stale':true,'journals':{'corosync_wait':{}}",
                    "cluster:corosync info/critical; node:n2 warning/warning!");
    expect_problems("'stale':true,'journals':{'corosync_wait':{'overdue':true}}",
                    "cluster:corosync critical/critical!");
    expect_problems(LEADERLESS("60001"), "cluster:quorum info/critical");
    expect_problems(LEADERLESS("60000"), "cluster:quorum critical/critical!");
    expect_problems("'stale':true,'journals':null", "cluster:quorum critical/critical!");
    expect_problems("'stale':true", "cluster:service critical/critical!");
}

static void test_a_forecast_is_no_cause(void **)
{
    const char *sketch = LOST AT_RISK(
        REASON("down", "n2") ",{'kind':'quorum','text':'no votes'},"
                             "{'kind':'constraint','node':'n3','text':'banned','remedy':'unban'}");
    expect_field(sketch, "why", "");
    expect_field(sketch, "advice", "");
    expect_field(sketch, "forecast", "n2: \nno votes\nn3: banned");
    expect_field(AT_RISK("{'kind':'constraint','text':'banned'}"), "why", "banned");
}

#define DEGRADED "2305843009213693952"
#define DEGRADED_PRIMARY "2882303761517117440"
#define CRASH(name, bits, managed)                                                                 \
    NODES("Up", "Up")                                                                              \
    "'groups':[{'name':'a','state':'Online','health':'unknown'}],"                                 \
    "'properties':{'r':{'StatusInformation':" bits "}},"                                           \
    "'crashed':[{'name':'" name "','managed':" managed "}],"                                       \
    "'warnings':[{'kind':'other','condition':'crash','subject':'" name "','group':'a',"            \
    "'text':'" name " may be down already: gone'}],"                                               \
    "'resources':[{'group':'a','state':'Online'},{'id':'r','name':'" name "','group':'a',"         \
    "'state':'Online','detail':'gone'}]"

static void test_a_seen_crash_is_a_failure(void **)
{
    expect_field(CRASH("r", DEGRADED, "true"), "summary", "a is DOWN: r has failed");
    expect_problems(CRASH("r", DEGRADED, "false"), "group:a warning/warning");
    expect_problems(CRASH("r@n1", DEGRADED_PRIMARY, "true"), "group:a critical/critical! a");
    expect_problems(CRASH("r@n1", DEGRADED, "true"), "group:a warning/warning! a");
}

static void test_a_node_that_was_shut_down_is_not_called_lost(void **)
{
    expect_field(NODES("Down", "Up") "'outages':[{'node':'n2','cause':'standby'}]", "summary",
                 "n2 has not returned from its shutdown");
}

#define BESIDE_FAILURE(incident) FAILED("db") CAUSE("db", "db", incident) "'groups':["
#define SWITCH "'cause':'request','planned':true,'last_failure':''"

static void test_an_older_failure_is_no_cause(void **)
{
    expect_field(LOST BESIDE_FAILURE("'cause':'node-lost','last_failure':''") PENDING("db") "]",
                 "summary", "db is DOWN: n2 was lost");
    expect_problems(LOST BESIDE_FAILURE("'cause':'node-lost','last_failure':'x'") PENDING("db") "]",
                    "group:db critical/critical! db; node:n2 warning/warning!");
    expect_problems(BESIDE_FAILURE(SWITCH) PENDING("db") "]", "group:db info/critical db");
    expect_problems(BESIDE_FAILURE(SWITCH) STUCK("db", "") "]", "group:db critical/critical! db");
}

#define LATER_FAILURE(state)                                                                       \
    CAUSE("db", "db",                                                                              \
          "'cause':'resource-failed','summary':'r: start failed','last_failure':'r 2: gone',"      \
          "'failed_resource':'r 2'")                                                               \
    "'resources':[{'name':'r','group':'db','state':'Failed'},{'name':'r "                          \
    "2','group':'db','state':'" state "'}],"                                                       \
    "'groups':[{'name':'db','health':'degraded'}]"

static void test_a_later_failure_that_is_over_is_no_cause(void **)
{
    expect_field(LATER_FAILURE("Failed"), "cause", "r 2: gone");
    expect_field(LATER_FAILURE("Online"), "cause", "r: start failed");
}

#define FAILED_DEVICE                                                                              \
    "'resources':[{'name':'ipmi','group':'ipmi','type':'stonith:x','state':'Failed',"              \
    "'owner':'n2'}],'groups':[{'name':'ipmi','state':'Failed','health':'down'}]"

static void test_a_failed_fence_device_gets_its_cleanup(void **)
{
    expect_field(NODES("Up", "Up") FAILED_DEVICE, "key", "group:ipmi");
    expect_field(NODES("Up", "Up") FAILED_DEVICE, "advice",
                 "Repair the cause of the failure before the cleanup.\n"
                 "clusport resource cleanup ipmi");
    expect_field("'from_files':true," NODES("Up", "Up") FAILED_DEVICE, "advice", "");
    /* A cleanup does not reach a node that is down. */
    json_auto_t *problems = derive_sketch(NODES("Down", "Up") FAILED_DEVICE);
    assert_int_equal(json_array_size(problems), 1);
    assert_null(strstr(json_text_field(json_array_get(problems, 0), "advice"), "cleanup"));
}

#define BARRED(remedy)                                                                             \
    NODES("Up", "Up")                                                                              \
    "'conditions':[{'kind':'barred','subject':'r','node':'n1','group':'db','text':'r is "          \
    "barred','remedy':" remedy "}],"
#define WHOLE_DB "'groups':[{'name':'db','health':'whole'}]"

static void test_a_barred_node_is_told_once(void **)
{
    expect_problems(BARRED("'clean'") WHOLE_DB, "group:db warning/warning (risk) -> Repair the "
                                                "cause of the failure before the cleanup.\nclean");
    expect_field(
        BARRED("null") WHOLE_DB, "advice",
        "Repair the cause. That node may have old data, and must not be promoted with it.");
    expect_field(BARRED("null") AT_RISK(REASON("constraint", "n2")), "why",
                 "n2: \nn1: r is barred");
    expect_field(BARRED("null") AT_RISK(REASON("failures", "n1")), "why", "n1: ");
    expect_field(BARRED("null") FAILED("db") "'groups':[{'name':'db','health':'degraded'}]", "why",
                 "");
}

#define WITHOUT_N2(member, reason)                                                                 \
    NODES("Down", "Up")                                                                            \
    "'resources':[{'name':'" member "','group':'a','state':'Failed'}],"                            \
    "'groups':[" STUCK("a", reason "," REASON("down", "n2")) "]"

static void test_a_missing_node_comes_first(void **)
{
    expect_problems(WITHOUT_N2("r", RESUME),
                    "group:a critical/critical! a -> Start n2 and its cluster services.\nresume; "
                    "node:n2 warning/warning");
    const char *silent = "group:a critical/critical! a; node:n2 warning/warning";
    expect_problems(WITHOUT_N2("r@n1", RESUME), silent); /* its data may be old */
    expect_problems(WITHOUT_N2("r", "{'kind':'constraint','node':'n2','remedy':null}"), silent);
    expect_field(LOST "'resources':[{'group':'a','owner':'n2'}],'groups':[" PENDING("a") "]",
                 "advice", "");
}

#define OVERLOOKED(health)                                                                         \
    FAILED("a")                                                                                    \
    "'groups':[{'name':'a','health':'" health "'}],"                                               \
    "'warnings':[{'kind':'failures','group':'a','node':'n1','text':'r has failed, but'}]"

/* The forecast brings the condition later. If that were urgent too, it would be a second alarm. */
static void test_an_overlooked_failure_is_urgent_once(void **)
{
    expect_problems(OVERLOOKED("down"), "group:a critical/critical! a");
    expect_problems(OVERLOOKED("degraded"), "group:a warning/warning! a");

    json_auto_t *problems = derive_sketch(OVERLOOKED("down"));
    const json_t *conditions = json_object_get(json_array_get(problems, 0), "conditions");
    assert_int_equal(json_array_size(conditions), 1);
    assert_false(json_is_set(json_array_get(conditions, 0), "urgent"));
}

#define UNKNOWN "'groups':[{'name':'a','state':'Online','health':'unknown'}]"

static void test_unknown_is_not_well(void **)
{
    expect_problems("'health':[]," UNKNOWN, "cluster:health-unknown info/warning");
    expect_problems("'warnings':[{'kind':'new'}]", "cluster:new warning/warning");
}

static void test_the_heaviest_condition_is_the_cause(void **)
{
    expect_field("'warnings':[" REASON("missing-file", "n2") "," REASON("sbd-device", "n2") "]",
                 "kind", "sbd-device");
}

static void test_a_bound_group_waits_for_its_node(void **)
{
    expect_problems(NODES("Paused", "Up") "'groups':[{'name':'a','health':'offline',"
                                          "'stopped_by_design':true,'waits_for_node':'n2'}]",
                    "node:n2 info/info a");
}

static void test_a_failed_replica_gets_its_advice_once(void **)
{
#define CAUTION "{'kind':'promotion','caution':true,'text':'take care'}"
    const char *advised =
        NODES("Up", "Up") "'resources':[{'name':'r@n1','group':'db','state':'Failed'}]," CAUSE(
            "db", "db", "'id':1,'cause':'resource-failed','remedy':'repair'") AT_RISK(CAUTION);
    expect_field(advised, "advice", "repair");
    expect_field(advised, "forecast", "");
    expect_field("'groups':[" STUCK("db", CAUTION) "]", "advice", "take care");
}

static void test_fields_go_before_sentences(void **)
{
    expect_field("'stale':true,'journals':{'away':'x; y; z','away_cause':'x; y','away_remedy':'z'}",
                 "advice", "z");
    expect_field("'warning':'x; y','journals':{'warnings':[{'subject':'x','text':'x; y'}]}",
                 "cause", "x; y");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_failover_keeps_its_key),
        cmocka_unit_test(test_a_crash_loop_keeps_its_key),
        cmocka_unit_test(test_a_cause_of_a_later_release_is_not_unknown),
        cmocka_unit_test(test_a_second_fault_is_a_second_problem),
        cmocka_unit_test(test_a_lost_node_has_the_state_of_its_fencing),
        cmocka_unit_test(test_fields_go_before_sentences),
        cmocka_unit_test(test_a_failed_replica_gets_its_advice_once),
        cmocka_unit_test(test_a_stopped_device_is_named),
        cmocka_unit_test(test_maintenance_ends_no_outage),
        cmocka_unit_test(test_a_lone_node_without_pacemaker_is_a_warning),
        cmocka_unit_test(test_advice_omits_what_would_fence_or_be_refused),
        cmocka_unit_test(test_advice_covers_each_replica),
        cmocka_unit_test(test_a_node_that_would_be_lost_too_is_no_problem),
        cmocka_unit_test(test_a_stop_by_hand_is_a_warning),
        cmocka_unit_test(test_dependents_belong_to_their_root),
        cmocka_unit_test(test_a_paused_node_has_only_its_own_risks),
        cmocka_unit_test(test_ticket_is_lost_during_its_standby),
        cmocka_unit_test(test_only_the_root_gives_advice),
        cmocka_unit_test(test_the_dependents_of_an_offline_group_are_named),
        cmocka_unit_test(test_planned_work_is_not_urgent),
        cmocka_unit_test(test_the_quorum_device_has_its_risks),
        cmocka_unit_test(test_a_stale_list_begins_with_the_reason),
        cmocka_unit_test(test_a_forecast_is_no_cause),
        cmocka_unit_test(test_a_seen_crash_is_a_failure),
        cmocka_unit_test(test_an_overlooked_failure_is_urgent_once),
        cmocka_unit_test(test_a_node_that_was_shut_down_is_not_called_lost),
        cmocka_unit_test(test_an_older_failure_is_no_cause),
        cmocka_unit_test(test_a_later_failure_that_is_over_is_no_cause),
        cmocka_unit_test(test_a_failed_fence_device_gets_its_cleanup),
        cmocka_unit_test(test_a_barred_node_is_told_once),
        cmocka_unit_test(test_a_missing_node_comes_first),
        cmocka_unit_test(test_unknown_is_not_well),
        cmocka_unit_test(test_the_heaviest_condition_is_the_cause),
        cmocka_unit_test(test_a_bound_group_waits_for_its_node),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
