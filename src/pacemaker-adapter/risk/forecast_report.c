/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/risk/forecast_report.h"

#include "pacemaker-adapter/json_fields.h"

json_t *forecast_report_state(const char *state, const char *detail)
{
    return json_must(
        json_pack("{s:s, s:s, s:s}", "report", "forecast", "state", state, "detail", detail));
}

json_t *forecast_report_result(json_t *assessment, bool is_at_rest)
{
    if (!assessment)
        return forecast_report_state("unknown",
                                     "Pacemaker's scheduler (crm_simulate) gives no answer");
    json_t *report = forecast_report_state(
        "current", is_at_rest ? "" : "the cluster had not settled when this was computed");
    if (json_object_update(report, assessment) < 0)
        abort();
    return report;
}

bool forecast_is_at_rest(const struct cluster_state *s)
{
    for (size_t i = 0; i < s->resource_count; i++)
        if (s->resources[i].condition == CIB_PENDING)
            return false;
    for (size_t i = 0; i < s->node_count; i++)
        if (s->nodes[i].unclean || s->nodes[i].connecting ||
            (s->nodes[i].pending && !s->nodes[i].is_idle))
            return false;
    return true;
}

enum risk_editor forecast_find_editor(void)
{
    g_autofree char *pcs = g_find_program_in_path("pcs");
    g_autofree char *crm = g_find_program_in_path("crm");
    return pcs ? RISK_EDITOR_PCS : crm ? RISK_EDITOR_CRM : RISK_EDITOR_CIBADMIN;
}
