/* SPDX-License-Identifier: MIT */
#include "replication/replica_internal.h"

/* Keeps nodes apart whose releases cannot work together. The rest of the service can thus rely on
 * the oldest release that this node accepts.
 *
 * All members must count the same STATEs, so a node cannot ignore another one. It can only withhold
 * its own STATE. */

/* A HELLO of 1.4 to 1.7.0 names no release, and they look alike. */
#define UNNAMED_RELEASE RELEASE(1, 7)

void releases_on_members(struct replica *r)
{
    struct greetings *g = &r->greetings;
    g->own =
        (struct greeting){.node = r->self, .release = r->host.release, .has_served = r->has_served};
    g->has_ignored = false;
    for (size_t i = g->count; i-- > 0 && r->node_count > 0;)
        if (!has_node_id(r->nodes, r->node_count, g->items[i].node))
            g->items[i] = g->items[--g->count];
}

void releases_on_greeting(struct replica *r, uint32_t from, const struct message *m)
{
    struct greetings *g = &r->greetings;
    struct greeting heard = {.node = from, .release = m->release, .has_served = m->has_served};
    if (from == r->self)
        return;
    if (!heard.release.own && m->keeps_leader)
        heard.release.own = UNNAMED_RELEASE;
    size_t i = 0;
    while (i < g->count && g->items[i].node != from)
        i++;
    g->items[i] = heard;
    g->count = MAX(g->count, i + 1);
}

static bool is_too_old_for(const struct greeting *a, const struct greeting *b)
{
    return a->release.own < b->release.oldest;
}

/* A running cluster keeps its leader, and otherwise the older node stays out. But a node that names
 * no release never does. */
static bool stays_out_beside(const struct greeting *a, const struct greeting *b)
{
    if (!is_too_old_for(a, b) && !is_too_old_for(b, a))
        return false;
    if (!a->release.oldest || !b->release.oldest)
        return a->release.oldest;
    return a->has_served != b->has_served ? b->has_served : is_too_old_for(a, b);
}

bool releases_keep_member_out(const struct replica *r, uint32_t node)
{
    const struct greetings *g = &r->greetings;
    for (size_t i = 0; i < g->count; i++)
        if (g->items[i].node == node)
            return stays_out_beside(&g->items[i], &g->own);
    return false;
}

struct release_conflict releases_find_conflict(const struct replica *r)
{
    const struct greeting *own = &r->greetings.own;
    struct release_conflict found = {0};
    for (size_t i = 0; i < r->greetings.count && !found.keeps_out; i++) {
        const struct greeting *other = &r->greetings.items[i];
        const struct greeting *older = is_too_old_for(own, other) ? own : other;
        const struct greeting *newer = older == own ? other : own;
        if (is_too_old_for(older, newer))
            found = (struct release_conflict){.older = older->node,
                                              .newer = newer->node,
                                              .found = older->release.own,
                                              .needed = newer->release.oldest,
                                              .keeps_out = stays_out_beside(own, other)};
    }
    return found;
}

bool releases_ignore_message(struct replica *r, enum message_type type)
{
    const bool is_ignored =
        type >= MESSAGE_PROMISE && type <= MESSAGE_ACK && releases_find_conflict(r).keeps_out;
    r->greetings.has_ignored |= is_ignored;
    return is_ignored;
}

/* A greeting can come late. Only a new membership undoes what this node has done until then. */
bool releases_demand_rejoin(const struct replica *r)
{
    if (!releases_find_conflict(r).keeps_out)
        return r->greetings.has_ignored;
    return peer_of(r, r->self) || r->has_begun;
}
