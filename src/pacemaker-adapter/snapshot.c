/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/snapshot.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "pacemaker-adapter/adapter.h"
#include "pacemaker-adapter/cib/xml.h"
#include "pacemaker-adapter/json_fields.h"

#include <crm/common/xml.h> /* xml_apply_patchset() */

const struct cib_object *cluster_snapshot_find(const struct cluster_snapshot *snapshot,
                                               const char *id)
{
    return objects_find(snapshot->objects, id);
}

bool cluster_snapshot_recovers(const struct cluster_snapshot *snapshot,
                               const struct cib_resource *r)
{
    return objects_recovers(snapshot->objects, snapshot->state, r);
}

bool cluster_snapshot_is_unprobed(const struct cluster_snapshot *snapshot,
                                  const struct cib_resource *r)
{
    return objects_may_run_unprobed(snapshot->objects, snapshot->state, r);
}

static void forget_cib_state(struct cluster_snapshot *snapshot)
{
    cib_state_destroy(snapshot->state);
    snapshot->state = NULL;
}

/* libcib must free the tree: it keeps data at each element, which xmlFreeDoc() would leak. */
void cluster_snapshot_forget(struct cluster_snapshot *snapshot)
{
    forget_cib_state(snapshot);
    free_xml(snapshot->tree);
    snapshot->tree = NULL;
    g_clear_pointer(&snapshot->last_primaries, json_decref);
    g_clear_pointer(&snapshot->lagging, json_decref);
    json_decref(snapshot->external.author);
    snapshot->external.author = NULL;
}

static bool erases_history_below(const xmlNode *change, const char *prefix)
{
    const char *path = cib_attribute(change, "path");
    return cib_has(change, "operation", "delete") && path && g_str_has_prefix(path, prefix) &&
           strstr(path, "/lrm_resource[") && !strstr(path, "/lrm_rsc_op[");
}

/* Returns whether the change erases the history of a resource, while its patch leaves others on
 * that node. */
static bool is_partial_erasure(const xmlNode *cib, const xmlNode *change, const char *node_id)
{
    g_autofree char *prefix = g_strdup_printf("/cib/status/node_state[@id='%s']", node_id);
    int left = 0;
    if (!erases_history_below(change, prefix))
        return false;
    CIB_FOREACH (node, cib_first(cib, "status"), "node_state") {
        const xmlNode *lrm = cib_has(node, "id", node_id) ? cib_first(node, "lrm") : NULL;
        CIB_FOREACH (history, cib_first(lrm, "lrm_resources"), "lrm_resource") {
            left++;
        }
    }
    CIB_FOREACH (other, change->parent, "change") {
        left -= erases_history_below(other, prefix);
    }
    return left > 0;
}

/* A node that has come back has its old history until Pacemaker has probed it. The first change
 * ends the holds of all its resources, but the cleanup of one says nothing about the others. */
bool cluster_snapshot_note_heard(struct cluster_snapshot *snapshot, const xmlNode *patch)
{
    json_t *heard = snapshot->external.heard;
    bool has_new = false;
    CIB_FOREACH (change, patch, "change") {
        const char *path = cib_attribute(change, "path");
        char id[64];
        int used = 0;
        if (!path || sscanf(path, "/cib/status/node_state[@id='%63[^']']%n", id, &used) != 1 ||
            !used)
            continue;
        const char *rest = path + used;
        if ((strncmp(rest, "/lrm[", 5) != 0 && (*rest || !cib_first(change, "lrm"))) ||
            json_object_get(heard, id) || is_partial_erasure(snapshot->tree, change, id))
            continue;
        json_set_value(heard, id, json_true());
        has_new = true;
    }
    return has_new;
}

int cluster_snapshot_patch(struct cluster_snapshot *snapshot, xmlNode *patch)
{
    if (snapshot->state && !cib_state_touch(snapshot->state, patch))
        forget_cib_state(snapshot); /* the state points into the tree */
    const int r = xml_apply_patchset(snapshot->tree, patch, TRUE);
    if (r < 0 && r != -pcmk_err_old_data)
        forget_cib_state(snapshot);
    return r;
}

/* The CIB shows the role already while the promotion runs, and still after it has failed. */
static bool has_completed_promotion(const struct cib_resource *r)
{
    return r->role == CIB_PROMOTED && r->owner && !r->pending_operation &&
           (r->condition == CIB_ONLINE || g_strcmp0(r->failed_operation, "promote") != 0);
}

/* Only an unbroken watch proves anything. Without quorum, other nodes may promote an instance
 * unseen. */
static void note_last_primaries(struct cluster_snapshot *snapshot)
{
    const struct cluster_state *s = snapshot->state;
    json_auto_t *before = TAKE_PTR(snapshot->last_primaries);
    bool has_joined = before != NULL;
    for (size_t i = 0; i < s->node_count; i++)
        has_joined = has_joined || s->nodes[i].online;
    if (!s->has_quorum || !has_joined)
        return;
    json_t *all = snapshot->last_primaries = json_must(json_object());
    RESOURCES_FOREACH (r, snapshot) {
        if (!has_completed_promotion(r))
            continue;
        if (!json_object_get(all, r->group))
            json_set_value(all, r->group, json_must(json_object()));
        json_set_value(json_object_get(all, r->group), r->owner->name, json_true());
        for (size_t i = 0; i < r->node_count; i++) /* a bundle has nodes of its own */
            json_set_value(json_object_get(all, r->group), r->nodes[i]->name, json_true());
    }
    for (const struct cib_group *g = s->groups; g < s->groups + s->group_count; g++) {
        if (cib_is(g->xml, "primitive") || cib_is(g->xml, "group") || json_object_get(all, g->id))
            continue;
        json_t *known = before ? json_object_get(before, g->id) : json_null();
        json_set_value(all, g->id, known ? json_incref(known) : json_must(json_object()));
    }
}

int cluster_snapshot_derive(struct cluster_snapshot *snapshot)
{
    const int64_t now = adapter_wall_seconds();
    int r = snapshot->state ? cib_state_update(snapshot->state, now) : -ESTALE;
    if (r == -ESTALE) {
        forget_cib_state(snapshot);
        r = cib_state_create(snapshot->tree, now, &snapshot->state);
    }
    if (r == 0)
        note_last_primaries(snapshot);
    return r;
}
