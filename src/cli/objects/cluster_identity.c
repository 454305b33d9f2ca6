/* SPDX-License-Identifier: MIT */
#include "cli/objects/cluster_identity.h"

#include <stdlib.h>

#include "base/default_name.h"
#include "base/text.h"
#include "cli/text/text.h"

static char *word_identity(const struct configuration *c, size_t node)
{
    _cleanup_free_ char *text =
        text_equal(c->cluster, DEFAULT_CLUSTER_NAME) && node < c->nodes.count
            ? formatted_text("cluster '%s' with node '%s'", c->cluster, c->nodes.items[node])
            : formatted_text("cluster '%s'", c->cluster);
    return escape_controls(text, "");
}

char *cluster_identity(const struct configuration *c)
{
    return word_identity(c, 0);
}

bool is_cluster_identity(const struct configuration *c, const char *text)
{
    for (size_t node = 0; node < MAX(c->nodes.count, (size_t)1); node++) {
        _cleanup_free_ char *own = word_identity(c, node);
        if (text_equal(own, text))
            return true;
    }
    return false;
}
