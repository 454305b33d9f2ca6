/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <inttypes.h>

#include "base/map.h"
#include "base/time_property.h"
#include "event/event.h"

/* This file words the values of an event for people. */

/* A shortened value has at most this many bytes. */
#define LONGEST_VALUE 300
#define LONGEST_HEX (32 + strlen("..."))
#define FEW_DEPENDENTS 8
#define TYPE_BINARY 3 /* REG_BINARY */

/* An old or new value in words. */
struct wording {
    struct buffer text;
    bool is_text; /* the text "1" differs from the number 1 */
    size_t longest;
};

static void append_words(struct buffer *out, const char *text)
{
    buffer_append(out, text, strlen(text));
}

static void word_value(struct wording *w, const struct plain_value *v)
{
    w->text.size = 0;
    w->is_text = v->form == PLAIN_TEXT || v->form == PLAIN_BYTES || v->is_large;
    plain_value_append_text(&w->text, v);
}

static bool are_same_words(const struct wording *a, const struct wording *b)
{
    return a->is_text == b->is_text && a->text.size == b->text.size &&
           (a->text.size == 0 || memcmp(a->text.data, b->text.data, a->text.size) == 0);
}

static void append_wording(struct buffer *out, const struct wording *w)
{
    const bool is_cut = w->text.size > w->longest;
    size_t size = is_cut ? w->longest - strlen("...") : w->text.size;
    while (is_cut && size > 0 && (w->text.data[size] & 0xc0) == 0x80) /* within a character */
        size--;
    buffer_append(out, w->text.data, size);
    if (is_cut)
        append_words(out, "...");
}

/* ---- properties ---- */

/* Finds the property with the name of `wanted`. Both lists of a change mostly have the same order,
 * so the search begins where the last one has ended. */
static bool find_listed_property(struct reader *list, const struct listed_property *wanted,
                                 struct listed_property *ret)
{
    struct reader r = *list;
    for (int round = 0; round < 2; round++, r = reader_over(list->data, list->size)) {
        while (property_list_next(&r, ret)) {
            if (ret->name_size != wanted->name_size ||
                memcmp(ret->name, wanted->name, ret->name_size) != 0)
                continue;
            *list = r;
            return true;
        }
    }
    return false;
}

/* `p` is NULL if the property is absent. */
static void word_property(struct wording *w, const struct listed_property *p, bool is_common)
{
    const struct plain_value v = p ? plain_value_of_property(p) : (struct plain_value){0};
    if (!is_common || v.form != PLAIN_NUMBER || v.is_large) {
        word_value(w, &v);
        return;
    }
    const struct plain_value name = plain_value_of_name(p);
    char text[COMMON_NUMBER_SIZE];
    word_value(w, &name);
    if (buffer_append_zero(&w->text, 1) < 0)
        return;
    common_number_format((char *)w->text.data, (uint64_t)v.number, text);
    w->text.size = 0;
    w->is_text = false;
    append_words(&w->text, text);
}

/* Appends "Address: 10.0.0.1 → 10.0.0.2; ". Equal values mean that the event hides a secret. */
static void append_property_change(struct buffer *out, const struct change *c,
                                   const struct listed_property *before,
                                   const struct listed_property *after, struct wording w[2])
{
    const struct listed_property *either = before ? before : after;
    const struct plain_value name = plain_value_of_name(either);
    const bool is_common = strstr(change_kind_info(c->kind)->json, ".common-property");
    word_property(&w[0], before, is_common);
    word_property(&w[1], after, is_common);
    plain_value_append_text(out, &name);
    append_words(out, ": ");
    if (before && after && are_same_words(&w[0], &w[1])) {
        append_words(out, "(secret); ");
        return;
    }
    /* This property is a sentence, and the previous one is of no interest. */
    if (w[0].text.size > 0 && !event_fact_has_name(either, "ResourceSpecificStatus")) {
        append_wording(out, &w[0]);
        append_words(out, w[1].text.size > 0 ? " → " : " → \"\"");
    }
    append_wording(out, &w[1]);
    append_words(out, "; ");
}

static void append_property_changes(struct buffer *out, const struct change *c, struct wording w[2])
{
    const struct reader from = reader_over(c->old_value.data, c->old_value.size),
                        to = reader_over(c->new_value.data, c->new_value.size);
    const size_t start = out->size;
    struct listed_property p, other;
    for (struct reader each = from, others = to; property_list_next(&each, &p);)
        append_property_change(out, c, &p,
                               find_listed_property(&others, &p, &other) ? &other : NULL, w);
    for (struct reader each = to, others = from; property_list_next(&each, &p);)
        if (!find_listed_property(&others, &p, &other))
            append_property_change(out, c, NULL, &p, w);
    if (out->size > start && !buffer_failed(out))
        out->size -= strlen("; ");
}

/* ---- ids ---- */

/* Splits a value into its ids, which are the keys of the result. Returns NULL without memory. */
static struct map *split_into_ids(const struct plain_value *v)
{
    _cleanup_(map_destroyp) struct map *ids = map_create();
    _cleanup_(buffer_fini) struct buffer id = {0};
    const bool has_ids = v->form == PLAIN_TEXT || v->form == PLAIN_TEXTS;
    for (size_t at = 0; ids && has_ids && plain_value_append_item(&id, v, &at); id.size = 0)
        if (buffer_append_zero(&id, 1) < 0 || map_put(ids, (char *)id.data, ids) == -ENOMEM)
            return NULL;
    return buffer_failed(&id) ? NULL : TAKE_PTR(ids);
}

/* An unknown id stays. */
static void append_name_of_id(struct buffer *out, const struct event_names *names, const char *id)
{
    const char *name = event_names_find(names, id);
    append_words(out, name ? name : id);
}

/* Words ids as names. Of more than `max`, those come first that `others` lacks, the last one
 * foremost. */
static void word_ids(struct wording *w, const struct map *ids, const struct map *others, size_t max,
                     const struct event_names *names)
{
    const bool is_long = map_count(ids) > max;
    _cleanup_free_ const char **order = calloc(map_count(ids) + 1, sizeof(*order));
    size_t changed = 0, count = 0;
    w->is_text = true;
    w->text.failed |= !order;
    if (!order)
        return;
    for (const struct map_entry *e = map_first(ids); is_long && e; e = map_next(ids, e))
        changed += !map_get(others, e->key);
    count = changed;
    for (const struct map_entry *e = map_first(ids); e; e = map_next(ids, e))
        order[is_long && !map_get(others, e->key) ? --changed : count++] = e->key;
    for (size_t i = 0; i < MIN(count, max); i++) {
        INVARIANT(order[i]);
        append_words(&w->text, i > 0 ? ", " : "");
        append_name_of_id(&w->text, names, order[i]);
    }
    if (is_long)
        buffer_printf(&w->text, " and %zu more", count - max);
}

static void word_both_ids(struct wording w[2], const struct plain_value v[2], const struct event *e)
{
    _cleanup_(map_destroyp) struct map *before = split_into_ids(&v[0]),
                                       *after = split_into_ids(&v[1]);
    /* Lists of nodes are short, and their order can matter. */
    const size_t max =
        e->notification->change.kind == CHANGE_RESOURCE_DEPENDENTS ? FEW_DEPENDENTS : SIZE_MAX;
    w->text.failed |= !before || !after;
    if (!before || !after)
        return;
    word_ids(&w[0], before, after, max, e->names);
    word_ids(&w[1], after, before, max, e->names);
}

/* ---- events ---- */

/* Appends "old → new", "was old", "new" or "Online on node2". */
static void append_value_change(struct buffer *out, const struct event *e,
                                const struct plain_value v[2], struct wording w[2])
{
    const struct change *c = &e->notification->change;
    if (event_type_of_ids(c->kind) != OBJECT_NONE) {
        word_both_ids(w, v, e);
    } else {
        word_value(&w[0], &v[0]);
        word_value(&w[1], &v[1]);
    }
    const bool has_old = w[0].text.size > 0, has_new = w[1].text.size > 0;
    if (event_changes_state(c->kind) && are_same_words(&w[0], &w[1])) {
        append_wording(out, &w[1]);
        append_words(out, *c->node_id ? " on " : "");
        append_name_of_id(out, e->names, c->node_id);
    } else if (has_old && are_same_words(&w[0], &w[1])) {
        append_wording(out, &w[1]);
        append_words(out, " (secret)");
    } else {
        append_words(out, has_old && !has_new ? "was " : "");
        append_wording(out, &w[0]);
        append_words(out, has_old && has_new ? " → " : "");
        append_wording(out, &w[1]);
    }
}

static size_t longest_wording_of(const struct change_value *v, bool shortens)
{
    const bool is_binary =
        v->kind == VALUE_BYTES || (v->kind == VALUE_REGISTRY && v->number == TYPE_BINARY);
    return !shortens ? SIZE_MAX : is_binary ? LONGEST_HEX : LONGEST_VALUE;
}

static void append_event_values(struct buffer *out, const struct event *e, bool shortens)
{
    const struct change *c = &e->notification->change;
    const struct plain_value v[] = {event_value(c, &c->old_value), event_value(c, &c->new_value)};
    struct wording w[] = {{.longest = longest_wording_of(&c->old_value, shortens)},
                          {.longest = longest_wording_of(&c->new_value, shortens)}};
    if (v[1].form == PLAIN_PROPERTIES && (v[0].form == PLAIN_PROPERTIES || c->initial))
        append_property_changes(out, c, w);
    else
        append_value_change(out, e, v, w);
    out->failed |= w[0].text.failed || w[1].text.failed;
    buffer_fini(&w[0].text);
    buffer_fini(&w[1].text);
}

/* Appends the id that `clusport why` takes. */
static void append_incident_ids(struct buffer *out, const struct change_value *facts)
{
    struct reader list =
        reader_over(facts->data, facts->kind == VALUE_PROPERTIES ? facts->size : 0);
    int64_t id = 0, earlier = 0;
    for (struct listed_property p; property_list_next(&list, &p);) {
        if (event_fact_has_name(&p, "id"))
            id = plain_value_of_property(&p).number;
        else if (event_fact_has_name(&p, "supersedes"))
            earlier = plain_value_of_property(&p).number;
    }
    if (earlier > 0)
        buffer_printf(out, " [incident %" PRId64 ", supersedes %" PRId64 "]", id, earlier);
    else if (id > 0)
        buffer_printf(out, " [incident %" PRId64 "]", id);
}

void event_append_text(struct buffer *out, const struct event *e, bool shortens)
{
    const struct port_notification *n = e->notification;
    const struct change *c = &n->change;
    const size_t detail_size = c->detail_size ? strnlen(c->detail, c->detail_size) : 0;
    if (*e->history) {
        buffer_printf(out, "the cluster's state was replaced; events continue in the history %s",
                      e->history);
    } else if (n->lost_first) {
        buffer_printf(out, "%" PRIu64 " changes could not be kept: %" PRIu64 " to %" PRIu64,
                      n->lost_last - n->lost_first + 1, n->lost_first, n->lost_last);
    } else if (event_is_report(c->kind)) {
        buffer_append(out, c->detail, detail_size);
        append_incident_ids(out, &c->new_value);
    } else {
        append_event_values(out, e, shortens);
        append_words(out, detail_size > 0 ? ": " : "");
        buffer_append(out, c->detail, detail_size);
        append_words(out, c->belated && detail_size == 0 ? ": found afterwards" : "");
    }
}
