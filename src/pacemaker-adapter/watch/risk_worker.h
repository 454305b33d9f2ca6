/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_WATCH_RISK_WORKER_H
#define PACEMAKER_ADAPTER_WATCH_RISK_WORKER_H

#include "pacemaker-adapter/snapshot.h"

/* Computes a forecast in a forked process with a low priority. That process has the snapshot as it
 * was at the start, without a copy, and nothing that it does can delay a report. */
struct risk_worker;

enum risk_task {
    /* The result has a fingerprint of Corosync's votes in "votes", unless they are unknown.
     * "must_poll" is true if the votes can change without a membership change, because Corosync
     * does not announce such a change. */
    RISK_READ_VOTES,
    /* The result also has "forecast" (risk/assess.h), unless the forecast is unknown. */
    RISK_ASSESS,
};

/* `result` is NULL if the process has failed. The worker is gone when this is called. */
typedef void risk_worker_done(json_t *result, void *context);
/* This callback is called only in a large cluster. It receives the number of nodes whose loss has
 * been simulated so far. It must not cancel the worker. */
typedef void risk_worker_progress(int done, int total, void *context);

/* Starts the process, and calls done() later from the main loop. Returns NULL if it cannot
 * start. */
struct risk_worker *risk_worker_start(enum risk_task task, const struct cluster_snapshot *snapshot,
                                      const json_t *memory, const json_t *fencer_answers,
                                      risk_worker_done *done, risk_worker_progress *progress,
                                      void *context);
/* Does the same for other work that needs forecasts. The process calls work(context), which has
 * two minutes and returns the result. */
typedef json_t *risk_worker_work(const void *context);
struct risk_worker *risk_worker_compute(risk_worker_work *work, risk_worker_done *done,
                                        void *context);
/* Makes the process run at full speed, because a request waits for it. In a large cluster it
 * otherwise sleeps most of the time. */
void risk_worker_hurry(struct risk_worker *w);
/* Ends the process without the callback. Accepts NULL. */
void risk_worker_cancel(struct risk_worker *w);

#endif
