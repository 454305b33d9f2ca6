/* SPDX-License-Identifier: MIT */
#include "fuzz.h"

#include "change/change.h"
#include "journal/parts.h"
#include "replication/corosync/copy.h"

/* A part of another node's journal: packed as it travels, and the changes in it. */

static void check_changes(const uint8_t *data, size_t size)
{
    struct reader in = reader_over(data, size);
    _cleanup_(buffer_fini) struct buffer before = {0}, record = {0}, packed = {0}, again = {0};

    while (reader_left(&in) > 0 && journal_unpack_change(&in, &before, &record) == 0) {
        CHECK(record.size == change_size(record.data));
        buffer_clear(&packed);
        CHECK(journal_pack_change(&packed, record.data, record.size, &before) == 0);
        struct reader back = reader_over(packed.data, packed.size);
        CHECK(journal_unpack_change(&back, &before, &again) == 0 && reader_left(&back) == 0);
        CHECK(buffer_equal(&again, &record));
        const struct buffer old = before;
        before = record;
        record = old;
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    _cleanup_(buffer_fini) struct buffer raw = {0};

    if (copy_expand(data, size, &raw) == 0)
        check_changes(raw.data, raw.size);
    check_changes(data, size);
    return 0;
}
