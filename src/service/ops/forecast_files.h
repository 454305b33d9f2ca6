/* SPDX-License-Identifier: MIT */
#ifndef SERVICE_OPS_FORECAST_FILES_H
#define SERVICE_OPS_FORECAST_FILES_H

#include <jansson.h>

#include "service/request.h"

/* Borrows the forecast, which is NULL if memory ran out. */
typedef void forecast_files_done(struct request *r, const json_t *forecast);

/* Adds a warning for each file of a resource that its node has and the node that would take over lacks, and for each node that
 * cannot tell. Calls done() once, now or within a few seconds. */
void forecast_compare_files(struct request *r, json_t *forecast, forecast_files_done *done);

#endif
