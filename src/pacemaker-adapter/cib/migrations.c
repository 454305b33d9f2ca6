/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/cib/migrations.h"

#include <stdlib.h>
#include <string.h>

#include "base/quote.h"
#include "base/text.h"
#include "pacemaker-adapter/cib/xml.h"

const xmlNode *cib_history_on(const struct cib_node *n, const char *resource)
{
    CIB_FOREACH (history, cib_first(cib_first(n->state, "lrm"), "lrm_resources"), "lrm_resource") {
        if (cib_has(history, "id", resource))
            return history;
    }
    return NULL;
}

static const xmlNode *find_successful_migrate_to(const struct cib_node *n, const char *resource)
{
    CIB_FOREACH (op, cib_history_on(n, resource), "lrm_rsc_op") {
        if (cib_has(op, "operation", "migrate_to") && cib_has(op, "rc-code", "0") &&
            cib_has(op, "op-status", "0"))
            return op;
    }
    return NULL;
}

/* Until then, the migrate_to is all that says that the resource has left the node. */
static bool has_later_result(const xmlNode *migrate_to)
{
    const int64_t call = cib_number(cib_attribute(migrate_to, "call-id"), 0);
    CIB_FOREACH (op, migrate_to->parent, "lrm_rsc_op") {
        if (cib_has(op, "interval", "0") && cib_number(cib_attribute(op, "call-id"), 0) > call)
            return true;
    }
    return false;
}

bool cib_is_ending_migration(const struct cib_node *n, const char *resource)
{
    const xmlNode *op = find_successful_migrate_to(n, resource);
    return op && !has_later_result(op);
}

const xmlNode *cib_find_past_migration(const struct cib_node *n, const char *resource)
{
    const xmlNode *op = find_successful_migrate_to(n, resource);
    return op && has_later_result(op) ? op : NULL;
}

bool cib_is_cleaned_with(const struct cib_resource *r, const char *resource)
{
    return strcmp(r->id, resource) == 0 || (r->xml && cib_is(r->xml->parent, "group") &&
                                            cib_find_primitive(r->xml->parent, resource));
}

static bool cleans_migrated_resource(const struct cib_resource *r)
{
    const struct cluster_state *s = r->state;
    for (size_t i = 0; i < s->resource_count; i++) {
        if (!cib_is_cleaned_with(&s->resources[i], r->id))
            continue;
        for (size_t k = 0; k < s->node_count; k++)
            if (find_successful_migrate_to(&s->nodes[k], s->resources[i].id))
                return true;
    }
    return false;
}

char *cib_cleanup_command(const struct cib_resource *r, const char *name, const char *node)
{
    char *command = !r->is_instance && cleans_migrated_resource(r)
                        ? text_format("clusport resource cleanup %s", shell_escaped_name(name))
                        : text_format("crm_resource --cleanup --resource %s --node %s",
                                      shell_escaped(r->id), shell_escaped(node));
    if (!command)
        abort();
    return command;
}
