/* SPDX-License-Identifier: MIT */
#ifndef TESTS_UNIT_PACEMAKER_ADAPTER_STATE_TEXT_H
#define TESTS_UNIT_PACEMAKER_ADAPTER_STATE_TEXT_H

#include <stdio.h>

#include "pacemaker-adapter/cib/state.h"

/* A line for each node, resource and group, and what belongs to it; tabs between the columns. */
void print_state(FILE *to, const struct cluster_state *s);

#endif
