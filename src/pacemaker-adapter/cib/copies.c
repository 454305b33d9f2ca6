/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/cib/internal.h"

#include "pacemaker-adapter/cib/option.h"

/* A resource that an administrator copies gets the clusapi-id of its original. The constraints that
 * ClusPort has written tell the two apart, or else the order: tools append what is new. */

static const char *read_given_id(const struct primitive *p)
{
    return p->clone ? NULL : cib_plain_meta(p->xml, "clusapi-id");
}

bool cib_has_group_colocation(const struct cib *c, const struct primitive *p)
{
    CIB_FOREACH (n, cib_first(c->configuration, "constraints"), "rsc_colocation") {
        if (cib_id_has_prefix(n, "clusapi-with-") &&
            (cib_has(n, "rsc", p->id) || cib_has(n, "with-rsc", p->id)))
            return true;
    }
    return false;
}

int cib_mark_copies(struct cib *c)
{
    struct cib_table firsts = {.memory = &c->memory};
    for (struct primitive *p = c->primitives; p; p = p->next) {
        const char *id = read_given_id(p);
        struct primitive *first = id ? cib_get(&firsts, NULL, id) : NULL;
        if (!first) {
            const int r = cib_put(&firsts, NULL, id, p);
            if (r < 0)
                return r;
        } else if (first->is_copy || cib_has_group_colocation(c, first)) {
            p->is_copy = true;
        } else {
            first->is_copy = cib_has_group_colocation(c, p);
            p->is_copy = !first->is_copy;
        }
    }
    return 0;
}
