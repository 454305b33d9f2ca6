/* SPDX-License-Identifier: MIT */
#include "engine/unused_state.h"

/* A new cluster has the core group, and the registry value ClusterInstanceID. Named readers do not
 * count: services such as alert senders create them as soon as they start. */
bool is_unused_embedded_state(const struct model *m)
{
    const struct cluster *c = model_cluster(m);
    if (!c || c->is_mirror)
        return false;
    const struct registry_key *root = model_key(m, "");
    return map_count(model_objects(m, OBJECT_GROUP)) <= 1 &&
           map_count(model_objects(m, OBJECT_RESOURCE)) == 0 && c->set_count == 0 &&
           map_count(root->subkeys) == 0 && map_count(root->values) <= 1;
}
