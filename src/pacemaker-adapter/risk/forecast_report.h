/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_RISK_FORECAST_REPORT_H
#define PACEMAKER_ADAPTER_RISK_FORECAST_REPORT_H

#include "pacemaker-adapter/risk/reason.h"

/* Creates the report `forecast`, for a running cluster and for saved files. */

/* Returns a report without groups. */
json_t *forecast_report_state(const char *state, const char *detail);
/* Returns the report for a result of risk_assess(), which may be NULL. */
json_t *forecast_report_result(json_t *assessment, bool is_at_rest);

/* Returns whether no operation runs, and no node joins or waits for fencing. */
bool forecast_is_at_rest(const struct cluster_state *s);
/* Returns the installed tool whose commands the remedies use. */
enum risk_editor forecast_find_editor(void);

#endif
