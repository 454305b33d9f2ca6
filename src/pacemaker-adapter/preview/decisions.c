/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/preview/decisions.h"

#include <errno.h>
#include <string.h>

#include "pacemaker-adapter/cib/apply.h"

#include <glib.h>

/* Returns the child with this name and attribute, which it adds if necessary. `attribute` may be NULL. Returns NULL if `parent`
 * is, or if out of memory. */
static xmlNode *ensure_status_element(xmlNode *parent, const char *name, const char *attribute,
                                      const char *value)
{
    CIB_FOREACH (n, parent, name) {
        if (!attribute || cib_has(n, attribute, value))
            return n;
    }
    xmlNode *n = parent ? xmlNewChild(parent, NULL, (const xmlChar *)name, NULL) : NULL;
    if (n && attribute && !xmlSetProp(n, (const xmlChar *)attribute, (const xmlChar *)value))
        return NULL;
    return n;
}

/* The scheduler numbers the instances of an anonymous clone, as in "web:1", and their histories do not. */
static void drop_histories_of(const xmlNode *histories, const char *resource)
{
    g_autofree char *plain = g_strndup(resource, strcspn(resource, ":"));
    for (xmlNode *n = cib_first(histories, NULL), *next; n; n = next) {
        next = cib_next(n, NULL);
        if (cib_has(n, "id", resource) || cib_has(n, "id", plain))
            cib_drop_element(n);
    }
}

/* Replaces the history of the resource on the node by one successful operation. */
static int record_operation(xmlNode *status, const char *node, const char *resource,
                            const char *operation)
{
    xmlNode *n = ensure_status_element(status, "node_state", "uname", node);
    n = ensure_status_element(n, "lrm", NULL, NULL);
    n = ensure_status_element(n, "lrm_resources", NULL, NULL);
    drop_histories_of(n, resource);
    n = ensure_status_element(n, "lrm_resource", "id", resource);
    return ensure_status_element(n, "lrm_rsc_op", "operation", operation) ? 0 : -ENOMEM;
}

static const char *either_attribute(const xmlNode *n, const char *first, const char *second)
{
    return cib_attribute(n, first) ? cib_attribute(n, first) : cib_attribute(n, second);
}

/* A plain start or a stop has "node". Other actions have "source", "dest" or both. */
static int record_decision(xmlNode *status, const xmlNode *action)
{
    const char *resource = cib_attribute(action, "resource");
    const char *from = either_attribute(action, "source", "node");
    const char *to = cib_attribute(action, "dest") ? cib_attribute(action, "dest") : from;
    const char *role = either_attribute(action, "next-role", "role");
    if (!resource || !to || cib_has(action, "action", "reload") ||
        cib_true(cib_attribute(action, "blocked"), false))
        return 0;
    if (cib_has(action, "action", "stop") || g_strcmp0(role, "Stopped") == 0)
        return record_operation(status, from ? from : to, resource, "stop");
    const bool is_promoted = g_strcmp0(role, "Promoted") == 0 || g_strcmp0(role, "Master") == 0;
    const int r =
        from && strcmp(from, to) != 0 ? record_operation(status, from, resource, "stop") : 0;
    return r < 0 ? r : record_operation(status, to, resource, is_promoted ? "promote" : "start");
}

int decisions_record(xmlNode *cib, const xmlNode *actions)
{
    int r = 0;
    CIB_FOREACH (action, actions, "rsc_action") {
        r = r < 0 ? r : record_decision(cib_first(cib, "status"), action);
    }
    return r;
}
