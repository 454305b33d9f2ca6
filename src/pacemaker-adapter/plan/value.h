/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_PLAN_VALUE_H
#define PACEMAKER_ADAPTER_PLAN_VALUE_H

#include "pacemaker-adapter/plan/plan.h"

/* Writes the values of a request to the configuration. */

/* These write the fields "parameters" and "meta" to an element of the update. */
void plan_put_parameters(struct plan *p, xmlNode *primitive);
void plan_put_meta(struct plan *p, xmlNode *owner);
/* Sets the error if Pacemaker would not store `text` unchanged. The message names it by `what`
 * instead of quoting it, because it may be a secret. */
void plan_check_text(struct plan *p, const char *what, const char *text);

#endif
