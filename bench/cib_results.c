/* SPDX-License-Identifier: MIT */
#include <glib-unix.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include <crm/cib.h>

/* Runs on a cluster node, for scale.py. Prints "ready", and then a line for each successful start or stop that the CIB announces:
 * the microseconds of the monotonic clock, and the operation's key, such as "web_start_0". It ends with its input. */

static bool has_attribute(xmlNode *element, const char *name, const char *value)
{
    const xmlAttr *a = xmlHasProp(element, (const xmlChar *)name);
    return a && a->children && strcmp((const char *)a->children->content, value) == 0;
}

static void print_results(xmlNode *element, int64_t at)
{
    if (has_attribute(element, "rc-code", "0") && (has_attribute(element, "operation", "start") ||
                                                   has_attribute(element, "operation", "stop"))) {
        xmlChar *key = xmlGetProp(element, (const xmlChar *)"operation_key");
        printf("%" PRId64 " %s\n", at, key ? (const char *)key : "?");
        xmlFree(key);
    }
    for (xmlNode *n = xmlFirstElementChild(element); n; n = xmlNextElementSibling(n))
        print_results(n, at);
}

static void on_patch(const char *, xmlNode *message)
{
    print_results(message, g_get_monotonic_time());
}

static gboolean on_input(int, GIOCondition, void *loop)
{
    g_main_loop_quit(loop);
    return G_SOURCE_REMOVE;
}

int main(void)
{
    cib_t *cib = cib_new();
    if (!cib || cib->cmds->signon(cib, "bench", cib_command) < 0 ||
        cib->cmds->add_notify_callback(cib, "cib_diff_notify", on_patch) < 0) {
        fputs("cib_results: Pacemaker does not answer\n", stderr);
        return 1;
    }
    setvbuf(stdout, NULL, _IOLBF, 0);
    puts("ready");
    g_autoptr(GMainLoop) loop = g_main_loop_new(NULL, FALSE);
    g_unix_fd_add(STDIN_FILENO, G_IO_IN | G_IO_HUP, on_input, loop);
    g_main_loop_run(loop);
    return 0;
}
