/* SPDX-License-Identifier: MIT */
#include "cli/commands/export_values.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/secret_name.h"
#include "base/secret_value.h"
#include "cli/objects/properties.h"
#include "cli/objects/type_definition.h"
#include "cli/text/diagnostics.h"
#include "cli/text/text.h"

/* Returns one text of a list, malloc'ed, and quoted if necessary. */
static char *quoted_word(const char *word)
{
    if (*word && !strpbrk(word, " \t\n'\"\\"))
        return or_exit(strdup(word));
    char *quoted = or_exit(malloc(strlen(word) * 4 + 3)), *end = quoted;
    *end++ = '\'';
    for (; *word; word++) {
        if (*word == '\'')
            end = stpcpy(end, "'\\'"); /* closes the quotes, adds a quote, and reopens them */
        *end++ = *word;
    }
    *end++ = '\'';
    *end = '\0';
    return quoted;
}

static void append_assignment(json_t *pairs, const char *name, const json_t *value)
{
    char *text = json_is_string(value)  ? or_exit(strdup(json_string_value(value)))
                 : json_is_array(value) ? or_exit(strdup(""))
                                        : or_exit(json_dumps(value, JSON_ENCODE_ANY));
    size_t i;
    json_t *item;
    json_array_foreach (value, i, item) {
        char *word = quoted_word(json_string_value(item));
        append_piece(&text, " ", word);
        free(word);
    }
    char *pair = join_two(name, "=", text);
    json_array_append_new(pairs, or_exit(json_string(pair)));
    free(pair);
    free(text);
}

static bool is_empty_value(const json_t *value)
{
    return json_string_length(value) == 0 && json_array_size(value) == 0 &&
           json_integer_value(value) == 0;
}

/* Returns whether a command can set the property, and names it on standard error if not. */
static bool check_settable(struct cli *cli, const char *owner, const json_t *formats,
                           const char *name)
{
    const bool is_binary = json_is_false(json_object_get(formats, name));
    if (is_binary)
        cli_note(cli, "left out of '%s': %s, which is binary", owner, name);
    return !is_binary;
}

/* Returns whether the test accepts a string, or an item of a list. */
static bool has_string_with(const json_t *value, bool (*test)(const char *text))
{
    for (size_t i = 0; i < json_array_size(value); i++)
        if (has_string_with(json_array_get(value, i), test))
            return true;
    return json_is_string(value) && test(json_string_value(value));
}

enum exported_kind { EXPORTED_COMMON, EXPORTED_PRIVATE, EXPORTED_SECRET };

/* Appends the assignment to `pairs`, unless the value has a mask in place of its password. The
 * service takes an administrator's stars in a description. */
static void append_unless_masked(struct cli *cli, const struct cli_object *o, json_t *pairs,
                                 const char *name, const json_t *value, enum exported_kind kind,
                                 struct export_secrets *secrets)
{
    const bool is_secret = kind == EXPORTED_SECRET;
    const bool has_password = has_string_with(value, secret_is_in_value);
    const bool is_masked =
        secrets->is_reader ? has_password
                           : kind == EXPORTED_PRIVATE && has_string_with(value, secret_is_masked);
    if (is_secret && secrets->is_reader && is_empty_value(value)) /* a number is shown as 0 */
        return;
    if (is_masked)
        cli_note(cli, "left out of '%s': %s, which has stars in place of a password", o->name,
                 name);
    append_assignment(is_masked ? secrets->masked : pairs, name, value);
    if (is_secret || (has_password && !secrets->is_reader))
        json_array_append_new(secrets->contained,
                              or_exit(json_sprintf("%s of '%s'", name, o->name)));
}

/* ---- common properties ---- */

/* Returns the defaults of src/model/schema.c that are neither 0 nor empty. The API has no call that
 * tells them. */
static json_t *common_defaults(struct cli *cli, const char *type)
{
    const json_int_t none = UINT32_MAX;
    if (!type)
        return or_exit(json_pack("{s:I, s:I, s:i, s:I, s:i}", "FailbackWindowEnd", none,
                                 "FailbackWindowStart", none, "FailoverPeriod", 6,
                                 "FailoverThreshold", none, "Priority", 2000));
    json_t *defaults =
        or_exit(json_pack("{s:i, s:I, s:I, s:i, s:i, s:i, s:i, s:i}", "EmbeddedFailureAction", 2,
                          "IsAlivePollInterval", none, "LooksAlivePollInterval", none,
                          "RestartAction", 2, "RestartDelay", 500, "RestartPeriod", 900000,
                          "RestartThreshold", 3, "RetryPeriodOnFailure", 3600000));
    json_t *of_type =
        ask_type(cli, type, CLUSCTL_RESOURCE_TYPE_GET_COMMON_PROPERTIES, properties_to_json);
    json_object_set(defaults, "DeadlockTimeout", json_object_get(of_type, "DeadlockTimeout"));
    json_object_set(defaults, "PendingTimeout", json_object_get(of_type, "PendingTimeout"));
    json_decref(of_type);
    return defaults;
}

json_t *export_common_values(struct cli *cli, const struct cli_object *o, const char *type,
                             struct export_secrets *secrets)
{
    json_t *values = ask_properties(o->handle, type ? CLUSCTL_RESOURCE_GET_COMMON_PROPERTIES
                                                    : CLUSCTL_GROUP_GET_COMMON_PROPERTIES);
    json_t *formats = ask_formats(o->handle, type ? CLUSCTL_RESOURCE_GET_COMMON_PROPERTY_FMTS
                                                  : CLUSCTL_GROUP_GET_COMMON_PROPERTY_FMTS);
    json_t *defaults = common_defaults(cli, type), *pairs = or_exit(json_array()), *value;
    const char *name;
    /* `create` already has the type, the script must start nothing, and another cluster has other
     * nodes. */
    json_object_del(values, "Type");
    json_object_del(values, "PersistentState");
    json_object_del(values, "DefaultOwner");
    json_object_foreach (values, name, value) {
        const json_t *usual = json_object_get(defaults, name);
        if (!(usual ? json_equal(value, usual) : is_empty_value(value)) &&
            check_settable(cli, o->name, formats, name))
            append_unless_masked(cli, o, pairs, name, value, EXPORTED_COMMON, secrets);
    }
    json_decref(defaults);
    json_decref(formats);
    json_decref(values);
    return pairs;
}

/* ---- private properties ---- */

/* Returns whether only Pacemaker clusters have this property. */
static bool is_pacemaker_property(const char *property)
{
    return strncmp(property, "Pacemaker.", 10) == 0;
}

void export_report_settings(struct cli *cli, const char *owner, const json_t *properties)
{
    const char *name;
    json_t *value;
    json_object_foreach ((json_t *)properties, name, value) {
        if (is_pacemaker_property(name) && strcmp(name, "Pacemaker.id") != 0)
            cli_note(cli, "left out of '%s': %s=%s", owner, name,
                     json_is_string(value) ? json_string_value(value) : "...");
    }
}

/* `declared` is the type's entry for the property. It is NULL for a parameter of a plain agent:
 * such a resource has only the values that were set, and the default in the agent's description may
 * not be the one that it uses. */
static bool is_private_default(const json_t *declared, const json_t *value)
{
    const json_t *usual = json_object_get(declared, "default");
    if (!declared)
        return is_empty_value(value) && !json_is_integer(value);
    if (json_is_boolean(usual))
        return json_integer_value(value) == json_is_true(usual);
    return usual ? json_equal(value, usual) : is_empty_value(value);
}

static bool is_secret_property(const json_t *definition, const char *name)
{
    const json_t *entry = find_type_property(definition, name), *listed;
    const char *parameter = json_text_field(entry, "parameter");
    bool is_secret = name_is_secret(name) || name_is_secret(parameter) ||
                     json_is_true(json_object_get(entry, "secret"));
    size_t i;
    json_array_foreach (json_object_get(definition, "secrets"), i, listed) {
        const char *secret = json_string_value(listed);
        is_secret =
            is_secret ||
            (secret && (strcasecmp(secret, name) == 0 || strcasecmp(secret, parameter) == 0));
    }
    return is_secret;
}

json_t *export_private_values(struct cli *cli, const struct cli_object *o, const char *type,
                              struct export_secrets *secrets)
{
    json_t *values = ask_properties(o->handle, CLUSCTL_RESOURCE_GET_PRIVATE_PROPERTIES);
    json_t *formats = ask_formats(o->handle, CLUSCTL_RESOURCE_GET_PRIVATE_PROPERTY_FMTS);
    json_t *declared = ask_type(cli, type, CLUSCTL_RESOURCE_TYPE_GET_PRIVATE_RESOURCE_PROPERTY_FMTS,
                                formats_to_json);
    json_t *definition = read_type_definition(cli, type), *pairs = or_exit(json_array()), *value;
    const char *name;
    export_report_settings(cli, o->name, values);
    json_object_foreach (values, name, value) {
        const json_t *entry =
            has_property_of(declared, name) ? find_type_property(definition, name) : NULL;
        if (is_pacemaker_property(name) || is_private_default(entry, value) ||
            !check_settable(cli, o->name, formats, name))
            continue;
        append_unless_masked(
            cli, o, pairs, name, value,
            is_secret_property(definition, name) ? EXPORTED_SECRET : EXPORTED_PRIVATE, secrets);
    }
    json_decref(definition);
    json_decref(declared);
    json_decref(formats);
    json_decref(values);
    return pairs;
}
