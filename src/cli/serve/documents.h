/* SPDX-License-Identifier: MIT */
#ifndef CLI_SERVE_DOCUMENTS_H
#define CLI_SERVE_DOCUMENTS_H

#include "cli/serve/mhd.h"

/* These functions answer the routes that return one document. */

enum MHD_Result send_status(struct MHD_Connection *connection); /* ignores parameters */
enum MHD_Result send_metrics(struct MHD_Connection *connection);
enum MHD_Result send_api_status(struct MHD_Connection *connection);
enum MHD_Result send_api_check(struct MHD_Connection *connection);
enum MHD_Result send_api_incidents(struct MHD_Connection *connection);
enum MHD_Result send_api_description(struct MHD_Connection *connection);

#endif
