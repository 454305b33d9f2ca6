/* SPDX-License-Identifier: MIT */
#include <signal.h>

#include "base/macro.h"
#include "base/process_end.h"
#include "incident/account.h"
#include "support/test.h"

#define BEGAN_MS INT64_C(946684860000) /* 00:01:00 */
#define FACT(what, from, until, ...)                                                               \
    {.kind = FACT_##what, .from_ms = (from), .until_ms = (until), __VA_ARGS__}
#define EXIT(daemon, at, end) FACT(EXIT, at, at, .name = daemon, .value = (end))
#define FENCED FACT(STOPPED, 6000, 60000, .value = 3000)
#define CUT FACT(CUT_OFF, 1500, 6000), FACT(NO_QUORUM, 4000, 6000)

/* Without a silence before it, the loss of a node looks like that of its Pacemaker. */
enum sight { LOST, PACEMAKER_LOST, LOST_AT_ONCE = PACEMAKER_LOST, IN_GAP };

/* Times count from the beginning of the outage. */
static const struct example {
    enum sight sight;
    const char *expected;
    struct node_fact facts[6];
} examples[] = {
    {LOST,
     "stopped: it stopped running between 2000-01-01 00:00:52 UTC and 2000-01-01 00:01:05 UTC",
     {FACT(STOPPED, -7500, 60000, .value = 12000)}},
    {LOST, "cut-off: it kept running, but reached no other node", {CUT, FENCED}},
    {LOST, "cut-off: it kept running, but lost its quorum", {FACT(NO_QUORUM, 4000, 6000), FENCED}},
    {LOST,
     "no-carrier: its link eth1 had no carrier",
     {FACT(NO_CARRIER, 100, 6000, .name = "eth1"), CUT, FENCED}},
    {LOST,
     "corosync-ended: Corosync was killed by SIGSEGV",
     {FACT(NO_QUORUM, -10, 0), EXIT("corosync", 0, SIGSEGV), FENCED}},
    {LOST, "corosync-ended: Corosync exited", {EXIT("corosync", 0, PROCESS_END_UNKNOWN), FENCED}},
    {LOST,
     "disk-full: Corosync exited with status 21 while the disk of /var was full",
     {EXIT("corosync", 0, 21 << 8), FACT(DISK_FULL, 20, 6000, .name = "/var"), FENCED}},
    {LOST,
     "out-of-memory: Corosync was killed by SIGKILL, probably for lack of memory",
     {FACT(DISK_FULL, -90000, 6000, .name = "/var"),
      EXIT("corosync", 0, SIGKILL | PROCESS_END_NO_MEMORY), FENCED}},
    {LOST,
     "out-of-memory: Corosync was probably killed for lack of memory",
     {EXIT("corosync", 0, PROCESS_END_GUESSED_KILL), FENCED}},
    {LOST,
     "paused: it was paused for at least 5.0 s",
     {FACT(PAUSED, 300, 5300), FACT(NO_QUORUM, 4900, 6000), FENCED}},
    {LOST,
     "corosync-hung: Corosync did not run for at least 5.5 s",
     {FACT(COROSYNC_HUNG, 500, 6000), FENCED}},
    {PACEMAKER_LOST,
     "pacemaker-ended: pacemakerd was killed by SIGABRT",
     {EXIT("pacemakerd", -200, SIGABRT), FENCED}},

    {LOST_AT_ONCE,
     "cut-off: it kept running, but reached no other node",
     {FACT(CUT_OFF, -1700, 1200), FACT(NO_QUORUM, -30, 1200),
      FACT(STOPPED, 1200, 60000, .value = 3000)}},
    {LOST_AT_ONCE,
     "no-carrier: its link eth1 had no carrier",
     {FACT(NO_CARRIER, -6500, 6000, .name = "eth1"), FACT(CUT_OFF, -5500, 6000), FENCED}},
    {LOST_AT_ONCE,
     "paused: it was paused for at least 3.0 s",
     {FACT(PAUSED, -3300, -300), FACT(NO_QUORUM, 0, 6000), FENCED}},
    {LOST_AT_ONCE,
     "stopped: it stopped running between 2000-01-01 00:00:56 UTC and 2000-01-01 00:00:59 UTC",
     {FACT(STOPPED, -4000, 60000, .value = 3000)}},
    {LOST_AT_ONCE, "none: ", {FACT(CUT_OFF, -4000, -2000), FACT(NO_QUORUM, 3000, 6000), FENCED}},
    {LOST_AT_ONCE, "none: ", {FACT(STOPPED, -60000, 60000, .value = 12000)}},

    /* Its clock has jumped by some seconds at the boot, so that its fencing seems to be the beginning. */
    {LOST,
     "none: ",
     {FACT(CUT_OFF, -4500, 0), FACT(NO_QUORUM, -2000, 0), FACT(STOPPED, 0, 60000, .value = 3000)}},
    {LOST, "none: ", {EXIT("corosync", -6000, SIGSEGV), FACT(STOPPED, 0, 60000, .value = 3000)}},
    /* It ran until its fencing, or its record had ended long before. */
    {LOST, "none: ", {FENCED}},
    {LOST, "none: ", {FACT(STOPPED, -60000, 60000, .value = 12000)}},
    {PACEMAKER_LOST, "none: ", {FACT(PAUSED, -3000, 0), FACT(STOPPED, 0, 60000, .value = 3000)}},
    /* These facts are too early, too late, too short, or of another boot. */
    {LOST, "none: ", {EXIT("corosync", -60000, SIGSEGV), EXIT("corosync", 5500, 0), FENCED}},
    {LOST, "none: ", {FACT(PAUSED, 500, 1600), EXIT("pacemakerd", 0, SIGABRT), FENCED}},
    {LOST,
     "cut-off: it kept running, but reached no other node",
     {FACT(NO_CARRIER, -900000, 6000, .name = "eth2"), CUT,
      FACT(NO_CARRIER, 5900, 6000, .name = "eth1"), FENCED}},
    {LOST,
     "stopped: it stopped running between 2000-01-01 00:01:00 UTC and 2000-01-01 00:01:03 UTC",
     {FACT(CUT_OFF, -4000, -3000), FACT(NO_CARRIER, -2000, 0, .name = "eth2"),
      FACT(STOPPED, 0, 3000, .value = 3000), FACT(CUT_OFF, 3100, 9000)}},
    {LOST, "missing: ", {FACT(NO_RECORD, 3000, 3000), FACT(CUT_OFF, 3100, 9000)}},

    /* In a gap the others may have gone first, and Corosync may have been told to stop. */
    {IN_GAP,
     "stopped: it stopped running between 2000-01-01 00:00:20 UTC and 2000-01-01 00:00:23 UTC",
     {FACT(CUT_OFF, -50000, -40000), FACT(STOPPED, -40000, -5000, .value = 3000)}},
    {IN_GAP, "none: ", {EXIT("corosync", -50000, 0), FENCED}},
    {IN_GAP,
     "corosync-ended: Corosync was killed by SIGBUS",
     {EXIT("corosync", -50000, SIGBUS), FACT(STOPPED, -40000, -5000, .value = 3000)}},
};

static void each_fault_has_its_account(void **)
{
    for (const struct example *e = examples; e < examples + ARRAY_SIZE(examples); e++) {
        const struct seen_outage o = {.timing = {.token_ms = 1000, .membership_ms = 3000},
                                      .began_ms = BEGAN_MS,
                                      .silence_ms = e->sight == LOST ? 4000 : 0,
                                      .gap_ms = e->sight == IN_GAP ? 55000 : 0};
        struct node_record r = {0};
        struct account a;
        char got[2 * ACCOUNT_TEXT_SIZE];
        for (const struct node_fact *f = e->facts; f->kind || f->value; f++)
            r.facts[r.count++] = *f;
        node_record_shift(&r, BEGAN_MS);
        account_derive(&r, &o, &a);
        snprintf(got, sizeof(got), "%s: %s", a.name, a.text);
        assert_string_equal(got, e->expected);
    }
}

static void a_torn_write_leaves_the_one_before(void **)
{
    char file[NODE_RECORD_FILE_SIZE];
    struct node_record r = {.serial = 8, .alive_ms = 1000, .next_ms = 3000}, read;
    assert_int_equal(node_record_encode_slot(&r, file), 0);
    r.serial++;
    assert_int_equal(node_record_encode_slot(&r, file + NODE_RECORD_SLOT_SIZE), 0);
    assert_int_equal(node_record_decode_file(file, sizeof(file), &read), 0);
    assert_true(read.serial == 9 && read.next_ms == 3000);
    assert_int_equal(node_record_decode_file(file, sizeof(file) - 1, &read), -EBADMSG);
    *strstr(file + NODE_RECORD_SLOT_SIZE, "1000") = '2';
    assert_int_equal(node_record_decode_file(file, sizeof(file), &read), 0);
    assert_true(read.serial == 8 && read.next_ms == 6000);
    *strstr(file, "1000") = '2';
    assert_int_equal(node_record_decode_file(file, sizeof(file), &read), -EBADMSG);
}

static void a_full_record_keeps_what_lasts_and_fits(void **)
{
    char slot[NODE_RECORD_SLOT_SIZE];
    struct node_record r = {.alive_ms = BEGAN_MS};
    node_record_add(&r, FACT_DISK_FULL, "/var", 1)->lasts = true;
    for (int k = 0; k < 100; k++)
        node_record_add(&r, FACT_COROSYNC_HUNG,
                        "\"\"\"\"\"\"\"\"\"\"\"\"\"\"\"\"\"\"\"\"\"\"\"\"\"", 10 * BEGAN_MS + k);
    assert_int_equal(r.count, NODE_RECORD_FACTS);
    assert_ptr_equal(node_record_find_lasting(&r, FACT_DISK_FULL, "/var"), &r.facts[0]);
    assert_int_equal(r.facts[1].from_ms, 10 * BEGAN_MS + 100 - (NODE_RECORD_FACTS - 1));
    assert_int_equal(node_record_encode_slot(&r, slot), 0);
}

static void a_set_clock_moves_only_the_facts_of_this_boot(void **)
{
    struct node_record old = {.boot = "a", .next_ms = 3000}, r = {.boot = "b"};
    node_record_add(&old, FACT_CUT_OFF, NULL, 1000)->lasts = true;
    node_record_advance(&old, 2000, 0);
    node_record_advance(&r, 9000, 8000);
    node_record_add(&r, FACT_NO_QUORUM, NULL, 9000)->lasts = true;
    node_record_continue(&r, &old);
    node_record_advance(&r, 60000, 58000);
    assert_int_equal(r.count, 3);
    assert_true(r.facts[0].from_ms == 1000 && r.facts[0].until_ms == 2000);
    assert_true(r.facts[1].kind == FACT_STOPPED && r.facts[1].from_ms == 2000);
    assert_true(r.facts[2].from_ms == 59000 && r.facts[2].until_ms == 60000);
}

static void a_crash_is_remembered_for_one_boot(void **)
{
    struct node_record stored = {.boot = "a", .next_ms = 3000};
    for (const char *boot = "bbc"; *boot; boot++) {
        _cleanup_(buffer_fini) struct buffer json = {0};
        struct node_record r = {.boot = {*boot}};
        node_record_continue(&r, &stored);
        assert_int_equal(r.follows_crash, *boot == 'b');
        assert_int_equal(node_record_encode(&r, &json), 0);
        assert_int_equal(node_record_decode((char *)json.data, json.size - 1, &stored), 0);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_fault_has_its_account),
        cmocka_unit_test(a_torn_write_leaves_the_one_before),
        cmocka_unit_test(a_full_record_keeps_what_lasts_and_fits),
        cmocka_unit_test(a_set_clock_moves_only_the_facts_of_this_boot),
        cmocka_unit_test(a_crash_is_remembered_for_one_boot),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
