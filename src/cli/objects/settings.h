/* SPDX-License-Identifier: MIT */
#ifndef CLI_OBJECTS_SETTINGS_H
#define CLI_OBJECTS_SETTINGS_H

#include <jansson.h>

#include "base/buffer.h"
#include "base/map.h"
#include "cli/cli.h"
#include "cli/objects/parts.h"

/* The settings of a group or resource are the properties that a new one would not have anyway.
 * These functions choose them from the lists of ClusportReadObjects(). */

/* Why a file cannot hold a setting. */
enum omission {
    OMISSION_NONE,
    OMISSION_PACEMAKER, /* Pacemaker's own tools have set it */
    OMISSION_BINARY,
    OMISSION_NAME,     /* it has '=' in its name */
    OMISSION_MASKED,   /* it has stars in place of a password */
    OMISSION_WITHHELD, /* a reader cannot know whether it is set */
};

struct object_setting {
    struct listed_property property; /* a declared one has the name as its type spells it */
    enum omission omission;
    bool is_secret;    /* by its name or its type */
    bool is_command;   /* a resource's command line, or the like */
    bool has_password; /* in a URL, or as password=VALUE */
    /* These are the lengths of a name and a text that need no escapes within quotes, or 0. */
    size_t plain_name_length, plain_length;
};

/* Begins as {}, and can be filled again and again. */
struct object_settings {
    struct object_setting *items;
    size_t count, capacity;
    bool needs_unchecked;       /* `resource create` would refuse these private properties */
    const json_t *secret_names; /* an array of the secrets that the type lists, set or not */
};
void object_settings_fini(struct object_settings *s);

/* This remembers what the resource types say about their properties, so each is asked once. */
struct known_types {
    struct cli *cli;
    bool is_reader;
    DWORD error; /* a type could not be read, so its settings may be wrong */
    struct map *by_name;
};
void known_types_fini(struct known_types *types);
/* Sets `is_reader`. On failure it returns false, and the last error says why. */
[[nodiscard]] bool known_types_learn_access(struct known_types *types);
/* Returns whether readers get no value of this private property. */
bool known_type_withholds(struct known_types *types, const char *type, const char *name);

/* `list` is ClusportPartPrivate. `type` is NULL for a group. The result has the declared properties
 * in their type's order, and then the others sorted by name. */
void settings_of_private(struct known_types *types, const char *type, const char *list,
                         struct object_settings *ret);
/* `list` is ClusportPartSettings, whose order is fixed. */
void settings_of_common(const struct known_types *types, const char *list,
                        struct object_settings *ret);

/* Appends the value as `set` takes it, without a NUL. */
void append_setting_value(struct buffer *out, const struct listed_property *p);

#endif
