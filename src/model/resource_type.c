/* SPDX-License-Identifier: MIT */
#include "base/json_text.h"
#include "base/type_secrets.h"
#include "model/store.h"
#include "model/type_format.h"

#include <errno.h>

#include "base/json_read.h"

#define OWN_AGENTS "ocf:clusport:" /* their parameters have the defaults of our types */

static void json_release(json_t **j)
{
    json_decref(*j);
}

static int type_read_number(const json_t *j, const char *name, uint32_t *ret)
{
    const json_t *v = json_object_get(j, name);
    if (!v)
        return 0;
    json_int_t n = json_integer_value(v);
    if (!json_is_integer(v) || n < 0 || n > UINT32_MAX)
        return -EBADMSG;
    *ret = (uint32_t)n;
    return 0;
}

static int type_read_class(struct resource_type *t, const json_t *j)
{
    const json_t *v = json_object_get(j, "class");
    const struct type_word *w =
        v ? type_word_find(type_classes, json_string_value(v)) : &type_classes[0];
    if (!w)
        return -EBADMSG;
    t->class_ = w->value;
    return type_read_number(j, "subclass", &t->subclass);
}

static int type_read_characteristics(struct resource_type *t, const json_t *j)
{
    const json_t *list = json_object_get(j, "characteristics");
    if (list && !json_is_array(list))
        return -EBADMSG;
    for (size_t i = 0; i < json_array_size(list); i++) {
        const struct type_word *w =
            type_word_find(type_characteristics, json_string_value(json_array_get(list, i)));
        if (!w)
            return -EBADMSG;
        t->characteristics |= w->value;
    }
    return 0;
}

/* Reads the default value, which must have the property's format. Without one it is 0, "" or
 * empty. */
static int type_read_default(const json_t *v, struct property *p, struct buffer *bytes)
{
    switch (p->format) {
    case PROPERTY_DWORD:
    case PROPERTY_LONG:
    case PROPERTY_ULARGE_INTEGER:
        if (v && !json_is_integer(v) && !json_is_boolean(v))
            return -EBADMSG;
        p->number = json_is_true(v) ? 1 : (uint64_t)json_integer_value(v);
        if (p->format == PROPERTY_DWORD && p->number > UINT32_MAX)
            return -EBADMSG;
        return 0;
    case PROPERTY_SZ:
    case PROPERTY_EXPAND_SZ: {
        if (v && !json_is_string(v))
            return -EBADMSG;
        const char *s = v ? json_string_value(v) : "";
        return buffer_append(bytes, s, strlen(s) + 1);
    }
    case PROPERTY_MULTI_SZ:
        return v ? store_append_texts(bytes, v) : 0;
    default:
        return v ? -EBADMSG : 0;
    }
}

static int type_read_property(struct resource_type *t, const json_t *j)
{
    const char *name = json_string_value(json_object_get(j, "name"));
    const struct type_word *format =
        type_word_find(type_property_formats, json_string_value(json_object_get(j, "format")));
    const struct type_word *content =
        type_word_find(type_contents, json_string_value(json_object_get(j, "content")));
    const char *choices = json_string_value(json_object_get(j, "choices"));
    if (!name || !*name || !format || property_find(&t->schema, name))
        return -EBADMSG;
    _cleanup_(buffer_fini) struct buffer bytes = {0};
    struct property p = {.name = (char *)name, .format = (enum property_format)format->value};
    int r = type_read_default(json_object_get(j, "default"), &p, &bytes);
    if (r < 0)
        return r;
    p.data = bytes.data ? bytes.data : (uint8_t *)"";
    p.size = bytes.size;
    r = property_set(&t->schema, &p);
    if (r == 0 && json_is_true(json_object_get(j, "required")))
        r = property_set(&t->required, &p);
    if (r == 0 && json_is_true(json_object_get(j, "at_once")))
        r = property_set(&t->at_once, &p);
    if (r == 0 && content)
        r = property_set_dword(&t->content, name, content->value);
    if (r == 0 && choices)
        r = property_set_text(&t->content, name, choices);
    return r;
}

static int type_read_properties(struct resource_type *t, const json_t *j)
{
    const json_t *list = json_object_get(j, "properties");
    if (list && !json_is_array(list))
        return -EBADMSG;
    int r = 0;
    for (size_t i = 0; i < json_array_size(list) && r == 0; i++)
        r = type_read_property(t, json_array_get(list, i));
    return r;
}

static int type_read_secrets(struct resource_type *t, const json_t *j)
{
    _cleanup_(map_destroyp) struct map *names = type_secrets_read(j);
    if (!names)
        return -ENOMEM;
    int r = 0;
    for (const struct map_entry *e = map_first(names); e && r == 0; e = map_next(names, e))
        r = property_set_text(&t->secret, e->key, "");
    return r;
}

/* A type need not declare the parameters of its agent. */
static int type_read_commands(struct resource_type *t, const json_t *j)
{
    int r = 0;
    for (const char *const *name = type_list_stock_commands(j); *name && r == 0; name++)
        r = property_set_text(&t->commands, *name, "");
    for (size_t i = 0; i < t->schema.count && r == 0; i++)
        if (type_has_command(j, t->schema.items[i].name))
            r = property_set_text(&t->commands, t->schema.items[i].name, "");
    return r;
}

#define DEFAULT_LOOKS_ALIVE_MS 5000
#define DEFAULT_IS_ALIVE_MS 60000
#define DEFAULT_PENDING_TIMEOUT_MS 180000

static int type_read_numbers(struct resource_type *t, const json_t *j)
{
    t->looks_alive_ms = DEFAULT_LOOKS_ALIVE_MS;
    t->is_alive_ms = DEFAULT_IS_ALIVE_MS;
    t->pending_timeout_ms = DEFAULT_PENDING_TIMEOUT_MS;
    int r = type_read_number(j, "looks_alive_ms", &t->looks_alive_ms);
    if (r == 0)
        r = type_read_number(j, "is_alive_ms", &t->is_alive_ms);
    if (r == 0)
        r = type_read_number(j, "pending_timeout_ms", &t->pending_timeout_ms);
    return r;
}

static int type_read_names(struct resource_type *t, const json_t *j, const char *json, size_t size)
{
    const char *name = json_string_value(json_object_get(j, "name"));
    const char *display_name = json_string_value(json_object_get(j, "display_name"));
    const char *agent = json_string_value(json_object_get(j, "agent"));
    if (!name || !*name)
        return -EBADMSG;
    t->o.id = strdup(name);
    t->o.name = strdup(name);
    t->display_name = strdup(display_name && *display_name ? display_name : name);
    t->agent = strdup(text_or_empty(agent));
    t->definition = strndup(json, size);
    return t->o.id && t->o.name && t->display_name && t->agent && t->definition ? 0 : -ENOMEM;
}

/* Parses a definition, and skips the fields for src/agent. On failure the caller frees t. */
int resource_type_parse(struct resource_type *t, const char *json, size_t size)
{
    if (!json)
        return -EBADMSG;
    t->o.type = OBJECT_RESOURCE_TYPE;
    t->o.state = NO_STATE;
    _cleanup_(json_release) json_t *j = NULL;
    int r = json_text_parse(json, size, NULL, &j);
    if (r == 0 && !json_is_object(j))
        r = -EBADMSG;
    if (r == 0)
        r = type_read_names(t, j, json, size);
    if (r == 0)
        r = type_read_class(t, j);
    if (r == 0)
        r = type_read_characteristics(t, j);
    if (r == 0)
        r = type_read_numbers(t, j);
    if (r == 0)
        r = type_read_secrets(t, j);
    if (r == 0)
        r = type_read_properties(t, j);
    if (r == 0)
        r = type_read_commands(t, j);
    return r;
}

static bool has_new_secrets(const struct resource_type *t, const struct resource_type *from)
{
    for (size_t i = 0; i < from->secret.count; i++)
        if (!name_is_secret(from->secret.items[i].name) &&
            !property_find(&t->secret, from->secret.items[i].name))
            return true;
    return false;
}

/* Keeps the properties that were set on the type. */
void resource_type_redefine(struct model *m, struct resource_type *t, struct resource_type *from)
{
    struct resource_type old = *t;
    t->definition = from->definition;
    t->display_name = from->display_name;
    t->agent = from->agent;
    t->schema = from->schema;
    t->required = from->required;
    t->at_once = from->at_once;
    t->content = from->content;
    t->secret = from->secret;
    t->commands = from->commands;
    t->class_ = from->class_;
    t->subclass = from->subclass;
    t->characteristics = from->characteristics;
    t->looks_alive_ms = from->looks_alive_ms;
    t->is_alive_ms = from->is_alive_ms;
    t->pending_timeout_ms = from->pending_timeout_ms;
    from->definition = old.definition;
    from->display_name = old.display_name;
    from->agent = old.agent;
    from->schema = old.schema;
    from->required = old.required;
    from->at_once = old.at_once;
    from->content = old.content;
    from->secret = old.secret;
    from->commands = old.commands;
    property_table_fini(&t->labels);
    const struct map *resources = m->by_id[OBJECT_RESOURCE];
    for (struct map_entry *e = map_first(resources); e; e = map_next(resources, e))
        if (((struct resource *)e->value)->resource_type == t)
            resource_compare_with_start(e->value);
}

static bool has_no_value(const struct property *p)
{
    return !p || (p->number == 0 && p->size <= (p->format == PROPERTY_SZ));
}

/* Stores the value in each resource of the type that lacks it, or has an empty string. */
static void store_where_missing(struct model *m, const struct resource_type *t,
                                const struct property *value)
{
    const struct map *resources = m->by_id[OBJECT_RESOURCE];
    for (struct map_entry *e = map_first(resources); e; e = map_next(resources, e)) {
        struct resource *r = e->value;
        const struct property *own = property_find(&r->o.private_, value->name);
        if (r->resource_type != t || (own && (own->format != PROPERTY_SZ || own->size > 1)))
            continue;
        check_result(m, property_set(&r->o.private_, value));
        resource_compare_with_start(r);
        object_touch(m, &r->o);
    }
}

/* Stores a default in the resources that rely on it, if the next definition requires the property
 * instead. Otherwise they would no longer start. The agent as a type counts too. */
static void keep_dropped_defaults(struct model *m, const struct resource_type *t,
                                  const struct resource_type *next)
{
    _cleanup_(json_release) json_t *definition = NULL;
    check_result(m, json_text_parse(next->definition, strlen(next->definition), NULL, &definition));
    const json_t *declared = json_object_get(definition, "properties");
    for (size_t i = 0; i < json_array_size(declared); i++) {
        const char *name = json_text_field(json_array_get(declared, i), "name");
        const struct property *now = property_find(&next->required, name);
        const struct property *usual = property_find(&t->schema, name);
        if (!now || !has_no_value(now) || has_no_value(usual) || usual->format != now->format)
            continue;
        store_where_missing(m, t, usual);
        struct property parameter = *usual;
        parameter.name = (char *)json_text_field(json_array_get(declared, i), "parameter");
        if (*parameter.name && strncmp(t->agent, OWN_AGENTS, strlen(OWN_AGENTS)) == 0)
            store_where_missing(m, object_find(m, OBJECT_RESOURCE_TYPE, t->agent), &parameter);
    }
}

uint32_t handle_define_type(struct model *m, const struct model_command *in)
{
    struct resource_type *t = check_memory(m, calloc(1, sizeof(*t)));
    if (!t)
        return ERR_NOT_ENOUGH_MEMORY;
    int r = resource_type_parse(t, in->data, in->size);
    uint32_t code = r == -ENOMEM ? ERR_NOT_ENOUGH_MEMORY : r < 0 ? ERR_INVALID_DATA : ERR_SUCCESS;
    struct resource_type *known = r == 0 ? object_find(m, OBJECT_RESOURCE_TYPE, t->o.name) : NULL;
    if (code == ERR_SUCCESS && !known)
        code = name_check(m, NULL, OBJECT_RESOURCE_TYPE, t->o.name);
    if (code != ERR_SUCCESS || known) {
        if (known && strcmp(known->definition, t->definition) != 0) {
            m->has_new_secrets |= has_new_secrets(known, t);
            keep_dropped_defaults(m, known, t);
            resource_type_redefine(m, known, t);
            object_touch(m, &known->o);
            emit(m, CHANGE_RESOURCE_TYPE_DLL_UPGRADED, &known->o, value_none(), value_none(),
                 REASON_NONE);
        }
        object_free(&t->o);
        return code;
    }
    t->o.created = m->revision + 1;
    if (object_register(m, &t->o) < 0) {
        m->failed = true;
        object_free(&t->o);
        return ERR_NOT_ENOUGH_MEMORY;
    }
    object_touch(m, &t->o);
    emit(m, CHANGE_RESOURCE_TYPE_ADDED, &t->o, value_none(), value_none(), REASON_NONE);
    return ERR_SUCCESS;
}

static bool is_type_used(const struct model *m, const struct resource_type *t)
{
    const struct map *resources = m->by_id[OBJECT_RESOURCE];
    for (struct map_entry *e = map_first(resources); e; e = map_next(resources, e))
        if (((struct resource *)e->value)->resource_type == t)
            return true;
    return false;
}

uint32_t handle_remove_type(struct model *m, const struct model_command *in)
{
    struct resource_type *t = object_find(m, OBJECT_RESOURCE_TYPE, in->name);
    if (!t)
        return ERR_CLUSTER_RESOURCE_TYPE_NOT_FOUND;
    if (is_type_used(m, t))
        return ERR_DIR_NOT_EMPTY;
    emit(m, CHANGE_RESOURCE_TYPE_DELETED, &t->o, value_none(), value_none(), REASON_NONE);
    object_remove(m, &t->o);
    return ERR_SUCCESS;
}
