/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_REQUEST_REQUEST_H
#define PACEMAKER_ADAPTER_REQUEST_REQUEST_H

#include "pacemaker-adapter/io/cib_connection.h"

/* Carries out the requests of the service, and answers them (README.md). */
struct request_runner;

struct request_runner *request_runner_create(const struct cluster_snapshot *snapshot,
                                             struct cib_connection *connection,
                                             struct report_output *output);
/* Drops the requests that have no answer yet. PRE: the connection has ended all writes, and the
 * main loop has ended. */
void request_runner_destroy(struct request_runner *runner);

/* Handles one line of standard input, without its newline. */
void request_runner_handle(struct request_runner *runner, const char *line);

/* Holds all requests before their next steps, because the service no longer leads. */
void request_runner_step_down(struct request_runner *runner);

/* Advances the requests that wait for an outcome. Call it after each report of a state, and when
 * Pacemaker has become unavailable. */
void request_runner_state_changed(struct request_runner *runner);

#endif
