/* SPDX-License-Identifier: MIT */
#include "change/effects.h"

#include <errno.h>
#include <stdlib.h>

#include "base/json_read.h"
#include "base/json_text.h"
#include "base/json_write.h"
#include "base/text.h"

#define MAX_NAMED 10 /* a dry run lists the others */

static const char *const action_names[] = {
    [ACTION_START] = "start",     [ACTION_STOP] = "stop",       [ACTION_MOVE] = "move",
    [ACTION_RESTART] = "restart", [ACTION_PROMOTE] = "promote", [ACTION_DEMOTE] = "demote"};

#define REPLICA_TEXTS(r) &(r).resource, &(r).old_data, &(r).lagging_node, &(r).spare_node
#define EFFECT_TEXTS(e)                                                                            \
    {&(e).resource,                                                                                \
     &(e).group,                                                                                   \
     &(e).from,                                                                                    \
     &(e).to,                                                                                      \
     &(e).disk,                                                                                    \
     &(e).awaited_disk,                                                                            \
     &(e).unit,                                                                                    \
     &(e).unchecked,                                                                               \
     &(e).last_primary,                                                                            \
     REPLICA_TEXTS((e).replica),                                                                   \
     REPLICA_TEXTS((e).successor)}

int effects_add(struct effects *all, struct effect e)
{
    const char **const texts[] = EFFECT_TEXTS(e);
    if (all->count == all->capacity) {
        const size_t capacity = MAX(2 * all->capacity, (size_t)8);
        struct effect *items = reallocarray(all->items, capacity, sizeof(e));
        if (!items)
            return -ENOMEM;
        all->items = items;
        all->capacity = capacity;
    }
    int r = 0;
    for (size_t i = 0; i < ARRAY_SIZE(texts); i++)
        if (*texts[i] && !(*texts[i] = strdup(*texts[i])))
            r = -ENOMEM;
    all->items[all->count++] = e;
    return r;
}

int effects_add_warning(struct effects *all, const char *warning)
{
    if (!warning)
        return 0;
    char *both = all->warning ? text_format("%s; %s", all->warning, warning) : strdup(warning);
    if (!both)
        return -ENOMEM;
    free(all->warning);
    all->warning = both;
    return 0;
}

int effects_copy(const struct effects *all, struct effects *ret)
{
    *ret = (struct effects){.cleanups = json_incref(all->cleanups),
                            .awaited = json_incref(all->awaited),
                            .is_unchanged = all->is_unchanged,
                            .configuration = all->configuration};
    int r = effects_add_warning(ret, all->warning);
    for (size_t i = 0; i < all->count && r == 0; i++)
        r = effects_add(ret, all->items[i]);
    return r;
}

void effects_fini(struct effects *all)
{
    for (size_t i = 0; i < all->count; i++) {
        const char **const texts[] = EFFECT_TEXTS(all->items[i]);
        for (size_t k = 0; k < ARRAY_SIZE(texts); k++)
            free((char *)*texts[k]);
    }
    free(all->items);
    free(all->warning);
    json_decref(all->cleanups);
    json_decref(all->awaited);
    *all = (struct effects){};
}

/* ---- JSON ---- */

static struct old_replica read_old_replica(const json_t *o)
{
    if (!json_text_or_null(o, "old_data"))
        return (struct old_replica){};
    return (struct old_replica){.resource = json_text_field(o, "resource"),
                                .old_data = json_text_field(o, "old_data"),
                                .lagging_node = json_text_or_null(o, "lagging_node"),
                                .spare_node = json_text_or_null(o, "spare_node"),
                                .lacks_peer = json_is_true(json_object_get(o, "lacks_peer"))};
}

static int read_effect(const json_t *o, struct effects *ret)
{
    size_t action = 0;
    while (strcmp(action_names[action], json_text_field(o, "action")) != 0)
        if (++action == ARRAY_SIZE(action_names))
            return 0;
    return effects_add(
        ret, (struct effect){.action = (enum effect_action)action,
                             .resource = json_text_field(o, "resource"),
                             .group = json_text_field(o, "group"),
                             .from = json_text_or_null(o, "from"),
                             .to = json_text_or_null(o, "to"),
                             .is_unasked = json_is_true(json_object_get(o, "unasked")),
                             .happens_anyway = json_is_true(json_object_get(o, "anyway")),
                             .disk = json_text_or_null(o, "disk"),
                             .unit = json_text_or_null(o, "unit"),
                             .unchecked = json_text_or_null(o, "unchecked"),
                             .last_primary = json_text_or_null(o, "last_primary"),
                             .replica = read_old_replica(o),
                             .successor = read_old_replica(json_object_get(o, "old_successor"))});
}

int effects_from_json(const json_t *preview, struct effects *ret)
{
    const json_t *actions = json_object_get(preview, "actions");
    *ret = (struct effects){.cleanups = json_incref(json_object_get(preview, "cleanups")),
                            .awaited = json_incref(json_object_get(preview, "awaited")),
                            .is_unchanged = json_is_true(json_object_get(preview, "unchanged")),
                            .configuration =
                                json_integer_value(json_object_get(preview, "configuration"))};
    int r = effects_add_warning(ret, json_text_or_null(preview, "warning"));
    for (size_t i = 0; i < json_array_size(actions) && r == 0; i++)
        r = read_effect(json_array_get(actions, i), ret);
    return r;
}

static void put_effect_text(struct buffer *out, const char *key, const char *text)
{
    json_key(out, key);
    json_put_string(out, text);
}

static void put_optional_effect_text(struct buffer *out, const char *key, const char *text)
{
    if (text)
        put_effect_text(out, key, text);
}

static void put_optional_value(struct buffer *out, const char *key, const json_t *value)
{
    if (!value)
        return;
    json_key(out, key);
    json_put_value(out, value);
}

static void put_old_replica(struct buffer *out, const struct old_replica *r)
{
    put_optional_effect_text(out, "old_data", r->old_data);
    put_optional_effect_text(out, "lagging_node", r->lagging_node);
    put_optional_effect_text(out, "spare_node", r->spare_node);
}

static void put_effect(struct buffer *out, const struct effect *e)
{
    json_begin(out, '{');
    put_effect_text(out, "action", action_names[e->action]);
    put_effect_text(out, "resource", e->resource);
    put_effect_text(out, "group", e->group);
    put_effect_text(out, "from", e->from);
    put_effect_text(out, "to", e->to);
    json_key(out, "unasked");
    json_put_flag(out, e->is_unasked);
    put_optional_effect_text(out, "disk", e->disk);
    put_optional_effect_text(out, "unit", e->unit);
    put_optional_effect_text(out, "unchecked", e->unchecked);
    put_old_replica(out, &e->replica);
    put_optional_effect_text(out, "last_primary", e->last_primary);
    if (e->successor.old_data) {
        json_key(out, "old_successor");
        json_begin(out, '{');
        put_effect_text(out, "resource", e->successor.resource);
        put_old_replica(out, &e->successor);
        json_end(out, '}');
    }
    json_end(out, '}');
}

int effects_to_json(const struct effects *all, uint32_t code, const char *refusal,
                    struct buffer *out)
{
    json_begin(out, '{');
    json_key(out, "actions");
    json_begin(out, '[');
    for (size_t i = 0; i < all->count; i++)
        if (!all->items[i].happens_anyway)
            put_effect(out, &all->items[i]);
    json_end(out, ']');
    put_optional_value(out, "cleanups", all->cleanups);
    put_optional_effect_text(out, "warning", all->warning);
    put_optional_value(out, "awaited", all->awaited);
    if (all->is_unchanged)
        put_optional_value(out, "unchanged", json_true());
    if (code) {
        json_key(out, "refusal");
        json_begin(out, '{');
        json_key(out, "code");
        json_put_number(out, code);
        put_effect_text(out, "reason", refusal);
        json_end(out, '}');
    }
    json_end(out, '}');
    return buffer_failed(out) ? -ENOMEM : 0;
}

/* ---- side effects ---- */

const struct old_replica *effect_find_old_replica(const struct effect *e)
{
    if (e->replica.old_data)
        return &e->replica;
    return e->successor.old_data ? &e->successor : NULL;
}

static bool is_side_effect(const struct effect *e, bool minds_old_data)
{
    if (e->replica.old_data)
        return e->is_unasked && minds_old_data;
    return e->is_unasked || (e->successor.old_data && minds_old_data);
}

static void describe_side_effect(const struct effect *e, struct buffer *out)
{
    if (e->disk)
        buffer_printf(out, "take the disk '%s' from under '%s' of group '%s'", e->disk, e->resource,
                      e->group);
    else if (e->successor.old_data)
        buffer_printf(out, "demote '%s' of group '%s' while '%s' has old data", e->resource,
                      e->group, e->successor.resource);
    else
        buffer_printf(out, "%s '%s' of group '%s'%s", action_names[e->action], e->resource,
                      e->group, e->replica.old_data ? " with old data" : "");
}

char *effects_describe_side_effects(const struct effects *all, bool minds_old_data)
{
    _cleanup_(buffer_fini) struct buffer text = {};
    size_t count = 0;
    for (size_t i = 0; i < all->count; i++) {
        if (!is_side_effect(&all->items[i], minds_old_data) || ++count > MAX_NAMED)
            continue;
        buffer_printf(&text, "%s", count > 1 ? ", " : "");
        describe_side_effect(&all->items[i], &text);
    }
    if (count > MAX_NAMED)
        buffer_printf(&text, ", and %zu more", count - MAX_NAMED);
    return buffer_append(&text, "", 1) < 0 ? NULL : (char *)buffer_take(&text, &(size_t){0});
}
