/* SPDX-License-Identifier: MIT */
#include "service/ops/disk_adoption.h"

#include <errno.h>
#include <string.h>

#include "base/text.h"
#include "model/disk.h"
#include "model/json_text.h"
#include "model/starts.h"
#include "service/node/disk.h"

bool disk_claim_can_adopt(const struct disk_claim *c, const struct node_mount *m)
{
    const char *rest = m->directory ? path_within(m->directory, c->directory) : NULL;
    if (resource_is_physical_disk(c->resource) || !rest || strcmp(rest, ".") != 0)
        return false;
    return node_mount_is_of_claim(m, c);
}

/* ---- by a probe ---- */

static bool has_fail_count_on(const struct resource *r, const struct node *n)
{
    const size_t length = strlen(n->o.name);
    for (const char *at = r->fail_counts; at; at = strchr(at, ' ')) {
        at += *at == ' ';
        if (strncmp(at, n->o.name, length) == 0 && at[length] == '=')
            return true;
    }
    return false;
}

/* A request for a start keeps a failed resource stopped until all nodes are clean. A plain cleanup
 * goes from node to node if one is down, and the first clean node would mount the disk. */
static bool cleans_all_nodes_first(const struct model *m, const struct model_command *in)
{
    const struct map *nodes = model_objects(m, OBJECT_NODE);
    if (in->kind != COMMAND_CLEAN_UP_RESOURCE)
        return command_find_started_group(m, in) != NULL;
    for (const struct map_entry *i = map_first(nodes); i; i = map_next(nodes, i))
        if (((const struct object *)i->value)->state == NODE_DOWN)
            return false;
    return true;
}

bool command_probes_first(const struct request *r, const struct model_command *in,
                          const struct resource *adopter, const struct node *n)
{
    if (pipeline_awaits_probe(r->service->pipeline, adopter->o.id))
        return true;
    return adopter->o.state == RESOURCE_FAILED && has_fail_count_on(adopter, n) &&
           cleans_all_nodes_first(request_model(r), in);
}

/* ---- by a start ---- */

static bool is_adopter(const struct disk_adoption *all, const struct resource *r)
{
    while (all && strcmp(all->resource_id, r->o.id) != 0)
        all = all->next;
    return all != NULL;
}

/* Returns whether the adopter would start on its node, and no other start or probe could fail before
 * that and take it away from the mount. `later` has the adopter and its dependents. */
static bool would_adopt_first(const struct request *r, const json_t *actions,
                              const struct disk_adoption *all, const struct disk_adoption *a,
                              const struct pointer_list *later)
{
    bool starts_there = false;
    const json_t *action;
    size_t i;
    json_array_foreach (actions, i, action) {
        const char *name = json_string_value(json_object_get(action, "resource"));
        const char *to = json_string_value(json_object_get(action, "to"));
        const char *from = json_string_value(json_object_get(action, "from"));
        /* Without stickiness, any start may move unrelated resources to other nodes for balance. */
        if (!name || !to || (from && !text_equal(to, a->node_name)))
            continue;
        const struct resource *started = model_resource(request_model(r), name);
        if (!started || (!list_contains(later, started) && !is_adopter(all, started)))
            return false;
        if (started->fail_counts || pipeline_awaits_probe(r->service->pipeline, started->o.id))
            return false;
        starts_there |= strcmp(started->o.id, a->resource_id) == 0 && text_equal(to, a->node_name);
    }
    return starts_there;
}

uint32_t disk_adoptions_judge(struct request *r, const struct disk_adoption *all,
                              const char *preview)
{
    json_auto_t *parsed = NULL;
    if (json_text_parse(preview, strlen(preview), NULL, &parsed) == -ENOMEM)
        return ERR_NOT_ENOUGH_MEMORY;
    for (const struct disk_adoption *a = all; a; a = a->next) {
        _cleanup_(list_fini) struct pointer_list later = {0};
        const struct resource *adopter = model_resource(request_model(r), a->resource_id);
        if (adopter && dependency_closure(adopter, DEPENDENTS, &later) < 0)
            return ERR_NOT_ENOUGH_MEMORY;
        if (!would_adopt_first(r, json_object_get(parsed, "actions"), all, a, &later)) {
            request_explain(r, "%s", a->refusal);
            return ERR_SHARING_VIOLATION;
        }
    }
    return ERR_SUCCESS;
}
