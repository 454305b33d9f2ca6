/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/error.h"
#include "base/json_read.h"
#include "engine/pacemaker/internal.h"
#include "model/shown_state.h"

/* Shows what a request starts or stops as pending, from the answer on. The model ends that with
 * each object's result. Some never get one, so it also ends when Pacemaker has nothing to do for
 * them. A change of parameters shows in no state, and lasts until then too, or until a stop. */

static void ask_whether_idle(struct pacemaker *p)
{
    json_t *command = json_pack("{s:s, s:I}", "command", "await-idle", "question",
                                (json_int_t)++p->idle_question);
    if (send_adapter_command(p, command) == -ENOMEM)
        model_fail(p->options->model);
}

/* Returns the group or resource that a command starts or stops, or NULL. */
static const struct object *find_switched_object(const struct model *m,
                                                 const struct model_command *in)
{
    switch (in->kind) {
    case COMMAND_ONLINE_GROUP:
    case COMMAND_OFFLINE_GROUP:
        return model_object(m, OBJECT_GROUP, in->object_id);
    case COMMAND_ONLINE_RESOURCE:
    case COMMAND_OFFLINE_RESOURCE:
    case COMMAND_RESTART_RESOURCE:
        return model_object(m, OBJECT_RESOURCE, in->object_id);
    default:
        return NULL;
    }
}

/* Returns whether the object was not awaited before, and is now. */
static bool await_object(struct pacemaker *p, const struct object *o)
{
    if (o->is_awaited || object_has_result(o) || map_get(p->parked, o->id))
        return false;
    model_record_awaited(p->options->model, o, true);
    return true;
}

static bool await_resources(struct pacemaker *p, const struct pointer_list *resources)
{
    bool has_new = false;
    for (size_t i = 0; i < resources->count; i++)
        has_new |= await_object(p, resources->items[i]);
    return has_new;
}

static bool await_switched_objects(struct pacemaker *p, const struct object *o,
                                   enum command_kind kind)
{
    if (o->type == OBJECT_GROUP) {
        const struct group *g = (const struct group *)o;
        return group_may_be_clone(g) ? await_object(p, o) : await_resources(p, &g->resources);
    }
    _cleanup_(list_fini) struct pointer_list together = {0};
    if (dependency_closure((const struct resource *)o,
                           kind == COMMAND_ONLINE_RESOURCE ? PROVIDERS : DEPENDENTS, &together) < 0)
        model_fail(p->options->model);
    return await_resources(p, &together);
}

static bool is_anything_awaited_in(const struct object *o)
{
    const struct group *g = o->type == OBJECT_GROUP ? (const struct group *)o : NULL;
    for (size_t i = 0; g && i < g->resources.count; i++)
        if (is_anything_awaited_in(g->resources.items[i]))
            return true;
    return o->is_awaited;
}

/* The adapter takes a resource for stopped that Pacemaker has yet to probe. */
static bool may_run_unprobed(const struct object *o)
{
    const struct group *g = o->type == OBJECT_GROUP ? (const struct group *)o : NULL;
    for (size_t i = 0; g && i < g->resources.count; i++)
        if (may_run_unprobed(g->resources.items[i]))
            return true;
    return !g && ((const struct resource *)o)->is_unprobed;
}

uint32_t awaited_take_answer(struct pacemaker *p, const struct model_command *in, uint32_t code)
{
    const struct object *o = find_switched_object(p->options->model, in);
    struct model_output out = {0};
    if (!o || p->model_is_broken)
        return code;
    /* The request has reversed an earlier one, whose operation may be on its way. */
    if (code == ERR_SUCCESS && is_anything_awaited_in(o))
        return ERR_IO_PENDING;
    if (code == ERR_SUCCESS && may_run_unprobed(o))
        code = ERR_IO_PENDING;
    if (code != ERR_IO_PENDING)
        return code;
    pacemaker_begin(p, &in->actor, &out);
    if (await_switched_objects(p, o, in->kind))
        ask_whether_idle(p);
    model_show_group_states(p->options->model);
    pacemaker_end(p, &out);
    return code;
}

/* Marks each settling resource as this leader's. Returns whether one is new to it. */
static bool adopt_settling_resources(struct pacemaker *p, bool is_whole)
{
    struct model *m = p->options->model;
    const struct node *own = model_node(m, p->options->node_name);
    const uint32_t leader = own ? (uint32_t)strtoul(own->o.id, NULL, 10) : UINT32_MAX;
    const struct map *resources = model_objects(m, OBJECT_RESOURCE);
    bool has_new = false;
    for (const struct map_entry *e = map_first(resources); e; e = map_next(resources, e)) {
        const struct object *o = e->value;
        const uint32_t under = model_settles_under(m, o->id);
        if (under && (is_whole || under == UINT32_MAX)) {
            model_record_settling(m, o->id, leader);
            has_new = true;
        }
    }
    return has_new;
}

/* Pacemaker has learnt of the new parameters before the result of a later stop, so the next start
 * has them, and the state tells the rest. But a failure that is still shown may be an old one, the
 * stop may end a migration, and an instance of a clone may have yet to be promoted. */
void awaited_take_stops(struct pacemaker *p, const json_t *report)
{
    struct model *m = p->options->model;
    const json_t *o;
    size_t i;
    json_array_foreach (json_object_get(report, "operations"), i, o) {
        const struct resource *r = model_resource(m, json_text_field(o, "resource"));
        if (!r || r->is_instance || r->o.state == RESOURCE_FAILED || resource_is_serving(r) ||
            strcmp(json_text_field(o, "kind"), "stop") != 0)
            continue;
        if (model_settles_under(m, r->o.id) != UINT32_MAX) /* this report has the change too */
            model_record_settling(m, r->o.id, 0);
    }
}

void awaited_resume(struct pacemaker *p, bool is_whole)
{
    const struct map *groups = model_objects(p->options->model, OBJECT_GROUP);
    bool must_ask = adopt_settling_resources(p, is_whole);
    for (const struct map_entry *e = map_first(groups); e && is_whole; e = map_next(groups, e))
        must_ask |= is_anything_awaited_in(e->value);
    if (must_ask)
        ask_whether_idle(p);
}

static bool is_reported_busy(const json_t *line, const struct object *o)
{
    return json_object_get(json_object_get(line, "objects"), o->id);
}

/* The resource of a note may be gone. */
static void end_settling(struct model *m, const json_t *line)
{
    const struct map *notes = model_notes(m);
    for (const struct map_entry *e = map_first(notes), *next; e; e = next) {
        next = map_next(notes, e);
        if (strncmp(e->key, SETTLING_NOTE, strlen(SETTLING_NOTE)) != 0)
            continue;
        const char *id = e->key + strlen(SETTLING_NOTE);
        const struct resource *r = model_resource(m, id);
        if (!r || !is_reported_busy(line, &r->group->o))
            model_record_settling(m, id, 0);
    }
}

void record_idleness(struct pacemaker *p, const json_t *line)
{
    struct model *m = p->options->model;
    const struct map *groups = model_objects(m, OBJECT_GROUP);
    if (json_integer_value(json_object_get(line, "question")) != p->idle_question)
        return;
    for (const struct map_entry *e = map_first(groups); e; e = map_next(groups, e)) {
        const struct group *g = e->value;
        for (size_t i = 0; i < g->resources.count; i++)
            if (!is_reported_busy(line, g->resources.items[i]))
                model_record_awaited(m, g->resources.items[i], false);
        if (!is_reported_busy(line, &g->o))
            model_record_awaited(m, &g->o, false);
    }
    end_settling(m, line);
    model_show_group_states(m);
}
