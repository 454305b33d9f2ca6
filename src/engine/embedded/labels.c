/* SPDX-License-Identifier: MIT */
#include <errno.h>

#include "agent/source.h"
#include "base/json_text.h"
#include "engine/embedded/internal.h"
#include "model/reconfiguration.h"

/* A type without declared properties passes all of them to its agent. This file tells the model
 * which of them a stock agent does not read, so that they need no restart, as on Pacemaker. */

static int learn_labels_among(const struct embedded *m, const struct resource *r,
                              const struct property_table *properties)
{
    const char *text = r->resource_type->definition;
    _cleanup_(stock_source_fini) struct stock_source source = {};
    json_auto_t *definition = NULL;
    if (!r->may_run || properties->count == 0 || r->resource_type->schema.count > 0)
        return 0;
    int e = json_text_parse(text, strlen(text), NULL, &definition);
    if (e == 0)
        e = stock_source_read(&m->agents, definition, &source);
    for (size_t i = 0; i < properties->count && e == 0; i++) {
        const struct property *stored = property_find(&r->o.private_, properties->items[i].name);
        const char *name = stored ? stored->name : properties->items[i].name; /* its case stays */
        e = model_note_label(r, name, stock_source_ignores(&source, definition, name));
    }
    return e == -ENOMEM ? e : 0;
}

int labels_learn_from_command(const struct embedded *m, const struct resource *r,
                              const struct model_command *set)
{
    _cleanup_(property_table_fini) struct property_table changes = {};
    const int e = property_list_decode(set->data, set->size, &changes);
    return e == 0 ? learn_labels_among(m, r, &changes) : e == -ENOMEM ? e : 0;
}

int labels_learn_from_model(const struct embedded *m)
{
    const struct map *all = model_objects(m->options->model, OBJECT_RESOURCE);
    for (const struct map_entry *e = map_first(all); e; e = map_next(all, e)) {
        const struct resource *r = e->value;
        if (r->has_unapplied && (learn_labels_among(m, r, &r->o.private_) < 0 ||
                                 learn_labels_among(m, r, &r->started_with) < 0))
            return -ENOMEM;
    }
    return 0;
}
