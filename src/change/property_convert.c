/* SPDX-License-Identifier: MIT */
#include "change/property_convert.h"

#include <ctype.h>
#include <errno.h>
#include <stdlib.h>

/* Replaces a string with the decimal number that it spells. Returns false if it is no number of
 * this format, whose values are from `lowest` to `highest`. */
static bool convert_to_number(struct property *p, enum property_format format, int64_t lowest,
                              uint64_t highest)
{
    const char *text = p->data;
    const bool is_negative = *text == '-';
    char *end;
    if (!isdigit((unsigned char)text[is_negative]))
        return false;
    errno = 0;
    const uint64_t magnitude = strtoull(text + is_negative, &end, 10);
    if (errno || *end || magnitude > (is_negative ? 0 - (uint64_t)lowest : highest))
        return false;
    free(p->data);
    p->data = NULL;
    p->size = 0;
    p->format = format;
    p->number = is_negative ? 0 - magnitude : magnitude;
    return true;
}

static bool convert_string(struct property *p, enum property_format format)
{
    switch (format) {
    case PROPERTY_SZ:
    case PROPERTY_EXPAND_SZ:
    case PROPERTY_EXPANDED_SZ:
        p->format = format;
        return true;
    case PROPERTY_WORD:
        return convert_to_number(p, format, 0, UINT16_MAX);
    case PROPERTY_DWORD:
        return convert_to_number(p, format, 0, UINT32_MAX);
    case PROPERTY_LONG:
        return convert_to_number(p, format, INT32_MIN, INT32_MAX);
    case PROPERTY_ULARGE_INTEGER:
        return convert_to_number(p, format, 0, UINT64_MAX);
    case PROPERTY_LARGE_INTEGER:
        return convert_to_number(p, format, INT64_MIN, INT64_MAX);
    default:
        return false;
    }
}

const char *property_table_convert(struct property_table *values,
                                   const struct property_table *present)
{
    for (size_t i = 0; i < values->count; i++) {
        struct property *p = &values->items[i];
        const struct property *now = property_find_same(present, p);
        if (!now || now->format == p->format || property_asks_for_default(p))
            continue;
        const bool is_string = p->format == PROPERTY_SZ || p->format == PROPERTY_EXPAND_SZ;
        if (!is_string || !convert_string(p, now->format))
            return p->name;
    }
    return NULL;
}
