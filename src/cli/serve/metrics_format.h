/* SPDX-License-Identifier: MIT */
#ifndef CLI_SERVE_METRICS_FORMAT_H
#define CLI_SERVE_METRICS_FORMAT_H

#include "base/buffer.h"
#include "cli/objects/status.h"

/* These functions write the text formats of Prometheus. */

struct metrics_page {
    struct buffer *out;
    bool is_openmetrics; /* otherwise Prometheus' older format */
};

/* Writes the HELP and TYPE lines. */
void metrics_put_header(const struct metrics_page *p, const char *name, const char *type,
                        const char *help);
/* Writes a sample. The further arguments are pairs of a label and its value, then NULL. Labels with
 * an empty value are omitted. */
void metrics_put_sample(const struct metrics_page *p, const char *name, double value, ...)
    __attribute__((sentinel));

/* Most samples are about a group or a resource, and each of those has a dozen or more. So the
 * labels that name the rows are written once. */
struct labelled_rows {
    struct status_rows rows; /* borrowed */
    struct buffer labels;
    size_t *starts; /* the place of each row's labels, and then their end */
};

/* Gives each row its name as the label `object`, and its parent as "group". */
struct labelled_rows labelled_rows_make(const struct status_rows *rows, const char *object);
void labelled_rows_fini(struct labelled_rows *l);

#define METRIC_TEXT_SIZE 64

/* The samples of one metric share these texts, before and after the labels of their rows. */
struct metrics_column {
    struct buffer *out;
    const struct labelled_rows *rows;
    size_t name_size, end_size;
    char name[METRIC_TEXT_SIZE], end[METRIC_TEXT_SIZE];
};

/* `label` is a further one, or NULL. It and its value are short words of this program. */
struct metrics_column metrics_column_make(const struct metrics_page *p, const char *name,
                                          const struct labelled_rows *rows, const char *label,
                                          const char *value);
void metrics_put_row(const struct metrics_column *c, const struct status_row *row, double value);

#endif
