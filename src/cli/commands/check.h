/* SPDX-License-Identifier: MIT */
#ifndef CLI_COMMANDS_CHECK_H
#define CLI_COMMANDS_CHECK_H

#include <jansson.h>

#include "cli/cli.h"

/* Prints the "groups" of a forecast, each with its reasons. */
void print_forecast_table(const struct cli *cli, const json_t *forecast);
/* Prints each reason of a forecast after the prefix, with its remedy. */
void print_risk_reasons(const json_t *reasons, int indent, const char *prefix);

#endif
