/* SPDX-License-Identifier: MIT */
#include "fuzz.h"

#include "change/selection.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    _cleanup_(selection_destroyp) struct selection *s = NULL;
    _cleanup_(buffer_fini) struct buffer wire = {0};

    if (size == 0 || selection_decode(data, size, &s) < 0)
        return 0;
    CHECK(selection_encode(s, &wire) == 0);
    CHECK(wire.size == size && memcmp(wire.data, data, size) == 0);
    for (enum object_type type = OBJECT_CLUSTER; type <= OBJECT_QUORUM; type++) {
        const struct selection_object o = {type, "1", "web-\xc3\xa4", "2", "web", "ocf:a:b"};
        CHECK(!selection_matches(s, &o) || selection_admits_type(s, type));
    }
    return 0;
}
