/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/request/upkeep.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/log.h"
#include "pacemaker-adapter/plan/first_start.h"
#include "pacemaker-adapter/plan/joining.h"
#include "pacemaker-adapter/plan/new_group.h"
#include "pacemaker-adapter/plan/parking.h"
#include "pacemaker-adapter/plan/pause.h"

struct upkeep {
    const struct cluster_snapshot *snapshot;
    struct cib_connection *connection;
    struct pacing *pacing;
    GHashTable *ended_moves; /* ids of the constraints to remove */
    char *removal_path;      /* XPath of the constraint that is being removed, or NULL */
    char *closing_epoch;     /* epoch of the write for closed nodes that is under way, or NULL */
};

static void clear_leftovers(struct upkeep *u);

static void on_leftover_removed(int code, void *upkeep)
{
    struct upkeep *u = upkeep;
    free(TAKE_PTR(u->removal_path));
    if (code)
        log_warning("constraint_left reason=%s", log_quote(pcmk_strerror(code)));
    else if (u->snapshot->tree)
        clear_leftovers(u);
}

static const xmlNode *find_ended_move(struct upkeep *u)
{
    CIB_FOREACH (n, cib_first(cib_first(u->snapshot->tree, "configuration"), "constraints"), NULL) {
        if (cib_id_has_prefix(n, CIB_MOVE) && upkeep_ends_move(u, cib_attribute(n, "id")))
            return n;
    }
    g_hash_table_remove_all(u->ended_moves);
    return NULL;
}

static void clear_leftovers(struct upkeep *u)
{
    struct cib_edit e;
    if (u->removal_path)
        return;
    /* The end of a move is the last step of a request, and its constraint can hinder a recovery. */
    const xmlNode *n = find_ended_move(u);
    const bool may_tidy = cluster_snapshot_may_write(u->snapshot) && !pacing_must_wait(u->pacing);
    if (!n && may_tidy)
        n = pause_leftover(u->snapshot);
    if (!n && may_tidy)
        n = joining_find_leftover(u->snapshot);
    if (!n && may_tidy)
        n = new_group_find_leftover(u->snapshot);
    if (!n && may_tidy)
        n = parking_find_leftover(u->snapshot);
    cib_edit_begin(&e, u->snapshot->tree);
    if (n)
        cib_edit_remove(&e, n);
    if (may_tidy)
        first_start_remove_leftovers(u->snapshot, &e);
    if (!e.code && e.remove.size > 0)
        u->removal_path = strndup((const char *)e.remove.data, e.remove.size);
    if (u->removal_path &&
        cib_connection_write(u->connection, CIB_WRITE_REMOVE, u->removal_path, NULL,
                             cib_xpath | cib_multiple, on_leftover_removed, u) < 0)
        free(TAKE_PTR(u->removal_path));
    cib_edit_fini(&e);
}

static void close_nodes(struct upkeep *u);

static void on_nodes_closed(int code, void *upkeep)
{
    struct upkeep *u = upkeep;
    const xmlNode *tree = u->snapshot->tree;
    g_autofree char *epoch = TAKE_PTR(u->closing_epoch);
    if (code && code != -ENXIO)
        log_warning("node_not_closed reason=%s", log_quote(pcmk_strerror(code)));
    else if (tree && cib_connection_is_current(u->connection) && !cib_has(tree, "epoch", epoch))
        close_nodes(u); /* more may have changed during the write */
}

/* Keeps the constraints of closed nodes up to date. The adapters of all nodes do this, so a write
 * is void if the configuration has changed since it was planned. It keeps no pause, in which
 * Pacemaker would put groups there. */
static void close_nodes(struct upkeep *u)
{
    const struct cluster_snapshot *snapshot = u->snapshot;
    const char *epoch = cib_attribute(snapshot->tree, "epoch");
    struct plan p = {.snapshot = snapshot};
    if (u->closing_epoch || !epoch || !cluster_snapshot_may_write(snapshot))
        return;
    cib_edit_begin(&p.edit, snapshot->tree);
    for (size_t i = 0; i < snapshot->state->node_count; i++)
        if (snapshot->state->nodes[i].closed)
            plan_close_node(&p, &snapshot->state->nodes[i]);
    if (!p.edit.code && cib_edit_has_update(&p.edit)) {
        g_autofree char *section = g_strdup_printf("/cib[@epoch='%s']/configuration", epoch);
        u->closing_epoch = g_strdup(epoch);
        if (cib_connection_write(u->connection, CIB_WRITE_MODIFY, section, p.edit.update,
                                 cib_can_create | cib_xpath, on_nodes_closed, u) < 0)
            g_clear_pointer(&u->closing_epoch, g_free);
    }
    plan_fini(&p);
}

void upkeep_end_move(struct upkeep *u, const char *id)
{
    g_hash_table_add(u->ended_moves, g_strdup(id));
}

bool upkeep_ends_move(const struct upkeep *u, const char *id)
{
    return g_hash_table_contains(u->ended_moves, id);
}

void upkeep_constraints(struct upkeep *u)
{
    clear_leftovers(u);
    close_nodes(u);
}

struct upkeep *upkeep_create(const struct cluster_snapshot *snapshot,
                             struct cib_connection *connection, struct pacing *pacing)
{
    struct upkeep *u = g_new0(struct upkeep, 1);
    *u = (struct upkeep){.snapshot = snapshot,
                         .connection = connection,
                         .pacing = pacing,
                         .ended_moves =
                             g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL)};
    return u;
}

void upkeep_destroy(struct upkeep *u)
{
    g_hash_table_destroy(u->ended_moves);
    g_free(u);
}
