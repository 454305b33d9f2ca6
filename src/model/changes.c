/* SPDX-License-Identifier: MIT */
#include "model/internal.h"

#include "change/snapshot_filter.h"
#include "model/disk.h"

static const enum change_kind state_kinds[OBJECT_QUORUM + 1] = {
    [OBJECT_GROUP] = CHANGE_GROUP_STATE,
    [OBJECT_RESOURCE] = CHANGE_RESOURCE_STATE,
    [OBJECT_NETWORK_INTERFACE] = CHANGE_NETINTERFACE_STATE,
    [OBJECT_NETWORK] = CHANGE_NETWORK_STATE,
    [OBJECT_NODE] = CHANGE_NODE_STATE,
};

static const enum change_kind property_kinds[OBJECT_QUORUM + 1][2] = {
    [OBJECT_CLUSTER] = {CHANGE_CLUSTER_COMMON_PROPERTY, CHANGE_CLUSTER_PRIVATE_PROPERTY},
    [OBJECT_GROUP] = {CHANGE_GROUP_COMMON_PROPERTY, CHANGE_GROUP_PRIVATE_PROPERTY},
    [OBJECT_RESOURCE] = {CHANGE_RESOURCE_COMMON_PROPERTY, CHANGE_RESOURCE_PRIVATE_PROPERTY},
    [OBJECT_RESOURCE_TYPE] = {CHANGE_RESOURCE_TYPE_COMMON_PROPERTY,
                              CHANGE_RESOURCE_TYPE_PRIVATE_PROPERTY},
    [OBJECT_NETWORK_INTERFACE] = {CHANGE_NETINTERFACE_COMMON_PROPERTY,
                                  CHANGE_NETINTERFACE_PRIVATE_PROPERTY},
    [OBJECT_NETWORK] = {CHANGE_NETWORK_COMMON_PROPERTY, CHANGE_NETWORK_PRIVATE_PROPERTY},
    [OBJECT_NODE] = {CHANGE_NODE_COMMON_PROPERTY, CHANGE_NODE_PRIVATE_PROPERTY},
};

enum change_kind change_property_kind(enum object_type type, enum property_scope scope)
{
    return property_kinds[type][scope == PROPERTIES_PRIVATE];
}

struct change_value value_none(void)
{
    return (struct change_value){.kind = VALUE_NONE};
}

struct change_value value_number(uint32_t n)
{
    return (struct change_value){.kind = VALUE_NUMBER, .number = n};
}

struct change_value value_text(const char *s)
{
    s = text_or_empty(s);
    return (struct change_value){.kind = VALUE_TEXT, .data = s, .size = strlen(s)};
}

struct change_value value_text_list(const void *texts, size_t size)
{
    return (struct change_value){.kind = VALUE_TEXT_LIST, .data = texts, .size = size};
}

const struct node *resource_node(const struct resource *r)
{
    return r->node || r->is_instance ? r->node : r->group->owner;
}

static const char *node_id_or_empty(const struct node *n)
{
    return n ? n->o.id : "";
}

void change_describe(const struct model *m, const struct object *o, struct change *c)
{
    c->object_id = o->id;
    c->name = o->name;
    switch (o->type) {
    case OBJECT_GROUP:
        c->parent_id = c->node_id = node_id_or_empty(((const struct group *)o)->owner);
        break;
    case OBJECT_RESOURCE: {
        const struct resource *r = (const struct resource *)o;
        c->parent_id = r->group->o.id;
        c->node_id = node_id_or_empty(resource_node(r));
        c->type_name = resource_shown_type(m, r)->o.name;
        break;
    }
    case OBJECT_NETWORK_INTERFACE: {
        const struct netinterface *i = (const struct netinterface *)o;
        c->parent_id = i->network->o.id;
        c->node_id = node_id_or_empty(i->node);
        break;
    }
    case OBJECT_NODE:
        c->node_id = o->id;
        break;
    default:
        break;
    }
}

/* Adds the reason for the object's state to the change. */
static void change_add_detail(const struct object *o, struct change *c)
{
    c->detail = text_or_empty(o->detail);
    c->detail_size = strlen(c->detail);
}

/* Returns the number that an id consists of, or 0. */
static uint32_t number_of_node_id(const char *id)
{
    char *end;
    const unsigned long long number = strtoull(id, &end, 10);
    return *id >= '1' && *id <= '9' && !*end && number <= UINT32_MAX ? (uint32_t)number : 0;
}

void change_add_failure(const struct object *o, struct change *c)
{
    if (o->type != OBJECT_RESOURCE || c->new_value.number != RESOURCE_FAILED)
        return;
    const struct resource *r = (const struct resource *)o;
    c->failure.facts = r->failure_facts;
    if (r->failure_node_id && strcmp(r->failure_node_id, c->node_id) == 0)
        c->failure.is_on_own_node = true;
    else if (r->failure_node_id)
        c->failure.node_number = number_of_node_id(r->failure_node_id);
}

static void change_stamp(const struct model *m, struct change *c, enum change_reason reason)
{
    c->revision = m->revision + 1;
    c->transaction = c->revision - m->out->change_count;
    c->time_ns = m->time_ns;
    c->actor = *m->actor;
    c->belated = m->is_belated;
    if (reason != REASON_NONE)
        c->actor.reason = reason;
}

static void append_actual_change(struct model *m, const struct change *c)
{
    if (m->group_states_are_reported)
        check_result(m, change_encode(c, &m->out->actual_changes));
    m->out->is_mirrored = m->group_states_are_reported;
}

static void append_shown_change(struct model *m, const struct change *c)
{
    struct model_output *out = m->out;
    out->is_mirrored = m->group_states_are_reported;
    size_t at = out->changes.size;
    if (change_encode(c, &out->changes) < 0) {
        m->failed = true;
        return;
    }
    m->last_change = at;
    m->revision++;
    out->change_count++;
}

static void append_change_record(struct model *m, struct change *c, enum change_reason reason)
{
    change_stamp(m, c, reason);
    append_actual_change(m, c);
    append_shown_change(m, c);
}

void emit(struct model *m, enum change_kind kind, const struct object *o,
          struct change_value old_value, struct change_value new_value, enum change_reason reason)
{
    struct change c = {.kind = kind, .old_value = old_value, .new_value = new_value};
    change_describe(m, o, &c);
    const bool is_added = o->type != OBJECT_CLUSTER && kind == snapshot_object_kind(o->type);
    if (kind == state_kinds[o->type] || is_added)
        change_add_detail(o, &c);
    append_change_record(m, &c, reason);
}

void emit_properties(struct model *m, enum change_kind kind, const struct object *o,
                     const struct property_table *old_values,
                     const struct property_table *new_values)
{
    _cleanup_(buffer_fini) struct buffer old_list = {0};
    _cleanup_(buffer_fini) struct buffer new_list = {0};
    check_result(m, property_list_encode(old_values, &old_list));
    check_result(m, property_list_encode(new_values, &new_list));
    if (m->failed)
        return;
    emit(m, kind, o,
         (struct change_value){
             .kind = VALUE_PROPERTIES, .data = old_list.data, .size = old_list.size},
         (struct change_value){
             .kind = VALUE_PROPERTIES, .data = new_list.data, .size = new_list.size},
         REASON_NONE);
}

void model_record_event(struct model *m, const struct change *c,
                        const struct property_table *values)
{
    _cleanup_(buffer_fini) struct buffer list = {0};
    struct change event = *c;
    check_result(m, property_list_encode(values, &list));
    event.new_value =
        (struct change_value){.kind = VALUE_PROPERTIES, .data = list.data, .size = list.size};
    event.detail_size = strlen(c->detail);
    if (!m->failed)
        append_change_record(m, &event, REASON_NONE);
}

void emit_text_property(struct model *m, enum change_kind kind, const struct object *o,
                        const char *property, const char *old_text, const char *new_text)
{
    _cleanup_(property_table_fini) struct property_table old_values = {0};
    _cleanup_(property_table_fini) struct property_table new_values = {0};
    check_result(m, property_set_text(&old_values, property, text_or_empty(old_text)));
    check_result(m, property_set_text(&new_values, property, text_or_empty(new_text)));
    if (!m->failed)
        emit_properties(m, kind, o, &old_values, &new_values);
}

void emit_registry(struct model *m, enum change_kind kind, const struct registry_key *key,
                   const char *value_name, struct change_value old_value,
                   struct change_value new_value)
{
    if (name_is_secret(value_name))
        old_value.size = new_value.size = 0;
    struct change c = {.kind = kind,
                       .object_id = key->o.id,
                       .parent_id = value_name,
                       .name = key->o.id,
                       .type_name = m->in_batch ? REGISTRY_BATCH_TYPE : NULL,
                       .old_value = old_value,
                       .new_value = new_value};
    append_change_record(m, &c, REASON_NONE);
}

void emit_quorum(struct model *m, struct change_value old_value, struct change_value new_value,
                 enum change_reason reason)
{
    const struct resource *r = model_resource(m, m->cluster->quorum_resource_id);
    struct change c = {.kind = CHANGE_QUORUM_STATE, .old_value = old_value, .new_value = new_value};
    change_describe(m, &r->o, &c);
    append_change_record(m, &c, reason);
}

const char *detail_property(enum object_type type)
{
    return type == OBJECT_RESOURCE ? "ResourceSpecificStatus" : "StatusDescription";
}

static struct change change_of_state(const struct model *m, const struct object *o, uint32_t from,
                                     uint32_t to, enum change_reason reason)
{
    struct change c = {.kind = state_kinds[o->type],
                       .old_value = value_number(from),
                       .new_value = value_number(to)};
    change_describe(m, o, &c);
    change_add_detail(o, &c);
    change_add_failure(o, &c);
    change_stamp(m, &c, reason);
    return c;
}

static void emit_shown_state(struct model *m, struct object *o, uint32_t from, uint32_t to,
                             enum change_reason reason)
{
    const struct change c = change_of_state(m, o, from, to, reason);
    append_shown_change(m, &c);
    o->state_sequence++;
    o->has_moved = false;
    object_touch(m, o);
}

/* Sets the actual state, and the shown one that follows. Returns whether that has changed. */
static bool object_change_state(struct model *m, struct object *o, uint32_t state,
                                enum change_reason reason)
{
    const uint32_t old_state = o->state;
    uint32_t old_shown = object_shown_state(o);
    if (state != old_state) {
        o->state = state;
        o->state_ns = m->time_ns;
        o->is_awaited = o->is_awaited && !object_has_result(o);
    }
    const uint32_t shown = object_derive_shown_state(m, o);
    if (state == old_state && shown == old_shown)
        return false;
    o->shown_as = shown == state ? 0 : shown;
    object_touch(m, o);
    /* The tracker must see each event of a group, or it would later take it for a missed one. */
    if (state != old_state || o->type == OBJECT_GROUP) {
        const struct change actual = change_of_state(m, o, old_state, state, reason);
        append_actual_change(m, &actual);
    }
    /* A start or stop that has ended is an event, although a request is about to reverse it. */
    if (o->type == OBJECT_RESOURCE && state != old_state && shown != state) {
        emit_shown_state(m, o, old_shown, state, reason);
        old_shown = state;
    }
    if (shown == old_shown)
        return false;
    if (o->type == OBJECT_GROUP && o->shown_as == GROUP_FAILED)
        reason = REASON_FAILURE;
    emit_shown_state(m, o, old_shown, shown, reason);
    return true;
}

bool object_set_state(struct model *m, struct object *o, uint32_t state, const char *detail,
                      enum change_reason reason)
{
    char *new_detail = detail && *detail ? text_copy(m, detail) : NULL;
    if (new_detail)
        text_make_utf8(new_detail);
    hide_secrets(o, new_detail);
    const bool has_new_state = state != o->state;
    const bool has_new_detail = strcmp(text_or_empty(o->detail), text_or_empty(new_detail)) != 0;
    _cleanup_free_ char *replaced = has_new_detail ? o->detail : new_detail;
    if (has_new_detail) {
        o->detail = new_detail;
        object_touch(m, o);
    }
    if (!object_change_state(m, o, state, reason) && has_new_detail)
        emit_text_property(m, change_property_kind(o->type, PROPERTIES_COMMON), o,
                           detail_property(o->type), replaced, o->detail);
    const bool is_stopped = o->type == OBJECT_RESOURCE && state == RESOURCE_OFFLINE;
    if (o->has_moved && !is_stopped && !object_is_in_transition(o))
        emit_shown_state(m, o, object_shown_state(o), object_shown_state(o), reason);
    return has_new_state;
}
