/* SPDX-License-Identifier: MIT */
#ifndef CLI_OBJECTS_PROPERTY_ARGUMENTS_H
#define CLI_OBJECTS_PROPERTY_ARGUMENTS_H

#include <clusapi.h>
#include <jansson.h>

#include "cli/cli.h"

/* This holds NAME=VALUE arguments and the property list that encodes them for the service. */
struct property_arguments {
    char **items;
    int count;
    bool are_common;
    int unset_count; /* this many of the first items are only names, and get their defaults */
    json_t *formats; /* the answer to a *_FMTS code; a property that it lacks is a text */
    void *list;
    DWORD list_size;
};

/* Makes a->list. Returns NULL, or a malloc'ed message that may quote a value. */
char *property_arguments_parse(struct property_arguments *a);
/* Makes a->list. Returns 0, or an exit code after a message. */
int property_arguments_encode(struct cli *cli, struct property_arguments *a);
/* Suggests names for mistyped ones after an error, or warns of suspiciously short times after a
 * success. Then frees `formats` and `list`. */
void property_arguments_finish(const struct cli *cli, struct property_arguments *a, int exit_code);

#endif
