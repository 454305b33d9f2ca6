/* SPDX-License-Identifier: MIT */
#ifndef CLI_SERVE_OBJECTS_RESPONSE_H
#define CLI_SERVE_OBJECTS_RESPONSE_H

#include <clusport.h>

#include "cli/serve/mhd.h"

/* These functions create the answers of /api/v1/objects. The ETag is the digest of the state, so
 * the library alone decides what counts as a difference. */

struct MHD_Response *objects_response_create(const CLUSPORT_OBJECTS *state, bool indents);
struct MHD_Response *objects_response_create_unchanged(const char *digest); /* for 304 */

/* Returns whether a value of If-None-Match names the state with this digest. */
bool objects_tags_match(const char *tags, const char *digest);

/* Returns the HTTP status for an error of the library. */
unsigned objects_status_of_error(DWORD error);

#endif
