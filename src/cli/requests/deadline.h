/* SPDX-License-Identifier: MIT */
#ifndef CLI_REQUESTS_DEADLINE_H
#define CLI_REQUESTS_DEADLINE_H

#include <stdint.h>

#include <clusapi.h>

struct deadline {
    bool none;
    uint64_t at_ms; /* CLOCK_MONOTONIC */
};
struct deadline deadline_after(DWORD ms); /* INFINITE never expires */
DWORD deadline_left(const struct deadline *d);

#endif
