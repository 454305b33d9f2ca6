/* SPDX-License-Identifier: MIT */
#ifndef BASE_SECRET_NAME_H
#define BASE_SECRET_NAME_H

/* Returns whether a property or registry value has a name like a password's. Accepts NULL. */
bool name_is_secret(const char *name);
/* Returns whether a property or parameter of a resource is a command line. Readers do not get one,
 * because no pattern finds every password in it. Unlike those of a secret, its words are not masked
 * in messages. Accepts NULL. */
bool name_is_command(const char *name);

#endif
