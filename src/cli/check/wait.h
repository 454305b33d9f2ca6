/* SPDX-License-Identifier: MIT */
#ifndef CLI_CHECK_WAIT_H
#define CLI_CHECK_WAIT_H

#include <clusapi.h>
#include <jansson.h>

/* Waits for a current forecast as fetch_forecast() does, and shows the progress on a terminal. With
 * `is_patient`, the timeout starts over whenever the computation advances. */
json_t *await_forecast(HCLUSTER cluster, DWORD timeout_ms, bool is_patient, DWORD *ret_error);

#endif
