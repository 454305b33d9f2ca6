/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/cib/failures.h"

#include <string.h>

#define LATEST_TIME (INT32_MAX * 1000ll) /* an absurd time must not overflow in a sum */

struct cib_failure_name cib_parse_failure_name(const char *name)
{
    static const char *const prefixes[] = {[CIB_FAIL_COUNT] = "fail-count-",
                                           [CIB_LAST_FAILURE] = "last-failure-"};
    for (unsigned kind = CIB_FAIL_COUNT; name && kind < ARRAY_SIZE(prefixes); kind++) {
        const size_t size = strlen(prefixes[kind]);
        if (strncmp(name, prefixes[kind], size) == 0)
            return (struct cib_failure_name){kind, name + size, strcspn(name + size, "#")};
    }
    return (struct cib_failure_name){CIB_OTHER_ATTRIBUTE, "", 0};
}

bool cib_is_failure_of(struct cib_failure_name name, const char *resource)
{
    const size_t length = strlen(resource);
    return name.kind != CIB_OTHER_ATTRIBUTE && strncmp(name.resource, resource, length) == 0 &&
           (name.length == length || name.resource[length] == ':');
}

struct cib_failures cib_read_failures(const xmlNode *node_state, const char *resource)
{
    struct cib_failures f = {0};
    CIB_FOREACH (set, cib_first(node_state, "transient_attributes"), "instance_attributes") {
        CIB_FOREACH (pair, set, "nvpair") {
            const struct cib_failure_name name =
                cib_parse_failure_name(cib_attribute(pair, "name"));
            const int64_t value =
                cib_is_failure_of(name, resource) ? cib_number(cib_attribute(pair, "value"), 0) : 0;
            if (name.kind == CIB_FAIL_COUNT && value > 0)
                f.count += MIN(value, CIB_INFINITY);
            else if (value > f.last_time)
                f.last_time = MIN(value, LATEST_TIME);
        }
    }
    return f;
}
