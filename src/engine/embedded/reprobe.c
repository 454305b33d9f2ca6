/* SPDX-License-Identifier: MIT */
#include "base/macro.h"
#include "engine/embedded/manager.h"

/* After a start of the service the resources keep their states, and are checked. Only when the
 * machine has booted too, a resource that was Online begins as OnlinePending. */

/* Resets a resource after a boot. The resource ended with the machine, but systemd may have started
 * it again. */
static void reset_after_boot(struct failover *f, struct managed_resource *m)
{
    model_record_may_run(f->model, m->r, false);
    model_record_restarts(f->model, m->r, 0, 0);
    if (managed_state(m) == RESOURCE_ONLINE)
        managed_set_state(f, m, RESOURCE_ONLINE_PENDING, REASON_ENGINE);
}

/* Returns whether the group starts after a boot without a request. */
static bool starts_after_boot(const struct group *g)
{
    return object_dword(&g->o, "Priority") != 0;
}

static void leave_offline(struct failover *f, const struct group *g)
{
    model_record_wanted(f->model, &g->o, false);
    for (size_t i = 0; i < g->resources.count; i++) {
        struct managed_resource *m = managed_of(f, g->resources.items[i]);
        m->waits_to_stop =
            managed_state(m) == RESOURCE_OFFLINE_PENDING; /* the stop ended with the machine */
    }
    for (size_t i = 0; i < g->resources.count; i++)
        managed_take_offline(f, g->resources.items[i], REASON_ENGINE);
    for (size_t i = 0; i < g->resources.count; i++)
        managed_stop_if_ready(f, managed_of(f, g->resources.items[i]));
}

/* Probes the resources that were pending or online. A wanted resource that is down gets another
 * try, unless it has failed and its RestartAction forbids that. */
void failover_reprobe(struct failover *f, const struct node *n, bool has_booted)
{
    f->has_booted = has_booted;
    if (has_booted)
        f->first_priority = NEVER; /* until order_follow() finds the highest priority */
    for (size_t g = 0; g < n->groups.count; g++) {
        const struct group *group = n->groups.items[g];
        const struct pointer_list *resources = &group->resources;
        const bool stays_offline = has_booted && !starts_after_boot(group);
        for (size_t i = 0; i < resources->count; i++) {
            struct managed_resource *m = managed_of(f, resources->items[i]);
            uint32_t s = managed_state(m);
            bool is_down = s == RESOURCE_OFFLINE || s == RESOURCE_OFFLINE_PENDING;
            INVARIANT(m->operation == 0);
            *m = (struct managed_resource){.r = m->r,
                                           .needs_stop = s == RESOURCE_FAILED,
                                           .restarts_with_provider = m->r->want_online && is_down,
                                           .reason = REASON_ENGINE,
                                           .sound_ms = f->watched_until_ms,
                                           .failed_ms = f->now_ms,
                                           .failed_ns = model_time(f->model)};
            model_record_loss(f->model, m->r, ""); /* its check has ended with the service */
            model_record_restarting(f->model, m->r,
                                    false); /* until the manager has decided again */
            if (has_booted && !stays_offline)
                reset_after_boot(f, m);
        }
        if (stays_offline) {
            leave_offline(f, group);
            continue;
        }
        for (size_t i = 0; i < resources->count; i++) {
            struct managed_resource *m = managed_of(f, resources->items[i]);
            uint32_t s = managed_state(m);
            bool is_retried =
                s == RESOURCE_FAILED && m->r->want_online &&
                (has_booted || object_dword(&m->r->o, "RestartAction") != RESTART_NOT);
            bool is_probed = is_retried || (s != RESOURCE_FAILED && s != RESOURCE_OFFLINE &&
                                            !m->r->in_maintenance);
            if (s == RESOURCE_FAILED && !is_probed) {
                m->needs_stop = m->r->may_run;
                m->lacks_property = m->r->has_remedy; /* the other remedy needs a planned start */
                m->reason = REASON_FAILURE;           /* it failed before the service ended */
            }
            model_record_verified(f->model, m->r, !is_probed);
            if (is_probed)
                managed_begin_operation(f, m, OPERATION_PROBE);
        }
        for (size_t i = 0; i < resources->count; i++)
            managed_restart_with_provider(f, managed_of(f, resources->items[i]));
    }
}
