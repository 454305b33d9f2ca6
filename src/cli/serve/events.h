/* SPDX-License-Identifier: MIT */
#ifndef CLI_SERVE_EVENTS_H
#define CLI_SERVE_EVENTS_H

#include "cli/serve/mhd.h"

/* Decides where a stream of events begins, and answers with it. */
enum MHD_Result send_api_events(struct MHD_Connection *connection);

#endif
