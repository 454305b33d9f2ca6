/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_RISK_BARRED_H
#define PACEMAKER_ADAPTER_RISK_BARRED_H

#include "pacemaker-adapter/risk/reason.h"

/* Appends a note of the kind "barred" for each resource and node on which failures keep it from
 * running. The text quotes the agent, so the service must hide secrets in it. */
void barred_add_notes(const struct risk_view *view, json_t *notes);

#endif
