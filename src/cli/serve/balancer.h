/* SPDX-License-Identifier: MIT */
#ifndef CLI_SERVE_BALANCER_H
#define CLI_SERVE_BALANCER_H

#include "cli/cli.h"
#include "cli/serve/mhd.h"

/* Answers the checks of a load balancer: /api/v1/groups/NAME/online and /promoted. */

bool balancer_start(const struct cli *cli); /* sets errno on failure */
bool is_balancer_route(const char *path);
enum MHD_Result send_balancer_answer(struct MHD_Connection *connection, const char *path);

#endif
