/* SPDX-License-Identifier: MIT */
#include <errno.h>

#include "model/internal.h"
#include "model/size_limits.h"

static int list_append_missing(struct pointer_list *to, const struct pointer_list *from)
{
    int r = 0;
    for (size_t i = 0; i < from->count && r == 0; i++)
        r = list_append_once(to, from->items[i]);
    return r;
}

int dependency_closure(const struct resource *r, enum dependency_direction direction,
                       struct pointer_list *ret)
{
    int result = list_append(ret, (void *)r);
    for (size_t i = 0; result == 0 && i < ret->count; i++) {
        const struct resource *each = ret->items[i];
        if (direction & PROVIDERS)
            result = list_append_missing(ret, &each->providers);
        if (result == 0 && (direction & DEPENDENTS))
            result = list_append_missing(ret, &each->dependents);
    }
    return result;
}

int dependency_reaches(const struct resource *from, const struct resource *to)
{
    _cleanup_(list_fini) struct pointer_list above = {0};
    if (from == to || to->dependents.count == 0)
        return from == to;
    const int r = dependency_closure(from, PROVIDERS, &above);
    return r < 0 ? r : list_contains(&above, to);
}

size_t dependency_alternatives(const struct resource *r, size_t first)
{
    size_t end = first + 1;
    while (end < r->providers.count && list_contains(&r->alternatives, r->providers.items[end]))
        end++;
    return end;
}

void dependencies_fini(struct dependencies *d)
{
    list_fini(&d->providers);
    list_fini(&d->alternatives);
}

int resource_append_dependents(const struct resource *r, struct buffer *out)
{
    for (size_t i = 0; i < r->dependents.count; i++) {
        const char *id = ((const struct resource *)r->dependents.items[i])->o.id;
        buffer_append(out, id, strlen(id) + 1);
    }
    return buffer_failed(out) ? -ENOMEM : 0;
}

/* Adds r to the provider's dependents, or removes it. */
static void toggle_dependent(struct model *m, struct resource *provider, struct resource *r)
{
    if (list_contains(&provider->dependents, r))
        list_remove(&provider->dependents, r);
    else
        check_result(m, list_insert_object(&provider->dependents, r));
}

/* Emits the change of a provider's dependents. The provider already has the new list. */
static void emit_dependents(struct model *m, struct resource *provider, struct resource *r)
{
    _cleanup_(buffer_fini) struct buffer old_ids = {0};
    _cleanup_(buffer_fini) struct buffer new_ids = {0};
    check_result(m, resource_append_dependents(provider, &new_ids));
    toggle_dependent(m, provider, r);
    check_result(m, resource_append_dependents(provider, &old_ids));
    toggle_dependent(m, provider, r);
    if (!m->failed)
        emit(m, CHANGE_RESOURCE_DEPENDENTS, &provider->o,
             value_text_list(old_ids.data, old_ids.size),
             value_text_list(new_ids.data, new_ids.size), REASON_NONE);
}

/* Sets the dependencies of r, and emits a change for r and for each provider that it gains or
 * loses. *d then has the old dependencies. */
static void resource_set_dependencies(struct model *m, struct resource *r, struct dependencies *d)
{
    _cleanup_free_ char *old_expression = check_memory(m, dependency_expression(r));
    _cleanup_(list_fini) struct pointer_list changed = {0};
    const struct dependencies now = *d;
    *d = (struct dependencies){r->providers, r->alternatives};
    r->providers = now.providers;
    r->alternatives = now.alternatives;
    for (size_t i = 0; i < d->providers.count; i++)
        if (!list_contains(&r->providers, d->providers.items[i]))
            check_result(m, list_append(&changed, d->providers.items[i]));
    for (size_t i = 0; i < r->providers.count; i++)
        if (!list_contains(&d->providers, r->providers.items[i]))
            check_result(m, list_append(&changed, r->providers.items[i]));
    for (size_t i = 0; i < changed.count; i++)
        toggle_dependent(m, changed.items[i], r);
    _cleanup_free_ char *expression = check_memory(m, dependency_expression(r));
    if (m->failed || strcmp(old_expression, expression) == 0)
        return;
    object_touch(m, &r->o);
    emit(m, CHANGE_RESOURCE_DEPENDENCIES, &r->o, value_text(old_expression), value_text(expression),
         REASON_NONE);
    for (size_t i = 0; i < changed.count; i++)
        emit_dependents(m, changed.items[i], r);
}

static void copy_dependencies(struct model *m, const struct resource *r, struct dependencies *ret)
{
    for (size_t i = 0; i < r->providers.count; i++)
        check_result(m, list_append(&ret->providers, r->providers.items[i]));
    for (size_t i = 0; i < r->alternatives.count; i++)
        check_result(m, list_append(&ret->alternatives, r->alternatives.items[i]));
}

/* Removes a provider. If it has alternatives, the next one takes its place. */
static void dependencies_remove_provider(struct dependencies *d, const struct resource *provider)
{
    const struct pointer_list *all = &d->providers;
    for (size_t i = 0; i + 1 < all->count; i++)
        if (all->items[i] == provider && !list_contains(&d->alternatives, provider))
            list_remove(&d->alternatives, all->items[i + 1]);
    list_remove(&d->providers, provider);
    list_remove(&d->alternatives, provider);
}

void dependency_unlink(struct model *m, struct resource *r, struct resource *provider)
{
    _cleanup_(dependencies_fini) struct dependencies d = {0};
    copy_dependencies(m, r, &d);
    dependencies_remove_provider(&d, provider);
    resource_set_dependencies(m, r, &d);
}

/* Returns the number of resources on the longest path from r in one direction. `known` has the
 * results so far, because following every path would take forever in a tree with many diamonds. The
 * recursion ends at MAX_DEPTH. */
static unsigned find_longest_path(struct model *m, const struct resource *r,
                                  enum dependency_direction direction, unsigned level,
                                  struct map *known)
{
    const struct pointer_list *next = direction == PROVIDERS ? &r->providers : &r->dependents;
    uintptr_t longest = (uintptr_t)map_get_number(known, (uintptr_t)r);
    if (longest > 0)
        return (unsigned)longest;
    for (size_t i = 0; i < next->count && level < MAX_DEPTH && !m->failed; i++) {
        const unsigned length = find_longest_path(m, next->items[i], direction, level + 1, known);
        longest = MAX(longest, (uintptr_t)length);
    }
    check_result(m, map_put_number(known, (uintptr_t)r, (void *)++longest));
    return (unsigned)longest;
}

static bool is_down(const struct resource *r)
{
    return r->o.state == RESOURCE_OFFLINE || r->o.state == RESOURCE_FAILED;
}

/* Returns whether r may depend on the provider, with the codes of AddClusterResourceDependency. */
static uint32_t check_provider(struct model *m, struct resource *r, struct resource *provider)
{
    if (r->group != provider->group)
        return ERR_INVALID_PARAMETER;
    if (text_equal(m->cluster->quorum_resource_id, r->o.id))
        return ERR_DEPENDENCY_NOT_ALLOWED;
    _cleanup_(map_destroyp) struct map *above = check_memory(m, map_create());
    _cleanup_(map_destroyp) struct map *below = check_memory(m, map_create());
    const unsigned up = m->failed ? 0 : find_longest_path(m, provider, PROVIDERS, 0, above);
    const unsigned down = m->failed ? 0 : find_longest_path(m, r, DEPENDENTS, 0, below);
    if (m->failed)
        return ERR_NOT_ENOUGH_MEMORY;
    if (map_get_number(above, (uintptr_t)r))
        return ERR_CIRCULAR_DEPENDENCY;
    if (up + down > MAX_DEPTH)
        return ERR_DEPENDENCY_TREE_TOO_COMPLEX;
    return ERR_SUCCESS;
}

/* Returns whether r can keep its state with these dependencies. Only a resource that is down can
 * lack an online provider. */
static bool can_keep_state(const struct resource *r, const struct dependencies *d)
{
    bool has_one = true;
    for (size_t i = 0; i < d->providers.count && !is_down(r); i++) {
        const struct resource *provider = d->providers.items[i];
        bool is_alternative = list_contains(&d->alternatives, provider);
        if (!is_alternative && !has_one)
            return false;
        has_one = (is_alternative && has_one) || provider->o.state == RESOURCE_ONLINE;
    }
    return has_one;
}

uint32_t handle_add_dependency(struct model *m, const struct model_command *in)
{
    struct resource *r = object_find(m, OBJECT_RESOURCE, in->object_id);
    struct resource *provider = object_find(m, OBJECT_RESOURCE, in->parent_id);
    if (!r || !provider)
        return ERR_RESOURCE_NOT_FOUND;
    if (list_contains(&r->providers, provider))
        return ERR_DEPENDENCY_ALREADY_EXISTS;
    uint32_t code = check_provider(m, r, provider);
    if (code == ERR_SUCCESS && r->providers.count >= MAX_PROVIDERS)
        code = ERR_DEPENDENCY_TREE_TOO_COMPLEX;
    if (code == ERR_SUCCESS && !is_down(r) && provider->o.state != RESOURCE_ONLINE)
        code = ERR_RESOURCE_ONLINE;
    if (code != ERR_SUCCESS)
        return code;
    CHECKED(m);
    _cleanup_(dependencies_fini) struct dependencies d = {0};
    copy_dependencies(m, r, &d);
    check_result(m, list_append(&d.providers, provider));
    resource_set_dependencies(m, r, &d);
    /* The resources without dependents determine the group's state, and may have changed. */
    group_refresh(m, r->group, REASON_DEPENDENCY);
    return ERR_SUCCESS;
}

uint32_t handle_remove_dependency(struct model *m, const struct model_command *in)
{
    struct resource *r = object_find(m, OBJECT_RESOURCE, in->object_id);
    struct resource *provider = object_find(m, OBJECT_RESOURCE, in->parent_id);
    if (!r || !provider)
        return ERR_RESOURCE_NOT_FOUND;
    if (!list_contains(&r->providers, provider))
        return ERR_DEPENDENCY_NOT_FOUND;
    _cleanup_(dependencies_fini) struct dependencies d = {0};
    copy_dependencies(m, r, &d);
    dependencies_remove_provider(&d, provider);
    if (d.alternatives.count < r->alternatives.count && !can_keep_state(r, &d))
        return ERR_RESOURCE_ONLINE;
    CHECKED(m);
    dependency_unlink(m, r, provider);
    group_refresh(m, r->group, REASON_DEPENDENCY);
    return ERR_SUCCESS;
}

static bool are_lists_equal(const struct pointer_list *a, const struct pointer_list *b)
{
    bool are_equal = a->count == b->count;
    for (size_t i = 0; i < a->count && are_equal; i++)
        are_equal = a->items[i] == b->items[i];
    return are_equal;
}

bool model_has_dependencies(const struct model *m, const struct model_command *in)
{
    const struct resource *r = model_resource(m, in->object_id);
    _cleanup_(dependencies_fini) struct dependencies d = {0};
    return r && expression_parse(m, in->data, in->size, &d) == ERR_SUCCESS &&
           are_lists_equal(&d.providers, &r->providers) &&
           are_lists_equal(&d.alternatives, &r->alternatives);
}

uint32_t handle_set_dependencies(struct model *m, const struct model_command *in)
{
    struct resource *r = object_find(m, OBJECT_RESOURCE, in->object_id);
    _cleanup_(dependencies_fini) struct dependencies d = {0};
    if (!r)
        return ERR_RESOURCE_NOT_FOUND;
    uint32_t code = expression_parse(m, in->data, in->size, &d);
    if (code == ERR_SUCCESS && d.providers.count > MAX_PROVIDERS)
        code = ERR_DEPENDENCY_TREE_TOO_COMPLEX;
    for (size_t i = 0; i < d.providers.count && code == ERR_SUCCESS; i++)
        if (!list_contains(&r->providers, d.providers.items[i]))
            code = check_provider(m, r, d.providers.items[i]);
    if (code == ERR_SUCCESS && !can_keep_state(r, &d) && !model_has_dependencies(m, in))
        code = ERR_RESOURCE_ONLINE;
    if (code != ERR_SUCCESS)
        return code;
    CHECKED(m);
    resource_set_dependencies(m, r, &d);
    group_refresh(m, r->group, REASON_DEPENDENCY);
    return ERR_SUCCESS;
}

void model_record_dependencies(struct model *m, const struct resource *r, struct dependencies *d)
{
    for (size_t i = r->dependents.count; i > 0 && !m->failed; i--) {
        struct resource *dependent = r->dependents.items[i - 1];
        if (dependent->group != r->group)
            dependency_unlink(m, dependent, (struct resource *)r);
    }
    for (size_t i = d->providers.count; i > 0; i--) {
        struct resource *provider = d->providers.items[i - 1];
        const int is_circular =
            list_contains(&r->providers, provider) ? 0 : dependency_reaches(provider, r);
        check_result(m, MIN(is_circular, 0));
        if (r->group != provider->group || is_circular > 0)
            dependencies_remove_provider(d, provider);
    }
    if (!m->failed)
        resource_set_dependencies(m, (struct resource *)r, d);
}

void model_record_independence(struct model *m, const struct resource *r,
                               const struct resource *provider)
{
    dependency_unlink(m, (struct resource *)r, (struct resource *)provider);
}
