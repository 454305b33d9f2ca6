/* SPDX-License-Identifier: MIT */
#include "cli/apply/values.h"

#include <strings.h>

#include "base/array.h"
#include "base/secret_value.h"
#include "cli/objects/group_details.h"
#include "cli/objects/last_error.h"
#include "cli/objects/object.h"
#include "cli/objects/properties.h"
#include "cli/objects/secret_file.h"
#include "cli/objects/type_definition.h"
#include "cli/text/quantity.h"
#include "cli/text/text.h"

/* ---- types; groups have one too, which declares no private property ---- */

struct compared_type {
    json_t *definition;
    json_t *formats[2];   /* of a new object's private and common properties */
    json_t *common_names; /* those that mean a common property without an option */
};

static void compared_type_free(struct compared_type *t)
{
    json_decref(t->definition);
    json_decref(t->formats[false]);
    json_decref(t->formats[true]);
    json_decref(t->common_names);
    free(t);
}

void value_comparison_fini(struct value_comparison *c)
{
    for (struct map_entry *e = map_first(c->types); e; e = map_next(c->types, e))
        compared_type_free(e->value);
    map_destroy(c->types);
    object_settings_fini(&c->settings);
}

/* Returns NULL if the type cannot be read, and the last error says why. */
static const struct compared_type *find_compared_type(struct value_comparison *c, const char *name)
{
    struct cli *cli = c->plan->cli;
    struct compared_type *t = map_get(c->types, name ? name : "");
    json_t *definition = name && !t ? read_type_definition(cli, name) : NULL;
    if (t || (name && !definition))
        return t;
    t = or_exit(calloc(1, sizeof(*t)));
    t->definition = definition;
    t->formats[false] = name ? ask_resource_formats(cli, name, false) : NULL;
    t->formats[true] = name ? ask_resource_formats(cli, name, true)
                            : ask_formats(cli->cluster, CLUSPORT_CLUSTER_GET_GROUP_PROPERTY_FMTS);
    t->common_names = name ? unambiguous_common_names(cli, name, NULL) : NULL;
    return or_exit(map_put(c->types, name ? name : "", t) == 0 ? t : NULL);
}

/* ---- one scope of one object ---- */

struct item_list {
    char **items;
    size_t count, capacity;
};

struct compared_scope {
    struct value_comparison *comparison;
    struct plan_object *o;
    const struct compared_type *type;
    bool is_common;
    const char *list;         /* the present properties */
    struct map *present;      /* where each of them begins in that list; NULL until it is needed */
    struct map *named;        /* struct wanted_value */
    struct item_list resets;  /* names */
    struct item_list changes; /* NAME=VALUE */
    json_t *formats;          /* of the changes */
    bool may_lack_value;      /* a change empties or resets a property */
};

static void compared_scope_fini(struct compared_scope *s)
{
    map_destroy(s->present);
    map_destroy(s->named);
    free(s->resets.items);
    free(s->changes.items);
    json_decref(s->formats);
}

static void item_list_append(struct item_list *l, const char *item)
{
    l->items = or_exit(ARRAY_RESERVE(l->items, l->capacity, l->count + 1) ? l->items : NULL);
    l->items[l->count++] = (char *)item;
}

static bool find_present_property(struct compared_scope *s, const char *name,
                                  struct listed_property *ret)
{
    if (!s->present) {
        s->present = or_exit(map_create());
        for (const char *at = s->list, *begin = at; next_listed_property(&at, ret); begin = at)
            or_exit(map_put(s->present, ret->name, (void *)begin) == 0 ? s : NULL);
    }
    const char *at = map_get(s->present, name);
    return at && next_listed_property(&at, ret);
}

static char *word_present_value(const struct listed_property *p)
{
    struct buffer b = {};
    append_setting_value(&b, p);
    return or_exit(buffer_append(&b, "", 1) == 0 ? b.data : NULL);
}

static bool is_withheld_name(const struct compared_scope *s, const char *name)
{
    const char *type = s->o->wanted->type;
    return !s->is_common &&
           known_type_withholds(&s->comparison->plan->present.types, type ? type : "", name);
}

/* `old` and `new` are NULL for no value, and for the default. */
static void note_changed_value(struct compared_scope *s, const char *name, const char *old,
                               const char *new)
{
    const bool is_hidden = is_withheld_name(s, name) || (old && secret_is_in_value(old)) ||
                           (new && secret_is_in_value(new));
    json_t *detail =
        or_exit(json_pack("{s:s, s:s, s:s}", "part", s->is_common ? "common" : "private",
                          "property", name, "change", new ? "set" : "reset"));
    if (is_hidden) {
        json_put(detail, "hidden", json_true());
    } else {
        json_put(detail, "old", old ? json_string(old) : json_null());
        json_put(detail, "new", new ? json_string(new) : json_null());
    }
    plan_add_detail(s->o, detail);
    s->may_lack_value |= !new || !*new;
}

static void note_unchanged_value(json_t *list, const struct compared_scope *s, const char *name)
{
    json_push(list, json_pack("{s:s, s:s, s:s}", "kind", object_type_word(s->o->kind), "name",
                              s->o->name, "property", name));
}

/* ---- values that the files name ---- */

/* Returns whether the parsed value, such as 300000 for "5m", is the present one. */
static bool is_parsed_value_equal(const struct property_arguments *one, const char *name,
                                  const struct listed_property *now)
{
    json_auto_t *parsed = properties_to_json(one->list, one->list_size);
    const json_t *value = find_property_of(parsed, name);
    if (now->kind == LISTED_NUMBER)
        return json_integer_value(value) == listed_number(now);
    size_t count = 0;
    for (const char *item = now->items; now->kind == LISTED_LIST && *item == '=';
         item = next_listed(item)) {
        const char *text = json_string_value(json_array_get(value, count++));
        if (!text || strcmp(text, item + 1) != 0)
            return false;
    }
    return now->kind == LISTED_LIST && count == json_array_size(value);
}

constexpr json_int_t PACEMAKER_INFINITY = 1000000;

/* Returns what Pacemaker shows after a common property is set to this number. It has whole seconds
 * and a highest count, and shows no interval of its own for a resource that has its type's. */
static json_int_t number_as_on_pacemaker(const struct compared_scope *s, const char *name,
                                         json_int_t number)
{
    if (strcmp(name, "RestartPeriod") == 0 && number != UINT32_MAX)
        return MAX(number / 1000, (json_int_t)1) * 1000;
    if (strcmp(name, "RestartThreshold") == 0 && number + 1 >= PACEMAKER_INFINITY)
        return UINT32_MAX;
    if (strcmp(name, "IsAlivePollInterval") != 0)
        return number;
    json_auto_t *usual =
        read_object_part(s->comparison->plan->cli->cluster, CLUSTER_OBJECT_TYPE_RESOURCE_TYPE,
                         s->o->wanted->type, ClusportPartCommon);
    return usual && json_number_field(usual, name) == number ? UINT32_MAX : number;
}

static bool is_equal_on_pacemaker(const struct compared_scope *s,
                                  const struct property_arguments *one,
                                  const struct listed_property *now)
{
    if (!s->is_common || !s->o->group || now->kind != LISTED_NUMBER)
        return false;
    json_auto_t *parsed = properties_to_json(one->list, one->list_size);
    const json_int_t number = json_integer_value(find_property_of(parsed, now->name));
    if (number_as_on_pacemaker(s, now->name, number) != listed_number(now))
        return false;
    json_auto_t *facts = read_object_part(s->comparison->plan->cli->cluster,
                                          CLUSTER_OBJECT_TYPE_CLUSTER, NULL, ClusportPartReadOnly);
    return json_number_field(facts, "MaxNumberOfNodes") > 1;
}

static int compare_named_value(struct compared_scope *s, const char *name, char *item)
{
    const struct plan *p = s->comparison->plan;
    const char *value = item + strlen(name) + 1;
    struct listed_property now;
    const bool exists = find_present_property(s, name, &now);
    _cleanup_free_ char *old = exists ? word_present_value(&now) : NULL;
    if (s->o->present && p->present.types.is_reader &&
        (is_withheld_name(s, name) || (old && secret_is_in_value(old)))) {
        note_unchanged_value(p->not_compared, s, name);
        return 0;
    }
    if (s->o->present && strcmp(old ? old : "", value) == 0)
        return 0;

    json_auto_t *own_format = exists ? or_exit(json_pack("{s:i}", name, (int)now.format)) : NULL;
    struct property_arguments one = {.items = &item,
                                     .count = 1,
                                     .are_common = s->is_common,
                                     .formats =
                                         exists ? own_format : s->type->formats[s->is_common]};
    _cleanup_free_ char *complaint = property_arguments_parse(&one);
    _cleanup_free_ void *list = one.list;
    if (complaint && (is_withheld_name(s, name) || secret_is_in_value(value)))
        return cli_usage(p->cli, "the value of '%s' does not fit its format", name);
    if (complaint)
        return cli_usage(p->cli, "%s", complaint);
    if (exists && (is_parsed_value_equal(&one, name, &now) || is_equal_on_pacemaker(s, &one, &now)))
        return 0;
    _cleanup_free_ char *warning = s->is_common ? short_time_warning(name, value) : NULL;
    if (warning)
        cli_note(p->cli, "%s", warning);
    const json_t *format = find_property_of(one.formats, name);
    if (!s->formats)
        s->formats = or_exit(json_object());
    if (format)
        json_put(s->formats, name, json_copy((json_t *)format));
    item_list_append(&s->changes, item);
    note_changed_value(s, exists ? now.name : name, old && *old ? old : NULL, value);
    return 0;
}

/* Decides as `set` does whether a name without an option is common. Returns 0 or an exit code. */
static int choose_value_scope(struct compared_scope *own, const struct wanted_value *v,
                              const char *name, bool *ret_is_common)
{
    struct cli *cli = own->comparison->plan->cli;
    const struct compared_type *t = own->type;
    struct listed_property now;
    _cleanup_free_ char *complaint = NULL;
    char *item = v->item;
    *ret_is_common = v->scope == SCOPE_COMMON;
    if (v->scope != SCOPE_BY_NAME)
        return 0;
    if (!own->o->group) {
        struct scoped_items one = {.items = &item, .count = 1};
        complaint = sort_group_items(NULL, &one);
        *ret_is_common = one.private_count == 0 && (find_property_of(t->formats[true], name) ||
                                                    !find_present_property(own, name, &now));
    } else if (find_property_of(t->common_names, name) && !find_present_property(own, name, &now)) {
        *ret_is_common = true;
    } else if (!json_object_get(t->definition, "properties")) {
        if (find_property_of(t->formats[true], name))
            warn_of_common_names(cli, own->o->wanted->type, &item, 1);
    } else if (!v->is_unset && !find_type_property(t->definition, name)) {
        complaint = check_type_properties(cli, own->o->wanted->type, &item, 1);
    }
    return complaint ? cli_usage(cli, "%s", complaint) : 0;
}

/* A run plans several times, and reads each file once: it may be a pipe, or be replaced. */
static int read_wanted_secret(const struct compared_scope *s, struct wanted_value *v)
{
    char *item;
    const int exit_code = secret_file_read(&s->comparison->plan->present.types, s->o->wanted->type,
                                           s->is_common, v->secret_file, &item);
    if (exit_code != 0)
        return exit_code;
    free(TAKE_PTR(v->secret_file));
    free(v->item);
    v->item = item;
    return 0;
}

static int take_named_value(struct compared_scope scopes[2], struct wanted_value *v)
{
    const struct cli *cli = scopes->comparison->plan->cli;
    _cleanup_free_ char *name = or_exit(strndup(v->item, strcspn(v->item, "=")));
    bool is_common;
    complain_about(v->place);
    int exit_code = choose_value_scope(&scopes[false], v, name, &is_common);
    if (exit_code == 0 && v->secret_file)
        exit_code = read_wanted_secret(&scopes[is_common], v);
    if (exit_code != 0)
        return exit_code;
    if (is_common && strcasecmp(name, "PersistentState") == 0)
        return cli_usage(cli, "an `online` or `offline` line says whether something runs");
    struct compared_scope *s = &scopes[is_common];
    if (!s->named)
        s->named = or_exit(map_create());
    const struct wanted_value *other = map_get(s->named, name);
    if (other && !v->yields &&
        strcmp(other->item + strcspn(other->item, "="), v->item + strlen(name)) != 0)
        return cli_usage(cli, "%s of '%s' has another value at %s:%u", name, s->o->name,
                         other->place.file, other->place.line);
    if (other)
        return 0;
    or_exit(map_put(s->named, name, (void *)v) == 0 ? s : NULL);
    return v->is_unset ? 0 : compare_named_value(s, name, v->item);
}

/* ---- values that the files lack ---- */

static void reset_unnamed_values(struct compared_scope *s)
{
    struct value_comparison *c = s->comparison;
    struct known_types *types = &c->plan->present.types;
    if (s->is_common)
        settings_of_common(types, s->o->present->settings_list, &c->settings);
    else
        settings_of_private(types, s->o->wanted->type, s->list, &c->settings);
    for (size_t i = 0; i < c->settings.count; i++) {
        const struct object_setting *setting = &c->settings.items[i];
        const char *name = setting->property.name;
        const struct wanted_value *v = s->named ? map_get(s->named, name) : NULL;
        if (v && !v->is_unset)
            continue;
        if (!s->is_common && strcmp(name, PACEMAKER_ALTERED) == 0) {
            item_list_append(&s->resets, name);
            plan_add_detail(
                s->o, json_pack("{s:s, s:s}", "part", "restore", "old", setting->property.value));
        } else if (!v && (setting->is_secret || setting->has_password)) {
            if (setting->omission == OMISSION_NONE)
                note_unchanged_value(c->plan->kept, s, name);
        } else if (setting->omission == OMISSION_WITHHELD) {
            note_unchanged_value(c->plan->not_compared, s, name);
            s->may_lack_value |= v ? !v->yields : setting->is_command;
        } else if (v || setting->omission == OMISSION_NONE) {
            _cleanup_free_ char *old = word_present_value(&setting->property);
            item_list_append(&s->resets, name);
            note_changed_value(s, name, old, NULL);
        }
    }
}

/* ---- lists ---- */

/* Each value has been parsed before, so that cannot fail here. */
static struct property_arguments encode_compared_items(const struct compared_scope *s,
                                                       const struct item_list *all,
                                                       size_t unset_count, json_t *formats)
{
    struct property_arguments a = {.items = all->items,
                                   .count = (int)all->count,
                                   .unset_count = (int)unset_count,
                                   .are_common = s->is_common,
                                   .formats = formats};
    free(property_arguments_parse(&a));
    return (struct property_arguments){.list = or_exit(a.list), .list_size = a.list_size};
}

static struct property_arguments encode_changed_values(struct compared_scope *s)
{
    const size_t unset_count = s->resets.count;
    for (size_t i = 0; i < s->changes.count; i++)
        item_list_append(&s->resets, s->changes.items[i]);
    return s->resets.count > 0 ? encode_compared_items(s, &s->resets, unset_count, s->formats)
                               : (struct property_arguments){};
}

/* Returns the private properties that an existing resource will have: those of the files, and the
 * secrets that stay. The check for completeness needs only their presence, so all are strings. */
static struct property_arguments encode_whole_values(const struct compared_scope *s)
{
    const struct object_settings *now = &s->comparison->settings;
    json_auto_t *kept = or_exit(json_array());
    struct item_list all = {};
    for (struct map_entry *e = s->named ? map_first(s->named) : NULL; e; e = map_next(s->named, e))
        if (!((struct wanted_value *)e->value)->is_unset)
            item_list_append(&all, ((struct wanted_value *)e->value)->item);
    for (const struct object_setting *k = now->items; k && k < now->items + now->count; k++) {
        const bool is_withheld = k->omission == OMISSION_WITHHELD;
        if ((k->omission && !is_withheld) || !(k->is_secret || k->has_password) ||
            (s->named && map_get(s->named, k->property.name)))
            continue;
        _cleanup_free_ char *value = word_present_value(&k->property);
        json_t *item =
            json_sprintf("%s=%s", k->property.name, is_withheld ? SECRET_PLACEHOLDER : value);
        json_push(kept, item);
        item_list_append(&all, json_string_value(item));
    }
    const struct property_arguments a = encode_compared_items(s, &all, 0, NULL);
    free(all.items);
    return a;
}

static int take_named_values(struct compared_scope scopes[2], bool that_yield)
{
    const struct wanted_object *w = scopes->o->wanted;
    int exit_code = 0;
    for (size_t i = 0; i < w->value_count && exit_code == 0; i++)
        if (w->values[i].yields == that_yield)
            exit_code = take_named_value(scopes, &w->values[i]);
    return exit_code;
}

static int compare_both_scopes(struct compared_scope scopes[2])
{
    struct plan_object *o = scopes->o;
    int exit_code = take_named_values(scopes, false);
    if (exit_code == 0)
        exit_code = take_named_values(scopes, true);
    if (exit_code != 0)
        return exit_code;
    if (o->present) {
        reset_unnamed_values(&scopes[true]);
        reset_unnamed_values(&scopes[false]);
    }
    if (o->present && o->group && scopes[false].may_lack_value)
        o->whole = encode_whole_values(&scopes[false]);
    o->own = encode_changed_values(&scopes[false]);
    o->common = encode_changed_values(&scopes[true]);
    return 0;
}

int compare_object_values(struct value_comparison *c, struct plan_object *o)
{
    const struct compared_type *t = find_compared_type(c, o->wanted->type);
    if (!t)
        return cli_last_error(c->plan->cli, "cannot use type", o->wanted->type);
    struct compared_scope scopes[2] = {
        {c, o, t, false, .list = o->present ? o->present->private_list : ""},
        {c, o, t, true, .list = o->present ? o->present->common_list : ""}};
    const int exit_code = compare_both_scopes(scopes);
    compared_scope_fini(&scopes[false]);
    compared_scope_fini(&scopes[true]);
    return exit_code;
}
