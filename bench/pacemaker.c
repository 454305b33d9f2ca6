/* SPDX-License-Identifier: MIT */
#include <fcntl.h>
#include <glib-unix.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/inotify.h>
#include <unistd.h>

#include <clusport.h>
#include <crm/cib.h>

/* pacemaker FOLDER COUNT BURST: runs on a cluster node. Sets a node attribute COUNT times, and notes when each of four
 * observers has the new value: a program that has the CIB's notifications, one that waits at a notification port, an
 * alert agent that writes to FOLDER/alerts, and crm_mon, which writes FOLDER/crm_mon.html. Then BURST changes at once. */

enum observer { AT_CIB, AT_PORT, AT_ALERT, AT_CRM_MON, OBSERVERS };

#define ATTRIBUTE "bench"
#define LIMIT_S 120

static const char *const names[] = {"Pacemaker's notification", "notification port", "alert agent",
                                    "crm_mon"};

static struct {
    int count, current; /* changes */
    unsigned have;      /* bits: observers that have the current value */
    int64_t *at[OBSERVERS];
    const char *crm_mon;
    GMainLoop *loop;
    int64_t burst_began, burst_notified;
    int burst;
} bench;

static int64_t now_us(void)
{
    return g_get_monotonic_time();
}

static void fail(const char *what)
{
    fprintf(stderr, "pacemaker: %s\n", what);
    exit(1);
}

/* The number in "bench-17", or -1. */
static int find_value(const char *text)
{
    const char *found = text ? strstr(text, ATTRIBUTE "-") : NULL;
    return found ? atoi(found + strlen(ATTRIBUTE "-")) : -1;
}

/* ---- changes ---- */

static void set_attribute(void)
{
    char value[32];
    snprintf(value, sizeof(value), ATTRIBUTE "-%d", bench.current);
    char *argv[] = {"attrd_updater", "--name", ATTRIBUTE, "--update", value, NULL};
    if (!g_spawn_async(NULL, argv, NULL, G_SPAWN_SEARCH_PATH | G_SPAWN_STDOUT_TO_DEV_NULL, NULL,
                       NULL, NULL, NULL))
        fail("attrd_updater cannot run");
}

static void note(enum observer who, int value, int64_t at)
{
    if (value != bench.current || bench.have & 1u << who)
        return;
    bench.at[who][value] = at;
    bench.have |= 1u << who;
    if (bench.have != (1u << OBSERVERS) - 1)
        return;
    bench.have = 0;
    if (++bench.current == bench.count)
        g_main_loop_quit(bench.loop);
    else
        set_attribute();
}

/* ---- observers ---- */

static void on_patch(const char *, xmlNode *message)
{
    int64_t at = now_us();
    xmlBuffer *text = xmlBufferCreate();
    xmlNodeDump(text, message->doc, message, 0, 0);
    int value = find_value((const char *)xmlBufferContent(text));
    xmlBufferFree(text);
    if (bench.burst && !bench.burst_began)
        bench.burst_began = at;
    if (bench.burst)
        bench.burst_notified = at;
    else
        note(AT_CIB, value, at);
}

struct seen {
    int value;
    int64_t at;
};

static gboolean on_port(void *context)
{
    struct seen *s = context;
    if (!bench.burst)
        note(AT_PORT, s->value, s->at);
    else if (s->value == bench.burst) {
        printf("%d changes at once: Pacemaker told of them for %.0f ms, the port had the last %.1f "
               "ms later\n",
               bench.burst, (bench.burst_notified - bench.burst_began) / 1e3,
               (s->at - bench.burst_notified) / 1e3);
        g_main_loop_quit(bench.loop);
    }
    free(s);
    return G_SOURCE_REMOVE;
}

/* Properties come as a list of UTF-16 or UTF-32 texts. */
static int value_in(const CLUSPORT_VALUE *v)
{
    const WCHAR *texts = v->pData;
    char plain[4096];
    size_t size = 0;
    for (size_t i = 0; i < v->cbData / sizeof(WCHAR) && size < sizeof(plain) - 1; i++)
        if (texts[i] > 0 && texts[i] < 128)
            plain[size++] = (char)texts[i];
    plain[size] = '\0';
    return find_value(plain);
}

static void *wait_at_port(void *port)
{
    CLUSPORT_NOTIFICATION *n;
    while (ClusportGetNotification(port, INFINITE, &n) == ERROR_SUCCESS) {
        struct seen *s = malloc(sizeof(*s));
        if (!s)
            fail("out of memory");
        *s = (struct seen){.at = now_us(), .value = value_in(&n->NewValue)};
        ClusportFreeNotification(n);
        g_idle_add_full(G_PRIORITY_HIGH, on_port, s, NULL);
    }
    return NULL;
}

static gboolean on_alert(int fd, GIOCondition, void *)
{
    char text[256] = "";
    int64_t at = now_us();
    if (read(fd, text, sizeof(text) - 1) > 0)
        note(AT_ALERT, find_value(text), at);
    return G_SOURCE_CONTINUE;
}

static gboolean on_crm_mon(int fd, GIOCondition, void *)
{
    char events[4096];
    gchar *text = NULL;
    int64_t at = now_us();
    if (read(fd, events, sizeof(events)) > 0 &&
        g_file_get_contents(bench.crm_mon, &text, NULL, NULL))
        note(AT_CRM_MON, find_value(text), at);
    g_free(text);
    return G_SOURCE_CONTINUE;
}

static gboolean on_timeout(void *)
{
    for (int i = 0; i < OBSERVERS; i++)
        if (!(bench.have & 1u << i))
            fprintf(stderr, "pacemaker: %s has not seen change %d\n", names[i], bench.current);
    exit(1);
}

/* ---- results ---- */

static int compare(const void *a, const void *b)
{
    const int64_t x = *(const int64_t *)a, y = *(const int64_t *)b;
    return (x > y) - (x < y);
}

static void print_delays(void)
{
    for (int who = AT_PORT; who < OBSERVERS; who++) {
        int64_t *delays = bench.at[who];
        for (int i = 0; i < bench.count; i++)
            delays[i] -= bench.at[AT_CIB][i];
        qsort(delays, (size_t)bench.count, sizeof(*delays), compare);
        printf("%-20s p50 %8.1f ms, p90 %8.1f ms after Pacemaker's notification\n", names[who],
               delays[bench.count / 2] / 1e3, delays[bench.count * 9 / 10] / 1e3);
    }
}

static void burst(cib_t *cib)
{
    bench.have = 0;
    for (int i = 1; i <= bench.burst; i++) {
        char text[256];
        snprintf(
            text, sizeof(text),
            "<nodes><node id='1'><instance_attributes id='nodes-1'><nvpair id='burst' name='burst' "
            "value='" ATTRIBUTE "-%d'/></instance_attributes></node></nodes>",
            i);
        xmlDoc *change = xmlReadMemory(text, (int)strlen(text), NULL, NULL, 0);
        if (cib->cmds->modify(cib, "nodes", xmlDocGetRootElement(change), cib_can_create) < 0)
            fail("the CIB cannot be changed");
        xmlFreeDoc(change);
    }
    g_main_loop_run(bench.loop);
}

int main(int argc, char *argv[])
{
    if (argc != 4)
        fail("FOLDER COUNT BURST");
    g_autofree char *alerts = g_strdup_printf("%s/alerts", argv[1]);
    g_autofree char *crm_mon = g_strdup_printf("%s/crm_mon.html", argv[1]);
    bench.crm_mon = crm_mon;
    bench.count = atoi(argv[2]);
    bench.loop = g_main_loop_new(NULL, FALSE);
    for (int i = 0; i < OBSERVERS; i++)
        bench.at[i] = g_new0(int64_t, (gsize)bench.count);

    HCLUSTER cluster = OpenCluster(NULL);
    const CLUSPORT_FILTER filter = {.cbSize = sizeof(filter), .pszKinds = "node.private-property"};
    HCHANGE port = NULL;
    if (!cluster || ClusportCreatePort(cluster, &filter, 1, NULL, &port) != ERROR_SUCCESS)
        fail("clusportd does not answer");
    g_thread_unref(g_thread_new("port", wait_at_port, port));

    cib_t *cib = cib_new();
    if (!cib || cib->cmds->signon(cib, "bench", cib_command) < 0 ||
        cib->cmds->add_notify_callback(cib, "cib_diff_notify", on_patch) < 0)
        fail("Pacemaker does not answer");
    int fifo = open(alerts, O_RDWR | O_NONBLOCK | O_CLOEXEC), files = inotify_init1(IN_CLOEXEC);
    if (fifo < 0 || inotify_add_watch(files, argv[1], IN_MODIFY | IN_MOVED_TO) < 0)
        fail("FOLDER lacks the alerts");
    g_unix_fd_add(fifo, G_IO_IN, on_alert, NULL);
    g_unix_fd_add(files, G_IO_IN, on_crm_mon, NULL);
    g_timeout_add_seconds(LIMIT_S + (guint)bench.count * 5, on_timeout, NULL);
    if (bench.count > 0) {
        set_attribute();
        g_main_loop_run(bench.loop);
        print_delays();
    }
    bench.burst = atoi(argv[3]);
    if (bench.burst > 0)
        burst(cib);
    return 0;
}
