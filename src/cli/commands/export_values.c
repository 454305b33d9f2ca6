/* SPDX-License-Identifier: MIT */
#include "cli/commands/export_values.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/secret_name.h"
#include "base/secret_value.h"
#include "base/type_secrets.h"
#include "cli/objects/parts.h"
#include "cli/objects/properties.h"
#include "cli/objects/type_definition.h"
#include "cli/text/diagnostics.h"
#include "cli/text/text.h"

/* ---- assignments ---- */

static void append_plain(struct buffer *out, const char *text)
{
    buffer_append(out, text, strlen(text));
}

/* Appends one text of a list, quoted if necessary. */
static void append_list_item(struct buffer *out, const char *word)
{
    if (*word && !strpbrk(word, " \t\n'\"\\")) {
        append_plain(out, word);
        return;
    }
    append_plain(out, "'");
    for (; *word; word++) {
        if (*word == '\'')
            append_plain(out, "'\\'"); /* closes the quotes, adds a quote, and reopens them */
        buffer_append(out, word, 1);
    }
    append_plain(out, "'");
}

static void append_assignment(struct buffer *out, const struct listed_property *p)
{
    append_plain(out, p->name);
    append_plain(out, "=");
    if (p->kind == LISTED_LIST)
        for (const char *item = p->items; *item == '='; item = next_listed(item)) {
            append_plain(out, item == p->items ? "" : " ");
            append_list_item(out, item + 1);
        }
    else if (p->kind == LISTED_NUMBER && listed_number(p) < 0)
        buffer_printf(out, "%lld", (long long)listed_number(p));
    else
        append_plain(out, p->value);
    or_exit(buffer_append(out, "", 1) == 0 ? out : NULL);
}

static bool is_empty_value(const struct listed_property *p)
{
    return p->kind == LISTED_NUMBER ? listed_number(p) == 0 : !*p->value;
}

/* Returns whether a command can set the property, and names it on standard error if not. */
static bool check_settable(struct cli *cli, const char *owner, const struct listed_property *p)
{
    const char *obstacle = p->format == CLUSPROP_FORMAT_BINARY ? "is binary"
                           : strchr(p->name, '=')              ? "has '=' in its name"
                                                               : NULL;
    if (obstacle)
        cli_note(cli, "left out of '%s': %s, which %s", owner, p->name, obstacle);
    return !obstacle;
}

/* Returns whether the test accepts the value, or an item of a list. */
static bool has_string_with(const struct listed_property *p, bool (*test)(const char *text))
{
    for (const char *item = p->items; *item == '='; item = next_listed(item))
        if (test(item + 1))
            return true;
    return false;
}

enum exported_kind { EXPORTED_COMMON, EXPORTED_PRIVATE, EXPORTED_SECRET };

/* Appends the assignment to the pairs, unless the value has a mask in place of its password. The
 * service takes an administrator's stars in a description. Returns whether it was appended. */
static bool append_unless_masked(struct export_values *v, const char *owner,
                                 const struct listed_property *p, enum exported_kind kind)
{
    const bool is_secret = kind == EXPORTED_SECRET;
    const bool has_password = has_string_with(p, secret_is_in_value);
    const bool is_masked =
        has_password &&
        (v->is_reader || (kind == EXPORTED_PRIVATE && has_string_with(p, secret_is_masked)));
    const size_t start = v->pairs.size;
    append_assignment(&v->pairs, p);
    if (is_masked) {
        cli_note(v->cli, "left out of '%s': %s, which has stars in place of a password", owner,
                 p->name);
        json_push(v->masked, json_string((const char *)v->pairs.data + start));
        v->pairs.size = start;
    }
    if (is_secret || (has_password && !v->is_reader))
        json_push(v->contained, json_sprintf("%s of '%s'", p->name, owner));
    return !is_masked;
}

void export_common_values(struct export_values *v, const char *owner, const char *settings)
{
    buffer_clear(&v->pairs);
    for (struct listed_property p; next_listed_property(&settings, &p);)
        if (check_settable(v->cli, owner, &p))
            append_unless_masked(v, owner, &p, EXPORTED_COMMON);
}

/* ---- what a type says of private properties; it is found out once for each name ---- */

struct exported_type {
    json_t *definition, *declared;
    struct map *secrets;
    size_t required_count;
    struct map *properties; /* struct exported_property */
};

struct exported_property {
    /* A parameter of a plain agent is not declared: such a resource has only the values that were
     * set, and the default in the agent's description may not be the one that it uses. */
    bool is_declared;
    const json_t *usual; /* the default, or NULL */
    bool is_secret, is_command, is_required, is_accepted;
};

static bool is_required_property(const json_t *entry)
{
    return json_is_set(entry, "required") && !json_object_get(entry, "default");
}

static struct exported_type *find_exported_type(struct export_values *v, const char *name)
{
    struct exported_type *t = map_get(v->types, name);
    if (t)
        return t;
    t = or_exit(malloc(sizeof(*t)));
    *t = (struct exported_type){.definition = read_type_definition(v->cli, name),
                                .declared = ask_resource_formats(v->cli, name, false),
                                .properties = or_exit(map_create())};
    t->secrets = or_exit(type_secrets_read(t->definition));
    JSON_FOREACH (entry, json_object_get(t->definition, "properties"))
        t->required_count += is_required_property(entry);
    return or_exit(map_put(v->types, name, t) == 0 ? t : NULL);
}

static const struct exported_property *find_exported_property(struct exported_type *t,
                                                              const char *name)
{
    struct exported_property *p = map_get(t->properties, name);
    if (p)
        return p;
    const json_t *entry = find_type_property(t->definition, name);
    p = or_exit(malloc(sizeof(*p)));
    *p = (struct exported_property){
        .is_declared = entry && find_property_of(t->declared, name),
        .usual = json_object_get(entry, "default"),
        .is_secret = type_secrets_have(t->secrets, name),
        .is_command = name_is_command(name) || type_property_is_command(entry),
        .is_required = is_required_property(entry),
        .is_accepted = entry || !json_object_get(t->definition, "properties")};
    return or_exit(map_put(t->properties, name, p) == 0 ? p : NULL);
}

struct export_values export_values_begin(struct cli *cli)
{
    return (struct export_values){.cli = cli,
                                  .contained = or_exit(json_array()),
                                  .masked = or_exit(json_array()),
                                  .types = or_exit(map_create())};
}

void export_values_fini(struct export_values *v)
{
    for (struct map_entry *e = map_first(v->types); e; e = map_next(v->types, e)) {
        struct exported_type *t = e->value;
        for (struct map_entry *p = map_first(t->properties); p; p = map_next(t->properties, p))
            free(p->value);
        map_destroy(t->properties);
        map_destroy(t->secrets);
        json_decref(t->definition);
        json_decref(t->declared);
        free(t);
    }
    map_destroy(v->types);
    json_decref(v->contained);
    json_decref(v->masked);
    buffer_fini(&v->pairs);
}

/* ---- private properties ---- */

/* Returns whether only Pacemaker clusters have this property. */
static bool is_pacemaker_property(const char *property)
{
    return strncmp(property, "Pacemaker.", 10) == 0;
}

void export_report_settings(struct cli *cli, const char *owner, const char *properties)
{
    for (struct listed_property p; next_listed_property(&properties, &p);)
        if (is_pacemaker_property(p.name) && strcmp(p.name, "Pacemaker.id") != 0)
            cli_note(cli, "left out of '%s': %s=%s", owner, p.name,
                     p.kind == LISTED_NUMBER || p.kind == LISTED_LIST ? "..." : p.value);
}

static bool is_json_text(const json_t *json, const char *text)
{
    return json_is_string(json) && strcmp(json_string_value(json), text) == 0;
}

static bool has_json_value(const struct listed_property *p, const json_t *json)
{
    if (json_is_boolean(json))
        return (p->kind == LISTED_NUMBER ? listed_number(p) : 0) == json_is_true(json);
    if (p->kind == LISTED_NUMBER)
        return json_is_integer(json) && json_integer_value(json) == listed_number(p);
    if (p->kind != LISTED_LIST)
        return is_json_text(json, p->value);
    size_t count = 0;
    for (const char *item = p->items; *item == '='; item = next_listed(item))
        if (!is_json_text(json_array_get(json, count++), item + 1))
            return false;
    return json_is_array(json) && json_array_size(json) == count;
}

static bool is_private_default(const struct exported_property *known,
                               const struct listed_property *p)
{
    if (!known->is_declared)
        return is_empty_value(p) && p->kind != LISTED_NUMBER;
    return known->usual ? has_json_value(p, known->usual) : is_empty_value(p);
}

bool export_private_values(struct export_values *v, const char *owner, const char *type,
                           const char *properties)
{
    struct exported_type *t = find_exported_type(v, type);
    size_t required_count = 0;
    bool is_accepted = true;
    _cleanup_free_ char *withheld = or_exit(strdup(""));
    buffer_clear(&v->pairs);
    export_report_settings(v->cli, owner, properties);
    for (struct listed_property p; next_listed_property(&properties, &p);) {
        const struct exported_property *known = find_exported_property(t, p.name);
        if (v->is_reader && (known->is_secret || known->is_command) && is_empty_value(&p)) {
            append_piece(&withheld, ", ", p.name);
            continue;
        }
        if (is_pacemaker_property(p.name) || is_private_default(known, &p) ||
            !check_settable(v->cli, owner, &p) ||
            !append_unless_masked(v, owner, &p,
                                  known->is_secret ? EXPORTED_SECRET : EXPORTED_PRIVATE))
            continue;
        is_accepted &= known->is_accepted;
        required_count += known->is_required && *p.value;
    }
    if (*withheld)
        cli_note(v->cli, "left out of '%s', because only administrators can read them: %s", owner,
                 withheld);
    return is_accepted && required_count == t->required_count;
}
