/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/risk_watch.h"

struct risk_watch *risk_watch_create(const struct cluster_snapshot *snapshot,
                                     struct cib_connection *connection,
                                     struct report_output *output)
{
    (void)snapshot, (void)connection, (void)output;
    return NULL;
}

void risk_watch_destroy(struct risk_watch *w)
{
    (void)w;
}

void risk_watch_lead(struct risk_watch *w, const json_t *command)
{
    (void)w, (void)command;
}

void risk_watch_await(struct risk_watch *w, const json_t *request)
{
    (void)w, (void)request;
}

void risk_watch_reread(struct risk_watch *w)
{
    (void)w;
}

void risk_watch_patch(struct risk_watch *w, const xmlNode *patch)
{
    (void)w, (void)patch;
}

void risk_watch_state(struct risk_watch *w)
{
    (void)w;
}
