/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/fencing_proof.h"

#include <glib.h>
#include <libxml/parser.h>

#include "pacemaker-adapter/output.h"
#include "support/test.h"

/* When a node counts as fenced. A mistake here lets two nodes go on alone. The test replaces fencer.c. */

static const char CIB[] = "<cib><configuration><crm_config/><nodes><node id='1' "
                          "uname='node1'/><node id='2' uname='node2'/>"
                          "</nodes><resources><group id='g'><primitive id='f' class='stonith' "
                          "type='fence_power'/></group>"
                          "</resources></configuration><status/></cib>";

struct fencer {
    bool is_busy, resets, is_automatic;
};

static struct {
    struct snapshot snapshot;
    struct fencing_proofs *proofs;
    struct fencer fencer;
    bool marked, fenced; /* as it was reported last */
    json_int_t number;
} t;

void report_output_line(struct report_output *o, json_t *line)
{
    (void)o;
    assert_string_equal(json_string_value(json_object_get(line, "node")), "2");
    t.marked = json_is_true(json_object_get(line, "marked"));
    t.fenced = json_is_true(json_object_get(line, "fenced"));
    t.number = json_integer_value(json_object_get(line, "mark"));
    json_decref(line);
}

/* ---- the fencer ---- */

bool fencer_may_be_fencing(struct fencer *f, const char *node)
{
    assert_string_equal(node, "node2");
    return f->is_busy;
}

char *fencer_read_metadata(struct fencer *f, const char *agent)
{
    assert_string_equal(agent, "fence_power");
    return g_strdup_printf("<resource-agent><actions><action name='on' automatic='%d'/><action "
                           "name='off'/>%s</actions></resource-agent>",
                           f->is_automatic, f->resets ? "<action name='reboot'/>" : "");
}

enum outcome { DONE, FAILED, CONFIRMED };

static void say(const char *action, const char *node, enum outcome outcome)
{
    struct fencing_event e = {.node = node,
                              .action = action,
                              .has_succeeded = outcome != FAILED,
                              .is_manual = outcome == CONFIRMED};
    fencing_proofs_event(t.proofs, &e);
}

/* ---- the tests ---- */

static int setup(void **state)
{
    (void)state;
    memset(&t, 0, sizeof(t));
    t.fencer.resets = true;
    xmlDoc *doc = xmlReadMemory(CIB, sizeof(CIB) - 1, NULL, NULL, 0);
    t.snapshot.tree = xmlDocGetRootElement(doc);
    assert_int_equal(cib_state_create(t.snapshot.tree, 0, &t.snapshot.state), 0);
    t.proofs = fencing_proofs_create(&t.snapshot, NULL);
    fencing_proofs_connected(t.proofs, &t.fencer);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    fencing_proofs_destroy(t.proofs);
    cib_state_destroy(t.snapshot.state);
    xmlFreeDoc(t.snapshot.tree->doc);
    return 0;
}

static void mark(void)
{
    fencing_proofs_mark(t.proofs, "2", 6); /* only the last number counts */
    fencing_proofs_mark(t.proofs, "2", 7);
    while (!t.marked)
        g_main_context_iteration(NULL, TRUE);
    assert_int_equal(t.number, 7);
    assert_false(t.fenced);
}

static void a_reset_after_the_mark_is_proof(void **state)
{
    static const char *const actions[] = {"reboot", "off"};
    (void)state;
    for (size_t i = 0; i < 2; i++) {
        mark();
        say("on", "node2", DONE);
        say(actions[i], "node1", DONE);
        say(actions[i], "node2", FAILED);
        assert_false(t.fenced);
        say(actions[i], "NODE2", DONE);
        assert_true(t.fenced);
        t.marked = t.fenced = false;
    }
}

/* A device can be late with the answer for an earlier loss. */
static void a_reset_before_the_mark_is_none(void **state)
{
    (void)state;
    t.fencer.is_busy = true;
    fencing_proofs_mark(t.proofs, "2", 7);
    for (int i = 0; i < 5; i++)
        g_main_context_iteration(NULL, TRUE);
    say("reboot", "node2", DONE);
    assert_false(t.marked || t.fenced);
    t.fencer.is_busy = false;
    while (!t.marked)
        g_main_context_iteration(NULL, TRUE);
    assert_false(t.fenced);
}

/* The node runs on behind it. */
static void a_device_that_cuts_off_proves_nothing(void **state)
{
    (void)state;
    t.fencer.is_automatic = true;
    t.fencer.resets = false;
    mark();
    say("off", "node2", DONE);
    assert_false(t.fenced);
    say("off", "node2", CONFIRMED);
    assert_true(t.fenced);
}

static void a_lost_connection_takes_the_proof_along(void **state)
{
    (void)state;
    mark();
    say("reboot", "node2", DONE);
    assert_true(t.fenced);
    fencing_proofs_connected(t.proofs, NULL);
    assert_false(t.marked || t.fenced);
    fencing_proofs_connected(t.proofs, &t.fencer);
    while (!t.marked)
        g_main_context_iteration(NULL, TRUE);
    assert_false(t.fenced);
}

int main(void)
{
#define CASE(f) cmocka_unit_test_setup_teardown(f, setup, teardown)
    const struct CMUnitTest tests[] = {
        CASE(a_reset_after_the_mark_is_proof),
        CASE(a_reset_before_the_mark_is_none),
        CASE(a_device_that_cuts_off_proves_nothing),
        CASE(a_lost_connection_takes_the_proof_along),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
