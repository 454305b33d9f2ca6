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
    json_decref(snapshot->external.author);
    snapshot->external.author = NULL;
}

/* A node that has come back has its old history until Pacemaker has probed it. The first change ends the holds of all its
 * resources. */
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
            json_object_get(heard, id))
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

int cluster_snapshot_derive(struct cluster_snapshot *snapshot)
{
    const int64_t now = adapter_wall_seconds();
    const int r = snapshot->state ? cib_state_update(snapshot->state, now) : -ESTALE;
    if (r != -ESTALE)
        return r;
    forget_cib_state(snapshot);
    return cib_state_create(snapshot->tree, now, &snapshot->state);
}
