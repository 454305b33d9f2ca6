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
    fprintf(p->out, "# HELP %.*s %s\n# TYPE %.*s %s\n", length, name, help, length, name, type);
}

void metrics_put_sample(const struct metrics_page *p, const char *name, double value, ...)
{
    char before = '{';
    va_list labels;
    fputs(name, p->out);
    va_start(labels, value);
    for (const char *label, *text; (label = va_arg(labels, const char *));) {
        text = va_arg(labels, const char *);
        if (!*text)
            continue;
        fprintf(p->out, "%c%s=\"", before, label);
        for (; *text; text++)
            if (*text == '\n')
                fputs("\\n", p->out);
            else
                fprintf(p->out, *text == '"' || *text == '\\' ? "\\%c" : "%c", *text);
        fputc('"', p->out);
        before = ',';
    }
    va_end(labels);
    fprintf(p->out, "%s %.15g\n", before == ',' ? "}" : "", value);
}
