/* SPDX-License-Identifier: MIT */
#ifndef CHANGE_CONTROL_TRANSLATE_H
#define CHANGE_CONTROL_TRANSLATE_H

#include <stddef.h>
#include <stdint.h>

#include "base/buffer.h"

/* Translation of buffers between the wire, where texts are UTF-16LE, and the API, where they are
 * WCHARs. Only the width of the texts differs. If a WCHAR has 16 bits, both forms are equal. */

enum shape {
    SHAPE_BYTES,         /* numbers, structs or unknown data; not changed */
    SHAPE_TEXT,          /* one text, or a MULTI_SZ */
    SHAPE_NUMBERED_TEXT, /* a DWORD, then a text */
    SHAPE_PROPERTIES,    /* a property list, or a list of formats, which has the same form */
    SHAPE_VALUES,        /* a value list */
};

/* These return the shape of the input and output of a control code, for all objects. */
enum shape control_in_shape(uint32_t code);
enum shape control_out_shape(uint32_t code);
/* Returns the shape of a registry value from its REG_* type. */
enum shape registry_shape(uint32_t type);

/* These append the translated buffer. They return 0, -ENOMEM, -EBADMSG if the data does not have
 * this shape, or -ENOBUFS if a list is longer than `size`. */
int translate_to_wire(enum shape shape, const void *data, size_t size, struct buffer *out);
int translate_from_wire(enum shape shape, const void *data, size_t size, struct buffer *out);

#endif
