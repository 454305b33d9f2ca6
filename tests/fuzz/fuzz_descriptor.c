/* SPDX-License-Identifier: MIT */
#include "fuzz.h"

#include "lib/descriptor_size.h"
#include "service/security_descriptor.h"

/* The first byte chooses parts, and a security descriptor follows. The parts of a valid descriptor are valid too. */
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    _cleanup_(buffer_fini) struct buffer chosen = {0}, again = {0}, merged = {0};

    if (size < 1 || !security_descriptor_is_valid(data + 1, size - 1))
        return 0;
    const uint32_t parts = data[0] % (DESCRIPTOR_ALL + 1);
    CHECK(security_descriptor_choose(data + 1, size - 1, parts, &chosen) == 0);
    CHECK(security_descriptor_is_valid(chosen.data, chosen.size));
    CHECK(security_descriptor_choose(chosen.data, chosen.size, parts, &again) == 0);
    CHECK(buffer_equal(&chosen, &again));
    CHECK(security_descriptor_merge(security_descriptor_default, security_descriptor_default_size,
                                    data + 1, size - 1, parts, &merged) == 0);
    CHECK(security_descriptor_is_valid(merged.data, merged.size));

    /* The library finds the true size of the descriptor. */
    uint32_t found;
    if (descriptor_size(chosen.data, &found))
        CHECK(found <= chosen.size);
    return 0;
}
