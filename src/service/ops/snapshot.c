/* SPDX-License-Identifier: MIT */
#include "model/snapshot.h"

#include <errno.h>

#include "incident/incident.h"
#include "service/request.h"

PRIVATE_OPERATION(SnapshotForFilters)
{
    _cleanup_(snapshot_filters_fini) struct snapshot_filters filters = {0};
    _cleanup_(buffer_fini) struct buffer records = {0};
    const int error = snapshot_filters_decode(a->filters.data, a->filters.size, &filters);
    if (error < 0)
        return error == -ENOMEM ? ERR_NOT_ENOUGH_MEMORY : ERR_INVALID_PARAMETER;
    struct pattern_total patterns = {};
    for (size_t i = 0; i < filters.count; i++)
        selection_count_patterns(filters.items[i].selection, &patterns);
    if (!selection_allows_patterns(patterns)) {
        request_explain(r, SELECTION_LIMIT_TEXT);
        return ERR_INVALID_PARAMETER;
    }
    struct snapshot s = {.m = request_model(r),
                         .filters = filters.items,
                         .filter_count = filters.count,
                         .out = &records,
                         .max_size = RPC_MAX_BYTES};
    snapshot_append_model(&s);
    snapshot_append_risks(&s);
    snapshot_append_incidents(&s);
    if (s.result == -EMSGSIZE) {
        request_explain(r, "the snapshot has more than %u MiB; ask for fewer kinds or objects",
                        RPC_MAX_BYTES >> 20);
        return ERR_NOT_ENOUGH_QUOTA;
    }
    if (s.result < 0)
        return ERR_NOT_ENOUGH_MEMORY;
    a->revision = (int64_t)model_revision(s.m);
    return request_set_bytes(r, records.data, records.size, &a->records);
}
