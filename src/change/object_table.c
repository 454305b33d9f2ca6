/* SPDX-License-Identifier: MIT */
#include "change/object_table.h"

#include <errno.h>

#include "base/text.h"
#include "change/plain_value.h"

const enum object_type object_table_order[OBJECT_TABLE_TYPES] = {
    OBJECT_CLUSTER,       OBJECT_NODE,  OBJECT_NETWORK,  OBJECT_NETWORK_INTERFACE,
    OBJECT_RESOURCE_TYPE, OBJECT_GROUP, OBJECT_RESOURCE, OBJECT_REGISTRY};

bool object_query_is_valid(const struct object_query *q)
{
    uint32_t unknown_types = q->types;
    uint64_t seen = 0;
    for (size_t i = 0; i < OBJECT_TABLE_TYPES; i++)
        unknown_types &= ~(1u << object_table_order[i]);
    for (size_t i = 0; i < q->part_count; i++) {
        const unsigned part = q->parts[i];
        const bool exists = (part >= PART_NAME && part < PART_STRING_END) ||
                            (part >= PART_FIRST_LIST && part < PART_LIST_END);
        if (!exists || (seen >> part & 1))
            return false;
        seen |= (uint64_t)1 << part;
    }
    return seen != 0 && unknown_types == 0 &&
           (object_query_is_for_key(q) || !(q->types >> OBJECT_REGISTRY & 1));
}

bool object_query_has_name(const struct object_query *q, const char *id, const char *name)
{
    return text_equal(q->name, id) || text_equal(q->name, name);
}

/* ---- writing ---- */

static void append_decimal(struct buffer *out, uint64_t number, char after)
{
    char digits[24], *end = digits + sizeof(digits), *at = end;
    *--at = after;
    do
        *--at = (char)('0' + number % 10);
    while ((number /= 10) > 0);
    buffer_append(out, at, (size_t)(end - at));
}

void object_table_put_number(struct buffer *out, uint64_t number)
{
    append_decimal(out, number, '\0');
}

static void put_hexadecimal_value(struct buffer *out, const uint8_t *bytes, size_t size)
{
    static const char digits[] = "0123456789abcdef";
    buffer_append(out, "=", 1);
    for (size_t i = 0; i < size; i++)
        buffer_append(out, (char[]){digits[bytes[i] >> 4], digits[bytes[i] & 15]}, 2);
    buffer_append(out, "", 1);
}

static void put_string_value(struct buffer *out, const char *text)
{
    buffer_append(out, "=", 1);
    object_table_put_text(out, text);
}

static void put_number_value(struct buffer *out, uint64_t number, bool is_signed)
{
    const bool is_negative = is_signed && number >> 63;
    buffer_append(out, "=-", 1 + is_negative);
    object_table_put_number(out, is_negative ? -number : number);
}

/* A large answer has hundreds of thousands of these, so each takes its room at once. */
static void put_text_property(struct buffer *out, const char *name, const char *text)
{
    static_assert(PROPERTY_SZ == 3);
    const size_t name_size = strlen(name) + 1, text_size = strlen(text) + 1;
    const size_t size = strlen("3:=") + name_size + text_size;
    if (buffer_reserve(out, size) < 0)
        return;
    char *at = mempcpy(mempcpy(out->data + out->size, "3:", 2), name, name_size);
    *at++ = '=';
    memcpy(at, text, text_size);
    out->size += size;
}

void object_table_put_property(struct buffer *out, const struct property *p)
{
    const char *texts = p->data;
    if (p->format == PROPERTY_SZ) {
        put_text_property(out, p->name, texts);
        return;
    }
    append_decimal(out, p->format, ':');
    object_table_put_text(out, p->name);
    switch (p->format) {
    case PROPERTY_SZ:
    case PROPERTY_EXPAND_SZ:
    case PROPERTY_EXPANDED_SZ:
        put_string_value(out, texts);
        break;
    case PROPERTY_MULTI_SZ:
        for (size_t at = 0; at < p->size && texts[at]; at += strlen(texts + at) + 1)
            put_string_value(out, texts + at);
        break;
    case PROPERTY_DWORD:
    case PROPERTY_WORD:
    case PROPERTY_ULARGE_INTEGER:
        put_number_value(out, p->number, false);
        break;
    case PROPERTY_LONG:
    case PROPERTY_LARGE_INTEGER:
        put_number_value(out, p->number, true);
        break;
    case PROPERTY_FILETIME:
        put_hexadecimal_value(out, (const uint8_t *)&(uint64_t){htole64(p->number)}, 8);
        break;
    case PROPERTY_BINARY:
    case PROPERTY_SECURITY_DESCRIPTOR:
        put_hexadecimal_value(out, p->data, p->size);
        break;
    }
}

static void put_text_fact(struct buffer *out, const char *name, const char *text)
{
    if (*text)
        object_table_put_property(
            out,
            &(struct property){.name = (char *)name, .format = PROPERTY_SZ, .data = (char *)text});
}

static void put_number_fact(struct buffer *out, const char *name, unsigned number)
{
    object_table_put_property(
        out, &(struct property){.name = (char *)name, .format = PROPERTY_DWORD, .number = number});
}

void object_table_put_failure(struct buffer *out, const struct failure *f, const char *node)
{
    const char *outcome = failure_outcome_name(f->outcome);
    if (f->outcome == FAILURE_ABSENT)
        return;
    put_text_fact(out, "operation", failure_operation_name(f->operation));
    put_text_fact(out, "outcome", *outcome ? outcome : failure_outcome_name(FAILURE_FAILED));
    put_text_fact(out, "node", node);
    if (f->has_result)
        put_number_fact(out, "result", f->result);
    if (f->has_exit_code)
        put_number_fact(out, "exit_code", f->exit_code);
    if (f->signal != 0)
        put_number_fact(out, "signal", f->signal);
}

/* Appends a value of the registry as a property without a name. */
static void put_entry_value(struct buffer *out, const struct key_entry *e)
{
    const struct plain_value v = plain_value_of_registry(e->type, e->data, e->size);
    if (v.form != PLAIN_TEXT && v.form != PLAIN_TEXTS) {
        const enum property_format of_number =
            v.is_large ? PROPERTY_ULARGE_INTEGER : PROPERTY_DWORD;
        object_table_put_property(
            out, &(struct property){.name = "",
                                    .format = v.form == PLAIN_NUMBER ? of_number : PROPERTY_BINARY,
                                    .number = (uint64_t)v.number,
                                    .data = (void *)v.data,
                                    .size = v.size});
        return;
    }
    append_decimal(out, v.form == PLAIN_TEXT ? PROPERTY_SZ : PROPERTY_MULTI_SZ, ':');
    object_table_put_text(out, "");
    size_t at = 0;
    do {
        const size_t start = out->size;
        buffer_append(out, "=", 1);
        if (!plain_value_append_item(out, &v, &at) && v.form == PLAIN_TEXTS) {
            out->size = start;
            return;
        }
        object_table_put_text(out, "");
    } while (v.form == PLAIN_TEXTS);
}

void object_table_put_entry(struct buffer *out, const struct object_query *q,
                            const struct key_entry *e)
{
    for (size_t i = 0; i < q->part_count; i++) {
        if (q->parts[i] == PART_VALUE && e->is_value)
            put_entry_value(out, e);
        if (q->parts[i] == PART_TYPE && e->is_value)
            object_table_put_number(out, e->type);
        else
            object_table_put_text(out, q->parts[i] == PART_NAME ? e->name : "");
    }
}

bool object_table_is_blank(const struct property *p)
{
    const bool has_bytes =
        p->format == PROPERTY_BINARY || p->format == PROPERTY_SECURITY_DESCRIPTOR;
    return p->number == 0 && (p->size == 0 || (!has_bytes && !*(const char *)p->data));
}

/* ---- reading: the last byte is a NUL, so each string has an end ---- */

/* Returns the empty string that ends the list, or `end`. */
static const char *skip_listed_names(const char *at, const char *end)
{
    while (at < end && *at)
        at += strlen(at) + 1;
    return at;
}

/* Works like skip_listed_names(), and also returns `end` if a property is malformed. */
static const char *skip_listed_properties(const char *at, const char *end)
{
    while (at < end && *at) {
        unsigned format = 0, values = 0;
        for (; *at >= '0' && *at <= '9' && format <= PROPERTY_FILETIME; at++)
            format = format * 10 + (unsigned)(*at - '0');
        if (*at != ':' || format == 0 || format > PROPERTY_FILETIME)
            return end;
        for (at += strlen(at) + 1; at < end && *at == '='; at += strlen(at) + 1)
            values++;
        if (values != 1 && format != PROPERTY_MULTI_SZ)
            return end;
    }
    return at;
}

int object_table_index(const struct object_query *q, size_t count, char *texts, size_t size,
                       const char **ret)
{
    const char *at = texts, *end = texts + size;
    if (size > 0 && end[-1])
        return -EBADMSG;
    if (!text_is_utf8(texts, size))
        for (char *text = texts; text < end; text += strlen(text) + 1)
            text_make_utf8(text);
    for (size_t i = 0; i < count; i++)
        for (size_t k = 0; k < q->part_count; k++) {
            *ret++ = at;
            if ((q->parts[k] >= PART_COMMON && q->parts[k] <= PART_VALUE) ||
                q->parts[k] >= PART_FAILURE)
                at = skip_listed_properties(at, end);
            else if (q->parts[k] >= PART_FIRST_LIST)
                at = skip_listed_names(at, end);
            if (at == end)
                return -EBADMSG;
            at += strlen(at) + 1;
        }
    return at == end ? 0 : -EBADMSG;
}
