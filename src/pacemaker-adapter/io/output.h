/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_IO_OUTPUT_H
#define PACEMAKER_ADAPTER_IO_OUTPUT_H

#include <jansson.h>

/* Writes lines of JSON to standard output. They wait in memory while the service is slow. */
struct report_output;

/* `drained` is called when a slow service has read everything. */
struct report_output *report_output_create(void (*drained)(void *context), void *context);
void report_output_destroy(struct report_output *o);
void report_output_line(struct report_output *o, json_t *line); /* takes the reference */
bool report_output_is_busy(const struct report_output *o);

#endif
