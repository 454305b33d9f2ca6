/* SPDX-License-Identifier: MIT */
#ifndef MODEL_SIZE_LIMITS_H
#define MODEL_SIZE_LIMITS_H

#include "change/object_limits.h"

/* The limits of the model. service/explain_limit.c names them in refusals. */

/* The limit is MAX_PATH less what the API's own buffers need for a NUL and a backslash. */
#define MAX_NAME 256
/* The largest property list of an object and scope. A change has such a list twice, and both must
 * fit its record. */
#define MAX_LIST (1u << 20)
#define MAX_READERS 1000
#define MAX_SETS 1000

#define MAX_PATH_DEPTH 512 /* the registry's own limit */
#define MAX_KEY_PATH 32767 /* half the limit of a text on the wire */
#define MAX_VALUE_NAME 16383
#define MAX_KEY_NAME 255
#define MAX_VALUE (1u << 20)
/* The service loads the whole registry at its start, and a snapshot can contain it. */
#define MAX_REGISTRY (32u << 20)
/* The old and new values of a batch are one message to other nodes. */
#define MAX_CHANGED (4u << 20)

#endif
