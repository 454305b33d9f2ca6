/* SPDX-License-Identifier: MIT */
#include "base/macro.h" /* before GLib, which replaces MIN and MAX */

#include "pacemaker-adapter/preview/placement.h"

#include <string.h>

#include "pacemaker-adapter/cib/xml.h"
#include "pacemaker-adapter/obstacle/obstacle.h"
#include "pacemaker-adapter/risk/standby.h"

/* Returns a table from each node and resource id to the <lrm_resource>. It stays incomplete if
 * memory runs out. */
static struct cib_table index_histories(const struct cluster_state *s, struct cib_arena **memory)
{
    struct cib_table histories = {.memory = memory};
    for (const struct cib_node *n = s->nodes; n < s->nodes + s->node_count; n++) {
        CIB_FOREACH (h, cib_first(cib_first(n->state, "lrm"), "lrm_resources"), "lrm_resource") {
            if (cib_put(&histories, n, cib_attribute(h, "id"), h) < 0)
                return histories;
        }
    }
    return histories;
}

/* A history has one entry for the last operation that changed the role, and each such operation
 * replaces it. */
static char *describe_activation(const xmlNode *history)
{
    CIB_FOREACH (op, history, "lrm_rsc_op") {
        const char *id = cib_attribute(op, "id");
        if (id && g_str_has_suffix(id, "_last_0"))
            return g_strconcat("call ", cib_attribute(op, "call-id"),
                               cib_attribute(op, "transition-key"), NULL);
    }
    return g_strdup("");
}

static void add_placed_resource(struct placement *p, const struct cib_resource *r,
                                const xmlNode *history)
{
    g_autofree char *activation = describe_activation(history);
    const char *element = cib_attribute(r->xml, "id");
    const char *group = obstacle_element_name(r->in->xml);
    struct placed_resource *placed = &p->resources[p->count++];
    *placed = (struct placed_resource){
        .name = g_string_chunk_insert(p->texts, r->name),
        .group = g_string_chunk_insert(p->texts, r->group),
        .shown_name = g_string_chunk_insert(p->texts, obstacle_resource_name(r)),
        .shown_group = g_string_chunk_insert(p->texts, group ? group : r->group),
        .clone_id = g_string_chunk_insert(p->texts, !r->is_instance ? r->id
                                                    : element       ? element
                                                                    : r->group),
        .node = g_string_chunk_insert(p->texts, r->owner->name),
        .activation = g_string_chunk_insert(p->texts, activation),
        .is_instance = r->is_instance,
        .is_promoted = r->role == CIB_PROMOTED,
        .may_have_data = standby_find_agent(r)->replication != REPLICATION_NONE,
        .is_fence_device = obstacle_is_fence_device(r),
    };
    g_hash_table_insert(p->by_name, (void *)placed->name, placed);
}

struct placement *placement_create(const struct cluster_state *s)
{
    struct cib_arena *memory = NULL;
    const struct cib_table histories = index_histories(s, &memory);
    struct placement *p = g_new0(struct placement, 1);
    p->resources = g_new0(struct placed_resource, s->resource_count + 1);
    p->by_name = g_hash_table_new(g_str_hash, g_str_equal);
    p->texts = g_string_chunk_new(4096);
    for (const struct cib_resource *r = s->resources; r < s->resources + s->resource_count; r++)
        if (r->part == CIB_PART_RESOURCE && r->in && r->role != CIB_STOPPED && r->owner)
            add_placed_resource(p, r, cib_get(&histories, r->nodes[0], r->id));
    cib_arena_destroy(memory);
    return p;
}

void placement_destroy(struct placement *p)
{
    if (!p)
        return;
    g_hash_table_destroy(p->by_name);
    g_string_chunk_free(p->texts);
    g_free(p->resources);
    g_free(p);
}

const struct placed_resource *placement_find(const struct placement *p, const char *name)
{
    return g_hash_table_lookup(p->by_name, name);
}

size_t placement_count_instances(const struct placement *p, const char *clone_id,
                                 bool only_promoted)
{
    size_t count = 0;
    for (const struct placed_resource *r = p->resources; r < p->resources + p->count; r++)
        count += (r->is_promoted || !only_promoted) && strcmp(r->clone_id, clone_id) == 0;
    return count;
}
