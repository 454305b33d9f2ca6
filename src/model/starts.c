/* SPDX-License-Identifier: MIT */
#include "model/starts.h"

const struct group *command_find_started_group(const struct model *m,
                                               const struct model_command *in)
{
    if (in->kind == COMMAND_ONLINE_GROUP)
        return model_group(m, in->object_id);
    if (in->kind != COMMAND_ONLINE_RESOURCE && in->kind != COMMAND_RESTART_RESOURCE)
        return NULL;
    const struct resource *r = model_resource(m, in->object_id);
    if (!r)
        return NULL;
    const bool has_failed = r->o.state == RESOURCE_FAILED && r->want_online;
    return in->kind == COMMAND_ONLINE_RESOURCE || has_failed ? r->group : NULL;
}

static int starts_add_group(struct starts *s, const struct group *g)
{
    int e = list_append(&s->groups, (void *)g);
    for (size_t i = 0; i < g->resources.count && e == 0; i++)
        e = list_append_once(&s->resources, g->resources.items[i]);
    return e;
}

static int starts_add_earlier_groups(struct starts *s, const struct model *m, const struct group *g)
{
    _cleanup_(start_order_fini) struct start_order before = {0};
    int e = start_order_closure(m, g, &before);
    for (size_t i = 0; i < before.groups.count && e == 0; i++)
        e = starts_add_group(s, before.groups.items[i]);
    return e;
}

/* Adds a resource that should run and does not. Accepts NULL. */
static int starts_add_if_down(struct starts *s, const struct resource *r)
{
    if (!r || !r->want_online)
        return 0;
    if (r->o.state != RESOURCE_OFFLINE && r->o.state != RESOURCE_FAILED)
        return 0;
    return list_append_once(&s->resources, (void *)r);
}

/* Pacemaker forgets failures after a cleanup, a move, or a change of parameters. */
static int starts_add_retries(struct starts *s, const struct model *m,
                              const struct model_command *in)
{
    const bool sets_parameters =
        in->kind == COMMAND_SET_PRIVATE_PROPERTIES && in->object_type == OBJECT_RESOURCE;
    if (in->kind == COMMAND_CLEAN_UP_RESOURCE || sets_parameters)
        return starts_add_if_down(s, model_resource(m, in->object_id));
    const struct group *g = in->kind == COMMAND_MOVE_GROUP ? model_group(m, in->object_id) : NULL;
    int e = 0;
    for (size_t i = 0; g && i < g->resources.count && e == 0; i++)
        e = starts_add_if_down(s, g->resources.items[i]);
    return e;
}

int command_list_starts(const struct model *m, const struct model_command *in, struct starts *ret)
{
    const struct group *g = command_find_started_group(m, in);
    int e;
    if (!g)
        return starts_add_retries(ret, m, in);
    if (in->kind == COMMAND_ONLINE_GROUP)
        e = starts_add_group(ret, g);
    else
        e = dependency_closure(model_resource(m, in->object_id), PROVIDERS, &ret->resources);
    return e < 0 ? e : starts_add_earlier_groups(ret, m, g);
}

void starts_fini(struct starts *s)
{
    list_fini(&s->resources);
    list_fini(&s->groups);
}
