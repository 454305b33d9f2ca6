/* SPDX-License-Identifier: MIT */
#include "base/flag_name.h"
#include "base/json_write.h"
#include "base/rfc3339.h"
#include "event/event.h"

/* This file writes an event as JSON, as clusport-events(7) describes it. */

static inline void put_string_member(struct buffer *out, const char *key, const char *text)
{
    json_key(out, key);
    json_put_string(out, text);
}

static inline void put_member_unless_empty(struct buffer *out, const char *key, const char *text)
{
    if (text && *text)
        put_string_member(out, key, text);
}

static inline void put_number_member(struct buffer *out, const char *key, uint64_t number)
{
    json_key(out, key);
    json_put_number(out, (int64_t)number);
}

static inline void put_flag_member(struct buffer *out, const char *key, bool flag)
{
    json_key(out, key);
    json_put_flag(out, flag);
}

static void put_event_place(struct buffer *out, const struct change *c)
{
    char time[RFC3339_SIZE];
    put_number_member(out, "revision", c->revision);
    put_number_member(out, "transaction", c->transaction);
    put_flag_member(out, "last", c->last);
    put_string_member(out, "time", c->initial ? NULL : rfc3339_format_ns(c->time_ns, time));
}

static void put_event_object(struct buffer *out, const struct change *c,
                             const struct event_names *names)
{
    const enum object_type type = event_object_type(c);
    put_string_member(out, "name", c->name);
    put_member_unless_empty(out, "id", c->object_id);
    put_member_unless_empty(out, type == OBJECT_REGISTRY ? "value_name" : "parent", c->parent_id);
    put_member_unless_empty(out, "node", c->node_id);
    if (type == OBJECT_RESOURCE)
        put_member_unless_empty(out, "group", event_names_find(names, c->parent_id));
    if (type == OBJECT_RESOURCE || type == OBJECT_GROUP)
        put_member_unless_empty(out, "owner", event_names_find(names, c->node_id));
    put_member_unless_empty(out, "type", c->type_name);
}

static void put_event_value(struct buffer *out, const char *key, const char *digits_key,
                            const struct change *c, const struct change_value *v)
{
    if (v->kind == VALUE_NONE)
        return;
    const struct plain_value value = event_value(c, v);
    json_key(out, key);
    plain_value_put_json(out, &value);
    plain_value_put_digits(out, digits_key, &value);
}

/* The numbers of a report are too small to be rounded, and so need no digits. */
static void put_event_facts(struct buffer *out, const struct change_value *v)
{
    struct reader list = reader_over(v->data, v->size);
    json_key(out, "new");
    json_begin(out, '{');
    for (struct listed_property p; property_list_next(&list, &p);) {
        const struct plain_value fact = plain_value_of_property(&p);
        if (fact.number == 0 && event_fact_has_name(&p, "supersedes")) /* 0 is a missing id */
            continue;
        plain_value_put_key(out, &p);
        if (event_fact_is_flag(&p))
            json_put_flag(out, fact.number != 0);
        else
            plain_value_put_json(out, &fact);
    }
    json_end(out, '}');
}

void event_put_failure(struct buffer *out, const struct change *c, const struct event_names *names)
{
    const struct failure *f = &c->failure.facts;
    char id[EVENT_NODE_ID_SIZE];
    json_begin(out, '{');
    put_member_unless_empty(out, "operation", failure_operation_name(f->operation));
    put_string_member(out, "outcome", event_failure_outcome(c));
    put_member_unless_empty(out, "node", event_names_find(names, event_failure_node_id(c, id)));
    if (f->has_result)
        put_number_member(out, "result", f->result);
    if (f->has_exit_code)
        put_number_member(out, "exit_code", f->exit_code);
    if (f->signal != 0)
        put_number_member(out, "signal", f->signal);
    json_end(out, '}');
}

static void put_event_actor(struct buffer *out, const struct change_actor *a, const char *user)
{
    json_key(out, "actor");
    json_begin(out, '{');
    put_string_member(out, "node", a->node);
    put_string_member(out, "reason", change_reason_name(a->reason));
    if (*a->program) {
        put_string_member(out, "program", a->program);
        put_number_member(out, "pid", a->pid);
        put_number_member(out, "uid", a->uid);
    }
    put_member_unless_empty(out, "user", user);
    json_end(out, '}');
}

static void put_event_loss(struct buffer *out, const struct port_notification *n)
{
    json_key(out, "lost");
    json_begin(out, '{');
    put_number_member(out, "first", n->lost_first);
    put_number_member(out, "last", n->lost_last);
    put_number_member(out, "count", n->lost_last - n->lost_first + 1);
    json_end(out, '}');
}

void event_put_json(struct buffer *out, const struct event *e)
{
    const struct port_notification *n = e->notification;
    const struct change *c = &n->change;
    buffer_append(out, "{", 1);
    if (c->revision)
        put_event_place(out, c);
    put_string_member(out, "kind", event_kind_name(n));
    put_flag_member(out, "initial", c->initial);
    put_string_member(out, "v1", c->initial ? NULL : flag_name(n->v1_flag));
    put_event_object(out, c, e->names);
    put_event_value(out, "old", "old_digits", c, &c->old_value);
    if (event_is_report(c->kind) && c->new_value.kind == VALUE_PROPERTIES)
        put_event_facts(out, &c->new_value);
    else
        put_event_value(out, "new", "new_digits", c, &c->new_value);
    if (c->detail_size > 0 && *c->detail) {
        json_key(out, "detail");
        json_put_string_bytes(out, c->detail, strnlen(c->detail, c->detail_size));
    }
    put_member_unless_empty(out, "selection", n->selection);
    if (c->belated)
        put_flag_member(out, "belated", true);
    if (c->failure.facts.outcome != FAILURE_ABSENT) {
        json_key(out, "failure");
        event_put_failure(out, c, e->names);
    }
    if (c->revision && !c->initial)
        put_event_actor(out, &c->actor, e->user);
    if (n->lost_first && !n->new_history)
        put_event_loss(out, n);
    if (e->turn != 0)
        put_number_member(out, "turn", e->turn);
    put_member_unless_empty(out, "history", e->history);
    put_member_unless_empty(out, "cluster", e->names->cluster);
    json_end(out, '}');
}
