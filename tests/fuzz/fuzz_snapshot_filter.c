/* SPDX-License-Identifier: MIT */
#include "model_fixture.h"

#include "model/snapshot.h"

/* The input is the list of filters that a library sends. An accepted one gives a snapshot, each of
 * whose records a filter has asked for. */
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    _cleanup_(snapshot_filters_fini) struct snapshot_filters filters = {0};
    _cleanup_(buffer_fini) struct buffer records = {0};
    struct change c;

    if (snapshot_filters_decode(data, size, &filters) < 0)
        return 0;
    _cleanup_(fixture_destroy) struct fixture w = fixture_create();
    struct snapshot s = {.m = w.model,
                         .filters = filters.items,
                         .filter_count = filters.count,
                         .out = &records,
                         .max_size = SIZE_MAX};
    snapshot_append_model(&s);
    CHECK(s.result == 0);
    for (size_t at = 0; at < records.size; at += change_size(records.data + at)) {
        CHECK(change_decode(records.data + at, records.size - at, &c) == 0);
        CHECK(c.kind == CHANGE_GROUP_ADDED || snapshot_wants(&s, c.kind, NULL));
    }
    return 0;
}
