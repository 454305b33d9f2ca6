/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_WATCH_CONFIGURATION_PREVIEW_H
#define PACEMAKER_ADAPTER_WATCH_CONFIGURATION_PREVIEW_H

#include "pacemaker-adapter/io/cib_connection.h"

/* Answers the request `preview-configuration` (README.md). A forked process reads the file and runs
 * the scheduler, so that neither can delay a report. */
struct configuration_previews;

struct configuration_previews *
configuration_previews_create(const struct cluster_snapshot *snapshot,
                              struct cib_connection *connection, struct report_output *output);
/* Drops the previews that have no answer yet. */
void configuration_previews_destroy(struct configuration_previews *all);
void configuration_previews_ask(struct configuration_previews *all, const json_t *request);

#endif
