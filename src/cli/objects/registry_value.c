/* SPDX-License-Identifier: MIT */
#include "cli/objects/registry_value.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cli/text/text.h"

json_t *registry_value_to_json(DWORD type, const BYTE *data, DWORD size)
{
    if (type == REG_SZ || type == REG_EXPAND_SZ || type == REG_MULTI_SZ) {
        WCHAR *text = or_exit(calloc(size / sizeof(WCHAR) + 2, sizeof(WCHAR)));
        memcpy(text, data, size / sizeof(WCHAR) * sizeof(WCHAR));
        json_t *j = type == REG_MULTI_SZ ? or_exit(json_array()) : json_wide(text);
        for (size_t i = 0; type == REG_MULTI_SZ && text[i]; i += (size_t)lstrlenW(text + i) + 1)
            json_array_append_new(j, json_wide(text + i));
        free(text);
        return j;
    }
    if ((type == REG_DWORD && size == 4) || (type == REG_QWORD && size == 8)) {
        uint64_t number = 0;
        memcpy(&number, data, size);
        return or_exit(json_integer((json_int_t)number));
    }
    char *hex = or_exit(calloc((size_t)size * 2 + 1, 1));
    for (DWORD i = 0; i < size; i++)
        sprintf(hex + 2 * i, "%02x", data[i]);
    json_t *j = or_exit(json_string(hex));
    free(hex);
    return j;
}

json_t *registry_value_digits(DWORD type, const BYTE *data, DWORD size)
{
    uint64_t number = 0;
    if (type != REG_QWORD || size != sizeof(number))
        return NULL;
    memcpy(&number, data, size);
    return digits_of_number(number, false);
}
