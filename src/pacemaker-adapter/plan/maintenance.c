/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/plan/maintenance.h"

#include "base/error.h"

#define MAINTENANCE_MODE "maintenance-mode"
#define MAIN_SET "cib-bootstrap-options"

/* Returns a set of cluster options in the update that always applies. The main set outranks all
 * others. */
static xmlNode *edit_cluster_options(struct plan *p, const xmlNode *config)
{
    CIB_FOREACH (set, config, "cluster_property_set") {
        if (cib_has(set, "id", MAIN_SET) && !cib_first(set, "rule"))
            return cib_edit_existing(&p->edit, set);
    }
    return cib_edit_new(&p->edit, cib_edit_section(&p->edit, "crm_config"), "cluster_property_set",
                        MAIN_SET);
}

void plan_maintenance(struct plan *p)
{
    const json_t *on = json_object_get(p->in, "on");
    const xmlNode *config = cib_first(p->edit.configuration, "crm_config");
    const struct cib_subject now = {.now = p->snapshot->state->now};
    const char *value = json_is_true(on) ? "true" : "false";
    bool has_pair = false;
    if (!json_is_boolean(on))
        cib_edit_refuse(&p->edit, ERR_INVALID_PARAMETER, "the request says neither on nor off");
    if (p->snapshot->state->maintenance == json_is_true(on))
        return;

    /* crm_attribute refuses an option that is in several sets, so one that exists is changed in its
     * place. */
    CIB_FOREACH (reference, config, "cluster_property_set") {
        const xmlNode *set = cib_resolve(reference, NULL);
        CIB_FOREACH (pair, set, "nvpair") {
            if (g_strcmp0(cib_pair_field(pair, "name", NULL), MAINTENANCE_MODE) != 0)
                continue;
            if (!cib_first(set, "rule")) {
                xmlNode *changed = cib_edit_existing(&p->edit, cib_resolve(pair, NULL));
                cib_edit_attribute(&p->edit, changed, "value", value);
                has_pair = true;
            } else if (cib_rule_allows(set, &now)) {
                cib_edit_refuse(&p->edit, ERR_NOT_SUPPORTED,
                                "a rule decides " MAINTENANCE_MODE
                                " now; change it with " CIB_EDITORS);
            }
        }
    }
    if (has_pair)
        return;
    xmlNode *set = edit_cluster_options(p, config);
    xmlNode *pair =
        cib_edit_new(&p->edit, set, "nvpair", "%s-" MAINTENANCE_MODE, cib_attribute(set, "id"));
    cib_edit_attribute(&p->edit, pair, "name", MAINTENANCE_MODE);
    cib_edit_attribute(&p->edit, pair, "value", value);
}
