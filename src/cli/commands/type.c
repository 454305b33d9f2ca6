/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <stdlib.h>

#include <jansson.h>

#include "cli/cli.h"
#include "cli/commands.h"
#include "cli/objects/last_error.h"
#include "cli/objects/reading.h"
#include "cli/objects/type_definition.h"
#include "cli/session/supervision.h"
#include "cli/text/output.h"
#include "cli/text/text.h"

#define LONGEST_DEFAULT 24 /* in bytes; a table shortens longer defaults */

static int verb_type_list(struct cli *cli, int argc, char **argv)
{
    json_t *types = read_object_rows(cli->cluster, CLUSTER_OBJECT_TYPE_RESOURCE_TYPE, NULL,
                                     (struct keyed_part[]){{"name", ClusportPartName}, {}});
    if (!types)
        return cli_last_error(cli, "cannot list", "types");
    JSON_FOREACH (row, types) {
        json_auto_t *definition = read_type_definition(cli, json_text_field(row, "name"));
        json_put(row, "description", json_string(json_text_field(definition, "description")));
    }
    warn_if_unsupervised(cli);
    return print_list(
        cli, "types", types,
        (struct column[]){{"NAME", "name"}, {"DESCRIPTION", "description"}, {NULL, NULL}});
}

static json_t *shorten_default(const char *text)
{
    char *cut = shortened_text(text, LONGEST_DEFAULT);
    json_t *json = or_exit(json_string(cut));
    free(cut);
    return json;
}

static int verb_type_show(struct cli *cli, int argc, char **argv)
{
    json_t *definition = read_type_definition(cli, argv[1]);
    if (!definition)
        return cli_last_error(cli, "cannot describe type", argv[1]);
    if (cli->json)
        return print_object(cli, definition);
    json_t *properties = json_object_get(definition, "properties"), *p;
    size_t i;
    print_object(cli,
                 or_exit(json_pack("{s:s, s:s, s:s}", "name", json_text_field(definition, "name"),
                                   "agent", json_text_field(definition, "agent"), "description",
                                   json_text_field(definition, "description"))));
    json_array_foreach (properties, i, p) {
        json_t *standard = json_object_get(p, "default");
        json_object_set_new(p, "note",
                            json_string(json_is_true(json_object_get(p, "required")) && !standard
                                            ? "required"
                                            : ""));
        if (!standard)
            json_object_set_new(p, "default", json_string(""));
        else if (json_string_length(standard) >
                 LONGEST_DEFAULT) /* the description needs room too */
            json_object_set_new(p, "default", shorten_default(json_string_value(standard)));
        if (!json_object_get(p, "description"))
            json_object_set_new(p, "description", json_string(""));
    }
    putchar('\n');
    int exit_code = properties
                        ? print_list(cli, "properties", json_incref(properties),
                                     (struct column[]){{"PROPERTY", "name"},
                                                       {"", "note"},
                                                       {"DEFAULT", "default"},
                                                       {"DESCRIPTION", "description"},
                                                       {NULL, NULL}})
                        : (puts("Its agent does not say which properties it takes."), EXIT_DONE);
    const json_t *mistakes = json_object_get(definition, "mistakes");
    if (json_array_size(mistakes) > 0)
        puts("\nTo correct in its file:");
    json_array_foreach (mistakes, i, p) {
        char *safe = escape_controls(json_string_value(p), "");
        printf("  %s\n", safe);
        free(safe);
    }
    json_decref(definition);
    return exit_code;
}

static const struct verb verbs[] = {
    {"list", "", verb_type_list},
    {"show", "TYPE", verb_type_show},
    {NULL},
};

const struct command command_type = {
    .name = "type",
    .summary = "show resource types, including installed agents, and properties",
    .verbs = verbs,
};
