/* SPDX-License-Identifier: MIT */
/* Tests who has which access, and what the others are told. Each machine has the accounts and groups "root" and "daemon". */

#include "base/macro.h"
#include "service/options.h"
#include "support/test.h"
#include "support/wrap.h"

enum { READERS = 10, ADMINS = 11, OTHERS = 12, FORWARDER = 20 };

static uid_t own_user;

WRAP(uid_t, geteuid, void)
{
    return own_user;
}

static struct principal *client_in(uint32_t group, bool is_local)
{
    struct principal *p = principal_create(2);
    p->groups[0] = OTHERS;
    p->groups[1] = group;
    p->local = is_local;
    strcpy(p->name, "ann");
    return p;
}

static void the_options_name_groups_and_accounts(void **)
{
    struct options o = {.admin_group = "daemon",
                        .read_group = "root",
                        .remote_user = "daemon",
                        .remote_access = ACCESS_OPERATE};
    struct access_rules r;
    const char *missing = NULL;
    assert_int_equal(access_rules_read(&r, &o, &missing), 0);
    assert_true(r.admin_group == o.admin_group && r.read_group == o.read_group);
    assert_true(r.admin_gid != 0 && r.read_gid == 0 && r.remote_access == ACCESS_OPERATE);
    assert_true(r.has_forwarder && r.forwarder != 0);
    assert_string_equal(r.owner, "");

    own_user = r.forwarder;
    o = (struct options){.read_group = "daemon", .remote_user = "no-such-user"};
    assert_int_equal(access_rules_read(&r, &o, &missing), 0);
    assert_true(!r.admin_group && r.read_gid != 0 && !r.has_forwarder);
    assert_string_equal(r.owner, "daemon");

    o.admin_group = "no-such-group";
    assert_int_equal(access_rules_read(&r, &o, &missing), -ENOENT);
    assert_string_equal(missing, "no-such-group");
}

static void groups_and_the_level_decide(void **)
{
    static const uint32_t groups[] = {
        [ACCESS_NONE] = 0, [ACCESS_READ] = READERS, [ACCESS_OPERATE] = 0, [ACCESS_ALL] = ADMINS};
    struct access_rules r = {"admins", "readers", ADMINS, READERS, .forwarder = FORWARDER};
    for (unsigned i = 0; i < 2 * ARRAY_SIZE(groups); i++) {
        const enum access here = groups[i / 2] ? (enum access)(i / 2) : ACCESS_NONE;
        _cleanup_free_ struct principal *p = client_in(groups[i / 2], i % 2);
        for (r.remote_access = ACCESS_READ; r.remote_access <= ACCESS_ALL; r.remote_access++)
            assert_int_equal(access_of(&r, p), p->local ? here : MIN(here, r.remote_access));
        r.remote_access = ACCESS_ALL;
        for (unsigned k = 0; k < 4; k++) {
            r.has_forwarder = k & 1;
            p->uid = k & 2 ? FORWARDER : 0;
            assert_int_equal(access_may_speak_for(&r, p),
                             p->local && (k == 3 || here == ACCESS_ALL));
        }
        /* A group that is not named has the number 0, which gives nothing. */
        assert_int_equal(access_of(&(struct access_rules){.remote_access = ACCESS_ALL}, p),
                         ACCESS_NONE);
        p->privileged = true;
        assert_int_equal(access_of(&r, p), ACCESS_ALL);
    }
}

#define LOG_IN " this cluster; log in again after joining a group"
#define ADMITS " this cluster; clusportd admits others if it is started with --admin-group"
#define ADD " of the cluster's node; add the user's account to it there"
#define ONLY "users of other machines may only "
#define OPERATE "start, stop, restart and move groups, and pause, drain and resume nodes"
#define LEVEL "; --remote-access of clusportd says what they may do"
#define BESIDES " (--remote-access of clusportd); besides, ann is not in the group a"
#define REMOTE "clusportd admits users of other machines if it is started with --admin-group"

static void a_refusal_says_what_helps(void **)
{
    enum { LOCAL = ACCESS_NONE, READ, OPER, ALL };
    static const struct {
        const char *admins, *readers, *owner;
        int level, wanted;
        uint32_t group;
        const char *text;
    } cases[] = {
        {"a", "r", "", LOCAL, READ, 0,
         "only root and members of the groups a and r may use" LOG_IN},
        {"a", "r", "o", LOCAL, OPER, 0,
         "only root and o and members of the group a may change" LOG_IN},
        {"a", NULL, "", LOCAL, READ, 0, "only root and members of the group a may use" LOG_IN},
        {NULL, "r", "", LOCAL, READ, 0, "only root and members of the group r may use" LOG_IN},
        {NULL, "r", "", LOCAL, ALL, 0, "only root may change" ADMITS},
        {NULL, NULL, "o", LOCAL, READ, 0, "only root and o may use" ADMITS " or --read-group"},
        {"a", "r", "", READ, OPER, READERS, ONLY "read this cluster" BESIDES},
        {"a", "r", "", OPER, ALL, READERS, ONLY OPERATE BESIDES},
        {"a", "r", "", READ, OPER, ADMINS, ONLY "read this cluster" LEVEL},
        {"a", "r", "", OPER, ALL, ADMINS, ONLY OPERATE LEVEL},
        {NULL, "r", "", READ, ALL, READERS, ONLY "read this cluster" LEVEL},
        {"a", "r", "", READ, READ, 0, "ann is not in the group a or r" ADD},
        {"a", "r", "", OPER, OPER, READERS, "ann is not in the group a" ADD},
        {"a", NULL, "", ALL, READ, 0, "ann is not in the group a" ADD},
        {NULL, "r", "", ALL, READ, 0, "ann is not in the group r" ADD},
        {NULL, "r", "", ALL, OPER, READERS, REMOTE},
        {NULL, NULL, "", READ, READ, 0, REMOTE " or --read-group"},
    };
    char text[RPC_REFUSAL_SIZE];
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct access_rules r = {cases[i].admins, cases[i].readers, ADMINS, READERS,
                                 .remote_access = (enum access)cases[i].level};
        _cleanup_free_ struct principal *p = client_in(cases[i].group, cases[i].level == LOCAL);
        strcpy(r.owner, cases[i].owner);
        access_explain(&r, p, (enum access)cases[i].wanted, text);
        assert_string_equal(text, cases[i].text);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_options_name_groups_and_accounts),
        cmocka_unit_test(groups_and_the_level_decide),
        cmocka_unit_test(a_refusal_says_what_helps),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
