/* SPDX-License-Identifier: MIT */
#ifndef CLI_SERVE_EVENTS_H
#define CLI_SERVE_EVENTS_H

#include "cli/serve/mhd.h"

/* These functions decide where a stream of events begins, and answer with it. */

enum MHD_Result send_events(struct MHD_Connection *connection);     /* /events */
enum MHD_Result send_api_events(struct MHD_Connection *connection); /* /api/v1/events */

#endif
