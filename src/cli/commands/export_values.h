/* SPDX-License-Identifier: MIT */
#ifndef CLI_COMMANDS_EXPORT_VALUES_H
#define CLI_COMMANDS_EXPORT_VALUES_H

#include <jansson.h>

#include "cli/cli.h"
#include "cli/objects/object.h"

/* These functions choose the properties that `clusport export` writes. They return an array of
 * NAME=VALUE strings, without the values that a new object has anyway. Properties that the script
 * cannot set are named on standard error. */

/* The secrets that an export comes across. */
struct export_secrets {
    bool is_reader;    /* the user gets masks in place of passwords */
    json_t *contained; /* "PROPERTY of 'OBJECT'" for each secret in the script */
    json_t *masked;    /* "NAME=VALUE" for each value that is left out because of a mask */
};

/* `type` is that of a resource, or NULL for a group. */
json_t *export_common_values(struct cli *cli, const struct cli_object *o, const char *type,
                             struct export_secrets *secrets);
json_t *export_private_values(struct cli *cli, const struct cli_object *o, const char *type,
                              struct export_secrets *secrets);
/* Prints a note for each Pacemaker-specific setting among an object's private properties, to say
 * that the export leaves it out. */
void export_report_settings(struct cli *cli, const char *owner, const json_t *properties);

#endif
