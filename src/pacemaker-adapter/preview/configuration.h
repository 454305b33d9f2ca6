/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_PREVIEW_CONFIGURATION_H
#define PACEMAKER_ADAPTER_PREVIEW_CONFIGURATION_H

#include "pacemaker-adapter/risk/assess.h"

/* Says what the push of a whole configuration would do. It compares placements as the preview of a
 * request does, and forecasts as risk_assess() does. It blocks, and its only I/O is through
 * q->schedule. */

/* Returns the "code", "reason" and "result" of the answer to `preview-configuration`. `q` is the
 * question for a forecast of the real cluster, and `text` is the file. */
json_t *configuration_preview(const struct risk_question *q, const char *text, size_t size);

#endif
