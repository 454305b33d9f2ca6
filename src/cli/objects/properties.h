/* SPDX-License-Identifier: MIT */
#ifndef CLI_OBJECTS_PROPERTIES_H
#define CLI_OBJECTS_PROPERTIES_H

#include <stdbool.h>

#include <clusapi.h>
#include <jansson.h>

#include "cli/cli.h"

json_t *properties_to_json(const void *list, DWORD size);
/* Returns an object that has each 64-bit number in the list as a string of digits, or NULL if there
 * are none. */
json_t *digits_of_properties(const void *list, DWORD size);
/* Returns the malloc'ed answer to a control code without input. `object` is a handle of the kind
 * that the code is for. On failure it returns NULL and sets *ret_error. */
void *ask_object(void *object, DWORD code, DWORD *ret_size, DWORD *ret_error);
json_t *ask_text(void *object, DWORD code);
/* Returns the text of a property, or "". The service keeps each name in the letter case in which it
 * was set. */
const char *property_text(const json_t *properties, const char *name);
/* Returns the answer to a GET_*_PROPERTIES code as an object, which is empty on failure. */
json_t *ask_properties(void *object, DWORD code);
/* Sets to[key] to the result of ask_properties(), and to[key + "_digits"] to the digits of the
 * 64-bit numbers: in JSON they are signed, and many readers round them. */
void add_properties(json_t *to, const char *key, void *object, DWORD code);
/* Returns the properties of both codes in one object. */
json_t *ask_all_properties(void *object, DWORD common, DWORD read_only);
/* Returns an object whose keys are the names in the answer to a *_FMTS code. A value is false for a
 * binary property, which only programs can set. */
json_t *formats_to_json(const void *list, DWORD size);
json_t *ask_formats(void *object, DWORD code);
/* Returns whether the object has a key that is the NAME of `item`, ignoring case. `item` is NAME or
 * NAME=VALUE. */
bool has_property_of(const json_t *properties, const char *item);
/* Returns a malloc'ed list. A value without data stands for the property's default. */
BYTE *list_of_one_property(const char *name, DWORD syntax, const void *data, DWORD size,
                           DWORD *ret_size);
/* This holds NAME=VALUE arguments and the property list that encodes them for the service. */
struct property_arguments {
    char **items;
    int count;
    bool are_common;
    void *formats, *list; /* both are malloc'ed; `formats` is the answer to a *_FMTS code */
    DWORD formats_size, list_size;
};
/* Makes a->list. Returns 0, or an exit code after a message. */
int property_arguments_encode(struct cli *cli, struct property_arguments *a);
/* Prints hints about the properties after an error, or warns of suspiciously short times after a
 * success. Then frees `formats` and `list`. */
void property_arguments_finish(const struct cli *cli, struct property_arguments *a, int exit_code);
/* A property change applies to a group, a resource or the cluster. */
struct property_change {
    void *handle;
    DWORD formats_code, set_code; /* the object's GET_*_PROPERTY_FMTS and SET_*_PROPERTIES */
    bool are_common;
    char **items; /* NAME=VALUE for properties_set(), NAME for properties_unset() */
    int count;
};
/* Both print `failure` and the reason if the service refuses the change, and suggest names for
 * mistyped ones. They return an exit code. properties_unset() restores the defaults, and removes
 * properties that have none. */
int properties_set(struct cli *cli, const struct property_change *change, const char *failure);
int properties_unset(struct cli *cli, const struct property_change *change, const char *failure);
/* Builds the list that properties_set() would send, or properties_unset() if `unsets` is true.
 * There is no list if the change has no items. Returns 0, or an exit code after printing the error.
 * In both cases the caller passes *out to property_arguments_finish(). */
int property_change_encode(struct cli *cli, const struct property_change *change, bool unsets,
                           struct property_arguments *out);
/* Reads one line from standard input, and returns it malloc'ed and without the newline, or NULL. On
 * a terminal it prompts with `name` and turns off the echo, which is restored even after Ctrl-C. */
char *read_hidden_line(const char *name);

#endif
