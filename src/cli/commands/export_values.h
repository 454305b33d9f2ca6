/* SPDX-License-Identifier: MIT */
#ifndef CLI_COMMANDS_EXPORT_VALUES_H
#define CLI_COMMANDS_EXPORT_VALUES_H

#include <jansson.h>

#include "base/buffer.h"
#include "base/map.h"
#include "cli/cli.h"

/* These functions choose the properties that `clusport export` writes, from the lists of
 * ClusportReadObjects(). They leave out the values that a new object has anyway. Properties that
 * the script cannot set are named on standard error. */

struct export_values {
    struct cli *cli;
    bool is_reader;      /* the user gets masks in place of passwords */
    struct buffer pairs; /* the result of the last call: "NAME=VALUE" strings with their NULs */
    json_t *contained;   /* "PROPERTY of 'OBJECT'" for each secret in the script */
    json_t *masked;      /* "NAME=VALUE" for each value that is left out because of a mask */
    struct map *types;   /* what is known of each resource type */
};

struct export_values export_values_begin(struct cli *cli);
void export_values_fini(struct export_values *v);

void export_common_values(struct export_values *v, const char *owner, const char *settings);
/* Returns whether `create` accepts the result. It may not if the properties were set by
 * --unchecked, or by a program. */
bool export_private_values(struct export_values *v, const char *owner, const char *type,
                           const char *properties);
/* Prints a note for each Pacemaker-specific setting among an object's private properties, to say
 * that the export leaves it out. */
void export_report_settings(struct cli *cli, const char *owner, const char *properties);

#endif
