/* SPDX-License-Identifier: MIT */
#ifndef CHANGE_RECORD_HEAD_H
#define CHANGE_RECORD_HEAD_H

#include <endian.h>
#include <string.h>

/* The head of an encoded change, and the functions that read single fields of it, so that a reader
 * can skip a record without decoding it. They are inline, because readers call them several times
 * for each event. Only change.h includes this file. */

#define RECORD_FORMAT 1

enum { RECORD_LAST = 1, RECORD_INITIAL = 2, RECORD_KNOWN_FLAGS = 3 };

enum {
    RECORD_HAS_RESULT = 1,
    RECORD_HAS_EXIT_CODE = 2,
    RECORD_ON_OWN_NODE = 4
}; /* failure_flags */

enum record_text {
    RECORD_TEXT_OBJECT_ID,
    RECORD_TEXT_PARENT_ID,
    RECORD_TEXT_NODE_ID,
    RECORD_TEXT_NAME,
    RECORD_TEXT_TYPE_NAME,
    RECORD_TEXT_ACTOR_NODE,
    RECORD_TEXT_ACTOR_PROGRAM,
    RECORD_TEXT_COUNT
};

/* Every number is little-endian. The texts follow, each with its NUL, then the bytes of
 * the old value and of the new one, then zeroes. */
struct record_head {
    uint32_t size; /* size of the whole record, zeroes included */
    uint16_t format_version;
    uint8_t flags;
    uint8_t kind;
    uint64_t revision;
    uint64_t transaction;
    int64_t time_ns;
    uint32_t uid;
    uint32_t pid;
    uint8_t reason;
    uint8_t old_kind;
    uint8_t new_kind;
    uint8_t detailed_kind; /* 0 if there is no detail; see value_with_detail() */
    uint32_t old_number;
    uint32_t new_number;
    uint32_t old_size;
    uint32_t new_size;
    uint32_t text_length[RECORD_TEXT_COUNT]; /* lengths of the texts, without the NUL */
    uint8_t newer_kind;                      /* 0 if `kind` is the kind; see kind_of_head() */
    /* These are a struct change_failure, and all 0 without one. Release 1.6 and older skip them. */
    uint8_t failure_outcome;
    uint8_t failure_operation;
    uint8_t failure_flags;
    uint32_t failure_node;
    uint8_t failure_result;
    uint8_t failure_exit_code;
    uint8_t failure_signal;
    uint8_t belated; /* 0 or 1; release 1.9 skips it */
    uint8_t reserved[28];
};
static_assert(sizeof(struct record_head) == CHANGE_HEAD_SIZE, "the head has no holes");
static_assert(CHANGE_KIND_COUNT <= UINT8_MAX, "a kind fits its byte");

/* Libraries of d2f6a1e stop at a change whose kind they do not know. They read a newer kind as
 * resource-type.specific, which they know and the service never makes. */
#define LAST_KIND_OF_D2F6A1E CHANGE_QUORUM_STATE
#define KIND_FOR_D2F6A1E CHANGE_RESOURCE_TYPE_SPECIFIC

/* Returns the kind of a change from both bytes of its head. For a kind that is newer than this
 * program it returns the stand-in, so that a port for all kinds still gets every revision. */
static inline enum change_kind kind_of_head(uint8_t kind, uint8_t newer_kind)
{
    const bool is_newer = kind == KIND_FOR_D2F6A1E && newer_kind > LAST_KIND_OF_D2F6A1E;
    return is_newer && newer_kind < CHANGE_KIND_COUNT ? newer_kind : kind;
}

/* Returns the size of the record at data (a multiple of CHANGE_ALIGNMENT) from its first 8 bytes,
 * or 0 if they belong to no record. */
static inline size_t change_size(const void *data)
{
    struct {
        uint32_t size;
        uint16_t format_version;
        uint8_t flags;
        uint8_t kind;
    } start;
    static_assert(sizeof(start) == 8, "what a reader may look at first");
    memcpy(&start, data, sizeof(start));

    const uint32_t size = le32toh(start.size);
    if (size < CHANGE_HEAD_SIZE || size > CHANGE_MAX_SIZE || size % CHANGE_ALIGNMENT != 0)
        return 0;
    if (le16toh(start.format_version) != RECORD_FORMAT || (start.flags & ~RECORD_KNOWN_FLAGS) != 0)
        return 0;
    if (start.kind == CHANGE_NONE || start.kind >= CHANGE_KIND_COUNT)
        return 0;
    return size;
}

static inline uint64_t change_peek_revision(const void *data)
{
    uint64_t revision;
    memcpy(&revision, (const uint8_t *)data + offsetof(struct record_head, revision),
           sizeof(revision));
    return le64toh(revision);
}

static inline int64_t change_peek_time(const void *data)
{
    uint64_t time_ns;
    memcpy(&time_ns, (const uint8_t *)data + offsetof(struct record_head, time_ns),
           sizeof(time_ns));
    return (int64_t)le64toh(time_ns);
}

/* Returns whether the change ends its transaction. */
static inline bool change_peek_last(const void *data)
{
    return ((const uint8_t *)data)[offsetof(struct record_head, flags)] & RECORD_LAST;
}

static inline bool change_peek_belated(const void *data)
{
    return ((const uint8_t *)data)[offsetof(struct record_head, belated)] != 0;
}

/* Returns whether a value or the detail has any bytes. */
static inline bool change_peek_bytes(const void *data)
{
    struct record_head h;
    memcpy(&h, data, sizeof(h));
    return h.old_size > 0 || h.new_size > 0;
}

static inline enum change_kind change_peek_kind(const void *data)
{
    const uint8_t *head = data;
    return kind_of_head(head[offsetof(struct record_head, kind)],
                        head[offsetof(struct record_head, newer_kind)]);
}

#endif
