/* SPDX-License-Identifier: MIT */
#ifndef BASE_TYPE_SECRETS_H
#define BASE_TYPE_SECRETS_H

#include <jansson.h>

#include "base/map.h"

/* Decides which properties and parameters of a resource type are secret, for the service, its
 * agents, the command line and the replay. One is secret if it is named like a password, if the
 * definition marks it, or if its parameter or property is secret. A misspelt mark counts too:
 * "secret": "true", "Secret": true; but not "secure" or "_secret". */

/* Returns a map whose keys are the secret names, except perhaps those like a password. Returns NULL
 * if out of memory. The definition may be NULL. */
struct map *type_secrets_read(const json_t *definition);
bool type_secrets_have(const struct map *secrets, const char *name);

/* Returns whether a property or parameter is withheld like a command line: by its name, as a
 * parameter of a stock agent, or as the property for either. The definition may be NULL. */
bool type_has_command(const json_t *definition, const char *name);
/* Returns such parameters of the definition's agent, followed by NULL. */
const char *const *type_list_stock_commands(const json_t *definition);

/* The check of a definition reads its words as leniently as the marks are read. */
bool type_word_resembles(const char *written, const char *word);
bool type_key_is_secret(const char *key);
bool type_value_is_false(const json_t *value);
bool type_value_is_true_word(const json_t *value);

#endif
