/* SPDX-License-Identifier: MIT */
#ifndef MODEL_SIZE_LIMITS_H
#define MODEL_SIZE_LIMITS_H

/* The limits of the model. service/explain_limit.c names them in refusals. */

/* The limit is MAX_PATH less what the API's own buffers need for a NUL and a backslash. */
#define MAX_NAME 256
/* The service loads all objects at its start, and every snapshot contains them. The registry has a
 * limit of its own. */
#define MAX_OBJECTS 16384
/* The largest property list of an object and scope. A change has such a list twice, and both must
 * fit its record. */
#define MAX_LIST (1u << 20)
#define MAX_READERS 1000

#define MAX_DEPTH 100 /* [MS-CMRP] 3.1.4.2.20; an engine may walk the tree recursively */
/* Limit for one resource. Its expression must fit into a text on the wire even with the longest
 * names. */
#define MAX_PROVIDERS 200
#define MAX_SETS 1000
#define MAX_LISTED_GROUPS 1000 /* members of a set, and groups or sets that one starts after */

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
