/* SPDX-License-Identifier: MIT */
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "pacemaker-adapter/watch/fence_query.h"

#include <glib/gstdio.h>
#include <libxml/parser.h>

#include "support/test.h"

/* A script stands for stonith_admin. It notes its questions, lists only node1, and fails while the
 * file "silent" exists. */

#define TOOL                                                                                       \
    "#!/bin/sh\n"                                                                                  \
    "printf '%s ' ${1#--list-targets=} >>asked\n"                                                  \
    "[ ! -e silent ] || exit 1\n"                                                                  \
    "echo '<pacemaker-result><list><item>node1</item></list></pacemaker-result>'\n"
#define UP "in_ccm='true' crmd='online' join='member' expected='member'"
#define OFF "in_ccm='false' crmd='offline' join='down' expected='down'"
#define LOST "in_ccm='false' crmd='offline' join='down' expected='member'"
#define MINUTE_MS 60000

static struct cluster_snapshot snapshot;
static struct fence_query *query;
static char *folder;
static int64_t clock_ms;
static int change_count;

void cib_connection_update(struct cib_connection *)
{
}

static void on_answers_changed(void *)
{
    change_count++;
}

static void forget_cib(void)
{
    cib_state_destroy(TAKE_PTR(snapshot.state));
    xmlFreeDoc(snapshot.tree ? TAKE_PTR(snapshot.tree)->doc : NULL);
}

static void set_cib(const char *parameter, const char *second_node)
{
    g_autofree char *text = g_strdup_printf(
        "<cib have-quorum='1' dc-uuid='1'><configuration><crm_config/><nodes>"
        "<node id='1' uname='node1'/><node id='2' uname='node2'/></nodes><resources>"
        "<primitive id='power' class='stonith' type='fence_power'><instance_attributes id='a'>"
        "<nvpair id='b' name='%s' value='status'/></instance_attributes></primitive></resources>"
        "<constraints/></configuration><status><node_state id='1' uname='node1' " UP "/>"
        "<node_state id='2' uname='node2' %s/></status></cib>",
        parameter, second_node);
    forget_cib();
    snapshot.tree = xmlDocGetRootElement(xmlReadMemory(text, (int)strlen(text), NULL, NULL, 0));
    assert_int_equal(cib_state_create(snapshot.tree, 1, &snapshot.state), 0);
}

/* Lets the time pass, and checks about which devices the fencer is asked then. Questions are
 * expected only where their answers are news, because nothing else tells their end. */
static void expect_questions(int minutes, const char *devices, const char *answers)
{
    const int changes_before = change_count;
    adapter_set_clock(clock_ms += minutes * MINUTE_MS);
    assert_true(g_file_set_contents("asked", "", 0, NULL));
    fence_query_update(query);
    while (*devices && change_count == changes_before)
        g_main_context_iteration(NULL, TRUE);
    /* The process has no child, so no other question is under way. */
    assert_int_equal(waitid(P_ALL, 0, &(siginfo_t){0}, WEXITED | WNOHANG | WNOWAIT), -1);
    assert_false(fence_query_is_awaited(query));

    g_autofree char *asked = NULL;
    assert_true(g_file_get_contents("asked", &asked, NULL, NULL));
    assert_string_equal(g_strchomp(asked), devices);
    char *got = json_dumps(fence_query_answers(query), JSON_COMPACT | JSON_SORT_KEYS);
    assert_string_equal(g_strdelimit(got, "\"", '\''), answers);
    free(got);
}

#define LISTED "{'power':['node1']}"
#define UNKNOWN "{'power':null}"

static void test_only_a_change_of_devices_or_nodes_is_asked_about(void **)
{
    set_cib("ip", OFF);
    expect_questions(0, "power", LISTED);
    expect_questions(59, "", LISTED);
    set_cib("ip", UP);
    expect_questions(0, "power", LISTED);
    set_cib("port", UP);
    expect_questions(0, "power", LISTED);
    set_cib("port", OFF);
    expect_questions(0, "", LISTED);
    set_cib("pcmk_host_check", UP);
    expect_questions(0, "", UNKNOWN);
    set_cib("pcmk_host_list", UP);
    expect_questions(0, "", "{}");
}

static void test_nothing_is_asked_before_a_fencing(void **)
{
    set_cib("ip", LOST);
    expect_questions(0, "", UNKNOWN);
    set_cib("ip", UP);
    expect_questions(0, "power", LISTED);
    set_cib("ip", LOST);
    expect_questions(120, "", LISTED);
}

static void test_a_silent_device_is_asked_again_after_a_minute(void **)
{
    assert_true(g_file_set_contents("silent", "", 0, NULL));
    set_cib("ip", UP);
    expect_questions(0, "power", UNKNOWN);
    assert_int_equal(unlink("silent"), 0);
    expect_questions(0, "", UNKNOWN);
    expect_questions(1, "power", LISTED);
}

static int create_query(void **)
{
    adapter_set_clock(clock_ms = MINUTE_MS);
    query = fence_query_create(&snapshot, NULL, on_answers_changed, NULL);
    return 0;
}

static int destroy_query(void **)
{
    fence_query_destroy(query);
    forget_cib();
    return 0;
}

static int install_tool(void **)
{
    folder = g_dir_make_tmp("clusport-fencer-XXXXXX", NULL);
    return !folder || chdir(folder) < 0 || !g_file_set_contents("stonith_admin", TOOL, -1, NULL) ||
           g_chmod("stonith_admin", 0755) < 0 || !g_setenv("PATH", folder, TRUE);
}

static int remove_tool(void **)
{
    g_autofree char *path = folder;
    return unlink("stonith_admin") < 0 || unlink("asked") < 0 || rmdir(path) < 0;
}

#define QUERY_TEST(test) cmocka_unit_test_setup_teardown(test, create_query, destroy_query)

int main(void)
{
    const struct CMUnitTest tests[] = {
        QUERY_TEST(test_only_a_change_of_devices_or_nodes_is_asked_about),
        QUERY_TEST(test_nothing_is_asked_before_a_fencing),
        QUERY_TEST(test_a_silent_device_is_asked_again_after_a_minute),
    };
    return cmocka_run_group_tests(tests, install_tool, remove_tool);
}
