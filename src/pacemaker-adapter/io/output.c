/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/io/output.h"

#include <errno.h>
#include <glib-unix.h>
#include <stdlib.h>
#include <unistd.h>

struct report_output {
    GString *waiting;
    guint source;
    void (*drained)(void *context);
    void *context;
};

struct report_output *report_output_create(void (*drained)(void *context), void *context)
{
    struct report_output *o = g_new0(struct report_output, 1);
    o->waiting = g_string_new(NULL);
    o->drained = drained;
    o->context = context;
    g_unix_set_fd_nonblocking(STDOUT_FILENO, TRUE, NULL);
    return o;
}

void report_output_destroy(struct report_output *o)
{
    if (!o)
        return;
    if (o->source)
        g_source_remove(o->source);
    g_string_free(o->waiting, TRUE);
    g_free(o);
}

/* Exits if the output is closed, because then the service has ended. */
static void write_waiting_output(struct report_output *o)
{
    while (o->waiting->len > 0) {
        ssize_t n = write(STDOUT_FILENO, o->waiting->str, o->waiting->len);
        if (n < 0 && errno == EINTR)
            continue;
        if (n < 0 && errno == EAGAIN)
            return;
        if (n < 0)
            exit(0);
        g_string_erase(o->waiting, 0, n);
    }
}

static gboolean on_output_writable(int, GIOCondition, void *output)
{
    struct report_output *o = output;
    write_waiting_output(o);
    if (o->waiting->len > 0)
        return G_SOURCE_CONTINUE;
    o->source = 0;
    o->drained(o->context);
    return G_SOURCE_REMOVE;
}

void report_output_line(struct report_output *o, json_t *line)
{
    char *text = json_dumps(line, JSON_COMPACT);
    json_decref(line);
    if (!text)
        abort();
    g_string_append(o->waiting, text);
    g_string_append_c(o->waiting, '\n');
    free(text);
    write_waiting_output(o);
    if (o->waiting->len > 0 && !o->source)
        o->source = g_unix_fd_add(STDOUT_FILENO, G_IO_OUT, on_output_writable, o);
}

bool report_output_is_busy(const struct report_output *o)
{
    return o->waiting->len > 0;
}
