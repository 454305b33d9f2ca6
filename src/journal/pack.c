/* SPDX-License-Identifier: MIT */
#include <errno.h>

#include "change/change.h"
#include "journal/parts.h"

/* A change is similar to the one before it, and has many zeroes. So a packed change has only the
 * words that differ: for each line of 64 bytes a byte that marks them, then the words. */
#define WORD_SIZE sizeof(uint64_t)
#define LINE_SIZE (8 * WORD_SIZE)
static_assert(CHANGE_ALIGNMENT % LINE_SIZE == 0, "a change consists of lines");

static const uint8_t zeroes[LINE_SIZE];

static const uint8_t *line_before(const struct buffer *before, size_t at)
{
    return at < before->size ? before->data + at : zeroes;
}

int journal_pack_change(struct buffer *out, const uint8_t *record, size_t size,
                        const struct buffer *before)
{
    int r = buffer_reserve(out, size + size / LINE_SIZE);
    if (r < 0)
        return r;
    uint8_t *to = out->data + out->size;
    for (size_t at = 0; at < size; at += LINE_SIZE) {
        const uint8_t *line = record + at, *old = line_before(before, at);
        uint8_t *mask = to++;
        *mask = 0;
        for (unsigned i = 0; i < 8; i++) {
            if (memcmp(line + i * WORD_SIZE, old + i * WORD_SIZE, WORD_SIZE) == 0)
                continue;
            *mask |= (uint8_t)(1u << i);
            memcpy(to, line + i * WORD_SIZE, WORD_SIZE);
            to += WORD_SIZE;
        }
    }
    out->size = (size_t)(to - out->data);
    return 0;
}

static int unpack_line(struct reader *in, const struct buffer *before, struct buffer *record)
{
    const size_t at = record->size;
    unsigned mask = reader_u8(in);
    const uint8_t *words = in->data + in->at;
    size_t left = reader_left(in) / WORD_SIZE;

    if (in->failed)
        return -EBADMSG;
    if (buffer_append(record, line_before(before, at), LINE_SIZE) < 0)
        return -ENOMEM;
    for (; mask != 0; mask &= mask - 1) {
        if (left-- == 0)
            return -EBADMSG;
        memcpy(record->data + at + (unsigned)__builtin_ctz(mask) * WORD_SIZE, words, WORD_SIZE);
        words += WORD_SIZE;
    }
    in->at = (size_t)(words - in->data);
    return 0;
}

int journal_unpack_change(struct reader *in, const struct buffer *before, struct buffer *record)
{
    buffer_clear(record);
    int r = unpack_line(in, before, record);
    const size_t size = r == 0 ? change_size(record->data) : 0;
    if (r == 0 && size == 0)
        r = -EBADMSG;
    while (r == 0 && record->size < size)
        r = unpack_line(in, before, record);
    return r;
}
