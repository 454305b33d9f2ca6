/* SPDX-License-Identifier: MIT */
#ifndef BASE_SECRET_NAME_H
#define BASE_SECRET_NAME_H

#include <stdbool.h>

/* Returns whether a property or registry value has a name like a password's. Accepts NULL. */
bool name_is_secret(const char *name);

#endif
