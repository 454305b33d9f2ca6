/* SPDX-License-Identifier: MIT */
#include <errno.h>

#include "pacemaker-adapter/cib/inert.h"
#include "pacemaker-adapter/cib/internal.h"

/* Most changes of a CIB are one operation of one resource, or an attribute of a node. Then only the
 * resource and its group, or the node, are read again. Where the state of one object can affect
 * others (clones, containers, remote nodes, lost nodes), the caller derives everything. This file
 * has no rules of its own. */

/* Each update keeps some memory until the state is recreated. */
#define MAX_UPDATES 1000
#define ID_SIZE 256

/* Copies the id of the first element `name` in the path. Returns what follows it, or NULL if there
 * is none. */
static const char *read_id(const char *path, const char *name, char id[static ID_SIZE])
{
    const char *from = path ? strstr(path, name) : NULL;
    from = from ? from + strlen(name) : NULL;
    const char *end = from ? strstr(from, "']") : NULL;
    if (!end || end - from >= ID_SIZE)
        return NULL;
    memcpy(id, from, (size_t)(end - from));
    id[end - from] = '\0';
    return end + 2;
}

/* Returns the resource whose history on a node has changed, or NULL for another kind of change. */
static struct instance *find_touched_resource(const struct cib *c, const xmlNode *change)
{
    char id[ID_SIZE];
    const char *rest =
        read_id(cib_attribute(change, "path"), "/lrm_resources/lrm_resource[@id='", id);
    /* A created element is inside the element that the path names. Other changes concern that
     * element itself. */
    bool is_inside = rest && (*rest || text_is(cib_attribute(change, "operation"), "create"));
    return is_inside ? cib_get(&c->instances, NULL, id) : NULL;
}

/* Returns the node if the change concerns one of its attributes that affects no state, or NULL. */
static struct machine *find_touched_node(const struct cib *c, const xmlNode *change)
{
    static const char *const decisive[] = {"standby",   "maintenance", "shutdown",
                                           "terminate", "fail-count",  "last-failure"};
    char node[ID_SIZE], pair[ID_SIZE];
    const char *path = cib_attribute(change, "path");
    const char *rest = read_id(path, "/cib/status/node_state[@id='", node);
    const xmlNode *created = cib_first(change, "nvpair");
    const char *name = cib_attribute(created, "name");
    if (read_id(path, "/cib/configuration/nodes/node[@id='", node) &&
        cib_change_is_inert(change, c->configuration->parent))
        return cib_get(&c->names, NULL, node);
    if (!rest || strncmp(rest, "/transient_attributes[", 22) != 0)
        return NULL;
    if (!created) /* the pair's id ends with its name */
        name = read_id(rest, "/nvpair[@id='", pair) ? pair : NULL;
    for (size_t i = 0; i < ARRAY_SIZE(decisive) && name; i++)
        name = strstr(name, decisive[i]) ? NULL : name;
    return name ? cib_get(&c->names, NULL, node) : NULL;
}

static bool stands_alone(const struct instance *i)
{
    return (i->part == CIB_PART_RESOURCE || i->part == CIB_PART_ANCHOR) && !i->of->clone &&
           !i->orphan && !i->container && !i->is_container && i->place_count < 2;
}

bool cib_state_touch(struct cluster_state *s, const xmlNode *patch)
{
    struct cib *c = s->reader;
    if (c->is_tied || !text_is(cib_attribute(patch, "format"), "2"))
        return false;
    CIB_FOREACH (change, patch, "change") {
        if (cib_has(change, "path", "/cib") &&
            cib_change_is_inert(change, c->configuration->parent))
            continue;
        struct machine *m = c->has_ruled_parameters ? NULL : find_touched_node(c, change);
        if (m) {
            m->touched = true;
            continue;
        }
        struct instance *i = find_touched_resource(c, change);
        if (!i || !stands_alone(i))
            return false;
        if (!i->touched) {
            i->next_touched = c->touched;
            c->touched = i;
        }
        i->touched = true;
    }
    return true;
}

static int read_again(struct cib *c, struct instance *i)
{
    int r = 0;
    *i = (struct instance){.of = i->of,
                           .id = i->id,
                           .name = i->name,
                           .part = i->part,
                           .managed = cib_is_managed(c, i->of),
                           .index = i->index,
                           .next = i->next};
    for (struct machine *m = c->first_read; m && r == 0; m = m->next_read) {
        const xmlNode *history = cib_get(&c->histories, m, i->id);
        r = history ? cib_read_history(c, m, history) : 0;
    }
    return r;
}

int cib_state_update(struct cluster_state *s, int64_t now)
{
    struct cib *c = s->reader;
    if (s->memos)
        s->forget_memos(s);
    if (now >= s->valid_until || ++c->updates > MAX_UPDATES)
        return -ESTALE;
    c->now = s->now = now;
    s->is_update = true;
    for (size_t i = 0; i < s->group_count; i++)
        s->groups[i].touched = false;
    for (struct machine *m = c->machines; m; m = m->next) {
        s->nodes[m->index].touched = m->touched;
        m->touched = false;
    }
    while (c->touched) {
        struct instance *i = c->touched;
        struct cib_resource *shown = &s->resources[i->index], before = *shown;
        c->touched = i->next_touched;
        int r = read_again(c, i);
        r = r < 0 ? r : cib_copy_resource(s, c, i, shown);
        if (r < 0)
            return r;
        if (c->is_tied || !stands_alone(i))
            return -ESTALE;
        shown->in = before.in;
        shown->providers = before.providers;
        shown->is_alternative = before.is_alternative;
        shown->provider_count = before.provider_count;
        if (shown->in) {
            shown->in->touched = true;
            cib_view_group(s, shown->in);
        }
    }
    s->valid_until = c->valid_until;
    return 0;
}
