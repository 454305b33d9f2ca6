/* SPDX-License-Identifier: MIT */
#include "cli/objects/type_definition.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include <clusport.h>

#include "base/macro.h"
#include "base/quote.h"
#include "cli/objects/properties.h"
#include "cli/objects/reading.h"
#include "cli/text/diagnostics.h"
#include "cli/text/suggest.h"
#include "cli/text/text.h"
#include "cli/text/utf8.h"

/* This file reads the definitions of resource types, and checks properties against them. */

json_t *read_type_definition(struct cli *cli, const char *type)
{
    WCHAR *name = wide_from_text(type);
    char *text = NULL;
    DWORD size = 8192, r;
    do {
        free(text);
        text = or_exit(malloc(size));
        r = ClusportDescribeType(cli->cluster, name, text, &size);
    } while (r == ERROR_MORE_DATA);
    free(name);
    json_t *definition = r == ERROR_SUCCESS ? json_loads(text, 0, NULL) : NULL;
    free(text);
    SetLastError(r);
    return definition;
}

/* ---- checking properties ---- */

#define OF_EVERY_TYPE "IgnoreDiskPaths=" /* the service reads this property of any resource */

const json_t *find_type_property(const json_t *definition, const char *item)
{
    const size_t length = strcspn(item, "=");
    size_t i;
    json_t *p;
    json_array_foreach (json_object_get(definition, "properties"), i, p) {
        const char *known = json_text_field(p, "name");
        if (strlen(known) == length && strncasecmp(known, item, length) == 0)
            return p;
    }
    return NULL;
}

static char *property_names(const json_t *properties)
{
    char *all = or_exit(strdup(""));
    size_t i;
    json_t *p;
    json_array_foreach (properties, i, p) {
        append_piece(&all, ", ", json_text_field(p, "name"));
    }
    return all;
}

static json_t *ask_type_for_formats(struct cli *cli, const char *type, DWORD code)
{
    WCHAR *name = wide_from_text(type);
    _cleanup_free_ void *list = NULL;
    DWORD size = 8192, r;
    do {
        free(list);
        list = or_exit(malloc(size));
        r = ClusterResourceTypeControl(cli->cluster, name, NULL, code, NULL, 0, list, size, &size);
    } while (r == ERROR_MORE_DATA);
    free(name);
    return properties_to_json(list, r == ERROR_SUCCESS ? size : 0);
}

json_t *ask_resource_formats(struct cli *cli, const char *type, bool are_common)
{
    const DWORD code = are_common ? CLUSCTL_RESOURCE_TYPE_GET_COMMON_RESOURCE_PROPERTY_FMTS
                                  : CLUSCTL_RESOURCE_TYPE_GET_PRIVATE_RESOURCE_PROPERTY_FMTS;
    json_t *formats = ask_type_for_formats(cli, type, code);
    if (json_object_size(formats) > 0 || !are_common)
        return formats;
    json_decref(formats);
    /* An agent becomes a type with its first resource, so until then another type answers for
     * it. */
    json_auto_t *types = read_object_names(cli->cluster, CLUSTER_ENUM_RESTYPE);
    const char *other = json_string_value(json_array_get(types, 0));
    return ask_type_for_formats(cli, other ? other : type, code);
}

json_t *unambiguous_common_names(struct cli *cli, const char *type, const json_t *own)
{
    json_t *definition = read_type_definition(cli, type), *value;
    json_t *common = json_object_get(definition, "properties")
                         ? ask_resource_formats(cli, type, true)
                         : or_exit(json_object());
    const char *name;
    void *next;
    json_object_foreach_safe (common, next, name, value) {
        if (find_type_property(definition, name) || find_property_of(own, name))
            json_object_del(common, name);
    }
    json_decref(definition);
    return common;
}

void warn_of_common_names(struct cli *cli, const char *type, char **pairs, int count)
{
    json_t *definition = read_type_definition(cli, type);
    json_t *common = definition && !json_object_get(definition, "properties")
                         ? ask_resource_formats(cli, type, true)
                         : NULL;
    for (int i = 0; i < count; i++)
        if (find_property_of(common, pairs[i]))
            cli_note(cli,
                     "%s accepts any property, so '%.*s' means a private one; for the common one: "
                     "clusport resource set --common",
                     type, (int)strcspn(pairs[i], "="), pairs[i]);
    json_decref(common);
    json_decref(definition);
}

static char *refuse_property(struct cli *cli, const char *type, const json_t *properties,
                             const char *name)
{
    struct suggestion s = {.given = name};
    json_t *common = ask_resource_formats(cli, type, true), *p;
    const char *key;
    size_t i;
    json_array_foreach (properties, i, p)
        suggestion_consider(&s, json_text_field(p, "name"));
    bool is_common = false;
    json_object_foreach (common, key, p) {
        is_common = is_common || strcasecmp(key, name) == 0;
        suggestion_consider(&s, key);
    }
    char *names = property_names(properties), *suggested = suggestion_text(&s);
    char *complaint =
        is_common
            ? formatted_text("'%s' is both a common and a private property of this resource; "
                             "--common selects the first, --unchecked the second",
                             name)
            : formatted_text("%s has no property '%s'; it has %s, and the common ones, such as "
                             "RestartDelay; --unchecked sets it anyway%s",
                             type, name, names, suggested);
    json_decref(common);
    free(suggested);
    free(names);
    return complaint;
}

char *check_type_properties(struct cli *cli, const char *type, char **pairs, int count)
{
    json_t *definition = read_type_definition(cli, type);
    const json_t *properties = json_object_get(definition, "properties");
    char *complaint = NULL;
    for (int i = 0; properties && !complaint && i < count; i++) {
        size_t length = strcspn(pairs[i], "=");
        if (!pairs[i][length])
            complaint = formatted_text("a property must be NAME=VALUE, not '%s'", pairs[i]);
        if (complaint || find_type_property(definition, pairs[i]) ||
            strncasecmp(pairs[i], OF_EVERY_TYPE, strlen(OF_EVERY_TYPE)) == 0)
            continue;
        char *name = or_exit(strndup(pairs[i], length));
        complaint = refuse_property(cli, type, properties, name);
        free(name);
    }
    json_decref(definition);
    return complaint;
}

char *ask_what_is_missing(struct cli *cli, const char *type, const struct property_arguments *given)
{
    WCHAR *name = wide_from_text(type);
    const DWORD r = ClusportCheckResource(cli->cluster, name, given->list, given->list_size);
    free(name);
    return r == ERROR_INVALID_STATE ? or_exit(strdup(ClusportGetReason())) : NULL;
}
