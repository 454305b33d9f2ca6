/* SPDX-License-Identifier: MIT */
#ifndef LIB_READ_STATE_H
#define LIB_READ_STATE_H

#include "lib/read_objects.h"

/* A checked copy of a program's query for states. It points into itself, and so cannot be moved. */
struct state_query {
    struct object_query objects; /* has the parts of the wire, and owns its name */
    uint8_t parts[MAX_QUERIED_PARTS];
    struct selection *selection;
};

/* Fills a zeroed query, and returns a Win32 code. It needs state_query_fini() even on failure. */
uint32_t state_query_init(struct state_query *q, const CLUSPORT_QUERY *given);
void state_query_fini(struct state_query *q);

static inline bool state_query_has_part(const struct state_query *q, enum object_part part)
{
    return memchr(q->parts, part, q->objects.part_count);
}

/* Works as ClusportReadState(), also after CloseCluster(). */
uint32_t read_state(struct api_object *cluster, const struct state_query *q,
                    CLUSPORT_OBJECTS **ret);
/* Works as read_objects(), with a service of 1.9.0. */
uint32_t read_state_of_1_9(struct api_object *cluster, const struct state_query *q,
                           CLUSPORT_OBJECTS **ret);

#endif
