/* SPDX-License-Identifier: MIT */
#ifndef CHANGE_PROPERTY_LIST_H
#define CHANGE_PROPERTY_LIST_H

#include <stddef.h>
#include <stdint.h>

#include "base/buffer.h"

/* Properties are named, typed values. On the wire and in the API's buffers they are a CLUSPROP
 * property list (DWORD count; per property a name, its values, an end mark; another end mark;
 * UTF-16LE, padded to 4 bytes). */

/* The numbers are those of CLUSTER_PROPERTY_FORMAT. */
enum property_format {
    PROPERTY_BINARY = 1,
    PROPERTY_DWORD = 2,
    PROPERTY_SZ = 3,
    PROPERTY_EXPAND_SZ = 4,
    PROPERTY_MULTI_SZ = 5,
    PROPERTY_ULARGE_INTEGER = 6,
    PROPERTY_LONG = 7,
    PROPERTY_EXPANDED_SZ = 8,
    PROPERTY_SECURITY_DESCRIPTOR = 9,
    PROPERTY_LARGE_INTEGER = 10,
    PROPERTY_WORD = 11,
    PROPERTY_FILETIME = 12,
};

struct property {
    char *name;
    enum property_format format;
    uint64_t number; /* the value of all number formats; LONG is sign-extended */
    void *data;      /* SZ kinds: UTF-8 with NUL; MULTI_SZ: UTF-8 texts each with NUL, without the
                        final empty one; BINARY kinds: bytes. Never NULL for these. */
    size_t size;     /* size of data, NULs included */
    uint64_t hash;   /* hash of the name; only property_table.c uses it */
};

/* Properties in the order in which they were set. All zeroes is an empty table. */
struct property_table {
    struct property *items;
    size_t count;
    size_t capacity;
};

void property_table_fini(struct property_table *t);
const struct property *property_find(const struct property_table *t, const char *name);
/* Finds the property with the name of `other`, which is in a table and so has its hash. */
const struct property *property_find_same(const struct property_table *t,
                                          const struct property *other);
/* Copies a property into the table, in place of one with the same name (ignoring case). Returns 0
 * or -ENOMEM. */
int property_set(struct property_table *t, const struct property *p);
int property_set_text(struct property_table *t, const char *name, const char *value);
int property_set_dword(struct property_table *t, const char *name, uint32_t value);
int property_set_multi(struct property_table *t, const char *name, const char *texts, size_t size);
bool property_remove(struct property_table *t, const char *name);
bool property_equal(const struct property *a,
                    const struct property *b); /* compares format and value */

/* Returns whether a value asks for the default. An empty BINARY, SZ or EXPAND_SZ does, whatever the
 * property's own format. */
static inline bool property_asks_for_default(const struct property *p)
{
    return p->size == 0 && (p->format == PROPERTY_BINARY || p->format == PROPERTY_SZ ||
                            p->format == PROPERTY_EXPAND_SZ);
}

/* Appends the value alone, as in a list and in the registry. Returns 0, -EILSEQ or -ENOMEM. */
int property_value_encode(const struct property *p, struct buffer *out);
/* Appends the list. An EXPAND_SZ has two values, as from Windows. Returns 0, -EILSEQ or -ENOMEM. */
int property_list_encode(const struct property_table *t, struct buffer *out);
/* Appends a list of one property whose value is already encoded. Returns as above. */
int property_list_encode_one(const char *name, enum property_format format, const void *value,
                             size_t size, struct buffer *out);
/* Decoding searches the table for each name, so a longer list could keep a service busy. */
#define PROPERTY_LIST_MAX 4096

/* Decodes a list and checks every length. The last end mark may be missing, and a second value of a
 * property is skipped. An empty value of a BINARY or SZ format has size 0, and asks for the
 * default; an empty number becomes such a BINARY. Returns 0, -EBADMSG, -ENOMEM, or -ENOBUFS if the
 * list is longer than size. */
int property_list_decode(const void *data, size_t size, struct property_table *ret);
/* A property within a list, with its name and value in their wire format. */
struct listed_property {
    const uint8_t *name, *data;
    size_t name_size, size;
    enum property_format format;
};

/* Reads the next property without copying it. `list` begins as a reader over the whole list.
 * Returns false at its end, and at a malformed property. */
bool property_list_next(struct reader *list, struct listed_property *ret);
/* Appends a list with the format of each property as a WORD, which the *_FMTS control codes
 * return. */
int property_formats_encode(const struct property_table *t, struct buffer *out);
/* Appends the names as a MULTI_SZ in UTF-16LE. */
int property_names_encode(const struct property_table *t, struct buffer *out);

#endif
