/* SPDX-License-Identifier: MIT */
#include "fuzz.h"

#include "replication/message.h"

/* The input is a message of another node, or a head that a journal keeps. Newer versions may add fields and flags; the known
 * ones are the same after encoding and decoding. */

static void check_message(const uint8_t *data, size_t size)
{
    _cleanup_(buffer_fini) struct buffer once = {0}, twice = {0};
    _cleanup_(message_fini) struct message m = {0}, again = {0};

    if (message_decode(data, size, &m) < 0)
        return;
    CHECK(m.voters.count <= MAX_VOTERS);
    CHECK(message_encode(&m, &once) == 0 && once.size <= size);
    CHECK(message_decode(once.data, once.size, &again) == 0);
    CHECK(message_encode(&again, &twice) == 0 && buffer_equal(&once, &twice));
    if (m.type != MESSAGE_STATE && m.type != MESSAGE_HELLO) /* only they have flags */
        CHECK(memcmp(once.data, data, once.size) == 0);
}

static void check_head(const uint8_t *data, size_t size)
{
    _cleanup_(buffer_fini) struct buffer again = {0};
    struct entry_head head;

    if (head_decode(data, size, &head) < 0)
        return;
    CHECK(head.voters.count <= MAX_VOTERS);
    CHECK(head_encode(&head, &again) == 0);
    CHECK(again.size <= size && memcmp(again.data, data, again.size) == 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    check_message(data, size);
    check_head(data, size);
    return 0;
}
