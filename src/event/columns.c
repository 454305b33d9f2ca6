/* SPDX-License-Identifier: MIT */
#include "event/columns.h"

#include <errno.h>

#include "base/json_write.h"

enum event_column {
    COLUMN_KIND,
    COLUMN_NAME,
    COLUMN_ID,
    COLUMN_TYPE,
    COLUMN_GROUP,
    COLUMN_NODE,
    COLUMN_OLD,
    COLUMN_NEW,
    COLUMN_REVISION,
    COLUMN_TIME,
    COLUMN_REASON,
    COLUMN_DETAIL,
    COLUMN_PROGRAM,
    COLUMN_INITIAL,
    COLUMN_LOST,
    COLUMN_UID,
    COLUMN_CLUSTER,
    COLUMN_FAILURE,
    COLUMN_SELECTION,
    COLUMN_TURN,
    COLUMN_BELATED,
};
static_assert(COLUMN_BELATED + 1 == EVENT_COLUMN_COUNT, "each column has a buffer");

static inline void put_text_cell(struct buffer *out, const char *text)
{
    if (text && *text)
        json_put_string(out, text);
    else
        json_put_raw(out, "\"\"", 2);
}

/* Unlike plain_value_put_json(), this tells bytes from texts, and keeps large numbers positive. */
static void put_exact_value(struct buffer *out, const struct plain_value *v)
{
    if (v->form == PLAIN_BYTES) {
        json_begin(out, '{');
        json_key(out, "\\u0000"); /* no property has this name */
        plain_value_put_json(out, v);
        json_end(out, '}');
    } else if (v->is_large) {
        json_put_raw(out, "", 0);
        plain_value_append_text(out, v);
    } else {
        plain_value_put_json(out, v);
    }
}

static void put_exact_properties(struct buffer *out, const struct plain_value *list, bool are_facts)
{
    struct reader r = reader_over(list->data, list->size);
    json_begin(out, '{');
    for (struct listed_property p; property_list_next(&r, &p);) {
        const struct plain_value v = plain_value_of_property(&p);
        plain_value_put_key(out, &p);
        if (are_facts && event_fact_is_flag(&p))
            json_put_flag(out, v.number != 0);
        else
            put_exact_value(out, &v);
    }
    json_end(out, '}');
}

static bool column_has_names_for_ids(enum change_kind kind)
{
    return kind == CHANGE_NODE_GROUP_GAINED || kind == CHANGE_NODE_GROUP_LOST ||
           kind == CHANGE_GROUP_OWNER_NODE || kind == CHANGE_GROUP_PREFERRED_OWNERS ||
           kind == CHANGE_RESOURCE_OWNER_GROUP;
}

/* An unknown id stays. */
static void put_names_for_ids(struct buffer *out, const struct plain_value *v,
                              const struct event_names *names)
{
    _cleanup_(buffer_fini) struct buffer id = {0};
    const bool is_list = v->form == PLAIN_TEXTS;
    size_t at = 0;
    if (is_list)
        json_begin(out, '[');
    do {
        id.size = 0;
        if ((!plain_value_append_item(&id, v, &at) && is_list) || buffer_append(&id, "", 1) < 0)
            break;
        const char *name = event_names_find(names, (const char *)id.data);
        json_put_string(out, name ? name : (const char *)id.data);
    } while (is_list);
    if (is_list)
        json_end(out, ']');
    out->failed |= id.failed;
}

static void put_value_cell(struct buffer *out, const struct change *c, const struct change_value *v,
                           const struct event_names *names)
{
    const struct plain_value value = event_value(c, v);
    if (value.form == PLAIN_PROPERTIES)
        put_exact_properties(out, &value, event_is_report(c->kind));
    else if ((v->kind == VALUE_TEXT || v->kind == VALUE_TEXT_LIST) &&
             column_has_names_for_ids(c->kind))
        put_names_for_ids(out, &value, names);
    else
        put_exact_value(out, &value);
}

static inline void put_number_cell(struct buffer *out, bool is_known, int64_t number)
{
    if (is_known)
        json_put_number(out, number);
    else
        json_put_null(out);
}

static void put_loss_cell(struct buffer *out, const struct port_notification *n)
{
    if (!n->lost_first || n->new_history) {
        json_put_null(out);
        return;
    }
    json_begin(out, '[');
    json_put_number(out, (int64_t)n->lost_first);
    json_put_number(out, (int64_t)n->lost_last);
    json_end(out, ']');
}

static void put_event_cells(struct buffer *of, const struct event *e)
{
    const struct port_notification *n = e->notification;
    const struct change *c = &n->change;
    const enum object_type type = event_object_type(c);
    const bool is_resource = type == OBJECT_RESOURCE,
               is_owned = is_resource || type == OBJECT_GROUP;

    put_text_cell(&of[COLUMN_KIND], event_kind_name(n));
    put_text_cell(&of[COLUMN_NAME], c->name);
    put_text_cell(&of[COLUMN_ID], c->object_id);
    put_text_cell(&of[COLUMN_TYPE], c->type_name);
    put_text_cell(&of[COLUMN_GROUP], is_resource ? event_names_find(e->names, c->parent_id) : "");
    put_text_cell(&of[COLUMN_NODE], is_owned ? event_names_find(e->names, c->node_id) : "");
    put_value_cell(&of[COLUMN_OLD], c, &c->old_value, e->names);
    put_value_cell(&of[COLUMN_NEW], c, &c->new_value, e->names);
    json_put_number(&of[COLUMN_REVISION], (int64_t)c->revision);
    put_number_cell(&of[COLUMN_TIME], c->revision && !c->initial, c->time_ns);
    put_text_cell(&of[COLUMN_REASON],
                  c->kind == CHANGE_NONE ? "" : change_reason_name(c->actor.reason));
    json_put_string_bytes(&of[COLUMN_DETAIL], c->detail_size ? c->detail : "",
                          c->detail_size ? strnlen(c->detail, c->detail_size) : 0);
    put_text_cell(&of[COLUMN_PROGRAM], c->actor.program);
    json_put_flag(&of[COLUMN_INITIAL], c->initial);
    put_loss_cell(&of[COLUMN_LOST], n);
    put_number_cell(&of[COLUMN_UID], c->kind != CHANGE_NONE && event_is_by_local_user(c),
                    c->actor.uid);
    put_text_cell(&of[COLUMN_CLUSTER], e->names->cluster);
    if (c->failure.facts.outcome == FAILURE_ABSENT)
        json_put_null(&of[COLUMN_FAILURE]);
    else
        event_put_failure(&of[COLUMN_FAILURE], c, e->names);
    put_text_cell(&of[COLUMN_SELECTION], n->selection);
    json_put_number(&of[COLUMN_TURN], (int64_t)e->turn);
    json_put_flag(&of[COLUMN_BELATED], c->belated);
}

size_t event_columns_size(const struct event_columns *t)
{
    size_t size = EVENT_COLUMN_COUNT * strlen("[]\n");
    for (size_t i = 0; i < EVENT_COLUMN_COUNT; i++)
        size += t->of[i].size;
    return size;
}

int event_columns_add(struct event_columns *t, const struct event *e, struct buffer *out)
{
    size_t sizes[EVENT_COLUMN_COUNT];
    bool has_failed = false;
    for (size_t i = 0; i < EVENT_COLUMN_COUNT; i++)
        sizes[i] = t->of[i].size;
    put_event_cells(t->of, e);
    for (size_t i = 0; i < EVENT_COLUMN_COUNT; i++)
        has_failed |= t->of[i].failed;
    has_failed |= buffer_reserve(out, event_columns_size(t) + 1) < 0;
    for (size_t i = 0; has_failed && i < EVENT_COLUMN_COUNT; i++) {
        t->of[i].size = sizes[i];
        t->of[i].failed = false;
    }
    return has_failed ? -ENOMEM : 0;
}

void event_columns_append(struct buffer *out, const struct event_columns *t)
{
    for (size_t i = 0; i < EVENT_COLUMN_COUNT; i++) {
        buffer_append(out, "[", 1);
        buffer_append(out, t->of[i].data, t->of[i].size);
        buffer_append(out, "]\n", 2);
    }
}

void event_columns_fini(struct event_columns *t)
{
    for (size_t i = 0; i < EVENT_COLUMN_COUNT; i++)
        buffer_fini(&t->of[i]);
}
