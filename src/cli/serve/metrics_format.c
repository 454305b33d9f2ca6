/* SPDX-License-Identifier: MIT */
#include "cli/serve/metrics_format.h"

#include <stdarg.h>
#include <string.h>

/* OpenMetrics names a counter without _total in these lines. */
void metrics_put_header(const struct metrics_page *p, const char *name, const char *type,
                        const char *help)
{
    bool is_counter = strcmp(type, "counter") == 0;
    int length = (int)(strlen(name) - (p->is_openmetrics && is_counter ? strlen("_total") : 0));
    buffer_printf(p->out, "# HELP %.*s %s\n# TYPE %.*s %s\n", length, name, help, length, name,
                  type);
}

static void put_metric_text(struct buffer *out, const char *text)
{
    buffer_append(out, text, strlen(text));
}

static void put_label_value(struct buffer *out, const char *text)
{
    for (;; text++) {
        const size_t plain = strcspn(text, "\n\"\\");
        buffer_append(out, text, plain);
        text += plain;
        if (!*text)
            return;
        buffer_append(out, (char[]){'\\', *text == '\n' ? 'n' : *text}, 2);
    }
}

void metrics_put_sample(const struct metrics_page *p, const char *name, double value, ...)
{
    struct buffer *out = p->out;
    char before = '{';
    va_list labels;
    put_metric_text(out, name);
    va_start(labels, value);
    for (const char *label, *text; (label = va_arg(labels, const char *));) {
        text = va_arg(labels, const char *);
        if (!*text)
            continue;
        buffer_append(out, &before, 1);
        put_metric_text(out, label);
        put_metric_text(out, "=\"");
        put_label_value(out, text);
        put_metric_text(out, "\"");
        before = ',';
    }
    va_end(labels);
    if (before == ',')
        put_metric_text(out, "}");
    if (value == 0 || value == 1) /* as nearly all are */
        buffer_append(out, value == 0 ? " 0\n" : " 1\n", 3);
    else
        buffer_printf(out, " %.15g\n", value);
}
