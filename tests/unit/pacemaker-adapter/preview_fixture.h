/* SPDX-License-Identifier: MIT */
#ifndef TESTS_UNIT_PACEMAKER_ADAPTER_PREVIEW_FIXTURE_H
#define TESTS_UNIT_PACEMAKER_ADAPTER_PREVIEW_FIXTURE_H

#include "pacemaker-adapter/adapter.h"
#include "requests_fixture.h"

/* The configurations and the check that the tests of previews share. */

#define ON(resource, node, score)                                                                  \
    "<rsc_location id='" resource "-" node "' rsc='" resource "' node='" node "' score='" score    \
    "'/>"
#define LIKES(resource, node) ON(resource, node, "5")
#define BANNED(resource, node) ON(resource, node, "-INFINITY")
#define ONLY_ON_2(resource) BANNED(resource, "node1") BANNED(resource, "node3")
#define APART "<rsc_colocation id='apart' rsc='app' with-rsc='db' score='-INFINITY'/>"
#define DB_THEN_APP "<rsc_order id='order' first='db' then='app'/>"
#define STICKY_DB DUMMY("db", OPTION("resource-stickiness", "100"))
/* In newer versions of Pacemaker a critical resource keeps its partner away from its only node. */
#define YIELDING_APP DUMMY("app", OPTION("critical", "false"))
#define PAIR "<group id='pair'>" DB APP "</group>"
#define CLONE(options) "<clone id='all'>" options DB "</clone>"
#define PROMOTABLE OPTION("promotable", "true")
#define REPLICAS(provider, type)                                                                   \
    "<clone id='all'>" PROMOTABLE "<primitive id='db' class='ocf' provider='" provider             \
    "' type='" type "'/></clone>"
#define POWER "<primitive id='power' class='stonith' type='fence_dummy'/>"
#define THEN "},'then':{"
#define DRAIN_2 "'command':'pause','node':'node2','drain':true"

/* Expects actions such as "move web/site node1>node2", with "!" after an unasked one. A demotion's
 * old successor and a start's last primary follow in brackets. A preview must leave the CIB
 * alone. */
static inline void expect_preview(struct cluster *c, const char *request, const char *wanted)
{
    g_autofree char *before = NULL, *after = NULL;
    g_autoptr(GString) found = g_string_new(NULL);
    const json_t *a;
    size_t i;
    assert_true(g_file_get_contents(c->cib, &before, NULL, NULL));
    EXPECT(ERR_SUCCESS, c, "'command':'preview','of':{%s}", request);
    assert_true(g_file_get_contents(c->cib, &after, NULL, NULL));
    assert_string_equal(before, after);
    assert_true(json_is_array(json_object_get(c->result, "actions")));
    json_array_foreach (json_object_get(c->result, "actions"), i, a) {
        g_string_append_printf(
            found, "%s%s %s/%s %s>%s%s", i ? ", " : "", json_text_field(a, "action"),
            json_text_field(a, "group"), json_text_field(a, "resource"), json_text_field(a, "from"),
            json_text_field(a, "to"), json_is_true(json_object_get(a, "unasked")) ? "!" : "");
        const json_t *successor = json_object_get(a, "old_successor");
        if (successor)
            g_string_append_printf(found, " [%s]", json_text_field(successor, "resource"));
        if (json_object_get(a, "last_primary"))
            g_string_append_printf(found, " [%s]", json_text_field(a, "last_primary"));
    }
    assert_string_equal(found->str, wanted);
}

#endif
