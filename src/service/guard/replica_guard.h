/* SPDX-License-Identifier: MIT */
#ifndef SERVICE_GUARD_REPLICA_GUARD_H
#define SERVICE_GUARD_REPLICA_GUARD_H

#include "service/guard/guard.h"

/* Refuses requests whose preview lets a replica with old data be promoted: in the place of a
 * running primary or of its successor in a switchover, or by a start without the last primary. A
 * request without a preview proceeds. Pacemaker's own failovers and shutdowns never come here. */
guard_function replica_guard_judge;

#endif
