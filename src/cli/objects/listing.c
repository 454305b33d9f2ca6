/* SPDX-License-Identifier: MIT */
#include "cli/objects/listing.h"

#include <jansson.h>

#include "cli/objects/last_error.h"
#include "cli/session/supervision.h"

int list_objects(struct cli *cli, DWORD type, const char *key, describe_fn describe,
                 const struct column *columns)
{
    json_t *objects = cluster_objects(cli, type, describe);
    if (objects)
        warn_if_unsupervised(cli);
    return objects ? print_list(cli, key, objects, columns)
                   : cli_last_error(cli, "cannot list", key);
}
