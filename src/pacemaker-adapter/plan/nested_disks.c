/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/plan/nested_disks.h"

#include <string.h>

#include "base/error.h"
#include "pacemaker-adapter/cib/apply.h"

struct disk_nesting {
    struct plan *plan;
    GHashTable *outer_disks; /* resource → GPtrArray of the disks that it is ordered after */
    GHashTable *kept;        /* set of the constraints that stay */
};

static bool is_anchored_disk(const xmlNode *n)
{
    const bool is_disk = cib_has(n, "type", "physical-disk") || cib_has(n, "type", "Filesystem");
    return is_disk && cib_option_xml(n, META, "clusapi-group");
}

/* Returns the mount point with a slash at its end, for g_free(); or NULL for other resources. */
static char *read_anchored_mount_point(const struct cib_resource *r)
{
    const char *directory = is_anchored_disk(r->xml) ? cib_parameter(r, NULL, "directory") : NULL;
    if (!directory || *directory != '/')
        return NULL;
    g_autofree char *plain = g_canonicalize_filename(directory + strspn(directory, "/"), "/");
    return g_strconcat(plain, "/", NULL);
}

static void add_awaited_resource(GPtrArray *awaited, const struct cib_resource *r)
{
    if (!g_ptr_array_find(awaited, r, NULL))
        g_ptr_array_add(awaited, (void *)r);
}

static bool starts_after_disk(const struct disk_nesting *n, const struct cib_resource *r,
                              const struct cib_resource *disk)
{
    g_autoptr(GPtrArray) awaited = g_ptr_array_new();
    add_awaited_resource(awaited, r);
    for (guint i = 0; i < awaited->len; i++) {
        const struct cib_resource *each = awaited->pdata[i];
        const GPtrArray *outer = g_hash_table_lookup(n->outer_disks, each);
        for (size_t k = 0; k < each->provider_count; k++)
            add_awaited_resource(awaited, each->providers[k]);
        for (guint k = 0; outer && k < outer->len; k++)
            add_awaited_resource(awaited, outer->pdata[k]);
    }
    return g_ptr_array_find(awaited, disk, NULL);
}

/* Pacemaker 2.1 drops a mandatory order if the same pair has an optional one. */
static bool depends_on_disk(const struct cib_resource *r, const struct cib_resource *disk)
{
    for (size_t i = 0; i < r->provider_count; i++)
        if (r->providers[i] == disk)
            return true;
    return false;
}

/* The constraint has a set, because "first" and "then" would make it a dependency. */
static void put_nesting_order(struct disk_nesting *n, const char *outer, const char *inner)
{
    struct plan *p = n->plan;
    CIB_FOREACH (order, plan_constraints(p), "rsc_order") {
        const xmlNode *first = cib_first(cib_first(order, NULL), NULL);
        if (cib_id_has_prefix(order, PLAN_NESTED) && cib_has(first, "id", outer) &&
            cib_has(cib_next(first, NULL), "id", inner)) {
            g_hash_table_add(n->kept, order);
            return;
        }
    }
    xmlNode *section = cib_edit_section(&p->edit, "constraints");
    xmlNode *order =
        cib_edit_new(&p->edit, section, "rsc_order", PLAN_NESTED "%s-%s", inner, outer);
    cib_edit_attribute(&p->edit, order, "kind", "Optional");
    xmlNode *set =
        cib_edit_new(&p->edit, order, "resource_set", PLAN_NESTED "%s-%s-set", inner, outer);
    plan_put_reference(p, set, outer);
    plan_put_reference(p, set, inner);
}

/* `mount_points` has an entry for each resource of the state. */
static void order_inner_disk(struct disk_nesting *n, const struct cluster_state *s,
                             const GPtrArray *mount_points, size_t index)
{
    const struct cib_resource *inner = &s->resources[index];
    const char *own = mount_points->pdata[index];
    GPtrArray *outer_disks = g_ptr_array_new();
    g_hash_table_insert(n->outer_disks, (void *)inner, outer_disks);
    for (size_t i = 0; i < s->resource_count; i++) {
        const struct cib_resource *outer = &s->resources[i];
        const char *other = mount_points->pdata[i];
        if (!other || outer->in != inner->in)
            continue;
        if (!g_str_has_prefix(own, other) || strcmp(own, other) == 0)
            continue;
        if (starts_after_disk(n, outer, inner)) /* Pacemaker could not resolve the cycle */
            continue;
        if (depends_on_disk(inner, outer))
            continue;
        g_ptr_array_add(outer_disks, (void *)outer);
        put_nesting_order(n, outer->id, inner->id);
    }
}

static void write_nesting_orders(struct plan *p, const struct cluster_state *after)
{
    g_autoptr(GPtrArray) mount_points = g_ptr_array_new_with_free_func(g_free);
    g_autoptr(GHashTable) outer_disks =
        g_hash_table_new_full(NULL, NULL, NULL, (GDestroyNotify)g_ptr_array_unref);
    g_autoptr(GHashTable) kept = g_hash_table_new(NULL, NULL);
    struct disk_nesting n = {.plan = p, .outer_disks = outer_disks, .kept = kept};
    for (size_t i = 0; i < after->resource_count; i++)
        g_ptr_array_add(mount_points, read_anchored_mount_point(&after->resources[i]));
    for (size_t i = 0; i < after->resource_count; i++)
        if (mount_points->pdata[i])
            order_inner_disk(&n, after, mount_points, i);
    CIB_FOREACH (order, plan_constraints(p), "rsc_order") {
        if (cib_id_has_prefix(order, PLAN_NESTED) && !g_hash_table_contains(kept, order))
            cib_edit_remove(&p->edit, order);
    }
}

static bool has_anchored_disk(const xmlNode *configuration)
{
    CIB_FOREACH (n, cib_first(configuration, "resources"), "primitive") {
        if (is_anchored_disk(n))
            return true;
    }
    return false;
}

void plan_order_nested_disks(struct plan *p)
{
    if (p->edit.code ||
        !(has_anchored_disk(p->edit.configuration) || has_anchored_disk(p->edit.update)))
        return;
    struct cluster_state *after = NULL;
    xmlDoc *copy = cib_copy_document(p->snapshot->tree);
    xmlNode *cib = copy ? xmlDocGetRootElement(copy) : NULL;
    if (cib && cib_apply_edit(cib, &p->edit) == 0 &&
        cib_state_create(cib, p->snapshot->state->now, &after) == 0)
        write_nesting_orders(p, after);
    else
        cib_edit_refuse(&p->edit, ERR_NOT_ENOUGH_MEMORY, "the adapter is out of memory");
    cib_state_destroy(after);
    xmlFreeDoc(copy);
}
