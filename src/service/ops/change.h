/* SPDX-License-Identifier: MIT */
#ifndef SERVICE_OPS_CHANGE_H
#define SERVICE_OPS_CHANGE_H

#include "rpc/asked_change.h"
#include "service/request.h"

/* Turns a change, as ClusportRequest() and the previews describe it, into commands for
 * request_judge(). A preview runs Pacemaker's scheduler, and real requests wait for theirs. So the
 * callers give none to a user who may only read. */

struct asked_change {
    uint32_t kind; /* enum change_request_kind */
    enum object_type object_type;
    const char *object_id;
    struct rpc_texts other_ids;
    const char *expression;
    struct rpc_bytes common, private_;
};

/* Returns ERROR_ACCESS_DENIED, with the reason, if the client may not make such a change. */
uint32_t change_check_access(const struct request *r, uint32_t kind);
/* Returns REQUEST_PENDING, or the Win32 code with which the caller must answer. `flags` and
 * `answer` are those of request_judge(). */
uint32_t change_serve(struct request *r, const struct asked_change *asked, uint32_t flags,
                      struct rpc_bytes *answer);

#endif
