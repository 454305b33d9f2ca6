/* SPDX-License-Identifier: MIT */
#ifndef JOURNAL_PARTS_H
#define JOURNAL_PARTS_H

#include "base/buffer.h"

/* A part of a copy has the u64 id of the copy, the u32 number of the part, its u32 kind, and then -
 * BEGIN: u64 entry and u64 revision after which the copy begins; 0, 0 for a complete copy - ROWS:
 * each with u64 entry, u32 type, u32 size of the key, u32 size of the JSON, key, JSON - CHANGES:
 * journal_pack_change() - GAP: u64 revision of the next change. It comes among CHANGES, and never
 * to release 1.1.0 or older - END: u64 applied, u64 history, the head of the applied entry */
enum copy_part { COPY_BEGIN, COPY_ROWS, COPY_CHANGES, COPY_END, COPY_ENDED, COPY_GAP };

#define COPY_HEAD_SIZE 16
#define COPY_DELETED UINT32_MAX /* takes the place of the size of the JSON */

/* Appends a packed change. `before` is the change before it in the part, or empty. */
int journal_pack_change(struct buffer *out, const uint8_t *record, size_t size,
                        const struct buffer *before);
/* Reads a packed change into *record. Returns 0, -EBADMSG or -ENOMEM. */
int journal_unpack_change(struct reader *in, const struct buffer *before, struct buffer *record);

#endif
