/* SPDX-License-Identifier: MIT */
#ifndef SERVICE_GUARD_REPLICA_GUARD_H
#define SERVICE_GUARD_REPLICA_GUARD_H

#include "service/request.h"

/* Refuses requests whose preview lets a replica with old data be promoted: in the place of a
 * running primary or of its successor in a switchover, or by a start without the last primary. A
 * request without a preview proceeds. Pacemaker's own failovers and shutdowns never come here. */

typedef void replica_guard_passed(struct request *r, struct model_command *command);

/* Either answers the request or calls passed(), now or after the preview. The command's data must
 * be in the call's arena. */
void replica_guard_check(struct request *r, struct model_command *command,
                         replica_guard_passed *passed);

#endif
