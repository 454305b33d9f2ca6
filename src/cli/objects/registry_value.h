/* SPDX-License-Identifier: MIT */
#ifndef CLI_OBJECTS_REGISTRY_VALUE_H
#define CLI_OBJECTS_REGISTRY_VALUE_H

#include <clusapi.h>
#include <jansson.h>

json_t *registry_value_to_json(DWORD type, const BYTE *data, DWORD size);
/* Returns the digits of a 64-bit number as text; NULL for other values. */
json_t *registry_value_digits(DWORD type, const BYTE *data, DWORD size);

#endif
