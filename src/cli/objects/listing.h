/* SPDX-License-Identifier: MIT */
#ifndef CLI_OBJECTS_LISTING_H
#define CLI_OBJECTS_LISTING_H

#include <clusport.h>

#include "cli/cli.h"
#include "cli/text/table.h"

struct listing {
    CLUSTER_OBJECT_TYPE type;
    const char *word, *key; /* "resource", "resources" */
    struct column columns[6];
    DWORD parts[5];       /* the part that each column shows */
    bool json_has_common; /* the JSON also has the common and read-only properties */
};

/* Runs the verb `list`: prints the objects that its arguments select. Returns an exit code. */
int list_objects(struct cli *cli, int argc, char **argv, const struct listing *listing);

#endif
