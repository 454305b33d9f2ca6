/* SPDX-License-Identifier: MIT */
#include "cli/check/wait.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/macro.h"
#include "cli/session/answer.h"
#include "cli/text/output.h"
#include "cli/text/text.h"

#define STEP_MS 1000

static bool is_outdated_forecast(const json_t *forecast)
{
    return strcmp(json_text_field(forecast, "state"), "outdated") == 0;
}

static void show_forecast_progress(const char *detail)
{
    _cleanup_free_ char *safe = escape_controls(detail, "");
    if (isatty(STDERR_FILENO))
        fprintf(stderr, "\r\033[K%.*s", terminal_width() - 1, safe);
}

json_t *await_forecast(HCLUSTER cluster, DWORD timeout_ms, bool is_patient, DWORD *ret_error)
{
    json_auto_t *seen = or_exit(json_object());
    DWORD left_ms = timeout_ms, step_ms = MIN(left_ms, STEP_MS);
    json_t *forecast;
    for (;;) {
        const int64_t began_ms = clock_now_ms(CLOCK_MONOTONIC);
        forecast = fetch_forecast(cluster, step_ms, ret_error);
        left_ms -= step_ms;
        /* The service answers early if waiting cannot help, as without quorum. */
        if (!is_outdated_forecast(forecast) || left_ms == 0 ||
            clock_now_ms(CLOCK_MONOTONIC) - began_ms < MIN(step_ms, STEP_MS) / 2)
            break;
        json_decref(forecast);
        json_auto_t *stored = fetch_forecast(cluster, 0, ret_error);
        const char *detail = json_text_field(stored, "detail");
        if (is_outdated_forecast(stored)) {
            if (is_patient && !json_object_get(seen, detail))
                left_ms = timeout_ms;
            json_object_set_new(seen, detail, json_true());
            show_forecast_progress(detail);
        }
        /* A slow leader needs more than one step to confirm a forecast that looks current. */
        step_ms = is_outdated_forecast(stored) ? MIN(left_ms, STEP_MS) : left_ms;
    }
    if (json_object_size(seen) > 0)
        show_forecast_progress("");
    return forecast;
}
