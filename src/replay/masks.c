/* SPDX-License-Identifier: MIT */
#include "replay/masks.h"

#include <string.h>

#include "pacemaker-adapter/report/config.h"

#define DIGEST_OF_NOTHING "f2317cad3d54cec5d7d7aa7d0bf35cf8"

/* Appends the names of all pairs below an element. Returns whether one has a mask. */
static bool list_pair_names(const xmlNode *n, GString *names)
{
    bool has_mask = cib_is_mask(cib_attribute(n, "value"));
    g_autofree char *word = g_strconcat(" ", cib_attribute(n, "name"), " ", NULL);
    if (!strstr(names->str, word))
        g_string_append(names, word + 1);
    CIB_FOREACH (child, n, NULL) {
        has_mask |= list_pair_names(child, names);
    }
    return has_mask;
}

/* crm_simulate overlooks a change if the digest of the parameters that are not private fits. So all
 * of them become private. */
static void correct_digests(xmlNode *record, const json_t *then, json_t *now, const char *names)
{
    bool has_mask = false, has_changed = json_object_size(then) != json_object_size(now);
    const char *name;
    json_t *value;
    json_object_foreach (now, name, value) {
        const bool is_mask = cib_is_mask(json_string_value(value));
        has_mask |= is_mask;
        has_changed |= !is_mask && !json_equal(value, json_object_get(then, name));
    }
    if (!has_mask)
        return;
    xmlSetProp(record, BAD_CAST "op-secure-params", BAD_CAST names);
    xmlSetProp(record, BAD_CAST "op-secure-digest", BAD_CAST(has_changed ? "" : DIGEST_OF_NOTHING));
    if (has_changed)
        return;
    /* These decide whether a failure is forgotten. */
    xmlUnsetProp(record, BAD_CAST "op-digest");
    xmlUnsetProp(record, BAD_CAST "op-restart-digest");
}

/* Corrects the records of a resource on a node, or only notes them if `names` is NULL. */
static void visit_records(json_t *known, const struct cib_resource *r, const struct cib_node *n,
                          const char *names)
{
    json_auto_t *now = config_parameters(r, n);
    CIB_FOREACH (history, cib_first(cib_first(n->state, "lrm"), "lrm_resources"), NULL) {
        CIB_FOREACH (record, cib_has(history, "id", r->id) ? history : NULL, "lrm_rsc_op") {
            g_autofree char *key =
                g_strjoin(" ", r->id, n->id, cib_attribute(record, "transition-key"),
                          cib_attribute(record, "op-digest"), NULL);
            const json_t *then = json_object_get(known, key);
            if (names)
                correct_digests(record, then ? then : now, now, names);
            else if (!then)
                json_set_value(known, key, json_incref(now));
        }
    }
}

static void visit_all_records(json_t *known, const xmlNode *cib, int64_t time, const char *names)
{
    struct cluster_state *s;
    if (cib_state_create(cib, time, &s) < 0)
        return;
    for (const struct cib_resource *r = s->resources; r < s->resources + s->resource_count; r++)
        for (size_t k = 0; k < s->node_count; k++)
            visit_records(known, r, &s->nodes[k], names);
    cib_state_destroy(s);
}

void masks_note_parameters(json_t *known, const xmlNode *cib, int64_t time)
{
    visit_all_records(known, cib, time, NULL);
}

void masks_correct_digests(json_t *known, xmlNode *cib, int64_t time)
{
    g_autoptr(GString) names = g_string_new(" CRM_meta_timeout "); /* a monitor's digest has it */
    if (list_pair_names(cib_first(cib_first(cib, "configuration"), "resources"), names))
        visit_all_records(known, cib, time, names->str);
}
