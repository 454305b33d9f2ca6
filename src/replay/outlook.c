/* SPDX-License-Identifier: MIT */
#include "replay/outlook.h"

#include "pacemaker-adapter/json_fields.h"
#include "pacemaker-adapter/risk/assess.h"
#include "pacemaker-adapter/risk/forecast_report.h"
#include "pacemaker-adapter/risk/patches.h"
#include "pacemaker-adapter/scheduler/run.h"
#include "replay/files/corosync_conf.h"

#define SCHEDULER_LIMIT_MS 120000 /* for one run, as on a cluster */

static time_t simulated_time; /* risk_assess() passes no context */

static struct transition *schedule_at_simulated_time(const xmlDoc *cib)
{
    return scheduler_run_blocking_with(
        cib, (struct scheduler_options){.time = simulated_time, .limit_ms = SCHEDULER_LIMIT_MS});
}

json_t *outlook_compute(const struct cluster_snapshot *snapshot, const char *corosync_conf,
                        char **ret_assumption)
{
    struct votes votes;
    json_t *memory = json_must(json_object());
    *ret_assumption = corosync_conf_read_votes(corosync_conf, snapshot, &votes);
    memory_merge_bans(memory, NULL, snapshot->tree);
    simulated_time = snapshot->state->now;
    json_auto_t *assessment =
        risk_assess(&(struct risk_question){.snapshot = snapshot,
                                            .votes = &votes,
                                            .memory = memory,
                                            .editor = forecast_find_editor(),
                                            .schedule = schedule_at_simulated_time});
    json_t *report = forecast_report_result(assessment, forecast_is_at_rest(snapshot->state));
    json_set_value(report, "memory", memory);
    return report;
}

char *outlook_check_scheduler(const xmlNode *cib)
{
    g_autofree char *program = g_find_program_in_path("crm_simulate");
    (void)cib;
    return program
               ? NULL
               : g_strdup(
                     "Pacemaker's scheduler (crm_simulate) is not installed; install the package "
                     "pacemaker-cli-utils (Debian, Ubuntu) or pacemaker-cli (RHEL, SUSE)");
}
