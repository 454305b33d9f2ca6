/* SPDX-License-Identifier: MIT */
#include "service/guard/side_effects.h"

#include "base/text.h"
#include "model/forecast.h"
#include "service/guard/disk_paths.h"

static void excuse_bound_groups(const struct model *m, const struct node *drained,
                                struct effects *all)
{
    for (size_t i = 0; drained && i < all->count; i++) {
        struct effect *e = &all->items[i];
        const struct group *g = model_group(m, e->group);
        if (g && text_equal(e->from, drained->o.name) && forecast_is_single_node(g))
            e->is_unasked = false;
    }
}

static bool is_command_fulfilled(const struct model *m, const struct model_command *in)
{
    switch (in->kind) {
    case COMMAND_SET_COMMON_PROPERTIES:
    case COMMAND_SET_PRIVATE_PROPERTIES:
        return model_has_properties(m, in);
    case COMMAND_SET_DEPENDENCIES:
        return model_has_dependencies(m, in);
    default:
        return false;
    }
}

int side_effects_complete(const struct model *m, const struct model_command *commands, size_t count,
                          struct effects *all)
{
    all->is_unchanged = true;
    for (const struct model_command *in = commands; in < commands + count; in++) {
        all->is_unchanged = all->is_unchanged && is_command_fulfilled(m, in);
        if (in->kind == COMMAND_PAUSE_NODE && in->number == NODE_DRAIN_ALL)
            excuse_bound_groups(m, model_node(m, in->object_id), all);
    }
    return disk_paths_add_losses(m, all);
}

uint32_t side_effects_judge(const struct guard_case *c, struct verdict *v)
{
    if (!c->whole.effects)
        return c->whole.error ? c->whole.error : GUARD_NEEDS_WHOLE;
    _cleanup_free_ char *text = effects_describe_side_effects(c->whole.effects, !c->accepts_loss);
    if (!text)
        return ERR_NOT_ENOUGH_MEMORY;
    return *text ? verdict_refuse(v, ERR_CANCELLED,
                                  "the request is not safe, because it would also %s", text)
                 : ERR_SUCCESS;
}
