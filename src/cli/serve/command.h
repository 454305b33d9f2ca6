/* SPDX-License-Identifier: MIT */
#ifndef CLI_SERVE_COMMAND_H
#define CLI_SERVE_COMMAND_H

/* No exporter has this port in Prometheus' list of default ports. */
#define DEFAULT_LISTEN "127.0.0.1:12587"

#endif
