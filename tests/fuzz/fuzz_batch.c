/* SPDX-License-Identifier: MIT */
#include "fuzz.h"

#include "journal/journal.h"

/* A batch has only one encoding: decoding and encoding it gives the same bytes. */
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    _cleanup_(journal_batch_fini) struct journal_batch b = {0};
    _cleanup_(buffer_fini) struct buffer again = {0};

    if (journal_batch_decode(data, size, &b) < 0)
        return 0;
    CHECK(journal_batch_encode(&b, &again) == 0);
    CHECK(again.size == size && memcmp(again.data, data, size) == 0);
    return 0;
}
