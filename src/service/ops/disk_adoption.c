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

/* A request for a start keeps a failed resource stopped until all its nodes are cleaned up. A plain
 * cleanup does not, so the first clean node would mount the disk. */
bool command_probes_first(const struct request *r, const struct model_command *in,
                          const struct resource *adopter, const struct node *n)
{
    if (pipeline_awaits_probe(r->service->pipeline, adopter->o.id))
        return true;
    return command_find_started_group(request_model(r), in) &&
           adopter->o.state == RESOURCE_FAILED && has_fail_count_on(adopter, n);
}

/* ---- by a start ---- */

static bool does_preview_start(const json_t *preview, const struct resource *r, const char *node)
{
    const json_t *action;
    size_t i;
    json_array_foreach (json_object_get(preview, "actions"), i, action) {
        if (text_equal(json_string_value(json_object_get(action, "resource")), r->o.name))
            return text_equal(json_string_value(json_object_get(action, "to")), node);
    }
    return false;
}

static bool is_adopter(const struct disk_adoption *all, const struct resource *r)
{
    while (all && strcmp(all->resource_id, r->o.id) != 0)
        all = all->next;
    return all != NULL;
}

/* Returns whether another start or a probe can fail before the adopter has started. The group would
 * then fail over, and leave the mount behind. `later` has the adopter and its dependents. */
static bool could_fail_over_first(const struct pipeline *p, const struct starts *starts,
                                  const struct disk_adoption *all, const struct pointer_list *later)
{
    for (size_t i = 0; i < starts->resources.count; i++) {
        const struct resource *r = starts->resources.items[i];
        if (r->o.state == RESOURCE_ONLINE)
            continue;
        if (r->fail_counts || pipeline_awaits_probe(p, r->o.id))
            return true;
        if (!list_contains(later, r) && !is_adopter(all, r))
            return true;
    }
    return false;
}

uint32_t disk_adoptions_judge(struct request *r, const struct model_command *in,
                              const struct disk_adoption *all, const char *preview)
{
    _cleanup_(starts_fini) struct starts starts = {0};
    json_auto_t *parsed = NULL;
    if (json_text_parse(preview, strlen(preview), NULL, &parsed) == -ENOMEM)
        return ERR_NOT_ENOUGH_MEMORY;
    if (command_list_starts(request_model(r), in, &starts) < 0)
        return ERR_NOT_ENOUGH_MEMORY;
    for (const struct disk_adoption *a = all; a; a = a->next) {
        _cleanup_(list_fini) struct pointer_list later = {0};
        const struct resource *adopter = model_resource(request_model(r), a->resource_id);
        if (!adopter)
            continue;
        if (dependency_closure(adopter, DEPENDENTS, &later) < 0)
            return ERR_NOT_ENOUGH_MEMORY;
        if (!does_preview_start(parsed, adopter, a->node_name) ||
            could_fail_over_first(r->service->pipeline, &starts, all, &later)) {
            request_explain(r, "%s", a->refusal);
            return ERR_SHARING_VIOLATION;
        }
    }
    return ERR_SUCCESS;
}
