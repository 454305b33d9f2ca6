/* SPDX-License-Identifier: MIT */
#include "cli/serve/metrics_format.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "cli/text/text.h"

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

/* `*before` is '{' until there is a label. */
static void put_metric_label(struct buffer *out, char *before, const char *label, const char *text)
{
    if (!*text)
        return;
    buffer_append(out, before, 1);
    put_metric_text(out, label);
    put_metric_text(out, "=\"");
    put_label_value(out, text);
    put_metric_text(out, "\"");
    *before = ',';
}

/* Ends a line as " %.15g\n" does. Nearly all values are counts or milliseconds, for which printf()
 * would take longer than the rest of their line. */
static void put_metric_value(struct buffer *out, double value)
{
    uint64_t rest = value >= 0 && value < 1e12 ? (uint64_t)(value * 1000 + 0.5) : 0;
    if ((double)rest / 1000 != value) {
        buffer_printf(out, " %.15g\n", value);
        return;
    }
    char text[24], *const end = text + sizeof(text), *at = end;
    int decimals = 3;
    for (; decimals > 0 && rest % 10 == 0; decimals--)
        rest /= 10;
    *--at = '\n';
    do {
        *--at = (char)('0' + rest % 10);
        if (--decimals == 0)
            *--at = '.';
    } while ((rest /= 10) > 0 || decimals >= 0);
    *--at = ' ';
    buffer_append(out, at, (size_t)(end - at));
}

void metrics_put_sample(const struct metrics_page *p, const char *name, double value, ...)
{
    char before = '{';
    va_list labels;
    put_metric_text(p->out, name);
    va_start(labels, value);
    for (const char *label; (label = va_arg(labels, const char *));)
        put_metric_label(p->out, &before, label, va_arg(labels, const char *));
    va_end(labels);
    if (before == ',')
        put_metric_text(p->out, "}");
    put_metric_value(p->out, value);
}

struct labelled_rows labelled_rows_make(const struct status_rows *rows, const char *object)
{
    struct labelled_rows l = {.rows = *rows,
                              .starts = or_exit(calloc(rows->count + 1, sizeof(size_t)))};
    for (size_t i = 0; i < rows->count; i++) {
        char before = '{';
        put_metric_label(&l.labels, &before, object, rows->items[i].name);
        put_metric_label(&l.labels, &before, "group", rows->items[i].parent);
        l.starts[i + 1] = l.labels.size;
    }
    or_exit(buffer_failed(&l.labels) ? NULL : &l);
    return l;
}

void labelled_rows_fini(struct labelled_rows *l)
{
    buffer_fini(&l->labels);
    free(l->starts);
}

struct metrics_column metrics_column_make(const struct metrics_page *p, const char *name,
                                          const struct labelled_rows *rows, const char *label,
                                          const char *value)
{
    struct metrics_column c = {p->out, rows, strlen(name), .end = "}"};
    PRE(c.name_size < sizeof(c.name));
    memcpy(c.name, name, c.name_size);
    if (label)
        snprintf(c.end, sizeof(c.end), ",%s=\"%s\"}", label, value);
    c.end_size = strlen(c.end);
    return c;
}

/* The column's texts are copied with all their padding, which the next piece overwrites. A copy of
 * a constant size needs no call. */
void metrics_put_row(const struct metrics_column *c, const struct status_row *row, double value)
{
    const size_t *start = &c->rows->starts[row - c->rows->rows.items];
    const size_t labels_size = start[1] - start[0];
    if (buffer_reserve(c->out, sizeof(c->name) + labels_size + sizeof(c->end) + sizeof(" 0\n")) < 0)
        return;
    uint8_t *at = c->out->data + c->out->size;
    memcpy(at, c->name, sizeof(c->name));
    at = mempcpy(at + c->name_size, c->rows->labels.data + start[0], labels_size);
    memcpy(at, c->end, sizeof(c->end));
    at += c->end_size;
    const bool is_flag = value == 0 || value == 1; /* as nearly all are */
    if (is_flag)
        at = mempcpy(at, value == 0 ? " 0\n" : " 1\n", strlen(" 0\n"));
    c->out->size = (size_t)(at - c->out->data);
    if (!is_flag)
        put_metric_value(c->out, value);
}
