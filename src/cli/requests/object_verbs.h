/* SPDX-License-Identifier: MIT */
#ifndef CLI_REQUESTS_OBJECT_VERBS_H
#define CLI_REQUESTS_OBJECT_VERBS_H

#include "cli/cli.h"
#include "cli/objects/object.h"

/* Groups and resources share these verbs; cli->command->object_type says which is meant. */

int verb_object_rename(struct cli *cli, int argc, char **argv);
/* argv[1] and argv[2] are the two names. */
int add_object_dependency(struct cli *cli, char **argv, bool may_exist);
int verb_object_undepend(struct cli *cli, int argc, char **argv);
int verb_object_online(struct cli *cli, int argc, char **argv);
int verb_object_offline(struct cli *cli, int argc, char **argv);
int verb_group_move(struct cli *cli, int argc, char **argv);
int verb_resource_restart(struct cli *cli, int argc, char **argv);
/* Makes these nodes the possible owners of a resource. Returns a Win32 code. */
DWORD send_possible_owners(struct cli *cli, HRESOURCE resource, int count, char **owners);
/* Works as preview_request(), for setting the owners of a group or resource to the nodes in
 * `names`. */
int preview_owners(struct cli *cli, const struct cli_object *o, int count, char **names);
/* Returns what the object depends on, in a form for json_equal(), or NULL on failure. */
json_t *read_dependencies(const struct cli_object *o);

#endif
