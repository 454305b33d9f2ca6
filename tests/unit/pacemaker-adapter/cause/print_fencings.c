/* SPDX-License-Identifier: MIT */
#include <stdio.h>

#include "pacemaker-adapter/cause/timeline.h"
#include "pacemaker-adapter/io/scheduler.h"

#include <crm/common/logging.h>

/* Prints the reasons that the report `fenced` would give, for compare-fencings: print_fencings CIB. The CIB takes the same way
 * as in the adapter, through the timeline and the scheduler. */

static void on_fencings_simulated(struct scheduler_result *result, void *loop)
{
    GHashTableIter i;
    void *node, *reason;
    if (result->transition) {
        g_hash_table_iter_init(&i, result->transition->fenced);
        while (g_hash_table_iter_next(&i, &node, &reason))
            printf("%s\t%s\n", (const char *)node, reason ? (const char *)reason : "");
    }
    g_main_loop_quit(loop);
}

int main(int argc, char *argv[])
{
    crm_log_preinit("print_fencings", 0, NULL); /* this prepares the XML functions of Pacemaker */
    xmlDoc *doc = argc == 2 ? xmlReadFile(argv[1], NULL, XML_PARSE_NONET) : NULL;
    if (!doc)
        return 2;
    static const struct cluster_timing timing;
    struct timeline *t = timeline_create(&timing);
    g_autoptr(GMainLoop) loop = g_main_loop_new(NULL, FALSE);
    const struct scheduler_options options = {.time = time(NULL), .explains = true};
    timeline_add_cib(t, xmlDocGetRootElement(doc), options.time);
    xmlNode *cib = timeline_rebuild(t, timeline_last(t));
    const bool is_started = cib && scheduler_run(cib->doc, options, on_fencings_simulated, loop);
    if (is_started)
        g_main_loop_run(loop);
    timeline_free_cib(cib);
    timeline_destroy(t);
    xmlFreeDoc(doc);
    return !is_started;
}
