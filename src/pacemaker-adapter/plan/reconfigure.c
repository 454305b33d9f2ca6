/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/plan/reconfigure.h"

#include "base/error.h"
#include "pacemaker-adapter/plan/config.h"
#include "pacemaker-adapter/plan/defeated.h"
#include "pacemaker-adapter/plan/run.h"

/* Pacemaker cannot update and remove in one write. So the update gives each pair that the next
 * write removes the value that counts as none, and that write then changes nothing that runs. */
static void blank_removed_pairs(struct plan *p)
{
    if (p->edit.code || p->edit.remove.size == 0 || !cib_edit_has_update(&p->edit))
        return;
    xmlXPathObject *found = cib_edit_find_removed(&p->edit, p->snapshot->tree);
    if (!found) {
        cib_edit_refuse(&p->edit, ERR_NOT_ENOUGH_QUOTA, "the request removes too many values");
        return;
    }
    for (int i = 0; found->nodesetval && i < found->nodesetval->nodeNr; i++) {
        const xmlNode *n = found->nodesetval->nodeTab[i];
        if (cib_is(n, "nvpair"))
            cib_edit_attribute(&p->edit, cib_edit_existing(&p->edit, n), "value", "#default");
    }
    xmlXPathFreeObject(found);
}

/* After a change of its parameters Pacemaker forgets a resource's failures, except a failed
 * stop. */
static const struct cib_resource *find_resource_to_clean_up(const struct plan *p)
{
    const struct cib_object *o = plan_named(p, json_object_get(p->in, "object"));
    const struct cib_resource *r = o ? o->resource : NULL;
    if (!r || !r->wanted || !json_is_true(json_object_get(p->in, "retry")))
        return NULL;
    const bool has_new_parameters = json_object_size(json_object_get(p->in, "parameters")) > 0;
    return r->blocked || (r->managed && !has_new_parameters) ? r : NULL;
}

void plan_reconfigure(struct plan *p)
{
    const json_t *whole = p->in, *parts = json_object_get(whole, "parts");
    bool needs_cleanup = false;
    for (size_t i = 0; i < json_array_size(parts) && !p->edit.code; i++) {
        p->in = json_array_get(parts, i);
        const struct cib_resource *failed = find_resource_to_clean_up(p);
        needs_cleanup |= failed != NULL;
        if (p->stage == 0)
            plan_set(p);
        else if (failed)
            plan_clean_up_for_start(p, failed);
        plan_warn_of_defeated(p);
    }
    p->in = whole;
    blank_removed_pairs(p);
    if (p->stage == 0 && needs_cleanup) { /* earlier it would start with the old values */
        p->stage = 1;
        p->is_part = true;
    }
}
