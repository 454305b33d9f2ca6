/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/cause_watch.h"

struct cause_watch *cause_watch_create(const struct cluster_snapshot *snapshot,
                                       struct cib_connection *connection,
                                       struct report_output *output)
{
    (void)snapshot, (void)connection, (void)output;
    return NULL;
}

void cause_watch_destroy(struct cause_watch *w)
{
    (void)w;
}

void cause_watch_lead(struct cause_watch *w, const json_t *command)
{
    (void)w, (void)command;
}

void cause_watch_ask(struct cause_watch *w, const json_t *command)
{
    (void)w, (void)command;
}

void cause_watch_reread(struct cause_watch *w)
{
    (void)w;
}

void cause_watch_patch(struct cause_watch *w, const xmlNode *patch)
{
    (void)w, (void)patch;
}

void cause_watch_state(struct cause_watch *w)
{
    (void)w;
}

void cause_watch_fencing(struct cause_watch *w, const struct fencing_event *e)
{
    (void)w, (void)e;
}
