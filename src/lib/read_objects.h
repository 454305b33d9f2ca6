/* SPDX-License-Identifier: MIT */
#ifndef LIB_READ_OBJECTS_H
#define LIB_READ_OBJECTS_H

#include "change/object_table.h"
#include "change/selection.h"
#include "clusport.h"
#include "lib/object.h"
#include "rpc/rpc_interface.h"

#define MAX_QUERIED_PARTS 32

/* Works as ClusportReadObjects(), with a valid query and a selection or NULL. The parts up to the
 * detail, and the group's id, can be read after CloseCluster(). */
uint32_t read_objects(struct api_object *cluster, const struct object_query *q,
                      const struct selection *selection, CLUSPORT_OBJECTS **ret);

#endif
