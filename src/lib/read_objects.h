/* SPDX-License-Identifier: MIT */
#ifndef LIB_READ_OBJECTS_H
#define LIB_READ_OBJECTS_H

#include "change/object_table.h"
#include "change/selection.h"
#include "clusport.h"
#include "lib/object.h"
#include "rpc/rpc_interface.h"

#define MAX_QUERIED_PARTS 32

struct objects_answer {
    uint64_t revision;
    char history[sizeof((CLUSPORT_OBJECTS){}.szHistory)];
    char stale[sizeof((CLUSPORT_OBJECTS){}.szStale)];
    uint32_t counts[OBJECT_QUORUM + 1]; /* by type */
    struct buffer texts;                /* begins with room for a CLUSPORT_OBJECTS */
};

/* Checks a program's query, but not its selection. The result borrows the name and `parts`. */
bool take_object_query(const CLUSPORT_QUERY *given, uint8_t parts[MAX_QUERIED_PARTS],
                       struct object_query *ret);
/* Makes the answer's buffer the program's memory. Returns a Win32 code. */
uint32_t hand_over_objects(const struct object_query *q, struct objects_answer *answer,
                           CLUSPORT_OBJECTS **ret);

/* Works as ClusportReadObjects(), with a valid query and a selection or NULL. The parts up to the
 * detail, and the group's id, can be read after CloseCluster(). */
uint32_t read_objects(struct api_object *cluster, const struct object_query *q,
                      const struct selection *selection, CLUSPORT_OBJECTS **ret);

#endif
