/* SPDX-License-Identifier: MIT */
#include "fuzz.h"

#include "base/text.h"
#include "change/object_table.h"

/* The input has the number of objects, the number of parts, the parts, and then the strings. These
 * also serve as a value of the registry, whose encoding must always be accepted. */

static void check_entry(const struct object_query *q, uint32_t type, const void *data, size_t size)
{
    _cleanup_(buffer_fini) struct buffer out = {0};
    const char *parts[PART_LIST_END];
    object_table_put_entry(&out, q, &(struct key_entry){"", true, type, data, size});
    CHECK(text_is_utf8((const char *)out.data, out.size));
    CHECK(object_table_index(q, 1, (char *)out.data, out.size, parts) == 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct reader in = reader_over(data, size);
    const size_t count = reader_u8(&in);
    struct object_query q = {.name = "", .part_count = reader_u8(&in)};
    q.parts = reader_bytes(&in, q.part_count);
    if (in.failed || !object_query_is_valid(&q))
        return 0;
    size = reader_left(&in);
    check_entry(&q, (uint32_t)count, in.data + in.at, size);

    _cleanup_free_ char *texts = malloc(size + !size);
    _cleanup_free_ const char **parts = calloc(count * q.part_count + 1, sizeof(*parts));
    CHECK(texts && parts);
    memcpy(texts, in.data + in.at, size);
    if (object_table_index(&q, count, texts, size, parts) < 0)
        return 0;
    CHECK(text_is_utf8(texts, size));
    const char *at = texts;
    for (size_t i = 0; i < count * q.part_count; i++, at += strlen(at) + 1) {
        const uint8_t part = q.parts[i % q.part_count];
        CHECK(parts[i] == at);
        for (; part >= PART_FIRST_LIST && *at; at += strlen(at) + 1)
            CHECK(part < PART_COMMON || part > PART_VALUE || *at == '=' || strchr(at, ':'));
    }
    CHECK(at == texts + size);
    return 0;
}
