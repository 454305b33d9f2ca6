/* SPDX-License-Identifier: MIT */
#include "change/change.h"

#include <endian.h>
#include <errno.h>
#include <string.h>

static void collect_texts(const struct change *c, const char *texts[RECORD_TEXT_COUNT])
{
    texts[RECORD_TEXT_OBJECT_ID] = c->object_id;
    texts[RECORD_TEXT_PARENT_ID] = c->parent_id;
    texts[RECORD_TEXT_NODE_ID] = c->node_id;
    texts[RECORD_TEXT_NAME] = c->name;
    texts[RECORD_TEXT_TYPE_NAME] = c->type_name;
    texts[RECORD_TEXT_ACTOR_NODE] = c->actor.node;
    texts[RECORD_TEXT_ACTOR_PROGRAM] = c->actor.program;
}

/* Returns whether a value fits its kind, for encoding and decoding. */
static bool value_fits_kind(const struct change_value *v)
{
    switch (v->kind) {
    case VALUE_NONE:
    case VALUE_NUMBER:
        return v->size == 0;
    case VALUE_TEXT_LIST:
        return v->size == 0 || ((const char *)v->data)[v->size - 1] == '\0';
    case VALUE_TEXT:
        return v->size == 0 || !memchr(v->data, '\0', v->size);
    case VALUE_PROPERTIES:
    case VALUE_REGISTRY:
    case VALUE_BYTES:
        return true;
    case VALUE_KIND_COUNT:
        break;
    }
    return false;
}

/* Returns the old value with the detail in it. Readers of version 0.1 refuse records with more
 * texts than they know. So the detail takes the place of the old value's bytes, which a state does
 * not have, and `detailed_kind` has the old value's kind. */
static struct change_value value_with_detail(const struct change *c)
{
    struct change_value v = c->old_value;
    if (c->detail_size == 0)
        return v;
    PRE(v.kind == VALUE_NONE || v.kind == VALUE_NUMBER);
    v.kind = VALUE_TEXT;
    v.data = c->detail;
    v.size = c->detail_size;
    return v;
}

static void put_head_failure(struct record_head *h, const struct change_failure *f)
{
    h->failure_outcome = f->facts.outcome;
    h->failure_operation = f->facts.operation;
    h->failure_flags = (uint8_t)((f->facts.has_result ? RECORD_HAS_RESULT : 0) |
                                 (f->facts.has_exit_code ? RECORD_HAS_EXIT_CODE : 0) |
                                 (f->is_on_own_node ? RECORD_ON_OWN_NODE : 0));
    h->failure_node = htole32(f->node_number);
    h->failure_result = f->facts.result;
    h->failure_exit_code = f->facts.exit_code;
    h->failure_signal = f->facts.signal;
}

static struct change_failure read_head_failure(const struct record_head *h)
{
    return (struct change_failure){
        .facts = {.outcome = h->failure_outcome,
                  .operation = h->failure_operation,
                  .has_result = h->failure_flags & RECORD_HAS_RESULT,
                  .has_exit_code = h->failure_flags & RECORD_HAS_EXIT_CODE,
                  .result = h->failure_result,
                  .exit_code = h->failure_exit_code,
                  .signal = h->failure_signal},
        .is_on_own_node = h->failure_flags & RECORD_ON_OWN_NODE,
        .node_number = le32toh(h->failure_node)};
}

int change_encode(const struct change *c, struct buffer *out)
{
    const struct change_value old_value = value_with_detail(c);
    const bool is_newer = c->kind > LAST_KIND_OF_D2F6A1E;
    PRE(c->kind > CHANGE_NONE && c->kind < CHANGE_KIND_COUNT);
    PRE(c->actor.reason < REASON_COUNT);
    PRE(value_fits_kind(&c->old_value) && value_fits_kind(&c->new_value));

    struct record_head h = {
        .format_version = htole16(RECORD_FORMAT),
        .flags = (uint8_t)((c->last ? RECORD_LAST : 0) | (c->initial ? RECORD_INITIAL : 0)),
        .kind = (uint8_t)(is_newer ? KIND_FOR_D2F6A1E : c->kind),
        .newer_kind = (uint8_t)(is_newer ? c->kind : 0),
        .revision = htole64(c->revision),
        .transaction = htole64(c->transaction),
        .time_ns = (int64_t)htole64((uint64_t)c->time_ns),
        .uid = htole32(c->actor.uid),
        .pid = htole32(c->actor.pid),
        .reason = (uint8_t)c->actor.reason,
        .old_kind = (uint8_t)old_value.kind,
        .new_kind = (uint8_t)c->new_value.kind,
        .detailed_kind = (uint8_t)(c->detail_size ? c->old_value.kind + 1 : 0),
        .old_number = htole32(old_value.number),
        .new_number = htole32(c->new_value.number),
        .belated = c->belated,
    };
    const char *texts[RECORD_TEXT_COUNT];
    size_t lengths[RECORD_TEXT_COUNT];
    size_t size = sizeof(h);

    put_head_failure(&h, &c->failure);
    collect_texts(c, texts);
    for (size_t i = 0; i < RECORD_TEXT_COUNT; i++) {
        lengths[i] = texts[i] ? strlen(texts[i]) : 0;
        if (lengths[i] >= CHANGE_MAX_SIZE)
            return -EMSGSIZE;
        h.text_length[i] = htole32((uint32_t)lengths[i]);
        size += lengths[i] + 1;
    }
    if (old_value.size > CHANGE_MAX_SIZE || c->new_value.size > CHANGE_MAX_SIZE)
        return -EMSGSIZE;
    h.old_size = htole32((uint32_t)old_value.size);
    h.new_size = htole32((uint32_t)c->new_value.size);
    size += old_value.size + c->new_value.size;
    if (size > CHANGE_MAX_SIZE)
        return -EMSGSIZE;
    const size_t padding = ALIGN_UP(size, (size_t)CHANGE_ALIGNMENT) - size;
    h.size = htole32((uint32_t)(size + padding));

    int r = buffer_reserve(out, size + padding);
    if (r < 0)
        return r;
    buffer_append(out, &h, sizeof(h));
    for (size_t i = 0; i < RECORD_TEXT_COUNT; i++)
        buffer_append(out, texts[i] ? texts[i] : "", lengths[i] + 1);
    buffer_append(out, old_value.data, old_value.size);
    buffer_append(out, c->new_value.data, c->new_value.size);
    return buffer_append_zero(out, padding);
}

/* Reads the texts between *at and end, and moves *at past them. */
static int read_record_texts(const char **at, const char *end, const struct record_head *h,
                             const char *texts[RECORD_TEXT_COUNT])
{
    for (size_t i = 0; i < RECORD_TEXT_COUNT; i++) {
        const size_t length = le32toh(h->text_length[i]);
        if (length >= (size_t)(end - *at) || (*at)[length] != '\0' || strlen(*at) != length)
            return -EBADMSG;
        texts[i] = *at;
        *at += length + 1;
    }
    return 0;
}

static int read_record_value(const char **at, const char *end, uint8_t kind, uint32_t number,
                             uint32_t size, struct change_value *ret)
{
    const struct change_value v = {kind, le32toh(number), *at, le32toh(size)};
    if (kind >= VALUE_KIND_COUNT || v.size > (size_t)(end - *at) || !value_fits_kind(&v))
        return -EBADMSG;
    *at += v.size;
    *ret = v;
    return 0;
}

int change_decode(const void *data, size_t size, struct change *ret)
{
    struct record_head h;
    const char *texts[RECORD_TEXT_COUNT];
    struct change_value old_value, new_value;

    if (size < sizeof(h))
        return -EBADMSG;
    const size_t record_size = change_size(data);
    if (record_size == 0 || record_size > size)
        return -EBADMSG;
    memcpy(&h, data, sizeof(h));
    const char *at = (const char *)data + sizeof(h), *end = (const char *)data + record_size;
    if (h.reason >= REASON_COUNT || read_record_texts(&at, end, &h, texts) < 0 ||
        read_record_value(&at, end, h.old_kind, h.old_number, h.old_size, &old_value) < 0 ||
        read_record_value(&at, end, h.new_kind, h.new_number, h.new_size, &new_value) < 0 ||
        end - at >= CHANGE_ALIGNMENT)
        return -EBADMSG;
    struct change_value detail = {0};
    if (h.detailed_kind) {
        if (old_value.kind != VALUE_TEXT || h.detailed_kind > VALUE_NUMBER + 1)
            return -EBADMSG;
        detail = old_value;
        old_value = (struct change_value){h.detailed_kind - 1u, old_value.number, at, 0};
    }

    *ret = (struct change){
        .revision = le64toh(h.revision),
        .transaction = le64toh(h.transaction),
        .time_ns = (int64_t)le64toh((uint64_t)h.time_ns),
        .kind = kind_of_head(h.kind, h.newer_kind),
        .last = h.flags & RECORD_LAST,
        .initial = h.flags & RECORD_INITIAL,
        .belated = h.belated != 0,
        .object_id = texts[RECORD_TEXT_OBJECT_ID],
        .parent_id = texts[RECORD_TEXT_PARENT_ID],
        .node_id = texts[RECORD_TEXT_NODE_ID],
        .name = texts[RECORD_TEXT_NAME],
        .type_name = texts[RECORD_TEXT_TYPE_NAME],
        .old_value = old_value,
        .new_value = new_value,
        .detail = detail.size ? detail.data : "",
        .detail_size = detail.size,
        .actor = {.node = texts[RECORD_TEXT_ACTOR_NODE],
                  .program = texts[RECORD_TEXT_ACTOR_PROGRAM],
                  .uid = le32toh(h.uid),
                  .pid = le32toh(h.pid),
                  .reason = h.reason},
    };
    if (h.failure_outcome != FAILURE_ABSENT)
        ret->failure = read_head_failure(&h);
    return 0;
}

void change_put_revision(void *data, uint64_t revision, uint64_t transaction, bool last)
{
    uint8_t *p = data;
    const uint64_t le[] = {htole64(revision), htole64(transaction)};
    static_assert(offsetof(struct record_head, transaction) ==
                      offsetof(struct record_head, revision) + 8,
                  "they are neighbours");

    memcpy(p + offsetof(struct record_head, revision), le, sizeof(le));
    uint8_t *flags = p + offsetof(struct record_head, flags);
    *flags = (uint8_t)((*flags & ~RECORD_LAST) | (last ? RECORD_LAST : 0));
}
