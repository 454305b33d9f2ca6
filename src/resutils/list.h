/* SPDX-License-Identifier: MIT */
#ifndef RESUTILS_LIST_H
#define RESUTILS_LIST_H

#include "resapi.h"

/* This library uses only clusapi.h, so that it can also be compiled for Windows.
 *
 * The reader checks all lengths in a property list, because the list may come from any program.
 * [MS-CMRP] 2.2.3.10 describes the format. */

struct list_value {
    WORD format;
    const BYTE *data;
    DWORD size; /* in bytes */
};

struct list_property {
    LPCWSTR name; /* points into the list; ends with a NUL */
    struct list_value value;
    /* The value with format EXPANDED_SZ; its data is NULL if there is none. */
    struct list_value expanded;
};

struct list_reader {
    const BYTE *at;
    DWORD left;
    DWORD properties_left;
    BOOL is_cut; /* the list is longer than its given size */
};

/* Begins to read a list. Returns ERROR_INVALID_DATA if it is too short for its number of
 * properties. */
DWORD list_open(struct list_reader *r, const void *list, DWORD size);
/* Reads the next property. Returns ERROR_NO_MORE_ITEMS after the last one, and ERROR_INVALID_DATA
 * if the list is malformed. */
DWORD list_next(struct list_reader *r, struct list_property *ret);

/* Returns a copy of the data with zeroes behind it, so that a text always ends. Returns NULL if out
 * of memory. The caller frees it with LocalFree. */
void *copy_data(const void *data, DWORD size);

#endif
