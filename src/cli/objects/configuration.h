/* SPDX-License-Identifier: MIT */
#ifndef CLI_OBJECTS_CONFIGURATION_H
#define CLI_OBJECTS_CONFIGURATION_H

#include <stdint.h>

#include <clusport.h>

#include "base/map.h"
#include "cli/cli.h"
#include "cli/objects/settings.h"

/* The configuration of groups at one revision. Nothing in it depends on the order in which it was
 * made, or on where the groups run. */

struct name_list {
    const char **items;
    size_t count;
};

struct configured_group;

/* Groups and resources both have these fields. */
struct configured_object {
    const char *name;
    const char *private_list, *settings_list; /* for settings.h */
    const char *common_list;                  /* all common properties, or NULL if not read */
    struct name_list providers;               /* sorted; a group starts after these groups */
    bool has_owners;                          /* else all nodes are equal to it */
    struct name_list owners; /* a group's preferred ones, or a resource's possible ones, sorted */
    bool is_wanted;          /* PersistentState */
};

struct configured_resource {
    struct configured_object o;
    const struct configured_group *group;
    const char *type;
    char *expression; /* as from expression_of_terms(), or NULL if the dependencies have no "or" */
    uint64_t status;  /* CLUSPORT_STATUS_* */
};

struct configured_group {
    struct configured_object o;
    const char *id;
    bool is_foreign;                       /* Pacemaker's own tools have configured it */
    const char *provider_sets;             /* ClusportPartProviderSets */
    struct configured_resource *resources; /* sorted by name */
    size_t resource_count;
};

struct configuration {
    const char *cluster;
    struct name_list nodes;          /* the oldest first */
    struct configured_group *groups; /* sorted by name */
    size_t group_count;
    /* These find an object by its name, ignoring case. */
    struct map *groups_by_name, *resources_by_name;
    struct known_types types;

    CLUSPORT_OBJECTS *answer; /* has the strings, the revision and szStale */
    CLUSPORT_OBJECTS *cluster_answer;
    struct configured_resource *resources; /* of all groups */
    size_t resource_count;
};

/* Reads the groups that match `groups`, which ends with NULL, or all if it is NULL. `with_common`
 * adds `common_list` and `status`. On failure it returns false, and
 * the last error says why. *ret needs configuration_fini() in both cases. */
[[nodiscard]] bool configuration_read(struct cli *cli, const char *const *groups, bool with_common,
                                      struct configuration *ret);
void configuration_fini(struct configuration *c);

/* Sorts the terms, each of which lists alternatives, and returns their malloc'ed expression:
 * "([a] or [b]) and ([c])". */
char *expression_of_terms(struct name_list *terms, size_t count);

#endif
