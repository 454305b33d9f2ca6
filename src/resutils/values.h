/* SPDX-License-Identifier: MIT */
#ifndef RESUTILS_VALUES_H
#define RESUTILS_VALUES_H

#include "resapi.h"

/* Reads a value of the registry. The data ends with zeroes, and the caller frees it with
 * LocalFree. */
DWORD registry_read_value(HKEY key, LPCWSTR name, DWORD *ret_type, void **ret_data,
                          DWORD *ret_size);

#endif
