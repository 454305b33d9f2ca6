/* SPDX-License-Identifier: MIT */
#ifndef CLI_SERVE_METRICS_FORMAT_H
#define CLI_SERVE_METRICS_FORMAT_H

#include <stdbool.h>

#include "base/buffer.h"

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

#endif
