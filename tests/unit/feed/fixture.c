/* SPDX-License-Identifier: MIT */
#include "fixture.h"

#include "base/macro.h"
#include "support/test.h"

void append(struct buffer *out, uint64_t revision, enum change_kind kind, size_t payload)
{
    char name[32];
    char *data = malloc(payload + 1);
    memset(data, 'a' + (int)(revision % 26), payload);
    snprintf(name, sizeof(name), "object-%llu", (unsigned long long)revision);
    struct change c = {.revision = revision,
                       .transaction = revision,
                       .time_ns = (int64_t)revision * 1000,
                       .kind = kind,
                       .last = true,
                       .object_id = name,
                       .name = name,
                       .new_value = {VALUE_BYTES, 0, data, payload}};
    assert_int_equal(change_encode(&c, out), 0);
    free(data);
}

void publish(struct feed_writer *w, uint64_t revision, enum change_kind kind, size_t payload)
{
    _cleanup_(buffer_fini) struct buffer b = {0};
    append(&b, revision, kind, payload);
    feed_publish(w, b.data, b.size);
}

int try_to_open(struct feed_writer *w, struct feed **ret)
{
    struct feed_wake_word *word;
    int r = feed_wake_word_open(w, USER, &word);
    return r < 0 ? r : feed_open(feed_writer_fd(w), feed_wake_word_fd(word), ret);
}

struct feed *open_reader(struct feed_writer *w)
{
    struct feed *f = NULL;
    assert_int_equal(try_to_open(w, &f), 0);
    return f;
}
