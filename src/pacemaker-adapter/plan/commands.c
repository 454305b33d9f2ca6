/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/plan/commands.h"

#include <string.h>

#include "base/error.h"
#include "pacemaker-adapter/plan/config.h"
#include "pacemaker-adapter/plan/defeated.h"
#include "pacemaker-adapter/plan/maintenance.h"
#include "pacemaker-adapter/plan/move.h"
#include "pacemaker-adapter/plan/nested_disks.h"
#include "pacemaker-adapter/plan/node.h"
#include "pacemaker-adapter/plan/order.h"
#include "pacemaker-adapter/plan/parking.h"
#include "pacemaker-adapter/plan/pause.h"
#include "pacemaker-adapter/plan/policy.h"
#include "pacemaker-adapter/plan/reconfigure.h"
#include "pacemaker-adapter/plan/replicas.h"
#include "pacemaker-adapter/plan/run.h"
#include "pacemaker-adapter/plan/series.h"
#include "pacemaker-adapter/report/config.h"

void plan_prepare_request(const struct cluster_snapshot *snapshot, json_t *in)
{
    const struct cib_object *o = cluster_snapshot_find(snapshot, json_text_field(in, "object"));
    json_auto_t *parameters =
        o && o->resource ? config_parameters(o->resource, config_node_of(o->resource)) : NULL;
    properties_place_unread(in, parameters);
    if (o && o->group && !o->group->has_anchor && cib_is(o->group->xml, "primitive"))
        properties_translate_for_lone_group(in);
    properties_translate_request(in, o && o->group && o->group->has_anchor);
    plan_note_owner(snapshot, in);
    const json_t *parts = json_object_get(in, "parts");
    for (size_t i = 0; i < json_array_size(parts); i++)
        plan_prepare_request(snapshot, json_array_get(parts, i));
}

/* Returns whether the command can change the order of nested disks, or starts them. */
static bool plan_named_command(struct plan *p)
{
    static const struct {
        const char *name;
        void (*plan)(struct plan *p);
        bool orders_disks;
    } commands[] = {
        {"create-group", plan_create_group},
        {"create-resource", plan_create_resource, .orders_disks = true},
        {"delete", plan_delete},
        {"destroy", plan_destroy},
        {"rename", plan_rename},
        {"online", plan_bring_online, .orders_disks = true},
        {"unpark", plan_unpark_object, .orders_disks = true},
        {"offline", plan_take_offline},
        {"restart", plan_restart_in_place},
        {"move", plan_move},
        {"cancel", plan_cancel},
        {"drop-move", plan_drop_move},
        {"fail", plan_fail},
        {"depend", plan_depend, .orders_disks = true},
        {"undepend", plan_undepend, .orders_disks = true},
        {"depend-only", plan_set_dependencies, .orders_disks = true},
        {"set", plan_set, .orders_disks = true},
        {"reconfigure", plan_reconfigure, .orders_disks = true},
        {"change-group", plan_change_group, .orders_disks = true},
        {"start-order", plan_start_order},
        {"prefer", plan_prefer},
        {"allow", plan_add_owner},
        {"exclude", plan_remove_owner},
        {"hold", plan_hold},
        {"pause", plan_pause},
        {"resume", plan_resume},
        {"evict", plan_evict},
        {"cleanup", plan_cleanup},
        {"maintenance", plan_maintenance},
    };
    const char *name = plan_text(p, "command");
    for (size_t i = 0; i < ARRAY_SIZE(commands); i++) {
        if (strcmp(commands[i].name, name) == 0) {
            commands[i].plan(p);
            return commands[i].orders_disks;
        }
    }
    cib_edit_refuse(&p->edit, ERR_INVALID_PARAMETER, "the adapter does not know the command '%s'",
                    name);
    return false;
}

/* The disks are ordered once for the whole series, because that reads the whole CIB. */
static void plan_request_of_series(struct plan *p, json_t *in)
{
    plan_prepare_request(p->snapshot, in);
    plan_named_command(p);
    plan_warn_of_incomplete(p);
    plan_warn_of_defeated(p);
}

void plan_request(struct plan *p)
{
    if (!plan_has_quorum(p))
        return;
    if (json_object_get(p->in, "failure")) {
        plan_end_interim_stop(p);
        return;
    }
    if (strcmp(plan_text(p, "command"), "series") == 0) {
        plan_series(p, plan_request_of_series);
        plan_order_nested_disks(p);
        return;
    }
    if (plan_named_command(p))
        plan_order_nested_disks(p);
    plan_keep_failures_of_replicas(p);
    plan_warn_of_incomplete(p);
    plan_warn_of_defeated(p);
}
