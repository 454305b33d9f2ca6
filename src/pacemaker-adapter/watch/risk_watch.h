/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_WATCH_RISK_WATCH_H
#define PACEMAKER_ADAPTER_WATCH_RISK_WATCH_H

#include "pacemaker-adapter/io/cib_connection.h"

/* Keeps the report `forecast` current while the service leads (README.md). */
struct risk_watch;

struct risk_watch *risk_watch_create(const struct cluster_snapshot *snapshot,
                                     struct cib_connection *connection,
                                     struct report_output *output);
void risk_watch_destroy(struct risk_watch *w);

/* These handle the commands `lead` and `await-forecast`. */
void risk_watch_lead(struct risk_watch *w, const json_t *command);
void risk_watch_await(struct risk_watch *w, const json_t *request);

/* These functions handle the events of struct cib_events. */
void risk_watch_reread(struct risk_watch *w);
void risk_watch_patch(struct risk_watch *w, const xmlNode *patch);
void risk_watch_state(struct risk_watch *w);

#endif
