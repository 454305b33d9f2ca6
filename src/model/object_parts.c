/* SPDX-License-Identifier: MIT */
#include "model/object_parts.h"

#include "base/secret_value.h"
#include "model/disk.h"
#include "model/internal.h"
#include "model/progress.h"
#include "model/schema.h"
#include "model/snapshot.h"

struct part_writer {
    const struct model *m;
    const struct object *o;
    const struct resource *resource; /* the same object, or NULL */
    const struct group *group;
    const struct netinterface *interface;
    bool shows_secrets;
    uint32_t leader;
    const struct json_t *stopping;
    struct parts_memo *memo;
    struct buffer *out;
};

/* ---- strings ---- */

static const char *owner_part(const struct part_writer *w)
{
    const struct node *n = w->resource    ? resource_node(w->resource)
                           : w->group     ? w->group->owner
                           : w->interface ? w->interface->node
                                          : NULL;
    return n ? n->o.name : "";
}

static const char *group_part(const struct part_writer *w)
{
    return w->resource    ? w->resource->group->o.name
           : w->interface ? w->interface->network->o.name
                          : "";
}

static const char *id_part(const struct part_writer *w, enum object_part part)
{
    struct change c = {};
    change_describe(w->m, w->o, &c);
    return text_or_empty(part == PART_PARENT_ID ? c.parent_id : c.node_id);
}

static const char *persistent_state_part(const struct part_writer *w)
{
    if (!w->resource && !w->group)
        return "";
    return (w->resource ? w->resource->want_online : w->group->want_online) ? "1" : "0";
}

/* Takes a malloc'ed text, which is NULL if memory ran out. */
static void put_owned_part(const struct part_writer *w, char *text)
{
    w->out->failed |= !text;
    object_table_put_text(w->out, text_or_empty(text));
    free(text);
}

/* ---- lists ---- */

static void put_names_part(const struct part_writer *w, const struct pointer_list *objects)
{
    for (size_t i = 0; i < objects->count; i++)
        object_table_put_text(w->out, ((const struct object *)objects->items[i])->name);
}

static void put_start_order_part(const struct part_writer *w, bool are_sets)
{
    const struct property *ids = group_starts_after(w->group);
    for (const char *id = NULL; (id = id_list_next(ids, id));) {
        const struct group *g = are_sets ? NULL : model_group(w->m, id);
        const struct group_set *s = are_sets ? model_group_set(w->m, id) : NULL;
        if (g || s)
            object_table_put_text(w->out, g ? g->o.name : s->name);
    }
}

static void put_preferred_owners_part(const struct part_writer *w)
{
    const struct property *ids = property_find(&w->o->common, PREFERRED_OWNERS);
    for (const char *id = NULL; (id = id_list_next(ids, id));) {
        const struct node *n = model_node(w->m, id);
        if (n)
            object_table_put_text(w->out, n->o.name);
    }
}

static void put_excluded_nodes_part(const struct part_writer *w)
{
    const struct map *nodes = model_objects(w->m, OBJECT_NODE);
    for (struct map_entry *e = map_first(nodes); e; e = map_next(nodes, e)) {
        const struct node *n = e->value;
        if (!resource_may_run_on(w->resource, n))
            object_table_put_text(w->out, n->o.name);
    }
}

static bool has_secret_in_strings(const struct property *p)
{
    const char *data = p->data;
    for (size_t at = 0; has_property_strings(p) && at < p->size; at += strlen(data + at) + 1)
        if (secret_is_in_value(data + at))
            return true;
    return false;
}

static int put_announced_property(const struct property *p, void *context)
{
    const struct part_writer *w = context;
    if (!model_is_withheld(w->o, p->name) && !has_secret_in_strings(p)) { /* it needs no copy */
        object_table_put_property(w->out, p);
        return 0;
    }
    _cleanup_(property_table_fini) struct property_table copy = {0};
    w->out->failed |= property_set(&copy, p) < 0;
    model_blank_secrets(w->o, &copy);
    if (copy.count > 0)
        object_table_put_property(w->out, copy.items);
    return 0;
}

static int put_shown_property(const struct property *p, void *context)
{
    const struct part_writer *w = context;
    if (!w->shows_secrets)
        return put_announced_property(p, context);
    object_table_put_property(w->out, p);
    return 0;
}

/* Returns whether two groups or resources announce the same common properties, except for Name. */
static bool have_same_common(const struct model *m, const struct object *a, const struct object *b)
{
    if (a->type != b->type || a->common.count != b->common.count)
        return false;
    const struct resource *x = (const struct resource *)a, *y = (const struct resource *)b;
    if (a->type == OBJECT_RESOURCE && (x->resource_type != y->resource_type ||
                                       resource_shown_type(m, x) != resource_shown_type(m, y)))
        return false;
    for (const struct property *p = a->common.items; p && p < a->common.items + a->common.count;
         p++) {
        const struct property *other = property_find_same(&b->common, p);
        if (!other || !property_equal(p, other))
            return false;
    }
    return true;
}

static bool copy_memorized_common(const struct part_writer *w)
{
    for (size_t i = 0; i < MIN(w->memo->count, ARRAY_SIZE(w->memo->parts)); i++) {
        const struct memorized_part *known = &w->memo->parts[i];
        if (!have_same_common(w->m, known->object, w->o))
            continue;
        if (buffer_reserve(w->out, known->size) == 0) /* so the source does not move */
            buffer_append(w->out, w->out->data + known->at, known->size);
        object_table_put_property(
            w->out, &(struct property){.name = "Name", .format = PROPERTY_SZ, .data = w->o->name});
        return true;
    }
    return false;
}

static void put_announced_common_part(const struct part_writer *w)
{
    _cleanup_(property_table_fini) struct property_table t = {};
    const bool uses_memo = w->group || w->resource;
    const size_t start = w->out->size;
    if (uses_memo && copy_memorized_common(w))
        return;
    w->out->failed |= snapshot_read_properties(w->m, w->o, PROPERTIES_COMMON, &t) < 0;
    for (size_t i = 0; i < t.count; i++) {
        if (uses_memo && i + 1 == t.count && !buffer_failed(w->out)) {
            INVARIANT(strcmp(t.items[i].name, "Name") == 0);
            w->memo->parts[w->memo->count++ % ARRAY_SIZE(w->memo->parts)] =
                (struct memorized_part){w->o, start, w->out->size - start};
        }
        object_table_put_property(w->out, &t.items[i]);
    }
}

static void put_failure_part(const struct part_writer *w)
{
    const struct resource *r = w->resource;
    if (object_shown_state(w->o) != RESOURCE_FAILED)
        return;
    const struct node *n = r->failure_node_id ? model_node(w->m, r->failure_node_id) : NULL;
    object_table_put_failure(w->out, &r->failure_facts, n ? n->o.name : "");
}

static void put_scope_part(struct part_writer *w, enum property_scope scope)
{
    _cleanup_(property_table_fini) struct property_table t = {0};
    w->out->failed |= model_properties(w->m, w->o, scope, &t) < 0;
    for (size_t i = 0; i < t.count; i++)
        put_shown_property(&t.items[i], w);
}

/* The line is not among the model's properties, so that it reaches no event, enumeration or
 * registry key. A reader learns only that there is one. */
static void put_last_output(const struct part_writer *w)
{
    const struct resource *r = w->resource;
    const bool is_stopped = r->o.state == RESOURCE_OFFLINE || r->o.state == RESOURCE_FAILED;
    const char *line = r->printed && !is_stopped ? r->printed : r->output;
    if (!line)
        return;
    _cleanup_(property_table_fini) struct property_table t = {0};
    w->out->failed |= property_set_text(&t, "LastOutput", w->shows_secrets ? line : "") < 0;
    if (t.count > 0)
        object_table_put_property(w->out, t.items);
}

static bool is_own_setting(const struct object *o, const struct property_schema *s,
                           const struct property *p)
{
    if (s->read_only || strcmp(s->name, "DefaultOwner") == 0 ||
        strcmp(s->name, RESOURCE_TYPE_NAME) == 0)
        return false;
    const struct property usual = property_default_common(o, s);
    return object_table_is_blank(&usual) ? !object_table_is_blank(p) : !property_equal(p, &usual);
}

/* Keeps the order of the schema. Most objects have set none of its properties, or a few. */
static void put_settings_part(struct part_writer *w)
{
    const struct property_table *set = &w->o->common;
    for (const struct property_schema *s = schema_common(w->o->type); set->count && s->name; s++)
        for (size_t i = 0; i < set->count; i++) {
            if (!text_equal(set->items[i].name, s->name))
                continue;
            struct property p = set->items[i];
            p.name = (char *)s->name;
            if (is_own_setting(w->o, s, &p))
                put_shown_property(&p, w);
        }
}

/* ---- all parts ---- */

static void put_listed_part(struct part_writer *w, enum object_part part)
{
    if (part == PART_RESOURCES && w->group)
        put_names_part(w, &w->group->resources);
    else if (part == PART_PROVIDERS && w->resource)
        put_names_part(w, &w->resource->providers);
    else if ((part == PART_PROVIDERS || part == PART_PROVIDER_SETS) && w->group)
        put_start_order_part(w, part == PART_PROVIDER_SETS);
    else if (part == PART_COMMON)
        put_scope_part(w, PROPERTIES_COMMON);
    else if (part == PART_READ_ONLY)
        put_scope_part(w, PROPERTIES_COMMON_READ_ONLY);
    else if (part == PART_PRIVATE)
        property_visit_private(w->o, put_shown_property, w);
    else if (part == PART_SETTINGS && schema_common(w->o->type))
        put_settings_part(w);
    else if (part == PART_PREFERRED_OWNERS && w->group)
        put_preferred_owners_part(w);
    else if (part == PART_EXCLUDED_NODES && w->resource)
        put_excluded_nodes_part(w);
    else if (part == PART_FAILURE && w->resource)
        put_failure_part(w);
    else if (part == PART_ANNOUNCED_COMMON)
        put_announced_common_part(w);
    else if (part == PART_ANNOUNCED_PRIVATE)
        property_visit_private(w->o, put_announced_property, w);
    if (part == PART_READ_ONLY && w->resource)
        put_last_output(w);
    object_table_put_text(w->out, "");
}

/* Returns "" for a part that does not apply. */
static const char *stored_part(const struct part_writer *w, enum object_part part)
{
    const struct resource *r = w->resource;
    switch (part) {
    case PART_NAME:
        return w->o->name;
    case PART_ID:
        return w->o->id;
    case PART_STATE:
        return w->o->state == NO_STATE ? ""
                                       : object_state_name(w->o->type, object_shown_state(w->o));
    case PART_OWNER:
        return owner_part(w);
    case PART_GROUP:
        return group_part(w);
    case PART_GROUP_ID:
        return r ? r->group->o.id : "";
    case PART_PARENT_ID:
    case PART_NODE_ID:
        return id_part(w, part);
    case PART_ROLE:
        return r && (r->is_promotable || r->is_promoted) ? role_name(r->is_promoted) : "";
    case PART_TYPE:
        return r ? resource_shown_type(w->m, r)->o.name : "";
    case PART_REAL_TYPE:
        return r ? r->resource_type->o.name : "";
    case PART_PERSISTENT_STATE:
        return persistent_state_part(w);
    default:
        return "";
    }
}

static void put_object_part(struct part_writer *w, enum object_part part)
{
    const struct resource *r = w->resource;
    if (part >= PART_FIRST_LIST)
        put_listed_part(w, part);
    else if (part == PART_DETAIL)
        put_owned_part(w, object_status(w->m, w->o));
    else if (part == PART_STATUS_INFORMATION && r)
        object_table_put_number(w->out, resource_status_bits(r));
    else if (part == PART_LAST_CHECK && r && r->checked_ns)
        object_table_put_number(w->out, (uint64_t)r->checked_ns / 1000000);
    else if ((part == PART_TO_ONLINE || part == PART_TO_OFFLINE) && (r || w->group))
        put_owned_part(
            w, progress_describe(w->m, w->o, part == PART_TO_ONLINE, w->leader, w->stopping));
    else if (part == PART_EXPRESSION && r && r->alternatives.count > 0)
        put_owned_part(w, dependency_expression(r));
    else
        object_table_put_text(w->out, stored_part(w, part));
}

void model_put_parts(const struct model *m, const struct object *o, const struct object_query *q,
                     bool shows_secrets, struct parts_memo *memo, struct buffer *out)
{
    struct part_writer w = {
        .m = m,
        .o = o,
        .resource = o->type == OBJECT_RESOURCE ? (const struct resource *)o : NULL,
        .group = o->type == OBJECT_GROUP ? (const struct group *)o : NULL,
        .interface = o->type == OBJECT_NETWORK_INTERFACE ? (const struct netinterface *)o : NULL,
        .shows_secrets = shows_secrets,
        .leader = q->leader,
        .stopping = q->stopping,
        .memo = memo,
        .out = out};
    for (size_t i = 0; i < q->part_count; i++)
        put_object_part(&w, q->parts[i]);
}
