/* SPDX-License-Identifier: MIT */
#ifndef CLI_SERVE_OBJECTS_H
#define CLI_SERVE_OBJECTS_H

#include "cli/serve/mhd.h"

/* Answers /api/v1/objects. */
enum MHD_Result send_api_objects(struct MHD_Connection *connection);

#endif
