/* SPDX-License-Identifier: MIT */
#include "engine/pacemaker/pushed_model.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/macro.h"
#include "base/map.h"
#include "engine/pacemaker/mirror.h"
#include "engine/pacemaker/properties.h"
#include "model/disk.h"
#include "model/forecast.h"

static void form_pushed_cluster(struct model *m, const struct model *real)
{
    const struct map *types = model_objects(real, OBJECT_RESOURCE_TYPE);
    properties_apply_reported(
        m, &(struct model_command){.kind = COMMAND_FORM_CLUSTER,
                                   .new_id = model_cluster(real)->o.id,
                                   .name = model_cluster(real)->o.name,
                                   .number = FORM_AS_MIRROR | FORM_SHOWING_DISKS});
    for (struct map_entry *e = map_first(types); model_cluster(m) && e; e = map_next(types, e)) {
        const struct resource_type *t = e->value;
        properties_apply_reported(m, &(struct model_command){.kind = COMMAND_DEFINE_TYPE,
                                                             .data = t->definition,
                                                             .size = strlen(t->definition)});
    }
}

/* The guard for replicas reads the journal's record of primaries and lag. */
static int record_pushed_forecast(struct model *m, const struct model *real, const json_t *forecast)
{
    json_auto_t *memory = NULL;
    if (forecast_read_memory(real, &memory) < 0)
        return -ENOMEM;
    json_auto_t *report = json_pack("{s:s, s:O*, s:O*, s:O*}", "state", "current", "memory", memory,
                                    "groups", json_object_get(forecast, "groups"), "warnings",
                                    json_object_get(forecast, "warnings"));
    if (!report)
        return -ENOMEM;
    forecast_record_report(m, "", report);
    return 0;
}

static bool has_same_parameters(const struct property_table *a, const struct property_table *b)
{
    for (size_t i = 0; i < a->count; i++) {
        const struct property *other = property_find(b, a->items[i].name);
        if (strncmp(a->items[i].name, SETTING, strlen(SETTING)) != 0 &&
            !(other && property_equal(other, &a->items[i])))
            return false;
    }
    return true;
}

/* Encodes the list that turns the properties `from` into `to`. */
static int encode_property_change(const struct property_table *from,
                                  const struct property_table *to, struct buffer *out)
{
    _cleanup_(property_table_fini) struct property_table all = {};
    int e = 0;
    for (size_t i = 0; i < from->count && e == 0; i++)
        e = property_set(
            &all,
            &(struct property){.name = from->items[i].name, .format = PROPERTY_BINARY, .data = ""});
    for (size_t i = 0; i < to->count && e == 0; i++)
        e = property_set(&all, &to->items[i]);
    return e < 0 ? e : property_list_encode(&all, out);
}

/* Turns the file's parameters into an edit, and gives the resource its present ones. */
static int take_back_parameters(struct pushed_model *p, const struct resource *r,
                                const struct resource *was)
{
    _cleanup_(buffer_fini) struct buffer there = {}, back = {};
    if (has_same_parameters(&r->o.private_, &was->o.private_) &&
        has_same_parameters(&was->o.private_, &r->o.private_))
        return 0;
    if (encode_property_change(&was->o.private_, &r->o.private_, &there) < 0 ||
        encode_property_change(&r->o.private_, &was->o.private_, &back) < 0 ||
        list_append(&p->lists, there.data) < 0)
        return -ENOMEM;
    p->possible.edits[p->possible.edit_count++] =
        (struct resource_edit){.resource = r, .data = there.data, .size = there.size};
    there = (struct buffer){};
    properties_apply_reported(p->model,
                              &(struct model_command){.kind = COMMAND_SET_PRIVATE_PROPERTIES,
                                                      .object_type = OBJECT_RESOURCE,
                                                      .object_id = r->o.id,
                                                      .data = back.data,
                                                      .size = back.size});
    return 0;
}

/* `was` is the resource in the real cluster, or NULL. */
static int take_back_resource(struct pushed_model *p, const struct resource *r,
                              const struct resource *was)
{
    if (r->want_online && !(was && was->want_online)) {
        if (list_append(&p->possible.starts, (void *)r) < 0)
            return -ENOMEM;
        properties_show_wanted(p->model, &r->o, false);
    }
    if (!was)
        return 0;
    if (strcmp(was->group->o.id, r->group->o.id) != 0)
        p->possible.edits[p->possible.edit_count++] =
            (struct resource_edit){.resource = r, .group = r->group};
    return take_back_parameters(p, r, was);
}

static int take_back_changes(struct pushed_model *p, const struct model *real)
{
    const struct map *all = model_objects(p->model, OBJECT_RESOURCE);
    p->possible.edits = calloc(2 * map_count(all) + 1, sizeof(*p->possible.edits));
    int e = p->possible.edits ? 0 : -ENOMEM;
    for (struct map_entry *i = map_first(all); i && e == 0; i = map_next(all, i)) {
        const struct resource *r = i->value;
        e = take_back_resource(
            p, r, (const struct resource *)model_object(real, OBJECT_RESOURCE, r->o.id));
    }
    return e;
}

static int add_scheduled_disks(struct pushed_model *p, const struct effects *effects)
{
    for (size_t i = 0; i < effects->count; i++) {
        const struct effect *each = &effects->items[i];
        const struct resource *r = model_resource(p->model, each->resource);
        struct pointer_list *list =
            each->action == ACTION_START ? &p->possible.starts : &p->possible.interrupted;
        if (r && resource_is_mount(r) && each->to && !each->happens_anyway &&
            list_append_once(list, (void *)r) < 0)
            return -ENOMEM;
    }
    return 0;
}

int pushed_model_init(struct pushed_model *p, const struct model *real, const json_t *result,
                      const struct effects *effects)
{
    _cleanup_(model_output_fini) struct model_output out = {};
    *p = (struct pushed_model){.model = model_create(), .possible.reach = REACH_ADJUSTS};
    if (!p->model)
        return -ENOMEM;
    model_report_group_states(p->model);
    model_begin(p->model, clock_now_ns(CLOCK_REALTIME),
                &(struct change_actor){.reason = REASON_ENGINE}, &out);
    form_pushed_cluster(p->model, real);
    int e = model_cluster(p->model) ? 0 : -ENOMEM;
    if (e == 0) {
        mirror_apply(p->model, json_object_get(result, "state"));
        e = record_pushed_forecast(p->model, real, json_object_get(result, "forecast"));
    }
    if (e == 0)
        e = take_back_changes(p, real);
    if (model_end(p->model) < 0 || e < 0)
        return -ENOMEM;
    return add_scheduled_disks(p, effects);
}

void pushed_model_fini(struct pushed_model *p)
{
    for (size_t i = 0; i < p->lists.count; i++)
        free(p->lists.items[i]);
    list_fini(&p->lists);
    possible_effects_fini(&p->possible);
    if (p->model)
        model_destroy(p->model);
}
