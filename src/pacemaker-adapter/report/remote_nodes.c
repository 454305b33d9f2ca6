/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/obstacle/probe.h"
#include "pacemaker-adapter/report/internal.h"

/* A remote or guest node is online only by the history that another node, its host, has of the
 * connection. An election, a refresh and the host's fencing all erase that history, while the node
 * and its resources run on. So they keep their states until the connection has a new result. */

struct remote_node {
    int64_t held_until; /* 0 while the CIB shows the node as online */
    char host[];        /* id of the node that last had the connection */
};

static const struct cib_resource *find_carrier(const struct cluster_state *s, const char *id)
{
    for (size_t i = 0; id && i < s->resource_count; i++)
        if (strcmp(s->resources[i].id, id) == 0)
            return &s->resources[i];
    return NULL;
}

/* Returns NULL if the host is down. */
static const struct cib_node *find_live_host(const struct report_builder *b, const char *id)
{
    const struct cluster_state *s = b->state;
    for (const struct cib_node *n = s->nodes; n < s->nodes + s->node_count; n++)
        if (strcmp(n->id, id) == 0 && (n->online || n->pending) && !report_is_lost(b, n))
            return n;
    return NULL;
}

/* Returns whether a result says that a connection or container has stopped or failed. */
static bool has_carrier_ended(const struct report_builder *b, const struct cib_resource *r,
                              const struct cib_node *host)
{
    if (!r || r->has_response)
        return true;
    if (r->role != CIB_STOPPED)
        return false;
    return r->condition == CIB_FAILED || (host && report_has_history(b->cib, host, r->id));
}

static bool is_carrier_unknown(const struct report_builder *b, const struct cib_resource *r,
                               const struct cib_node *host)
{
    return r && (!host || !report_has_history(b->cib, host, r->id));
}

static bool hold_remote_node(struct report_builder *b, const struct cib_node *n,
                             struct remote_node *known)
{
    const struct cluster_timing *timing = &b->all->timing;
    const struct cib_node *host = find_live_host(b, known->host);
    const struct cib_resource *connection = find_carrier(b->state, n->name);
    const struct cib_resource *container = find_carrier(b->state, n->container);
    if (has_carrier_ended(b, connection, host))
        return false;
    if (n->container && (!host || has_carrier_ended(b, container, host)))
        return false;
    if (!is_carrier_unknown(b, connection, host) && !is_carrier_unknown(b, container, host))
        return false;
    /* A node that does not accept a new connection soon may have been lost with its host. */
    const bool awaits_probe = host && !n->connecting;
    const int64_t limit_ms = awaits_probe ? PROBE_MS + timing_stall_ms(timing) : FAILOVER_MS;
    const int64_t due_ms = b->now_ms + limit_ms + timing->reaction_ms;
    if (known->held_until == 0 || (awaits_probe && report_has_pending_operation(b->state, NULL)))
        known->held_until = due_ms;
    known->held_until = MIN(known->held_until, due_ms);
    if (known->held_until <= b->now_ms) { /* only a probe that is still to come outlasts the time */
        const struct cib_resource *probed = container ? container : connection;
        const xmlNode *resources = cib_first(cib_first(b->cib, "configuration"), "resources");
        return awaits_probe && !host->is_idle && is_carrier_unknown(b, probed, host) &&
               obstacle_allows_probe(b->state, b->cib, cib_find_primitive(resources, probed->id),
                                     host);
    }
    b->until = MIN(b->until, known->held_until);
    return true;
}

static void remember_remote_node(const struct report_builder *b, const struct cib_node *n)
{
    const struct cib_resource *connection = find_carrier(b->state, n->name);
    if (!connection || !connection->owner)
        return;
    const size_t size = strlen(connection->owner->id) + 1;
    struct remote_node *known = g_malloc0(sizeof(*known) + size);
    memcpy(known->host, connection->owner->id, size);
    g_hash_table_insert(b->all->remote_nodes, g_strdup(n->name), known);
}

void report_follow_remote_nodes(struct report_builder *b)
{
    const struct cluster_state *s = b->state;
    for (const struct cib_node *n = s->nodes; n < s->nodes + s->node_count; n++) {
        if (n->kind == CIB_NODE_MEMBER)
            continue;
        struct remote_node *known = g_hash_table_lookup(b->all->remote_nodes, n->name);
        if (n->online && !n->connecting)
            remember_remote_node(b, n);
        else if (known && (n->failed_resource || !hold_remote_node(b, n, known)))
            g_hash_table_remove(b->all->remote_nodes, n->name);
    }
}

bool report_holds_remote_node(const struct report_builder *b, const struct cib_node *n)
{
    const struct remote_node *known = n ? g_hash_table_lookup(b->all->remote_nodes, n->name) : NULL;
    return known && known->held_until != 0;
}
