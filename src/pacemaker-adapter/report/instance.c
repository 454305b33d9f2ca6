/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/report/instance.h"

#include "pacemaker-adapter/report/internal.h"

const struct cib_group *objects_find_stopped_instance(const struct reported_objects *all,
                                                      const char *id, const char **ret_name)
{
    const struct reported_object *e = all && id ? g_hash_table_lookup(all->by_id, id) : NULL;
    if (!e || !e->is_there || e->o.kind != OBJECT_RESOURCE || e->o.resource)
        return NULL;
    const struct cib_object *clone = objects_find(all, json_text_field(e->last, "group"));
    if (!clone || !clone->group)
        return NULL;
    *ret_name = json_text_field(e->last, "name");
    return clone->group;
}
