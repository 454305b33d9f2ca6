/* SPDX-License-Identifier: MIT */
#include "engine/pacemaker/property_text.h"

#include <errno.h>
#include <inttypes.h>
#include <string.h>

#include "base/base64.h"
#include "base/macro.h"
#include "base/shell_words.h"
#include "base/text.h"

bool property_text_is_number(enum property_format f)
{
    return f == PROPERTY_DWORD || f == PROPERTY_LONG || f == PROPERTY_WORD ||
           f == PROPERTY_ULARGE_INTEGER || f == PROPERTY_LARGE_INTEGER || f == PROPERTY_FILETIME;
}

static bool has_textual_value(enum property_format f)
{
    return f == PROPERTY_SZ || f == PROPERTY_EXPAND_SZ || f == PROPERTY_EXPANDED_SZ;
}

char *property_text_encode(const struct property *p)
{
    _cleanup_(buffer_fini) struct buffer b = {0};
    if (property_text_is_number(p->format))
        return text_format("%" PRIu64, p->number);
    if (has_textual_value(p->format))
        return strndup(p->data, p->size);
    if (p->format != PROPERTY_MULTI_SZ) {
        base64_append(&b, p->data, p->size);
        return buffer_append(&b, "", 1) < 0 ? NULL : (char *)buffer_take(&b, &(size_t){0});
    }
    char *text = calloc(1, p->size + 1);
    for (size_t i = 0; text && i + 1 < p->size; i++)
        text[i] = ((const char *)p->data)[i] ? ((const char *)p->data)[i] : '\n';
    return text;
}

int property_text_decode(struct property_table *t, const char *name, enum property_format format,
                         const char *text, char between)
{
    struct property p = {.name = (char *)name, .format = format};
    size_t size = strlen(text);
    char *end;
    if (property_text_is_number(format)) {
        errno = 0;
        p.number = strtoull(text, &end, 10);
        return errno || *end || end == text ? -EINVAL : property_set(t, &p);
    }
    if (has_textual_value(format)) {
        p.data = (char *)text;
        p.size = size + 1;
        return property_set(t, &p);
    }
    if (format == PROPERTY_MULTI_SZ && between == ' ') {
        _cleanup_(buffer_fini) struct buffer words = {0};
        int r = shell_words_split(text, &words);
        return r < 0 ? r : property_set_multi(t, name, (char *)words.data, words.size);
    }
    if (format == PROPERTY_MULTI_SZ) {
        _cleanup_free_ char *texts = strdup(text);
        for (char *c = texts; c && *c; c++)
            *c = *c == between ? '\0' : *c;
        return texts ? property_set_multi(t, name, texts, size ? size + 1 : 0) : -ENOMEM;
    }
    uint8_t *data;
    int r = base64_decode(text, &data, &size);
    if (r < 0)
        return r == -ENOMEM ? r : -EINVAL;
    p.data = data;
    p.size = size;
    r = property_set(t, &p);
    free(data);
    return r;
}

int property_text_decode_tagged(struct property_table *t, const char *name, const char *text)
{
    char *end;
    unsigned long format = strtoul(text, &end, 10);
    if (end == text || *end != ':' || format < PROPERTY_BINARY || format > PROPERTY_FILETIME)
        return property_set_text(t, name, text);
    return property_text_decode(t, name, (enum property_format)format, end + 1, '\n');
}

char *property_text_encode_tagged(const struct property *p)
{
    _cleanup_free_ char *text = property_text_encode(p);
    return text ? text_format("%d:%s", p->format, text) : NULL;
}
