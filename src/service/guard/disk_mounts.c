/* SPDX-License-Identifier: MIT */
#include "service/guard/disk_mounts.h"

#include <errno.h>
#include <string.h>

#include "base/json_read.h"
#include "model/colocation.h"
#include "model/disk.h"
#include "service/node/disk.h"
#include "service/node/node_memory.h"

bool node_hides_mounts(const struct survey *s, const struct node *n)
{
    const json_int_t code = json_integer_value(json_object_get(s->mounts, n->o.name));
    if (code == ERR_SUCCESS)
        return false;
    const struct replication_peer peer =
        pipeline_find_peer(s->service->pipeline, (uint32_t)strtoul(n->o.id, NULL, 10));
    /* The absent one of two nodes loses its vote, and a new node has not met all others. */
    return peer.is_in_corosync && (peer.has_vote || node_memory_has_peer(n));
}

bool node_mount_is_of_claim(const struct node_mount *m, const struct disk_claim *c)
{
    return json_object_get(m->names, c->name) && list_contains(&c->nodes, m->node);
}

bool node_mount_is_of_disk(const struct node_mount *m, const struct disk_claim *c,
                           const char *identity)
{
    if (!identity || !is_same_file_system(identity, m->identity))
        return false;
    /* Images on different file systems can have one inode, so that proves nothing. */
    const bool has_storage_id = strchr(identity, ' ') && !strstr(identity, " inode:");
    return c->is_from_memory || json_object_get(m->names, c->device) ||
           (has_storage_id && strcasecmp(identity, m->identity) == 0);
}

const struct node_mount *node_mounts_find_own(const struct node_mounts *all,
                                              const struct resource *r)
{
    DISK_CLAIM_FOREACH (c, all->claims) {
        if (c->resource != r || !c->is_of_directory || r->o.state != RESOURCE_ONLINE)
            continue;
        NODE_MOUNT_FOREACH (m, all) {
            if (node_mount_is_of_claim(m, c))
                return m;
        }
    }
    return NULL;
}

/* An agent knows only Pacemaker's id, which differs from a name that has a space or has changed. */
const struct resource *find_resource_of_agent(const struct model *m, const char *instance)
{
    const struct map *all = model_objects(m, OBJECT_RESOURCE);
    for (struct map_entry *e = map_first(all); e; e = map_next(all, e)) {
        const struct resource *r = e->value;
        const struct property *id = property_find(&r->o.private_, "Pacemaker.id");
        if (strcmp(id && id->format == PROPERTY_SZ ? id->data : r->o.name, instance) == 0)
            return r;
    }
    return NULL;
}

static bool is_writer_of_group(struct survey *s, const json_t *writer, const struct group *root)
{
    const struct model *m = survey_model(s);
    const struct map *all = model_objects(m, OBJECT_RESOURCE);
    const struct resource *starter = find_resource_of_agent(m, json_text_field(writer, "instance"));
    for (struct map_entry *e = map_first(all); e; e = map_next(all, e)) {
        const struct resource *r = e->value;
        if (r->o.state == RESOURCE_OFFLINE || colocation_find_root(m, r->group) != root)
            continue;
        _cleanup_free_ char *unit = survey_find_unit(s, r);
        if (r == starter || (unit && strcmp(unit, json_text_field(writer, "unit")) == 0))
            return true;
    }
    return false;
}

const char *node_mount_find_lasting_writer(struct survey *s, const struct node_mount *m,
                                           const struct disk_claim *c)
{
    for (size_t i = 0; i < json_array_size(m->writers) && !c->ignores_writers; i++)
        if (!is_writer_of_group(s, json_array_get(m->writers, i), c->group))
            return json_text_field(json_array_get(m->writers, i), "name");
    return NULL;
}

/* A node is asked only for the directories of its active resources. One may have stopped since. */
static bool was_at_active_directory(const struct node_mount *m)
{
    for (void *at = json_object_iter(m->names); at; at = json_object_iter_next(m->names, at))
        if (strncmp(json_object_iter_key(at), DISK_MOUNTED_AT, strlen(DISK_MOUNTED_AT)) == 0)
            return true;
    return false;
}

/* Returns whether the resource has failed, or is pending only because a provider has. Out of memory
 * it is taken for failed, which is the careful answer. */
static bool is_held_by_failure(const struct resource *r)
{
    _cleanup_(list_fini) struct pointer_list providers = {0};
    if (r->o.state != RESOURCE_ONLINE_PENDING)
        return r->o.state == RESOURCE_FAILED;
    bool has_failed = dependency_closure(r, PROVIDERS, &providers) < 0;
    for (size_t i = 0; i < providers.count; i++)
        has_failed |= ((const struct object *)providers.items[i])->state == RESOURCE_FAILED;
    return has_failed;
}

/* A failed resource may still have its mount, or may have failed because of another. The stock
 * agent adopts whatever is at its directory, but only once Pacemaker has run it there. */
static bool has_resource_mounted(const struct disk_claim *c, const struct node_mount *m)
{
    if (m->holder) /* a start may run fsck */
        return c->resource->o.state == RESOURCE_ONLINE_PENDING && !is_held_by_failure(c->resource);
    if (!is_held_by_failure(c->resource))
        return true;
    if (resource_is_physical_disk(c->resource))
        return m->is_noted;
    return c->is_of_directory && c->resource->o.state == RESOURCE_FAILED;
}

static bool is_mounted_by_hand(const struct node_mount *m, const struct disk_claims *claims)
{
    bool has_failed_resource = false;
    DISK_CLAIM_FOREACH (c, claims) {
        const struct resource *r = c->resource;
        const bool is_active_there = r->o.state != RESOURCE_OFFLINE && resource_node(r) == m->node;
        if (!is_active_there || c->is_planned || !node_mount_is_of_claim(m, c))
            continue;
        if (has_resource_mounted(c, m))
            return false;
        has_failed_resource = true;
    }
    return has_failed_resource || !was_at_active_directory(m);
}

static int node_mounts_append(struct node_mounts *all, const struct node *n, const json_t *answer)
{
    struct node_mount m = {.node = n,
                           .identity = json_string_value(json_object_get(answer, "identity")),
                           .place = json_string_value(json_object_get(answer, "place")),
                           .directory = json_string_value(json_object_get(answer, "directory")),
                           .holder = json_string_value(json_object_get(answer, "holder")),
                           .names = json_object_get(answer, "names"),
                           .writers = json_object_get(answer, "writers"),
                           .writes = json_is_true(json_object_get(answer, "writes")),
                           .is_shareable = json_is_true(json_object_get(answer, "is_shareable")),
                           .is_shared_hold =
                               json_is_true(json_object_get(answer, "is_shared_hold")),
                           .is_hung = json_is_true(json_object_get(answer, "is_hung")),
                           .needs_ro = json_is_true(json_object_get(answer, "needs_ro")),
                           .is_noted = json_is_true(json_object_get(answer, "is_noted"))};
    if (!m.identity || !m.place)
        return 0;
    m.is_by_hand = is_mounted_by_hand(&m, all->claims);
    struct node_mount *items = reallocarray(all->items, all->count + 1, sizeof(*items));
    if (!items)
        return -ENOMEM;
    all->items = items;
    items[all->count++] = m;
    return 0;
}

int node_mounts_list(const struct survey *s, const struct disk_claims *claims,
                     struct node_mounts *ret)
{
    const char *name;
    const json_t *answer;
    ret->claims = claims;
    json_object_foreach (s->mounts, name, answer) {
        const struct node *n = model_node(survey_model(s), name);
        for (size_t i = 0; n && i < json_array_size(answer); i++)
            if (node_mounts_append(ret, n, json_array_get(answer, i)) < 0)
                return -ENOMEM;
    }
    return 0;
}

void node_mounts_fini(struct node_mounts *all)
{
    free(all->items);
}
