/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/plan/order.h"

#include <string.h>

#include "base/error.h"

/* Writes the order in which groups start. Each constraint has two sets of resources: those of the
 * first start before those of the second, if both start. So it does not affect running or stopping
 * resources, and does not wait for unwanted ones. An anchor is in the set with its members, so that
 * a group without resources has its place too. */

static void append_id(struct plan *p, json_t *ids, const char *id)
{
    if (json_array_append_new(ids, json_string(id)) < 0)
        cib_edit_refuse(&p->edit, ERR_NOT_ENOUGH_MEMORY, "the adapter is out of memory");
}

/* Returns the XML ids for those of the groups that are still configured, in the order of the
 * configuration. */
static json_t *resources_of_groups(struct plan *p, const json_t *groups)
{
    json_auto_t *wanted = json_object();
    json_t *ids = json_array();
    const json_t *each;
    size_t i;
    json_array_foreach (groups, i, each) {
        const struct cib_object *o = plan_named(p, each);
        if (o && o->group && json_object_set_new(wanted, o->group->id, json_true()) < 0)
            cib_edit_refuse(&p->edit, ERR_NOT_ENOUGH_MEMORY, "the adapter is out of memory");
    }
    CIB_FOREACH (n, cib_first(p->edit.configuration, "resources"), NULL) {
        const char *id = cib_attribute(n, "id"), *anchor = plan_anchor_of(p, n);
        if (json_object_get(wanted, id) || (anchor && json_object_get(wanted, anchor)))
            append_id(p, ids, id);
    }
    return ids;
}

static bool set_has_resources(struct plan *p, const xmlNode *set, const json_t *ids)
{
    json_auto_t *present = json_array();
    CIB_FOREACH (reference, set, NULL) {
        append_id(p, present, cib_attribute(reference, "id"));
    }
    return json_equal(present, ids);
}

static const xmlNode *find_order(struct plan *p, const json_t *first, const json_t *then)
{
    CIB_FOREACH (n, plan_constraints(p), NULL) {
        const xmlNode *set = plan_is_start_order(n) ? cib_first(n, NULL) : NULL;
        if (set && cib_next(set, NULL) && set_has_resources(p, set, first) &&
            set_has_resources(p, cib_next(set, NULL), then))
            return n;
    }
    return NULL;
}

static void put_set(struct plan *p, xmlNode *order, const char *name, const json_t *ids)
{
    xmlNode *set =
        cib_edit_new(&p->edit, order, "resource_set", "%s-%s", cib_attribute(order, "id"), name);
    const json_t *id;
    size_t i;
    cib_edit_attribute(&p->edit, set, "sequential", "false");
    json_array_foreach (ids, i, id)
        plan_put_reference(p, set, json_string_value(id));
}

static void create_order(struct plan *p, const json_t *first, const json_t *then)
{
    xmlNode *n = cib_edit_new(&p->edit, cib_edit_section(&p->edit, "constraints"), "rsc_order",
                              PLAN_START "%s", json_string_value(json_array_get(then, 0)));
    cib_edit_attribute(&p->edit, n, "kind", "Optional");
    cib_edit_attribute(&p->edit, n, "symmetrical", "false");
    put_set(p, n, "first", first);
    put_set(p, n, "then", then);
}

void plan_start_order(struct plan *p)
{
    const json_t *each;
    size_t i;
    json_auto_t *stay = json_object();
    json_array_foreach (json_object_get(p->in, "orders"), i, each) {
        json_auto_t *first = resources_of_groups(p, json_object_get(each, "first"));
        json_auto_t *then = resources_of_groups(p, json_object_get(each, "then"));
        if (json_array_size(first) == 0 || json_array_size(then) == 0)
            continue;
        const xmlNode *present = find_order(p, first, then);
        if (!present)
            create_order(p, first, then);
        else if (json_object_set_new(stay, cib_attribute(present, "id"), json_true()) < 0)
            cib_edit_refuse(&p->edit, ERR_NOT_ENOUGH_MEMORY, "the adapter is out of memory");
    }
    CIB_FOREACH (old, plan_constraints(p), NULL) {
        if (plan_is_start_order(old) && !json_object_get(stay, cib_attribute(old, "id")))
            cib_edit_remove(&p->edit, old);
    }
}
