/* SPDX-License-Identifier: MIT */
#include "fuzz.h"

#include "pacemaker-adapter/cib/state.h"
#include "pacemaker-adapter/cib/xml.h"

/* A CIB, or after a NUL also a patch of it, which is announced and never applied. */
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    _cleanup_(cib_state_destroyp) struct cluster_state *s = NULL;
    xmlDoc *document;
    const char *text = (const char *)data, *patch = memchr(data, 0, size);
    const size_t length = patch ? (size_t)(patch - text) : size;

    if (cib_state_read(text, length, 1700000000, &s) < 0) {
        CHECK(!s);
        return 0;
    }
    if (patch && cib_parse(patch + 1, size - length - 1, &document) == 0) {
        bool follows = cib_state_touch(s, xmlDocGetRootElement(document));
        xmlFreeDoc(document);
        if (!follows || cib_state_update(s, 1700000000) < 0)
            return 0;
    }
    for (size_t i = 0; i < s->resource_count; i++) {
        const struct cib_resource *r = &s->resources[i];
        CHECK(r->id && r->name && r->group && r->type);
        CHECK(!r->failed_operation == !r->failed_reason);
        for (size_t k = 0; k < r->node_count; k++)
            CHECK(r->nodes[k] >= s->nodes && r->nodes[k] < s->nodes + s->node_count);
    }
    return 0;
}
