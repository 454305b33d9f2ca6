/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/cib/parts.h"

#include "pacemaker-adapter/cib/internal.h"

const struct cib_resource *cib_find_part(const struct cib_resource *r, enum cib_part kind)
{
    for (const struct cib_resource *part = r->first_part; part; part = part->next_part) {
        if (part->part == kind)
            return part;
    }
    return NULL;
}

/* Times are whole seconds. Of two failures in one second, that of the outer part has caused the
 * other, and the container is the last part. */
static void take_newer_failure(struct cib_resource *whole, const struct cib_resource *part)
{
    if (!part->failed_operation ||
        (whole->failed_operation && part->failed_time < whole->failed_time))
        return;
    whole->failed_part = part->part;
    whole->failed_operation = part->failed_operation;
    whole->failed_reason = part->failed_reason;
    whole->may_quote_program = part->may_quote_program;
    whole->failed_result = part->failed_result;
    whole->failed_status = part->failed_status;
    whole->failed_time = part->failed_time;
    whole->failed_interval_ms = part->failed_interval_ms;
    whole->failed_node = part->failed_node;
    whole->has_response = part->has_response;
    whole->on_fail = part->on_fail;
}

static void take_condition(struct cib_resource *whole, const struct cib_resource *part)
{
    /* A connection can move between hosts while the resource runs on. */
    const bool is_busy = part->pending_operation && whole->condition != CIB_ONLINE;
    const bool is_broken =
        part->condition == CIB_FAILED && (whole->wanted || part->role != CIB_STOPPED);
    whole->blocked = whole->blocked || part->blocked;
    if (whole->condition == CIB_PENDING || (!is_busy && !is_broken))
        return;
    whole->condition = is_busy ? CIB_PENDING : CIB_FAILED;
    whole->pending_operation = part->pending_operation;
    whole->owner = whole->owner ? whole->owner : part->owner;
}

struct cib_resource cib_with_parts(const struct cib_resource *r)
{
    struct cib_resource whole = *r;
    for (const struct cib_resource *part = r->first_part; part; part = part->next_part) {
        take_newer_failure(&whole, part);
        take_condition(&whole, part);
    }
    return whole;
}
