/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/cib/inert.h"

#include <fnmatch.h>
#include <string.h>

#include "pacemaker-adapter/cib/xml.h"

static bool matches_some_pattern(const char *text, const char *const *patterns)
{
    for (; text && *patterns; patterns++)
        if (fnmatch(*patterns, text, 0) == 0)
            return true;
    return false;
}

static bool modifies_only(const xmlNode *change, const char *const *fields)
{
    CIB_FOREACH (a, cib_first(change, "change-list"), "change-attr") {
        if (!matches_some_pattern(cib_attribute(a, "name"), fields))
            return false;
    }
    return cib_has(change, "operation", "modify");
}

/* Returns whether the configuration reads the node attribute, or refers to an element on its path.
 * A name with "%" is built from a resource's id. */
static bool reads_attribute(const xmlNode *parent, const char *name, const char *path)
{
    static const char *const fields[] = {"attribute", "score-attribute", "node-attribute",
                                         "target-attribute", NULL};
    CIB_FOREACH (n, parent, NULL) {
        const char *shared = cib_attribute(n, "id-ref");
        for (size_t i = 0; !cib_is(n, "nvpair") && fields[i]; i++) {
            const char *read = cib_attribute(n, fields[i]);
            if (read && (strcmp(read, name) == 0 || strchr(read, '%')))
                return true;
        }
        if ((cib_has(n, "name", "reader_attribute") && cib_has(n, "value", name)) ||
            (shared && strstr(path, shared)) || reads_attribute(n, name, path))
            return true;
    }
    return false;
}

bool cib_change_is_inert(const xmlNode *change, const xmlNode *cib)
{
    static const char *const counters[] = {"epoch", "num_updates", "cib-last-written", "update-*",
                                           NULL};
    static const char *const places[] = {"/cib/status/*/transient_attributes*",
                                         "/cib/configuration/nodes/*/instance_attributes*", NULL};
    static const char *const deciding[] = {
        "#*", "clusapi-*", "fail-count-*", "last-failure-*", "maintenance", "master-*", "shutdown",
        "site-name", "standby", "resource-discovery-enabled", "terminate",
        /* risk/standby.c reads these, and what the parameter reader_attribute names. */
        "readable", "*-data-status", "*-receiver-status", "*_sync_state", "hana_*_site",
        "*_srHook*", "*_srPoll*", NULL};
    const char *path = cib_attribute(change, "path");
    const xmlNode *pair = cib_first(cib_first(change, "change-result"), "nvpair");
    const char *name = cib_attribute(pair, "name");
    if (cib_has(change, "path", "/cib"))
        return modifies_only(change, counters);
    return name && matches_some_pattern(path, places) &&
           modifies_only(change, (const char *[]){"value", NULL}) &&
           !matches_some_pattern(name, deciding) &&
           !reads_attribute(cib_first(cib, "configuration"), name, path);
}
