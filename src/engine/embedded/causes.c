/* SPDX-License-Identifier: MIT */
#include <inttypes.h>
#include <stdio.h>

#include "engine/embedded/internal.h"

/* Names the cause of an incident. The engine knows it at once, because the transaction that begins
 * the incident has it. */

/* Returns the resource of the group that has failed last, or NULL. */
static const struct resource *find_failed_resource(const struct group *g)
{
    const struct resource *found = NULL;
    for (size_t i = 0; g && i < g->resources.count; i++) {
        const struct resource *r = g->resources.items[i];
        if (r->o.state == RESOURCE_FAILED && (!found || r->o.state_ns > found->o.state_ns))
            found = r;
    }
    return found;
}

void embedded_explain_incident(void *engine, const struct incident_question *q)
{
    const struct embedded *m = engine;
    const struct model *model = m->options->model;
    const struct resource *failed = find_failed_resource(model_group(model, q->id));
    struct cause_fact fact = {.cause = CAUSE_UNKNOWN};
    char key[32], summary[400];
    snprintf(key, sizeof(key), "%" PRId64, model_time(model));
    if (m->occasion == OCCASION_SHUTDOWN || m->occasion == OCCASION_START) {
        const bool is_planned = m->occasion == OCCASION_SHUTDOWN;
        snprintf(summary, sizeof(summary),
                 is_planned ? "%s was shut down" : "%s restarted without a clean shutdown",
                 m->options->node_name);
        fact = (struct cause_fact){.cause = is_planned ? CAUSE_STANDBY : CAUSE_NODE_LOST,
                                   .is_planned = is_planned,
                                   .summary = summary,
                                   .key = key};
    } else if (m->occasion == OCCASION_RESTORE) {
        fact = (struct cause_fact){.cause = CAUSE_REQUEST,
                                   .is_planned = true,
                                   .summary = "a backup was restored",
                                   .key = key};
    } else if (m->occasion == OCCASION_REQUEST) {
        fact = (struct cause_fact){
            .cause = CAUSE_REQUEST, .is_planned = true, .is_own = true, .summary = "requested"};
    } else if (failed) {
        fact = (struct cause_fact){.cause = CAUSE_RESOURCE_FAILED,
                                   .is_planned = failover_is_failure_planned(m->failover, failed),
                                   .resource_id = failed->o.id,
                                   .unnoticed_ms =
                                       (int64_t)failover_take_unnoticed_ms(m->failover, failed)};
    }
    incidents_explain(m->recorder.tracker, q->number, &fact);
}
