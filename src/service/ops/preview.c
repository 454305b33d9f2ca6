/* SPDX-License-Identifier: MIT */
#include "service/guard/judge.h"
#include "service/ops/change.h"

/* The operations of ClusportPreview*(), which are dry runs. */

#define PREVIEW_FLAGS (ASKED_DRY_RUN | JUDGE_AS_PREVIEW)

PRIVATE_OPERATION(PreviewRequest)
{
    const struct asked_change asked = {.kind = OF_ONLINE - 1 + a->request,
                                       .object_type = (enum object_type)a->object_type,
                                       .object_id = a->object_id,
                                       .other_ids = {.items = &a->node_id, .count = !!*a->node_id}};
    const uint32_t code = request_check_access(r, ACCESS_OPERATE);
    if (code)
        return code;
    return asked.kind < OF_ONLINE || asked.kind > OF_DRAIN
               ? ERR_INVALID_PARAMETER
               : change_serve(r, &asked, PREVIEW_FLAGS, &a->preview);
}

PRIVATE_OPERATION(PreviewChange)
{
    const struct asked_change asked = {.kind = a->kind,
                                       .object_type = (enum object_type)a->object_type,
                                       .object_id = a->object_id,
                                       .other_ids = a->other_ids,
                                       .expression = a->expression,
                                       .common = a->common,
                                       .private_ = a->private_};
    const uint32_t code = change_check_access(r, a->kind);
    if (code)
        return code;
    return a->kind >= OF_ONLINE ? ERR_INVALID_PARAMETER
                                : change_serve(r, &asked, PREVIEW_FLAGS, &a->preview);
}

PRIVATE_OPERATION(PreviewReconfigure)
{
    const struct asked_change asked = {
        .kind = OF_PARAMETERS, .object_type = OBJECT_CLUSTER, .private_ = a->parts};
    const uint32_t code = change_check_access(r, asked.kind);
    return code ? code : change_serve(r, &asked, PREVIEW_FLAGS, &a->preview);
}
