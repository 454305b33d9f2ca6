/* SPDX-License-Identifier: MIT */
#include "cli/objects/shown_properties.h"

#include <stdlib.h>
#include <string.h>

#include "base/macro.h"
#include "cli/objects/group_details.h"
#include "cli/objects/parts.h"
#include "cli/objects/reading.h"
#include "cli/objects/type_definition.h"
#include "cli/options.h"
#include "cli/session/supervision.h"
#include "cli/text/diagnostics.h"
#include "cli/text/output.h"
#include "cli/text/text.h"

/* This file takes the properties without effect out of the text of `show`. If it cannot find out
 * whether a property has an effect or is set, that property stays. */

#define NO_EFFECT "no effect here" /* the description of such a property in a type's file */

enum effect_column { ON_ONE_MACHINE, IN_OWN_GROUP, IN_FOREIGN_GROUP, EFFECT_COLUMN_COUNT };

static const struct effect_row {
    CLUSTER_OBJECT_TYPE type;
    const char *name;
    const char *advice[EFFECT_COLUMN_COUNT]; /* NULL unless the property has no effect there */
} effect_rows[] = {
#define APPLIES NULL
#define REFUSED NULL
#define EFFECT(object, property, ...) {CLUSTER_OBJECT_TYPE_##object, #property, {__VA_ARGS__}},
#include "base/property_effects.def"
};

/* The table has each property that governs behaviour. Of the others, three describe the object. */
static bool is_common_idle(CLUSTER_OBJECT_TYPE type, const char *name, enum effect_column column)
{
    for (const struct effect_row *e = effect_rows; e < effect_rows + ARRAY_SIZE(effect_rows); e++)
        if (e->type == type && strcmp(e->name, name) == 0)
            return e->advice[column];
    return strcmp(name, "Description") != 0 && strcmp(name, "PersistentState") != 0 &&
           strcmp(name, "Type") != 0;
}

/* `group_name` is "" for a node or the cluster. Returns false if the column is unknown. */
static bool find_effect_column(struct cli *cli, const char *group_name, enum effect_column *ret)
{
    json_auto_t *facts =
        read_object_part(cli->cluster, CLUSTER_OBJECT_TYPE_CLUSTER, NULL, ClusportPartReadOnly);
    const json_int_t max_nodes = json_number_field(facts, "MaxNumberOfNodes");
    *ret = max_nodes == 1 ? ON_ONE_MACHINE : IN_OWN_GROUP;
    if (max_nodes <= 1 || !*group_name)
        return max_nodes > 0;
    json_auto_t *own =
        read_object_part(cli->cluster, CLUSTER_OBJECT_TYPE_GROUP, group_name, ClusportPartPrivate);
    if (json_text_or_null(own, PACEMAKER_KIND))
        *ret = IN_FOREIGN_GROUP;
    return own != NULL;
}

/* DefaultOwner is never among the settings: its default is the id of the present owner. */
static bool names_other_owner(struct cli *cli, const struct listed_property *p, const char *owner)
{
    if (strcmp(p->name, "DefaultOwner") != 0 || listed_number(p) == UINT32_MAX)
        return false;
    json_auto_t *id =
        read_object_part(cli->cluster, CLUSTER_OBJECT_TYPE_NODE, owner, ClusportPartId);
    return !json_is_string(id) || strtoll(json_string_value(id), NULL, 10) != listed_number(p);
}

static bool is_among_settings(const char *settings, const char *name)
{
    for (struct listed_property p; next_listed_property(&settings, &p);)
        if (strcmp(p.name, name) == 0)
            return true;
    return false;
}

struct idle_properties {
    json_t *set; /* names of those that stay */
    size_t hidden;
};

static void sort_out_idle(struct idle_properties *idle, json_t *values, const char *name,
                          bool is_set)
{
    if (is_set)
        json_push(idle->set, json_string(name));
    else if (json_object_del(values, name) == 0)
        idle->hidden++;
}

static void hide_idle_common(struct cli *cli, CLUSTER_OBJECT_TYPE type, const char *name,
                             json_t *values, struct idle_properties *idle)
{
    enum { NAME, GROUP, OWNER, COMMON, SETTINGS };
    static const DWORD wanted[] = {[NAME] = ClusportPartName,
                                   [GROUP] = ClusportPartGroup,
                                   [OWNER] = ClusportPartOwner,
                                   [COMMON] = ClusportPartCommon,
                                   [SETTINGS] = ClusportPartSettings};
    _cleanup_parts_ CLUSPORT_OBJECTS *found =
        read_object_parts(cli->cluster, (CLUSPORT_QUERY){.dwTypes = CLUSPORT_TYPE_BIT(type),
                                                         .pszName = name,
                                                         .pdwParts = wanted,
                                                         .cParts = ARRAY_SIZE(wanted)});
    if (!found || found->cObjects == 0)
        return;
    const char *const *part = found->ppszParts, *common = part[COMMON];
    enum effect_column column;
    if (!find_effect_column(cli, part[type == CLUSTER_OBJECT_TYPE_GROUP ? NAME : GROUP], &column))
        return;
    for (struct listed_property p; next_listed_property(&common, &p);)
        if (is_common_idle(type, p.name, column))
            sort_out_idle(idle, values, p.name,
                          is_among_settings(part[SETTINGS], p.name) ||
                              names_other_owner(cli, &p, part[OWNER]));
}

static bool is_blank_value(const json_t *value)
{
    return json_string_length(value) == 0 && json_integer_value(value) == 0 &&
           json_array_size(value) == 0;
}

static void hide_idle_private(struct cli *cli, json_t *resource, struct idle_properties *idle)
{
    const char *type = json_text_field(resource, "type");
    json_t *values = json_object_get(resource, "properties");
    if (strchr(type, ':')) /* an agent has no file, and would be run to describe itself */
        return;
    json_auto_t *definition = read_type_definition(cli, type);
    JSON_FOREACH (entry, json_object_get(definition, "properties")) {
        const char *name = json_text_field(entry, "name");
        const json_t *value = json_object_get(values, name);
        const json_t *usual = json_object_get(entry, "default");
        if (value && json_has_text(entry, "description", NO_EFFECT))
            sort_out_idle(idle, values, name,
                          usual ? !json_equal(value, usual) : !is_blank_value(value));
    }
}

static void hide_idle_properties(struct cli *cli, CLUSTER_OBJECT_TYPE type, const char *name,
                                 json_t *object)
{
    json_auto_t *set = or_exit(json_array());
    struct idle_properties idle = {.set = set};
    if (type == CLUSTER_OBJECT_TYPE_RESOURCE)
        hide_idle_private(cli, object, &idle);
    hide_idle_common(cli, type, name, json_object_get(object, "common"), &idle);
    if (json_array_size(set) > 0)
        json_put(object, "set_without_effect", json_incref(set));
    if (idle.hidden > 0)
        json_put(object, "not_shown",
                 json_sprintf("%zu without effect here; add --all", idle.hidden));
}

int run_show_verb(struct cli *cli, int argc, char **argv, CLUSTER_OBJECT_TYPE type,
                  const char *word, json_t *(*describe)(struct cli *cli, const char *name))
{
    const char *name = NULL;
    bool shows_all = false;
    const struct option options[] = {{.name = "--all", .is_given = &shows_all}, {0}};
    int exit_code = word ? cli_take_name(cli, &argc, argv, options, ACCEPT_DASH, word, &name)
                         : cli_take_options(cli, &argc, argv, options, ACCEPT_DASH);
    if (exit_code == 0 && !word && argc > 1)
        exit_code = cli_bad_argument(cli, argv[1]);
    if (exit_code == 0)
        exit_code = cli_open_for_verb(cli);
    if (exit_code != 0)
        return exit_code;
    json_t *object = describe(cli, name);
    if (!object)
        return EXIT_ERROR;
    if (!cli->json && !shows_all)
        hide_idle_properties(cli, type, name, object);
    return print_object(cli, object);
}
