/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_REQUEST_H
#define PACEMAKER_ADAPTER_REQUEST_H

#include "pacemaker-adapter/cib_connection.h"

/* Carries out the requests of the service, and answers them (README.md). */
struct requests;

struct requests *requests_create(const struct snapshot *snapshot, struct cib_connection *connection,
                                 struct report_output *output);
/* Drops the requests that have no answer yet. PRE: the connection has ended all writes, and the main loop has ended. */
void requests_destroy(struct requests *all);

/* Handles one line of standard input, without its newline. */
void requests_handle(struct requests *all, const char *line);

/* Advances the requests that wait for an outcome. Call it after each report of a state, and when Pacemaker has become
 * unavailable. */
void requests_state_changed(struct requests *all);

#endif
