/* SPDX-License-Identifier: MIT */
#ifndef RPC_LISTENER_REPORT_H
#define RPC_LISTENER_REPORT_H

#include <stddef.h>
#include <stdint.h>

/* The library and the service share these limits of the operation ReportListener. */

constexpr size_t LISTENER_TEXT_SIZE = 256;      /* of the name or the failure, with the NUL */
constexpr size_t MAX_FAILING_LISTENERS = 64;    /* of one client */
constexpr uint32_t LISTENER_FAILING_MS = 60000; /* a shorter time of failures is no warning */

#endif
