/* SPDX-License-Identifier: MIT */
#include <string.h>

#include "base/macro.h"
#include "base/text.h"
#include "model/disk.h"
#include "service/pipeline_internal.h"

/* This file keeps the feed's proofs, by which the library answers without a call: feed.h.
 *
 * It relies on no event, because a leader of another release may have none for some change. It
 * remembers what the events have told of each resource, and compares that with the model after each
 * transaction. If one resource differs, no earlier event counts any more. */

struct told_resource {
    const char *type; /* behind the name */
    char name[];
};

void pipeline_forget_told(struct pipeline *p)
{
    struct map *told = TAKE_PTR(p->proof.told);
    for (struct map_entry *e = told ? map_first(told) : NULL; e; e = map_next(told, e))
        free(e->value);
    map_destroy(told);
}

static void disown_told_events(struct pipeline *p)
{
    pipeline_forget_told(p);
    feed_set_names_revision(p->writer, p->proof.told_revision + 1);
}

static bool is_resource_as_told(const struct model *m, const char *id, const char *name,
                                const char *type)
{
    const struct resource *r = (const struct resource *)model_object(m, OBJECT_RESOURCE, id);
    return r && strcmp(r->o.name, name) == 0 &&
           strcmp(resource_shown_type(m, r)->o.name, type) == 0;
}

static bool shows_physical_disks(const struct model *m)
{
    return model_cluster(m) && selects_physical_disk(&model_cluster(m)->o);
}

/* The shown type of a resource depends on its own row, on the types, and on one property of the
 * cluster, whose row changes often. */
static bool does_row_contradict(const struct pipeline *p, enum object_type type, const char *key)
{
    if (type == OBJECT_CLUSTER)
        return shows_physical_disks(p->model) != p->proof.shows_physical_disks;
    if (type != OBJECT_RESOURCE)
        return type == OBJECT_RESOURCE_TYPE;
    const struct told_resource *told = map_get(p->proof.told, key);
    return told && !is_resource_as_told(p->model, key, told->name, told->type);
}

void pipeline_prove_row(struct pipeline *p, enum object_type type, const char *key)
{
    if (p->proof.told && does_row_contradict(p, type, key))
        disown_told_events(p);
}

/* Returns false if out of memory. */
static bool remember_told_resource(struct pipeline *p, const struct change *c)
{
    if (!p->proof.told) {
        p->proof.told = map_create();
        p->proof.shows_physical_disks = shows_physical_disks(p->model);
    }
    if (!p->proof.told || map_get(p->proof.told, c->object_id))
        return p->proof.told;
    const size_t name_size = strlen(c->name) + 1, type_size = strlen(c->type_name) + 1;
    struct told_resource *told = malloc(sizeof(*told) + name_size + type_size);
    if (!told || map_put(p->proof.told, c->object_id, told) < 0) {
        free(told);
        return false;
    }
    told->type = memcpy(mempcpy(told->name, c->name, name_size), c->type_name, type_size);
    return true;
}

void pipeline_prove_changes(struct pipeline *p, const struct buffer *changes)
{
    feed_move_version(p->writer);
    for (size_t at = 0; at < changes->size; at += change_size(changes->data + at)) {
        const uint8_t *record = changes->data + at;
        struct change c;
        if (change_kinds[change_peek_kind(record)].object != OBJECT_RESOURCE)
            continue;
        p->proof.told_revision = MAX(p->proof.told_revision, change_peek_revision(record));
        if (change_decode(record, changes->size - at, &c) < 0 ||
            !is_resource_as_told(p->model, c.object_id, c.name, c.type_name) ||
            !remember_told_resource(p, &c))
            disown_told_events(p);
    }
}

void pipeline_begin_proofs(struct pipeline *p)
{
    const uint64_t last = MAX(model_revision(p->model), feed_head_revision(p->feed));
    p->proof.told_revision = MAX(p->proof.told_revision, last);
    disown_told_events(p);
    feed_move_version(p->writer);
}

void pipeline_replace_model(struct pipeline *p, struct model *fresh)
{
    model_destroy(p->model);
    p->model = fresh;
    pipeline_begin_proofs(p);
}

void pipeline_vouch(struct pipeline *p)
{
    const bool has_true_model = (p->phase == PHASE_RUNNING || p->phase == PHASE_FOLLOWING) &&
                                !p->is_stale && !p->durable_copy;
    feed_vouch(p->writer,
               has_true_model && pipeline_has_present_states(p) && !pipeline_was_frozen(p));
}
