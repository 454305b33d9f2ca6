/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/cib/option.h"

#include <string.h>
#include <strings.h>

/* The value "#default" counts as no value. */
static const char *find_value_in_set(const xmlNode *set, const char *name,
                                     const struct cib_table *ids)
{
    CIB_FOREACH (pair, cib_pairs(set), "nvpair") {
        const char *own = cib_pair_field(pair, "name", ids);
        if (!own || strcmp(own, name) != 0)
            continue;
        const char *value = cib_pair_field(pair, "value", ids);
        return value && strcasecmp(value, "#default") != 0 ? value : NULL;
    }
    return NULL;
}

const char *cib_option_with_template(const xmlNode *parent, const xmlNode *template_,
                                     const char *set, const char *name, const struct cib_table *ids,
                                     const struct cib_subject *about)
{
    const xmlNode *const from[] = {template_, parent};
    const char *best = NULL;
    int64_t best_score = INT64_MIN;
    for (size_t i = 0; i < ARRAY_SIZE(from); i++) {
        CIB_FOREACH (reference, from[i], set) {
            const xmlNode *s = cib_resolve(reference, ids);
            const int64_t score = cib_has(s, "id", "cib-bootstrap-options")
                                      ? INT64_MAX
                                      : cib_number(cib_attribute(s, "score"), 0);
            const char *value = score < best_score ? NULL : find_value_in_set(s, name, ids);
            if (!value || (about->ignores_policies && cib_is_policy(s)) ||
                !cib_rule_allows(s, about))
                continue;
            best = value;
            best_score = score;
        }
    }
    return best;
}

const char *cib_option(const xmlNode *parent, const char *set, const char *name,
                       const struct cib_table *ids, const struct cib_subject *about)
{
    return cib_option_with_template(parent, NULL, set, name, ids, about);
}

const char *cib_plain_meta(const xmlNode *xml, const char *name)
{
    CIB_FOREACH (set, xml, "meta_attributes") {
        CIB_FOREACH (pair, set, "nvpair") {
            const char *n = cib_attribute(pair, "name");
            if (n && strcmp(n, name) == 0)
                return cib_attribute(pair, "value");
        }
    }
    return NULL;
}

bool cib_set_applies(const xmlNode *set, int64_t now)
{
    const xmlNode *rule = cib_resolve(cib_first(set, "rule"), NULL);
    return !cib_rule_has_date(rule) || cib_rule_holds(rule, &(struct cib_subject){.now = now});
}

static bool is_ban(const xmlNode *e)
{
    return cib_number(cib_attribute(e, "score"), 0) <= -CIB_INFINITY && !cib_has_promoted_role(e);
}

bool cib_excludes(const xmlNode *constraint, const struct cib_subject *node)
{
    const char *id = cib_attribute(constraint, "id");
    if (!cib_is(constraint, "rsc_location") || !id || strncmp(id, CIB_MOVE, strlen(CIB_MOVE)) == 0)
        return false;
    if (cib_has(constraint, "node", node->node_name))
        return is_ban(constraint);
    CIB_FOREACH (rule, constraint, "rule") {
        if (is_ban(rule) && cib_rule_holds(rule, node))
            return true;
    }
    return false;
}
