/* SPDX-License-Identifier: MIT */
#include "cli/objects/settings.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>

#include <clusport.h>

#include "base/array.h"
#include "base/secret_value.h"
#include "base/type_secrets.h"
#include "cli/objects/properties.h"
#include "cli/objects/type_definition.h"
#include "cli/text/text.h"

/* ---- values ---- */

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

void append_setting_value(struct buffer *out, const struct listed_property *p)
{
    if (p->kind == LISTED_LIST)
        for (const char *item = p->items; *item == '='; item = next_listed(item)) {
            append_plain(out, item == p->items ? "" : " ");
            append_list_item(out, item + 1);
        }
    else if (p->kind == LISTED_NUMBER && listed_number(p) < 0)
        buffer_printf(out, "%lld", (long long)listed_number(p));
    else
        append_plain(out, p->value);
}

static bool is_empty_value(const struct listed_property *p)
{
    return p->kind == LISTED_NUMBER ? listed_number(p) == 0 : !*p->value;
}

/* Returns the length of a text of printable ASCII without quotes, or 0. Such a text has no password
 * either, because that would follow a "=", or the ":" of a URL. */
static inline size_t length_if_plain(const char *text)
{
    static const bool is_plain[UCHAR_MAX + 1] = {
        [' ' ... '&'] = true, ['(' ... '9'] = true, [';' ... '<'] = true, ['>' ... '~'] = true};
    size_t length = 0;
    while (is_plain[(unsigned char)text[length]])
        length++;
    return text[length] ? 0 : length;
}

/* Returns whether the test accepts the value, or an item of a list. */
static bool has_string_with(const struct listed_property *p, bool (*test)(const char *text))
{
    for (const char *item = p->items; *item == '='; item = next_listed(item))
        if (test(item + 1))
            return true;
    return false;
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

/* ---- what a type says of private properties; it is found out once for each name ---- */

struct known_property {
    const char *name;
    size_t plain_length; /* of the name */
    /* A parameter of a plain agent is not declared: such a resource has only the values that were
     * set, and the default in the agent's description may not be the one that it uses. */
    bool is_declared;
    const json_t *usual; /* the default, or NULL */
    bool is_secret, is_command, is_required, is_accepted;
    enum omission omission;      /* because of the name */
    struct known_property *next; /* the one that has followed it in the last list */
};

struct known_type {
    json_t *definition, *declared;
    struct map *secrets;
    json_t *secret_names;
    size_t required_count;
    struct map *properties;       /* struct known_property */
    struct known_property *first; /* of the last list */
};

static bool is_required_property(const json_t *entry)
{
    return json_is_set(entry, "required") && !json_object_get(entry, "default");
}

/* A group has the type "", which declares nothing. */
static struct known_type *find_known_type(struct known_types *types, const char *name)
{
    if (!types->by_name)
        types->by_name = or_exit(map_create());
    struct known_type *t = map_get(types->by_name, name);
    if (t)
        return t;
    t = or_exit(calloc(1, sizeof(*t)));
    if (*name) {
        t->declared = ask_resource_formats(types->cli, name, false);
        t->definition = read_type_definition(types->cli, name);
        types->error = t->definition || types->error ? types->error : GetLastError();
    }
    t->properties = or_exit(map_create());
    t->secrets = or_exit(type_secrets_read(t->definition));
    t->secret_names = or_exit(json_array());
    JSON_FOREACH (entry, json_object_get(t->definition, "properties")) {
        t->required_count += is_required_property(entry);
        if (type_secrets_have(t->secrets, json_text_field(entry, "name")))
            json_push(t->secret_names, json_string(json_text_field(entry, "name")));
    }
    return or_exit(map_put(types->by_name, name, t) == 0 ? t : NULL);
}

static struct known_property *find_known_property(struct known_type *t, const char *name)
{
    struct known_property *p = map_get(t->properties, name);
    if (p)
        return p;
    const json_t *entry = strchr(name, '=') ? NULL : find_type_property(t->definition, name);
    const bool is_declared = entry && find_property_of(t->declared, name);
    p = or_exit(malloc(sizeof(*p)));
    *p = (struct known_property){
        .name = or_exit(strdup(is_declared ? json_text_field(entry, "name") : name)),
        .is_declared = is_declared,
        .usual = json_object_get(entry, "default"),
        .is_secret = type_secrets_have(t->secrets, name),
        .is_command = t->definition && type_has_command(t->definition, name),
        .is_required = is_required_property(entry),
        .is_accepted = entry || !json_object_get(t->definition, "properties"),
        .omission = strncmp(name, "Pacemaker.", strlen("Pacemaker.")) == 0 ? OMISSION_PACEMAKER
                    : strchr(name, '=')                                    ? OMISSION_NAME
                                                                           : OMISSION_NONE};
    p->plain_length = length_if_plain(p->name);
    return or_exit(map_put(t->properties, name, p) == 0 ? p : NULL);
}

bool known_type_withholds(struct known_types *types, const char *type, const char *name)
{
    const struct known_property *p = find_known_property(find_known_type(types, type), name);
    return p->is_secret || p->is_command;
}

/* A handle's access does not tell: an operator gets GENERIC_ALL, and sees no secrets. This call
 * needs full access, and looks at that first. */
bool known_types_learn_access(struct known_types *types)
{
    const DWORD r = ClusportCheckResource(types->cli->cluster, L"", NULL, 0);
    types->is_reader = r == ERROR_ACCESS_DENIED;
    SetLastError(r);
    return types->is_reader || r == ERROR_CLUSTER_RESOURCE_TYPE_NOT_FOUND;
}

void known_types_fini(struct known_types *types)
{
    if (!types->by_name)
        return;
    for (struct map_entry *e = map_first(types->by_name); e; e = map_next(types->by_name, e)) {
        struct known_type *t = e->value;
        for (struct map_entry *p = map_first(t->properties); p; p = map_next(t->properties, p)) {
            free((char *)((struct known_property *)p->value)->name);
            free(p->value);
        }
        map_destroy(t->properties);
        map_destroy(t->secrets);
        json_decref(t->definition);
        json_decref(t->declared);
        json_decref(t->secret_names);
        free(t);
    }
    map_destroy(TAKE_PTR(types->by_name));
}

/* ---- settings ---- */

void object_settings_fini(struct object_settings *s)
{
    free(s->items);
    *s = (struct object_settings){};
}

static inline struct object_setting *add_setting(struct object_settings *all, bool is_reader,
                                                 const struct listed_property *p,
                                                 enum omission omission)
{
    if (all->count == all->capacity && !ARRAY_RESERVE(all->items, all->capacity, all->count + 1))
        or_exit(NULL);
    struct object_setting *s = &all->items[all->count++];
    *s = (struct object_setting){.property = *p, .omission = omission};
    if (omission)
        return s;
    s->plain_length = p->kind == LISTED_TEXT ? length_if_plain(p->value) : 0;
    s->has_password = s->plain_length == 0 && has_string_with(p, secret_is_in_value);
    if (p->format == CLUSPROP_FORMAT_BINARY)
        s->omission = OMISSION_BINARY;
    else if (s->has_password && is_reader)
        s->omission = OMISSION_MASKED;
    return s;
}

/* The service takes an administrator's stars in a common property, such as a description. */
void settings_of_common(const struct known_types *types, const char *list,
                        struct object_settings *ret)
{
    ret->count = 0;
    ret->needs_unchecked = false;
    ret->secret_names = NULL;
    for (struct listed_property p; next_listed_property(&list, &p);)
        add_setting(ret, types->is_reader, &p, OMISSION_NONE);
}

static bool is_private_default(const struct known_property *known, const struct listed_property *p)
{
    if (!known->is_declared)
        return p->kind != LISTED_NUMBER && !*p->value;
    return known->usual ? has_json_value(p, known->usual) : is_empty_value(p);
}

/* Returns whether a file holds the property. */
static bool add_private_setting(struct object_settings *all, bool is_reader,
                                const struct known_property *known, const struct listed_property *p)
{
    const bool is_withheld =
        is_reader && (known->is_secret || known->is_command) && is_empty_value(p);
    if (!is_withheld && known->omission != OMISSION_PACEMAKER && is_private_default(known, p))
        return false;
    /* What no file can hold is not lost by being withheld. */
    const bool is_lost = is_withheld && !known->omission && p->format != CLUSPROP_FORMAT_BINARY;
    struct object_setting *s =
        add_setting(all, is_reader, p, is_lost ? OMISSION_WITHHELD : known->omission);
    s->is_secret = known->is_secret;
    s->is_command = known->is_command;
    s->plain_name_length = known->plain_length;
    if (!s->omission && s->has_password && !s->is_secret && has_string_with(p, secret_is_masked))
        s->omission = OMISSION_MASKED;
    return !s->omission;
}

static int compare_settings(const void *a, const void *b)
{
    const struct object_setting *x = a, *y = b;
    return strcmp(x->property.name, y->property.name);
}

static void sort_settings(struct object_setting *items, size_t count)
{
    for (size_t i = 1; i < count; i++)
        if (compare_settings(&items[i - 1], &items[i]) > 0) {
            qsort(items, count, sizeof(*items), compare_settings);
            return;
        }
}

/* The service lists the declared properties first, in their type's order. The others follow in the
 * order in which they were set. */
void settings_of_private(struct known_types *types, const char *type, const char *list,
                         struct object_settings *ret)
{
    struct known_type *t = find_known_type(types, type ? type : "");
    struct known_property **known = &t->first;
    size_t required_count = 0, declared_count = 0;
    ret->count = 0;
    ret->needs_unchecked = false;
    ret->secret_names = t->secret_names;
    for (struct listed_property p; next_listed_property(&list, &p);) {
        struct known_property *k = *known;
        if (!k || strcmp(k->name, p.name) != 0)
            *known = k = find_known_property(t, p.name);
        known = &k->next;
        p.name = k->is_declared ? k->name : p.name;
        if (add_private_setting(ret, types->is_reader, k, &p)) {
            ret->needs_unchecked |= !k->is_accepted;
            required_count += k->is_required && *p.value;
        }
        declared_count = k->is_declared ? ret->count : declared_count;
    }
    ret->needs_unchecked |= required_count != t->required_count;
    if (ret->count > declared_count)
        sort_settings(ret->items + declared_count, ret->count - declared_count);
}
