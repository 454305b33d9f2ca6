/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_REQUEST_PREVIEW_H
#define PACEMAKER_ADAPTER_REQUEST_PREVIEW_H

#include "pacemaker-adapter/io/cib_connection.h"

/* Answers what a request would do. It plans the request like a real one, carries it out on a copy
 * of the CIB, and lets Pacemaker's scheduler decide there. It changes nothing in the cluster. */
struct preview_runner;

struct preview_runner *preview_runner_create(const struct cluster_snapshot *snapshot,
                                             struct cib_connection *connection,
                                             struct report_output *output);
/* Drops the previews that have no answer yet. */
void preview_runner_destroy(struct preview_runner *runner);

/* Handles a `preview` request. PRE: its field "request" has the request number. */
void preview_runner_handle(struct preview_runner *runner, const json_t *in);

#endif
