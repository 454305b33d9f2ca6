/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/adapter.h"

#include <errno.h>
#include <glib-unix.h>
#include <malloc.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <crm/common/logging.h>

#include "base/error.h"
#include "base/log.h"
#include "pacemaker-adapter/cib_connection.h"
#include "pacemaker-adapter/corosync.h"
#include "pacemaker-adapter/fencer.h"
#include "pacemaker-adapter/fencing_proof.h"
#include "pacemaker-adapter/output.h"
#include "pacemaker-adapter/report/report.h"
#include "pacemaker-adapter/running.h"

/* The adapter connects Pacemaker's libraries with the service. README.md describes its protocol. */

struct adapter_input {
    struct adapter *a;
    GMainLoop *loop;
    GString *line;
};

const struct cib_object *adapter_find(const struct adapter *a, const char *id)
{
    return objects_find(a->objects, id);
}

bool adapter_recovers(const struct adapter *a, const struct cib_resource *r)
{
    return objects_recovers(a->objects, a->state, r);
}

void report_answer(struct adapter *a, int64_t request, uint32_t code, const char *reason)
{
    report_output_line(a->output, json_pack("{s:s, s:I, s:I, s:s}", "report", "answer", "request",
                                            (json_int_t)request, "code", (json_int_t)code, "reason",
                                            reason ? reason : ""));
}

/* Handles a command that is not a request: it has no answer, and does not need Pacemaker. Returns whether `in` was one. */
static bool handle_plain_command(struct adapter *a, const json_t *in)
{
    const char *command = json_string_value(json_object_get(in, "command"));
    const char *node = json_string_value(json_object_get(in, "node"));
    const char *instance = json_string_value(json_object_get(in, "instance"));
    const char *what = json_string_value(json_object_get(in, "what"));
    if (command && strcmp(command, "report") == 0)
        cib_connection_repeat(a->link);
    else if (command && node && strcmp(command, "mark") == 0)
        fencing_proofs_mark(a->proofs, node, json_integer_value(json_object_get(in, "mark")));
    else if (command && instance && what && strcmp(command, "lost") == 0)
        running_lost(a->running, instance, json_integer_value(json_object_get(in, "stay")), what,
                     json_is_true(json_object_get(in, "recover")));
    else if (command && instance && strcmp(command, "back") == 0)
        running_back(a->running, instance);
    else /* services up to release f1a4014b send these, which would change what Pacemaker does */
        return command && (strcmp(command, "check") == 0 || strcmp(command, "fence") == 0);
    return true;
}

static void handle_input_line(struct adapter *a, const char *line)
{
    json_t *request = json_loads(line, 0, NULL);
    bool is_done = handle_plain_command(a, request);
    if (!is_done)
        cib_connection_update(a->link);
    if (is_done || a->tree) {
        json_decref(request);
        if (!is_done)
            request_handle(a, line);
        return;
    }
    report_answer(a, json_integer_value(json_object_get(request, "request")),
                  ERR_CLUSTER_NODE_NOT_READY, cib_connection_trouble(a->link));
    json_decref(request);
}

static gboolean on_standard_input(int fd, GIOCondition condition, void *input)
{
    struct adapter_input *in = input;
    char buffer[65536], *end;
    (void)condition;
    ssize_t n = read(fd, buffer, sizeof(buffer));
    if (n < 0 && (errno == EAGAIN || errno == EINTR))
        return G_SOURCE_CONTINUE;
    if (n <= 0) {
        g_main_loop_quit(in->loop);
        return G_SOURCE_REMOVE;
    }
    g_string_append_len(in->line, buffer, n);
    while ((end = memchr(in->line->str, '\n', in->line->len))) {
        g_autofree char *line = g_strndup(in->line->str, (gsize)(end - in->line->str));
        g_string_erase(in->line, 0, end - in->line->str + 1);
        handle_input_line(in->a, line);
    }
    return G_SOURCE_CONTINUE;
}

static void on_output_drained(void *adapter)
{
    const struct adapter *a = adapter;
    cib_connection_refresh(a->link);
}

int main(int argc, char *argv[])
{
    struct adapter a = {.protocol = argc == 2 && strcmp(argv[1], "--protocol=2") == 0 ? 2 : 1};
    struct adapter_input in = {.a = &a};
    if (argc > 1 && a.protocol == 1) {
        puts("Usage: clusport-pacemaker [--protocol=2]\n\n"
             "clusportd --engine pacemaker starts this program. By hand, as root on a cluster "
             "node, it\n"
             "prints what it sees: clusport-pacemaker | jq .");
        return strcmp(argv[1], "--help") == 0 ? 0 : 2;
    }
    /* Each change needs some megabytes for a moment. Getting them from the kernel again would take half of its time. */
    mallopt(M_TRIM_THRESHOLD, 64 << 20);
    crm_log_init("clusport-pacemaker", 3, FALSE, FALSE, 0, NULL, TRUE); /* errors go to syslog */
    in.line = g_string_new(NULL);
    in.loop = g_main_loop_new(NULL, FALSE);
    a.objects = objects_create();
    a.output = report_output_create(on_output_drained, &a);
    a.running = running_create(&a);
    a.link = cib_connection_create(&a);
    a.corosync = corosync_monitor_create(&a);
    a.proofs = fencing_proofs_create(&a);
    a.fencer = fencer_create(&a);
    g_unix_fd_add(STDIN_FILENO, G_IO_IN | G_IO_HUP, on_standard_input, &in);
    g_main_loop_run(in.loop);
    fencer_destroy(a.fencer);
    fencing_proofs_destroy(a.proofs);
    corosync_monitor_destroy(a.corosync);
    cib_connection_destroy(a.link);
    running_destroy(a.running);
    report_output_destroy(a.output);
    objects_destroy(a.objects);
    g_main_loop_unref(in.loop);
    g_string_free(in.line, TRUE);
    return 0;
}
